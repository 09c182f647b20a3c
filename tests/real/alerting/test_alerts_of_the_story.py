"""The demo's story as an on-call engineer sees it: the right alerts by both paths, one page per fault, none lost."""

from typing import Any

import pytest
from support.alerting.play import END, GONE, RECEIVERS, MonitoringStack, is_resolution
from support.alerting.servers import until

from tools.dashboards.moments import BLIND, GITHUB

pytestmark = [
    pytest.mark.real("prometheus"),
    pytest.mark.real("alertmanager"),
    pytest.mark.xdist_group("alerting"),
    pytest.mark.slow,
]
FIRED_BY_BOTH = (
    "ArcMonitorSessionConflict",
    "ArcMonitorMemberFailed",
    "ArcMonitorFinding",
    "ArcMonitorSameFaultEverywhere",
    "ArcMonitorGitHubUnwell",
    "ArcMonitorObserverBlind",
    "ArcMonitorClusterUnreachable",
)


def labels(alert: dict[str, Any]) -> dict[str, str]:
    """Return the labels that identify an alert, apart from the scraped job and instance."""
    found: dict[str, str] = alert["labels"]
    return found


@pytest.mark.quiet  # the first test plays the story; the others inspect its results
def test_the_story_is_played_to_its_end(monitoring: MonitoringStack) -> None:
    assert list(monitoring.moments)[-4:] == [GITHUB, BLIND, GONE, END]


@pytest.mark.parametrize("name", FIRED_BY_BOTH)
def test_alert_from_rule_and_push_is_not_duplicated(monitoring: MonitoringStack, name: str) -> None:
    """Same labels by rule and by push: one fingerprint for each subject, and no duplicate notification."""
    alerts = monitoring.seen[name]
    subjects = [(one["labels"].get("code"), one["labels"].get("subject"), one["labels"]["severity"]) for one in alerts]
    assert subjects
    assert len(set(subjects)) == len(subjects), [labels(one) for one in alerts]


def test_the_rules_fire_for_switches(monitoring: MonitoringStack) -> None:
    """A switch in the demo takes a second, so on a busy machine a scrape may miss some."""
    fired = monitoring.prometheus.between('ALERTS{alertname="ArcMonitorSwitchRunning"}', *whole(monitoring))
    kinds = {one["metric"]["kind"] for one in fired}
    assert kinds
    assert kinds <= {"failover", "failback", "drill"}


def test_successful_switch_does_not_page(monitoring: MonitoringStack) -> None:
    """Only the failed member may page, if its switch was held up, and its stranded jobs, which this story leaves."""
    start, end = monitoring.moments["Normal operation"][0], monitoring.moments["Planned failback"][1]
    fired = monitoring.prometheus.between('ALERTS{alertstate="firing", severity="page"}', start, end)
    allowed = {"ArcMonitorDown", "ArcMonitorMemberFailed", "ArcMonitorJobsStranded", "ArcMonitorUrgentIncident"}
    assert {one["metric"]["alertname"] for one in fired} <= allowed
    names = {name for name, _ in monitoring.notified("/both/page")}
    assert "ArcMonitorSwitchBlocked" not in names


def test_github_outage_does_not_page(monitoring: MonitoringStack) -> None:
    pages, tickets, inhibited = monitoring.seen[GITHUB]
    assert pages == set()
    assert "ArcMonitorGitHubUnwell" in tickets
    assert "ArcMonitorSameFaultEverywhere" in inhibited
    assert alert_names(monitoring.seen["pages until its end"]) == set()


def test_lost_visibility_is_one_ticket_while_jobs_run(monitoring: MonitoringStack) -> None:
    heard, inhibited = monitoring.seen[BLIND]
    assert heard == {"ArcMonitorObserverBlind"}
    assert "ArcMonitorClusterUnreachable" in inhibited
    assert alert_names(monitoring.seen["pages of the blindness"]) == set()


def alert_names(pages: list[Any]) -> set[str]:
    """The names of the alerts that began in some notifications."""
    return {one["labels"]["alertname"] for page in pages for one in page["alerts"] if one["status"] == "firing"}


def test_resolved_alert_is_sent(monitoring: MonitoringStack) -> None:
    begun = {"ArcMonitorObserverBlind"}

    def ended() -> set[str]:
        return {name for name, state in monitoring.notified("/both/ticket") if state == "resolved"}

    until(lambda: ended() >= begun, "all alerts are resolved")


def test_the_watchdog_alert_is_sent_all_the_time(monitoring: MonitoringStack) -> None:
    assert len(monitoring.box.came["/both/heartbeat"]) > 5


@pytest.mark.parametrize("path", RECEIVERS)
def test_receiver_that_hung_or_failed_gets_all_alerts_later(monitoring: MonitoringStack, path: str) -> None:
    """The receiver accepts nothing until after the failover. It then gets all active alerts, and their resolutions."""
    assert monitoring.seen[path] == 0
    begun, ended = edges(monitoring.box.came[path])
    assert any("Runners aren't starting" in one or "ArcMonitorMemberFailed" in one for one in begun), begun
    if path == "/slack":  # an incident is resolved once, whatever its findings were
        assert is_resolution(monitoring.box.came[path][-1]["text"])
    elif path == "/v2/enqueue":  # the failover's incident may outlast the daemon
        assert ended
    else:
        assert set(ended) == set(begun)


def edges(bodies: list[Any]) -> tuple[list[str], list[str]]:
    """Return the alerts that fired and those that resolved, in each receiver's own format."""
    begun: list[str] = []
    ended: list[str] = []
    for body in bodies:
        if "event_action" in body:
            over = body["event_action"] == "resolve"
            names = {one["dedup_key"]: one["payload"]["summary"] for one in reversed(bodies) if "payload" in one}
            name = names.get(body["dedup_key"], "")  # empty if the trigger was lost while the receiver was failing
            (ended if over else begun).append(f"{body['dedup_key']} {name}")
        elif "text" in body:
            for paragraph in body["text"].split("\n\n"):
                heading = paragraph.partition("\n")[0]
                (ended if is_resolution(heading) else begun).append(heading)
        else:
            for one in body["alerts"]:
                name = f"{one['labels']['alertname']} {one['fingerprint']}"
                (ended if one["status"] == "resolved" else begun).append(name)
    return begun, ended


def test_a_hanging_peer_delays_nothing(monitoring: MonitoringStack) -> None:
    """The peer is retried repeatedly, and the daemon never reports ObserverBlind, as it would if it were late."""
    assert monitoring.box.asked["/dead/api/v2/alerts"] > 5
    late = monitoring.prometheus.between(
        'ALERTS{alertname="ArcMonitorNotifyFailing",alertstate="firing"}', *whole(monitoring)
    )
    assert f"{monitoring.box.url}/dead" in {one["metric"]["receiver"] for one in late}
    start, end = monitoring.moments["Normal operation"][0], monitoring.moments[BLIND][0]
    assert not monitoring.prometheus.between('arc_monitor_finding{code="ObserverBlind"}', start, end)


def whole(monitoring: MonitoringStack) -> tuple[float, float]:
    """From the first act to the end."""
    instants = [instant for moment in monitoring.moments.values() for instant in moment]
    return min(instants), max(instants)
