"""Planned switches by an operator, and which of the target's readiness checks block them."""

from dataclasses import replace

import pytest
from support.decide.scene import AP, EU, NOW, US, Scene, pool

from monitor.assess.checks import FENCE
from monitor.decide.manual import forced, overruled, planned
from monitor.model.errors import Refused
from monitor.model.switch import Fence, PoolState
from monitor.model.verdict import Assessment, Check, Readiness


def after_a_failover(scene: Scene, *failing: str) -> Assessment:
    """The pool has failed over to the other cluster, where these checks fail."""
    scene.states["linux"] = PoolState("linux", 1, (US,), (Fence(EU, "s-1", NOW - 900, "it was dark"),))
    checks = (
        Check("listener", "listener" not in failing, "the listener", NOW),
        Check(FENCE, FENCE not in failing, "", NOW),
    )
    member = f"linux@{EU}"
    return replace(scene.assessment, readiness={member: Readiness(member, checks)})


def test_fence_does_not_block_a_planned_switchover() -> None:
    scene = Scene()
    assessment = after_a_failover(scene, FENCE)
    wanted = planned(scene.fleet, scene.pools[0], EU, assessment, scene.with_states())
    assert (wanted.source, wanted.target) == ((US,), (EU,))


def test_forced_failover_does_not_warn_about_a_pool_that_only_shares_the_target_gate() -> None:
    """The pool has no member in the source cluster."""
    elsewhere = pool("windows", groups=("arc-ap", "arc-us"), clusters=(AP, US))
    scene = Scene(pools=(pool(), elsewhere), states={"windows": PoolState("windows", 0, (AP,))}).fail()
    wanted = forced(scene.fleet, scene.pools[0], US, scene.assessment, scene.with_states())
    assert wanted.scope == ("windows",)
    assert overruled(scene.fleet, wanted, scene.assessment, scene.with_states(), NOW) == ()


@pytest.mark.parametrize("failing", [("listener",), ("listener", FENCE)])
def test_other_failed_checks_block_a_planned_switchover(failing: tuple[str, ...]) -> None:
    scene = Scene()
    assessment = after_a_failover(scene, *failing)
    with pytest.raises(Refused, match="the listener") as refused:
        planned(scene.fleet, scene.pools[0], EU, assessment, scene.with_states())
    assert refused.value.code == "no-ready-target"
    assert planned(scene.fleet, scene.pools[0], EU, assessment, scene.with_states(), force=True).target == (EU,)
