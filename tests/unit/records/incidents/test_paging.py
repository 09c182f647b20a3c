"""Each row of the paging table on both sides of its limits, and the channels that follow it."""

from dataclasses import replace

import pytest
from support import samples
from support.records.situations import (
    HEALTHY,
    MEMBER,
    NOW,
    POOL,
    Timeline,
    deciding,
    failing,
    queue,
    with_flow,
    with_pool,
    with_state,
    with_verdict,
)

from monitor.metrics import samples as metrics
from monitor.model.job_place import JobState
from monitor.model.records import JOBS_FAIL
from monitor.model.service import Service
from monitor.model.status import SwitchEnd, SwitchTotals
from monitor.model.switch import Fence, Outcome, Phase, SwitchKind
from monitor.model.verdict import BlockCode, GateState, Health, Reaction, Severity, Subject, SubjectKind
from monitor.notify.collect import alerts_of, stand_ins
from monitor.records.incidents.paging import TABLE, severity_of
from monitor.records.incidents.unaffected import is_unaffected
from monitor.status.headline import headline

ONE_CLUSTER = with_pool(HEALTHY, members=HEALTHY.fleet.pools[POOL].members[:1])
DOWN = {"code": "RegionDark", "subject": Subject(SubjectKind.CLUSTER, "east-1"), "reaction": Reaction.SWITCH_CLUSTER}
BUSY = {"code": "AllBusy", "health": Health.HEALTHY, "reaction": Reaction.ALERT}
DEGRADED = with_verdict(failing(), health=Health.DEGRADED)
FULL = queue(30, 1000.0, "full")


def kept_closed(kind=SwitchKind.FAILOVER):
    fence = Fence("west-1", "s-1", NOW - 900.0, "why", kind=kind)
    return deciding(with_state(HEALTHY, fences=(fence,)), source=(), unused="west-1")


def shared_problem(seen_for):
    finding = replace(failing().assessment.member(MEMBER).finding, subject=Subject(SubjectKind.POOL, POOL))
    return with_verdict(DEGRADED, findings=(finding,), seen_since=NOW - seen_for)


def abandoned(kind=SwitchKind.FAILOVER, ago=60.0):
    end = SwitchEnd("s-1", kind, Outcome.ABANDONED, (POOL,), NOW - ago, 9.0)
    return replace(HEALTHY, ends=SwitchTotals((end,), {POOL: end}))


PAGES = {
    "only cluster is down": (failing(ONE_CLUSTER, **DOWN), queue(), "no-standby", 0),
    "proposal": (deciding(HEALTHY, proposal="p-1"), queue(), "operator", 0),
    "automation stopped": (with_state(HEALTHY, phase=Phase.NEEDS_HUMAN), queue(), "operator", 0),
    "abandoned failover": (abandoned(ago=3599.0), queue(), "operator", 0),
    "one of two clusters is down": (failing(**DOWN), queue(), "outage", 20),
    "only scale set has failed": (failing(ONE_CLUSTER), queue(), "outage", 20),
    "observe mode": (deciding(DEGRADED, BlockCode.NOT_CONFIRMED, BlockCode.MODE_OBSERVE), queue(), "outage", 20),
    "jobs fail without a queue": (failing(code=JOBS_FAIL), queue(0), "outage", 20),
    "cluster and GitHub are down": (failing(samples.github_down(), **DOWN), queue(), "outage", 20),
    "problem of the pool, confirmed in one cluster": (shared_problem(90.0), queue(), "outage", 20),
    "three late jobs": (HEALTHY, queue(3, 541.0), "late", 20),
    "full beside a fenced cluster": (kept_closed(), FULL, "kept-closed", 20),
    "slow beside a fenced cluster": (kept_closed(), queue(), "blocked", 120),
    "no target": (deciding(HEALTHY, BlockCode.NO_READY_TARGET), queue(), "blocked", 120),
    "three stranded jobs": (HEALTHY, queue(3, state=JobState.STRANDED), "stranded", 120),
    "growing queue": (failing(**BUSY), FULL, "overload", 120),
}

TICKETS = {
    "abandoned drill": (abandoned(SwitchKind.DRILL), queue()),
    "failover abandoned an hour ago": (abandoned(ago=3600.0), queue()),
    "proposal while jobs start on time": (deciding(HEALTHY, proposal="p-1"), queue(0)),
    "unconfirmed outage": (with_verdict(failing(), health=Health.HEALTHY), queue()),
    "failover is about to start": (deciding(DEGRADED, BlockCode.NOT_CONFIRMED), queue()),
    "failover is running": (replace(failing(), running=samples.switching().running), queue()),
    "GitHub is down": (failing(samples.github_down()), queue(30, 1000.0)),
    "problem of the pool that may be a restart": (shared_problem(89.0 - 120.0), queue()),
    "two late jobs": (HEALTHY, queue(2, 1000.0)),
    "three jobs that are not late yet": (HEALTHY, queue(3, 540.0 - 120.0)),
    "late behind maxRunners": (failing(**BUSY, severity=Severity.TICKET), FULL),
    "late behind a quota": (with_flow(failing(), at_quota=True), queue(30, 1000.0)),
    "full beside a drained cluster": (kept_closed(SwitchKind.DRAIN), FULL),
    "switch is not needed": (deciding(HEALTHY, BlockCode.NO_READY_TARGET, BlockCode.NO_USER_IMPACT), queue()),
    "two stranded jobs": (HEALTHY, queue(2, state=JobState.STRANDED)),
}


def urgent_channels(status):
    alerts = [*alerts_of(status, {}, status.at), *stand_ins(status, {})]
    urgent = {
        "incident": status.records.incidents[-1].is_paging,
        "alerts": any(alert.severity is Severity.PAGE for alert in alerts),
        "metrics": any(metric.name == "arc_monitor_pool_paging" for metric, _, _ in metrics(status)),
        "headline": headline(status).attention == "now",
    }
    return {channel for channel, pages in urgent.items() if pages}


def test_every_row_has_a_case():
    assert {row for _, _, row, _ in PAGES.values()} == {row.name for row in TABLE}


@pytest.mark.parametrize(("status", "jobs", "row", "after"), PAGES.values(), ids=PAGES)
def test_row_pages_on_every_channel_once_it_has_applied_for_its_time(status, jobs, row, after):
    timeline = Timeline()
    if after:
        timeline.at(0, status, jobs)
        timeline.at(after - 1, status, jobs)
        assert urgent_channels(timeline.status) == set()
    assert timeline.at(after, status, jobs).paged_for == row
    assert urgent_channels(timeline.status) == {"incident", "alerts", "metrics", "headline"}


@pytest.mark.parametrize(("status", "jobs"), TICKETS.values(), ids=TICKETS)
def test_incident_is_a_ticket_on_every_channel_if_no_row_applies(status, jobs):
    timeline = Timeline()
    timeline.at(0, status, jobs)
    assert timeline.at(120, status, jobs).needed_since is None
    assert urgent_channels(timeline.status) == set()


def test_time_starts_again_when_no_row_applies():
    timeline = Timeline()
    cycles = [(0, failing()), (15, HEALTHY), (20, failing()), (39, failing()), (40, failing())]
    assert [timeline.at(at, status, queue()).is_paging for at, status in cycles] == [False] * 4 + [True]


@pytest.mark.parametrize(("confirm_after", "after"), [(60.0, 10), (600.0, 20)])
def test_only_a_shorter_confirm_after_changes_the_times(confirm_after, after):
    policy, timeline = replace(HEALTHY.fleet.pools[POOL].policy, confirm_after=confirm_after), Timeline()
    status = with_pool(failing(), policy=policy)
    assert [timeline.at(at, status, queue()).is_paging for at in (0, after - 1, after)] == [False, False, True]


def test_page_lasts_until_jobs_run_and_a_full_pool_does_not_renew_it():
    timeline = Timeline()
    cycles = [(failing(), queue()), (failing(), queue()), (HEALTHY, queue()), (HEALTHY, None), (HEALTHY, FULL)]
    paging = [timeline.at(20 * step, *cycle).is_paging for step, cycle in enumerate(cycles)]
    assert paging == [False, True, True, False, False]


def test_pool_with_failing_jobs_is_affected_although_a_member_starts_jobs_on_time():
    assert is_unaffected(HEALTHY, POOL)
    assert not is_unaffected(failing(code=JOBS_FAIL, health=Health.HEALTHY), POOL)


def test_outage_that_hides_its_queue_pages_without_an_incident():
    status = with_flow(failing(impact=False), queued=None)
    assert severity_of(status.assessment.findings[0], status) is Severity.PAGE
    assert headline(status).attention == "now"
    [alert] = alerts_of(status, {}, NOW)
    assert "Paged because arc-monitor can't see whether jobs are queued." in alert.brief


def test_series_of_a_finding_stays_the_same_when_its_incident_begins_to_page():
    """A new label value would restart the ``for`` time of rules from earlier releases."""
    timeline, series, can_wait = Timeline(), set(), []
    for at in (0, 19, 20):
        timeline.at(at, failing(), queue())
        exported = [(metric.name, labels) for metric, labels, _ in metrics(timeline.status)]
        series |= {labels for name, labels in exported if name == "arc_monitor_finding"}
        can_wait.append("arc_monitor_finding_can_wait" in dict(exported))
    assert ["page" in labels for labels in series] == [True]
    assert can_wait == [True, True, False]


def test_failed_switch_makes_its_incident_page_while_the_queue_is_unknown():
    timeline = Timeline()
    timeline.at(0, HEALTHY, queue())
    assert timeline.at(5, with_flow(abandoned(), service=Service.UNKNOWN)).paged_for == "operator"


@pytest.mark.parametrize(("health", "severity"), [(Health.DEGRADED, Severity.TICKET), (Health.FAILED, Severity.PAGE)])
def test_only_an_outage_pages_before_its_queued_jobs_are_an_incident(health, severity):
    status = failing(health=health)
    status = replace(status, records=replace(status.records, jobs={POOL: replace(queue(), held_up=())}))
    assert severity_of(status.assessment.member(MEMBER).finding, status) is severity


@pytest.mark.parametrize(
    ("seen", "service", "unaffected"),
    [
        (Health.BLIND, Service.SERVING, True),
        (Health.BLIND, Service.IDLE, False),
        (Health.FAILED, Service.SERVING, False),
    ],
)
def test_unreadable_member_counts_as_working_only_while_jobs_start(seen, service, unaffected):
    assert is_unaffected(with_flow(with_verdict(HEALTHY, seen=seen), service=service), POOL) == unaffected


@pytest.mark.parametrize(("waited", "pages"), [(0.0, False), (300.0, True)])
def test_outage_beside_a_working_cluster_pages_only_if_jobs_are_delayed(waited, pages):
    status, other, timeline = with_state(failing(), open=("east-1", "west-1")), f"{POOL}@west-1", Timeline()
    flows = {**status.assessment.flows, other: HEALTHY.assessment.flows[MEMBER]}
    status = replace(status, assessment=replace(status.assessment, flows=flows, gates={other: GateState.OPEN}))
    timeline.at(0, status, queue(1, waited))
    assert timeline.at(20, status, queue(1, waited)).is_paging == pages


@pytest.mark.parametrize(("started_ago", "pages"), [(899.0, False), (900.0, True)])
def test_unverified_failover_beside_a_delayed_job_pages_unless_its_target_starts_jobs(started_ago, pages):
    end, timeline = SwitchEnd("s-1", SwitchKind.FAILOVER, Outcome.INCOMPLETE, (POOL, "gpu"), NOW, 900.0), Timeline()
    assessment = replace(HEALTHY.assessment, last_job_at={MEMBER: NOW - started_ago})
    timeline.at(0, replace(HEALTHY, assessment=assessment, ends=SwitchTotals((end,), {POOL: end})), queue())
    assert urgent_channels(timeline.status) == ({"incident", "alerts", "metrics", "headline"} if pages else set())
