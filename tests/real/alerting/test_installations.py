"""Two installations in one Prometheus and one Alertmanager don't hide each other's problems."""

import json
import re

import pytest
import yaml
from support.alerting.rules import FILE, RULES_OF_FILE, promtool

from monitor.records.alert_names import shipped

A, B = 'installation="a",job="arc-monitor",instance="1"', 'installation="b",job="arc-monitor",instance="2"'
JOB_A, JOB_B = 'job="a",instance="1"', 'job="b",instance="2"'
"""Two daemons that Prometheus scrapes as two jobs."""
BLIND = 'rank="chosen",reaction="hold",code="ObserverBlind",kind="observer",subject="arc-monitor",severity="page"'
GONE, UP = "1x10 stale", "1x30"
BLIND_IN_JOB_A = {
    f"finding{{{JOB_A},{BLIND}}}": UP,
    f"observer_health{{{JOB_A}}}": "3x30",
    f"observer_health{{{JOB_B}}}": "0x30",
    f"leader{{{JOB_B}}}": UP,
}


def stores(first, second, values=UP):
    return {f'store_info{{{JOB_A},store="{first}"}}': values, f'store_info{{{JOB_B},store="{second}"}}': UP}


FOLLOWER_IN_JOB_A = {f"leader{{{JOB_A}}}": "0x30", f"leader{{{JOB_B}}}": UP}
GONE_IN_JOB_A = {f"build_info{{{JOB_A}}}": GONE, f"build_info{{{JOB_B}}}": UP}
STUCK_IN_JOB_A = {
    f"build_info{{{JOB_B}}}": UP,
    f"cycle_timestamp_seconds{{{JOB_A}}}": "0x30",
    f"cycle_timestamp_seconds{{{JOB_B}}}": "0+60x30",
}

LOST = 'code="RunnersLost",kind="member",subject="linux@eu",severity="ticket"'
LOST_IN_BOTH = {f'finding{{{own},{LOST},rank="chosen",reaction="alert"}}': UP for own in (A, B)}

BUSY = f'{A},code="AllBusy",kind="member",subject="linux@eu"'
OVERLOADED = {f'finding{{{BUSY},severity="page",rank="chosen",reaction="alert"}}': UP}

CASES = [
    ("Finding", OVERLOADED, 'severity="page"'),
    ("Finding", OVERLOADED | {f"finding_can_wait{{{BUSY}}}": UP}, 'severity="ticket"'),
    ("Finding", LOST_IN_BOTH | {f"finding_muted{{{B},{LOST}}}": UP}, 'installation="a"'),
    ("NoLeader", {f"leader{{{A}}}": "0x30", f"leader{{{B}}}": UP}, 'installation="a"'),
    ("NoLeader", FOLLOWER_IN_JOB_A | stores("x", "x"), None),
    ("NoLeader", FOLLOWER_IN_JOB_A | stores("x", "y"), 'job="a"'),
    ("NoLeader", FOLLOWER_IN_JOB_A | stores("x", "x") | {f"leader{{{JOB_B}}}": "0x30"}, 'job=""'),
    ("Down", {f"build_info{{{A}}}": GONE, f"build_info{{{B}}}": UP}, 'installation="a"'),
    ("Down", GONE_IN_JOB_A | stores("x", "x", GONE), None),
    ("Down", GONE_IN_JOB_A | stores("x", "y", GONE), 'job="a"'),
    ("Down", GONE_IN_JOB_A, 'job="a"'),  # daemons that export no store
    ("Down", GONE_IN_JOB_A | {f"build_info{{{JOB_B}}}": GONE}, 'job=""'),
    ("Down", {f"build_info{{{A}}}": GONE, f"build_info{{{B}}}": "_x9 1x20"}, None),  # a renamed installation
    ("Down", STUCK_IN_JOB_A | stores("x", "x"), None),
    ("Down", STUCK_IN_JOB_A | stores("x", "y"), 'job="a"'),
    ("ObserverBlind", BLIND_IN_JOB_A | {f"leader{{{JOB_A}}}": "0x30"}, None),
    ("FollowerBlind", BLIND_IN_JOB_A | {f"leader{{{JOB_A}}}": "0x30"}, 'severity="ticket"'),
    ("ObserverBlind", BLIND_IN_JOB_A | {f"leader{{{JOB_A}}}": UP}, 'severity="page"'),
    (
        "Down",
        {
            f"build_info{{{A}}}": UP,
            f"build_info{{{B}}}": UP,
            f"cycle_timestamp_seconds{{{A}}}": "0x30",
            f"cycle_timestamp_seconds{{{B}}}": "0+60x30",
        },
        'installation="a"',
    ),
    (
        "ObserverBlind",
        {
            f"finding{{{A},{BLIND}}}": UP,
            f"leader{{{A}}}": UP,
            f"leader{{{B}}}": UP,
            f"observer_health{{{A}}}": "3x30",
            f"observer_health{{{B}}}": "0x30",
        },
        'installation="a"',
    ),
    (
        "PollStale",
        {
            f'poll_last_success_timestamp_seconds{{{A},target="github/acme"}}': "0x30",
            f'poll_last_success_timestamp_seconds{{{B},target="github/acme"}}': "0+60x30",
        },
        'installation="a"',
    ),
]
"""An alert, the input series, and the labels of the only alert that fires; None if none does."""


@pytest.mark.real("promtool")
def test_only_the_installation_with_the_problem_alerts(tmp_path):
    def case(alert, series, labels):
        firing = f'alertname="ArcMonitor{alert}",alertstate="firing"'
        expected = [{"labels": "{}", "value": 1}] if labels else []
        queries = [f"count(ALERTS{{{firing}}})", f"count(ALERTS{{{firing},{labels or ''}}})"]
        return {
            "interval": "1m",
            "input_series": [{"series": f"arc_monitor_{name}", "values": values} for name, values in series.items()],
            "promql_expr_test": [{"expr": query, "eval_time": "25m", "exp_samples": expected} for query in queries],
        }

    file = tmp_path / "test.yaml"
    file.write_text(json.dumps({"rule_files": [str(FILE)], "tests": [case(*each) for each in CASES]}))
    promtool("test", "rules", str(file))


def test_every_aggregation_and_join_keeps_the_installation():
    for rule in RULES_OF_FILE:
        if rule.get("alert") != "ArcMonitorDown":  # it also compares the installations
            assert not re.findall(r"\b(?:by|on) \((?!installation)|\b(?:max|min|sum|count)\(", rule["expr"]), rule


def test_no_rule_separates_replicas_by_their_job_alone():
    for rule in RULES_OF_FILE:
        assert "arc_monitor_store_info" in rule["expr"] or not re.findall(r"\bjob\b(?!, instance)", rule["expr"]), rule


def test_example_inhibits_only_within_an_installation():
    example = yaml.safe_load((shipped("alerts") / "alertmanager.example.yaml").read_text("utf-8"))
    assert all("installation" in rule["equal"] for rule in example["inhibit_rules"])
