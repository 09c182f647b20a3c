"""Closing a shared runner group for one cluster must not silently cut off the other."""

from collections.abc import Mapping
from pathlib import Path

import pytest
from support.e2e.gate_rigs import SharedRig
from support.e2e.operator import ask, landed, lists
from support.e2e.rig import AWAY, HOME, ONE_STEP, SETTLED, Rig

from monitor.model.request import Verb
from monitor.model.verdict import BlockCode, DecisionKind, GateState
from monitor.status.headline import headline

pytestmark = [pytest.mark.anyio, pytest.mark.full]
BUILDS = f"builds@{AWAY}"


async def ready(folder: Path) -> SharedRig:
    rig = SharedRig(folder, changes=ONE_STEP)
    await rig.run(SETTLED)
    return rig


async def test_blocked_failover_names_the_affected_scale_set(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    rig.world.faults.start("runners_pending", cluster=HOME, reason="Unschedulable")
    status = await rig.run(600.0, until=lambda status: len(status.decisions["linux"].blocks) == 1)
    decision = status.decisions["linux"]
    assert (decision.kind, decision.cut_off) == (DecisionKind.HOLD, (BUILDS,))
    assert [block.code for block in decision.blocks] == [BlockCode.SHARED_GATE]
    assert BUILDS in decision.sentence
    refused = await ask(rig, Verb.FAILOVER, "linux")
    assert (refused.code, landed(rig)) == ("shared-gate", [])
    assert BUILDS in refused.answer
    assert "--force" in refused.answer
    forced = await ask(rig, Verb.FAILOVER, "linux", force="true")
    assert (forced.code, rig.serving()) == ("ok", {AWAY})


async def test_queued_jobs_with_a_blocked_failover_are_urgent(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    assert rig.status is not None
    assert BUILDS in rig.status.takeovers["linux"].sentence
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(600.0, lambda status: len(status.decisions["linux"].blocks) == 1)
    status = await rig.run(30.0)
    assert (headline(status).attention, status.records.incidents[-1].paged_for) == ("now", "outage")


class Unnamed(SharedRig):
    """The scale set in the shared group belongs to no pool."""

    def document(self) -> Mapping[str, object]:
        base = dict(super().document())
        return base | {"pools": {"linux": base["pools"]["linux"]}}  # type: ignore[index]


async def test_scale_sets_of_no_pool_are_named_before_they_are_cut_off(tmp_path: Path) -> None:
    rig = Unnamed(tmp_path)
    await rig.run(SETTLED)
    refused = await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY)
    assert (refused.code, landed(rig)) == ("shared-gate", [])
    assert f"builds in {AWAY}" in refused.answer
    rig.world.faults.start("runners_pending", cluster=HOME, reason="Unschedulable")
    status = await rig.run(600.0, until=lambda status: status.decisions["linux"].proposal)
    decision = status.decisions["linux"]
    assert f"builds in {AWAY}" in decision.blocks[0].sentence
    assert decision.cut_off == (f"builds in {AWAY}",)
    assert (await ask(rig, Verb.APPROVE, decision.proposal)).code == "ok"


@pytest.mark.parametrize(
    ("verb", "target", "arguments"),
    [
        (Verb.SWITCHOVER, "linux", {"to": AWAY}),
        (Verb.SWITCHOVER, HOME, {"to": AWAY}),
        (Verb.DRAIN, f"linux@{HOME}", {"reason": "upgrade"}),
    ],
)
async def test_refusal_of_a_planned_switch_names_the_affected_scale_set(
    tmp_path: Path, verb: Verb, target: str, arguments: dict[str, str]
) -> None:
    rig = await ready(tmp_path)
    refused = await ask(rig, verb, target, **arguments)
    assert refused.code in {"shared-gate", "last-open-gate"}
    assert BUILDS in refused.answer or verb is Verb.DRAIN
    assert landed(rig) == []


async def test_with_force_the_gate_reads_shut_and_undo_opens_it(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    before = lists(rig)
    rehearsed = await ask(rig, Verb.SWITCHOVER, "linux", dry_run=True, to=AWAY, force="true")
    assert f"Stops receiving jobs, with no other cluster open: {BUILDS}" in rehearsed.answer
    moved = await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY, force="true")
    status = await rig.run(60.0)
    assert (moved.code, status.assessment.gates[BUILDS]) == ("ok", GateState.SHUT)
    assert any(BUILDS in sentence for sentence in status.switches[-1].overrides)
    back = await ask(rig, Verb.UNDO, moved.intent)
    status = await rig.run(60.0)
    before["arc-spare"] = before[f"arc-{AWAY}"]  # a group that is closed keeps the canary, even if it started empty
    assert (back.code, status.assessment.gates[BUILDS], lists(rig)) == ("ok", GateState.OPEN, before)


async def test_down_cluster_is_detected_while_its_group_runs_other_jobs(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(420.0, until=rig.found("RegionDark"))
    rig.world.faults.clear_all()


async def test_unreachable_api_alone_does_not_mark_a_cluster_down(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    await rig.run(300.0)
    rig.world.faults.start("api_unreachable", cluster=HOME)
    assert headline(await rig.run(60.0)).attention == "none", "it may be down: it must not be reported as low urgency"
    assert headline(await rig.run(360.0)).attention == "working hours"
    assert "RegionDark" not in rig.codes()


async def test_jobs_of_an_unmonitored_scale_set_in_the_group_do_not_hide_a_stall(tmp_path: Path) -> None:
    clusters = {name: {"context": name, "runner_namespaces": ["arc-runners"]} for name in (HOME, AWAY)}
    rig = Rig(tmp_path, changes={"clusters": clusters})
    rig.world.arcs[HOME].install("docs", f"arc-{HOME}", namespace="other-team")
    rig.world.add_workload("docs", ("api",), interval=10.0, duration=30.0)
    await rig.run(SETTLED)
    rig.world.faults.start("runners_outdated", cluster=HOME, scale_set="linux")
    broken_at = rig.clock.now()
    status = await rig.run(150.0)
    assert status.assessment.last_job_at[f"linux@{HOME}"] < broken_at + 30.0
    assert AWAY in rig.serving()
