"""Routine switches are carried out like any other, and every command works while one is in effect."""

import json
from dataclasses import replace

import pytest
from support.act.stage import API, AUTOMATIC, CANARY, SOURCE, TARGET, WEB, CrashTrigger, Killed, SwitchRig, image
from support.decide.scene import EU, US, Scene, pool

from monitor.act.command_plans import CycleResult
from monitor.act.plan import Cause
from monitor.decide import decide
from monitor.decide.overflow_moves import routine_move
from monitor.model.errors import Permanent, Refused
from monitor.model.fleet import Mode, Policy, Serve
from monitor.model.github import Repository
from monitor.model.request import Request, RequestState, Verb
from monitor.model.service import Service
from monitor.model.switch import Intent, Outcome, PoolState, Routine
from monitor.model.verdict import GateState
from monitor.store.codec import decode, encode
from monitor.store.situation import read_situation

pytestmark = pytest.mark.anyio

HOME, STANDBY = f"linux@{EU}", f"linux@{US}"
COURSE = (Routine.OVERFLOW, Routine.SHED, Routine.SHED_END, Routine.OVERFLOW_END)
NEW = Repository(3, "acme/new")


@pytest.fixture
async def stage(tmp_path):
    stage = SwitchRig(tmp_path / "state.db", Scene().flow(HOME, Service.SERVING).flow(STANDBY, Service.SERVING))
    await stage.adopt()
    return stage


async def begin(stage, process, routine):
    member = stage.fleet.pools["linux"].member(EU if routine in {Routine.SHED, Routine.SHED_END} else US)
    situation = await read_situation(process.store, stage.fleet, stage.clock.now())
    cause = Cause(routine.kind, "arc-monitor", "Jobs are queued.", routine, automatic=True)
    return await process.starter.begin(routine_move(stage.fleet, situation, routine.kind, member), cause)


async def carry_out(stage, *routines):
    """Carry out routine switches, and return the last one."""
    process = stage.process()
    for routine in routines:
        stage.clock.advance(10)
        ended = await stage.carry_on(process, await begin(stage, process, routine), stage.assessment())
    return ended


async def ask(stage, verb, target="linux", *, dry_run=False, **arguments):
    """Serve an operator's request against the gates as they are, and return the answer."""
    process = stage.process()
    stage.clock.advance(10)
    request = Request(f"r-{stage.clock.now()}", verb, "ann", stage.clock.now(), target, arguments, dry_run)
    await process.store.submit(request)
    commands = stage.commands(process)
    while request.state in {RequestState.NEW, RequestState.RUNNING}:
        stage.scene.gates |= {HOME: stage.groups.state(SOURCE), STANDBY: stage.groups.state(TARGET)}
        now = stage.clock.now()
        assessment = replace(stage.scene.assessment, last_job_at={HOME: now, STANDBY: now})
        decisions = decide(stage.fleet, assessment, await read_situation(process.store, stage.fleet, now), now)
        await commands.serve(CycleResult(assessment, decisions))
        for running in await process.store.running():
            await stage.carry_on(process, running, assessment)
        request = await process.store.request(request.id)
    return request


async def roles(stage):
    """Return each cluster's role, after checking that the gates match the desired state."""
    state = (await stage.process().store.pools())["linux"]
    opened = [cluster for cluster, gate in ((EU, SOURCE), (US, TARGET)) if stage.groups.state(gate) is GateState.OPEN]
    assert (tuple(opened), state.intent) == (state.open, "")
    named = {"fenced": state.fenced, "shed": state.shed, "overflow": state.overflow, "active": state.open}
    return tuple(next((role for role, clusters in named.items() if one in clusters), "standby") for one in (EU, US))


async def test_each_step_takes_one_write_and_the_gates_end_as_they_began(stage):
    before, seen = dict(stage.groups.images), []
    for routine in COURSE:
        assert (await carry_out(stage, routine)).outcome is Outcome.DONE
        seen.append(await roles(stage))
    assert seen == [("active", "overflow"), ("shed", "overflow"), ("active", "overflow"), ("active", "standby")]
    assert len(stage.groups.landed) == len(COURSE)
    assert {gate: {*one.repositories} for gate, one in stage.groups.images.items()} == {
        gate: {*one.repositories} for gate, one in before.items()
    }
    entry = (await stage.process().store.history())[-1]
    assert (entry.what, entry.sentence) == ("overflow done", "Opened us-east for linux: Jobs are queued.")


@pytest.mark.parametrize("done", range(len(COURSE)), ids=COURSE)
async def test_step_is_finished_after_a_crash_at_any_point(tmp_path, done):
    for call in range(1, 100):
        stage = SwitchRig(tmp_path / "state.db", Scene().flow(HOME, Service.SERVING).flow(STANDBY, Service.SERVING))
        await stage.adopt()
        for routine in COURSE[:done]:
            await carry_out(stage, routine)
        before, doomed = await roles(stage), stage.process(CrashTrigger(call))
        try:
            await stage.carry_on(doomed, await begin(stage, doomed, COURSE[done]), stage.assessment())
        except Killed:
            process = stage.process()
            for running in await process.store.running():
                await stage.carry_on(process, running, stage.assessment())
            stored = len(await process.store.intents(since=0.0)) > done
            assert (await roles(stage) != before) is stored
            assert len(stage.groups.landed) == done + stored
        else:
            assert call > 5
            return
    pytest.fail("the switch never ended")


@pytest.mark.parametrize("done", range(len(COURSE)), ids=COURSE)
async def test_refused_step_is_rolled_back_and_needs_no_operator(stage, done):
    for routine in COURSE[:done]:
        await carry_out(stage, routine)
    before = await roles(stage)
    stage.groups.refuse = dict.fromkeys(("arc-eu", "arc-us"), Permanent("403"))
    assert (await carry_out(stage, COURSE[done])).outcome is Outcome.ROLLED_BACK
    assert (await stage.process().store.history())[0].sentence.startswith(("Tried to open ", "Tried to close "))
    assert await roles(stage) == before


async def test_interrupted_close_is_dropped_if_the_other_member_failed_meanwhile(stage):
    await carry_out(stage, Routine.OVERFLOW)
    process = stage.process()
    closing = await begin(stage, process, Routine.OVERFLOW_END)
    stage.scene.flow(HOME, Service.DOWN)
    assert (await stage.carry_on(process, closing, stage.assessment())).outcome is Outcome.ROLLED_BACK
    assert await roles(stage) == ("active", "overflow")


@pytest.mark.parametrize(
    ("home", "standby", "left"),
    [
        ((WEB, API, NEW), (WEB, API), ()),
        ((WEB, API, NEW), (WEB, API, NEW), ()),
        ((WEB,), (WEB, API), ()),
        ((WEB, API), (WEB, API, NEW), (NEW,)),
    ],
    ids=["added at home", "added to both", "removed at home", "added to the standby"],
)
async def test_end_of_overflow_keeps_edits_by_others(stage, home, standby, left):
    await carry_out(stage, Routine.OVERFLOW)
    stage.groups.images |= {SOURCE: image(SOURCE, CANARY, *home), TARGET: image(TARGET, CANARY, *standby)}
    await carry_out(stage, Routine.OVERFLOW_END)
    assert {*stage.groups.images[SOURCE].repositories} == {CANARY, *home}
    assert {*stage.groups.images[TARGET].repositories} == {CANARY, *left}


async def test_shedding_is_refused_if_a_repository_would_lose_its_only_gate(stage):
    await carry_out(stage, Routine.OVERFLOW)
    stage.groups.images[SOURCE] = image(SOURCE, CANARY, WEB, API, NEW)
    with pytest.raises(Refused, match="No other gate is open to all repositories"):
        await carry_out(stage, Routine.SHED)


@pytest.mark.parametrize(("done", "writes"), [(1, 1), (2, 0)], ids=["overflow", "shed"])
async def test_failover_only_closes_and_fences_the_source(stage, done, writes):
    await carry_out(stage, *COURSE[:done])
    process = stage.process()
    failover = await process.starter.begin(await stage.wanted(process), AUTOMATIC)
    ended = await stage.carry_on(process, failover, stage.assessment(job_at=stage.clock.now()))
    assert (ended.outcome, len(stage.groups.landed) - done) == (Outcome.DONE, writes)
    assert await roles(stage) == ("fenced", "active")
    assert (await ask(stage, Verb.FAILBACK, ended.id)).code == "ok"
    assert await roles(stage) == ("active", "standby")


@pytest.mark.parametrize(
    ("verb", "target", "arguments", "expected"),
    [
        (Verb.OVERFLOW_END, "linux", {}, ("active", "standby")),
        (Verb.SWITCHOVER, "linux", {"to": US}, ("standby", "active")),
        (Verb.SWITCHOVER, "linux", {"to": EU}, ("active", "standby")),
        (Verb.FAILOVER, "linux", {}, ("fenced", "active")),
        (Verb.FAILOVER, EU, {}, ("fenced", "active")),
        (Verb.FAILOVER, US, {}, ("active", "fenced")),
        (Verb.DRAIN, HOME, {}, ("fenced", "active")),
    ],
)
@pytest.mark.parametrize("done", [1, 2], ids=["overflow", "shed"])
async def test_commands_work_during_an_overflow(stage, done, verb, target, arguments, expected):
    await carry_out(stage, *COURSE[:done])
    before = await roles(stage)
    answer = await ask(stage, verb, target, **arguments)
    assert answer.code == "ok", answer.answer
    assert await roles(stage) == expected
    if verb is not Verb.OVERFLOW_END:
        assert (await ask(stage, Verb.UNDO, answer.intent)).code == "ok"
        assert await roles(stage) == before


async def test_drained_overflow_resumes_as_a_standby(stage):
    await carry_out(stage, Routine.OVERFLOW)
    assert (await ask(stage, Verb.DRAIN, STANDBY)).code == "ok"
    assert await roles(stage) == ("active", "fenced")
    assert (await ask(stage, Verb.RESUME, STANDBY)).code == "ok"
    assert await roles(stage) == ("active", "standby")


@pytest.mark.parametrize(
    ("verb", "target", "code"), [(Verb.DRAIN, STANDBY, "last-open-gate"), (Verb.DRILL, "linux", "unwell")]
)
async def test_commands_that_would_stop_jobs_are_refused_while_load_is_shed(stage, verb, target, code):
    await carry_out(stage, Routine.OVERFLOW, Routine.SHED)
    assert (await ask(stage, verb, target)).code == code


async def test_member_of_an_active_active_pool_that_was_drained_while_shed_reopens_on_resume(tmp_path):
    scene = Scene(
        (pool(policy=Policy(mode=Mode.AUTO, serve=Serve.ALL)),), states={"linux": PoolState("linux", 0, (EU, US))}
    )
    stage = SwitchRig(tmp_path / "state.db", scene.flow(STANDBY, Service.SERVING))
    stage.groups.images[TARGET] = image(TARGET, WEB, API, CANARY)
    await stage.adopt()
    await carry_out(stage, Routine.SHED)
    assert await roles(stage) == ("shed", "active")
    assert [(await ask(stage, verb, HOME)).code for verb in (Verb.DRAIN, Verb.RESUME)] == ["ok", "ok"]
    assert await roles(stage) == ("active", "active")


async def test_operator_previews_opens_and_undoes_an_overflow(stage):
    plan = await ask(stage, Verb.OVERFLOW, dry_run=True)
    assert plan.answer.startswith("Overflow for linux to us-east\n")
    assert "PUT" in plan.answer
    assert not stage.groups.landed
    opened = await ask(stage, Verb.OVERFLOW)
    assert await roles(stage) == ("active", "overflow")
    assert (await ask(stage, Verb.OVERFLOW)).code == "nothing-to-do"
    assert (await ask(stage, Verb.UNDO, opened.intent)).code == "ok"
    assert await roles(stage) == ("active", "standby")
    assert (await ask(stage, Verb.OVERFLOW_END)).code == "nothing-to-do"


async def test_operator_cannot_open_an_unready_standby_or_leave_only_a_failed_member(stage):
    stage.scene.ready[STANDBY] = False
    assert (await ask(stage, Verb.OVERFLOW)).code == "no-ready-target"
    stage.scene.ready[STANDBY] = True
    await carry_out(stage, Routine.OVERFLOW)
    stage.scene.fail()
    assert (await ask(stage, Verb.OVERFLOW_END)).code == "last-open-gate"
    assert (await ask(stage, Verb.OVERFLOW_END, force="true")).code == "ok"


async def test_routine_switches_are_stored_with_a_kind_that_older_versions_know(stage):
    for routine in COURSE:
        switch = await carry_out(stage, routine)
        assert json.loads(encode(switch))["kind"] == "switchover"
        assert decode(Intent, encode(switch)) == switch
        assert (await stage.process().store.intent(switch.id)).kind is routine.kind


async def test_routine_switches_do_not_displace_a_failover_from_the_store(stage, monkeypatch):
    monkeypatch.setattr("monitor.store.sqlite._INTENTS_KEPT", 3)
    moved = await ask(stage, Verb.SWITCHOVER, to=US)
    await ask(stage, Verb.SWITCHOVER, to=EU)
    await carry_out(stage, *COURSE, *COURSE)
    kept = await stage.process().store.intents(since=0.0)
    assert (kept[0].id, len(kept)) == (moved.intent, 5)
