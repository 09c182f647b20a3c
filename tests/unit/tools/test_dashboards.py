"""Dashboards: every query parses and asks for metrics that exist; every panel has unit, description and a runbook."""

import json
import re
from collections import Counter
from pathlib import Path

import promql_parser
import pytest
import yaml
from support.alerting.queries import FILES, ROOT, panels, substituted

from monitor.metrics import METRICS, Kind
from tools.dashboards import DASHBOARDS

OTHERS = {"process_cpu_seconds_total", "process_resident_memory_bytes", "gha_job_startup_duration_seconds_bucket"}
METRIC = re.compile(r"\b(?:arc_monitor|process|gha)_[a-z0-9_]+")


def known_series() -> set[str]:
    names = {metric.name for metric in METRICS} | OTHERS
    for metric in METRICS:
        if metric.kind is Kind.HISTOGRAM:
            names |= {f"{metric.name}_{suffix}" for suffix in ("bucket", "sum", "count")}
    return names


PANELS = dict(panels())


def test_there_are_dashboards() -> None:
    assert {path.stem for path in FILES} == set(DASHBOARDS)
    assert len(PANELS) > 60


def test_links_lead_to_dashboards_that_exist() -> None:
    uids = {json.loads(path.read_text())["uid"] for path in FILES}
    assert len(uids) == len(FILES)
    led = {link["url"].split("?")[0] for panel in PANELS.values() for link in panel["links"] if "/d/" in link["url"]}
    assert len(led) > 3
    assert led <= {f"/d/{uid}" for uid in uids}


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_dashboards_declare_their_inputs_and_requirements(path: Path) -> None:
    made = json.loads(path.read_text())
    (asked,) = made["__inputs"]
    assert made["templating"]["list"][0]["current"]["value"] == f"${{{asked['name']}}}"
    needed = {(one["type"], one["id"]) for one in made["__requires"]}
    used = {("panel", panel["type"]) for panel in made["panels"] if panel["type"] != "row"}
    assert needed == {("grafana", "grafana"), ("datasource", "prometheus"), *used}


def test_no_panel_is_empty_without_the_recording_rules() -> None:
    """The chart's defaults install none. The one that leaves out followers only ever removes series."""
    needed = re.compile(r"(?<!unless on \(job, instance\) )\b[a-z_]+:arc_monitor_")
    assert [name for name, panel in PANELS.items() if needed.search(str(panel["targets"]))] == []


def test_overview_begins_with_user_impact() -> None:
    row, first, *_ = json.loads((ROOT / "dashboards" / "fleet-overview.json").read_text())["panels"]
    assert (row["title"], first["title"]) == ("User impact", "Current state")


def test_no_query_makes_up_a_value_for_a_daemon_that_is_gone() -> None:
    assert [name for name, panel in PANELS.items() if "vector(" in str(panel["targets"])] == []


def test_provisioning_loads_all_dashboards() -> None:
    """The provider file looks where the deployment's folder is mounted, and takes every file there."""
    provider = yaml.safe_load((ROOT / "dashboards" / "provisioning" / "arc-monitor.yaml").read_text())
    (only,) = provider["providers"]
    assert only["type"] == "file"
    assert only["options"]["path"].startswith("/")


@pytest.mark.parametrize("name", PANELS)
def test_a_panel_is_complete(name: str) -> None:
    panel = PANELS[name]
    assert panel["description"].endswith(".")
    assert panel["fieldConfig"]["defaults"]["unit"]
    assert panel["datasource"] == {"type": "prometheus", "uid": "${datasource}"}
    assert panel["links"][-1]["url"].endswith("docs/runbooks/README.md")
    assert panel["targets"]


@pytest.mark.parametrize("name", PANELS)
def test_queries_parse_and_ask_for_metrics_that_exist(name: str) -> None:
    for target in PANELS[name]["targets"]:
        expr = substituted(target["expr"])
        assert "$" not in expr
        promql_parser.parse(expr)
        asked = set(METRIC.findall(expr))
        assert asked
        assert asked <= known_series()


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_ids_are_unique_and_no_panels_overlap(path: Path) -> None:
    dashboard = json.loads(path.read_text())
    assert dashboard["schemaVersion"] == 39
    assert dashboard["uid"]
    assert dashboard["templating"]["list"][0]["type"] == "datasource"
    ids = [panel["id"] for panel in dashboard["panels"]]
    assert len(set(ids)) == len(ids)
    cells: set[tuple[int, int]] = set()
    for panel in dashboard["panels"]:
        place = panel["gridPos"]
        assert place["x"] + place["w"] <= 24
        own = {
            (x, y)
            for x in range(place["x"], place["x"] + place["w"])
            for y in range(place["y"], place["y"] + place["h"])
        }
        assert not own & cells
        cells |= own


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_no_line_of_panels_leaves_a_gap(path: Path) -> None:
    widths: Counter[int] = Counter()
    for panel in json.loads(path.read_text())["panels"]:
        widths[panel["gridPos"]["y"]] += panel["gridPos"]["w"]
    assert set(widths.values()) == {24}


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_variables_are_visible_only_if_panels_use_them(path: Path) -> None:
    dashboard = json.loads(path.read_text())
    asked = " ".join(target["expr"] for panel in dashboard["panels"] for target in panel.get("targets", ()))
    for variable in dashboard["templating"]["list"]:
        if variable["type"] == "query":
            assert (variable["hide"] == 0) == (f"${variable['name']}" in asked)


def test_variables_and_annotations_ask_for_metrics_that_exist() -> None:
    for path in FILES:
        dashboard = json.loads(path.read_text())
        asked = [item["query"]["query"] for item in dashboard["templating"]["list"] if item["type"] == "query"]
        asked += [item["expr"] for item in dashboard["annotations"]["list"]]
        for expr in asked:
            assert set(METRIC.findall(expr)) <= known_series()
