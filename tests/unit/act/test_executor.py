"""Switches run step by step; after a crash at any point, the next process continues correctly."""

from dataclasses import replace
from pathlib import Path

import pytest
from support.act.executor_steps import begin, settle
from support.act.stage import (
    API,
    AUTOMATIC,
    CANARY,
    PLANNED,
    SOURCE,
    TARGET,
    WEB,
    CrashTrigger,
    Groups,
    Killed,
    Process,
    SwitchRig,
    image,
)
from support.decide.scene import EU, NOW, US, Scene, gate, pool, verdict

from monitor.decide.moves import plan_move
from monitor.decide.pace import in_order
from monitor.model.errors import Conflict, Permanent, Refused, Transient, Unauthorised, Unreachable
from monitor.model.fleet import GateRef, Mode, Order, Policy
from monitor.model.github import Repository, Visibility
from monitor.model.ports import Call
from monitor.model.switch import GateImage, Outcome, Pause, Phase, PoolState
from monitor.model.verdict import GateState, Health, SubjectKind

pytestmark = pytest.mark.anyio


@pytest.fixture
async def stage(tmp_path: Path) -> SwitchRig:
    stage = SwitchRig(tmp_path / "state.db")
    await stage.adopt()
    return stage


async def stored(stage: SwitchRig) -> PoolState:
    process = stage.process()
    try:
        return (await process.store.pools())["linux"]
    finally:
        await process.store.close()


async def test_target_opens_before_the_source_closes(stage: SwitchRig) -> None:
    await begin(stage)
    intent = await settle(stage)
    assert intent.outcome is Outcome.DONE
    assert [(ref, call.method) for ref, call, _ in stage.groups.landed] == [(TARGET, "PUT"), (SOURCE, "PUT")]
    assert (stage.groups.state(TARGET), stage.groups.state(SOURCE)) == (GateState.OPEN, GateState.SHUT)
    assert stage.groups.images[SOURCE].repositories == (CANARY,)
    state = await stored(stage)
    assert (state.epoch, state.open, state.fenced, state.intent) == (1, (US,), frozenset({EU}), "")


async def test_fence_first_closes_the_source_before_the_target_opens(tmp_path: Path) -> None:
    fenced = pool(policy=Policy(mode=Mode.AUTO, order=Order.FENCE_FIRST))
    stage = SwitchRig(tmp_path / "state.db", Scene(pools=(fenced,)).fail())
    await stage.adopt()
    await begin(stage)
    assert (await settle(stage)).outcome is Outcome.DONE
    assert [ref for ref, _, _ in stage.groups.landed] == [SOURCE, TARGET]


async def test_a_planned_switch_parks_its_source_and_does_not_fence_it(stage: SwitchRig) -> None:
    await begin(stage, PLANNED)
    await settle(stage)
    assert (await stored(stage)).fenced == frozenset()


async def test_switch_ends_incomplete_if_no_job_starts_on_the_target(stage: SwitchRig) -> None:
    await begin(stage)
    process = stage.process()
    (intent,) = await process.store.running()
    intent = await stage.carry_on(process, intent, stage.assessment())
    assert (intent.phase, intent.running) == (Phase.VERIFYING, True)
    stage.clock.advance(stage.fleet.pools["linux"].policy.verify_within + 1)
    intent = await stage.carry_on(process, intent, stage.assessment())
    assert intent.outcome is Outcome.INCOMPLETE
    assert "No job start was detected" in intent.note
    await process.store.close()


async def test_daemon_downtime_does_not_count_towards_the_verification_timeout(stage: SwitchRig) -> None:
    await begin(stage)
    process = stage.process()
    (intent,) = await process.store.running()
    intent = await stage.carry_on(process, intent, stage.assessment())
    await process.store.close()
    stage.clock.advance(stage.fleet.pools["linux"].policy.verify_within + 1)
    process = stage.process()
    intent = await stage.carry_on(process, intent, stage.assessment())
    assert (intent.phase, intent.running) == (Phase.VERIFYING, True)
    await process.store.close()


@pytest.mark.parametrize(("started", "proves"), [(NOW - 1, False), (NOW, True), (NOW + 1, True)])
async def test_job_verifies_the_target_from_the_second_in_which_its_gate_opened(
    stage: SwitchRig, started: float, proves: bool
) -> None:
    """GitHub's ``started_at`` has whole seconds; the gate opens in the middle of one."""
    await begin(stage)
    process = stage.process()
    (intent,) = await process.store.running()
    stage.clock.advance(0.5)
    intent = await stage.carry_on(process, intent, stage.assessment(job_at=started))
    assert intent.running is not proves
    await process.store.close()


async def live(stage: SwitchRig, process: Process) -> None:
    intent = await process.starter.begin(await stage.wanted(process), AUTOMATIC)
    await stage.carry_on(process, intent, stage.assessment(job_at=NOW + 1_000))


async def number_of_calls(path: Path) -> int:
    stage = SwitchRig(path)
    await stage.adopt()
    fuse = CrashTrigger()
    process = stage.process(fuse)
    await live(stage, process)
    await process.store.close()
    return fuse.calls


async def test_next_process_completes_the_switch_after_a_crash_at_any_point(tmp_path: Path) -> None:
    calls = await number_of_calls(tmp_path / "count.db")
    assert calls > 15
    for at in range(1, calls + 1):
        stage = SwitchRig(tmp_path / f"{at}.db")
        await stage.adopt()
        process = stage.process(CrashTrigger(at))
        with pytest.raises(Killed):
            await live(stage, process)
        await process.store.close()
        await resume(stage)
        assert (stage.groups.state(TARGET), stage.groups.state(SOURCE)) == (GateState.OPEN, GateState.SHUT), at
        assert_safe(stage)


async def resume(stage: SwitchRig) -> None:
    """Act as the next process: continue the switch, or begin it if it had not begun."""
    process = stage.process()
    state = (await process.store.pools())["linux"]
    running = await process.store.running()
    await process.store.close()
    if not running and state.epoch == 0:
        await begin(stage)
    if running or state.epoch == 0:
        assert (await settle(stage)).outcome is Outcome.DONE
    final = await stored(stage)
    assert (final.epoch, final.open, final.fenced, final.intent) == (1, (US,), frozenset({EU}), "")
    process = stage.process()
    ended = [entry for entry in await process.store.history() if entry.intent]
    await process.store.close()
    assert [entry.what for entry in ended] == ["failover done"]


def assert_safe(stage: SwitchRig) -> None:
    """Assert that after every applied write one gate is open, and no repository lost its access."""
    for _, _, images in stage.groups.landed:
        after = SwitchRig(stage.path)
        after.groups.images = dict(images)
        assert GateState.OPEN in {after.groups.state(SOURCE), after.groups.state(TARGET)}
        assert all(CANARY in item.repositories for item in images.values())


@pytest.mark.parametrize("error", [Unauthorised("403"), Permanent("422"), Refused("gate-unknown", "gone")])
async def test_a_target_that_can_not_be_opened_is_rolled_back(stage: SwitchRig, error: Exception) -> None:
    stage.groups.refuse["arc-us"] = error  # type: ignore[assignment]
    await begin(stage)
    intent = await settle(stage)
    assert intent.outcome is Outcome.ROLLED_BACK
    assert str(error) in intent.note
    assert intent.unanswered == (), "a no is an answer"
    assert stage.groups.state(SOURCE) is GateState.OPEN
    state = await stored(stage)
    assert (state.epoch, state.open, state.fenced, state.phase) == (2, (EU,), frozenset(), Phase.STABLE)


async def test_source_that_cannot_be_closed_needs_an_operator_and_is_retried(stage: SwitchRig) -> None:
    stage.groups.refuse["arc-eu"] = Permanent("422 validation failed")
    await begin(stage)
    intent = await settle(stage)
    assert (intent.running, intent.phase) == (True, Phase.NEEDS_HUMAN)
    assert stage.groups.state(TARGET) is GateState.OPEN
    del stage.groups.refuse["arc-eu"]
    intent = await settle(stage)
    assert (intent.outcome, intent.unanswered) == (Outcome.DONE, ())


@pytest.mark.parametrize("error", [Transient("503", retry_after=25.0), Unreachable("timeout")])
async def test_transient_errors_are_retried(stage: SwitchRig, error: Transient) -> None:
    stage.groups.refuse["arc-us"] = error
    await begin(stage)
    intent = await settle(stage)
    assert (intent.running, intent.phase, stage.groups.landed) == (True, Phase.OPENING, [])
    del stage.groups.refuse["arc-us"]
    assert (await settle(stage)).outcome is Outcome.DONE


async def test_retry_after_is_honoured(stage: SwitchRig) -> None:
    stage.groups.refuse["arc-us"] = Transient("429", retry_after=60.0)
    await begin(stage)
    process = stage.process()
    (intent,) = await process.store.running()
    await stage.carry_on(process, intent, stage.assessment())
    del stage.groups.refuse["arc-us"]
    stage.clock.advance(59)
    await stage.carry_on(process, intent, stage.assessment())
    assert stage.groups.landed == []
    stage.clock.advance(2)
    await stage.carry_on(process, intent, stage.assessment())
    assert len(stage.groups.landed) == 2
    await process.store.close()


async def test_without_a_lease_that_outlives_the_request_nothing_is_sent(stage: SwitchRig) -> None:
    await begin(stage)
    stage.lease.seconds = stage.fleet.timing.request_timeout
    assert (await settle(stage)).running
    assert stage.groups.landed == []


async def test_former_leader_overwrites_nothing(stage: SwitchRig) -> None:
    """The leader stalled between its read and its write; meanwhile a user rolled the switch back on the new leader."""
    await begin(stage)
    asleep, awake = stage.process(), stage.process()
    (intent,) = await asleep.store.running()
    read, readings = asleep.gate.read, 0

    async def slowly(gate: GateRef) -> GateImage:
        nonlocal readings
        readings += 1
        if readings == 2:
            await awake.executor.take_back(intent, "ann")
            stage.lease.seconds = -5.0
        return await read(gate)

    asleep.gate.read = slowly  # type: ignore[method-assign]
    await asleep.executor.advance(intent, stage.assessment())
    found = await awake.store.intent(intent.id)
    assert found is not None
    assert (found.phase, stage.groups.landed) == (Phase.ROLLING_BACK, [])
    await asleep.store.close()
    await awake.store.close()


async def test_an_older_epoch_sends_nothing(stage: SwitchRig) -> None:
    await begin(stage)
    process = stage.process()
    state = (await process.store.pools())["linux"]
    await process.store.save_pool(replace(state, epoch=state.epoch + 1), expected_epoch=state.epoch)
    await process.store.close()
    assert (await settle(stage)).outcome is Outcome.ABANDONED
    assert (stage.groups.landed, (await stored(stage)).intent) == ([], "")


async def test_two_switches_of_one_pool_conflict(stage: SwitchRig) -> None:
    process = stage.process()
    wanted = await stage.wanted(process)
    await process.starter.begin(wanted, AUTOMATIC)
    with pytest.raises(Conflict):
        await process.starter.begin(wanted, PLANNED)
    await process.store.close()


async def test_pause_stops_an_automatic_switch_but_not_an_operators(tmp_path: Path) -> None:
    for cause, landed in ((AUTOMATIC, 0), (PLANNED, 2)):
        other = SwitchRig(tmp_path / f"{cause.by}.db")
        await other.adopt()
        await begin(other, cause)
        process = other.process()
        await process.store.save_pause(Pause("", "bob", "hands off", NOW, NOW + 1e6))
        await process.store.close()
        await settle(other)
        assert len(other.groups.landed) == landed


async def test_quiet_start_holds_a_resumed_automatic_switch(stage: SwitchRig) -> None:
    await begin(stage)
    stage.scene.quiet_until = NOW + 1e6
    assert (await settle(stage)).running
    assert stage.groups.landed == []


async def test_switch_rolls_back_if_the_target_is_lost_before_it_opens(stage: SwitchRig) -> None:
    await begin(stage)
    stage.scene.ready[f"linux@{US}"] = False
    assert (await settle(stage)).outcome is Outcome.ROLLED_BACK
    assert stage.groups.landed == []


async def test_switch_waits_for_a_target_whose_readiness_is_unknown(stage: SwitchRig) -> None:
    await begin(stage)
    stage.scene.ready[f"linux@{US}"] = None
    assert (await settle(stage)).running
    assert stage.groups.landed == []
    stage.scene.ready[f"linux@{US}"] = True
    assert (await settle(stage)).outcome is Outcome.DONE


@pytest.mark.parametrize(
    ("started", "outcome"), [(NOW + 5, Outcome.ROLLED_BACK), (NOW - 5, Outcome.DONE), (None, Outcome.DONE)]
)
async def test_switch_rolls_back_only_if_the_source_starts_jobs_again(
    stage: SwitchRig, started: float | None, outcome: Outcome
) -> None:
    await begin(stage)
    stage.scene.put(verdict(SubjectKind.MEMBER, f"linux@{EU}", Health.HEALTHY))
    process = stage.process()
    (intent,) = await process.store.running()
    stage.clock.advance(10)
    jobs = {f"linux@{EU}": started, f"linux@{US}": stage.clock.now() + 1}
    intent = await stage.carry_on(process, intent, replace(stage.assessment(), last_job_at=jobs))
    await process.store.close()
    assert intent.outcome is outcome
    assert bool(stage.groups.landed) is (outcome is Outcome.DONE)


async def test_an_administrators_edit_between_read_and_write_is_kept(stage: SwitchRig) -> None:
    await begin(stage)
    extra = Repository(77, "acme/new")
    before = stage.groups.images[TARGET]
    stage.groups.images[TARGET] = replace(before, repositories=(*before.repositories, extra))
    await settle(stage)
    assert set(stage.groups.images[TARGET].repositories) == {WEB, API, CANARY, extra}


async def test_an_edit_between_the_two_readings_is_kept(stage: SwitchRig) -> None:
    """GitHub has no compare-and-set: the list is read again directly before it is replaced."""
    await begin(stage)
    extra, process = Repository(77, "acme/new"), stage.process()
    read, reads = process.gate.read, 0

    async def edited(gate: GateRef) -> GateImage:
        nonlocal reads
        found, reads = await read(gate), reads + 1
        if reads == 1:
            stage.groups.images[gate] = replace(found, repositories=(*found.repositories, extra))
        return found

    process.gate.read = edited  # type: ignore[method-assign]
    (intent,) = await process.store.running()
    await process.executor.advance(intent, stage.assessment())
    await process.store.close()
    assert set(stage.groups.images[TARGET].repositories) == {WEB, API, CANARY, extra}


@pytest.mark.parametrize("what", ["epoch", "lease"])
async def test_change_between_two_reads_stops_the_request(stage: SwitchRig, what: str) -> None:
    """A check at the start alone is made stale by any delay; the last one is made right before the request leaves."""
    await begin(stage)
    process = stage.process()
    read, reads = process.gate.read, 0

    async def late(gate: GateRef) -> GateImage:
        nonlocal reads
        reads += 1
        if reads == 2 and what == "lease":
            stage.lease.seconds = 1.0
        elif reads == 2:
            state = (await process.store.pools())["linux"]
            await process.store.save_pool(replace(state, epoch=state.epoch + 1), expected_epoch=state.epoch)
        return await read(gate)

    process.gate.read = late  # type: ignore[method-assign]
    (intent,) = await process.store.running()
    await process.executor.advance(intent, stage.assessment())
    await process.store.close()
    assert (reads, stage.groups.landed) == (2, [])


async def test_visibility_all_is_transferred_to_the_target(tmp_path: Path) -> None:
    stage = SwitchRig(tmp_path / "state.db")
    stage.groups.images[SOURCE] = image(SOURCE, visibility=Visibility.ALL)
    await stage.adopt()
    await begin(stage)
    assert (await settle(stage)).outcome is Outcome.DONE
    assert stage.groups.images[TARGET].visibility is Visibility.ALL
    assert stage.groups.images[SOURCE].visibility is Visibility.SELECTED


async def test_switch_without_repositories_to_serve_is_refused(tmp_path: Path) -> None:
    stage = SwitchRig(tmp_path / "state.db")
    stage.groups.images[SOURCE] = image(SOURCE, CANARY)
    await stage.adopt()
    with pytest.raises(Refused, match="nothing to move"):
        await begin(stage)


async def test_dry_run_sends_nothing_and_shows_the_requests(stage: SwitchRig) -> None:
    process = stage.process()
    rehearsal = await process.starter.rehearse(await stage.wanted(process), PLANNED)
    await process.store.close()
    assert stage.groups.landed == []
    await begin(stage, PLANNED)
    await settle(stage)
    assert [(ref, call) for ref, call, _ in stage.groups.landed] == list(rehearsal.calls)


GPU_SOURCE, GPU_TARGET = gate("gpu-eu"), gate("gpu-us")


@pytest.mark.parametrize(("slow", "written"), [(0.0, {TARGET, GPU_TARGET}), (30.0, {TARGET})])
async def test_concurrent_switches_advance_without_stale_writes(
    slow: float, written: set[GateRef], tmp_path: Path
) -> None:
    gates = {ref: image(ref, WEB, CANARY) for ref in (SOURCE, GPU_SOURCE)}
    gates |= {ref: image(ref, CANARY) for ref in (TARGET, GPU_TARGET)}
    stage = SwitchRig(
        tmp_path / "state.db", Scene(pools=(pool(), pool("gpu", groups=("gpu-eu", "gpu-us")))), Groups(gates)
    )
    await stage.adopt()
    process = stage.process()
    pools = stage.fleet.pools
    states = dict(await process.store.pools())
    intents = [
        await process.starter.begin(plan_move(stage.fleet, states, pools[name], EU, US), PLANNED)
        for name in ("linux", "gpu")
    ]
    send = process.gate.send

    async def late(gate: GateRef, call: Call) -> str:
        stage.clock.advance(slow)
        return await send(gate, call)

    process.gate.send = late  # type: ignore[method-assign]
    assert await process.executor.advance_all(intents, stage.assessment())
    assert {ref for ref, _, _ in stage.groups.landed} == written
    await process.executor.advance_all(in_order(await process.store.running(), {}), stage.assessment())
    assert {TARGET, GPU_TARGET} <= {ref for ref, _, _ in stage.groups.landed}
    await process.store.close()
