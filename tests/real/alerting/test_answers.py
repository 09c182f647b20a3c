"""Check the results of easily mistaken panel and annotation queries with promtool."""

import json
import subprocess
from pathlib import Path

import pytest
import yaml
from support.alerting.queries import FILES, panels, substituted

pytestmark = pytest.mark.real("promtool")
PANELS = dict(panels())


def answer(expr: str, series: dict[str, str], folder: Path, *expected: float) -> None:
    """Fail unless the query finds these values, whatever their labels, 5 min after the beginning."""
    case = {
        "interval": "1m",
        "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "promql_expr_test": [
            {
                "expr": f"max without (pool, kind, outcome) ({expr})",
                "eval_time": "5m",
                "exp_samples": [{"labels": "{}", "value": value} for value in expected],
            }
        ],
    }
    path = folder / "test.yaml"
    path.write_text(yaml.safe_dump({"evaluation_interval": "1m", "tests": [case]}))
    done = subprocess.run(["promtool", "test", "rules", str(path)], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(("standby", "count"), [(0, 1), (1, 0)])
def test_active_member_is_not_counted_as_an_unready_standby(tmp_path: Path, standby: int, count: int) -> None:
    (target,) = PANELS["fleet-overview: Standbys not ready"]["targets"]
    series = {
        'arc_monitor_member_ready{pool="linux",cluster="east"}': "0x10",
        'arc_monitor_gate_wanted{pool="linux",cluster="east"}': "1x10",
        'arc_monitor_member_ready{pool="linux",cluster="west"}': f"{standby}x10",
        'arc_monitor_gate_wanted{pool="linux",cluster="west"}': "0x10",
    }
    answer(substituted(target["expr"]), series, tmp_path, count)


def test_unready_standbys_panel_has_no_value_without_a_daemon(tmp_path: Path) -> None:
    (target,) = PANELS["fleet-overview: Standbys not ready"]["targets"]
    answer(substituted(target["expr"]), {'arc_monitor_member_health{pool="linux",cluster="east"}': "0x10"}, tmp_path, 0)
    answer(substituted(target["expr"]), {'arc_monitor_member_health{pool="linux",cluster="east"}': "0 0"}, tmp_path, 0)
    answer(substituted(target["expr"]), {'arc_monitor_member_health{pool="linux",cluster="east"}': "0 stale"}, tmp_path)


@pytest.mark.parametrize(
    ("waited", "shown"), [({"linux": 0, "gpu": 0}, [0]), ({"linux": 0, "gpu": 90}, [90]), ({}, [])]
)
def test_longest_wait_is_0_only_if_no_job_is_queued(tmp_path: Path, waited: dict[str, int], shown: list[int]) -> None:
    (target,) = PANELS["fleet-overview: Longest current wait"]["targets"]
    series = {f'arc_monitor_pool_oldest_job_seconds{{pool="{name}"}}': f"{value}x10" for name, value in waited.items()}
    answer(substituted(target["expr"]), series, tmp_path, *shown)


@pytest.mark.parametrize(
    ("leader", "other", "shown"),
    [((1, 2), (0, 3), 2), ((1, 0), (0, 3), 0), ((0, 2), (0, 3), 2), ((0, 1), (0, 3), 3)],
    ids=["the leader's failure", "the leader sees", "a failure while nothing leads", "blindness before a slow cluster"],
)
def test_a_failure_outranks_missing_data_on_another_replica(
    tmp_path: Path, leader: tuple[int, int], other: tuple[int, int], shown: int
) -> None:
    (target,) = PANELS["cluster-detail: Cluster"]["targets"]
    series = {}
    for instance, (leads, health) in {"a": leader, "b": other}.items():
        series[f'arc_monitor_cluster_health{{cluster="east",region="e",job="m",instance="{instance}"}}'] = (
            f"{health}x10"
        )
        if leads < max(leader[0], other[0]):
            series[f'instance:arc_monitor_leader:outranked{{job="m",instance="{instance}"}}'] = "0x10"
    answer(f"max without (cluster, region) ({substituted(target['expr'])})", series, tmp_path, shown)


def test_a_switch_that_no_scrape_saw_running_is_marked_at_its_end(tmp_path: Path) -> None:
    """Grafana takes the value for a time in milliseconds."""
    (annotation,) = json.loads(FILES[0].read_text())["annotations"]["list"]
    assert annotation["useValueForTime"] is True
    ended = 'arc_monitor_last_switch_end_timestamp_seconds{pool="linux",kind="failover",outcome="done"}'
    answer(substituted(annotation["expr"]), {ended: "_ _ 90x10"}, tmp_path, 90_000)


def test_every_series_is_limited_to_the_chosen_installation() -> None:
    for name, panel in panels():
        for target in panel["targets"]:
            assert target["expr"].count("arc_monitor_") == target["expr"].count('installation=~"$installation"'), name
