"""Compute the gates and pools of a routine switch, and check those that an operator requests. Pure."""

from dataclasses import replace

from monitor.decide.manual import refuse_running, refuse_stopped, refuse_unread, state_of
from monitor.decide.moves import ABLE, FAILING, Move, choose_target, lost_either_way, objections, takes_no_jobs
from monitor.decide.situation import Situation
from monitor.decide.wording import disabled, health_of, not_ready
from monitor.model.errors import Refused
from monitor.model.fleet import Fleet, GateRef, Member, Pool, Serve
from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.member_name import member_name
from monitor.model.switch import Access, Outcome, PoolState, StepAction, SwitchKind
from monitor.model.text import listed
from monitor.model.verdict import Assessment, BlockCode, GateState, Health

OPENING = frozenset({SwitchKind.OVERFLOW, SwitchKind.SHED_END})


def routine_move(fleet: Fleet, situation: Situation, kind: SwitchKind, member: Member) -> Move:
    """Return the move that opens or closes the member's gate, for all pools behind it."""
    behind = (member, *fleet.sharing(member.gate))
    pools = tuple(dict.fromkeys(one.pool for one in behind))
    clusters = tuple(dict.fromkeys(one.cluster for one in behind))
    if kind in OPENING:
        return Move(pools, (), clusters, (member.gate,), ())
    granted = _granted(situation, member) if kind is SwitchKind.OVERFLOW_END else None
    return Move(pools, clusters, (), (), (member.gate,), granted=granted)


def _granted(situation: Situation, member: Member) -> Access | None:
    """Return the access that the member's overflow began with; None if that was more than a day ago."""
    for switch in reversed(situation.of_pool(member.pool)):
        opens = (step.gate for step in switch.steps if step.action is StepAction.OPEN)
        if switch.kind is SwitchKind.OVERFLOW and switch.outcome is Outcome.DONE and member.gate in opens:
            return switch.access
    return None


def sharing_obstacle(fleet: Fleet, situation: Situation, member: Member) -> str:
    """Return why the member's gate can't open or close on its own; empty if it can.

    A routine switch copies one access list for all pools behind the gate, so they must be served by the same gates.
    """
    own = _open_gates(fleet, situation, member.pool)
    for other in fleet.shut_by(member.gate):
        if fleet.pools[other.pool].exclusive:
            return f"{other.pool} must never be open in two clusters at once."
        if other.gate != member.gate or _open_gates(fleet, situation, other.pool) != own:
            return f"{member.gate} is shared with {other.pool}, which currently uses different gates."
    return ""


def _open_gates(fleet: Fleet, situation: Situation, pool: str) -> set[GateRef]:
    state = situation.pools.get(pool)
    return {member.gate for member in fleet.pools[pool].places if state and member.cluster in state.open}


def unready_behind(
    fleet: Fleet, assessment: Assessment, situation: Situation, opening: Member, *, starved: bool = False
) -> str:
    """Return which scale set behind a member's gate must not get jobs, and why; empty if all may.

    A member that the daemon closed may open unless it is known to be broken now. Another pool's member does not
    count if it takes no jobs. With ``starved``, it does not count either if the daemon closed it: without the daemon
    the gate would be open, so that pool loses nothing by comparison, while the opening pool would (scenario J1a).
    """
    gate = opening.gate
    for member in fleet.sharing(gate):
        state = situation.pools.get(member.pool)
        if state is None or member.name not in assessment.readiness:
            return not_ready(member.name, "")
        if state.disabled(fleet.pools[member.pool], member.cluster):
            return disabled(member.name, state.fence(member.cluster))
        reopens = state.closed_by_daemon(fleet.pools[member.pool], member.cluster)
        loses_nothing = lost_either_way(state, assessment) or takes_no_jobs(member.name, assessment)
        if member != opening and (loses_nothing or (starved and reopens)):
            continue
        if reason := _why_unready(member.name, assessment, state, reopens=reopens):
            return reason
    unmanaged = assessment.unmanaged.get((gate.connection, gate.group.casefold()), ()) if gate.carries_access else ()
    return next((f"The unmanaged scale set {one} is not ready." for one in unmanaged if not one.healthy), "")


def _why_unready(name: str, assessment: Assessment, state: PoolState, *, reopens: bool) -> str:
    """Return why a member must not get jobs; empty if it may. ``reopens`` means that the daemon has closed it."""
    if checks := objections(name, assessment, state, reopens=reopens):
        return not_ready(name, checks[0].text)
    verdict = assessment.member(name)
    # The confirmed health stays failed for a while after a repair, so only the newest reading prevents a reopening.
    if Health.FAILED in ({verdict.seen} if reopens else {verdict.seen, verdict.health}):
        return health_of(name, Health.FAILED)
    if not reopens and Health.BLIND in {verdict.seen, verdict.health}:
        return health_of(name, Health.BLIND)
    service = assessment.flows.get(name, UNKNOWN_FLOW).service
    return f"{name} is {service}." if service in FAILING and verdict.seen in ABLE else ""


def requested_overflow(fleet: Fleet, pool: Pool, target: str, assessment: Assessment, situation: Situation) -> Move:
    """Return the move that opens a standby for an operator: the one in ``target``, or else the best one.

    Raises:
        Refused: with a code and one sentence.
    """
    state = state_of(situation, pool.name)
    closed = tuple(member for member in pool.members if member.cluster not in (*state.open, *state.shed))
    named = [member for member in closed if target in {"", member.cluster, fleet.clusters[member.cluster].region}]
    named = [one for one in named if pool.policy.serve is Serve.ONE or state.closed_by_daemon(pool, one.cluster)]
    if not named:
        where = f" in {target!r}" if target else ""
        raise Refused("nothing-to-do", f"{pool.name} has no closed standby{where}.")
    if not state.active:
        raise Refused("not-open", f"{pool.name} has no active cluster. Resume one first.")
    standby = choose_target(replace(pool, members=tuple(named)), state, "", assessment) or named[0]
    if obstacle := sharing_obstacle(fleet, situation, standby):
        raise Refused(BlockCode.SHARED_GATE, obstacle)
    move = routine_move(fleet, situation, SwitchKind.OVERFLOW, standby)
    _refuse_busy(fleet, move, assessment, situation)
    if unready := unready_behind(fleet, assessment, situation, standby):
        raise Refused(BlockCode.NO_READY_TARGET, unready)
    return move


def requested_end(fleet: Fleet, pool: Pool, assessment: Assessment, situation: Situation, *, force: bool) -> Move:
    """Return the move that reopens a pool's shed members and closes its overflow, for an operator.

    Raises:
        Refused: with a code and one sentence.
    """
    state = state_of(situation, pool.name)
    parts = [
        *(routine_move(fleet, situation, SwitchKind.SHED_END, pool.member(cluster)) for cluster in state.shed),
        *(routine_move(fleet, situation, SwitchKind.OVERFLOW_END, pool.member(cluster)) for cluster in state.overflow),
    ]
    if not parts:
        raise Refused("nothing-to-do", f"{pool.name} is not overflowing or shedding load.")
    move = Move(
        pools=tuple(dict.fromkeys(name for part in parts for name in part.pools)),
        source=tuple(cluster for part in parts for cluster in part.source),
        target=tuple(cluster for part in parts for cluster in part.target),
        opens=tuple(gate for part in parts for gate in part.opens),
        shuts=tuple(gate for part in parts for gate in part.shuts),
        granted=parts[0].granted,
    )
    _refuse_busy(fleet, move, assessment, situation)
    active = [member_name(name, cluster) for name in move.pools for cluster in state_of(situation, name).active]
    failed = [name for name in active if assessment.member(name).seen is Health.FAILED]
    if failed and not force:
        raise Refused(
            BlockCode.LAST_OPEN_GATE, f"{listed(failed)} can't run jobs. Use --force to end the overflow anyway."
        )
    if not move.opens and all(assessment.gates.get(name) is GateState.SHUT for name in active):
        raise Refused(
            BlockCode.LAST_OPEN_GATE,
            f"Ending the overflow would leave no cluster open, because the gate of {listed(active)} is closed.",
        )
    return move


def _refuse_busy(fleet: Fleet, move: Move, assessment: Assessment, situation: Situation) -> None:
    refuse_running(move.pools, situation)
    refuse_unread(fleet, (*move.opens, *move.shuts), assessment)
    refuse_stopped(situation)
