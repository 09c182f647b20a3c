"""Operator requests are carried out or refused, and their named result is written to the store."""

from dataclasses import replace
from pathlib import Path

import pytest
from support.act.requests import ask, proposed, serve
from support.act.stage import AUTOMATIC, CANARY, PLANNED, SOURCE, TARGET, WEB, Groups, Killed, SwitchRig, image
from support.decide.scene import EU, NOW, US, Scene, gate, pool, verdict

from monitor.act.command_plans import CycleResult
from monitor.act.plan import Cause
from monitor.decide.moves import Move
from monitor.model.errors import Permanent
from monitor.model.request import REHEARSED, Request, RequestState, Verb, digest
from monitor.model.switch import Intent, Phase, PoolState, Proposal, StepRecord
from monitor.model.verdict import GateState, SubjectKind

pytestmark = pytest.mark.anyio


@pytest.fixture
async def stage(tmp_path: Path) -> SwitchRig:
    stage = SwitchRig(tmp_path / "state.db")
    await stage.adopt()
    return stage


async def test_switchover_moves_the_pool_and_answers_with_its_outcome(stage: SwitchRig) -> None:
    answer = await ask(stage, Verb.SWITCHOVER, "linux", {"to": US})
    assert (answer.state, answer.code) == (RequestState.DONE, "ok")
    assert answer.intent in answer.answer
    assert (stage.groups.state(TARGET), stage.groups.state(SOURCE)) == (GateState.OPEN, GateState.SHUT)


@pytest.mark.parametrize("name", [EU, "eu"])
async def test_a_cluster_or_a_region_moves_every_pool_that_is_open_there(stage: SwitchRig, name: str) -> None:
    assert (await ask(stage, Verb.SWITCHOVER, name, {"to": US})).code == "ok"
    assert stage.groups.state(SOURCE) is GateState.SHUT


async def test_a_dry_run_prints_the_exact_calls_and_sends_nothing(stage: SwitchRig) -> None:
    answer = await ask(stage, Verb.SWITCHOVER, "linux", {"to": US}, dry_run=True)
    assert (answer.state, answer.code, stage.groups.landed) == (RequestState.DONE, "ok", [])
    assert "PUT /orgs/acme/actions/runner-groups/" in answer.answer
    assert "selected_repository_ids" in answer.answer
    assert "Steps: open acme/arc-us, then close acme/arc-eu, then wait for a job on linux@us-east" in answer.answer


async def test_failback_returns_to_where_the_switch_came_from(stage: SwitchRig) -> None:
    there = await ask(stage, Verb.SWITCHOVER, "linux", {"to": US})
    process = stage.process()
    await process.store.submit(Request("r-2", Verb.FAILBACK, "ann", NOW, there.intent))
    stage.scene.put(verdict(SubjectKind.MEMBER, f"linux@{EU}"))
    for _ in range(3):
        stage.clock.advance(10)
        assessment = replace(stage.assessment(), last_job_at={f"linux@{EU}": stage.clock.now() + 1})
        commands = stage.commands(process)
        await commands.serve(CycleResult(assessment, {}))
        for intent in await process.store.running():
            await stage.carry_on(process, intent, assessment)
    answer = await process.store.request("r-2")
    await process.store.close()
    assert answer is not None
    assert (answer.code, stage.groups.state(SOURCE), stage.groups.state(TARGET)) == (
        "ok",
        GateState.OPEN,
        GateState.SHUT,
    )


def unready(stage: SwitchRig) -> None:
    stage.scene.ready[f"linux@{US}"] = False


def unread(stage: SwitchRig) -> None:
    stage.scene.gates[f"linux@{US}"] = GateState.UNKNOWN


def unchanged(stage: SwitchRig) -> None:
    """Leave the stage as it is; the request itself is invalid."""


@pytest.mark.parametrize(
    ("spoil", "verb", "target", "arguments", "code"),
    [
        (unchanged, Verb.SWITCHOVER, "nope", {"to": US}, "unknown-target"),
        (unchanged, Verb.SWITCHOVER, "linux", {"to": "mars"}, "unknown-target"),
        (unchanged, Verb.SWITCHOVER, "linux", {"to": EU}, "nothing-to-do"),
        (unchanged, Verb.SWITCHOVER, US, {"to": EU}, "nothing-to-do"),
        (unchanged, Verb.SWITCHOVER, "linux", {"to": US, "from": US}, "not-open"),
        (unready, Verb.SWITCHOVER, "linux", {"to": US}, "no-ready-target"),
        (unread, Verb.SWITCHOVER, "linux", {"to": US}, "gate-unknown"),
        (unchanged, Verb.FAILBACK, "s-none", {}, "unknown-switch"),
        (unchanged, Verb.APPROVE, "p-none", {}, "unknown-proposal"),
        (unchanged, Verb.DENY, "p-none", {}, "unknown-proposal"),
        (unchanged, Verb.PAUSE, "nope", {"until": str(NOW + 60), "reason": "x"}, "unknown-pool"),
        (unchanged, Verb.UNPAUSE, "", {}, "nothing-to-do"),
    ],
)
async def test_impossible_request_is_refused_with_its_code(
    stage: SwitchRig, spoil: object, verb: Verb, target: str, arguments: dict[str, str], code: str
) -> None:
    spoil(stage)  # type: ignore[operator]
    answer = await ask(stage, verb, target, arguments)
    assert (answer.state, answer.code) == (RequestState.REFUSED, code)
    assert answer.answer
    assert stage.groups.landed == []


async def test_force_skips_the_readiness_checks(stage: SwitchRig) -> None:
    unready(stage)
    assert (await ask(stage, Verb.SWITCHOVER, "linux", {"to": US, "force": "true"})).code == "ok"


async def test_a_second_switch_is_refused_with_the_name_of_the_first(stage: SwitchRig) -> None:
    process = stage.process()
    running = await process.starter.begin(await stage.wanted(process), AUTOMATIC)
    await process.store.close()
    stage.lease.seconds = 0
    answer = await ask(stage, Verb.SWITCHOVER, "linux", {"to": US, "from": US})
    assert (answer.code, running.id in answer.answer) == ("switch-running", True)


async def test_github_error_is_reported_without_a_crash(stage: SwitchRig) -> None:
    async def broken(_: object) -> None:
        raise Permanent("GitHub answered 422")

    process = stage.process()
    process.gate.read = broken  # type: ignore[method-assign, assignment]
    await process.store.submit(Request("r-1", Verb.SWITCHOVER, "ann", NOW, "linux", {"to": US}))
    await serve(stage, process)
    answer = await process.store.request("r-1")
    await process.store.close()
    assert answer is not None
    assert (answer.code, answer.answer) == ("error", "GitHub answered 422")


async def test_pause_and_unpause_are_kept_with_owner_reason_and_end(stage: SwitchRig) -> None:
    assert (await ask(stage, Verb.PAUSE, "linux", {"until": str(NOW + 600), "reason": "upgrade"})).code == "ok"
    process = stage.process()
    (pause,) = await process.store.pauses()
    assert (pause.pool, pause.owner, pause.reason, pause.until) == ("linux", "ann", "upgrade", NOW + 600)
    assert [entry.what for entry in await process.store.history()] == ["paused"]
    await process.store.submit(Request("r-2", Verb.UNPAUSE, "bob", NOW, "linux"))
    await serve(stage, process)
    assert await process.store.pauses() == ()
    await process.store.close()


async def test_approved_switch_is_attributed_to_the_approver(tmp_path: Path) -> None:
    stage = await proposed(tmp_path)
    process = stage.process()
    (proposal,) = await process.store.proposals()
    await process.store.close()
    answer = await ask(stage, Verb.APPROVE, proposal.id)
    assert (answer.code, stage.groups.state(TARGET)) == ("ok", GateState.OPEN)
    process = stage.process()
    intent = await process.store.intent(answer.intent)
    assert intent is not None
    assert (intent.by, intent.automatic, await process.store.proposals()) == ("ann", False, ())
    await process.store.close()


async def test_an_expired_proposal_can_not_be_approved(tmp_path: Path) -> None:
    stage = await proposed(tmp_path)
    process = stage.process()
    (proposal,) = await process.store.proposals()
    await process.store.close()
    stage.clock.advance(1000)
    assert (await ask(stage, Verb.APPROVE, proposal.id)).code == "unknown-proposal"


async def test_an_approved_proposal_names_who_approved_it(tmp_path: Path) -> None:
    stage = await proposed(tmp_path)
    process = stage.process()
    (proposal,) = await process.store.proposals()
    await process.store.submit(Request("r-2", Verb.APPROVE, "bob", NOW, proposal.id))
    await serve(stage, process)
    await process.store.close()
    for verb in (Verb.APPROVE, Verb.DENY):
        answer = await ask(stage, verb, proposal.id, name=f"r-{verb}")
        assert (answer.code, f"bob already approved {proposal.id}" in answer.answer) == ("unknown-proposal", True)


async def test_a_confirmed_plan_is_carried_out_only_as_it_was_shown(stage: SwitchRig) -> None:
    plan = await ask(stage, Verb.SWITCHOVER, "linux", {"to": US}, dry_run=True, name="r-0")
    before = stage.groups.images[SOURCE]
    stage.groups.images[SOURCE] = replace(before, repositories=before.repositories[1:])
    confirmed = {"to": US, REHEARSED: digest(plan.answer)}
    answer = await ask(stage, Verb.SWITCHOVER, "linux", confirmed)
    assert (answer.state, answer.code, stage.groups.landed) == (RequestState.REFUSED, "plan-changed", [])
    stage.groups.images[SOURCE] = before
    assert (await ask(stage, Verb.SWITCHOVER, "linux", confirmed, name="r-2")).code == "ok"


async def test_pool_without_a_target_does_not_block_other_failovers(tmp_path: Path) -> None:
    only = pool("mac", groups=("mac-eu", "mac-us"))
    stage = SwitchRig(tmp_path / "state.db", scene=Scene((pool(), replace(only, members=only.members[:1]))).fail())
    stage.groups.images[gate("mac-eu")] = image(gate("mac-eu"), WEB, CANARY)
    await stage.adopt()
    answer = await ask(stage, Verb.FAILOVER, EU, {"to": US})
    assert (answer.code, stage.groups.state(TARGET)) == ("incomplete", GateState.OPEN)
    assert "Not started for mac: mac has no scale set in 'us-east'" in answer.answer


async def test_proposal_of_a_removed_pool_is_refused(stage: SwitchRig) -> None:
    process = stage.process()
    await process.store.save_proposal(Proposal("p-1", "gone", (EU,), (US,), "RunnersPending", "", NOW, NOW + 900))
    await process.store.close()
    answer = await ask(stage, Verb.APPROVE, "p-1")
    assert (answer.state, answer.code) == (RequestState.REFUSED, "unknown-target")


async def test_request_that_raises_is_refused_and_the_next_one_is_served(
    stage: SwitchRig, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as broken:
        broken.setattr("monitor.act.command_plans.planned", lambda *_, **__: 1 / 0)
        answer = await ask(stage, Verb.SWITCHOVER, "linux", {"to": US})
    assert (answer.state, answer.code) == (RequestState.REFUSED, "error")
    assert "See the daemon's log" in answer.answer


async def test_a_denied_proposal_stays_denied(tmp_path: Path) -> None:
    stage = await proposed(tmp_path)
    process = stage.process()
    (proposal,) = await process.store.proposals()
    await process.store.close()
    assert (await ask(stage, Verb.DENY, proposal.id)).code == "ok"
    process = stage.process()
    assert [item.denied_by for item in await process.store.proposals()] == ["ann"]
    await process.store.close()


async def test_switchover_stores_the_requested_pool_state(stage: SwitchRig) -> None:
    await ask(stage, Verb.SWITCHOVER, "linux", {"to": US})
    process = stage.process()
    state = (await process.store.pools())["linux"]
    await process.store.close()
    assert state == PoolState("linux", 1, (US,))


@pytest.mark.parametrize("phase", [Phase.ROLLING_BACK, Phase.STABLE])
async def test_undo_of_a_switch_that_is_already_ending_does_not_crash(stage: SwitchRig, phase: Phase) -> None:
    """The leader may have crashed after reversing the switch, or after its last step, before answering the operator."""
    process = stage.process()
    intent = await process.starter.begin(await stage.wanted(process), PLANNED)
    done = tuple(StepRecord(step.name, NOW, "", ()) for step in intent.steps) if phase is Phase.STABLE else ()
    await process.store.save_intent(replace(intent, phase=phase, records=done, note="taken back by ann"))
    await process.store.close()
    answer = await ask(stage, Verb.UNDO, intent.id)
    if phase is Phase.ROLLING_BACK:
        assert (answer.state, answer.code) == (RequestState.DONE, "ok"), answer
        assert (stage.groups.state(SOURCE), stage.groups.state(TARGET)) == (GateState.OPEN, GateState.SHUT)
    else:
        assert (answer.state, answer.code) == (RequestState.REFUSED, "conflict"), answer


INVALID: dict[str, tuple[Verb, dict[str, str], str]] = {
    "no target": (Verb.SWITCHOVER, {}, "to"),
    "a pause without an end": (Verb.PAUSE, {"reason": "look"}, "until"),
    "a time that is none": (Verb.SWITCHOVER, {"to": US, "at": "tonight"}, "tonight"),
    "an end that is none": (Verb.PAUSE, {"until": "soon"}, "soon"),
    "a time that no calendar has": (Verb.SWITCHOVER, {"to": US, "at": "253402343940.0"}, "year in the future"),
    "a verb of a newer version": (Verb.UNKNOWN, {}, "Upgrade it to match the client"),
    "an endless pause": (Verb.PAUSE, {"until": "inf"}, "year in the future"),
    "no number at all": (Verb.SWITCHOVER, {"to": US, "at": "nan"}, "year in the future"),
}


@pytest.mark.parametrize("name", INVALID)
async def test_invalid_request_is_refused_and_the_next_one_is_served(name: str, stage: SwitchRig) -> None:
    verb, arguments, expected = INVALID[name]
    process = stage.process()
    await process.store.submit(Request("r-0", verb, "ann", NOW, "linux", arguments))
    await process.store.close()
    assert (await ask(stage, Verb.SWITCHOVER, "linux", {"to": US})).code == "ok"
    process = stage.process()
    refused = await process.store.request("r-0")
    await process.store.close()
    assert refused is not None
    assert (refused.state, refused.code, expected in refused.answer) == (RequestState.REFUSED, "bad-request", True)


@pytest.mark.parametrize("verb", [Verb.SWITCHOVER, Verb.DRAIN])
async def test_whole_region_moves_despite_a_crash_between_two_pools(verb: Verb, tmp_path: Path) -> None:
    """The first pool's switch was stored, and the process crashed before it stored the second."""
    there, here = gate("gpu-eu"), gate("gpu-us")
    gates = {ref: image(ref, WEB, CANARY) for ref in (SOURCE, there)} | {
        ref: image(ref, CANARY) for ref in (TARGET, here)
    }
    scene = Scene(pools=(pool(), pool("gpu", groups=("gpu-eu", "gpu-us"))))
    stage = SwitchRig(tmp_path / "state.db", scene, Groups(gates))
    await stage.adopt()
    process = stage.process()
    await process.store.submit(Request("r-1", verb, "ann", NOW, EU, {"to": US, "force": "true"}))
    begin, begun = process.starter.begin, list[Intent]()

    async def dies(wanted: Move, cause: Cause) -> Intent:
        if begun:
            raise Killed
        begun.append(await begin(wanted, cause))
        return begun[0]

    process.starter.begin = dies  # type: ignore[method-assign]
    with pytest.raises(Killed):
        await serve(stage, process)
    process = stage.process()
    await serve(stage, process)
    found = await process.store.request("r-1")
    pools = await process.store.pools()
    await process.store.close()
    assert found is not None
    assert (len(found.intent.split()), begun[0].id in found.intent) == (2, True)
    wanted = (US,) if verb is Verb.SWITCHOVER else ()
    assert {name: state.open for name, state in pools.items()} == {"linux": wanted, "gpu": wanted}
    assert {stage.groups.state(SOURCE), stage.groups.state(there)} == {GateState.SHUT}
