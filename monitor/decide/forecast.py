"""Predict switches that can't happen: a pool's mode allows them, but its configuration rules them out.

For each cluster, the decision is computed as if that cluster were down and everything else ready.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from monitor.assess.rules.clusters import REGION_DARK
from monitor.decide.decide import decide
from monitor.decide.situation import Situation, observed
from monitor.decide.wording import agreeing
from monitor.model.fleet import Fleet, Mode, Pace, Pool, Serve
from monitor.model.member_name import pool_of
from monitor.model.service import Relief
from monitor.model.signal import Path
from monitor.model.switch import PoolState
from monitor.model.text import listed
from monitor.model.verdict import (
    OBSERVER,
    Assessment,
    BlockCode,
    Check,
    Decision,
    DecisionKind,
    Evidence,
    Finding,
    GateState,
    Health,
    Reaction,
    Readiness,
    Severity,
    Subject,
    SubjectKind,
    UnmanagedScaleSet,
    Verdict,
)

UnmanagedByGroup = Mapping[tuple[str, str], Sequence[UnmanagedScaleSet]]

_PROMISED = {Mode.PROPOSE: DecisionKind.PROPOSE, Mode.AUTO: DecisionKind.SWITCH}


ALIKE = 3
"""How many pools with equal gates, policy and clusters are evaluated; the others share the result."""


@dataclass(frozen=True, slots=True)
class Shortfall:
    """Reason why a pool would not switch as its mode allows.

    Attributes:
        cluster: the one whose failure would not lead to a switch.
        asks: whether the switch would be proposed, although the mode is auto.
        why: the reason, as ``decide`` returns it.
        remedy: what to change; empty if the reason already includes it.
    """

    pool: str
    cluster: str
    asks: bool
    why: str
    remedy: str = ""

    @property
    def sentence(self) -> str:
        """Return what would happen, and why."""
        does = "will only fail over after approval" if self.asks else "won't fail over"
        return f"If {self.cluster} fails, {self.pool} {does}. {self.why}"

    def __str__(self) -> str:
        return " ".join(filter(None, (self.sentence, self.remedy)))


@dataclass(frozen=True, slots=True)
class PoolGroup:
    """Pools that switch together, because they share runner groups.

    Attributes:
        lacks: what must change before they can switch, if all are in mode observe; otherwise see ``obstacles``.
    """

    pools: tuple[str, ...]
    lacks: tuple[str, ...]

    def __str__(self) -> str:
        together = f"{listed(self.pools)} share runner groups, so they fail over together."
        return " ".join((together, "They can't fail over yet.", *self.lacks)) if self.lacks else together


def groups(fleet: Fleet, unmanaged: UnmanagedByGroup | None = None) -> tuple[PoolGroup, ...]:
    """Return the groups of two or more pools of which one has a standby."""
    found = []
    for pools in connected(fleet):
        if len(pools) < 2 or all(len(pool.members) < 2 for pool in pools.values()):
            continue
        lacks: list[str] = []
        if _watched(pools):
            asking = {name: replace(one, policy=replace(one.policy, mode=Mode.PROPOSE)) for name, one in pools.items()}
            barred = obstacles(replace(fleet, pools=asking), unmanaged=unmanaged).values()
            lacks = [one.remedy or one.sentence for one in barred if len(pools[one.pool].members) > 1]
        found.append(PoolGroup(tuple(name for name in fleet.pools if name in pools), tuple(dict.fromkeys(lacks))))
    return tuple(found)


def obstacles(
    fleet: Fleet, states: Mapping[str, PoolState] | None = None, unmanaged: UnmanagedByGroup | None = None
) -> Mapping[str, Shortfall]:
    """Return the first obstacle of each pool in mode propose or auto that has one.

    Args:
        fleet: the monitored fleet.
        states: where each pool is open; None to assume its preferred clusters.
        unmanaged: as in ``Assessment``.
    """
    states = _preferred(fleet) if states is None else states
    found: dict[str, Shortfall] = {}
    for pools in connected(fleet):
        if not _watched(pools):
            found |= _decided(fleet, pools, _opened(pools, states), unmanaged or {})
    return {name: found[name] for name in fleet.pools if name in found}


def _watched(pools: Mapping[str, Pool]) -> bool:
    return all(pool.policy.mode is Mode.OBSERVE for pool in pools.values())


def _opened(pools: Mapping[str, Pool], states: Mapping[str, PoolState]) -> dict[str, tuple[str, ...]]:
    """Return the open clusters of each pool; all for an active/active pool, which closes them only temporarily."""
    return {
        name: tuple(member.cluster for member in pool.members) if pool.policy.serve is Serve.ALL else states[name].open
        for name, pool in pools.items()
        if name in states
    }


def _decided(
    fleet: Fleet, pools: Mapping[str, Pool], opened: Mapping[str, tuple[str, ...]], unmanaged: UnmanagedByGroup
) -> dict[str, Shortfall]:
    """Return the obstacles of pools that share runner groups, deciding for each cluster as if it were down."""
    alike: dict[object, list[str]] = {}
    for name, pool in pools.items():
        same = tuple((member.gate, member.eligible) for member in pool.places)
        alike.setdefault((same, pool.policy, opened.get(name)), []).append(name)
    chosen = {name: pools[name] for names in alike.values() for name in names[:ALIKE]}
    part = replace(fleet, pools=chosen, pace=Pace(max_at_once=len(chosen) + 1))
    now = {name: PoolState(name, 0, opened[name]) for name in chosen if name in opened}
    found: dict[str, Shortfall] = {}
    for cluster in dict.fromkeys(cluster for state in now.values() for cluster in state.open):
        down = _without(part, now, unmanaged, cluster)
        for name, decision in decide(part, down, Situation(now), 0.0, assumed=chosen).items():
            promised = _PROMISED.get(chosen[name].policy.mode, DecisionKind.NONE)
            if name not in found and decision.wanted and decision.kind < promised:
                found[name] = _obstacle(part, decision)
    return {
        name: replace(found[names[0]], pool=name) for names in alike.values() if names[0] in found for name in names
    }


def _preferred(fleet: Fleet) -> Mapping[str, PoolState]:
    """Return the state in which each pool runs in its preferred cluster, and wherever it shares an open gate."""
    opened = {
        member.gate
        for pool in fleet.pools.values()
        for member in (pool.members if pool.policy.serve is Serve.ALL else pool.members[:1])
    }
    gates = {member.name: GateState.OPEN if member.gate in opened else GateState.SHUT for member in fleet.members}
    return {name: observed(pool, gates) for name, pool in fleet.pools.items()}


def connected(fleet: Fleet) -> Iterator[dict[str, Pool]]:
    """Yield the pools in groups that share runner groups, so that a large fleet is not evaluated as a whole."""
    left = dict(fleet.pools)
    while left:
        found, due = dict[str, Pool](), [next(iter(left))]
        while due:
            if (pool := left.pop(due.pop(), None)) is not None:
                found[pool.name] = pool
                due += [one.pool for member in pool.members for one in fleet.in_group(member.gate)]
        yield found


def _without(fleet: Fleet, states: Mapping[str, PoolState], unmanaged: UnmanagedByGroup, cluster: str) -> Assessment:
    """Return an assessment in which one cluster is down and everything else is healthy and ready."""
    opened = {one.gate for one in fleet.places if one.pool in states and one.cluster in states[one.pool].open}
    healthy = (OBSERVER, *(Subject(SubjectKind.GITHUB, name) for name in fleet.connections))
    verdicts = {subject: _verdict(subject, Health.HEALTHY) for subject in healthy}
    for member in fleet.places:
        subject = Subject(SubjectKind.MEMBER, member.name)
        verdicts[subject] = _verdict(subject, Health.FAILED if member.cluster == cluster else Health.HEALTHY)
    return Assessment(
        at=0.0,
        verdicts=verdicts,
        gates={member.name: GateState.OPEN if member.gate in opened else GateState.SHUT for member in fleet.places},
        readiness={
            member.name: Readiness(member.name, (Check("assumed", True, "assumed", None),)) for member in fleet.places
        },
        relief={member.name: Relief(failover=True) for member in fleet.places if member.cluster == cluster},
        unmanaged={
            group: tuple(one._replace(healthy=one.cluster != cluster) for one in found)
            for group, found in unmanaged.items()
        },
    )


def _verdict(subject: Subject, health: Health) -> Verdict:
    """Return a verdict that has lasted for long enough; a failed one from two sources, with user impact."""
    if health is Health.HEALTHY:
        return Verdict(subject, health, 0.0, health, 0.0, 1)
    paths = (Path.KUBERNETES, Path.GITHUB)
    down = Finding(
        code=REGION_DARK.code,
        subject=subject,
        health=health,
        reaction=Reaction.SWITCH_CLUSTER,
        severity=Severity.PAGE,
        sentence="assumed to be down",
        evidence=tuple(Evidence(0.0, path, "assumed to be down") for path in paths),
        would_change="",
        impact=True,
    )
    return Verdict(subject, health, 0.0, health, 0.0, 1, (down,))


def _obstacle(fleet: Fleet, decision: Decision) -> Shortfall:
    pool, cluster, asks = decision.pool, decision.source[0], decision.kind is DecisionKind.PROPOSE
    if decision.blocks:
        why = " ".join(block.sentence for block in decision.blocks)
        return Shortfall(pool, cluster, asks, why, change(fleet, decision))
    others = [name for name in decision.scope if fleet.pools[name].policy.mode is Mode.PROPOSE]
    why = f"{agreeing(others, 'is', 'are')} in propose mode and would move too."
    return Shortfall(pool, cluster, asks, why, f"Set mode: auto for {listed(others)} as well.")


def change(fleet: Fleet, decision: Decision) -> str:
    """Return what lets the pool leave the cluster without taking jobs from other scale sets."""
    if decision.blocks[0].code is not BlockCode.SHARED_GATE or not decision.cut_off:
        return ""
    names = [pool_of(name) for name in decision.cut_off if pool_of(name)]
    where = fleet.pools[decision.pool].member(decision.target[0]).gate if decision.target else None
    if names and where is not None:
        return (
            f"Add a scale set for {listed(names)} in {decision.target[0]} behind {where}, or use a separate"
            " runner group."
        )
    return "Move the affected scale sets to their own runner group, or add them to a pool."
