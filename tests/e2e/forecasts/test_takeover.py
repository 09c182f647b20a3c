"""The forecast for a region's outage matches what the daemon does in the simulated outage."""

import re
import sys
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from support.e2e.gate_rigs import ScaleSetGroupRig, SharedRig, VariableRig
from support.e2e.operator import ask
from support.e2e.rig import AWAY, HOME, Rig

from monitor.decide import Situation
from monitor.model.request import Verb
from monitor.model.status import Status, Takeover, TakeoverOutcome
from monitor.model.verdict import DecisionKind
from monitor.replay import takeover

pytestmark = [pytest.mark.anyio, pytest.mark.full]
NORTH = "eu-north"
PATIENCE = 480.0
"""Seconds after which no automatic failover is expected any more."""

Before = Callable[[Rig], Awaitable[object]]


async def nothing(_: Rig) -> None:
    """Leave the fleet healthy."""


async def pause(rig: Rig) -> None:
    await ask(rig, Verb.PAUSE, "linux", reason="upgrade", until=str(rig.clock.now() + 14_400.0))


async def lose_standby(rig: Rig) -> None:
    rig.world.arcs[AWAY].uninstall("linux")
    await rig.run(60.0)


async def fail_over_and_repair(rig: Rig) -> None:
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(600.0, until=lambda status: status.pools["linux"].open == (AWAY,))
    rig.world.faults.clear_all()
    await rig.run(1200.0)


async def fail_over(rig: Rig) -> None:
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(600.0, until=lambda status: status.pools["linux"].open == (AWAY,))
    await rig.run(300.0)


async def drain_standby(rig: Rig) -> None:
    await ask(rig, Verb.DRAIN, f"linux@{AWAY}", reason="upgrade")


@dataclass(frozen=True)
class Story:
    """A fleet, what happens to it first, and the answer; ``says`` is a part of its sentence."""

    outcome: TakeoverOutcome
    says: str
    before: Before = nothing
    defaults: dict[str, object] = field(default_factory=dict)
    kind: type[Rig] = Rig
    regions: dict[str, tuple[str, ...]] = field(default_factory=lambda: {"eu": (HOME,), "us": (AWAY,)})
    layout: str = "group-per-cluster"


STORIES = {
    "auto": Story(
        TakeoverOutcome.AUTOMATIC,
        "If eu-west fails now, new jobs will go to us-east within 2m. Failover will follow within 5m.",
    ),
    "propose": Story(TakeoverOutcome.APPROVAL, "failover to us-east will need approval", defaults={"mode": "propose"}),
    "observe": Story(
        TakeoverOutcome.MANUAL,
        "no automatic failover (observe mode). You can fail over to us-east with `arc-monitor failover linux`.",
        defaults={"mode": "observe"},
    ),
    "paused": Story(
        TakeoverOutcome.MANUAL, "no automatic failover. Automation for linux was paused by ann. Reason: upgrade", pause
    ),
    "standby lost": Story(
        TakeoverOutcome.NONE, "failover won't be possible. Standby us-east is not ready: ", lose_standby
    ),
    "standby drained": Story(TakeoverOutcome.MANUAL, "us-east was drained by ann (upgrade)", drain_standby),
    "after a failover": Story(TakeoverOutcome.NONE, "If us-east fails now, failover won't be possible. ", fail_over),
    "after the repair": Story(TakeoverOutcome.APPROVAL, "eu-west will open as overflow", fail_over_and_repair),
    "moved scale sets": Story(TakeoverOutcome.AUTOMATIC, "new jobs will go to us-east", kind=ScaleSetGroupRig),
    "a variable": Story(TakeoverOutcome.AUTOMATIC, "new jobs will go to us-east", kind=VariableRig),
    "a shared gate": Story(TakeoverOutcome.NONE, "Add a scale set for builds in us-east", kind=SharedRig),
    "one region": Story(
        TakeoverOutcome.AUTOMATIC,
        "If eu-west fails now, new jobs will go to us-east, which is already open",
        regions={"eu": (HOME, AWAY)},
    ),
    "a region of two": Story(
        TakeoverOutcome.AUTOMATIC,
        "If eu fails now, new jobs will go to us-east",
        regions={"eu": (HOME, NORTH), "us": (AWAY,)},
    ),
    "active/active": Story(
        TakeoverOutcome.OTHERS,
        "If eu-west fails now, us-east will keep running jobs.",
        defaults={"serve": "all"},
        layout="active-active",
    ),
}


TELLING = {"auto", "observe", "a shared gate"}
"""The stories that are most sensitive to changes in decisions."""


@pytest.mark.sweep
@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=() if name in TELLING else pytest.mark.full) for name in STORIES]
)
async def test_forecast_matches_the_outcome(tmp_path: Path, name: str) -> None:
    story = STORIES[name]
    rig = story.kind(tmp_path, changes={"defaults": story.defaults}, regions=story.regions, layout=story.layout)
    await rig.run(240.0)
    await story.before(rig)
    status = await rig.run(30.0)
    forecast = status.takeovers["linux"]
    assert (forecast.outcome, story.says in forecast.sentence) == (story.outcome, True), forecast
    began = rig.clock.now()
    for cluster in rig.regions.get(forecast.fails, (forecast.fails,)):
        rig.world.faults.start("region_dark", cluster=cluster)
    if forecast.outcome is TakeoverOutcome.AUTOMATIC:
        assert forecast.after is not None
        await comes_in_time(rig, forecast, began)
    elif forecast.outcome is TakeoverOutcome.APPROVAL:
        await approved(rig, forecast)
    elif forecast.outcome is TakeoverOutcome.OTHERS:
        status = await rig.run(300.0)
        assert all((status.assessment.last_job_at[f"linux@{name}"] or 0.0) > began + 60.0 for name in forecast.target)
    else:
        await stays_until_requested(rig, forecast)


@pytest.mark.sweep
@pytest.mark.parametrize("overflow", ["on-failure", pytest.param("never", marks=pytest.mark.full)])
@pytest.mark.parametrize(
    "fault",
    [
        "runners_pending",
        *(
            pytest.param(name, marks=pytest.mark.full)
            for name in ("region_dark", "controller_down", "listener_missing")
        ),
    ],
)
async def test_times_are_never_too_short(tmp_path: Path, fault: str, overflow: str) -> None:
    rig = Rig(tmp_path, changes={"defaults": {"overflow": overflow}}, interval=10.0, duration=30.0)
    forecast = (await rig.run(240.0)).takeovers["linux"]
    scale_set = {"scale_set": "linux"} if fault == "listener_missing" else {}
    rig.world.faults.start(fault, cluster=HOME, **scale_set)
    await comes_in_time(rig, forecast, rig.clock.now())


async def comes_in_time(rig: Rig, forecast: Takeover, began: float) -> None:
    await rig.run(PATIENCE, until=lambda status: {*forecast.target} <= {*status.pools["linux"].open})
    assert rig.clock.now() - began <= forecast.after
    await rig.run(PATIENCE, until=lambda status: moved({*status.pools["linux"].open}, forecast))
    assert rig.clock.now() - began <= forecast.failover_after


async def test_a_runner_that_was_requested_a_moment_ago_raises_no_doubt(tmp_path: Path) -> None:
    """With two active regions, the other one takes over, even if it is starting a runner at that moment."""
    rig = Rig(tmp_path, changes={"defaults": {"serve": "all"}}, layout="active-active", interval=40.0, duration=180.0)
    answers: set[TakeoverOutcome] = set()
    await rig.run(1800.0, watch=lambda status: answers.update(one.outcome for one in status.takeovers.values()))
    assert answers == {TakeoverOutcome.OTHERS}


async def test_simulation_over_several_cycles_releases_the_fleets_assessment(tmp_path, monkeypatch):
    rig = Rig(tmp_path)
    status = await rig.run(240.0)
    state = (status.fleet, rig.daemon._cycle.memory, status.snapshot, status.assessment, Situation(status.pools))
    monkeypatch.setattr(takeover, "READINGS", 1)
    takeovers, references = takeover.Takeovers(), sys.getrefcount(status.assessment)
    assert takeovers.renewed(takeover.Present(*state)) == {}
    references_after = sys.getrefcount(status.assessment)
    assert references_after == references
    answers = [takeovers.renewed(takeover.Present(*state)) for _ in range(100)]
    assert answers[-1]["linux"].outcome is TakeoverOutcome.AUTOMATIC


def moved(opened: set[str], forecast: Takeover) -> bool:
    """Return whether new jobs reach the target, and no longer the source."""
    return {*forecast.target} <= opened and HOME not in opened


async def approved(rig: Rig, forecast: Takeover) -> None:
    status = await rig.run(PATIENCE, until=lambda status: status.decisions["linux"].proposal)
    assert status.decisions["linux"].target == forecast.target
    assert (await ask(rig, Verb.APPROVE, status.decisions["linux"].proposal)).code == "ok"
    assert rig.serving() == {*forecast.target}


async def stays_until_requested(rig: Rig, forecast: Takeover) -> None:
    """Assert that no switch starts automatically, and that the suggested command, if any, moves the jobs."""

    def watch(status: Status) -> None:
        assert status.decisions["linux"].kind is not DecisionKind.SWITCH
        assert not status.running

    await rig.run(PATIENCE, watch=watch)
    command = re.search(
        "`arc-monitor (failover|switchover --back|switchover) ([^ `]+)(?: --to ([^ `]+))?(?: --from ([^`]+))?`",
        forecast.remedy,
    )
    if command is None:
        assert not forecast.target
        assert (await ask(rig, Verb.FAILOVER, "linux")).code != "ok"
        return
    verb = {"failover": Verb.FAILOVER, "switchover": Verb.SWITCHOVER}.get(command[1], Verb.FAILBACK)
    answer = await ask(
        rig,
        verb,
        command[2],
        **{key: value for key, value in zip(("to", "from"), command.groups()[2:], strict=True) if value},
    )
    lost = {*rig.regions.get(forecast.fails, (forecast.fails,))}
    assert (answer.code, rig.serving() - lost) == ("ok", {*forecast.target}), answer.answer
