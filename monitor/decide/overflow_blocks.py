"""Decide on the routine switches that pools need: every unmet condition is a named block. Pure.

Neither the cool-down nor the daily limit of failovers applies. Routine switches have limits of their own, which keep
them far below GitHub's limit of 500 writes an hour and bound what they add to the store.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from monitor.decide import blocks as conditions
from monitor.decide.blocks import Case
from monitor.decide.guard import Change, guard
from monitor.decide.moves import Move, effect_of, takes_no_jobs
from monitor.decide.overflow import (
    RUNNING_JOBS,
    PoolLoad,
    RoutineNeed,
    not_before,
    relieved_by,
    routine_needs,
    why_unneeded,
)
from monitor.decide.overflow_moves import routine_move, sharing_obstacle, unready_behind
from monitor.decide.situation import DAY, Situation, proposal_id
from monitor.decide.wording import ActionWords, decision_sentence
from monitor.model.fleet import Fleet, GateRef, Member, Mode, Overflow
from monitor.model.member_name import pool_of
from monitor.model.switch import Intent, Phase, Routine, SwitchKind
from monitor.model.text import count, full_stop
from monitor.model.verdict import Assessment, Block, BlockCode, Decision, DecisionKind, GateState

PER_HOUR, PER_DAY = 60, 400
"""Writes by the routine switches of all pools, after which no further one starts because of load."""

_AFTER_A_FAILOVER = frozenset(
    {BlockCode.COOL_DOWN, BlockCode.BUDGET_SPENT, BlockCode.OTHER_REGION, BlockCode.NO_READY_TARGET}
)
"""The limits, and a target that has not been healthy for ``clear_after`` yet."""

_ACTIONS = {
    SwitchKind.OVERFLOW: ActionWords("Overflow of {pool} to {cluster}", "Opening {cluster} as overflow for {pool}"),
    SwitchKind.OVERFLOW_END: ActionWords(
        "Ending the overflow of {pool} to {cluster}", "Ending the overflow of {pool} to {cluster}"
    ),
    SwitchKind.SHED: ActionWords("Load shedding for {pool} in {cluster}", "Closing {pool} in {cluster} to shed load"),
    SwitchKind.SHED_END: ActionWords("Reopening {pool} in {cluster}", "Reopening {pool} in {cluster}"),
}


def relief_decisions(
    fleet: Fleet, assessment: Assessment, situation: Situation, decisions: Mapping[str, Decision], now: float
) -> dict[str, Decision]:
    """Return the routine switch of each pool that needs one. If pools share a gate, only the first one gets it.

    ``decisions`` are those about failovers, which come first.
    """
    strained = {pool_of(name) for name in assessment.relief}
    moving = {name for one in decisions.values() if _supersedes(fleet, one) for name in (one.pool, *one.scope)}
    loads = [
        PoolLoad(fleet, fleet.pools[name], state, assessment, situation, now, _limited(decisions.get(name)))
        for name, state in situation.pools.items()
        if (name in strained or state.overflow or state.shed or state.fences)
        and name in fleet.pools
        and name not in moving
        if state.phase is not Phase.NEEDS_HUMAN
    ]
    wanted = [(load, found) for load in loads if (found := list(routine_needs(load)))]
    judged: set[tuple[Routine, GateRef]] = set()
    result: dict[str, Decision] = {}
    starting = 0
    for load, found in sorted(wanted, key=lambda pair: _rank(pair[0], pair[1][0])):
        fresh = [need for need in found if (need.routine, need.member.gate) not in judged]
        if not fresh or load.pool.name in moving:
            continue
        judged.update((need.routine, need.member.gate) for need in fresh)
        options = [_decision(load, need, starting) for need in fresh if _no_pool_objects(load, need)]
        if not options:
            continue
        result[load.pool.name] = chosen = max(options, key=lambda option: option.kind)
        if chosen.kind is DecisionKind.SWITCH:
            starting += 1
            moving.update(chosen.scope)
    return result


def _supersedes(fleet: Fleet, decision: Decision) -> bool:
    """Return whether a switch is starting or awaits approval, in which case a second proposal would distract."""
    asks = decision.kind is DecisionKind.PROPOSE and fleet.pools[decision.pool].policy.mode is Mode.PROPOSE
    return asks or decision.kind is DecisionKind.SWITCH


def _rank(load: PoolLoad, need: RoutineNeed) -> tuple[bool, bool, bool, str]:
    """Return a sort key: urgent needs first, and behind one gate a pool that can use it and can't do without it."""
    readiness = load.assessment.readiness.get(need.member.name)
    return not need.urgent, not (readiness and readiness.ready), not load.starved_of(need.member), load.pool.name


def _limited(decision: Decision | None) -> tuple[str, ...]:
    """Return the cluster that a pool would leave now, if its last failover did not hold this one back."""
    if decision is None or decision.back or not {block.code for block in decision.blocks} <= _AFTER_A_FAILOVER:
        return ()
    return decision.source


def _behind(load: PoolLoad, gate: GateRef) -> Iterator[tuple[PoolLoad, Member]]:
    """Yield each member behind a gate, with the load of its pool."""
    for member in load.fleet.sharing(gate):
        if (state := load.situation.pools.get(member.pool)) is not None:
            yield replace(load, pool=load.fleet.pools[member.pool], state=state), member


def _no_pool_objects(load: PoolLoad, need: RoutineNeed) -> bool:
    """Return whether no other pool behind the gate still needs it open."""
    behind = list(_behind(load, need.member.gate))
    sharers = [(other, member) for other, member in behind if member != need.member]
    if need.routine in {Routine.SHED, Routine.OVERFLOW_FAILED} and any(
        other.depends_on(member) for other, member in sharers
    ):
        return False
    match need.routine:
        case Routine.OVERFLOW_END:
            return all(member.cluster in one.state.overflow and why_unneeded(one, member) for one, member in behind)
        case Routine.OVERFLOW_FAILED if sharers and _harmless(load, need.member):
            return all(member.cluster in one.state.overflow and why_unneeded(one, member) for one, member in sharers)
        case Routine.OVERFLOW_FAILED:
            return all(
                member.cluster in one.state.overflow and one.others(member, RUNNING_JOBS) for one, member in behind
            )
        case Routine.SHED:
            return all(relieved_by(one, member) for one, member in behind)
        case _:
            return True


def _harmless(load: PoolLoad, member: Member) -> bool:
    """Return whether closing a broken member would gain nothing: it gets no jobs, and has none to be re-run."""
    return takes_no_jobs(member.name, load.assessment) and not load.flow(member).waiting


def _decision(load: PoolLoad, need: RoutineNeed, starting: int) -> Decision:
    """Return the decision on one need; ``starting`` routine switches of other pools were decided in this cycle."""
    pool, member, kind = load.pool, need.member, need.routine.kind
    move = routine_move(load.fleet, load.situation, kind, member)
    proposal = proposal_id(pool.name, "", member.cluster, kind)
    case = Case(
        fleet=load.fleet,
        pool=pool,
        state=load.state,
        member=member,
        verdict=load.assessment.member(member.name),
        findings=(),
        target=None,
        survivors=(),
        moving=move,
        assessment=load.assessment,
        situation=load.situation,
        proposal=proposal,
        now=load.now,
    )
    reopens = bool(move.opens) and load.state.closed_by_daemon(pool, member.cluster)
    correlated = conditions.correlated(case) if kind is SwitchKind.OVERFLOW and not reopens else None
    blocks = (
        *guard(Change(load.fleet, move.pools, load.assessment, load.situation, load.now, reopens=reopens)),
        *filter(None, (conditions.gate_unknown(case), conditions.denied(case), correlated)),
        *_of_gate(load, need, move),
        *_of_pace(load, need, starting),
    )
    asks = kind is SwitchKind.OVERFLOW and any(
        load.fleet.pools[name].policy.mode is Mode.PROPOSE for name in move.pools
    )
    action = ActionWords(*(form.format(pool=pool.name, cluster=member.cluster) for form in _ACTIONS[kind]))
    verdict = DecisionKind.HOLD if blocks else DecisionKind.PROPOSE if asks else DecisionKind.SWITCH
    return Decision(
        pool=pool.name,
        kind=verdict,
        code=need.routine.value,
        sentence=decision_sentence(action, verdict, need.reason, blocks),
        reason=full_stop(need.reason),
        at=load.now,
        source=move.source,
        target=move.target,
        scope=move.scope,
        blocks=blocks,
        proposal=proposal if verdict is DecisionKind.PROPOSE else "",
    )


def _of_gate(load: PoolLoad, need: RoutineNeed, move: Move) -> Iterator[Block]:
    """Yield the blocks on changing the gate, for any of the scale sets behind it."""
    fleet, assessment, member, kind = load.fleet, load.assessment, need.member, need.routine.kind
    if kind in {SwitchKind.OVERFLOW, SwitchKind.SHED}:
        if obstacle := sharing_obstacle(fleet, load.situation, member) or _not_allowed(fleet, need, move):
            yield Block(BlockCode.SHARED_GATE, obstacle)
        if unexpected := _unexpected_gate(load, member):
            yield Block(BlockCode.GATE_UNKNOWN, unexpected)
    if kind is SwitchKind.SHED and (cut_off := conditions.cut_off_sentence(effect_of(fleet, move, assessment), move)):
        yield Block(BlockCode.SHARED_GATE, cut_off)
    if move.opens and (
        why := unready_behind(fleet, assessment, load.situation, member, starved=load.starved_of(member))
    ):
        yield Block(BlockCode.NO_READY_TARGET, why)
    elif kind is SwitchKind.OVERFLOW and load.fails_alone(member):
        yield Block(BlockCode.NO_READY_TARGET, f"The last jobs in {member.name} failed. Fix it, then run a drill.")


def can_overflow(load: PoolLoad, standby: Member) -> bool:
    """Return whether settings and shared gates let a standby open before a failover."""
    need = RoutineNeed(Routine.OVERFLOW, standby, "", urgent=True)
    move = routine_move(load.fleet, load.situation, SwitchKind.OVERFLOW, standby)
    return load.pool.overflows and load.state.phase is not Phase.NEEDS_HUMAN and not any(_of_gate(load, need, move))


def _not_allowed(fleet: Fleet, need: RoutineNeed, move: Move) -> str:
    """Return which other pool behind the gate does not allow the step; empty if all do."""
    for name in move.scope:
        policy = fleet.pools[name].policy
        for_load = need.routine is Routine.OVERFLOW and not need.urgent
        if policy.overflow is Overflow.NEVER or (for_load and policy.overflow is not Overflow.ON_LOAD):
            return f"{name} shares the gate and has overflow set to {policy.overflow}."
        if need.routine is Routine.SHED and policy.mode is not Mode.AUTO:
            return f"{name} shares the gate and is in {policy.mode} mode."
    return ""


def _unexpected_gate(load: PoolLoad, changing: Member) -> str:
    """Return which gate differs from the desired state; empty if none does. Its list would be copied or lost."""
    for member in dict.fromkeys((changing, *load.members(load.state.open))):
        wanted = GateState.OPEN if member.cluster in load.state.open else GateState.SHUT
        if load.assessment.gates.get(member.name) is not wanted:
            return f"Can't confirm that {member.gate} is {'open' if wanted is GateState.OPEN else 'closed'}."
    return ""


def _writes(switch: Intent) -> int:
    """Return the number of requests that a switch has sent, at least 1; some lists are changed entry by entry."""
    return max(1, sum(len(record.calls) for record in switch.records))


def _of_pace(load: PoolLoad, need: RoutineNeed, starting: int) -> Iterator[Block]:
    """Yield the limits on how often and how many routine switches start."""
    until, why = not_before(load, need)
    if load.now < until:
        yield Block(BlockCode.COOL_DOWN, why, until)
    routine = load.situation.routine
    if (changing := starting + sum(switch.running for switch in routine)) >= load.fleet.pace.max_at_once:
        running = count(changing, "change is", "changes are")
        yield Block(BlockCode.MANY_AT_ONCE, f"{running} already in progress for overflow or load shedding.")
    # A failover would need the same write, and an overflow that has begun must be able to end.
    if need.urgent or need.routine is Routine.OVERFLOW_END:
        return
    for limit, seconds, period in ((PER_HOUR, 3600.0, "hour"), (PER_DAY, DAY, "day")):
        recent = (switch for switch in routine if switch.created_at > load.now - seconds)
        times = [*(switch.created_at for switch in recent for _ in range(_writes(switch))), *[load.now] * starting]
        if len(times) >= limit:
            text = f"Overflow and load shedding have reached their limit of {limit} GitHub writes per {period}."
            yield Block(BlockCode.BUDGET_SPENT, text, times[-limit] + seconds)
            return
