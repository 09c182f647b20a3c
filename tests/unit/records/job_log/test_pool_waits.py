"""A job's wait is taken for a hold only if nothing else could have delayed it."""

from dataclasses import replace

import pytest
from support import samples

from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.job_log import JobRow
from monitor.model.service import Service
from monitor.model.switch import PoolState
from monitor.records.job_log.pool_waits import PoolWaits

NOW = int(samples.NOW)
HEALTHY = samples.all_healthy(NOW)
POOL = "linux-x64"
OPEN, CLOSED = HEALTHY.fleet.pools[POOL].members[:2]


@pytest.mark.parametrize(("member", "may_have_waited"), [(OPEN, False), (CLOSED, True)])
def test_job_may_have_waited_for_as_long_as_its_closed_member_was_down(member, may_have_waited):
    flows = {
        OPEN.name: replace(UNKNOWN_FLOW, service=Service.SERVING),
        CLOSED.name: replace(UNKNOWN_FLOW, service=Service.DOWN),
    }
    assessment = replace(HEALTHY.assessment, flows=flows)
    status = replace(HEALTHY, assessment=assessment, pools={POOL: PoolState(POOL, 1, (OPEN.cluster,))})
    waits, end = PoolWaits(), NOW + 600
    for at in range(NOW, end, 15):
        waits.update(replace(status, at=at))
    row = JobRow(at=end + 60, pool=POOL, cluster=member.cluster, runner="r", runner_at=end, started_at=end + 5)
    assert (waits.queued_after(row) <= NOW) == may_have_waited
