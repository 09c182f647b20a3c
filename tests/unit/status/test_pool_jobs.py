"""The summary of a pool's jobs, and what a later process recovers of it."""

from dataclasses import replace

import pytest
from support import samples
from support.samples.healthy import queued

from monitor.model.flow import QUARTER, WINDOW, Flow, FlowState, JobCounts, StartTimes, Tally, waited
from monitor.model.service import Service
from monitor.model.switch import Fence, PoolState
from monitor.records.history import read_back
from monitor.records.queue.record import record_jobs
from monitor.status.build import packed
from monitor.status.pools import pool_flow_doc

T = samples.NOW
HEALTHY = samples.all_healthy(T)
NAME = "linux-x64@east-1"


def tally(recent: JobCounts, usual: JobCounts) -> Tally:
    return Tally(usual, usual, ((T - 600.0, usual - recent),), int(T) - 86400, usual)


QUICK = JobCounts(100, 90, 4, 40.0, (10, 50, 35, 5))
SLOW = JobCounts(94, 86, 4, 40.0, (0, 20, 30, 40, 4))
LISTED = JobCounts(waits=waited(8.0))
COUNTED = {
    "ended": SLOW,
    "jobs": tally(SLOW, replace(QUICK, started=10_000, waits=(2000, 7500, 500))),
    "window": WINDOW,
}


def summary(assessment, state):
    """Return the pool's flow. Each flow's ``waiting`` jobs lack a runner in its cluster."""
    flows = {
        name: replace(flow, **queued(flow.waiting, flow.oldest, Service.STALLED, T))
        if flow.waiting
        else replace(flow, queued=flow.queued or flow.waiting)
        for name, flow in assessment.flows.items()
    }
    assessment = replace(assessment, flows=flows)
    jobs = record_jobs({}, HEALTHY.fleet, assessment, {"linux-x64": state})
    return pool_flow_doc(assessment, HEALTHY.fleet.pools["linux-x64"], jobs["linux-x64"])


@pytest.mark.parametrize(
    ("flow", "sentence"),
    [
        (
            {"waiting": 3, "oldest": 125.0, **COUNTED},
            "Queue time: 40s (usually 20s). At least 3 jobs queued, oldest 2m. 4 of 90 jobs failed in the last 15m.",
        ),
        (
            {"waiting": 0, **COUNTED, "window": 200.0},
            "Queue time: 40s (usually 20s). No jobs queued. 4 of 90 jobs failed in the last 3m.",
        ),
        (
            {"waiting": 1, "oldest": 1300.0, "started_at": T - 1500.0},
            "At least 1 job queued, oldest 21m. No job has started in 25m.",
        ),
        ({"waiting": 0, "listed": tally(LISTED, LISTED)}, "Queue time: 10s (usually 10s). No jobs queued."),
        ({"waiting": 0, "listed": tally(LISTED, LISTED), "shared": True}, "No jobs queued."),
        (
            {"waiting": 15, "oldest": 840.0, **COUNTED, "ended": None, "from_listener": True},
            "Runner startup time: 40s (usually 20s). At least 15 jobs queued, oldest 14m.",
        ),
        (
            {"waiting": 0, **COUNTED, "ended": None, "from_listener": True, "listed": tally(LISTED, LISTED)},
            "Queue time: 10s (usually 10s). No jobs queued.",
        ),
        ({"waiting": 0}, "No jobs queued."),
        ({}, "Queue length unknown."),
    ],
    ids=[
        "all",
        "counting has just begun",
        "nothing starts",
        "GitHub's lists alone",
        "lists of a shared group",
        "the listener alone",
        "GitHub's lists before the listener",
        "the queue alone",
        "nothing",
    ],
)
def test_job_summary_has_only_known_values(flow: dict[str, object], sentence: str) -> None:
    assessment = replace(HEALTHY.assessment, flows={NAME: Flow(FlowState.SERVES, **flow)}, starts={})  # type: ignore[arg-type]
    made = summary(assessment, PoolState("linux-x64", 1, ("east-1",)))
    assert made is not None
    assert made.sentence == sentence


@pytest.mark.parametrize(
    ("quarter", "sentence"),
    [
        (int(T // QUARTER), "Runner startup time: 50s (usually 30s). No jobs queued."),
        (7, "Usual runner startup time: 30s. No jobs queued."),
    ],
    ids=["today", "long ago"],
)
def test_runner_startup_time_is_the_fallback_for_queue_time(quarter: int, sentence: str) -> None:
    flows, starts = {NAME: Flow(FlowState.SERVES, waiting=0)}, {NAME: StartTimes(quarter, (30, 20, 50))}
    assessment = replace(HEALTHY.assessment, flows=flows, starts=starts)
    made = summary(assessment, PoolState("linux-x64", 1, ("east-1",)))
    assert made is not None
    assert (made.starts, made.sentence) == ("runners", sentence)


def test_jobs_that_a_switch_left_behind_count_once_although_both_members_may_list_them() -> None:
    flows = {
        NAME: Flow(FlowState.STOPPED, 13, 300.0, 0, T - 310.0, SLOW, COUNTED["jobs"]),  # type: ignore[arg-type]
        "linux-x64@west-1": Flow(FlowState.SERVES, 0, None, 0, None, queued=1),
    }
    fence = Fence("east-1", "s-1", T - 20.0, "runners do not start")
    state = PoolState("linux-x64", 2, ("west-1",), fences=(fence,))
    made = summary(replace(HEALTHY.assessment, flows=flows), state)
    assert made is not None
    assert made.sentence.startswith(
        "Usual queue time: 20s. At least 13 jobs queued, oldest 5m. No job has started in 5m. "
    )


def test_a_later_process_knows_the_last_minutes_and_weeks() -> None:
    counted = Tally()
    for minute in range(60):
        more = JobCounts(2, 1, 1, 7.0, waited(15.0 + minute))
        counted = counted.add((counted.read or JobCounts()) + more, T - 3600.0 + 60.0 * minute)
    flows = {NAME: Flow(FlowState.SERVES, started_at=T - 9.0, jobs=counted, listed=counted)}
    found = read_back(packed(replace(HEALTHY, assessment=replace(HEALTHY.assessment, flows=flows))), T + 30.0).ledgers[
        NAME
    ]
    resumed = Tally.resumed(found.jobs)
    assert (found.started_at, resumed.total, resumed.usual) == (T - 9.0, JobCounts(), counted.usual)
    before, after = counted.recent(T), resumed.recent(T)
    assert before is not None
    assert after == before
    assert resumed.recent(T + WINDOW + 1.0) is None
    # The counter may have restarted or gone on: only what comes after its first reading is new.
    again = resumed.add(JobCounts(500, 400, 100), T + 60.0)
    assert again.recent(T + 60.0, 120.0) == resumed.recent(T + 60.0, 120.0)
    assert again.add(JobCounts(503, 402, 101), T + 75.0).total == JobCounts(3, 2, 1)
