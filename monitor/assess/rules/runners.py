"""Rules about runners that do not start, or that use a slot without running a job."""

from collections import Counter
from collections.abc import Iterator

from monitor.assess.evidence import overdue
from monitor.assess.rule import (
    CONTROLLER_LOG,
    CRASHED,
    DELETE_FAILED,
    DELETE_PODLESS,
    NOT_STARTED,
    QUOTA,
    REINSTALL,
    REMOVE_IDLE,
    Rule,
    for_runners,
)
from monitor.assess.runner_causes import cause, main_trouble, short_cause
from monitor.assess.runner_facts import left_over, unregistered
from monitor.assess.service import JobFlow
from monitor.assess.view import MemberView, View
from monitor.model.kubernetes import NO_POD, POD_FAILED, RunnerTrouble
from monitor.model.signal import Path
from monitor.model.text import count, span
from monitor.model.verdict import Evidence, Finding, Health, Reaction, Severity, SubjectKind, Trait

_REASONS = 3

_EXPLAIN = "arc-monitor explain {pool}"

_NONE_CREATED = (
    "No pod is at fault. The listener asks for runners and the controller creates them: look at both.",
    "kubectl --context {context} -n {listener_namespace} logs {listener} --tail=20 --timestamps",
    CONTROLLER_LOG,
    _EXPLAIN,
)


def _runners_pending(view: View) -> Iterator[Finding]:
    """Report that runners are wanted and do not start, or that too few do."""
    for member in view.members:
        stuck, flow = member.memory.stuck, view.flows[member.name]
        if member.wanted <= member.running or member.scale_set is None:
            continue
        created = any(one.pending or one.failed for one in member.runner_sets or ())
        trouble = main_trouble(member.troubles) if created else None
        why = f": {cause(trouble)}" if trouble else ""
        if flow.backlog is not None and flow.backlog.source is Path.KUBERNETES:
            lasted, since = flow.stalled_for, flow.backlog.stalled_since
            if lasted >= member.thresholds.pending_after and not flow.holding:
                jobs, none = count(flow.backlog.count, "job"), "none has started" if created else "ARC has created none"
                sentence = (
                    f"Runners of {member.name} aren't starting, with {jobs} queued{why}. It has {_counts(member)}; "
                    f"{none} for {span(lasted)}."
                )
            elif flow.overdue and not flow.at_limit:
                sentence, since = _too_few(member, flow, why), member.at - flow.waited
            else:
                continue
        elif stuck is not None and not member.listener_down and _only_spares(member, stuck.since):
            since = stuck.since
            sentence = f"The idle runners of {member.name} aren't starting{why}. No job needs them yet."
        else:
            continue
        yield RUNNERS_PENDING.finding(
            member.name,
            sentence,
            (member.cluster_fact(_counts(member)), *_reasons(member)),
            health=Health.DEGRADED,
            names=member.names,
            since=since,
            hints=(*for_runners(member.troubles), _EXPLAIN) if created else _NONE_CREATED,
            cause=short_cause(trouble) if trouble else "",
        )


def _only_spares(member: MemberView, since: float) -> bool:
    return member.at - max(since, member.last_job_at or since) >= member.thresholds.pending_after


def _too_few(member: MemberView, flow: JobFlow, why: str) -> str:
    what = f"The cluster can't start enough runners{why}"
    if member.memory.progress_at >= member.at:
        what = "Nodes are being added or images pulled"
    elif flow.progressing:
        what = f"The member has just opened, and its first node may still be starting{why}"
    return f"Jobs of {member.name} are queued for {span(flow.waited)}. {what}. It has {_counts(member)}."


def _counts(member: MemberView) -> str:
    sets = member.runner_sets or ()
    pending, failed = sum(one.pending for one in sets), sum(one.failed for one in sets)
    return f"{count(member.wanted, 'runner')} wanted, {member.running} running, {pending} pending, {failed} failed"


def _reasons(member: MemberView) -> tuple[Evidence, ...]:
    """Return the most frequent reasons why runners do not start, as ARC and Kubernetes report them."""
    return tuple(
        member.cluster_fact(
            f"{one.count} {one.phase} {one.reason}".rstrip() + (f": {one.message}" if one.message else "")
        )
        for one in member.troubles[:_REASONS]
    )


RUNNERS_PENDING = Rule(
    code="RunnersPending",
    catalogue=("D1", "D3", "D4", "D5", "D9"),
    title="Runners do not start",
    looks_for="runners that are wanted and do not run: none has started for pending_after, or a job has waited for "
    "queue_age",
    evidence_against="a runner that starts, or no more runners wanted; the same in the other clusters; nodes that the "
    "autoscaler is adding, or images that are being pulled, for ten minutes",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_runners_pending,
    hints=(
        *NOT_STARTED,
        *CRASHED,
        *QUOTA,
        *DELETE_FAILED,
        _EXPLAIN,
    ),
    sources=("pytorch/ci-infra#499", "ARC#4515", "ARC#4654", "ARC#3428", "JiRaska/open-bank-oss#908"),
    runbook="runners-pending",
    alert="ArcMonitorMemberFailed",
    traits=Trait.SYMPTOM | Trait.MAYBE_GITHUB,
)


def _runners_offline(view: View) -> Iterator[Finding]:
    """Report that runners run in the cluster and are offline at GitHub, so they use slots and get no jobs."""
    for member in view.members:
        lost = unregistered(member) or (left_over(member) if view.flows[member.name].overdue else None)
        if lost is not None:
            yield RUNNERS_OFFLINE.finding(
                member.name,
                f"Runners of {member.name} take no jobs: {lost.text}. Their pods are gone or can't reach GitHub.",
                (lost, member.cluster_fact("runners run")),
                health=Health.DEGRADED,
                names=member.names,
            )


RUNNERS_OFFLINE = Rule(
    code="RunnersOffline",
    catalogue=("D1",),
    title="Runners run in the cluster, and GitHub lists none as online",
    looks_for="runners that run according to the cluster for queue_age, while GitHub lists none of their runner "
    "group as online; or fewer than half of them, while jobs wait for longer than queue_age",
    evidence_against="a runner of the group that is online at GitHub, or none that runs",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_runners_offline,
    hints=(
        "kubectl --context {context} -n {namespace} get ephemeralrunners,pods",
        "A runner with a pod can't reach GitHub: its log shows why (a proxy, a private certificate authority).",
        (
            "A runner without a pod is left over and keeps its slot (ARC#4148). Delete those; ARC creates new ones. "
            "This can't be undone: a job that GitHub still shows on such a runner has lost its pod and ends as failed:"
        ),
        DELETE_PODLESS,
    ),
    sources=("ARC#4148", "ARC#4197", "ARC#3651", "ARC#4395"),
    runbook="runners-offline",
    alert="ArcMonitorMemberFailed",
)


def _slots_lost(view: View) -> Iterator[Finding]:
    """Report that runners that can't start use most slots of a scale set, while others keep working."""
    for member in view.members:
        own, sets = member.scale_set, member.runner_sets
        after = member.thresholds.pending_after
        troubles = [one for one in member.troubles if _blocks_slot(one) and member.at - one.since >= after]
        if own is None or not sets or not troubles:
            continue
        failed = sum(one.count for one in troubles if one.phase != "Failed") + sum(one.failed for one in sets)
        slots = own.max_runners or sum(one.desired for one in sets)
        lasted = member.at - min(one.since for one in troubles)
        if 2 * failed < slots:
            continue
        why = troubles[0].message or troubles[0].reason or "no reason is given"
        yield SLOTS_LOST.finding(
            member.name,
            f"Runners that can't start use {failed} of {slots} slots of {member.name}, for {span(lasted)}: {why}.",
            (member.cluster_fact(f"{failed} runners can't start: {why}"),),
            health=Health.DEGRADED if overdue(view, member) else Health.HEALTHY,
            names=member.names,
            since=member.at - lasted,
            hints=for_runners(troubles),
        )


def _blocks_slot(one: RunnerTrouble) -> bool:
    """Return whether a runner keeps its slot and will not start soon.

    A runner whose pod exceeds a quota fails up to ARC 0.13.0; later releases keep it waiting without a pod.
    """
    return one.phase == "Failed" or one.reason in {NO_POD, POD_FAILED}


SLOTS_LOST = Rule(
    code="SlotsLost",
    catalogue=("D3",),
    title="Runners that can't start use up most of the slots",
    looks_for="runners that failed, crash or get no pod in at least half of the slots (maxRunners) for pending_after, "
    "whether others work or not",
    evidence_against="fewer such runners",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_slots_lost,
    hints=(*QUOTA, *CRASHED, *DELETE_FAILED),
    sources=("ARC#3629", "ARC#3191", "actions/runner#3609"),
    runbook="slots-lost",
    alert="ArcMonitorFinding",
)


def _runners_idle(view: View) -> Iterator[Finding]:
    """Report that ARC keeps runners for jobs that GitHub still counts, although they ended long ago."""
    suspects = [member for member in view.members if _always_idle(member)]
    if not suspects:
        return
    sharing, kept = Counter(map(_place, view.members)), Counter[tuple[str, str, str]]()
    for member in view.members:
        kept[_place(member)] += _kept_idle(member)
    for member in suspects:
        place, own = _place(member), member.scale_set
        idle = _idle(member, kept[place], alone=sharing[place] == 1)
        if idle <= 0 or own is None or (member.queue is not None and member.queue.count):
            continue
        group = member.member.gate.group
        yield RUNNERS_IDLE.finding(
            member.name,
            f"{count(idle, 'runner')} of {member.name} {'has' if idle == 1 else 'have'} been idle for more than an "
            f"hour: GitHub counts jobs for them that have ended. They cost as much as busy ones.",
            (
                member.github_fact(
                    f"in runner group {group}, {idle} more runners than minRunners were idle all the time"
                ),
                member.cluster_fact(
                    f"its listener requests {member.wanted} runners, and minRunners is {own.min_runners}"
                ),
            ),
            health=Health.HEALTHY,
            names=member.names,
        )


def _place(member: MemberView) -> tuple[str, str, str]:
    """Return the runner group of a member, and the cluster that it is used in."""
    gate = member.member.gate
    return member.member.cluster, gate.connection, gate.group


def _always_idle(member: MemberView) -> int:
    """Return how many runners of the member's group were idle for an hour or longer."""
    idle = member.group_memory.idle
    return 0 if idle is None or member.spread else idle.low or 0


def _idle(member: MemberView, kept: int, *, alone: bool) -> int:
    """Return how many runners of a member were idle all the time, beyond those that it should keep idle.

    GitHub lists the runners of a group, which may be those of other scale sets; ``kept`` is the sum of ``minRunners``.
    """
    always = _always_idle(member) - kept
    own = _idle_now(member, alone=alone) if always > 0 else 0
    return min(always, own) if 2 * own >= always else 0


def _idle_now(member: MemberView, *, alone: bool) -> int:
    """Return how many of a member's own runners have no job now, beyond ``minRunners``; 0 if it is not known.

    Only the Actions service counts the busy ones of each scale set, if several are in the group.
    """
    counted = member.service.found.statistics if member.service and member.service.found else None
    if alone and member.counts is not None:
        runners, busy = member.running, member.counts.working
    elif counted is not None and counted.registered is not None and counted.busy is not None:
        runners, busy = counted.registered, counted.busy
    else:
        return 0
    return max(0, runners - busy - _kept_idle(member))


def _kept_idle(member: MemberView) -> int:
    """Return how many idle runners are normal: ``minRunners``, and one for each job that a former runner set still has.

    The listener counts those jobs too, so ARC starts runners for them in the new set.
    """
    former = sum(one.running for one in member.runner_sets or () if one.deleting)
    return former + (member.scale_set.min_runners if member.scale_set else 0)


RUNNERS_IDLE = Rule(
    code="RunnersIdle",
    catalogue=("E2",),
    title="Runners stay idle and cost money",
    looks_for="more idle runners than minRunners for an hour or longer, for which the listener counts jobs, while no "
    "job waits",
    evidence_against="a moment without such runners",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_runners_idle,
    hints=(
        "Let ARC remove the runners without a job. Running jobs continue:",
        REMOVE_IDLE,
        "If ARC starts as many again, GitHub's count is wrong for good, and only a new scale set ends that.",
        *REINSTALL,
    ),
    sources=("ARC#4397", "ARC#4595"),
    runbook="runners-idle",
    alert="ArcMonitorFinding",
    chore=True,
)
