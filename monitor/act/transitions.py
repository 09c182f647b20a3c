"""Decide when a running switch rolls back, repeats steps or ends. Pure."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace

from monitor.act import plan
from monitor.assess.checks import FENCE
from monitor.decide.moves import FAILING, lost_either_way, objections, takes_no_jobs
from monitor.decide.overflow import RUNNING_JOBS
from monitor.decide.phases import Event, move
from monitor.decide.wording import UNDONE, agreeing
from monitor.model.fleet import Mode, Serve
from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.member_name import MemberName, member_name
from monitor.model.service import NO_RELIEF
from monitor.model.switch import Course, Intent, Outcome, Pause, Phase, PoolState, Step, StepAction, SwitchKind
from monitor.model.text import duration, full_stop
from monitor.model.verdict import Assessment, Check, GateState, Health, Subject, SubjectKind

MAX_AGAIN = 3
"""Times that a switch reopens a gate that is closed externally while it runs; after that an operator must decide."""

INTERRUPTED_AFTER = 120.0
"""Seconds without a request of the switch after which external changes count as deliberate and are kept."""

LAPSES_AFTER = 900.0
"""Seconds without a request of the switch after which its reason has to be confirmed again.

An operator's unprocessed request expires after the same time.
"""


def idle(intent: Intent, now: float) -> float:
    """Return the seconds since the switch last made progress, or tried to."""
    return now - max(intent.created_at, intent.tried_at or 0.0, *(record.at for record in intent.records))


def writes_next(intent: Intent) -> bool:
    """Return whether the switch continues by changing a gate, and does not only wait for its proof or its end."""
    step = plan.current_step(intent)
    return intent.phase is Phase.ROLLING_BACK or (step is not None and step.action is not StepAction.VERIFY)


def outdated(intent: Intent, assessment: Assessment, pauses: Iterable[Pause], now: float) -> str:
    """Return why the reason of an interrupted switch does not hold any more; empty if it does.

    The reason of an automatic failover is an outage that can still be observed. An operator's request has no such
    evidence: it ends with a later pause, or with time.
    """
    waited = idle(intent, now)
    if not intent.automatic:
        for pause in pauses:
            if pause.until > now and pause.since > now - waited and pause.pool in {"", *intent.pools}:
                return f"{pause.owner} paused automation after the switch was interrupted."
    if waited <= LAPSES_AFTER:
        return ""
    if not _is_active_failover(intent):
        return f"The switch was interrupted {duration(waited)} ago."
    if all(one is Health.HEALTHY for one in _seen(intent, assessment)):
        return (
            f"The switch was interrupted {duration(waited)} ago, and {agreeing(intent.source, 'has', 'have')}"
            " since recovered."
        )
    return ""


def unconfirmed(intent: Intent, assessment: Assessment, now: float) -> bool:
    """Return whether an interrupted failover has to wait until its source is seen failed, or healthy, again."""
    seen = _seen(intent, assessment)
    return idle(intent, now) > LAPSES_AFTER and _is_active_failover(intent) and Health.FAILED not in seen


def _is_active_failover(intent: Intent) -> bool:
    return intent.automatic and intent.kind is SwitchKind.FAILOVER and intent.phase is not Phase.ROLLING_BACK


def _seen(intent: Intent, assessment: Assessment) -> tuple[Health, ...]:
    names = plan.members_of(intent, StepAction.SHUT, intent.source)
    return tuple(assessment.member(name).seen for name in names)


def left_as_found(intent: Intent, state: PoolState, found: Collection[str], serve: Serve) -> PoolState:
    """Return the desired state after a switch that ends where it is: the clusters that are open at GitHub.

    An active/standby pool with several open gates keeps the desired state from before the switch, so the finding about
    the other gates (``BothOpen``) shows the next step.

    Args:
        intent: the switch.
        state: the pool's desired state during the switch.
        found: the clusters whose gates are open now.
        serve: of the pool's policy.
    """
    before = next((one for one in intent.states if one.pool == state.pool), state)
    overflow = (*before.overflow, *state.overflow)
    fences = {fence.cluster: fence for fence in (*before.all_fences, *state.all_fences)}
    known = {*before.open, *before.shed, *state.overflow}
    wanted = {*found} & known if serve is Serve.ONE else {*found}
    after = replace(
        state,
        epoch=state.epoch + 1,
        open=tuple(sorted(wanted or found)),
        fences=tuple(fence for fence in fences.values() if fence.cluster not in found or fence.cluster in overflow),
        suspended=(),
        phase=Phase.STABLE,
        intent="",
        reverts=0,
    )
    return after.with_roles(overflow, (*before.shed, *state.shed))


def modes_for(intent: Intent) -> frozenset[Mode]:
    """Return the modes in which an automatic switch may write. An approved overflow ends without a second approval."""
    ends = intent.kind in {SwitchKind.OVERFLOW_END, SwitchKind.SHED_END}
    return frozenset({Mode.AUTO, Mode.PROPOSE} if ends else {Mode.AUTO})


def turned(intent: Intent, assessment: Assessment) -> Event | None:
    """Return the event that ends a drill early: its standby fails, or an active member does."""
    if intent.course is not Course.VISIT or intent.phase is not Phase.VERIFYING:
        return None
    trying = [member_name(pool, cluster) for pool in intent.pools for cluster in intent.target]
    if any(assessment.member(name).seen is Health.FAILED for name in trying):
        return Event.TARGET_LOST
    serving = [member_name(state.pool, cluster) for state in intent.states for cluster in state.open]
    verdicts = [assessment.verdicts.get(Subject(SubjectKind.MEMBER, name)) for name in serving]
    lost = any(verdict is not None and verdict.seen is Health.FAILED for verdict in verdicts)
    return Event.SOURCE_LOST if lost else None


def lost(intent: Intent, assessment: Assessment) -> Event | None:
    """Return the event that rolls an automatic switch back before its target is open."""
    if intent.automatic and intent.kind.routine:
        return _routine_lost(intent, assessment)
    if not nothing_opened(intent) or not (intent.automatic or intent.course is Course.VISIT):
        return None
    if any(check.passed is False for check in failing(intent, assessment)):
        return Event.TARGET_LOST
    if intent.kind is not SwitchKind.FAILOVER:
        return None
    sources = plan.members_of(intent, StepAction.SHUT, intent.source)
    if all(_serves_again(name, intent, assessment) for name in sources):
        return Event.SOURCE_BACK
    return None


def _routine_lost(intent: Intent, assessment: Assessment) -> Event | None:
    """Return the event that ends a routine switch which is not safe any more. It does not wait for better readings."""
    if intent.course is Course.OPEN_ONLY:
        reasons = failing(intent, assessment)
        # The gate may be open already. While GitHub is slow, a rollback could read it as closed and leave it open.
        if intent.unanswered:
            reasons = tuple(check for check in reasons if check.passed is False and check.name != "github")
        return Event.TARGET_LOST if reasons else None
    for state in intent.states:
        staying = (member_name(state.pool, cluster) for cluster in state.open if cluster not in intent.source)
        if not any(assessment.flows.get(name, UNKNOWN_FLOW).service in RUNNING_JOBS for name in staying):
            return Event.TAKEN_BACK
    return None


def failed_target(intent: Intent, assessment: Assessment) -> str:
    """Return why a switch that waits for its proof can't get it: a target has failed for ``confirm_after``.

    Time before its gate opened does not count, nor does a problem that the operator knowingly overrode. A planned
    switch also ends once its target needs an overflow, or a variable has to move again, as neither can while it runs.
    """
    opened = plan.opened_at(intent)
    for name in plan.members_of(intent, StepAction.VERIFY, intent.target):
        verdict = assessment.verdicts.get(Subject(SubjectKind.MEMBER, name))
        relief, service = assessment.relief.get(name, NO_RELIEF), assessment.flows.get(name, UNKNOWN_FLOW).service
        planned = intent.kind is not SwitchKind.FAILOVER and intent.course is Course.MAKE_BEFORE_BREAK
        waited = verdict is not None and assessment.at - opened >= verdict.confirm_after
        if planned and waited and (relief.overflow or _returns_variable(intent)) and service in FAILING:
            return f"The target {name} is failing. {full_stop(relief.reason)}"
        if verdict is None or verdict.seen is not Health.FAILED or verdict.health is not Health.FAILED:
            continue
        finding = next((one for one in verdict.findings if one.reaction.switches), None)
        known = bool(intent.overrides) and verdict.seen_since <= opened
        if finding and not known and assessment.at - max(verdict.seen_since, opened) >= verdict.confirm_after:
            return f"The target {name} is failing. {finding.sentence}"
    return ""


def nothing_opened(intent: Intent) -> bool:
    """Return whether a rollback would change nothing, as no gate was opened or closed."""
    done = any(step.name in intent.finished for step in intent.steps)
    return intent.phase is Phase.OPENING and not done and not replacement_pending(intent)


def replacement_pending(intent: Intent) -> bool:
    """Return whether the switch has closed a gate and not yet opened its replacement."""
    shut = {step.gate for step in intent.steps if step.action is StepAction.SHUT}
    return intent.phase is Phase.OPENING and any(image.gate in shut for image in intent.after)


def seen_shut(intent: Intent, step: Step, assessment: Assessment, freshness: float) -> bool:
    """Return whether the step's gate was seen closed after the switch opened it; an older reading does not count."""
    fresh = assessment.at > plan.opened_at(intent) + freshness
    return fresh and any(assessment.gates.get(name) is GateState.SHUT for name in step.members)


def again(intent: Intent, undone: Sequence[Step]) -> Intent | None:
    """Return the intent with these steps and all later ones to be repeated; their records are kept under another name.

    None if there are no steps, and after ``MAX_AGAIN`` times.
    """
    if not undone:
        return None
    first = min(intent.steps.index(step) for step in undone)
    if sum(record.step == undone[0].name + UNDONE for record in intent.records) >= MAX_AGAIN:
        return None
    names = {step.name for step in intent.steps[first:]}
    records = tuple(
        replace(record, step=record.step + UNDONE) if record.step in names else record for record in intent.records
    )
    return replace(intent, records=records)


def last_phase(intent: Intent, outcome: Outcome) -> Phase:
    """Return the phase at the end; the last step has usually set it already."""
    match outcome:
        case Outcome.ROLLED_BACK:
            return move(intent.phase, Event.RESTORED, intent.course)
        case Outcome.ABANDONED if intent.phase is not Phase.STABLE:
            return move(intent.phase, Event.SUPERSEDED, intent.course)
        case _:
            return intent.phase


def failing(intent: Intent, assessment: Assessment) -> tuple[Check, ...]:
    """Return the readiness checks that rule out the targets, by the same criteria as the decision.

    The check for a fence is excluded, as the switch itself has lifted the fence.
    """
    states, found = {state.pool: state for state in intent.states}, list[Check]()
    for name in plan.members_of(intent, StepAction.OPEN, intent.target):
        pool, cluster = MemberName.parse(name)
        state = states.get(pool) or PoolState(pool, 0, ())
        reopens = (intent.kind.routine or _returns_variable(intent)) and cluster in (*state.shed, *state.fenced)
        # The decision has weighed a reopening for the other pools behind the gate.
        weighed = reopens or (intent.kind.routine and takes_no_jobs(name, assessment))
        if pool != intent.pools[0] and (weighed or lost_either_way(state, assessment)):
            continue
        if name in assessment.readiness:
            found += objections(name, assessment, state, reopens=reopens)
    return tuple(check for check in found if check.name != FENCE)


def _returns_variable(intent: Intent) -> bool:
    return intent.automatic and intent.kind is SwitchKind.FAILBACK and any(step.gate.variable for step in intent.steps)


def _serves_again(member: str, intent: Intent, assessment: Assessment) -> bool:
    """Return whether a job has started there since; a healthy state alone proves nothing shortly after a start."""
    started = assessment.last_job_at.get(member)
    return assessment.member(member).seen is Health.HEALTHY and started is not None and started > intent.created_at
