"""Play a scenario with and without the daemon, on the same jobs."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from e2e.parts import NoForecasts
from e2e.play import ScenarioRig, happen, play, run_until

from harm.judge import JobLog, Totals, harm
from monitor.config.units import parse_duration
from monitor.demo.scenario import Scenario
from monitor.model.fleet import Order, Overflow
from monitor.model.status import Status

AFTERMATH = 1200.0
"""Seconds for which both worlds run beyond the scenario's end, so that a closed gate has time to do harm."""

_RESTRICTING = frozenset({"pause", "drain", "failover", "switchover"})


class LoggedRig(ScenarioRig):
    """A scenario's rig with a log of its jobs."""

    def __post_init__(self) -> None:
        super().__post_init__()
        self.log = JobLog(self.world)


class RigWithoutForecasts(LoggedRig):
    """The same, a third faster. Forecasts change no decision."""

    def make_daemon(self, *parts, **more):
        return NoForecasts.given_to(super().make_daemon(*parts, **more))


@dataclass(frozen=True)
class Comparison:
    """The totals with the daemon and without it, and the harm that the judge found."""

    ours: Totals
    alone: Totals
    harm: list[str]


async def compare(scenario: Scenario, folder: Path, look: Callable[[Status], None] | None = None) -> Comparison:
    """Play a scenario twice; its own expectations are ignored. ``look`` is shown every cycle of the daemon."""
    _, rig = await play(scenario, folder, RigWithoutForecasts, look=look, judged=False)
    return await compare_played(scenario, rig, look)


async def compare_played(
    scenario: Scenario, rig: LoggedRig, look: Callable[[Status], None] | None = None
) -> Comparison:
    """Continue a scenario that was played to its end, and compare it with a play without the daemon."""
    NoForecasts.given_to(rig.daemon)
    await run_until(rig, rig.clock.now() + AFTERMATH, look)
    ours, alone = rig.log.totals(), await _without_daemon(scenario, rig)
    return Comparison(ours, alone, harm(ours, alone, restricted=_restricted(scenario, rig)))


async def _without_daemon(scenario: Scenario, played: LoggedRig) -> Totals:
    folder = played.folder / "without-daemon"
    folder.mkdir()
    rig = ScenarioRig(folder, fleet=scenario.fleet)
    log = JobLog(rig.world, same_as=played.log)
    began = rig.clock.now() + parse_duration(scenario.settle)
    for event in scenario.events:
        if event.does in {"fault", "clear"}:
            rig.clock.advance(began + event.at - rig.clock.now())
            await happen(rig, event, {})
    rig.clock.advance(played.clock.now() - rig.clock.now())
    return log.totals()


def _restricted(scenario: Scenario, rig: ScenarioRig) -> bool:
    """Return whether an operator has closed a member, or has forbidden the daemon to reopen one."""
    policies = [pool.policy for pool in rig.settings.fleet.pools.values()]
    forbidden = any(policy.overflow is Overflow.NEVER or policy.order is Order.FENCE_FIRST for policy in policies)
    return forbidden or any(event.does == "ask" and event.what in _RESTRICTING for event in scenario.events)
