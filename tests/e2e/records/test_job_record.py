"""The record of jobs counts each one once, keeps its age, and stays bounded."""

from dataclasses import replace

import pytest
from support import samples
from support.samples.healthy import queued

from monitor.model.flow import Flow, FlowState
from monitor.model.job_place import JobState
from monitor.model.records import PoolJobs
from monitor.model.rescue import OwedRun, RescuedRun, RescueStage
from monitor.model.service import Service
from monitor.model.switch import Fence, LeftBehind, PoolState, StrandedJob, SwitchKind
from monitor.records.queue.counted import MOST_JOBS
from monitor.records.queue.record import record_jobs

NOW, POOL = samples.NOW, "linux-x64"
EAST, WEST = f"{POOL}@east-1", f"{POOL}@west-1"
HEALTHY = samples.all_healthy()
BOTH_OPEN = PoolState(POOL, 1, ("east-1", "west-1"))
FAILED_OVER = PoolState(POOL, 2, ("west-1",), (Fence("east-1", "s-1", NOW - 60.0, ""),))
JOB = StrandedJob(1, 10, "acme/web", "build", "queued", "", EAST, "", NOW - 400, NOW - 400, begun=False)


def flow(jobs: int, waited: float = 100.0, service: Service = Service.STALLED, **more) -> Flow:
    return replace(Flow(FlowState.IDLE, **queued(jobs, waited, service)), **more)


def record(flows, state=BOTH_OPEN, found=(), before=None, at=NOW, owed=(), partial=True) -> PoolJobs:
    left = LeftBehind(NOW, tuple(found), partial=partial)
    switch = replace(samples.ended(NOW), kind=SwitchKind.FAILOVER, stranded=left)
    assessment = replace(HEALTHY.assessment, flows=flows, at=at)
    earlier = {POOL: before} if before else {}
    return record_jobs(earlier, HEALTHY.fleet, assessment, {POOL: state}, [switch], owed)[POOL]


@pytest.mark.parametrize(
    ("flows", "count"),
    [
        pytest.param({EAST: flow(3), WEST: flow(2)}, 5, id="missing runners add up"),
        pytest.param({EAST: flow(3, queued=9), WEST: flow(2, queued=9)}, 9, id="GitHub lists a job for both"),
        pytest.param({EAST: flow(0, service=Service.SERVING, queued=3)}, 0, id="ghost jobs"),
        pytest.param({EAST: flow(2, 5.0, Service.SERVING, queued=1, shared_count=1)}, 1, id="a job has just ended"),
        pytest.param({EAST: flow(5, queued=0, surplus=4)}, 1, id="runners of lost jobs"),
        pytest.param({EAST: flow(3 * MOST_JOBS)}, MOST_JOBS, id="bounded"),
    ],
)
def test_queued_jobs_are_a_lower_bound(flows, count) -> None:
    assert record(flows).queued == count


def test_queue_without_a_source_is_unknown() -> None:
    assert record({EAST: Flow(FlowState.SERVES, service=Service.FULL)}).queued is None


def test_jobs_keep_their_age_and_the_oldest_starts_first() -> None:
    jobs = None
    for at, count, waited in ((0, 1, 0), (60, 2, 60), (120, 3, 120), (180, 2, 120)):
        jobs = record({EAST: flow(count, waited, Service.SLOW)}, before=jobs, at=NOW + at)
    assert [job.since - NOW for job in jobs.waiting] == [60, 120]


def test_times_from_github_replace_later_guesses() -> None:
    jobs = record({EAST: flow(3, queued_at=(NOW - 100, NOW - 80, NOW - 70))})
    assert [NOW - job.since for job in jobs.waiting] == [100, 80, 70]


@pytest.mark.parametrize(
    ("missing", "found", "states"),
    [
        pytest.param(1, [JOB], ["stranded"], id="a named job is the one that lacks a runner"),
        pytest.param(2, [JOB], ["stranded", "queued"], id="another one is not old enough to be sure"),
        pytest.param(1, [replace(JOB, freed_at=NOW - 30)], [], id="ARC still wants the runner of a cancelled job"),
        pytest.param(0, [replace(JOB, superseded=True)], [], id="superseded"),
        pytest.param(0, [replace(JOB, status="in_progress")], [], id="lost"),
    ],
)
def test_jobs_of_a_closed_member(missing, found, states) -> None:
    jobs = record({EAST: flow(missing)}, FAILED_OVER, found)
    assert [job.state for job in jobs.waiting] == states
    assert len(jobs.lost) == sum(job.status == "in_progress" for job in found)


def test_job_that_the_search_can_not_find_is_stranded_without_a_name() -> None:
    jobs = record({EAST: flow(1, 400.0)}, FAILED_OVER)
    assert [(job.state, job.found, job.needs_operator) for job in jobs.waiting] == [(JobState.STRANDED, None, True)]
    assert (jobs.held_up, jobs.searched) == ((EAST,), False)


def test_complete_search_overrules_the_demand_of_a_closed_member() -> None:
    assert record({EAST: flow(5, 400.0)}, FAILED_OVER, partial=False).waiting == ()


def test_job_that_is_stranded_again_has_waited_since_its_first_attempt() -> None:
    attempts = [replace(JOB, freed_at=NOW - 200), replace(JOB, id=2, since=NOW - 190)]
    assert record({}, FAILED_OVER, attempts).oldest(NOW) == 400


def test_re_run_that_is_queued_again_counts_once_and_from_its_first_attempt() -> None:
    run = RescuedRun("acme", "acme/web", 10, RescueStage.RERUNNING, jobs=("build",), members=(EAST,), sent=True)
    jobs = record({WEST: flow(2, 20.0)}, FAILED_OVER, [replace(JOB, freed_at=NOW)], owed=[OwedRun("r-1", run)])
    assert (jobs.queued, jobs.oldest(NOW), jobs.held_up) == (2, 400, (EAST,))
