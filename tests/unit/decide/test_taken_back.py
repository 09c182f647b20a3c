"""A switch whose target fails is rolled back at once: the limits for automatic switches must not delay it."""

from dataclasses import replace

import pytest
from support.decide.scene import AP, EU, NOW, US, Scene, intent, pool

from monitor.decide import decide
from monitor.decide.returns import failback_target
from monitor.model.fleet import Failback, Mode, Policy, Serve
from monitor.model.switch import Fence, Outcome, PoolState, SwitchKind
from monitor.model.verdict import DecisionKind, GateState

FAILING = f"linux@{EU}"
HOUR = 3600.0
LEFT = intent(created_at=NOW - 1.5 * HOUR)
"""The failover that preceded the failback."""


def moved(kind=SwitchKind.FAILBACK, ago=300.0, **changes):
    """A switch that has moved the pool to the member that fails now."""
    changes = {"source": (US,), "target": (EU,), "automatic": kind is SwitchKind.FAILBACK} | changes
    return replace(intent(created_at=NOW - ago), kind=kind, **changes)


@pytest.mark.parametrize(
    ("switches", "blocks"),
    [
        pytest.param((LEFT, moved()), [], id="an automatic return"),
        pytest.param((LEFT, moved(SwitchKind.SWITCHOVER)), [], id="an operator's switch"),
        pytest.param((LEFT, moved(SwitchKind.UNDO)), [], id="an operator's undo"),
        pytest.param(
            (moved(SwitchKind.FAILOVER, 900.0, automatic=True),), ["cool-down"], id="a failover: its source had failed"
        ),
        pytest.param(
            (moved(SwitchKind.FAILOVER, 900.0, automatic=True), moved(outcome=Outcome.ROLLED_BACK)),
            ["cool-down"],
            id="a return that was rolled back",
        ),
        pytest.param((LEFT, moved(), moved(SwitchKind.DRILL, 60.0)), [], id="a drill since"),
        pytest.param((LEFT, moved(ago=0.5 * HOUR, source=(AP,))), [], id="to another member than it came from"),
    ],
)
def test_only_some_earlier_switches_limit_the_next_failover(switches, blocks):
    scene = Scene().fail()
    situation = replace(scene.with_states(), intents=switches)
    served = replace(scene.assessment, last_job_at={FAILING: NOW - 100.0})
    decision = decide(scene.fleet, served, situation, NOW)["linux"]
    assert [block.code for block in decision.blocks] == blocks
    assert decision.kind is (DecisionKind.PROPOSE if blocks else DecisionKind.SWITCH)


@pytest.mark.parametrize(
    ("started", "blocks"),
    [(None, []), (NOW - 1000.0, []), (NOW - 100.0, ["cool-down"])],
    ids=["never", "before the failover only", "since the failover"],
)
def test_a_failover_to_a_member_that_starts_no_job_does_not_delay_the_next(started, blocks):
    scene = Scene().fail()
    situation = replace(scene.with_states(), intents=(moved(SwitchKind.FAILOVER, 900.0, source=(AP,), automatic=True),))
    served = replace(scene.assessment, last_job_at={FAILING: started, f"linux@{US}": NOW - HOUR})
    assert [block.code for block in decide(scene.fleet, served, situation, NOW)["linux"].blocks] == blocks


@pytest.mark.parametrize(("tried", "blocks"), [(US, []), (AP, ["cool-down"])])
def test_after_a_rollback_only_the_same_target_has_to_wait(tried, blocks):
    scene = Scene(pools=(pool(groups=("arc-eu", "arc-us", "arc-ap"), clusters=(EU, US, AP)),)).fail()
    scene.ready[f"linux@{US}"] = False
    rolled_back = replace(intent(created_at=NOW - 60.0, outcome=Outcome.ROLLED_BACK), target=(tried,))
    scene.situation = replace(scene.situation, intents=(rolled_back,))
    decision = decide(scene.fleet, scene.assessment, scene.with_states(), NOW)["linux"]
    assert (decision.target, [block.code for block in decision.blocks]) == ((AP,), blocks)


def test_active_active_member_that_fails_after_failback_is_closed_at_once():
    scene = Scene(pools=(pool(policy=Policy(mode=Mode.AUTO, serve=Serve.ALL)),)).fail()
    scene.states["linux"] = PoolState("linux", 2, (EU, US))
    scene.gates[f"linux@{US}"] = GateState.OPEN
    back = moved(SwitchKind.RESUME, source=(), automatic=True)
    situation = replace(scene.with_states(), intents=(LEFT, LEFT, back))
    decision = decide(scene.fleet, scene.assessment, situation, NOW)["linux"]
    assert (decision.kind, decision.source, decision.undoes) == (DecisionKind.SWITCH, (EU,), back.id)


@pytest.mark.parametrize("failed", [False, True])
def test_only_an_operator_retries_a_failed_failback(failed):
    own = pool(policy=Policy(mode=Mode.AUTO, failback=Failback.AUTO))
    fence = Fence(EU, "s-1", NOW - 30 * HOUR, "no runner starts", failed_return=failed)
    assert (failback_target(own, PoolState("linux", 1, (US,), (fence,))) is None) is failed
