"""A real Prometheus scrapes the daemon's page and a listener, and accepts every shipped rule.

``tests/real/alerting/test_panels_of_the_story.py`` checks that every panel has data, after playing a whole story.
"""

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import count
from typing import Any

import pytest
from support import samples
from support.alerting import servers
from support.alerting.queries import ROOT, panels, substituted
from support.alerting.servers import Prometheus, until
from support.samples.healthy import with_finding
from support.web.site import serving

from monitor.model.status import Status
from monitor.model.verdict import Severity, Subject, SubjectKind
from tools.dashboards.words import SEVERITY

pytestmark = [pytest.mark.real("prometheus"), pytest.mark.xdist_group("prometheus")]


def troubled(at: float) -> Status:
    """Return a status with a finding of each severity."""
    status = samples.all_healthy(at)
    for severity, cluster in zip(Severity, status.snapshot.clusters, strict=False):
        trouble = samples.finding("RegionDegraded", Subject(SubjectKind.CLUSTER, cluster), at, severity=severity)
        status = with_finding(status, trouble, since=at - 60.0)
    # While jobs are seen to start on time, no finding pages.
    return replace(status, assessment=replace(status.assessment, flows={}))


@contextmanager
def listener() -> Iterator[str]:
    """A listener of ARC with its default labels, where one more job started within 25 s at each scrape."""
    jobs = count(1)

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            started = next(jobs)
            labels = 'enterprise="",event_name="push",job_name="lint",organization="acme",repository="web"'
            name = "gha_job_startup_duration_seconds"
            lines = [f"# TYPE {name} histogram"]
            lines += [
                f'{name}_bucket{{{labels},le="{le}"}} {started * (le != "10")}' for le in ("10", "25", "50", "+Inf")
            ]
            lines += [f"{name}_sum{{{labels}}} {17.5 * started}", f"{name}_count{{{labels}}} {started}", ""]
            self.send_response(200)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.end_headers()
            self.wfile.write("\n".join(lines).encode())

        def log_message(self, *_: object) -> None:
            """Suppress the request log."""

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Prometheus]:
    with serving() as site, listener() as arc:
        site.show(troubled(time.time()))
        config = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(path) for path in sorted((ROOT / "alerts").glob("*.rules.yaml"))],
            "scrape_configs": [
                {
                    "job_name": "arc-monitor",
                    "static_configs": [{"targets": [site.url.removeprefix("http://").rstrip("/")]}],
                },
                {"job_name": "listeners", "static_configs": [{"targets": [arc]}]},
            ],
        }
        with servers.prometheus(tmp_path_factory.mktemp("prometheus"), config) as found:
            until(lambda: found.query("up == 1"), "a scrape", found.diagnostics)
            yield found


def test_prometheus_evaluates_every_rule(prometheus: Prometheus) -> None:
    def evaluated() -> list[Any]:
        groups = prometheus.get("/api/v1/rules")["groups"]
        return [rule for group in groups for rule in group["rules"]]

    until(lambda: bool(evaluated()) and all(rule["health"] != "unknown" for rule in evaluated()), "an evaluation")
    assert len(evaluated()) >= 10
    assert [rule["name"] for rule in evaluated() if rule["health"] != "ok"] == []


def test_the_most_urgent_findings_are_on_top(prometheus: Prometheus) -> None:
    (target,) = dict(panels())["fleet-overview: Findings"]["targets"]
    query = substituted(target["expr"])
    until(lambda: len(prometheus.query(query)) == len(SEVERITY), "the findings")
    assert [one["metric"]["severity"] for one in prometheus.query(query)] == list(SEVERITY)


def test_the_heat_map_counts_the_jobs_of_listeners_with_arcs_default_labels(prometheus: Prometheus) -> None:
    (target,) = dict(panels())["fleet-overview: Job startup time"]["targets"]
    query = substituted(target["expr"], rate_interval="5s")

    def grown() -> set[str]:
        return {one["metric"]["le"] for one in prometheus.query(query) if float(one["value"][1]) > 0}

    until(lambda: grown() == {"25.0", "50.0", "+Inf"} or grown() == {"25", "50", "+Inf"}, "jobs that started")
