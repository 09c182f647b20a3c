"""Drain members, bring them back, undo switches and drill the standby, as operators request it. Pure.

An undo restores everything exactly as it was, unless it was changed externally since. During a drill the active member
stays open, so that capacity is not reduced. It is refused if anything is unhealthy.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from monitor.assess.rules.losses import RUNNERS_LOST
from monitor.assess.rules.pools import RETURNED_MEMBER, STANDBY_UNTESTED
from monitor.decide import wording
from monitor.decide.guard import Change, permitted
from monitor.decide.manual import refuse_last_gate, refuse_running, refuse_stopped, refuse_unread, state_of, unready
from monitor.decide.moves import Move, candidates, plan_move
from monitor.decide.situation import Situation
from monitor.model.errors import Refused
from monitor.model.fleet import Fleet, GateRef, Member, Mode, Order, Policy, Pool, Serve, Window, within
from monitor.model.member_name import member_name
from monitor.model.switch import Fence, GateImage, Intent, PoolState, StepAction, SwitchKind
from monitor.model.text import listed
from monitor.model.verdict import Assessment, BlockCode, GateState, Health, Reaction, Subject, SubjectKind, Verdict

Changed = Mapping[GateRef, tuple[str, ...]]
"""External changes to gates since a switch, by gate."""


def draining(
    fleet: Fleet, members: tuple[Member, ...], assessment: Assessment, situation: Situation, *, force: bool
) -> tuple[Move, ...]:
    """Return the moves that drain ``members``; pools that share gates move together.

    Args:
        fleet: all pools and clusters.
        members: the members that the operator named.
        assessment: the newest one.
        situation: the stored state.
        force: drain even if a pool has no other open gate.

    Raises:
        Refused: with a code and one sentence.
    """
    left = [member for member in members if not _drained(state_of(situation, member.pool).fence(member.cluster))]
    if not left:
        fences = [state_of(situation, member.pool).fence(member.cluster) for member in members]
        by, reason = next(((fence.by, fence.reason) for fence in fences if fence), ("", ""))
        raise Refused(
            "nothing-to-do", wording.with_reason(f"Already drained by {by or 'an unknown operator'}.", reason)
        )
    groups: list[Move] = []
    for member in left:
        one = plan_move(fleet, situation.pools, fleet.pools[member.pool], member.cluster, "")
        alike = [group for group in groups if {*group.pools} & {*one.pools}]
        groups = [group for group in groups if group not in alike] + [_together(*alike, one)]
    refuse_stopped(situation)
    for wanted in groups:
        refuse_running(wanted.pools, situation)
        refuse_unread(fleet, wanted.shuts, assessment, assessment.gone)
        if not force:
            refuse_last_gate(fleet, wanted, situation, assessment)
    return tuple(groups)


def _drained(fence: Fence | None) -> bool:
    return fence is not None and fence.kind is SwitchKind.DRAIN


def _together(*parts: Move) -> Move:
    def union(name: str) -> tuple[Any, ...]:
        return tuple(dict.fromkeys(item for part in parts for item in getattr(part, name)))

    return Move(union("pools"), union("source"), (), (), tuple(sorted(union("shuts"))))


def fenced_with(fleet: Fleet, member: Member, situation: Situation) -> tuple[str, ...]:
    """Return the pools whose members have the same gate and were fenced by the same switch, ``member``'s first.

    Raises:
        Refused: ``nothing-to-do`` if the member is not fenced.
    """
    fence = state_of(situation, member.pool).any_fence(member.cluster)
    if fence is None:
        raise Refused("nothing-to-do", f"{member.name} is not drained or disabled.")
    others = [
        other.pool
        for other in fleet.sharing(member.gate)
        if other.pool != member.pool and other.cluster == member.cluster and other.pool in situation.pools
        and (theirs := situation.pools[other.pool].any_fence(other.cluster)) and theirs.intent == fence.intent
    ]  # fmt: skip
    return (member.pool, *others)


def reopens(fleet: Fleet, pools: tuple[str, ...], cluster: str, origin: Intent | None, situation: Situation) -> bool:
    """Return whether lifting the fence also opens the gate: it was active, and no other member has replaced it.

    A member that was drained after a failover was active before that.
    """
    if origin is None or cluster in state_of(situation, pools[0]).open:
        return False
    before = {state.pool: (*state.active, *(fence.cluster for fence in state.all_fences)) for state in origin.states}
    return any(
        cluster in before.get(pool, origin.source)
        and (fleet.pools[pool].policy.serve is Serve.ALL or not {*state_of(situation, pool).active} - {cluster})
        for pool in pools
    )


def removed_access(pools: tuple[str, ...], member: Member, origin: Intent | None) -> GateImage | None:
    """Return the gate's state before a switch removed access that did not come from the pools.

    An external change had given repositories access to a standby; the drain removed it, because a drained member serves
    none. The access is restored with the end of the fence. None if the switch removed nothing, or left a serving
    member.
    """
    if origin is None or any(member.cluster in (*one.open, *one.shed) for one in origin.states if one.pool in pools):
        return None
    if len({state.pool for state in origin.states} & {*pools}) < len(pools):
        return None
    shut = {step.name for step in origin.steps if step.gate == member.gate and step.action is StepAction.SHUT}
    if not any(record.calls for record in origin.records if record.step in shut):
        return None
    return next((image for image in origin.before if image.gate == member.gate), None)


def resuming(
    fleet: Fleet,
    pools: tuple[str, ...],
    member: Member,
    origin: Intent | None,
    changed: Changed,
    assessment: Assessment,
    situation: Situation,
    *,
    force: bool,
) -> Move:
    """Return the move that lifts the fence of ``member``; without gates if only the fence has to go.

    A standby stays a standby: access that was added externally is restored, and no job start is expected.

    Args:
        fleet: all pools and clusters.
        pools: see ``fenced_with``.
        member: the fenced member.
        origin: the switch that set the fence; None if it is no longer stored.
        changed: external changes to the gate since.
        assessment: the newest one.
        situation: the stored state.
        force: open it even if it is not ready or the gate was changed externally; those changes are kept.

    Raises:
        Refused: with a code and one sentence.
    """
    refuse_running(pools, situation)
    refuse_stopped(situation)
    if origin is None or not reopens(fleet, pools, member.cluster, origin, situation):
        return _lifting(pools, member, removed_access(pools, member, origin), origin, situation)
    if not force:
        _refuse_changed(changed, origin)
        _refuse_unfit(pools, member.cluster, assessment)
    goal = tuple(image for image in origin.before if image.gate == member.gate and not changed.get(image.gate))
    if any(member.cluster not in state.open for state in origin.states):  # it was closed before the fence, too
        goal = ()
    return Move(pools, (), (member.cluster,), (member.gate,), (), goal=goal, access=origin.access)


def _lifting(
    pools: tuple[str, ...], member: Member, before: GateImage | None, origin: Intent | None, situation: Situation
) -> Move:
    """Return the move that lifts the fence and changes no desired open cluster."""
    if before is None or origin is None:
        return Move(pools, (), (member.cluster,), (), ())
    states = (state_of(situation, pool) for pool in pools)
    unfenced = tuple(
        replace(state, fences=tuple(fence for fence in state.fences if fence.cluster != member.cluster))
        for state in states
    )
    return Move(
        pools, (), (member.cluster,), (member.gate,), (), goal=(before,), access=origin.access, back_to=unfenced
    )


def undoing(origin: Intent, changed: Changed, assessment: Assessment, situation: Situation, *, force: bool) -> Move:
    """Return the move that restores everything to its state before ``origin``, an ended switch.

    Args:
        origin: the switch to undo.
        changed: external changes to its gates since.
        assessment: the newest one.
        situation: the stored state.
        force: open members that are not ready, and allow a pool without an open gate if that was the previous state.

    Raises:
        Refused: with a code and one sentence; ``changed-since`` names the differences.
    """
    if not origin.states or not {image.gate for image in origin.after} >= {image.gate for image in origin.before}:
        raise Refused("not-recorded", f"Can't undo {origin.id} because its record of the gates is incomplete.")
    refuse_running(origin.pools, situation)
    refuse_stopped(situation)
    for pool, epoch in origin.epochs.items():
        now = state_of(situation, pool).epoch
        if now != epoch:
            raise Refused("changed-since", f"Can't undo {origin.id} because {pool} has changed since then.")
    _refuse_changed(changed, origin)
    opens = tuple(step.gate for step in origin.steps if step.action == "shut")
    shuts = tuple(step.gate for step in origin.steps if step.action == "open")
    if not force:
        for cluster in origin.source:
            _refuse_unfit(origin.pools, cluster, assessment)
        _refuse_none_open(origin.states, opens, shuts)
    return Move(
        origin.pools, origin.target, origin.source, opens, shuts,
        goal=origin.before, access=origin.access, back_to=_kept(origin.states, situation),
    )  # fmt: skip


def _kept(states: tuple[PoolState, ...], situation: Situation) -> tuple[PoolState, ...]:
    return tuple(state for state in states if state.pool in situation.pools)


def _refuse_changed(changed: Changed, origin: Intent) -> None:
    changes = [f"{gate} ({'; '.join(what)})" for gate, what in changed.items() if what]
    if changes:
        raise Refused("changed-since", f"Changed since {origin.id}: {', '.join(changes)}.")


def _refuse_unfit(pools: tuple[str, ...], cluster: str, assessment: Assessment) -> None:
    """Refuse to open members that are known to be unfit, unless forced; unknown checks do not count."""
    for name, check in unready((member_name(pool, cluster) for pool in pools), assessment):
        if check.passed is False and check.name != "eligible":
            raise Refused(BlockCode.NO_READY_TARGET, wording.not_ready(name, check.text))
    for pool in pools:
        if (
            member_name(pool, cluster) in assessment.readiness
            and assessment.member(member_name(pool, cluster)).seen is Health.FAILED
        ):
            raise Refused(BlockCode.NO_READY_TARGET, wording.health_of(member_name(pool, cluster), Health.FAILED))


def _refuse_none_open(states: tuple[PoolState, ...], opens: tuple[GateRef, ...], shuts: tuple[GateRef, ...]) -> None:
    for state in states:
        if shuts and not opens and not state.open:
            raise Refused(
                BlockCode.LAST_OPEN_GATE, f"Undoing this switch would leave {state.pool} with no open cluster."
            )


UNHEALTHY = "unwell"


def drilling(fleet: Fleet, pool: Pool, target: str, assessment: Assessment, situation: Situation, now: float) -> Move:
    """Return the move for a drill of ``pool``.

    Args:
        fleet: all pools and clusters.
        pool: the pool.
        target: cluster of the standby; empty chooses the target of a failover.
        assessment: the newest one.
        situation: the stored state.
        now: current time.

    Raises:
        Refused: with a code and one sentence; ``unwell`` if anything is unhealthy.
    """
    refuse_stopped(situation)
    if any(intent.running for intent in situation.intents):
        raise Refused(BlockCode.SWITCH_RUNNING, "Can't start a drill while another switch is running.")
    standby = _standby(pool, target, situation)
    pools = (pool.name, *(m.pool for m in fleet.sharing(standby.gate) if m.pool != pool.name))
    refuse_running(pools, situation)
    refuse_unread(fleet, (standby.gate,), assessment)
    for name in pools:
        _refuse_unhealthy(fleet.pools[name], standby, assessment, situation, now)
    return Move(pools, (), (standby.cluster,), (standby.gate,), ())


def due_drill(fleet: Fleet, assessment: Assessment, situation: Situation, now: float) -> Move | None:
    """Return the scheduled drill to start now, if any; the pool with the oldest drill comes first."""
    waiting = sorted(
        ((situation.pools[pool.name].drilled_at or 0.0, pool.name) for pool in fleet.pools.values()
         if pool.name in situation.pools and _scheduled(pool, situation, now)),
    )  # fmt: skip
    for _, name in waiting:
        try:
            wanted = drilling(fleet, fleet.pools[name], "", assessment, situation, now)
        except Refused:
            continue
        if permitted(Change(fleet, wanted.pools, assessment, situation, now, modes=(Mode.AUTO,))):
            return wanted
    return None


def _scheduled(pool: Pool, situation: Situation, now: float) -> bool:
    policy, drilled_at = pool.policy, situation.pools[pool.name].drilled_at
    if not policy.rehearses or not within(policy.drill_window, now):
        return False
    return drilled_at is None or now >= next_drill(policy, drilled_at)


def next_drill(policy: Policy, drilled_at: float) -> float:
    """Return when the next drill is due after one that ended at ``drilled_at``.

    A drill ends after its window begins. Counted from its end, each drill would be later, until it misses a window. So
    it is due earlier by the length of the window, if that is much shorter than the interval.
    """
    length = Window.parse(policy.drill_window).length if policy.drill_window else 0.0
    return drilled_at + policy.drill_every - max(0.0, min(length, policy.drill_every - length))


def _standby(pool: Pool, target: str, situation: Situation) -> Member:
    if pool.policy.serve is Serve.ALL:
        raise Refused("nothing-to-do", f"{pool.name} is active/active, so it has no standby to test.")
    state = state_of(situation, pool.name)
    if state.overflow:
        raise Refused(UNHEALTHY, f"Can't start a drill while {pool.name} is overflowing to {listed(state.overflow)}.")
    others = [m for m in candidates(pool, state, "") if m.cluster not in state.open and target in {"", m.cluster}]
    if not others:
        where = f"in {target!r} " if target else ""
        raise Refused("unknown-target", f"{pool.name} has no standby {where}to test.")
    return others[0]


def _refuse_unhealthy(pool: Pool, standby: Member, assessment: Assessment, situation: Situation, now: float) -> None:
    """Refuse the drill unless everything about an affected pool is healthy and as desired."""
    if pool.policy.order is Order.FENCE_FIRST:
        raise Refused(
            "fence-first", f"A drill opens two clusters at once, which order: fence-first forbids for {pool.name}."
        )
    pause = situation.pause(pool.name, now)
    if pause is not None:
        raise Refused(BlockCode.PAUSED, wording.paused_by(pause))
    state = state_of(situation, pool.name)
    member = next(one for one in pool.members if one.gate == standby.gate)
    if assessment.gates.get(member.name) is not GateState.SHUT or member.cluster in state.open:
        raise Refused(UNHEALTHY, f"The gate of {member.name} isn't closed, so there is nothing to test.")
    readiness = assessment.readiness.get(member.name)
    if readiness is None or not readiness.ready:
        why = readiness.failing[0].text if readiness and readiness.failing else ""
        raise Refused(UNHEALTHY, wording.not_ready(member.name, why))
    serving = [one for one in pool.members if one.cluster in state.open]
    if not serving or any(assessment.gates.get(one.name) is not GateState.OPEN for one in serving):
        raise Refused(UNHEALTHY, f"The gates of {pool.name} don't match the desired state.")
    subjects = [
        Subject(SubjectKind.POOL, pool.name),
        Subject(SubjectKind.GITHUB, pool.connection),
        assessment.observer.subject,
        *(Subject(SubjectKind.MEMBER, one.name) for one in (*serving, member)),
        *(Subject(SubjectKind.CLUSTER, one.cluster) for one in (*serving, member)),
    ]
    for subject in subjects:
        if why := _problem(subject, assessment.verdicts.get(subject)):
            raise Refused(UNHEALTHY, f"Drills only run when everything is healthy. {why}")


def _problem(subject: Subject, verdict: Verdict | None) -> str:
    """Return a sentence on what is wrong with a subject; empty if it is healthy."""
    name = "GitHub" if subject.kind is SubjectKind.GITHUB else subject.name
    if verdict is None:
        return f"There is no data for {name} yet."
    if verdict.seen is not Health.HEALTHY:
        return wording.health_of(name, verdict.seen)
    if verdict.health is not Health.HEALTHY:
        return f"{name} has only just recovered."
    relevant = (one for one in verdict.findings if one.reaction is not Reaction.NONE)
    harmless = {STANDBY_UNTESTED.code, RETURNED_MEMBER.code, RUNNERS_LOST.code}
    return next((one.sentence for one in relevant if one.code not in harmless), "")
