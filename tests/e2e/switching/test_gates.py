"""The whole daemon with each gate strategy: failover, switchover, failback, and what it refuses."""

from dataclasses import replace
from pathlib import Path

import pytest
from support.e2e.gate_requests import LONG_ENOUGH, ask, ended
from support.e2e.gate_rigs import EnterpriseRig, GateRig, ScaleSetGroupRig, VariableRig
from support.e2e.rig import AWAY, HOME, SETTLED

from monitor.model.request import RequestState, Verb
from monitor.model.switch import Outcome, Phase, SwitchKind

pytestmark = pytest.mark.anyio


RIGS = (ScaleSetGroupRig, VariableRig, EnterpriseRig)


@pytest.fixture(params=RIGS, ids=["scale-set-group", "runs-on-variable", "enterprise"])
def rig(request: pytest.FixtureRequest, tmp_path: Path) -> GateRig:
    kind: type[GateRig] = request.param
    return kind(tmp_path)


async def test_healthy_fleet_has_no_findings_and_no_writes(rig: GateRig) -> None:
    await rig.run(SETTLED)
    assert rig.codes() == set(), rig.describe()
    assert rig.serving() == {HOME}
    assert rig.world.github.landed == []
    assert rig.status is not None
    assert rig.status.pools["linux"].open == (HOME,)


@pytest.mark.sweep
@pytest.mark.full
async def test_unhealthy_region_fails_over_and_fails_back_manually(rig: GateRig) -> None:
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(LONG_ENOUGH, ended)
    (switch,) = rig.switches()
    assert (switch.kind, switch.outcome) == (SwitchKind.FAILOVER, Outcome.DONE), rig.describe()
    assert rig.serving() == {AWAY}
    rig.world.faults.clear("runners_pending", cluster=HOME)
    await rig.run(LONG_ENOUGH)
    answer = await ask(rig, Verb.FAILBACK, switch.id)
    assert (answer.code, rig.serving()) == ("ok", {HOME}), answer


async def test_dry_run_lists_the_calls_that_the_switchover_makes(rig: GateRig) -> None:
    await rig.run(SETTLED)
    plan = await ask(rig, Verb.SWITCHOVER, dry_run=True, to=AWAY)
    assert (plan.code, rig.serving()) == ("ok", {HOME}), plan
    assert "Scope: " in plan.answer
    landed = len(rig.world.github.landed)
    assert (await ask(rig, Verb.SWITCHOVER, to=AWAY)).code == "ok"
    assert rig.serving() == {AWAY}
    sent = [f"{one.method} {one.path}" for one in rig.world.github.landed[landed:]]
    for call in sent:
        assert call.replace("/tenant/123", "") in plan.answer, (call, plan.answer)
    assert len(sent) == plan.answer.count("PATCH ") + plan.answer.count("PUT ")


@pytest.mark.sweep
@pytest.mark.full
async def test_externally_reverted_fence_is_restored_three_times(rig: GateRig) -> None:
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(LONG_ENOUGH, ended)
    for _ in range(3):
        rig.undo_fence()
        await rig.run(60.0, lambda _: rig.serving() == {AWAY})
    rig.undo_fence()
    await rig.run(120.0)
    assert HOME in rig.serving(), "the fourth time it is theirs"
    assert rig.status is not None
    assert rig.status.pools["linux"].phase is Phase.NEEDS_HUMAN, rig.describe()


@pytest.mark.parametrize("kind", [ScaleSetGroupRig, VariableRig])
async def test_a_scale_set_moved_to_an_unknown_group_alerts_and_blocks(tmp_path: Path, kind: type[GateRig]) -> None:
    rig = kind(tmp_path)
    await rig.run(SETTLED)
    if isinstance(rig, ScaleSetGroupRig):
        rig.world.github.add_group("third")
        rig.move(HOME, "third")
    else:
        rig.world.github.home.variables.set("LINUX_RUNNER", "ubuntu-latest")
    await rig.run(120.0)
    assert rig.codes() & {"ScaleSetMoved", "GateOutOfPlace"}, rig.describe()
    answer = await ask(rig, Verb.SWITCHOVER, to=AWAY)
    assert (answer.state, answer.code) == (RequestState.REFUSED, "gate-unknown"), answer


async def test_a_parking_group_with_repositories_is_refused_before_any_write(tmp_path: Path) -> None:
    rig = ScaleSetGroupRig(tmp_path)
    await rig.run(SETTLED)
    parked = rig.world.github.groups.named("parked-eu")
    assert parked is not None
    rig.world.github.groups.put(replace(parked, visibility="all"))
    answer = await ask(rig, Verb.SWITCHOVER, to=AWAY)
    assert (answer.code, rig.serving(), rig.world.github.landed) == ("parking-serves", {HOME}, []), answer


async def test_a_name_that_is_taken_in_the_parking_group_is_refused_before_anything_is_written(tmp_path: Path) -> None:
    rig = ScaleSetGroupRig(tmp_path)
    await rig.run(SETTLED)
    parked = rig.world.github.groups.named("parked-eu")
    assert parked is not None
    rig.world.github.create_scale_set(parked.id, "linux")
    answer = await ask(rig, Verb.SWITCHOVER, to=AWAY)
    assert (answer.code, rig.serving()) == ("parking-taken", {HOME}), answer


async def test_member_named_by_the_variable_cannot_be_drained(tmp_path: Path) -> None:
    rig = VariableRig(tmp_path)
    await rig.run(SETTLED)
    answer = await ask(rig, Verb.DRAIN, AWAY)
    assert rig.serving() == {HOME}, answer
    answer = await ask(rig, Verb.DRAIN, HOME)
    assert (answer.state, rig.serving()) == (RequestState.REFUSED, {HOME}), answer


async def test_a_variable_hidden_by_a_repository_is_reported(tmp_path: Path) -> None:
    rig = VariableRig(tmp_path)
    web = rig.world.github.repository("web")
    assert web is not None
    rig.world.github.home.of_repository(web.id).set("LINUX_RUNNER", "linux-eu")
    await rig.run(SETTLED)
    assert "GateOutOfPlace" in rig.codes(), rig.describe()
    answer = await ask(rig, Verb.SWITCHOVER, to=AWAY)
    assert (answer.code, "overridden by a repository variable of the same name in acme/web" in answer.answer) == (
        "no-ready-target",
        True,
    ), answer


@pytest.mark.full
@pytest.mark.parametrize("asked", [False, True])
async def test_scale_set_deleted_at_github_triggers_failover(tmp_path: Path, *, asked: bool) -> None:
    """Its gate can't be read any more, and no job gets in. Once ARC has registered it again it stays fenced."""
    rig = ScaleSetGroupRig(tmp_path)
    await rig.run(SETTLED)
    rig.world.faults.start("scale_set_deleted", cluster=HOME, scale_set="linux")
    if asked:
        await rig.run(60.0)
        answer = await ask(rig, Verb.FAILOVER, to=AWAY)
        assert answer.state is RequestState.DONE, answer.answer
    await rig.run(LONG_ENOUGH, until=ended)
    assert [one.outcome for one in rig.switches()] == [Outcome.DONE], rig.describe()
    rig.world.faults.clear("scale_set_deleted")
    await rig.run(120.0)
    assert rig.serving() == {AWAY}


async def test_scale_set_in_a_third_group_is_not_mistaken_for_a_deleted_one(tmp_path: Path) -> None:
    """It still gets jobs there, so that not even a forced failover opens another one beside it."""
    rig = ScaleSetGroupRig(tmp_path)
    await rig.run(SETTLED)
    rig.world.github.add_group("theirs")
    rig.world.github.allow("theirs", "web")
    rig.clock.advance(30.0)
    rig.move(HOME, "theirs")
    await rig.run(60.0)
    answer = await ask(rig, Verb.FAILOVER, to=AWAY)
    assert answer.state is RequestState.REFUSED, answer.answer
    assert (answer.code, rig.switches()) == ("gate-unknown", ())
