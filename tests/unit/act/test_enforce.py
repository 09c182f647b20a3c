"""Between switches: a fence that a user opens is closed again, and a gate that our late request closed is reopened."""

from dataclasses import replace
from pathlib import Path

import pytest
from support.act.executor_steps import begin, settle
from support.act.stage import AUTOMATIC, CANARY, SOURCE, TARGET, WEB, FakeLease, SwitchRig, image
from support.decide.scene import AP, EU, NOW, US, Scene, fleet, gate, pool, verdict

from monitor.act import plan
from monitor.act.enforce import LATE, MAX_REVERTS, Enforcer, broken, shut_late
from monitor.decide import Situation
from monitor.decide.moves import Move
from monitor.model.fleet import GateRef, GateStrategy, Mode, Order, Policy
from monitor.model.github import Visibility
from monitor.model.ports import Call
from monitor.model.switch import Access, Fence, GateImage, Outcome, Pause, Phase, PoolState, Unanswered
from monitor.model.verdict import GateState, Health, SubjectKind
from monitor.store.situation import read_situation

pytestmark = pytest.mark.anyio


@pytest.fixture
async def stage(tmp_path: Path) -> SwitchRig:
    """After a failover to us-east; a user has opened the fenced group of eu-west again."""
    stage = SwitchRig(tmp_path / "state.db")
    await stage.adopt()
    await begin(stage, AUTOMATIC)
    await settle(stage)
    stage.groups.landed.clear()
    reopened(stage)
    return stage


def reopened(stage: SwitchRig) -> None:
    stage.groups.images[SOURCE] = image(SOURCE, WEB, CANARY)
    stage.scene.gates = {f"linux@{EU}": GateState.PARTIAL, f"linux@{US}": GateState.OPEN}


async def enforce(stage: SwitchRig) -> PoolState:
    process = stage.process()
    gates = {GateStrategy.RUNNER_GROUP_ACCESS: process.gate}
    enforcer = Enforcer(stage.fleet, process.store, gates, stage.guard(process.store), stage.clock)
    await enforcer.enforce(await read_situation(process.store, stage.fleet, stage.clock.now()), stage.assessment())
    state = (await process.store.pools())["linux"]
    await process.store.close()
    return state


async def test_broken_fence_is_closed_again_and_counted(stage: SwitchRig) -> None:
    state = await enforce(stage)
    assert stage.groups.images[SOURCE].repositories == (CANARY,)
    assert (state.reverts, state.epoch, state.phase) == (1, 1, Phase.STABLE)


async def test_fence_is_left_open_when_all_gates_were_reverted_at_once(stage: SwitchRig) -> None:
    """The last reading still shows the target open, but it is closed on GitHub."""
    stage.groups.images[TARGET] = image(TARGET, CANARY)
    state = await enforce(stage)
    assert (stage.groups.landed, state.reverts) == ([], 0)


async def test_repeated_reverts_need_an_operator(stage: SwitchRig) -> None:
    for _ in range(MAX_REVERTS):
        reopened(stage)
        await enforce(stage)
    reopened(stage)
    state = await enforce(stage)
    assert (state.phase, state.reverts) == (Phase.NEEDS_HUMAN, MAX_REVERTS + 1)
    assert WEB in stage.groups.images[SOURCE].repositories
    await enforce(stage)
    assert WEB in stage.groups.images[SOURCE].repositories


def scene() -> tuple[Scene, Situation]:
    """A fenced eu-west whose gate is open again, beside an open us-east."""
    state = PoolState("linux", 1, (US,), (Fence(EU, "s-1", NOW - 500, "failed"),))
    found = Scene(states={"linux": state}, gates={f"linux@{EU}": GateState.OPEN, f"linux@{US}": GateState.OPEN})
    return found, found.with_states()


def test_open_gate_breaks_a_fence() -> None:
    found, situation = scene()
    assert [item.member.name for item in broken(found.fleet, situation, found.assessment, NOW)] == [f"linux@{EU}"]


@pytest.mark.parametrize("mode", [Mode.OBSERVE, Mode.PROPOSE])
def test_only_mode_auto_writes(mode: Mode) -> None:
    found, situation = scene()
    pool = found.pools[0]
    found.pools = (replace(pool, policy=replace(pool.policy, mode=mode)),)
    assert broken(found.fleet, situation, found.assessment, NOW) == ()


def test_fence_is_not_enforced_while_automation_is_blocked() -> None:
    found, situation = scene()
    paused = replace(situation, pauses=(Pause("", "ann", "x", NOW - 1, NOW + 1),))
    unwritable = replace(situation, store_writable=False)
    switching = replace(situation, pools={"linux": replace(situation.pools["linux"], intent="s-2")})
    for other in (paused, unwritable, switching):
        assert broken(found.fleet, other, found.assessment, NOW) == ()
    quiet = replace(found.assessment, quiet_until=NOW + 1)
    assert broken(found.fleet, situation, quiet, NOW) == ()
    found.put(verdict(SubjectKind.OBSERVER, "arc-monitor", Health.BLIND))
    assert broken(found.fleet, situation, found.assessment, NOW) == ()


def test_fenced_gate_that_another_pool_needs_stays_open() -> None:
    """A user opened the gate for a pool of another cluster, whose desired state has no open member."""
    found, _ = scene()
    builds = pool("builds", Policy(), groups=("arc-eu",), clusters=(AP,))
    states = {"linux": found.states["linux"], "builds": PoolState("builds", 1, ())}
    both = Scene(pools=(*found.pools, builds), states=states, gates={**found.gates, f"builds@{AP}": GateState.OPEN})
    assert broken(both.fleet, both.with_states(), both.assessment, NOW) == ()
    both.gates[f"builds@{AP}"] = GateState.SHUT
    assert [item.member.name for item in broken(both.fleet, both.with_states(), both.assessment, NOW)] == [
        f"linux@{EU}"
    ]


@pytest.mark.parametrize("other", [GateState.SHUT, GateState.UNKNOWN, GateState.PARTIAL])
def test_last_open_gate_is_never_closed(other: GateState) -> None:
    found, situation = scene()
    found.gates[f"linux@{US}"] = other
    assert broken(found.fleet, situation, found.assessment, NOW) == ()


class Fading(FakeLease):
    """A lease that is lost between the read of a gate and its write."""

    def __init__(self) -> None:
        super().__init__()
        self.asked = 0

    def remaining(self) -> float:
        self.asked += 1
        return 60.0 if self.asked == 1 else 1.0


async def test_a_lease_lost_between_read_and_write_sends_nothing(stage: SwitchRig) -> None:
    stage.lease = Fading()
    await enforce(stage)
    assert stage.groups.landed == []


async def test_an_epoch_that_changed_between_read_and_write_sends_nothing(stage: SwitchRig) -> None:
    process = stage.process()
    situation = await read_situation(process.store, stage.fleet, stage.clock.now())

    async def changed(gate: GateRef) -> GateImage:
        state = situation.pools["linux"]
        if (await process.store.pools())["linux"].epoch == state.epoch:
            await process.store.save_pool(replace(state, epoch=state.epoch + 1), expected_epoch=state.epoch)
        return stage.groups.images[gate]

    process.gate.read = changed  # type: ignore[method-assign]
    gates = {GateStrategy.RUNNER_GROUP_ACCESS: process.gate}
    enforcer = Enforcer(stage.fleet, process.store, gates, stage.guard(process.store), stage.clock)
    await enforcer.enforce(situation, stage.assessment())
    assert stage.groups.landed == []


async def test_the_kill_switch_stops_fences_too(stage: SwitchRig) -> None:
    process = stage.process()
    gates = {GateStrategy.RUNNER_GROUP_ACCESS: process.gate}
    stage.stopped = "hands off"
    enforcer = Enforcer(stage.fleet, process.store, gates, stage.guard(process.store), stage.clock)
    await enforcer.enforce(await read_situation(process.store, stage.fleet, stage.clock.now()), stage.assessment())
    assert stage.groups.landed == []
    assert (await process.store.pools())["linux"].reverts == 0


async def test_without_a_lease_that_outlives_the_request_nothing_is_sent(stage: SwitchRig) -> None:
    stage.lease.seconds = stage.fleet.timing.request_timeout
    state = await enforce(stage)
    assert (stage.groups.landed, state.reverts) == ([], 0)


def taken_back(*, answered: bool = False, **changes: object) -> tuple[Scene, Situation]:
    """A switch to us-east was rolled back, and the gate of eu-west, which is active again, is found closed."""
    base = plan.build(
        "s-1", fleet(), {"linux": PoolState("linux", 0, (EU,))}, Move(("linux",), (EU,), (US,), (TARGET,), (SOURCE,)),
        AUTOMATIC, Access(Visibility.SELECTED, (WEB,)), (), NOW - 200,
    )  # fmt: skip
    over = {"outcome": Outcome.ROLLED_BACK, "finished_at": NOW - 100, "unanswered": () if answered else (SOURCE,)}
    intent = replace(base, **over | changes)  # type: ignore[arg-type]
    found = Scene(
        states={"linux": PoolState("linux", 1, (EU,))},
        gates={f"linux@{EU}": GateState.SHUT, f"linux@{US}": GateState.SHUT},
    )
    return found, replace(found.with_states(), intents=(intent,))


def test_gate_closed_by_our_late_request_is_reopened() -> None:
    found, situation = taken_back()
    assert [item.member.name for item in shut_late(found.fleet, situation, found.assessment, NOW)] == [f"linux@{EU}"]


OTHERS: dict[str, dict[str, object]] = {
    "every request was answered": {"answered": True},
    "it is too long ago": {"finished_at": NOW - LATE},
    "it runs still": {"outcome": None, "finished_at": None},
    "the request was to another gate": {"unanswered": (gate("arc-other"),)},
    "the request opens, and was not taken back": {"unanswered": (TARGET,), "outcome": Outcome.DONE},
}


@pytest.mark.parametrize("name", OTHERS)
def test_gate_possibly_closed_by_others_stays_closed(name: str) -> None:
    found, situation = taken_back(**OTHERS[name])  # type: ignore[arg-type]
    assert shut_late(found.fleet, situation, found.assessment, NOW) == ()


FENCES: dict[str, tuple[Unanswered, bool]] = {
    "a moment ago": (Unanswered(SOURCE, NOW - 100), True),
    "too long ago": (Unanswered(SOURCE, NOW - LATE), False),
    "to another gate": (Unanswered(gate("arc-other"), NOW - 100), False),
}


@pytest.mark.parametrize("name", FENCES)
def test_unanswered_fence_counts_as_our_request(name: str) -> None:
    found, situation = taken_back(answered=True)
    sent, ours = FENCES[name]
    state = replace(situation.pools["linux"], unanswered=(sent,))
    situation = replace(situation, pools={"linux": state})
    assert bool(shut_late(found.fleet, situation, found.assessment, NOW)) is ours


async def test_fence_request_and_response_are_recorded(stage: SwitchRig) -> None:
    process, seen = stage.process(), list[tuple[Unanswered, ...]]()
    send = process.gate.send

    async def watched(gate: GateRef, call: Call) -> str:
        seen.append((await process.store.pools())["linux"].unanswered)
        return await send(gate, call)

    process.gate.send = watched  # type: ignore[method-assign]
    gates = {GateStrategy.RUNNER_GROUP_ACCESS: process.gate}
    enforcer = Enforcer(stage.fleet, process.store, gates, stage.guard(process.store), stage.clock)
    await enforcer.enforce(await read_situation(process.store, stage.fleet, stage.clock.now()), stage.assessment())
    assert [[one.gate for one in sent] for sent in seen] == [[SOURCE]]
    assert (await process.store.pools())["linux"].unanswered == ()
    await process.store.close()


@pytest.mark.parametrize("state", [GateState.OPEN, GateState.PARTIAL, GateState.UNKNOWN])
def test_only_a_closed_gate_is_reopened(state: GateState) -> None:
    found, situation = taken_back()
    found.gates[f"linux@{EU}"] = state
    assert shut_late(found.fleet, situation, found.assessment, NOW) == ()


def test_fence_first_reopens_only_if_no_other_gate_is_open() -> None:
    found, situation = taken_back()
    found.pools = (pool(policy=Policy(mode=Mode.AUTO, order=Order.FENCE_FIRST)),)
    assert shut_late(found.fleet, situation, found.assessment, NOW)
    for state in (GateState.PARTIAL, GateState.UNKNOWN):
        found.gates[f"linux@{US}"] = state
        assert shut_late(found.fleet, situation, found.assessment, NOW) == ()


def test_gate_stays_closed_if_another_pool_is_not_active_behind_it() -> None:
    found, situation = taken_back()
    found.pools = (pool(), pool("gpu"))
    shared = replace(situation, pools={**situation.pools, "gpu": PoolState("gpu", 1, (US,))})
    assert shut_late(found.fleet, shared, found.assessment, NOW) == ()


def test_gate_is_not_reopened_while_automation_is_blocked() -> None:
    found, situation = taken_back()
    paused = replace(situation, pauses=(Pause("", "ann", "x", NOW - 1, NOW + 1),))
    assert shut_late(found.fleet, paused, found.assessment, NOW) == ()
    assert shut_late(found.fleet, situation, replace(found.assessment, quiet_until=NOW + 1), NOW) == ()
    found.put(verdict(SubjectKind.OBSERVER, "arc-monitor", Health.BLIND))
    assert shut_late(found.fleet, situation, found.assessment, NOW) == ()
