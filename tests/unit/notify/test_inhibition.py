"""Inhibited alerts are not sent to Slack, PagerDuty or webhooks, as in the Alertmanager example."""

import re
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest
import yaml
from support import samples
from support.alerting.receivers import NOW, Peer, without_confirm_delay, without_grouping_delay
from support.clock import FakeClock
from support.paths import ROOT

from monitor.model.settings import AlertmanagerAccess, NotifySettings, WebhookAccess
from monitor.model.status import Status
from monitor.model.verdict import Severity
from monitor.notify.alert import GROUP_BY, INHIBITIONS, Alert, unexplained
from monitor.notify.notifier import Notifications
from monitor.records.alert_names import (
    INCIDENT,
    NEEDS_HUMAN,
    OBSERVER_BLIND,
    OF_FINDINGS,
    OTHER,
    SWITCH_BLOCKED,
    SWITCH_INCOMPLETE,
    SWITCH_PROPOSED,
)
from monitor.store.sqlite import SqliteStore

EXAMPLE = ROOT / "alerts" / "alertmanager.example.yaml"


def patterns(matchers: list[str]) -> dict[str, str]:
    """Return the patterns of an inhibition's matchers, by operator."""
    found = (re.fullmatch(r'alertname(=~|!~|=)"([^"]+)"', matcher) for matcher in matchers)
    return {match[1]: match[2] for match in found if match}


def names(pattern: str) -> set[str]:
    """Return the names in a pattern."""
    prefix, _, rest = pattern.partition("(")
    return {prefix + name for name in rest.rstrip(")").split("|")} if rest else set(pattern.split("|"))


def inhibitions() -> tuple[list[dict[str, Any]], list[dict[str, Any]]]:
    """Return the example's rules, then those for incidents, which no other receiver gets as alerts."""
    rules = yaml.safe_load(EXAMPLE.read_text())["inhibit_rules"]
    own = [one for one in rules if f'alertname="{INCIDENT}"' in one["source_matchers"]]
    return [one for one in rules if one not in own], own


def test_incident_inhibits_all_pushed_alerts_except_observer_blind() -> None:
    """A blind observer's alert inhibits all others; if both inhibited each other, neither would be sent."""
    pushed = {*OF_FINDINGS, OTHER, SWITCH_BLOCKED, SWITCH_PROPOSED, SWITCH_INCOMPLETE, NEEDS_HUMAN} - {OBSERVER_BLIND}
    pushed |= {"ArcMonitorJobsStranded", "ArcMonitorRerunOverdue"}
    only_rules = {"ArcMonitorSwitchWanted", "ArcMonitorUrgentIncident"}
    _, rules = inhibitions()
    assert [names(patterns(one["target_matchers"])["=~"]) for one in rules] == 2 * [pushed | only_rules]
    assert ['severity="page"' in rules[0]["source_matchers"], rules[1]["target_matchers"][1:]] == [
        True,
        ['severity!="page"'],
    ]


def test_the_rules_are_those_of_the_example() -> None:
    rules, _ = inhibitions()
    assert len(rules) == len(INHIBITIONS)
    for ours, theirs in zip(INHIBITIONS, rules, strict=True):
        (source,) = patterns(theirs["source_matchers"]).values()
        assert [f'severity="{ours.severity}"'] * bool(ours.severity) == theirs["source_matchers"][1:]
        target = patterns(theirs["target_matchers"])
        assert (names(ours.source), names(ours.target)) == (names(source), names(target["=~"]))
        assert names(ours.but) == names(target.get("!~", ""))
        assert theirs["equal"] == ["installation", *filter(None, [ours.equal])]


def test_example_groups_by_the_same_labels() -> None:
    route = yaml.safe_load(EXAMPLE.read_text())["route"]
    assert tuple(route["group_by"]) == ("installation", *GROUP_BY, "incident")
    own = [one["group_by"] for one in route["routes"] if "group_by" in one]
    assert own == [["alertname"]], "the dead man's switch alone"
    [pages] = [one for one in route["routes"] if one["matchers"] == ['severity="page"']]
    assert [one["group_by"] for one in pages["routes"]] == [["installation"]], "the alerts of one outage"


def alert(name: str, **labels: str) -> Alert:
    return Alert({"alertname": f"ArcMonitor{name}", "severity": "page", **labels}, {}, NOW)


@pytest.mark.parametrize(
    ("active", "sent"),
    [
        (
            (
                alert("GitHubUnwell", severity="ticket"),
                alert("SwitchBlocked", pool="a"),
                alert("MemberFailed", pool="a"),
            ),
            {"GitHubUnwell"},
        ),
        (
            (alert("GitHubUnwell", severity="info"), alert("SwitchBlocked", pool="a")),
            {"GitHubUnwell", "SwitchBlocked"},
        ),
        ((alert("GitHubUnwell"), alert("RegionFailed", cluster="a")), {"GitHubUnwell", "RegionFailed"}),
        (
            (alert("ObserverBlind"), alert("GitHubUnwell"), alert("StoreUnwritable")),
            {"ObserverBlind", "StoreUnwritable"},
        ),
        ((alert("RegionFailed", cluster="a"), alert("MemberFailed", cluster="a", pool="p")), {"RegionFailed"}),
        (
            (alert("RegionFailed", cluster="a"), alert("MemberFailed", cluster="b", pool="p")),
            {"RegionFailed", "MemberFailed"},
        ),
        ((alert("SwitchBlocked", pool="a"), alert("MemberFailed", pool="a")), {"SwitchBlocked", "MemberFailed"}),
    ],
)
def test_an_alert_that_another_one_explains_is_not_sent(active: tuple[Alert, ...], sent: set[str]) -> None:
    assert {one.labels["alertname"].removeprefix("ArcMonitor") for one in unexplained(active)} == sent


def a_store() -> SqliteStore:
    return SqliteStore.in_memory(FakeClock())


@pytest.mark.anyio
async def test_alertmanager_gets_all_alerts_and_a_webhook_the_unexplained() -> None:
    peer, hook = Peer(), Peer()
    access = AlertmanagerAccess(urls=("http://alertmanager",))
    settings: Any = SimpleNamespace(
        alertmanager=access, notify=NotifySettings(webhook=WebhookAccess("http://hook/in", severity=Severity.INFO))
    )
    notifications = Notifications(settings, lambda url, _: peer if "alertmanager" in url else hook, a_store())

    async def cycle(status: Status) -> None:
        await notifications.notify(without_grouping_delay(status))
        await notifications.settle()

    github = without_confirm_delay(samples.github_down(NOW))
    failed = samples.conflict(NOW)
    verdicts = {
        subject: next((one for one in (failed.assessment.verdicts[subject], verdict) if one.findings), verdict)
        for subject, verdict in github.assessment.verdicts.items()
    }
    await cycle(replace(github, assessment=replace(github.assessment, verdicts=verdicts)))
    assert {one["labels"]["alertname"] for one in peer.received} == {
        "ArcMonitorGitHubUnwell",
        "ArcMonitorSessionConflict",
    }
    assert {one["labels"]["alertname"] for body in hook.received for one in body["alerts"]} == {
        "ArcMonitorGitHubUnwell"
    }
    await notifications.close()
