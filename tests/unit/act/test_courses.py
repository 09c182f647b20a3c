"""Every kind and course of switch: after a crash at any point it ends the same, using only transitions of the table."""

from dataclasses import replace
from pathlib import Path

import pytest
from support.act.courses import CASES, Case, carry, cause, jobs, out_of, prepared, stopped_in, to_us
from support.act.stage import (
    CANARY,
    SOURCE,
    TARGET,
    WEB,
    CrashTrigger,
    Killed,
    PhaseTransitions,
    Process,
    SwitchRig,
    image,
)
from support.decide.scene import EU, US, Scene, pool, verdict

from monitor.act.plan import differences
from monitor.decide.phases import TABLE
from monitor.model.errors import Permanent
from monitor.model.switch import Course, Intent, Outcome, Phase, PoolState, StepAction, SwitchKind
from monitor.model.verdict import GateState, Health, SubjectKind

pytestmark = pytest.mark.anyio
RUNNING = frozenset({Phase.OPENING, Phase.SHUTTING, Phase.VERIFYING, Phase.ROLLING_BACK, Phase.NEEDS_HUMAN})


async def live(case: Case, stage: SwitchRig, process: Process) -> Intent:
    wanted = await case.wanted(stage, process)
    intent = await process.starter.begin(wanted, cause(case.kind))
    return await stage.carry_on(process, intent, jobs(stage))


async def state(stage: SwitchRig) -> PoolState:
    process = stage.process()
    found = (await process.store.pools())["linux"]
    await process.store.close()
    return replace(found, fences=tuple(replace(fence, intent="") for fence in found.fences))


def images(stage: SwitchRig) -> dict[str, tuple[object, ...]]:
    return {ref.group: (one.visibility, one.repositories) for ref, one in stage.groups.images.items()}


@pytest.mark.full
@pytest.mark.parametrize("name", CASES)
async def test_switch_has_the_same_outcome_after_a_crash_at_any_point(name: str, tmp_path: Path) -> None:
    case = CASES[name]
    whole = await prepared(case, tmp_path / "whole.db")
    fuse = CrashTrigger()
    process = whole.process(fuse)
    assert (await live(case, whole, process)).outcome is Outcome.DONE
    await process.store.close()
    assert fuse.calls > 5
    for at in range(1, fuse.calls + 1):
        stage = await prepared(case, tmp_path / f"{at}.db")
        process = stage.process(CrashTrigger(at))
        with pytest.raises(Killed):
            await live(case, stage, process)
        await process.store.close()
        process = stage.process()
        for intent in await process.store.running():
            await stage.carry_on(process, intent, jobs(stage))
        if (await process.store.pools())["linux"].epoch == (1 if case.first else 0):
            await live(case, stage, process)
        await process.store.close()
        assert images(stage) == images(whole), at
        found, wanted = await state(stage), await state(whole)
        assert (found.open, found.epoch, found.intent, len(found.fences)) == (
            wanted.open, wanted.epoch, "", len(wanted.fences),
        ), at  # fmt: skip
        assert_one_open(case, stage)


def assert_one_open(case: Case, stage: SwitchRig) -> None:
    """Assert that after every applied write some gate is open, and the canary has access everywhere."""
    for _, _, after in stage.groups.landed:
        serving = [ref for ref, one in after.items() if WEB in one.repositories]
        assert serving or case.both_shut
        assert not (case.both_shut and len(serving) > 1)
        assert all(CANARY in one.repositories for one in after.values())


async def test_drill_never_closes_the_active_gate_and_leaves_no_trace(tmp_path: Path) -> None:
    stage = await prepared(CASES["drill"], tmp_path / "state.db")
    before = images(stage)
    process = stage.process()
    drill = await live(CASES["drill"], stage, process)
    await process.store.close()
    assert [ref for ref, _, _ in stage.groups.landed] == [TARGET, TARGET]
    assert images(stage) == before
    found = await state(stage)
    assert (found.open, found.drilled_at, found.drill_passed_at) == ((EU,), drill.finished_at, drill.finished_at)


async def test_drill_without_a_job_is_incomplete_and_closes_the_standby_again(tmp_path: Path) -> None:
    stage = await prepared(CASES["drill"], tmp_path / "state.db")
    before = images(stage)
    intent = await stopped_in(CASES["drill"], stage, Phase.VERIFYING)
    process = stage.process()
    stage.clock.advance(1000)
    ended = await stage.carry_on(process, intent, stage.scene.assessment)
    await process.store.close()
    assert (ended.outcome, images(stage)) == (Outcome.INCOMPLETE, before)
    found = await state(stage)
    assert (found.drilled_at is None, found.drill_passed_at) == (False, None)


PHASES = {
    Course.MAKE_BEFORE_BREAK: (Phase.OPENING, Phase.SHUTTING, Phase.VERIFYING),
    Course.FENCE_FIRST: (Phase.SHUTTING, Phase.OPENING, Phase.VERIFYING),
    Course.SHUT_ONLY: (Phase.SHUTTING,),
    Course.OPEN_ONLY: (Phase.OPENING, Phase.VERIFYING),
    Course.VISIT: (Phase.OPENING, Phase.VERIFYING, Phase.SHUTTING),
}
ONE_EACH = ("switchover", "fence-first", "drain", "resume", "drill")


async def reached(case: Case, path: Path, phase: Phase, moves: PhaseTransitions) -> tuple[SwitchRig, Intent]:
    """Return a fresh stage on which the case has reached a phase."""
    stage = await prepared(case, path, moves)
    if phase is Phase.NEEDS_HUMAN:
        stage, intent = await reached(case, path, Phase.SHUTTING, moves)
        stage.groups.refuse = {"arc-eu": Permanent("422"), "arc-us": Permanent("422")}
        intent = await carry(stage, intent)
        stage.groups.refuse = {}
        return stage, intent
    if phase is Phase.SHUTTING and case.course is Course.VISIT:
        await stopped_in(case, stage, Phase.VERIFYING)
        process = stage.process()
        (intent,) = await process.store.running()
        intent = await process.executor.advance(intent, jobs(stage))
        await process.store.close()
        return stage, intent
    return stage, await stopped_in(case, stage, phase)


async def taken_back(case: Case, path: Path, phase: Phase, moves: PhaseTransitions) -> None:
    """An operator rolls the switch back; GitHub refuses at first, then accepts."""
    stage, intent = await reached(case, path, phase, moves)
    process = stage.process()
    turned = await process.executor.take_back(intent, "bob")
    await process.store.close()
    if case.course is Course.SHUT_ONLY:
        stage.groups.images[SOURCE] = image(SOURCE, CANARY)  # as after a crash between a write and its record
    stage.groups.refuse = {"arc-eu": Permanent("no"), "arc-us": Permanent("no")}
    turned = await carry(stage, turned)
    stage.groups.refuse = {}
    stage.clock.advance(100)
    assert (await carry(stage, turned) if turned.running else turned).outcome is Outcome.ROLLED_BACK


async def superseded(case: Case, path: Path, phase: Phase, moves: PhaseTransitions) -> None:
    """The pool is taken out of the configuration while its switch runs."""
    stage, intent = await reached(case, path, phase, moves)
    stage.scene.pools, stage.removed = (pool("another"),), {"linux"}
    landed = len(stage.groups.landed)
    assert (await carry(stage, intent)).outcome is Outcome.ABANDONED
    assert len(stage.groups.landed) == landed


async def refused(case: Case, path: Path, phase: Phase, moves: PhaseTransitions) -> None:
    """GitHub refuses the next write, and accepts it later."""
    stage, intent = await reached(case, path, phase, moves)
    stage.groups.refuse = {"arc-eu": Permanent("422"), "arc-us": Permanent("422")}
    turned = await carry(stage, intent)
    stage.groups.refuse = {}
    stage.clock.advance(100)
    after = turned if not turned.running else await carry(stage, turned)
    assert after.outcome is (Outcome.DONE if turned.phase is Phase.NEEDS_HUMAN else Outcome.ROLLED_BACK)


async def shut_again(case: Case, path: Path, phase: Phase, moves: PhaseTransitions) -> None:
    """A user closes the opened gate, before the source is closed or during verification."""
    stage, intent = await reached(case, path, phase, moves)
    opened = next(step for step in intent.steps if step.action is StepAction.OPEN)
    stage.groups.images[opened.gate] = image(opened.gate, CANARY)
    stage.clock.advance(100)
    gates = {**stage.scene.assessment.gates, opened.members[0]: GateState.SHUT}
    process = stage.process()
    seen = replace(stage.scene.assessment, at=stage.clock.now(), gates=gates)
    intent = await process.executor.advance(intent, seen)
    await process.store.close()
    assert intent.phase is Phase.OPENING
    assert (await carry(stage, intent)).outcome is Outcome.DONE


async def expired(case: Case, path: Path, moves: PhaseTransitions) -> None:
    stage, intent = await reached(case, path, Phase.VERIFYING, moves)
    process = stage.process()
    stage.clock.advance(1000)
    ended = await stage.carry_on(process, intent, stage.scene.assessment)
    await process.store.close()
    assert ended.outcome is Outcome.INCOMPLETE


async def taken_in_hand(case: Case, path: Path, moves: PhaseTransitions) -> None:
    """An operator starts the switch on a pool that needs an operator."""
    stage = await prepared(case, path, moves)
    process = stage.process()
    found = (await process.store.pools())["linux"]
    await process.store.save_pool(replace(found, phase=Phase.NEEDS_HUMAN), expected_epoch=found.epoch)
    assert (await live(case, stage, process)).outcome is Outcome.DONE
    await process.store.close()


async def everything(case: Case, path: Path, moves: PhaseTransitions) -> None:
    """Run every possible interruption in every phase of a case."""
    await taken_in_hand(case, path, moves)
    phases = PHASES[case.course]
    if Phase.VERIFYING in phases:
        await expired(case, path, moves)
    if case.course is not Course.VISIT and Phase.VERIFYING in phases:
        await shut_again(case, path, Phase.VERIFYING, moves)
    if case.course is Course.MAKE_BEFORE_BREAK:
        for phase in (Phase.SHUTTING, Phase.NEEDS_HUMAN):
            await shut_again(case, path, phase, moves)
    for phase in phases:
        await taken_back(case, path, phase, moves)
        await superseded(case, path, phase, moves)
        if phase in {Phase.OPENING, Phase.SHUTTING}:
            await refused(case, path, phase, moves)
    stage, turned = await reached(case, path, phases[0], moves)
    process = stage.process()
    turned = await process.executor.take_back(turned, "bob")
    await process.store.close()
    stage.scene.pools, stage.removed = (pool("another"),), {"linux"}
    assert (await carry(stage, turned)).outcome is Outcome.ABANDONED


@pytest.mark.full
async def test_executor_uses_every_transition_of_the_table_and_no_other(tmp_path: Path) -> None:
    """The transitions stored between begin and end are exactly those in the table of phases for running switches."""
    moves = PhaseTransitions()
    for case in CASES.values():
        stage = await prepared(case, tmp_path, moves)
        process = stage.process()
        await live(case, stage, process)
        await process.store.close()
    for name in ONE_EACH:
        await everything(CASES[name], tmp_path, moves)
    for course in (Course.MAKE_BEFORE_BREAK, Course.VISIT):
        case = next(one for one in CASES.values() if one.course is course)
        await taken_back(case, tmp_path, Phase.NEEDS_HUMAN, moves)
        await superseded(case, tmp_path, Phase.NEEDS_HUMAN, moves)
    allowed = {
        (row.phase, row.next, course) for row in TABLE for course in ([row.guard] if row.guard else list(Course))
    }
    assert moves.made <= allowed
    stood = {(phase, course) for _, phase, course in moves.made} | {(Phase.NEEDS_HUMAN, course) for course in Course}
    at_rest = {(Phase.NEEDS_HUMAN, Phase.STABLE)}
    """Lifting a fence changes the phase of a pool that needs an operator, outside of any switch."""
    running = {row for row in allowed if row[0] in RUNNING and (row[0], row[2]) in stood and row[:2] not in at_rest}
    unseen = {row for row in running - moves.made if row[:2] != (Phase.NEEDS_HUMAN, Phase.ROLLING_BACK)}
    assert unseen == set()


@pytest.mark.parametrize("member", [US, EU])
async def test_drill_rolls_back_when_either_side_fails(member: str, tmp_path: Path) -> None:
    stage = await prepared(CASES["drill"], tmp_path / "state.db")
    before = images(stage)
    intent = await stopped_in(CASES["drill"], stage, Phase.VERIFYING)
    stage.scene.put(verdict(SubjectKind.MEMBER, f"linux@{member}", Health.FAILED))
    ended = await carry(stage, intent, proven=False)
    assert (ended.outcome, images(stage), (await state(stage)).open) == (Outcome.ROLLED_BACK, before, (EU,))
    assert ("target is no longer ready" if member == US else "active cluster failed") in ended.note


async def test_a_drain_fences_with_owner_reason_and_end(tmp_path: Path) -> None:
    stage = await prepared(CASES["drain"], tmp_path / "state.db")
    process = stage.process()
    drain = replace(cause(SwitchKind.DRAIN), until=stage.clock.now() + 60)
    intent = await process.starter.begin(await out_of(EU)(stage, process), drain)
    await stage.carry_on(process, intent, stage.scene.assessment)
    found = (await process.store.pools())["linux"]
    await process.store.close()
    fence = found.fence(EU)
    assert fence is not None
    assert (found.open, fence.kind, fence.by, fence.until) == ((US,), SwitchKind.DRAIN, "ann", drain.until)


async def test_kill_switch_stops_a_running_switch_of_daemon_or_operator(tmp_path: Path) -> None:
    stage = await prepared(CASES["switchover"], tmp_path / "state.db")
    intent = await stopped_in(CASES["switchover"], stage, Phase.SHUTTING)
    stage.stopped = "hands off"
    landed = len(stage.groups.landed)
    assert (await carry(stage, intent)).phase is Phase.SHUTTING
    assert len(stage.groups.landed) == landed
    stage.stopped = ""
    assert (await carry(stage, intent)).outcome is Outcome.DONE


async def test_each_pool_behind_an_opened_gate_has_to_be_verified(tmp_path: Path) -> None:
    stage = SwitchRig(tmp_path / "state.db", Scene(pools=(pool(), pool("gpu"))))
    await stage.adopt()
    process = stage.process()
    intent = await process.starter.begin(await to_us(stage, process), cause(SwitchKind.SWITCHOVER))
    one = replace(stage.scene.assessment, last_job_at={f"linux@{US}": stage.clock.now() + 1})
    intent = await stage.carry_on(process, intent, one)
    assert (intent.running, intent.phase) == (True, Phase.VERIFYING)
    stage.clock.advance(1000)
    intent = await stage.carry_on(process, intent, one)
    await process.store.close()
    assert intent.outcome is Outcome.INCOMPLETE
    assert (f"gpu@{US}" in intent.note, f"linux@{US}" in intent.note) == (True, False)


def test_differences_are_described_in_words() -> None:
    one = image(SOURCE, WEB, CANARY)
    assert differences(replace(one, at=0.0), one) == ()
    found = differences(replace(one, repositories=(CANARY,), allows_public_repositories=True), one)
    assert found == ("allows public repositories changed from False to True", "removed: acme/web")
