"""Compute a switch: its target, the pools that move with it, and the members that lose or get jobs.

Pools that share a gate move together. Which members lose jobs follows from the gates as they were read, in all clusters
and for all pools, regardless of a pool's desired state.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace

from monitor.assess.checks import hindrance
from monitor.model.fleet import Fleet, GateRef, GateStrategy, Member, Pool
from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.member_name import cluster_of, member_name, pool_of
from monitor.model.service import Service
from monitor.model.switch import Access, GateImage, PoolState
from monitor.model.text import full_stop
from monitor.model.verdict import Assessment, Check, GateState, Health, UnmanagedScaleSet, Verdict

ABLE = frozenset({Health.HEALTHY, Health.DEGRADED})
"""Acceptable health of a member that gets jobs; the readiness checks decide whether it can run them."""

FAILING = frozenset({Service.STALLED, Service.DOWN})

RUNNERS = "runners"
"""The readiness check that does not keep a shed member closed: a slow member always has runners that are starting.

Runners left over from an outage also don't keep a fenced member closed while no job starts elsewhere (scenario W7).
"""

_RECOVERED = 2
"""Fewest readings in a row without a failure after which an open member may be the only open one."""


@dataclass(frozen=True, slots=True)
class Move:
    """A switch before it is stored.

    Attributes:
        pools: every pool that moves, the one that needs the switch first.
        source: clusters to close, first the one that the first pool leaves.
        target: clusters to open, likewise; empty if a failed member of an active/active pool is only closed.
        opens: gates to open; ``shuts`` are gates to close.
        goal: exact states for gates to reach.
        access: the access to open and close the gates for; None for what they serve now.
        back_to: desired states to restore; () if they follow from the clusters.
        granted: the access that the ending overflow began with; access added since to its own gate only is kept.
    """

    pools: tuple[str, ...]
    source: tuple[str, ...]
    target: tuple[str, ...]
    opens: tuple[GateRef, ...]
    shuts: tuple[GateRef, ...]
    goal: tuple[GateImage, ...] = ()
    access: Access | None = None
    back_to: tuple[PoolState, ...] = ()
    granted: Access | None = None

    @property
    def crossed(self) -> tuple[GateRef, ...]:
        """Gates that would have both to open and to close; such a switch is impossible."""
        return tuple(gate for gate in self.opens if gate in self.shuts)

    def arrivals(self, fleet: Fleet) -> tuple[Member, ...]:
        """Return the members of the pools that move whose gates open."""
        return tuple(member for gate in self.opens for member in fleet.sharing(gate) if member.pool in self.pools)

    def leaves(self, pool: Pool) -> frozenset[str]:
        """Return the clusters in which the pool's gates close."""
        return frozenset(member.cluster for member in pool.places if member.gate in self.shuts)

    @property
    def scope(self) -> tuple[str, ...]:
        """The pools that move only because they share a gate."""
        return self.pools[1:]


def candidates(pool: Pool, state: PoolState, source: str) -> tuple[Member, ...]:
    """Return the possible targets of a switch away from ``source``, in order of preference.

    A variable returns to a fenced member by a failback only (see ``variable_return``), which no limit holds back.
    """
    return tuple(
        member
        for member in pool.members
        if member.cluster != source and member.eligible and not state.disabled(pool, member.cluster)
        if not (pool.exclusive and member.cluster in state.fenced)
    )


def choose_target(pool: Pool, state: PoolState, source: str, assessment: Assessment) -> Member | None:
    """Return the most preferred candidate that is ready now; None if there is none.

    During an overflow, a member that is open already comes first, unless its canary job has not started. Otherwise a
    degraded but ready candidate is chosen only if no healthy one is ready.
    """
    ready = [member for member in candidates(pool, state, source) if _can_serve(member, assessment)]
    if state.overflow:
        ready = [member for member in ready if member.cluster in state.open] or ready
        last_job_at, now = assessment.last_job_at, assessment.at
        ready.sort(key=lambda member: bool(state.canary_waits(member.cluster, last_job_at.get(member.name), now)))
    healthy = (member for member in ready if assessment.member(member.name).seen is Health.HEALTHY)
    return next(healthy, ready[0] if ready else None)


def lost_either_way(state: PoolState | None, assessment: Assessment) -> bool:
    """Return whether no active member of a pool starts jobs, so that no other member can do worse (scenario W5)."""
    names = [member_name(state.pool, cluster) for cluster in state.active] if state else []
    return bool(names) and all(assessment.flows.get(name, UNKNOWN_FLOW).service in FAILING for name in names)


def takes_no_jobs(member: str, assessment: Assessment) -> bool:
    """Return whether a member has no listener, so that GitHub assigns it no jobs even while its gate is open."""
    readiness = assessment.readiness.get(member)
    return readiness is not None and any(
        check.passed is False and check.name in {"listener", "registered"} for check in readiness.checks
    )


def objections(member: str, assessment: Assessment, state: PoolState, *, reopens: bool) -> tuple[Check, ...]:
    """Return the readiness checks that keep a member closed.

    With ``reopens``, only those that show it to be broken count. A cluster that can't be read may still run jobs, and
    if it is down, it has no listener to accept any.
    """
    shed = cluster_of(member) in state.shed
    ignored = {RUNNERS} if shed or (reopens and lost_either_way(state, assessment)) else set()
    failing = (check for check in assessment.readiness[member].failing if check.name not in ignored)
    return tuple(check for check in failing if not reopens or (check.passed is False and check.name != "api"))


def last_resort(pool: Pool, source: str, assessment: Assessment) -> Member | None:
    """Return the pool's GitHub-hosted runners if they can take the jobs; None otherwise, or if it runs there already.

    They are used only while ``choose_target`` finds no member.
    """
    found = pool.last_resort
    return found if found and source != found.cluster and _can_serve(found, assessment) else None


def survivors(pool: Pool, state: PoolState, source: str, assessment: Assessment) -> tuple[Member, ...]:
    """Return the other open and healthy members of an active/active pool that can take more jobs."""
    return tuple(member for member in _other_healthy(pool, state, source, assessment) if not doubt(member, assessment))


def doubts(pool: Pool, state: PoolState, source: str, assessment: Assessment) -> tuple[str, ...]:
    """Return why other open members that look healthy can't take more jobs, one sentence each."""
    beside = _other_healthy(pool, state, source, assessment)
    reasons = ((member.cluster, doubt(member, assessment)) for member in beside)
    return tuple(f"{cluster} can't take more jobs: {full_stop(why)}" for cluster, why in reasons if why)


def doubt(member: Member, assessment: Assessment) -> str:
    """Return why an open member should not get more jobs; empty if it may. This reacts faster than the verdict."""
    troubled = assessment.member(member.name).seen is Health.DEGRADED
    check = hindrance(assessment.readiness.get(member.name), steady=troubled)
    return check.text if check else ""


def _other_healthy(pool: Pool, state: PoolState, source: str, assessment: Assessment) -> tuple[Member, ...]:
    return tuple(
        member
        for member in pool.members
        if member.cluster != source
        and member.cluster in state.open
        and assessment.gates.get(member.name) is GateState.OPEN
        and _looks_healthy(assessment.member(member.name))
    )


def _looks_healthy(verdict: Verdict) -> bool:
    """Return whether a member shows no failure; after one, a single reading without it is not enough."""
    return verdict.seen in ABLE and (verdict.health is not Health.FAILED or verdict.readings >= _RECOVERED)


def plan_move(
    fleet: Fleet,
    states: Mapping[str, PoolState],
    pool: Pool,
    source: str,
    target: str,
    assessment: Assessment | None = None,
) -> Move:
    """Return everything that moves when ``pool`` leaves ``source`` for ``target`` (empty: it only leaves).

    Members behind one gate move together, in whatever cluster they are. So pools that are served behind a gate that
    closes, or would get access through one that opens, belong to the same switch, and so do those behind their gates.
    With an assessment, a pool that would be left without an open gate moves to a ready member with a gate of its own.
    """
    shut = {pool.member(source).gate}
    opened = {pool.member(target).gate} if target else set()
    moving = [pool]
    while True:
        # A pool that only shares a gate reverses neither of the two, and leaves the source only for the target.
        opens = tuple(sorted(opened | _gates(moving[1:], target) - shut)) if target else ()
        shuts = tuple(sorted(shut | _gates(moving[1:], source) - opened)) if target else tuple(shut)
        joined = {one.name for one in moving}
        beside = {member.pool for gate in (*opens, *shuts) for member in fleet.sharing(gate)} - joined
        found = [
            other
            for other in (fleet.pools.values() if beside else ())
            if other.name in beside and _affected(other, states.get(other.name), opens, shuts)
        ]
        moving += found
        own = set[GateRef]()
        if target and assessment and not found:
            own = _own_targets(fleet, states, moving[1:], source, (opens, shuts), assessment)
            opened |= own
        if not found and not own:
            break
    left = {one.cluster for other in moving[1:] for one in _leaving(other, states.get(other.name), shuts)}
    entered = {one.cluster for other in moving[1:] for one in _entering(other, states.get(other.name), opens)}
    return Move(
        pools=tuple(one.name for one in moving),
        source=(source, *sorted(left - {source})),
        target=(target, *sorted(entered - {target})) if target else (),
        opens=opens,
        shuts=shuts,
    )


def _own_targets(
    fleet: Fleet,
    states: Mapping[str, PoolState],
    pools: list[Pool],
    source: str,
    moved: tuple[tuple[GateRef, ...], tuple[GateRef, ...]],
    assessment: Assessment,
) -> set[GateRef]:
    """Return the gates of ready members for pools that would be left without an open gate.

    Only gates with no other pool behind them count, as opening one must not change other pools.
    """
    opens, shuts = moved
    found = set[GateRef]()
    for pool in pools:
        state = states.get(pool.name)
        kept = {member.cluster for member in pool.members if member.gate in opens}
        kept |= {*state.open} - {one.cluster for one in _leaving(pool, state, shuts)} if state else set()
        if state is None or kept:
            continue
        free = tuple(
            one
            for one in pool.members
            if one.gate not in shuts and all(other.pool == pool.name for other in fleet.shut_by(one.gate))
        )
        target = choose_target(replace(pool, members=free), state, source, assessment)
        if target is not None:
            found.add(target.gate)
    return found


def _can_serve(member: Member, assessment: Assessment) -> bool:
    readiness = assessment.readiness.get(member.name)
    verdict = assessment.member(member.name)
    # A failure is remembered for ``clear_after``. But an open member that starts jobs again has shown that it works.
    started_a_job = (assessment.last_job_at.get(member.name) or 0.0) > verdict.seen_since
    recovered = verdict.health in ABLE or (started_a_job and assessment.gates.get(member.name) is GateState.OPEN)
    return readiness is not None and readiness.ready and recovered and verdict.seen in ABLE


def _affected(pool: Pool, state: PoolState | None, opens: tuple[GateRef, ...], shuts: tuple[GateRef, ...]) -> bool:
    """Return whether the pool's open clusters change with these gates."""
    return bool(_leaving(pool, state, shuts) or _entering(pool, state, opens))


def _leaving(pool: Pool, state: PoolState | None, shuts: tuple[GateRef, ...]) -> list[Member]:
    opened = (*state.open, *state.shed) if state else ()
    return [member for member in pool.places if member.gate in shuts and member.cluster in opened]


def _entering(pool: Pool, state: PoolState | None, opens: tuple[GateRef, ...]) -> list[Member]:
    opened = state.open if state else ()
    return [member for member in pool.places if member.gate in opens and member.cluster not in opened]


def _gates(pools: list[Pool], cluster: str) -> set[GateRef]:
    """Return the gates of these pools in a cluster."""
    return {member.gate for pool in pools for member in pool.places if member.cluster == cluster}


@dataclass(frozen=True, slots=True)
class Effect:
    """The members that a change of gates concerns, by name.

    Attributes:
        loses: they get no new jobs afterwards.
        gets: they get jobs, and did not before.
        cut_off: those of ``loses`` whose pool has no other gate that serves it afterwards.
        healthy: those of ``cut_off`` that are not failing now.
        unmanaged: unmanaged scale sets that get no more jobs, each with its cluster.
    """

    loses: tuple[str, ...] = ()
    gets: tuple[str, ...] = ()
    cut_off: tuple[str, ...] = ()
    healthy: tuple[str, ...] = ()
    unmanaged: tuple[str, ...] = ()

    def without(self, pools: Iterable[str]) -> "Effect":
        """Return the effect on all other pools."""
        own = frozenset(pools)

        def others(names: tuple[str, ...]) -> tuple[str, ...]:
            return tuple(name for name in names if pool_of(name) not in own)

        return Effect(others(self.loses), others(self.gets), others(self.cut_off), others(self.healthy), self.unmanaged)


def effect_of(fleet: Fleet, wanted: Move, assessment: Assessment) -> Effect:
    """Return the effect of a switch on the members of all pools."""
    return effect(fleet, wanted.opens, wanted.shuts, assessment, wanted.source[0] if wanted.source else "")


def effect(
    fleet: Fleet, opens: Collection[GateRef], shuts: Collection[GateRef], assessment: Assessment, leaving: str = ""
) -> Effect:
    """Return which members stop and start getting jobs when these gates open and close.

    A gate that could not be read counts as open: its members may be serving. A pool that only gets a member in the
    cluster ``leaving`` is cut off, too.
    """
    opened = frozenset(opens)
    gates = assessment.gates
    closing = {member.name: member for gate in shuts for member in fleet.shut_by(gate)}
    arriving = {member.name: member for gate in sorted(opened) for member in fleet.sharing(gate)}
    for member in arriving.values():
        # Writing a variable for one member takes it from the others.
        rivals = (one for one in fleet.pools[member.pool].places if one.gate.rivals(member.gate))
        closing |= {one.name: one for one in rivals}
    loses = [
        member
        for name, member in closing.items()
        if name not in arriving and gates.get(name) is not GateState.SHUT and name not in assessment.gone
    ]
    after = frozenset(name for name, member in arriving.items() if member.cluster != leaving)
    left = frozenset(closing) - frozenset(arriving)
    cut_off = [member for member in loses if not _kept(fleet, member, after, left, assessment)]
    return Effect(
        loses=tuple(member.name for member in loses),
        gets=tuple(name for name in arriving if gates.get(name) is not GateState.OPEN),
        cut_off=tuple(member.name for member in cut_off),
        healthy=tuple(one.name for one in cut_off if assessment.member(one.name).seen is not Health.FAILED),
        unmanaged=_unmanaged(opened, shuts, assessment),
    )


def _unmanaged(opens: Iterable[GateRef], shuts: Iterable[GateRef], assessment: Assessment) -> tuple[str, ...]:
    """Return the unmanaged scale sets that lose their jobs.

    A scale set is left out if a healthy one with the same name, behind a gate that opens, takes over its jobs.
    """

    def behind(gates: Iterable[GateRef]) -> list[UnmanagedScaleSet]:
        groups = [gate for gate in gates if gate.strategy is GateStrategy.RUNNER_GROUP_ACCESS]
        return [
            one for gate in groups for one in assessment.unmanaged.get((gate.connection, gate.group.casefold()), ())
        ]

    instead = {one.name.casefold() for one in behind(opens) if one.healthy}
    return tuple(str(one) for one in behind(shuts) if one.healthy and one.name.casefold() not in instead)


def _kept(fleet: Fleet, member: Member, arriving: frozenset[str], left: frozenset[str], assessment: Assessment) -> bool:
    """Return whether another member that is not failing gets the jobs."""
    return any(
        one.name in arriving
        or (
            one.name not in left
            and assessment.gates.get(one.name) is GateState.OPEN
            and Health.FAILED not in {assessment.member(one.name).seen, assessment.member(one.name).health}
        )
        for one in fleet.pools[member.pool].places
    )
