"""Check the start of an automatic switch against the injected faults: rules S10 to S15 and S24."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

import pytest
from support.proof.rules import RULES

from monitor.model.fleet import Failback, Fleet, Order, Overflow, Policy
from monitor.model.switch import Intent, Outcome, Phase, PoolState, SwitchKind

DAY = 86_400.0
SEEN_AFTER = 50.0
"""Seconds within which a polling daemon detects a fault: the freshness of a reading, plus a cycle."""

SURELY_SEEN_AFTER = 180.0
"""The same for faults that show only in jobs, which have to be queued for a while first."""

LINGER = 45.0
"""Seconds for which a fault's effects may stay visible after it is cleared. Longer if jobs are still queued and none
has started since (``Beginning.waited``), because users are still affected."""

ROUTINE_PER_HOUR = 24
"""Most routine switches of one pool within an hour; more is flapping."""

GITHUB_TROUBLES = frozenset({"github_errors", "github_slow", "github_unreachable", "status_incident"})
EVERYWHERE = frozenset({"conflict_everywhere"})
BLINDING = frozenset({"region_dark", "api_unreachable"})
FAILURES = frozenset(
    {"region_dark", "runners_pending", "runners_failing", "controller_down", "listener_hang", "listener_missing"}
)
"""Faults of one cluster that two independent paths show; only these may lead to an automatic failover."""

IN_JOBS = frozenset({"runners_pending", "runners_failing", "listener_hang"})
"""The ``FAILURES`` that are invisible without jobs, so that a standby's readiness does not reveal them."""


class RuleViolation(pytest.fail.Exception):  # type: ignore[name-defined, misc]  # pytest makes the class as it is imported
    """A rule was broken. It is not an ``Exception``, so that the daemon can't catch it as an ordinary error."""

    def __init__(self, rule: str, story: str) -> None:
        super().__init__(f"{rule}: {story}\nThe rule: {RULES[rule]}")
        self.rule = rule


@dataclass
class InjectedFault:
    """An injected fault. ``cluster`` is empty for a fault of GitHub; ``until`` is None while it lasts."""

    kind: str
    cluster: str
    since: float
    until: float | None = None

    def lasts(self, now: float, *, for_seconds: float = SEEN_AFTER) -> bool:
        """Return whether the fault is still active and has lasted for at least this long."""
        return self.until is None and now - self.since >= for_seconds


@dataclass(frozen=True)
class SwitchStart:
    """The start of an automatic switch, and the world at that moment.

    Attributes:
        state: the pool's state before it.
        running: every other switch that runs.
        recent: every switch that is remembered.
        clusters: all that the pool is in.
        jumps: when a wall clock jumped.
        waited: by cluster, since when a job has been assigned to it and none has started there, according to GitHub.
            Omits clusters without queued jobs.
    """

    intent: Intent
    state: PoolState
    running: Sequence[Intent]
    recent: Sequence[Intent]
    fleet: Fleet
    clusters: frozenset[str]
    troubles: Sequence[InjectedFault]
    jumps: Sequence[float]
    now: float
    waited: Mapping[str, float] = field(default_factory=dict)

    @property
    def policy(self) -> Policy:
        return self.fleet.pools[self.intent.pools[0]].policy

    def closed_by_daemon(self, cluster: str) -> bool:
        """Whether the daemon shed the member's load or failed over from it, in a pool that may overflow."""
        fence, pool = self.state.fence(cluster), self.fleet.pools[self.intent.pools[0]]
        exclusive = self.policy.order is Order.FENCE_FIRST or any(one.gate.variable for one in pool.members)
        own = fence is not None and (fence.kind, fence.by) == (SwitchKind.FAILOVER, "arc-monitor")
        return cluster in self.state.shed or (own and self.policy.overflow is not Overflow.NEVER and not exclusive)

    @property
    def reopens(self) -> bool:
        """Whether it only opens what the daemon has closed."""
        return self.intent.kind.routine and any(map(self.closed_by_daemon, self.intent.target))

    @property
    def before(self) -> list[Intent]:
        """Return the pool's other automatic switches of the last day that change the active cluster."""
        return [
            one
            for one in self.recent
            if one.automatic and one.kind is not SwitchKind.DRILL and not keeps_active(one)
            and {*one.pools} & {*self.intent.pools}
            and one.id != self.intent.id and one.created_at > self.now - DAY
        ]  # fmt: skip

    @property
    def limits(self) -> list[Intent]:
        """Return those of ``before`` that rate-limit this switch; for a failover, only failovers that undo nothing."""
        if self.intent.kind is not SwitchKind.FAILOVER:
            return self.before
        return [one for one in self.before if one.kind is SwitchKind.FAILOVER and not one.undoes]

    @property
    def undone(self) -> Intent | None:
        """Return the pool's newest switch, if it was not a failover and this one reverts it within an hour."""
        others = [
            one
            for one in self.recent
            if {*one.pools} & {*self.intent.pools} and one.id != self.intent.id and one.kind is not SwitchKind.DRILL
            and one.outcome in {Outcome.DONE, Outcome.INCOMPLETE} and not keeps_active(one)
        ]  # fmt: skip
        newest = max(others, key=lambda one: one.created_at, default=None)
        if newest is None or newest.kind is SwitchKind.FAILOVER or self.now - newest.created_at > 3600.0:
            return None
        back = {*newest.target} >= {*self.intent.source} and {*newest.source} >= {*self.intent.target}
        return newest if back else None


def keeps_active(switch: Intent) -> bool:
    """Return whether a switch is routine, or restores the desired gates."""
    return switch.kind.routine or (switch.automatic and switch.kind is SwitchKind.SWITCHOVER)


def judge_beginning(it: SwitchStart) -> None:
    """Raise ``RuleViolation`` if the switch violates a rule."""
    if keeps_active(it.intent):
        _sight(it)
        _target(it)
        (_routine if it.intent.kind.routine else _restore)(it)
        return
    _pace(it)
    _sight(it)
    _same_everywhere(it)
    if it.intent.kind is SwitchKind.FAILOVER:
        _evidence(it)
        _target(it)
        _no_ping_pong(it)
    elif it.intent.kind is SwitchKind.FAILBACK:
        _way_back(it)


def _routine(it: SwitchStart) -> None:
    """An overflow or shedding: allowed by every pool, needed, not flapping, and leaving a member that works."""
    kind, pools = it.intent.kind, [it.fleet.pools[name] for name in it.intent.pools]
    if kind in {SwitchKind.OVERFLOW, SwitchKind.SHED}:
        if not it.reopens:
            _same_everywhere(it)
        for pool in pools:
            exclusive = pool.policy.order is Order.FENCE_FIRST or any(one.gate.variable for one in pool.members)
            if exclusive or pool.policy.overflow is Overflow.NEVER:
                raise RuleViolation("S24", f"{kind} of {pool.name}, which allows none")
        active = {*it.state.open} - {*it.state.overflow}
        troubled = {one.cluster for one in it.troubles if _over(it, one) > it.now - SURELY_SEEN_AFTER}
        if not active & {*troubled, *it.waited} and "" not in troubled:
            raise RuleViolation("S24", f"{kind} although {sorted(active)} is healthy and no job is queued there")
    staying = {*it.state.open} - {*it.intent.source}
    if it.intent.source and all(any(one.lasts(it.now) for one in _of(it.troubles, name)) for name in staying):
        raise RuleViolation("S24", f"{kind} leaves only {sorted(staying)} open, which is down")
    mine = [one for one in it.recent if one.kind.routine and one.automatic and {*one.pools} & {*it.intent.pools}]
    if (count := sum(one.created_at > it.now - 3600.0 for one in mine)) >= ROUTINE_PER_HOUR:
        raise RuleViolation("S24", f"{count} routine switches of one pool within an hour")


def _restore(it: SwitchStart) -> None:
    if not {*it.intent.target} <= {*it.state.open} or {*it.intent.source} & {*it.state.open}:
        raise RuleViolation("S1", f"an automatic switchover changes the desired clusters {it.state.open}")


def _pace(it: SwitchStart) -> None:
    if it.undone is None:
        _own_pace(it)
    others = (one for one in it.running if one.automatic and not one.kind.routine)
    changing = [one for one in others if one.phase in {Phase.OPENING, Phase.SHUTTING}]
    if len(changing) >= it.fleet.pace.max_at_once:
        raise RuleViolation("S14", f"{len(changing)} others change gates already")


def _own_pace(it: SwitchStart) -> None:
    mine = it.limits
    # A failover to a member that has started no job since did not help, so the next one need not wait for it.
    idle = bool(mine) and {*mine[-1].target} >= {*it.intent.source} and mine[-1].outcome is Outcome.INCOMPLETE
    rolled_back = (
        bool(mine) and mine[-1].outcome is Outcome.ROLLED_BACK and not {*mine[-1].target} & {*it.intent.target}
    )
    if mine and not idle and not rolled_back and it.now - mine[-1].created_at < it.policy.cooldown:
        raise RuleViolation("S14", f"{it.now - mine[-1].created_at:.0f}s after {mine[-1].id}")
    if len(mine) >= it.policy.max_switches_per_day:
        raise RuleViolation("S14", f"the automatic switch number {len(mine) + 1} of a day")


def _sight(it: SwitchStart) -> None:
    for trouble in it.troubles:
        if trouble.kind == "status_incident" and it.reopens:
            continue
        if trouble.kind in GITHUB_TROUBLES and trouble.lasts(it.now):
            raise RuleViolation("S10", f"began by itself while GitHub had {trouble.kind}")
    dark = {one.cluster for one in it.troubles if one.kind in BLINDING and one.lasts(it.now)}
    if dark >= it.clusters:
        raise RuleViolation("S10", "began by itself with every region dark")
    if any(it.now - jump < it.fleet.timing.blind_hold for jump in it.jumps):
        raise RuleViolation("S10", "began by itself right after a clock jump")


def _same_everywhere(it: SwitchStart) -> None:
    unhealthy: dict[str, set[str]] = {}
    for one in it.troubles:
        if one.kind in FAILURES - IN_JOBS and one.lasts(it.now):
            unhealthy.setdefault(one.kind, set()).add(one.cluster)
    alike = [kind for kind, clusters in unhealthy.items() if clusters >= it.clusters]
    alike += [one.kind for one in it.troubles if one.kind in EVERYWHERE and one.lasts(it.now)]
    if alike:
        raise RuleViolation("S13", f"began by itself with {alike[0]} everywhere")
    if it.intent.kind is not SwitchKind.FAILOVER:
        return
    for other in it.recent:
        near = (
            other.automatic
            and other.kind is SwitchKind.FAILOVER
            and it.now - other.created_at < it.fleet.pace.region_gap
        )
        if near and other.id != it.intent.id and not {*other.source} & {*it.intent.source}:
            raise RuleViolation("S13", f"left {it.intent.source} though {other.source} was left just before")


def _evidence(it: SwitchStart) -> None:
    """Check that the source had faults, without a gap, for the policy's ``confirm_after``."""
    for cluster in it.intent.source[:1]:  # the other sources fail over because they share the gate
        reached = it.now - it.policy.confirm_after
        for trouble in it.troubles:
            if trouble.kind in FAILURES and trouble.cluster == cluster and trouble.since <= reached:
                reached = max(reached, _over(it, trouble))
        if reached < it.now:
            raise RuleViolation(
                "S11", f"{cluster} was failed over although it had no fault for {it.policy.confirm_after:.0f}s"
            )


def _over(it: SwitchStart, trouble: InjectedFault) -> float:
    """Return until when a fault or its effects affect a cluster."""
    if trouble.until is None:
        return it.now
    lingers = trouble.until + LINGER
    return it.now if it.waited.get(trouble.cluster, it.now) <= lingers else lingers


def _target(it: SwitchStart) -> None:
    for cluster in it.intent.target:
        if cluster in it.state.fenced and not it.closed_by_daemon(cluster):
            raise RuleViolation("S12", f"{cluster} is fenced and became a target")
        for trouble in _of(it.troubles, cluster):
            if trouble.lasts(it.now):
                raise RuleViolation("S12", f"{cluster} has {trouble.kind} and became a target")


def _no_ping_pong(it: SwitchStart) -> None:
    left = [one for one in it.limits if it.now - one.created_at < it.policy.cooldown]
    if left and {*left[-1].source} & {*it.intent.target}:
        raise RuleViolation("S15", f"went back to {left[-1].source} within the cool-down")


def _way_back(it: SwitchStart) -> None:
    fences = {one.intent for one in it.state.fences if one.cluster in it.intent.target}
    for left in (one for one in it.before if one.id in fences):
        for other in it.before:
            back = other.kind is SwitchKind.FAILBACK and {*other.target} & {*left.source} & {*it.intent.target}
            if back and 0.0 < left.created_at - other.created_at <= 3600.0:
                raise RuleViolation("S15", f"went back to {other.target} again, where {other.id} has failed")
    if it.policy.failback is not Failback.AUTO:
        raise RuleViolation("S15", "failed back automatically without being configured to")
    healthy_since = it.now - it.policy.failback_after
    for cluster in it.intent.target:
        for trouble in _of(it.troubles, cluster):
            until = it.now if trouble.until is None else trouble.until
            if until - trouble.since >= SURELY_SEEN_AFTER and until > healthy_since:
                raise RuleViolation("S15", f"went back to {cluster}, which had {trouble.kind} just before")


def _of(troubles: Iterable[InjectedFault], cluster: str) -> Iterable[InjectedFault]:
    """Return a cluster's faults that are visible even when it gets no jobs."""
    return (one for one in troubles if one.kind in (FAILURES | BLINDING) - IN_JOBS and one.cluster == cluster)
