"""Another user closes a gate during a switch: we never close the last one, or report an unfinished switch as done."""

from dataclasses import replace
from pathlib import Path

import pytest
from support.act.courses import CASES, carry, cause, prepared, seen, serving, shut, stopped_in, to_us
from support.act.stage import AUTOMATIC, CANARY, SOURCE, TARGET, WEB, SwitchRig, image
from support.decide.scene import EU

from monitor.act.transitions import MAX_AGAIN
from monitor.decide.drains import draining
from monitor.decide.manual import last_gates
from monitor.model.switch import Intent, Outcome, Pause, Phase, SwitchKind

pytestmark = pytest.mark.anyio


async def step(stage: SwitchRig, intent: Intent, *, proven: bool = False) -> Intent:
    """Advance one step in a newly started process."""
    stage.clock.advance(60)
    process = stage.process()
    after = await process.executor.advance(intent, seen(stage, proven=proven))
    await process.store.close()
    return after


async def test_source_is_not_closed_after_its_target_was_closed_again(tmp_path: Path) -> None:
    stage = await prepared(CASES["failover"], tmp_path / "state.db")
    intent = await stopped_in(CASES["failover"], stage, Phase.SHUTTING)
    shut(stage, TARGET)
    intent = await step(stage, intent)
    assert (intent.phase, serving(stage)) == (Phase.OPENING, {SOURCE})
    assert "closed acme/arc-us again" in intent.note
    assert (await carry(stage, intent)).outcome is Outcome.DONE
    assert serving(stage) == {TARGET}
    assert all(WEB in one[SOURCE].repositories or WEB in one[TARGET].repositories for *_, one in stage.groups.landed)


async def test_partial_edit_by_another_user_is_kept(tmp_path: Path) -> None:
    """A gate that was closed or reverted is reopened; a repository that a user removed stays removed."""
    stage = await prepared(CASES["failover"], tmp_path / "state.db")
    intent = await stopped_in(CASES["failover"], stage, Phase.SHUTTING)
    stage.groups.images[TARGET] = image(TARGET, WEB, CANARY)
    assert (await carry(stage, intent)).outcome is Outcome.DONE
    assert stage.groups.images[TARGET].repositories == (WEB, CANARY)


async def test_target_that_keeps_closing_needs_an_operator(tmp_path: Path) -> None:
    stage = await prepared(CASES["failover"], tmp_path / "state.db")
    intent = await stopped_in(CASES["failover"], stage, Phase.SHUTTING)
    for _ in range(MAX_AGAIN):
        shut(stage, TARGET)
        intent = await step(stage, intent)
        assert intent.phase is Phase.OPENING
        intent = await step(stage, intent)
    shut(stage, TARGET)
    for _ in range(3):
        intent = await step(stage, intent)
        assert (intent.phase, serving(stage)) == (Phase.NEEDS_HUMAN, {SOURCE})
    stage.groups.images[TARGET] = image(TARGET, WEB, CANARY)
    stage.clock.advance(100)
    assert (await carry(stage, intent)).outcome is Outcome.DONE


@pytest.mark.parametrize("name", ["failover", "fence-first", "resume"])
async def test_target_closed_during_verification_is_reopened(name: str, tmp_path: Path) -> None:
    stage = await prepared(CASES[name], tmp_path / "state.db")
    intent = await stopped_in(CASES[name], stage, Phase.VERIFYING)
    opened = SOURCE if name == "resume" else TARGET
    shut(stage, opened)
    intent = await step(stage, intent)
    assert intent.phase is Phase.OPENING
    assert (await carry(stage, intent)).outcome is Outcome.DONE
    assert opened in serving(stage)


async def test_switch_does_not_complete_while_its_target_is_closed(tmp_path: Path) -> None:
    """The target was closed after the last read: the operator is notified, and the finding has the details."""
    stage = await prepared(CASES["failover"], tmp_path / "state.db")
    intent = await stopped_in(CASES["failover"], stage, Phase.VERIFYING)
    shut(stage, TARGET)
    ended = await carry(stage, intent)
    assert (ended.outcome, "closed acme/arc-us again" in ended.note) == (Outcome.INCOMPLETE, True)


async def drained(stage: SwitchRig, *, force: bool) -> Intent:
    """Drain eu-west after a user has closed us-east, which was also active."""
    process = stage.process()
    situation = replace(stage.scene.with_states(), pools=await process.store.pools())
    member = stage.fleet.pools["linux"].member(EU)
    before = seen(stage)
    shut(stage, TARGET)
    now = seen(stage) if force else before
    (wanted,) = draining(stage.fleet, (member,), now, situation, force=force)
    asked = replace(cause(SwitchKind.DRAIN), overrides=tuple(last_gates(stage.fleet, wanted, situation, now).values()))
    intent = await process.starter.begin(wanted, asked)
    ended = await stage.carry_on(process, intent, seen(stage))
    await process.store.close()
    return ended


@pytest.mark.parametrize(("force", "outcome"), [(False, Outcome.ROLLED_BACK), (True, Outcome.DONE)])
async def test_last_open_gate_is_drained_only_with_force(force: bool, outcome: Outcome, tmp_path: Path) -> None:
    stage = await prepared(CASES["drain"], tmp_path / "state.db")
    ended = await drained(stage, force=force)
    assert (ended.outcome, serving(stage)) == (outcome, set() if force else {SOURCE})


async def test_drill_does_not_close_its_standby_when_nothing_else_is_open(tmp_path: Path) -> None:
    stage = await prepared(CASES["drill"], tmp_path / "state.db")
    intent = await stopped_in(CASES["drill"], stage, Phase.VERIFYING)
    shut(stage, SOURCE)
    ended = await carry(stage, intent)
    assert (ended.phase, serving(stage)) == (Phase.NEEDS_HUMAN, {TARGET})
    stage.groups.images[SOURCE] = image(SOURCE, WEB, CANARY)
    stage.clock.advance(100)
    assert (await carry(stage, ended)).outcome is Outcome.DONE


async def test_pause_never_leaves_both_gates_closed(tmp_path: Path) -> None:
    """Fence first: once the source is closed, only opening the target ends the gap."""
    stage = await prepared(CASES["fence-first"], tmp_path / "state.db")
    process = stage.process()
    intent = await process.starter.begin(await to_us(stage, process), AUTOMATIC)
    intent = await process.executor.advance(intent, stage.assessment())
    assert (intent.phase, serving(stage)) == (Phase.OPENING, set())
    await process.store.save_pause(Pause("linux", "ann", "look", stage.clock.now(), stage.clock.now() + 7200))
    intent = await process.executor.advance(intent, stage.assessment())
    await process.store.close()
    assert (intent.phase, serving(stage)) == (Phase.VERIFYING, {TARGET})
