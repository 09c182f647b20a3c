"""The whole daemon on each release of ARC, with the objects that its charts create."""

from pathlib import Path

import pytest
from support.e2e.gate_requests import ask
from support.e2e.rig import AWAY, HOME, SETTLED, Rig
from support.sim.arc_data import RELEASES, charts

from monitor.model.request import RequestState, Verb
from monitor.model.status import Status
from monitor.onboard.check import Result, preflight
from monitor.onboard.check_facts import gather

pytestmark = pytest.mark.anyio


@pytest.mark.sweep
@pytest.mark.real("arc-installed")
@pytest.mark.parametrize("release", RELEASES)
async def test_check_detection_and_failover_on_each_release(release: str, tmp_path: Path) -> None:
    with charts(release):
        changes = {"timing": {"cycle": "15s"}, "web": {"listen": "127.0.0.1:0"}}
        await main_job(Rig(tmp_path, changes=changes, options={"arc_version": release}))


async def main_job(rig: Rig) -> None:
    """`check` passes, a second installation and a dead controller are named with their place, an outage fails over."""
    await rig.run(60.0)
    rows = preflight(await gather(rig.settings, rig.clock, rig.seams()))
    assert [row for row in rows if row.result is not Result.PASS] == []

    # An operator installs the scale set of eu-west in us-east too.
    rig.world.faults.start("session_conflict", cluster=AWAY, scale_set="linux", victim=HOME)
    status = await rig.run(300.0, until=rig.found("DuplicateScaleSet"))
    second = rig.found("DuplicateScaleSet")(status)
    assert AWAY in second.sentence
    assert any("arc-runners-copy/linux" in one.text for one in second.evidence), second
    rig.world.faults.clear("session_conflict")

    rig.world.faults.start("controller_down", cluster=AWAY)
    status = await rig.run(300.0, until=rig.found("ControllerDown"))
    assert AWAY in rig.found("ControllerDown")(status).sentence
    rig.world.faults.clear("controller_down")

    def settled(status: Status) -> bool:
        return not status.assessment.findings

    await rig.run(300.0, until=settled)
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(500.0, until=lambda _: rig.serving() == {AWAY})  # the next job tests the standby


STORIES = [
    pytest.param(release, warm, marks=[] if (release, warm) == ("0.15.0", 2) else [pytest.mark.slow])
    for release in ("0.9.3", "0.12.1", "0.14.2", "0.15.0")
    for warm in (0, 2)
]


@pytest.mark.full
@pytest.mark.parametrize(("release", "warm"), STORIES)
async def test_pool_fails_over_only_when_needed(release: str, warm: int, tmp_path: Path) -> None:
    """No switch while healthy; failover on an outage; switchover and back; failover when runners crash."""
    options = {"arc_version": release, "min_runners": warm}
    rig = Rig(tmp_path, interval=300.0, duration=900.0, options=options)
    status = await rig.run(1200.0)
    assert (rig.codes(), rig.switches()) == (set(), ()), rig.describe()
    assert all(one.ready for one in status.assessment.readiness.values())
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(400.0, until=lambda _: rig.serving() == {AWAY})

    rig = Rig(tmp_path, options=options)
    await rig.run(SETTLED)
    for target in (AWAY, HOME):
        answer = await ask(rig, Verb.SWITCHOVER, to=target)
        assert answer.state is RequestState.DONE, answer
        assert rig.serving() == {target}
        await rig.run(300.0)
    rig.world.faults.start("runners_failing", cluster=HOME)
    status = await rig.run(600.0, until=lambda _: rig.serving() == {AWAY})
    assert "pod failed " in str(status) or "Pod has failed" in str(status)


@pytest.mark.full
async def test_crashing_runners_are_detected_at_low_traffic(tmp_path: Path) -> None:
    """With one job a minute no poll may see a runner between two attempts; GitHub has none of them online."""
    rig = Rig(tmp_path, interval=60.0, duration=60.0)
    await rig.run(900.0)
    rig.world.faults.start("runners_failing", cluster=HOME)
    await rig.run(330.0, until=lambda _: rig.serving() == {AWAY})


@pytest.mark.full
async def test_long_jobs_are_healthy_when_arc_reports_no_runner_counts(tmp_path: Path) -> None:
    """ARC 0.15.0 removed the counts from its statuses, so they don't show that runners are busy."""
    rig = Rig(tmp_path, interval=400.0, duration=7200.0, options={"arc_version": "0.15.0"})
    await rig.run(800.0)
    assert (rig.codes(), rig.serving()) == (set(), {HOME})
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(500.0, until=lambda _: rig.serving() == {AWAY})  # the next job tests the standby
