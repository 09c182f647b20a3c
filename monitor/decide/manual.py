"""Switches requested by an operator, their checks, and the one to request while jobs wait.

Evidence, hysteresis and cool-down do not apply to an operator. The order of steps, a ready target and the limit of one
switch at a time still do. A forced failover to a named target skips the readiness checks too, and reports what it
overrides.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial

from monitor.assess.checks import FENCE, fit
from monitor.decide import wording
from monitor.decide.moves import Move, candidates, choose_target, effect_of, last_resort, plan_move
from monitor.decide.restore import closed_by_others, restoring
from monitor.decide.situation import Situation
from monitor.model.errors import Refused
from monitor.model.fleet import Fleet, GateRef, Member, Mode, Pool
from monitor.model.member_name import member_name
from monitor.model.switch import PoolState, SwitchKind
from monitor.model.text import full_stop, inline, is_command, listed, quoted
from monitor.model.verdict import Assessment, BlockCode, Check, Decision, GateState, Health, Reaction

NOT_NAMED = "unknown-target"


def members_named(fleet: Fleet, name: str) -> tuple[Member, ...]:
    """Return the members that a name means: a member (``pool@cluster``), or all of a pool, a cluster or a region.

    Raises:
        Refused: ``unknown-target`` if the configuration has no such name.
    """
    if not fleet.pools:
        raise Refused(NOT_NAMED, unknown_pool(fleet, name))
    if name in fleet.pools:
        return fleet.pools[name].members
    if name in fleet.clusters:
        if not (members := fleet.members_of(name)):
            raise Refused(NOT_NAMED, f"No configured pool has a scale set in {name}.")
        return members
    clusters = {name, *(cluster.name for cluster in fleet.clusters.values() if cluster.region == name)}
    found = tuple(place for place in fleet.places if place.cluster in clusters or place.name == name)
    if not found:
        raise Refused(NOT_NAMED, f"{name!r} is not a configured pool, cluster, region or scale set (pool@cluster).")
    return found


def unknown_pool(fleet: Fleet, name: str) -> str:
    """Return why a command can't act for a name that is not among the configured pools."""
    if fleet.pools:
        return f"Pool {name!r} is not in the configuration. Configured pools: {', '.join(fleet.pools)}."
    return (
        "The configuration lists no pools, so the daemon only monitors. To set up failover, run"
        " arc-monitor setup --all-contexts"
    )


def state_of(situation: Situation, pool: str) -> PoolState:
    """Return the desired state of a pool.

    Raises:
        Refused: ``not-adopted`` if there is none yet.
    """
    state = situation.pools.get(pool)
    if state is None:
        raise Refused("not-adopted", wording.not_adopted(pool))
    return state


def refuse_stopped(situation: Situation) -> None:
    """Refuse while the kill switch is on or the store can't be written."""
    if situation.stopped:
        raise Refused(BlockCode.KILL_SWITCH, wording.kill_switch_on(situation.stopped))
    if not situation.store_writable:
        raise Refused(BlockCode.STORE_UNWRITABLE, wording.store_unwritable(situation.store_reason))


def refuse_running(pools: Iterable[str], situation: Situation) -> None:
    """Refuse if a switch of one of the pools is running."""
    for name in pools:
        intent = situation.running(name)
        if intent is not None:
            raise Refused(BlockCode.SWITCH_RUNNING, wording.still_running(intent, name))


def refuse_impossible(wanted: Move) -> None:
    """Refuse a move that can't be carried out."""
    if wanted.crossed:
        raise Refused(
            BlockCode.SHARED_GATE,
            f"This switch would have to both open and close {wanted.crossed[0]}. Use separate gates.",
        )


def refuse_unread(
    fleet: Fleet, gates: Iterable[GateRef], assessment: Assessment, gone: Collection[str] = frozenset()
) -> None:
    """Refuse if one of the gates can't be read; those of the members in ``gone`` need not be."""
    wanted = {*gates}
    for member in fleet.members:
        if (
            member.gate in wanted
            and member.name not in gone
            and assessment.gates.get(member.name, GateState.UNKNOWN) is GateState.UNKNOWN
        ):
            raise Refused(BlockCode.GATE_UNKNOWN, wording.gate_unreadable(member.gate))


def last_gates(fleet: Fleet, wanted: Move, situation: Situation, assessment: Assessment) -> dict[str, str]:
    """Return the pools whose last open gate a switch would close without opening another one, with a sentence each."""
    found: dict[str, str] = {}
    for name in wanted.pools:
        leaving = wanted.leaves(fleet.pools[name]) & {*state_of(situation, name).open}
        others = [
            member
            for member in fleet.pools[name].places
            if member.cluster in state_of(situation, name).open
            and member.cluster not in leaving
            and assessment.gates.get(member.name) is GateState.OPEN
            and assessment.member(member.name).seen is not Health.FAILED
        ]
        if leaving and not others:
            found[name] = f"{name} has no healthy, open cluster other than {listed(sorted(leaving))}."
    return found


def refuse_last_gate(fleet: Fleet, wanted: Move, situation: Situation, assessment: Assessment) -> None:
    """Refuse to close the last open gate of a pool."""
    for name, sentence in last_gates(fleet, wanted, situation, assessment).items():
        hint = f"Switch over first: arc-monitor switchover {name} --to CLUSTER"
        raise Refused(BlockCode.LAST_OPEN_GATE, f"{sentence} {hint}")


def losses(fleet: Fleet, wanted: Move, assessment: Assessment) -> dict[str, str]:
    """Return the members of other pools that a switch leaves without an open gate, with a sentence each."""
    gates = ", ".join(map(str, wanted.shuts))
    effect = effect_of(fleet, wanted, assessment).without(wanted.pools[:1])
    closing = f"Closing {gates} would cut off"
    found = {
        name: f"{closing} {name}, which {'is healthy and ' if name in effect.healthy else ''}has no usable standby."
        for name in effect.cut_off
    }
    return found | {name: f"{closing} the unmanaged scale set {name}." for name in effect.unmanaged}


def unready(members: Iterable[str], assessment: Assessment) -> tuple[tuple[str, Check], ...]:
    """Return the failed or unknown readiness checks of these members, except for the fence."""
    return tuple(
        (name, check)
        for name in members
        if name in assessment.readiness
        for check in assessment.readiness[name].failing
        if check.name != FENCE
    )


def planned(
    fleet: Fleet,
    pool: Pool,
    target: str,
    assessment: Assessment,
    situation: Situation,
    *,
    source: str = "",
    force: bool = False,
) -> Move:
    """Return the move of ``pool`` to ``target`` that an operator requests.

    Args:
        fleet: all pools and clusters.
        pool: the pool to move.
        target: cluster or region to open.
        assessment: the newest one.
        situation: the stored state.
        source: cluster to close; needed only if several are open.
        force: skip the readiness checks of the target.

    Raises:
        Refused: with the block's code and one sentence.
    """
    refuse_running((pool.name,), situation)
    state = state_of(situation, pool.name)
    goal = _target(fleet, pool, state, target, source, assessment)
    wanted = _restoring(fleet, pool, goal, assessment, situation) or plan_move(
        fleet, situation.pools, pool, _source(pool, state, goal, source), goal, assessment
    )
    refuse_impossible(wanted)
    refuse_running(wanted.pools, situation)
    refuse_unread(fleet, wanted.opens, assessment)
    refuse_unread(fleet, wanted.shuts, assessment, assessment.gone)
    refuse_stopped(situation)
    if not force:
        _refuse_unready(fleet, wanted, assessment)
    return wanted


def forced(
    fleet: Fleet, pool: Pool, target: str, assessment: Assessment, situation: Situation, *, source: str = ""
) -> Move:
    """Return the move of a forced failover of ``pool``; see ``overruled`` for the skipped checks.

    Args:
        fleet: all pools and clusters.
        pool: the pool to move.
        target: cluster or region to open; empty chooses a ready one, as the automation does.
        assessment: the newest one.
        situation: the stored state.
        source: cluster to close; needed only if several are open.

    Raises:
        Refused: with the block's code and one sentence.
    """
    refuse_running((pool.name,), situation)
    state = state_of(situation, pool.name)
    goal = _target(fleet, pool, state, target, source, assessment) if target else ""
    if (goal or source not in state.open) and (restore := _restoring(fleet, pool, goal, assessment, situation)):
        refuse_running(restore.pools, situation)
        refuse_stopped(situation)
        return restore
    if goal:
        leaving = _source(pool, state, goal, source)
    else:
        leaving = _source(pool, state, "", source)
        chosen = choose_target(pool, state, leaving, assessment) or last_resort(pool, leaving, assessment)
        if chosen is None:
            raise Refused(BlockCode.NO_READY_TARGET, _none_ready(pool, state, leaving, assessment))
        goal = chosen.cluster
    wanted = plan_move(fleet, situation.pools, pool, leaving, goal, assessment)
    refuse_impossible(wanted)
    refuse_running(wanted.pools, situation)
    refuse_stopped(situation)
    return wanted


def overruled(fleet: Fleet, wanted: Move, assessment: Assessment, situation: Situation, now: float) -> tuple[str, ...]:
    """Return the objections that a forced failover overrides, one sentence each."""
    found: list[str] = []
    pool = fleet.pools[wanted.pools[0]]
    for cluster in wanted.source[:1]:
        verdict = assessment.member(member_name(pool.name, cluster))
        if verdict.health is not Health.FAILED:
            found.append(wording.health_of(member_name(pool.name, cluster), verdict.health))
    github = assessment.github(pool.connection)
    if github.seen is not Health.HEALTHY:
        found.append(wording.health_of("GitHub", github.seen))
    if assessment.observer.seen is Health.BLIND:
        found.append(wording.UNRELIABLE_DATA)
    arriving = [member.name for member in wanted.arrivals(fleet)]
    found += [_readiness_sentence(name, check) for name, check in unready(arriving, assessment)]
    for cluster in wanted.target:
        fences = [state.fence(cluster) for state in situation.pools.values() if state.pool in wanted.pools]
        found += [
            wording.with_reason(wording.disabled(cluster, fence), fence.reason) for fence in fences if fence is not None
        ]
    pause = situation.pause(pool.name, now)
    if pause is not None:
        found.append(wording.paused_by(pause))
    if pool.policy.mode is not Mode.AUTO:
        found.append(f"{pool.name} is in {pool.policy.mode} mode.")
    healthy = [
        name
        for name in wanted.scope
        for cluster in wanted.leaves(fleet.pools[name]) & {*state_of(situation, name).open}
        if assessment.member(member_name(name, cluster)).seen is Health.HEALTHY
    ]
    if healthy:
        found.append(f"{wording.agreeing(healthy, 'is', 'are')} healthy but will move too (shared gate).")
    return tuple(dict.fromkeys(found))


def _restoring(fleet: Fleet, pool: Pool, goal: str, assessment: Assessment, situation: Situation) -> Move | None:
    """Return the move that restores the desired gates, if that is what a request for ``goal`` means; else None.

    That is the case if ``goal`` is active but closed at GitHub, or is the only active cluster while others are open
    too. Without a goal, every active member must be closed.
    """
    state = state_of(situation, pool.name)
    closed = {member.cluster for member in closed_by_others(fleet, pool, state, assessment)}
    meant = goal in closed or state.open == (goal,) if goal else bool(closed) and closed >= {*state.open}
    return restoring(fleet, pool, assessment, situation) if meant and not state.shed else None


def _target(fleet: Fleet, pool: Pool, state: PoolState, target: str, source: str, assessment: Assessment) -> str:
    """Return the target cluster; for a region, the most preferred one that is ready."""
    named = [member for member in pool.places if member.cluster == target]
    there = named or [m for m in pool.members if fleet.clusters[m.cluster].region == target and m.cluster != source]
    if not there:
        clusters = ", ".join(member.cluster for member in pool.places)
        raise Refused("unknown-target", f"{pool.name} has no scale set in {target!r}. Choose one of: {clusters}.")
    shut = [member for member in there if member.cluster not in state.active] or there
    ready = [m for m in shut if (found := assessment.readiness.get(m.name)) is not None and fit(found)]
    return (ready or shut)[0].cluster


def _source(pool: Pool, state: PoolState, target: str, source: str) -> str:
    if source and source not in (*state.open, *state.shed):
        raise Refused("not-open", f"{pool.name} is not open in {source}.")
    if source and source == target:
        raise Refused("nothing-to-do", f"The source and the target are both {source}. Specify two different clusters.")
    leaving = [source] if source else [cluster for cluster in state.active if cluster != target] or [*state.overflow]
    if not leaving:
        where = f"already open in {listed(state.open)}" if state.open else "not open in any cluster"
        raise Refused("nothing-to-do", f"{pool.name} is {where}.")
    if len(leaving) > 1:
        raise Refused(
            "source-needed", f"{pool.name} is open in {listed(leaving)}. Use --from to choose which to close."
        )
    return leaving[0]


def _refuse_unready(fleet: Fleet, wanted: Move, assessment: Assessment) -> None:
    arriving = [member.name for member in wanted.arrivals(fleet)]
    for name, check in unready(arriving, assessment):
        raise Refused(BlockCode.NO_READY_TARGET, _readiness_sentence(name, check))
    # A member whose gate is restored counts as failed because that gate is closed.
    for member in () if wanted.back_to else arriving:
        if member in assessment.readiness and assessment.member(member).seen in {Health.FAILED, Health.BLIND}:
            raise Refused(BlockCode.NO_READY_TARGET, wording.health_of(member, assessment.member(member).seen))


def _readiness_sentence(name: str, check: Check) -> str:
    if check.passed is False:
        return wording.not_ready(name, check.text)
    return f"Can't confirm that {name} is ready: {full_stop(check.text)}"


def _none_ready(pool: Pool, state: PoolState, source: str, assessment: Assessment) -> str:
    reasons = []
    for member in candidates(pool, state, source):
        seen = assessment.member(member.name).seen
        if failing := unready((member.name,), assessment):
            reasons.append(_readiness_sentence(member.cluster, failing[0][1]))
        elif seen in {Health.FAILED, Health.BLIND}:
            reasons.append(wording.health_of(member.cluster, seen))
        else:
            reasons.append(f"{member.cluster} is not ready yet.")
    why = " ".join(reasons) or "All other clusters are disabled or not eligible."
    return f"No standby is ready. {why} To fail over anyway, choose a cluster with --to."


_OVERRULED = frozenset(
    {
        BlockCode.MODE_OBSERVE,
        BlockCode.PAUSED,
        BlockCode.COOL_DOWN,
        BlockCode.BUDGET_SPENT,
        BlockCode.DENIED,
        BlockCode.ASK_FIRST,
        BlockCode.SHARED_GATE,
        BlockCode.OTHER_REGION,
        BlockCode.MANY_AT_ONCE,
        BlockCode.NO_READY_TARGET,
        BlockCode.LAST_OPEN_GATE,
        BlockCode.TARGET_UNTESTED,
    }
)
"""Blocks that do not apply to an operator. Readiness is checked again, because a target may merely be fenced."""


@dataclass(frozen=True, slots=True)
class ManualSwitch:
    """A request that would be accepted now, and lets a pool's jobs run.

    Attributes:
        command: what an operator types, without ``arc-monitor``.
        there: the clusters that get the jobs.
        drained: a description of the fences that an operator has set there; empty if there are none.
    """

    command: str
    there: tuple[str, ...]
    drained: str = ""


def manual_switch(
    fleet: Fleet, decision: Decision, assessment: Assessment, situation: Situation
) -> ManualSwitch | None:
    """Return the first command that moves a pool's jobs away from a failed cluster, validated like a real request."""
    pool, state = fleet.pools[decision.pool], state_of(situation, decision.pool)
    for command, plan in _requests(fleet, pool, decision.source[0], assessment, situation):
        try:
            wanted = plan()
            _refuse_unready(fleet, wanted, assessment)
        except Refused:
            continue
        if pool.last_resort and pool.last_resort.gate in wanted.opens:
            return ManualSwitch(command, (pool.last_resort.cluster,))
        if pool.name in wanted.pools and not losses(fleet, wanted, assessment):
            there = tuple(member.cluster for member in pool.members if member.gate in wanted.opens)
            drains = [fence for fence in state.fences if fence.cluster in there and fence.kind is SwitchKind.DRAIN]
            drained = "".join(f"{one.cluster} was drained by {one.by} ({one.reason})" for one in drains)
            return ManualSwitch(command, there, inline(drained))
    return None


def with_remedy(fleet: Fleet, decision: Decision, assessment: Assessment, situation: Situation) -> Decision:
    """Return the decision with what an operator can do now for a pool whose jobs wait.

    The command is the first one that would be accepted; it is planned here like a real request. If none would be, it is
    the first step of a repair. No command is offered if the switch will soon start automatically, or the problem is
    unconfirmed.
    """
    codes = {block.code for block in decision.blocks}
    if not decision.needs_operator or not codes <= _OVERRULED | {BlockCode.CORRELATED}:
        return decision
    if decision.proposal:
        able = listed(decision.target) or "Another cluster"
        return replace(decision, advice=f"{able} can run the jobs", command=f"arc-monitor approve {decision.proposal}")
    pool = fleet.pools[decision.pool]
    if BlockCode.CORRELATED not in codes and (found := manual_switch(fleet, decision, assessment, situation)):
        note = f"{found.drained}. " if found.drained else ""
        there = listed([pool.called(cluster) for cluster in found.there])
        return replace(decision, advice=f"{note}{there} can run the jobs", command=f"arc-monitor {found.command}")
    cluster, command = _repair(pool, state_of(situation, decision.pool), assessment)
    return replace(decision, advice=f"To investigate {cluster}, run", command=command)


def joint_remedy(fleet: Fleet, states: Mapping[str, PoolState], decisions: Iterable[Decision]) -> Decision | None:
    """Return a decision whose command moves the jobs of all these pools; None if no command does."""
    found = [decision for decision in decisions if decision.command]
    if not found:
        return None
    first, names = found[0], {decision.pool for decision in found}
    if all(one.command == first.command or one.pool in first.scope for one in found):
        return first
    cluster = first.source[0]
    alike = all(one.source == first.source and one.command == _forces(one.pool) for one in found)
    there = {name for name, state in states.items() if cluster in state.active}
    if not alike or not there <= names or cluster in fleet.pools:
        return None
    return replace(first, command=_forces(cluster))


def _forces(name: str) -> str:
    return f"arc-monitor failover {quoted(name)}"


def _requests(
    fleet: Fleet, pool: Pool, source: str, assessment: Assessment, situation: Situation
) -> Iterator[tuple[str, Callable[[], Move]]]:
    """Yield the commands that could move a pool away from a failed cluster, each with the function that plans it."""
    state = state_of(situation, pool.name)
    several = f" --from {quoted(source)}" if len(state.active) > 1 else ""
    failover, members = f"failover {quoted(pool.name)}{several}", replace(pool, last_resort=None)
    yield failover, partial(forced, fleet, members, "", assessment, situation, source=source)
    switches = {intent.id: intent for intent in situation.intents}
    for fence in sorted(state.fences, key=lambda one: -one.since):
        origin = switches.get(fence.intent)
        if origin and (origin.source[:1], origin.target[:1]) == ((fence.cluster,), (source,)):
            first = fleet.pools.get(origin.pools[0], pool)
            plan = partial(planned, fleet, first, fence.cluster, assessment, situation, source=source)
            yield f"switchover --back {origin.id}", plan
        plan = partial(planned, fleet, pool, fence.cluster, assessment, situation, source=source)
        yield f"switchover {quoted(pool.name)} --to {quoted(fence.cluster)}{several}", plan
    if pool.last_resort is not None:
        yield failover, partial(forced, fleet, pool, "", assessment, situation, source=source)


def _repair(pool: Pool, state: PoolState, assessment: Assessment) -> tuple[str, str]:
    """Return the cluster to repair first and a command for it. Prefer a cluster that is up, then one that is open."""

    def distance(member: Member) -> tuple[bool, bool, bool]:
        finding, serves = assessment.member(member.name).finding, member.cluster in state.open
        down = finding is None or finding.reaction is Reaction.SWITCH_CLUSTER
        return not (member.eligible or serves), down, not serves

    nearest = min(pool.members, key=distance)
    finding = assessment.member(nearest.name).finding
    commands = (hint for hint in (finding.hints if finding else ()) if is_command(hint))
    return nearest.cluster, next(commands, f"arc-monitor explain {quoted(nearest.name)}")
