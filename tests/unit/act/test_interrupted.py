"""An interrupted switch resumes if its reason and gates still apply; changes by operators in the meantime are kept."""

from dataclasses import replace
from pathlib import Path

import pytest
from support.act.courses import CASES, carry, jobs, prepared, seen, serving, shut, stopped_in
from support.act.stage import AUTOMATIC, CANARY, PLANNED, SOURCE, TARGET, WEB, SwitchRig, image
from support.decide.scene import EU, US, pool, verdict

from monitor.act.plan import Cause
from monitor.act.transitions import INTERRUPTED_AFTER, LAPSES_AFTER
from monitor.model.switch import Intent, Outcome, Pause, Phase, PoolState
from monitor.model.verdict import Health, SubjectKind

pytestmark = pytest.mark.anyio
A_DAY = 86_400.0


async def half_done(path: Path, cause: Cause) -> tuple[SwitchRig, Intent]:
    """A switch whose process exits after the target is opened and before the source is closed."""
    stage = await prepared(CASES["switchover"], path / "state.db")
    process = stage.process()
    intent = await process.starter.begin(await stage.wanted(process), cause)
    while intent.phase is not Phase.SHUTTING:
        intent = await process.executor.advance(intent, seen(stage))
    await process.store.close()
    return stage, intent


async def started_again(stage: SwitchRig) -> tuple[Intent, PoolState, int]:
    """Resume in a new process. Return the switch, the pool, and the number of requests sent."""
    before = len(stage.groups.landed)
    process = stage.process()
    (intent,) = await process.store.running()
    after = await stage.carry_on(process, intent, replace(jobs(stage), at=stage.clock.now()))
    state = (await process.store.pools())["linux"]
    await process.store.close()
    return after, state, len(stage.groups.landed) - before


@pytest.mark.parametrize("away", [1.0, INTERRUPTED_AFTER + 1, LAPSES_AFTER - 1])
@pytest.mark.parametrize("cause", [AUTOMATIC, PLANNED], ids=["automatic", "planned"])
async def test_switch_resumes_after_a_short_interruption(tmp_path: Path, cause: Cause, away: float) -> None:
    stage, _ = await half_done(tmp_path, cause)
    stage.clock.advance(away)
    intent, state, _ = await started_again(stage)
    assert (intent.outcome, state.open, serving(stage)) == (Outcome.DONE, (US,), {TARGET})


async def test_process_that_does_not_know_the_pool_leaves_its_switch_alone(tmp_path: Path) -> None:
    stage, _ = await half_done(tmp_path, PLANNED)
    known, stage.scene.pools = stage.scene.pools, (pool("another"),)
    intent, _, sent = await started_again(stage)
    assert (intent.running, sent) == (True, 0)
    stage.scene.pools = known
    intent, _, _ = await started_again(stage)
    assert (intent.outcome, serving(stage)) == (Outcome.DONE, {TARGET})


@pytest.mark.parametrize("undone", [True, False], ids=["undone", "after a day"])
async def test_switch_of_an_unconfigured_pool_ends(tmp_path: Path, undone: bool) -> None:
    stage, intent = await half_done(tmp_path, PLANNED)
    stage.scene.pools = (pool("another"),)
    if undone:
        process = stage.process()
        intent = await process.executor.take_back(intent, "bob")
        await process.store.close()
    else:
        stage.clock.advance(A_DAY + 1)
        intent, _, _ = await started_again(stage)
    assert (intent.outcome, serving(stage)) == (Outcome.ABANDONED, {SOURCE, TARGET})


async def test_operators_interrupted_switch_expires(tmp_path: Path) -> None:
    stage, _ = await half_done(tmp_path, PLANNED)
    stage.clock.advance(A_DAY)
    intent, state, sent = await started_again(stage)
    assert (intent.outcome, sent, serving(stage)) == (Outcome.ABANDONED, 0, {SOURCE, TARGET})
    assert (state.open, state.fences, state.intent) == ((EU,), (), "")
    assert "interrupted 24h ago" in intent.note
    assert "Start a new switch" in intent.note


@pytest.mark.parametrize(
    ("health", "outcome"), [(Health.FAILED, Outcome.DONE), (Health.BLIND, None), (Health.HEALTHY, Outcome.ABANDONED)]
)
async def test_failover_resumes_only_while_its_source_is_failed(
    tmp_path: Path, health: Health, outcome: Outcome | None
) -> None:
    stage, _ = await half_done(tmp_path, AUTOMATIC)
    stage.clock.advance(A_DAY)
    stage.scene.put(verdict(SubjectKind.MEMBER, f"linux@{EU}", health))
    intent, _, sent = await started_again(stage)
    assert (intent.outcome, sent > 0) == (outcome, outcome is Outcome.DONE)


@pytest.mark.parametrize("away", [INTERRUPTED_AFTER + 1, A_DAY])
@pytest.mark.parametrize("cause", [AUTOMATIC, PLANNED], ids=["automatic", "planned"])
async def test_pool_that_was_reverted_by_hand_is_left_alone(tmp_path: Path, cause: Cause, away: float) -> None:
    stage, _ = await half_done(tmp_path, cause)
    shut(stage, TARGET)
    stage.clock.advance(away)
    intent, state, sent = await started_again(stage)
    assert (intent.outcome, state.open, sent, serving(stage)) == (Outcome.ABANDONED, (EU,), 0, {SOURCE})
    assert str(TARGET) in intent.note


async def test_manual_changes_under_the_kill_switch_are_kept(tmp_path: Path) -> None:
    """The process keeps running, and sees the target closed while it waits."""
    stage, intent = await half_done(tmp_path, PLANNED)
    process = stage.process()
    stage.stopped = "hands off"
    shut(stage, TARGET)
    for _ in range(10):
        stage.clock.advance(60)
        intent = await stage.carry_on(process, intent, seen(stage))
        assert intent.running
    stage.stopped = ""
    intent = await stage.carry_on(process, intent, seen(stage))
    await process.store.close()
    assert (intent.outcome, serving(stage)) == (Outcome.ABANDONED, {SOURCE})


async def test_manual_failback_during_verification_is_kept(tmp_path: Path) -> None:
    stage = await prepared(CASES["failover"], tmp_path / "state.db")
    intent = await stopped_in(CASES["failover"], stage, Phase.VERIFYING)
    stage.groups.images[SOURCE] = image(SOURCE, WEB, CANARY)
    shut(stage, TARGET)
    stage.clock.advance(INTERRUPTED_AFTER + 1)
    process = stage.process()
    intent = await stage.carry_on(process, intent, seen(stage))
    state = (await process.store.pools())["linux"]
    await process.store.close()
    assert (intent.outcome, serving(stage)) == (Outcome.ABANDONED, {SOURCE})
    assert (state.open, state.fences) == ((EU,), ())


async def test_a_later_pause_ends_an_operators_interrupted_switch(tmp_path: Path) -> None:
    stage, _ = await half_done(tmp_path, PLANNED)
    stage.clock.advance(INTERRUPTED_AFTER + 1)
    process, now = stage.process(), stage.clock.now()
    await process.store.save_pause(Pause("", "ann", "moved by hand", now, now + 3600))
    await process.store.close()
    intent, _, sent = await started_again(stage)
    assert (intent.outcome, sent) == (Outcome.ABANDONED, 0)
    assert "ann paused automation" in intent.note


async def test_a_pool_without_an_open_gate_is_rolled_back(tmp_path: Path) -> None:
    """With fence-first, the source is closed first: an expired request must not leave all gates closed."""
    stage = await prepared(CASES["fence-first"], tmp_path / "state.db")
    await stopped_in(CASES["fence-first"], stage, Phase.OPENING)
    assert serving(stage) == set()
    stage.clock.advance(A_DAY)
    intent, state, _ = await started_again(stage)
    assert (intent.outcome, state.open, serving(stage)) == (Outcome.ROLLED_BACK, (EU,), {SOURCE})


async def test_switch_finished_by_another_process_completes(tmp_path: Path) -> None:
    stage, intent = await half_done(tmp_path, PLANNED)
    shut(stage, SOURCE)
    stage.clock.advance(INTERRUPTED_AFTER + 1)
    assert (await carry(stage, intent)).outcome is Outcome.DONE
    assert serving(stage) == {TARGET}
