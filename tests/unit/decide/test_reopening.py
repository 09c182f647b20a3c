"""A member that the daemon fenced opens again when the open members don't keep up."""

from dataclasses import replace

import pytest
from support.decide import spoilers
from support.decide.scene import EU, NOW, US, Scene, decided, hold, intent, pool, verdict

from monitor.model.fleet import Mode, Order, Overflow, Policy, Serve
from monitor.model.service import Relief, Service
from monitor.model.switch import DAEMON, FORCED, Fence, PoolState, Routine, SwitchKind
from monitor.model.verdict import BlockCode, DecisionKind, GateState, Health, SubjectKind

FENCED, ACTIVE = f"linux@{EU}", f"linux@{US}"
OWN = Fence(EU, "s-1", NOW - 300, "Runners aren't starting", by=DAEMON, code="RunnersPending")


def after_failover(fence=OWN, service=Service.STALLED, **policy):
    """Return a pool that left eu-west five minutes ago, and whose jobs wait in us-east."""
    scene = Scene(
        (pool(policy=Policy(**{"mode": Mode.AUTO} | policy)),),
        gates={FENCED: GateState.SHUT, ACTIVE: GateState.OPEN},
        states={"linux": PoolState("linux", 1, (US,), (fence,))},
    )
    scene.situation = replace(scene.situation, intents=(intent(created_at=NOW - 300),))
    relief = Relief(overflow=service is Service.STALLED, reason="Jobs are queued")
    return scene.flow(FENCED, Service.IDLE).flow(ACTIVE, service, relief, waiting=5, oldest=400)


def reopens(scene):
    relief = decided(scene).relief
    return relief is not None and (relief.kind, relief.code, relief.target) == (
        DecisionKind.SWITCH,
        Routine.OVERFLOW,
        (EU,),
    )


def status_page_reports_an_incident(scene):
    finding = hold(SubjectKind.GITHUB, "acme", "GitHubUnwell")
    scene.put(verdict(SubjectKind.GITHUB, "acme", Health.DEGRADED, findings=(finding,)))
    return scene


def only_just_recovered(scene):
    scene.put(verdict(SubjectKind.MEMBER, FENCED, Health.FAILED, seen=Health.HEALTHY))
    scene.ready[FENCED] = None
    return scene


@pytest.mark.parametrize("serve", list(Serve))
@pytest.mark.parametrize("service", [Service.STALLED, Service.SLOW, Service.FULL])
def test_fenced_member_reopens_for_failures_and_for_load(serve, service):
    assert reopens(after_failover(service=service, serve=serve))


def test_fenced_member_stays_closed_while_the_active_one_keeps_up():
    assert decided(after_failover().flow(ACTIVE, Service.SERVING)).relief is None


@pytest.mark.parametrize(
    "change",
    [
        spoilers.spent,
        spoilers.another_region_left,
        spoilers.same_everywhere,
        spoilers.github_recovering,
        status_page_reports_an_incident,
        only_just_recovered,
    ],
)
def test_limits_of_a_failover_do_not_hold_back_reopening(change):
    assert reopens(change(after_failover()))


@pytest.mark.parametrize(
    ("change", "code"),
    [
        (spoilers.paused_pool, BlockCode.PAUSED),
        (spoilers.stopped, BlockCode.KILL_SWITCH),
        (spoilers.github_failing, BlockCode.GITHUB_UNWELL),
        (spoilers.observe, BlockCode.MODE_OBSERVE),
    ],
)
def test_guard_holds_back_reopening_and_the_member_is_named(change, code):
    decision = decided(change(after_failover()))
    assert [block.code for block in decision.relief.blocks] == [code]
    assert (decision.unused, decision.opens_with) == (EU, "switchover linux --overflow --to eu-west")


@pytest.mark.parametrize(
    ("fence", "policy", "command"),
    [
        (replace(OWN, kind=SwitchKind.DRAIN, by="ann"), {}, "switchover linux --to eu-west"),
        (replace(OWN, kind=SwitchKind.DRAIN, by="ann"), {"serve": Serve.ALL}, "resume linux@eu-west"),
        (replace(OWN, by="ann"), {}, "switchover linux --to eu-west"),
        (replace(OWN, code=FORCED), {}, "switchover linux --to eu-west"),
        (OWN, {"overflow": Overflow.NEVER}, "switchover linux --to eu-west"),
        (OWN, {"order": Order.FENCE_FIRST}, "switchover linux --to eu-west"),
    ],
)
def test_operators_fence_and_settings_are_respected(fence, policy, command):
    scene = after_failover(fence, **policy)
    assert not reopens(scene)
    assert (decided(scene).unused, decided(scene).opens_with) == (EU, command)


def test_member_that_is_still_broken_stays_closed_and_is_not_offered():
    unready, stalled = after_failover(), after_failover().flow(FENCED, Service.STALLED)
    unready.ready[FENCED] = False
    for scene in (unready, stalled):
        assert (reopens(scene), decided(scene).unused) == (False, "")


def test_failed_member_sheds_its_load_while_the_cool_down_holds_back_its_failover():
    scene = after_failover().fail(ACTIVE).flow(FENCED, Service.SERVING)
    scene.states["linux"] = PoolState("linux", 2, (EU, US), overflow=(EU,), suspended=(OWN,))
    scene.gates[FENCED], scene.started[ACTIVE] = GateState.OPEN, NOW - 200
    decision = decided(scene)
    assert BlockCode.COOL_DOWN in {block.code for block in decision.blocks}
    assert (decision.relief.kind, decision.relief.code) == (DecisionKind.SWITCH, Routine.SHED)
