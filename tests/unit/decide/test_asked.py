"""Operator requests other than a switchover, the reasons for refusing them, and scheduled actions."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from support.decide.requests import LINUX, policy, ready, situation, unhealthy
from support.decide.scene import EU, NOW, US, Scene, hold, intent, pool, verdict

from monitor.decide import Situation, decide
from monitor.decide.drains import draining, drilling, due_drill, reopens, undoing
from monitor.decide.manual import forced, members_named, overruled
from monitor.decide.moves import Move
from monitor.decide.returns import rejoins
from monitor.model.errors import Refused
from monitor.model.fleet import Failback, Fleet, Mode, Order, Policy, Serve
from monitor.model.switch import Fence, Outcome, Pause, PoolState, SwitchKind
from monitor.model.verdict import Assessment, DecisionKind, GateState, Health, SubjectKind

HOUR = 3600.0


def drill_of(scene: Scene) -> Move:
    return drilling(scene.fleet, scene.fleet.pools[LINUX], "", scene.assessment, scene.with_states(), NOW)


def test_drill_opens_the_standby_and_closes_nothing() -> None:
    wanted = drill_of(Scene())
    assert (wanted.target, wanted.source, [str(gate) for gate in wanted.opens], wanted.shuts) == (
        (US,), (), ["acme/arc-us"], (),
    )  # fmt: skip


def gate_is(cluster: str, state: GateState) -> Callable[[Scene], None]:
    return lambda scene: scene.gates.update({f"{LINUX}@{cluster}": state})


def state_is(state: PoolState) -> Callable[[Scene], None]:
    return lambda scene: scene.states.update({LINUX: state})


def finding(scene: Scene) -> None:
    scene.put(
        verdict(SubjectKind.GITHUB, "acme", findings=(hold(SubjectKind.GITHUB, "acme", "Budget", Health.HEALTHY),))
    )


@pytest.mark.parametrize(
    ("spoil", "code"),
    [
        (policy(serve=Serve.ALL), "nothing-to-do"),
        (policy(order=Order.FENCE_FIRST), "fence-first"),
        (ready(False), "unwell"),
        (ready(None), "unwell"),
        (unhealthy(SubjectKind.MEMBER, f"{LINUX}@{EU}"), "unwell"),
        (unhealthy(SubjectKind.MEMBER, f"{LINUX}@{US}"), "unwell"),
        (unhealthy(SubjectKind.CLUSTER, EU), "unwell"),
        (unhealthy(SubjectKind.GITHUB, "acme"), "unwell"),
        (unhealthy(SubjectKind.OBSERVER, "arc-monitor", Health.BLIND), "unwell"),
        (finding, "unwell"),
        (gate_is(US, GateState.PARTIAL), "unwell"),
        (gate_is(EU, GateState.PARTIAL), "unwell"),
        (gate_is(US, GateState.UNKNOWN), "gate-unknown"),
        (state_is(PoolState(LINUX, 1, (EU,), (Fence(US, "s-1", NOW, "x"),))), "unknown-target"),
        (situation(stopped="no"), "kill-switch"),
        (situation(store_writable=False), "store-unwritable"),
        (situation(pauses=(Pause("", "ann", "x", NOW - 1, NOW + 60),)), "paused"),
        (situation(intents=(replace(intent(created_at=NOW, outcome=None), pools=("other",)),)), "switch-running"),
    ],
)
def test_drill_is_refused_if_anything_is_unhealthy(spoil: Callable[[Scene], None], code: str) -> None:
    scene = Scene()
    spoil(scene)
    with pytest.raises(Refused) as refused:
        drill_of(scene)
    assert refused.value.code == code


def test_drill_refusal_reports_a_recent_recovery() -> None:
    scene = Scene()
    scene.put(verdict(SubjectKind.POOL, LINUX, Health.DEGRADED, seen=Health.HEALTHY))
    with pytest.raises(Refused, match="linux has only just recovered"):
        drill_of(scene)


@pytest.mark.parametrize(
    ("changes", "drilled_at", "begins"),
    [
        ({"drill_every": 7 * 24 * HOUR}, None, True),
        ({"drill_every": 7 * 24 * HOUR}, NOW - 8 * 24 * HOUR, True),
        ({"drill_every": 7 * 24 * HOUR}, NOW - 6 * 24 * HOUR, False),
        ({"drill_every": 0.0}, None, False),
        ({"drill_every": HOUR, "mode": Mode.PROPOSE}, None, False),
        ({"drill_every": HOUR, "order": Order.FENCE_FIRST}, None, False),
        ({"drill_every": HOUR, "drill_window": "00:00-00:01"}, None, False),
        # NOW is 13:46: a drill that ended at 14:00 a week ago is due in the same window again.
        ({"drill_every": 7 * 24 * HOUR, "drill_window": "13:00-15:00"}, NOW - 7 * 24 * HOUR + 800.0, True),
        ({"drill_every": 7 * 24 * HOUR, "drill_window": "13:00-15:00"}, NOW - 6 * 24 * HOUR, False),
        # A window that is open most of the day doesn't cause a second drill.
        ({"drill_every": 24 * HOUR, "drill_window": "06:00-22:00"}, NOW - 7 * HOUR, False),
    ],
)
def test_scheduled_drill_starts_when_due(changes: dict[str, object], drilled_at: float | None, begins: bool) -> None:
    scene = Scene()
    policy(**changes)(scene)
    scene.states[LINUX] = replace(scene.states[LINUX], drilled_at=drilled_at)
    assert (due_drill(scene.fleet, scene.assessment, scene.with_states(), NOW) is not None) is begins


def test_drill_is_not_scheduled_if_a_sharing_pool_is_not_in_auto_mode() -> None:
    """The drill would wait forever and block every failover."""
    drilled = Policy(mode=Mode.AUTO, drill_every=HOUR)
    scene = Scene(pools=(pool(policy=drilled), pool("windows", Policy(mode=Mode.PROPOSE))))
    assert due_drill(scene.fleet, scene.assessment, scene.with_states(), NOW) is None
    scene = Scene(pools=(pool(policy=drilled), pool("windows")))
    assert due_drill(scene.fleet, scene.assessment, scene.with_states(), NOW) is not None


def left(**changes: object) -> Scene:
    """After a failover to us-east; eu-west has been healthy for more than a day."""
    fence = Fence(EU, "s-1", NOW - 30 * HOUR, "no runner starts")
    scene = Scene(pools=(pool(policy=Policy(mode=Mode.AUTO, failback=Failback.AUTO, **changes)),))  # type: ignore[arg-type]
    scene.states[LINUX] = PoolState(LINUX, 1, (US,), (fence,))
    scene.gates = {f"{LINUX}@{EU}": GateState.SHUT, f"{LINUX}@{US}": GateState.OPEN}
    scene.put(verdict(SubjectKind.MEMBER, f"{LINUX}@{EU}", since=NOW - 25 * HOUR, seen_since=NOW - 25 * HOUR))
    return scene


def test_pool_fails_back_once_the_member_has_been_healthy_long_enough() -> None:
    decision = decide(*_of(left()), NOW)[LINUX]
    assert (decision.kind, decision.code, decision.source, decision.target, decision.returns) == (
        DecisionKind.SWITCH, "Failback", (US,), (EU,), "s-1",
    )  # fmt: skip


def _of(scene: Scene) -> tuple[Fleet, Assessment, Situation]:
    return scene.fleet, scene.assessment, scene.with_states()


@pytest.mark.parametrize(
    ("spoil", "kind"),
    [
        (policy(failback=Failback.MANUAL), DecisionKind.NONE),
        (policy(mode=Mode.PROPOSE), DecisionKind.NONE),
        (policy(failback_after=26 * HOUR), DecisionKind.NONE),
        (policy(failback_window="00:00-00:01"), DecisionKind.NONE),
        (lambda scene: scene.ready.update({f"{LINUX}@{EU}": None}), DecisionKind.NONE),
        (situation(stopped="no"), DecisionKind.HOLD),
        (situation(pauses=(Pause("", "ann", "x", NOW - 1, NOW + 60),)), DecisionKind.HOLD),
        (unhealthy(SubjectKind.GITHUB, "acme", Health.FAILED), DecisionKind.HOLD),
        (situation(intents=(intent(created_at=NOW - 60),)), DecisionKind.PROPOSE),
    ],
)
def test_failback_waits_for_its_time_and_its_guards(spoil: Callable[[Scene], None], kind: DecisionKind) -> None:
    scene = left()
    spoil(scene)
    assert decide(*_of(scene), NOW)[LINUX].kind is kind


def drained_until(until: float | None) -> Scene:
    scene = Scene(pools=(pool(policy=Policy(mode=Mode.OBSERVE, serve=Serve.ALL)),))
    fence = Fence(EU, "s-1", NOW - 600, "upgrade", SwitchKind.DRAIN, "ann", until)
    scene.states[LINUX] = PoolState(LINUX, 1, (US,), (fence,))
    scene.gates = {f"{LINUX}@{EU}": GateState.SHUT, f"{LINUX}@{US}": GateState.OPEN}
    return scene


@pytest.mark.parametrize(("until", "ends"), [(NOW - 1, True), (NOW + 1, False), (None, False)])
def test_drain_ends_when_it_expires(until: float | None, ends: bool) -> None:
    assert [item.automatic for item in rejoins(*_of(drained_until(until)), NOW)] == ([False] if ends else [])


@pytest.mark.parametrize(
    "spoil",
    [
        lambda scene: scene.ready.update({f"{LINUX}@{EU}": False}),
        gate_is(EU, GateState.UNKNOWN),
        situation(stopped="no"),
        situation(store_writable=False),
        situation(pauses=(Pause(LINUX, "ann", "x", NOW - 1, NOW + 60),)),
        unhealthy(SubjectKind.GITHUB, "acme", Health.FAILED),
        unhealthy(SubjectKind.OBSERVER, "arc-monitor", Health.BLIND),
    ],
)
def test_expired_drain_continues_while_resuming_is_unsafe(spoil: Callable[[Scene], None]) -> None:
    scene = drained_until(NOW - 1)
    spoil(scene)
    assert rejoins(*_of(scene), NOW) == ()


@pytest.mark.parametrize(("ago", "again"), [(600.0, False), (3700.0, True)])
def test_rejected_resume_is_not_retried_every_cycle(ago: float, *, again: bool) -> None:
    scene = drained_until(NOW - 7200)
    rolled_back = replace(
        intent(created_at=NOW - ago, automatic=False),
        kind=SwitchKind.RESUME,
        outcome=Outcome.ROLLED_BACK,
        finished_at=NOW - ago,
        source=(),
        target=(EU,),
    )
    scene.situation = replace(scene.situation, intents=(rolled_back,))
    assert bool(rejoins(*_of(scene), NOW)) is again


def test_active_active_member_rejoins_with_automatic_failback() -> None:
    scene = left(serve=Serve.ALL)
    (item,) = rejoins(*_of(scene), NOW)
    assert (item.cluster, item.automatic) == (EU, True)
    scene.situation = replace(scene.situation, intents=(intent(created_at=NOW - 60),))
    assert rejoins(*_of(scene), NOW) == ()


@pytest.mark.parametrize(
    ("policy_", "returns"),
    [
        pytest.param(Policy(mode=Mode.AUTO), True, id="only the fence goes"),
        pytest.param(Policy(mode=Mode.PROPOSE), True, id="a person approved the switch"),
        pytest.param(Policy(mode=Mode.AUTO, failback=Failback.AUTO), False, id="the failback needs the fence"),
        pytest.param(Policy(mode=Mode.AUTO, serve=Serve.ALL), True, id="the gate opens"),
        pytest.param(Policy(mode=Mode.PROPOSE, serve=Serve.ALL), False, id="the gate would open"),
    ],
)
def test_member_that_was_left_during_a_rollout_is_not_fenced_afterwards(policy_: Policy, *, returns: bool) -> None:
    scene = Scene(pools=(pool(policy=policy_),))
    fence = Fence(EU, "s-1", NOW - 600, "a rollout", code="ScaleSetRollout")
    scene.states[LINUX] = PoolState(LINUX, 1, (US,), (fence,))
    scene.gates = {f"{LINUX}@{EU}": GateState.SHUT, f"{LINUX}@{US}": GateState.OPEN}
    assert bool(rejoins(*_of(scene), NOW)) is returns
    scene.ready[f"{LINUX}@{EU}"] = False
    assert rejoins(*_of(scene), NOW) == ()


def test_a_forced_failover_names_what_it_overrules() -> None:
    scene = Scene(pools=(pool(policy=Policy()), pool("gpu")))
    scene.ready[f"{LINUX}@{US}"] = False
    pools = scene.fleet.pools
    with pytest.raises(Refused, match="No standby is ready"):
        forced(scene.fleet, pools[LINUX], "", scene.assessment, scene.with_states())
    wanted = forced(scene.fleet, pools[LINUX], "us", scene.assessment, scene.with_states())
    warnings = "; ".join(overruled(scene.fleet, wanted, scene.assessment, scene.with_states(), NOW))
    for words in (
        "linux@eu-west is healthy.",
        "linux@us-east is not ready: no listener.",
        "linux is in observe mode.",
        "gpu is healthy but will move too",
    ):
        assert words in warnings


@pytest.mark.parametrize(
    ("name", "members"),
    [
        (LINUX, [f"{LINUX}@{EU}", f"{LINUX}@{US}"]),
        (EU, [f"{LINUX}@{EU}"]),
        ("us", [f"{LINUX}@{US}"]),
        (f"{LINUX}@{US}", [f"{LINUX}@{US}"]),
    ],
)
def test_name_resolves_to_members(name: str, members: list[str]) -> None:
    assert [member.name for member in members_named(Scene().fleet, name)] == members
    with pytest.raises(Refused, match="not a configured pool, cluster, region or scale set"):
        members_named(Scene().fleet, "mars")


def test_a_cluster_drain_moves_each_gate_once_and_keeps_the_last_one() -> None:
    scene = Scene(pools=(pool(), pool("gpu"), pool("arm", groups=("arm-eu", "arm-us"))))
    members = members_named(scene.fleet, EU)
    with pytest.raises(Refused) as refused:
        draining(scene.fleet, members, scene.assessment, scene.with_states(), force=False)
    assert refused.value.code == "last-open-gate"
    groups = draining(scene.fleet, members, scene.assessment, scene.with_states(), force=True)
    assert [group.pools for group in groups] == [("linux", "gpu"), ("arm",)]


@pytest.mark.parametrize(
    ("serve", "open_now", "origin_open", "expected"),
    [
        (Serve.ALL, (US,), (EU, US), True),
        (Serve.ONE, (), (EU,), True),
        (Serve.ONE, (US,), (EU,), False),
        (Serve.ALL, (US,), (US,), False),
    ],
)
def test_resume_opens_a_gate_only_if_it_was_open_and_not_replaced(
    serve: Serve, open_now: tuple[str, ...], origin_open: tuple[str, ...], expected: bool
) -> None:
    scene = Scene(pools=(pool(policy=Policy(serve=serve)),))
    scene.states[LINUX] = PoolState(LINUX, 1, open_now)
    origin = replace(intent(created_at=NOW), states=(PoolState(LINUX, 0, origin_open),))
    assert reopens(scene.fleet, (LINUX,), EU, origin, scene.with_states()) is expected
    assert reopens(scene.fleet, (LINUX,), EU, None, scene.with_states()) is False


def test_incompletely_recorded_switch_cannot_be_undone() -> None:
    scene = Scene()
    with pytest.raises(Refused) as refused:
        undoing(intent(created_at=NOW), {}, scene.assessment, scene.with_states(), force=False)
    assert refused.value.code == "not-recorded"


def test_drill_does_not_delay_a_failover() -> None:
    scene = Scene().fail()
    drill = replace(intent(created_at=NOW - 60), kind=SwitchKind.DRILL)
    scene.situation = replace(scene.situation, intents=(drill, drill, drill))
    assert decide(*_of(scene), NOW)[LINUX].kind is DecisionKind.SWITCH
