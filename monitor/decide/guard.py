"""The guard that every automatic change passes, for all pools behind its gates. Pure."""

from collections.abc import Callable, Collection
from dataclasses import dataclass

from monitor.decide import wording
from monitor.decide.situation import Situation
from monitor.model.fleet import Fleet, Mode
from monitor.model.signal import Path
from monitor.model.switch import Phase
from monitor.model.text import span
from monitor.model.verdict import Assessment, Block, BlockCode, Health, Reaction


@dataclass(frozen=True, slots=True)
class Change:
    """A change that the daemon wants to make by itself.

    Attributes:
        pools: every pool that it affects, first the one that needs it.
        modes: in which each of them allows it, or allows to propose it.
        reopens: it only opens what the daemon has closed.
        to_last_resort: it sends the jobs to GitHub-hosted runners.
        reruns: it cancels and re-runs the runs of stranded jobs, and changes no gate.
    """

    fleet: Fleet
    pools: tuple[str, ...]
    assessment: Assessment
    situation: Situation
    now: float
    modes: Collection[Mode] = (Mode.AUTO, Mode.PROPOSE)
    reopens: bool = False
    to_last_resort: bool = False
    reruns: bool = False


def kill_switch(change: Change) -> Block | None:
    """Block while the kill switch is on."""
    stopped = change.situation.stopped
    return Block(BlockCode.KILL_SWITCH, wording.kill_switch_on(stopped)) if stopped else None


def mode_observe(change: Change) -> Block | None:
    """Block if the mode of a pool does not allow the change."""
    for name in change.pools:
        if (mode := change.fleet.pools[name].policy.mode) not in change.modes:
            subject = f"{name} is" if name == change.pools[0] else f"{name} would move too, but is"
            return Block(BlockCode.MODE_OBSERVE, f"{subject} in {mode} mode. Switching requires mode propose or auto.")
    return None


def paused(change: Change) -> Block | None:
    """Block while automation is paused for a pool."""
    pause = next(filter(None, (change.situation.pause(name, change.now) for name in change.pools)), None)
    return Block(BlockCode.PAUSED, wording.paused_by(pause), pause.until) if pause else None


def observer_blind(change: Change) -> Block | None:
    """Block while the monitor's own observations are unreliable.

    If all clusters are down, none can be read. Then GitHub's evidence that no runner is left in one of them is enough
    to fail over to GitHub-hosted runners.
    """
    verdict = change.assessment.observer
    if verdict.seen is not Health.BLIND and verdict.health is not Health.BLIND:
        return None
    unread = {one.path for one in verdict.finding.evidence} if verdict.finding else set()
    if change.to_last_resort and Path.KUBERNETES in unread and Path.GITHUB not in unread:
        return None
    return Block(BlockCode.OBSERVER_BLIND, verdict.finding.sentence if verdict.finding else wording.UNRELIABLE_DATA)


def quiet_start(change: Change) -> Block | None:
    """Block shortly after a start, a change of leader, or missing observations."""
    until = change.assessment.quiet_until
    if change.now >= until:
        return None
    text = f"arc-monitor is collecting fresh data and won't make changes for another {span(until - change.now)}."
    return Block(BlockCode.QUIET_START, text, until)


def github_unwell(change: Change) -> Block | None:
    """Block while GitHub has problems, and until jobs and listeners have recovered: all regions would look broken.

    Reopening restores what would be open without the daemon, so it only needs GitHub to respond.
    """
    pool = change.fleet.pools[change.pools[0]]
    verdict = change.assessment.github(pool.connection)
    if change.reopens and verdict.seen in {Health.HEALTHY, Health.DEGRADED}:
        return None
    if verdict.seen is not Health.HEALTHY or any(item.reaction is Reaction.HOLD for item in verdict.findings):
        why = verdict.finding.sentence if verdict.finding else wording.health_of("GitHub", verdict.seen)
        return Block(BlockCode.GITHUB_UNWELL, why)
    if verdict.health in {Health.FAILED, Health.DEGRADED}:
        clears_at = verdict.seen_since + pool.policy.confirm_after
        return Block(BlockCode.GITHUB_UNWELL, "GitHub has only just recovered.", clears_at)
    return None


def switch_running(change: Change) -> Block | None:
    """Block while a switch of a pool is running. One that only waits for its first job gives way to a reopening."""
    # A failover waits for a job to start on its target, and a re-run is often that job.
    if change.reruns:
        return None
    for name in change.pools:
        switch = change.situation.running(name)
        if switch is not None and not (change.reopens and switch.awaits_proof):
            return Block(BlockCode.SWITCH_RUNNING, wording.still_running(switch, name))
    return None


def store_unwritable(change: Change) -> Block | None:
    """Block if the store can't be written, as every switch must be stored first."""
    if change.situation.store_writable:
        return None
    return Block(BlockCode.STORE_UNWRITABLE, wording.store_unwritable(change.situation.store_reason))


GUARD: tuple[Callable[[Change], Block | None], ...] = (
    kill_switch,
    mode_observe,
    paused,
    observer_blind,
    quiet_start,
    github_unwell,
    switch_running,
    store_unwritable,
)


def guard(change: Change) -> tuple[Block, ...]:
    """Return every block of the guard that applies."""
    return tuple(block for check in GUARD if (block := check(change)) is not None)


def permitted(change: Change) -> bool:
    """Return whether a change may start now: it passes the guard, and no pool waits for an operator."""
    states = (change.situation.pools.get(name) for name in change.pools)
    return all(state and state.phase is Phase.STABLE and not state.intent for state in states) and not guard(change)
