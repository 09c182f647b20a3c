"""How each pool was served in the last 24 hours: how stretches are formed, and what survives a restart."""

from collections.abc import Mapping
from dataclasses import replace

import pytest
from support import samples

from monitor.model.flow import Flow, FlowState
from monitor.model.status import Availability, Status, Stretch
from monitor.model.verdict import Health, Subject, SubjectKind
from monitor.records.history import DAY, GAP, MOST, EarlierStatus, LastDay, read_back, with_present
from monitor.status.build import packed

T = samples.NOW
ALL_HEALTHY = samples.all_healthy(T)


def seen(at: float, before: LastDay, health: Mapping[str, Health], opened: tuple[str, ...] = ("east-1",)) -> LastDay:
    """Run one cycle in which linux-x64's members have this health, by cluster."""
    verdicts = dict(ALL_HEALTHY.assessment.verdicts)
    for cluster, held in health.items():
        subject = Subject(SubjectKind.MEMBER, f"linux-x64@{cluster}")
        verdicts[subject] = replace(verdicts[subject], health=held)
    pools = {**ALL_HEALTHY.pools, "linux-x64": replace(ALL_HEALTHY.pools["linux-x64"], open=opened)}
    return with_present(
        before, ALL_HEALTHY.fleet, pools, replace(ALL_HEALTHY.assessment, at=at, verdicts=verdicts, flows={})
    )


@pytest.mark.parametrize(
    ("east", "west", "state"),
    [
        (Health.HEALTHY, Health.HEALTHY, Availability.SERVES),
        (Health.HEALTHY, Health.FAILED, Availability.IMPAIRED),
        (Health.DEGRADED, Health.BLIND, Availability.IMPAIRED),
        (Health.FAILED, Health.BLIND, Availability.UNKNOWN),
        (Health.FAILED, Health.FAILED, Availability.DOWN),
    ],
)
def test_pool_state_follows_from_its_open_clusters(east: Health, west: Health, state: Availability) -> None:
    opened = ("east-1", "west-1")
    day = seen(T, {}, {"east-1": east, "west-1": west, "north-1": Health.FAILED}, opened)
    assert day["linux-x64"] == (Stretch(T, state, opened),)


@pytest.mark.parametrize(
    ("flow", "health", "state"),
    [
        (FlowState.STOPPED, Health.HEALTHY, Availability.DOWN),
        (FlowState.PARTLY, Health.HEALTHY, Availability.IMPAIRED),
        (FlowState.SERVES, Health.FAILED, Availability.SERVES),
        (FlowState.IDLE, Health.FAILED, Availability.DOWN),
    ],
)
def test_job_flow_takes_precedence_over_health(flow: FlowState, health: Health, state: Availability) -> None:
    name = "linux-x64@east-1"
    subject = Subject(SubjectKind.MEMBER, name)
    verdicts = {subject: replace(ALL_HEALTHY.assessment.verdicts[subject], health=health)}
    assessment = replace(ALL_HEALTHY.assessment, verdicts=verdicts, flows={name: Flow(flow)})
    assert with_present({}, ALL_HEALTHY.fleet, ALL_HEALTHY.pools, assessment)["linux-x64"][0].state is state


def test_the_last_day_shows_a_failover_and_drops_older_entries() -> None:
    day = seen(T, {}, {})
    day = seen(T + 5.0, day, {})
    day = seen(T + 10.0, day, {"east-1": Health.FAILED})
    day = seen(T + 90.0, day, {"east-1": Health.FAILED}, ("west-1",))
    moved = Stretch(T + 90.0, Availability.SERVES, ("west-1",))
    failed = Stretch(T + 10.0, Availability.DOWN, ("east-1",))
    assert day["linux-x64"] == (Stretch(T, Availability.SERVES, ("east-1",)), failed, moved)
    assert seen(T + DAY + 50.0, day, {}, ("west-1",))["linux-x64"] == (failed, moved)
    assert seen(T + DAY + 91.0, day, {}, ("west-1",))["linux-x64"] == (moved,)


def test_a_pool_that_flaps_keeps_its_newest_stretches() -> None:
    day: LastDay = {}
    for second in range(MOST + 20):
        day = seen(T + second, day, {"east-1": Health.FAILED if second % 2 else Health.HEALTHY})
    assert len(day["linux-x64"]) == MOST
    assert day["linux-x64"][-1].since == T + MOST + 19


def stored(day: LastDay) -> bytes:
    status: Status = replace(ALL_HEALTHY, last_day=day, assessment=replace(ALL_HEALTHY.assessment, flows={}))
    return packed(status)


def test_next_process_resumes_from_the_stored_document() -> None:
    day = seen(T - 60.0, {}, {"east-1": Health.FAILED})
    assert read_back(stored(day), T + 10.0).last_day == day
    gap = Stretch(T, Availability.UNKNOWN)
    assert read_back(stored(day), T + GAP + 1.0).last_day == {name: (*known, gap) for name, known in day.items()}


@pytest.mark.parametrize("document", [b"", b"{}", b"\x1f\x8bnothing", stored({})])
def test_document_without_the_last_day_is_not_an_error(document: bytes) -> None:
    assert read_back(document, T) == EarlierStatus()
