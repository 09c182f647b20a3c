"""Which open members get a canary job, and the limits on their number."""

from dataclasses import replace

import pytest
from support.decide.scene import EU, NOW, US, Scene, pool

from monitor.decide.canaries import due_canaries
from monitor.model.fleet import CanaryWorkflow
from monitor.model.service import Relief, Service
from monitor.model.switch import Fence, PoolState, SentCanary

HOME, STANDBY = f"linux@{EU}", f"linux@{US}"
POOL = replace(pool(), canary_workflow=CanaryWorkflow("acme/canary", "canary.yaml", "main"))


def due(scene):
    return [member.name for member in due_canaries(scene.fleet, scene.assessment, scene.with_states(), NOW)]


def sent(*ago):
    return tuple(SentCanary(US, NOW - seconds, accepted=True) for seconds in ago)


@pytest.mark.parametrize(
    ("own", "of_other_pools", "expected"),
    [
        pytest.param((), (), True, id="first"),
        pytest.param(sent(10), (), False, id="one was just sent"),
        pytest.param(sent(400, 200), (), True, id="third for these jobs"),
        pytest.param(sent(500, 400, 200), (), False, id="fourth for these jobs"),
        pytest.param(sent(3600, *[1000] * 5), (), True, id="sixth in an hour"),
        pytest.param(sent(3599, *[1000] * 5), (), False, id="seventh in an hour"),
        pytest.param((), sent(3600, *[1000] * 59), True, id="60th of the fleet"),
        pytest.param((), sent(3599, *[1000] * 59), False, id="61st of the fleet"),
    ],
)
def test_idle_standby_beside_a_stalled_member_gets_a_limited_number_of_canaries(own, of_other_pools, expected):
    scene = Scene((POOL,)).flow(HOME, Service.STALLED, Relief(overflow=True), waiting=3, oldest=600.0)
    scene.states["linux"] = PoolState("linux", 1, (EU, US), overflow=(US,), canaries=own)
    scene.states["gpu"] = PoolState("gpu", 1, (EU,), canaries=of_other_pools)
    assert due(scene.flow(STANDBY, Service.IDLE)) == [STANDBY] * expected


@pytest.mark.parametrize(("switched_ago", "expected"), [(1, False), (599, True), (600, False)])
def test_jobs_that_no_cluster_has_taken_bring_a_canary_only_shortly_after_a_switch(switched_ago, expected):
    scene, at = (
        Scene((POOL,)).flow(STANDBY, Service.IDLE, shared_queue=(NOW - 900,), shared_count=1),
        NOW - switched_ago,
    )
    scene.states["linux"] = PoolState("linux", 1, (US,), fences=(Fence(EU, "s-1", at, ""),), switched_at=at)
    assert due(scene) == [STANDBY] * expected
