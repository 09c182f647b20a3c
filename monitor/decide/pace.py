"""Limits across pools, and the order of running switches."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from monitor.assess.matching import NOTHING_READ, GitHubIndex
from monitor.decide.situation import Situation
from monitor.model.board import Snapshot
from monitor.model.fleet import HOSTED, Fleet, Pool, Serve
from monitor.model.github import pool_queues
from monitor.model.switch import Intent, Outcome, Phase, SwitchKind

_CHANGING = frozenset({Phase.OPENING, Phase.SHUTTING, Phase.ROLLING_BACK})


@dataclass(frozen=True, slots=True)
class SwitchPace:
    """The other pools' automatic switches, which limit the next one.

    Attributes:
        changing: number of switches that are changing gates, including those decided in this cycle.
        left: time of the last failover from each region.
        moved: pools that move in a switch of this cycle; they count once.
    """

    changing: int = 0
    left: Mapping[str, float] = field(default_factory=dict)
    moved: frozenset[str] = frozenset()

    def joined(self, fleet: Fleet, pools: tuple[str, ...], source: tuple[str, ...], now: float) -> "SwitchPace":
        """Return the pace with one more decided switch."""
        if self.moved & {*pools}:
            return self
        regions = {fleet.clusters[cluster].region: now for cluster in source if cluster in fleet.clusters}
        return SwitchPace(self.changing + 1, {**self.left, **regions}, self.moved | {*pools})


def traffic(fleet: Fleet, situation: Situation, now: float) -> SwitchPace:
    """Return the pace at the start of a cycle."""
    automatic = [intent for intent in situation.intents if intent.automatic and not intent.kind.routine]
    left: dict[str, float] = {}
    for intent in automatic:
        if intent.kind is not SwitchKind.FAILOVER or intent.created_at <= now - fleet.pace.region_gap:
            continue
        for cluster in intent.source[:1]:  # the other clusters close because of the shared gate, not an outage
            if cluster in fleet.clusters:
                region = fleet.clusters[cluster].region
                left[region] = max(intent.created_at, left.get(region, intent.created_at))
    return SwitchPace(sum(intent.running and intent.phase in _CHANGING for intent in automatic), left)


OWN_FAILURE = 3600.0
"""Seconds after a switch in which a failure of its target is attributed to the switch, which is then reverted."""


def taken_back(situation: Situation, pool: str, source: str, target: str, now: float) -> Intent | None:
    """Return the recent switch that leaving ``source`` for ``target`` reverts; None if there is none.

    This can be an automatic failback or an operator's switch, but not a failover, whose source had failed.

    Args:
        situation: the stored state.
        pool: name of the pool.
        source: the failed cluster.
        target: the cluster to open; empty if an active/active pool only leaves ``source``.
        now: the current time.
    """
    moves = [
        one
        for one in situation.intents
        if pool in one.pools
        and one.kind is not SwitchKind.DRILL
        and not one.kind.routine
        and not (one.automatic and one.kind is SwitchKind.SWITCHOVER)
        and one.outcome not in {Outcome.ROLLED_BACK, Outcome.ABANDONED}
    ]
    newest = max(moves, key=lambda one: one.created_at, default=None)
    if newest is None or newest.kind is SwitchKind.FAILOVER or now - newest.created_at > OWN_FAILURE:
        return None
    reversed_ = source in newest.target and (target in newest.source if target else not newest.source)
    return newest if reversed_ else None


def limiting(automatic: Iterable[Intent]) -> tuple[Intent, ...]:
    """Return those automatic switches that count for the cool-down and the daily limit of a failover, oldest first.

    Failbacks, and failovers that reverted another switch, don't count: users would wait because of our own decision.
    Neither do switches from before the pool last ran on GitHub-hosted runners: every member had failed, and has
    recovered.
    """
    found: list[Intent] = []
    for one in sorted(automatic, key=lambda switch: switch.created_at):
        if HOSTED in one.target:
            found.clear()
        elif one.kind is SwitchKind.FAILOVER and not one.undoes:
            found.append(one)
    return tuple(found)


def same_outage(fleet: Fleet, pool: Pool, cluster: str, switch: Intent, now: float) -> bool:
    """Return whether an active/active pool has just left another cluster of the region in which ``cluster`` is.

    Such a switch does not limit the next one: the gates are closed one after another, and each stays closed until an
    operator opens it.
    """
    regions = {fleet.clusters[name].region for name in switch.source if name in fleet.clusters}
    return (
        pool.policy.serve is Serve.ALL
        and cluster not in switch.source
        and fleet.clusters[cluster].region in regions
        and now < switch.created_at + pool.policy.cooldown
    )


Impact = tuple[int, float]
"""Number of queued jobs, and the negated time at which the oldest was queued; the greater value goes first."""

NO_IMPACT: Impact = (0, float("-inf"))


def impacts(fleet: Fleet, snapshot: Snapshot) -> Mapping[str, Impact]:
    """Return by pool how many jobs wait, from GitHub's queue and from runners that do not start."""
    pending: dict[tuple[str, str], int] = {}
    for observation in snapshot.clusters.values():
        names = {(one.namespace, one.name): one.scale_set_name for one in observation.scale_sets or ()}
        for runners in observation.runner_sets or ():
            key = observation.cluster, names.get((runners.namespace, runners.scale_set), runners.scale_set)
            pending[key] = pending.get(key, 0) + runners.pending
    by_connection = {name: GitHubIndex.of(observation) for name, observation in snapshot.github.items()}
    return {
        pool.name: _impact(pool, by_connection.get(pool.connection, NOTHING_READ), pending)
        for pool in fleet.pools.values()
    }


def _impact(pool: Pool, index: GitHubIndex, pending: Mapping[tuple[str, str], int]) -> Impact:
    queued = pool_queues(pool, index.waiting)
    stuck = sum(pending.get((member.cluster, member.scale_set), 0) for member in pool.members)
    oldest = min((one.oldest_at for one in queued if one.oldest_at is not None), default=float("inf"))
    return sum(one.count for one in queued) + stuck, -oldest


def in_order(intents: tuple[Intent, ...], impact: Mapping[str, Impact]) -> list[Intent]:
    """Return the running switches, the most urgent first.

    Order: rollbacks, as something is wrong; switches that still have to open a gate, as a pool without an open gate is
    worse than one with two; routine switches last; manual before automatic ones; most waiting jobs; oldest.
    """

    def rank(intent: Intent) -> tuple[bool, bool, bool, bool, int, float, float, str]:
        jobs, oldest = max((impact.get(pool, NO_IMPACT) for pool in intent.pools), default=NO_IMPACT)
        back, opening = intent.phase is Phase.ROLLING_BACK, intent.phase is Phase.OPENING
        return (
            not back,
            not opening,
            intent.kind.routine,
            intent.automatic,
            -jobs,
            -oldest,
            intent.created_at,
            intent.id,
        )

    return sorted(intents, key=rank)
