"""The record counts no queued job that may not exist, and gives none a longer wait than it has had."""

from dataclasses import replace

import pytest
from support import samples

from monitor.model.flow import Backlog, Flow, FlowState
from monitor.model.service import Service
from monitor.model.signal import Path
from monitor.model.switch import PoolState
from monitor.records.jobs import record_jobs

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


def test_jobs_that_only_another_member_lists_are_added():
    """Both members can take the same jobs, and each leaves out those that are likely to be the other's."""

    def flow(*waits):
        times = tuple(NOW - wait for wait in waits)
        return Flow(FlowState.UNKNOWN, service=Service.FULL, queued=len(times), queued_at=times)

    flows = {f"{POOL}@{CLUSTER}": flow(400, 300, 200), f"{POOL}@west-1": flow(200, 100)}
    states = {POOL: PoolState(POOL, 1, (CLUSTER, "west-1"))}
    record = record_jobs({}, HEALTHY.fleet, replace(HEALTHY.assessment, at=NOW, flows=flows), states)
    assert [NOW - job.since for job in record[POOL].waiting] == [400, 300, 200, 100]
