"""The record counts no queued job that may not exist, and gives none a longer wait than it has had."""

from dataclasses import replace

import pytest
from support import samples

from monitor.model.flow import Backlog, Demand, Flow, FlowState
from monitor.model.service import Service
from monitor.model.signal import Path
from monitor.model.switch import PoolState
from monitor.records.queue.record import record_jobs

NOW = samples.NOW
HEALTHY = samples.all_healthy(NOW)
POOL, CLUSTER = "linux-x64", "east-1"


def waits(service, *readings):
    """Return the recorded waits after one reading a minute: runners missing, and the waits of the listed jobs."""
    record, states = {}, {POOL: PoolState(POOL, 1, (CLUSTER,))}
    for number, (missing, listed) in enumerate(readings):
        now = NOW + 60 * number
        backlog = Backlog(Path.GITHUB, max(missing, len(listed)), max(listed, default=0), now, 0.0, missing=missing)
        times = tuple(now - wait for wait in listed)
        flow = Flow(FlowState.UNKNOWN, service=service, backlog=backlog, queued=len(listed), queued_at=times)
        assessment = replace(HEALTHY.assessment, at=now, flows={f"{POOL}@{CLUSTER}": flow})
        record = record_jobs(record, HEALTHY.fleet, assessment, states)
    return [now - job.since for job in record[POOL].waiting]


@pytest.mark.parametrize(
    ("service", "readings", "expected"),
    [
        pytest.param(Service.DOWN, [(0, [90, 30, 1])], [90, 30], id="a new job may be starting elsewhere"),
        pytest.param(Service.STALLED, [(3, [90, 30, 1])], [90, 30, 0], id="a new job whose runner is missing"),
        pytest.param(Service.FULL, [(1, [])], [], id="the runner of a job that has just ended"),
        pytest.param(Service.DOWN, [(0, [90, 30]), (0, [150, 25])], [150, 25], id="another job in the same place"),
        pytest.param(Service.STALLED, [(3, [90]), (3, [150])], [150, 60, 60], id="jobs that GitHub does not list"),
    ],
)
def test_count_and_waits_are_lower_bounds(service, readings, expected):
    assert waits(service, *readings) == expected


def flow(service, *, missing=0, waited=0.0, listed=(), shared=None, arrived=(), progressing=False, **more):
    """Return a flow; ``listed``, ``shared`` and ``arrived`` have the seconds for which each job has waited."""
    own, every, arrivals = (tuple(NOW - wait for wait in jobs) for jobs in (listed, shared or listed, arrived))
    backlog = Backlog(Path.KUBERNETES, missing, waited, NOW, 0.0, progressing, missing=missing, arrived_at=arrivals)
    lists = {"queued": len(own), "queued_at": own, "shared_queue": every, "shared_count": len(every)}
    return Flow(FlowState.UNKNOWN, service=service, backlog=backlog if missing else None, **lists, **more)


POOLS = {
    "each member leaves some listed jobs to the other": (
        [flow(Service.FULL, listed=own, shared=[400, 300, 200, 100]) for own in ([400, 300, 200], [200, 100])],
        [400, 300, 200, 100],
    ),
    "jobs beyond the limits of two stalled members": (
        [flow(Service.STALLED, missing=1, waited=waited, shared=[400, 300, 200]) for waited in (400, 300)],
        [400, 300, 200],
    ),
    "a listed job from long before the backlog may never run": (
        [flow(Service.STALLED, missing=1, waited=100, listed=[100], shared=[5000, 100])],
        [100],
    ),
    "one listed job confirms one missing runner": ([flow(Service.SERVING, missing=3, listed=[5])] * 2, [0]),
    "several jobs that never reach an idle member": ([flow(Service.IDLE, listed=[200, 150])], [200, 150]),
    "a single such job may never run": ([flow(Service.IDLE, listed=[200])], []),
    "nor may those that another member has passed over": (
        [flow(Service.IDLE, listed=[200, 150]), flow(Service.SERVING)],
        [],
    ),
    "a cold start that takes as long as usual": ([flow(Service.SERVING, missing=2, waited=200)], [200, 0]),
    "the runners' ages after a restart": (
        [flow(Service.SLOW, missing=3, waited=300, arrived=[300, 280])],
        [300, 280, 0],
    ),
    "GitHub still lists jobs whose cold start is over": (
        [
            flow(
                Service.SLOW,
                missing=1,
                waited=400,
                listed=[400] * 3,
                progressing=True,
                started_at=NOW,
                demand=Demand(NOW, 1),
            )
        ],
        [400],
    ),
    "runners that are wanted for lost jobs": ([flow(Service.SLOW, missing=4, waited=300, surplus=3)], [300]),
}


@pytest.mark.parametrize(("flows", "expected"), POOLS.values(), ids=POOLS)
def test_each_queued_job_of_a_pool_is_counted_once(flows, expected):
    clusters = (CLUSTER, "west-1")[: len(flows)]
    by_member = {f"{POOL}@{cluster}": own for cluster, own in zip(clusters, flows, strict=True)}
    assessment = replace(HEALTHY.assessment, at=NOW, flows=by_member)
    record = record_jobs({}, HEALTHY.fleet, assessment, {POOL: PoolState(POOL, 1, clusters)})
    assert [NOW - job.since for job in record[POOL].waiting] == expected
