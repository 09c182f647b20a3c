"""Plan a switch: compute the intent, its steps, and the state that follows. Pure."""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, fields, replace

from monitor.act import drills
from monitor.decide.moves import Move
from monitor.decide.phases import Event, course_of, move
from monitor.decide.restore import RESTORE
from monitor.decide.wording import UNDONE
from monitor.model.errors import Refused
from monitor.model.fleet import HOSTED, Fleet, GateRef, Order
from monitor.model.github import Repository, Visibility
from monitor.model.member_name import MemberName, cluster_of, pool_of
from monitor.model.signal import not_before
from monitor.model.switch import (
    Access,
    Course,
    Fence,
    GateImage,
    Intent,
    Outcome,
    Phase,
    PoolState,
    Step,
    StepAction,
    StepRecord,
    SwitchKind,
)


@dataclass(frozen=True, slots=True)
class Cause:
    """Who requested a switch, and why.

    Attributes:
        until: when its fences expire.
        overrides: overridden objections, one sentence each.
    """

    kind: SwitchKind
    by: str
    reason: str
    code: str
    automatic: bool
    undoes: str = ""
    until: float | None = None
    overrides: tuple[str, ...] = ()
    request: str = ""


def build(
    intent_id: str,
    fleet: Fleet,
    states: Mapping[str, PoolState],
    wanted: Move,
    cause: Cause,
    access: Access,
    before: tuple[GateImage, ...],
    now: float,
) -> Intent:
    """Return the intent of a switch: ordered steps, new epochs, and the previous state of every gate."""
    order = _order(fleet, wanted)
    course = _course(wanted, cause, order)
    return Intent(
        id=intent_id,
        kind=cause.kind,
        pools=wanted.pools,
        epochs={pool: states[pool].epoch + 1 for pool in wanted.pools},
        source=wanted.source,
        target=wanted.target,
        automatic=cause.automatic,
        by=cause.by,
        reason=cause.reason,
        code=cause.code,
        order=order,
        steps=_steps(fleet, wanted, course, proven=not cause.kind.routine),
        access=access,
        before=before,
        created_at=now,
        phase=move(states[wanted.pools[0]].phase, Event.BEGUN, course),
        undoes=cause.undoes,
        course=course,
        goal=wanted.goal,
        states=tuple(states[pool] for pool in wanted.pools),
        until=cause.until,
        overrides=cause.overrides,
        request=cause.request,
    )


def desired(intent: Intent, state: PoolState, back_to: PoolState | None = None) -> PoolState:
    """Return the pool's desired state during the switch: next epoch, new open clusters, and new fences.

    A planned switch parks its source, a forced one and a drain fence it: a parked member may become a target again at
    any time. During a drill, the standby counts as open.

    Args:
        intent: the stored switch.
        state: the pool's current state.
        back_to: a state to restore (undo).
    """
    if back_to is not None:
        opened, fences, overflow, shed = back_to.open, back_to.all_fences, {*back_to.overflow}, {*back_to.shed}
    else:
        leaving, going = _clusters(intent, state.pool)
        opened = tuple(sorted(({*state.open} - leaving) | going))
        fences = _fences(intent, state, leaving, going)
        overflow = {*state.overflow} | going if intent.kind is SwitchKind.OVERFLOW else {*state.overflow} - going
        shed = {*state.shed} | leaving if intent.kind is SwitchKind.SHED else {*state.shed} - leaving
    after = replace(
        state,
        epoch=intent.epochs[state.pool],
        open=opened,
        fences=fences,
        suspended=(),
        phase=intent.phase,
        intent=intent.id,
        reverts=_reverts(intent, state),
    )
    return after.with_roles(overflow, shed)


def _fences(intent: Intent, state: PoolState, leaving: set[str], going: set[str]) -> tuple[Fence, ...]:
    """Return all fences after a switch. A routine one keeps them; after a failed overflow, the fence starts again."""
    if intent.kind.routine:
        failed = leaving if intent.swallowed else set()
        return tuple(
            replace(one, since=intent.created_at) if one.cluster in failed else one for one in state.all_fences
        )
    kept = tuple(fence for fence in state.all_fences if fence.cluster not in going | leaving)
    fenced = intent.source if intent.kind in {SwitchKind.FAILOVER, SwitchKind.DRAIN} else ()
    return kept + tuple(_fence(intent, cluster) for cluster in fenced if cluster in leaving)


def _reverts(intent: Intent, state: PoolState) -> int:
    """Return the number of corrections: a switch resets it, unless it is routine or a correction itself."""
    if intent.code == RESTORE:
        return state.reverts + 1
    return state.reverts if intent.kind.routine else 0


def ended(intent: Intent, state: PoolState) -> PoolState:
    """Return the pool's state after the intent has ended with its outcome."""
    after = replace(state, phase=Phase.STABLE, intent="") if state.intent in {"", intent.id} else state
    if intent.outcome is Outcome.ABANDONED:
        return after
    if intent.kind is SwitchKind.DRILL:
        proven = intent.outcome is Outcome.DONE or (
            intent.outcome is Outcome.INCOMPLETE and drills.passed(intent, state.pool)
        )
        passed = intent.finished_at if proven else state.drill_passed_at
        after = replace(after, drilled_at=intent.finished_at, drill_passed_at=passed)
    if intent.outcome is Outcome.ROLLED_BACK or intent.course is Course.VISIT:
        return _as_before(intent, after)
    return after


def _as_before(intent: Intent, state: PoolState) -> PoolState:
    """Return the previous desired state; if that is a change, it gets its own epoch."""
    before = next((item for item in intent.states if item.pool == state.pool), None)
    if before is not None:
        opened, fences = before.open, before.all_fences
    else:
        opened = tuple(sorted(({*state.open} - {*intent.target}) | {*intent.source}))
        fences = tuple(fence for fence in state.all_fences if fence.intent != intent.id)
    changed = (opened, fences) != (state.open, state.all_fences)
    roles = before or state
    restored = replace(state, epoch=state.epoch + changed, open=opened, fences=fences, suspended=())
    return restored.with_roles(roles.overflow, roles.shed)


def without_images(intent: Intent) -> Intent:
    """Return an ended routine switch without its readings of the gates, which only an undo would need.

    A pool may have dozens of these switches in a day, each reading has a whole access list, and every cycle reads them.
    """
    return replace(intent, before=(), after=()) if intent.kind.routine else intent


def current_step(intent: Intent) -> Step | None:
    """Return the first step without a record; None if all are done."""
    return next((step for step in intent.steps if step.name not in intent.finished), None)


def recorded(
    intent: Intent, step: Step, text: str, calls: tuple[str, ...], now: float, *, image: GateImage | None = None,
    proven: bool = True,
) -> Intent:  # fmt: skip
    """Return the intent with one more finished step, and the resulting phase.

    Args:
        intent: the current intent.
        step: the finished step.
        text: description of the result.
        calls: the requests that were sent.
        now: time of the result.
        image: the gate as it was read back.
        proven: False for a proof that timed out.
    """
    record = StepRecord(step.name, now, text, calls, proven)
    images = intent.after if image is None else (*(item for item in intent.after if item.gate != step.gate), image)
    after = replace(intent, records=(*intent.records, record), after=images)
    following = current_step(after)
    if following is not None and following.action is step.action:
        return after
    return replace(after, phase=move(intent.phase, _event(after, step), intent.course))


def verified(intent: Intent, last_job_at: Mapping[str, float | None], step: Step) -> str:
    """Return the first of the step's members that started a job since its gate opened; empty if there is none."""
    opened = opened_at(intent)
    for member in step.members:
        at = last_job_at.get(member)
        if at is not None and not_before(at, opened):
            return member
    return ""


def unproven(intent: Intent) -> tuple[str, ...]:
    """Return the members whose gate opened and that started no job in time."""
    missed = {record.step for record in intent.records if not record.proven}
    return tuple(member for step in intent.steps if step.name in missed for member in step.members)


def rollback(intent: Intent) -> tuple[Step, ...]:
    """Return the steps to roll back, in the order that keeps one gate open or, with fence-first, never both.

    A target without any request is unchanged, so an unreadable target does not keep the source from opening again.
    """
    sent = {*intent.unanswered, *(step.gate for step in intent.steps if _sent(intent, step))}
    shuts = tuple(step for step in intent.steps if step.action is StepAction.SHUT)
    opens = tuple(
        step
        for step in intent.steps
        if step.action is StepAction.OPEN and any(step.gate == gate or step.gate.rivals(gate) for gate in sent)
    )
    if intent.course is Course.VISIT:
        return opens
    return (*opens, *shuts) if intent.course is Course.FENCE_FIRST else (*shuts, *opens)


def _sent(intent: Intent, step: Step) -> bool:
    """Return whether requests of the step are recorded; a repeated step has a record of each attempt."""
    return any(record.calls for record in intent.records if record.step in {step.name, step.name + UNDONE})


def goal_of(intent: Intent, gate: GateRef) -> GateImage | None:
    """Return the exact state that the gate has to reach; None if it is opened or closed for the intent's access."""
    return next((image for image in intent.goal if image.gate == gate), None)


def differences(now: GateImage, then: GateImage) -> tuple[str, ...]:
    """Describe what has changed in a gate since ``then``; () if nothing has."""
    found = []
    for name in (field.name for field in fields(GateImage) if field.compare and field.name not in {"gate", "at"}):
        new, old = getattr(now, name), getattr(then, name)
        if new == old:
            continue
        if name == "repositories":
            added, gone = _names({*new} - {*old}), _names({*old} - {*new})
            found.append("; ".join(filter(None, (added and f"added: {added}", gone and f"removed: {gone}"))))
        else:
            found.append(f"{name.replace('_', ' ')} changed from {old} to {new}")
    return tuple(found)


def _names(repositories: set[Repository]) -> str:
    names = sorted(repository.full_name for repository in repositories)
    return ", ".join(names[:5]) + (f" and {len(names) - 5} more" if len(names) > 5 else "")


def opened_at(intent: Intent) -> float:
    """Return when the last target gate was read back open, or when the intent was created if it opens none."""
    opens = {step.name for step in intent.steps if step.action is StepAction.OPEN}
    return max((record.at for record in intent.records if record.step in opens), default=intent.created_at)


def merged(accesses: tuple[Access, ...]) -> Access:
    """Return one access that covers all of them; the widest visibility wins."""
    width = [Visibility.SELECTED, Visibility.PRIVATE, Visibility.ALL]
    visibility = max((access.visibility for access in accesses), key=width.index, default=Visibility.SELECTED)
    repositories = {repository for access in accesses for repository in access.repositories}
    return Access(visibility, tuple(sorted(repositories)))


def before_image(intent: Intent, gate: GateRef) -> GateImage:
    """Return the gate's state before the first write of the intent."""
    return next(image for image in intent.before if image.gate == gate)


def own_writes(intent: Intent) -> tuple[Step, ...]:
    """Return the steps with requests of their own: opening one of two rival gates closes the other one.

    Raises:
        Refused: ``no-drill``: a standby can't be tested with jobs if opening it closes the active member.
    """
    opens = [step.gate for step in intent.steps if step.action is StepAction.OPEN]
    if intent.course is Course.VISIT and any(gate.variable for gate in opens):
        gate = opens[0]
        raise Refused(
            "no-drill",
            f"A drill would set {gate.variable} to {gate.scale_set}, which takes all jobs from the active"
            f" cluster. To test the standby, use runs-on: {gate.scale_set} in a workflow.",
        )
    return tuple(
        step
        for step in intent.steps
        if step.action is not StepAction.SHUT or not any(step.gate.rivals(gate) for gate in opens)
    )


def route(intent: Intent, outcome: Outcome) -> str:
    """Describe source and target of a switch that has ended."""
    pools, source, target = (", ".join(names) for names in (intent.pools, intent.source, intent.target))
    if intent.course is Course.VISIT:
        return f"{pools} on standby {target}"
    if intent.kind.routine:
        applied = outcome in {Outcome.DONE, Outcome.INCOMPLETE}
        verbs = ("opened", "closed") if applied else ("open", "close")
        moves = " and ".join(f"{verb} {names}" for verb, names in zip(verbs, (target, source), strict=True) if names)
        return f"{moves[:1].upper()}{moves[1:]} for {pools}" if applied else f"Tried to {moves} for {pools}"
    if not source:
        return f"{pools} in {target}"
    return f"{pools} from {source} to {target}" if target else f"{pools} in {source}"


def _order(fleet: Fleet, wanted: Move) -> Order:
    """Return fence-first if one of the pools requires it, as it is the stricter order."""
    orders = {fleet.pools[pool].policy.order for pool in wanted.pools}
    return Order.FENCE_FIRST if Order.FENCE_FIRST in orders else Order.MAKE_BEFORE_BREAK


def _course(wanted: Move, cause: Cause, order: Order) -> Course:
    if cause.kind is SwitchKind.DRILL:
        return Course.VISIT
    if not wanted.opens:
        return Course.SHUT_ONLY
    return course_of(order) if wanted.shuts else Course.OPEN_ONLY


def members_of(intent: Intent, action: StepAction, clusters: Collection[str]) -> tuple[str, ...]:
    """Return the members in these clusters whose gates the switch opens or closes."""
    names = (name for step in intent.steps if step.action is action for name in step.members)
    return tuple(name for name in names if cluster_of(name) in clusters)


def _clusters(intent: Intent, pool: str) -> tuple[set[str], set[str]]:
    """Return the clusters in which the pool's gates close, and those in which they open."""
    shut, opened = (
        {cluster_of(name) for name in members_of(intent, action, clusters) if pool_of(name) == pool}
        for action, clusters in ((StepAction.SHUT, intent.source), (StepAction.OPEN, intent.target))
    )
    return shut, opened


def _fence(intent: Intent, cluster: str) -> Fence:
    failed_return = intent.kind is SwitchKind.FAILOVER and bool(intent.undoes)
    return Fence(
        cluster, intent.id, intent.created_at, intent.reason, intent.kind, intent.by, intent.until, intent.code,
        failed_return,
    )  # fmt: skip


def _steps(fleet: Fleet, wanted: Move, course: Course, *, proven: bool) -> tuple[Step, ...]:
    opens = _gate_steps(fleet, wanted, StepAction.OPEN, wanted.opens)
    shuts = _gate_steps(fleet, wanted, StepAction.SHUT, wanted.opens if course is Course.VISIT else wanted.shuts)
    proofs = tuple(
        Step(f"{StepAction.VERIFY} {name}", StepAction.VERIFY, step.gate, (name,))
        for step in opens
        for name in step.members
        if proven and cluster_of(name) in wanted.target and _serves(wanted, name)
    )
    match course:
        case Course.FENCE_FIRST:
            return (*shuts, *opens, *proofs)
        case Course.VISIT:
            return (*opens, *proofs, *shuts)
        case _:
            return (*opens, *shuts, *proofs)


def _serves(wanted: Move, member: str) -> bool:
    """Return whether a job will be seen to start there: not on GitHub-hosted runners, which are not monitored.

    A standby that is only restored gets no jobs either.
    """
    pool, cluster = MemberName.parse(member)
    return cluster != HOSTED and all(cluster in state.open for state in wanted.back_to if state.pool == pool)


def _gate_steps(fleet: Fleet, wanted: Move, action: StepAction, gates: tuple[GateRef, ...]) -> tuple[Step, ...]:
    pools = frozenset(wanted.pools)
    return tuple(
        Step(
            name=f"{action} {gate}",
            action=action,
            gate=gate,
            members=tuple(member.name for member in fleet.sharing(gate) if member.pool in pools),
        )
        for gate in gates
    )


def _event(intent: Intent, step: Step) -> Event:
    match step.action:
        case StepAction.OPEN:
            return Event.OPENED if current_step(intent) else Event.RESTORED
        case StepAction.SHUT:
            last = intent.course is Course.MAKE_BEFORE_BREAK and current_step(intent) is None
            return Event.UNPROVABLE if last else Event.SHUT
        case StepAction.VERIFY:
            return Event.VERIFY_EXPIRED if unproven(intent) else Event.JOB_STARTED


MOST_DELETED = 50
"""Most repositories that are checked at GitHub; more are unlikely to have been deleted at once."""


def missing(intent: Intent, gate: GateRef, images: Iterable[GateImage]) -> tuple[Repository, ...]:
    """Return repositories that the switch would restore and that no gate of its pools lists any more.

    Args:
        intent: a switch that restores the gate to an earlier state.
        gate: the gate.
        images: the pools' gates, read fresh.
    """
    goal = goal_of(intent, gate)
    listed = {repository.id for image in images for repository in image.repositories}
    found = tuple(one for one in (goal.repositories if goal else ()) if one.id not in listed)
    return found if len(found) <= MOST_DELETED else ()


def without(intent: Intent, gate: GateRef, gone: Collection[Repository]) -> Intent:
    """Return the intent without access for these repositories."""
    goal = tuple(
        replace(image, repositories=tuple(one for one in image.repositories if one not in gone))
        if image.gate == gate
        else image
        for image in intent.goal
    )
    names = ", ".join(sorted(repository.full_name for repository in gone))
    return replace(intent, goal=goal, note=f"Skipped repositories that no longer exist on GitHub: {names}.")
