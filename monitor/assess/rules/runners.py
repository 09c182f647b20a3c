"""Rules about runners that do not start, or that use a slot without running a job."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace

from monitor.assess.flow import (
    aged,
    bound_in_vain,
    full,
    group_quiet,
    left_over,
    may_wait,
    oldest_wait,
    serves,
    short_of_runners,
    starved,
    unregistered,
)
from monitor.assess.listener_memory import last_words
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
from monitor.assess.view import MemberView, View
from monitor.model.kubernetes import NO_POD, POD_FAILED, RunnerTrouble
from monitor.model.text import count, span
from monitor.model.verdict import Evidence, Finding, Health, Reaction, Severity, SubjectKind

_REASONS = 3

_EXPLAIN = "arc-monitor explain {pool}"

_LISTENER_DOWN = (
    "Its listener's last words say why; no runner is at fault.",
    "kubectl --context {context} -n {listener_namespace} logs {listener} --tail=50 --timestamps",
    "kubectl --context {context} -n {listener_namespace} get autoscalinglisteners,pods",
    _EXPLAIN,
)

_NONE_CREATED = (
    "No pod is at fault. The listener asks for runners and the controller creates them: look at both.",
    "kubectl --context {context} -n {listener_namespace} logs {listener} --tail=20 --timestamps",
    CONTROLLER_LOG,
    _EXPLAIN,
)


@dataclass(frozen=True, slots=True)
class _Gap:
    """Runners that are wanted and do not run; ``assigned`` of the wanted ones are for jobs, the others are kept idle.

    ``untried`` means that ARC has not even created them, which it does only while the listener requests them.
    """

    since: float
    wanted: int
    running: int
    pending: int
    failed: int
    assigned: int
    untried: bool

    @property
    def most(self) -> bool:
        """Return whether at least half of the wanted runners do not run."""
        return (self.wanted - self.running) * 2 >= self.wanted

    @property
    def text(self) -> str:
        wanted = count(self.wanted, "runner")
        return f"{wanted} wanted, {self.running} running, {self.pending} pending, {self.failed} failed"


def _runners_pending(view: View) -> Iterator[Finding]:
    """Report that a member gets jobs, and the runners for them do not start."""
    for member in view.members:
        gap, few = _gap(member), _too_few(member, view.now)
        lasted = member.at - gap.since if gap else 0.0
        # Where some jobs still start, minutes without a start only mean that the few runners have long jobs.
        if few is not None and serves(member, member.thresholds.queue_age):
            yield few
        elif gap is not None and lasted >= member.thresholds.pending_after:
            yield _none_started(view, member, gap, lasted)
        elif few is not None:
            yield few


def _gap(member: MemberView) -> _Gap | None:
    stuck, sets, scale_set = member.memory.stuck, member.runner_sets, member.scale_set
    if stuck is None or not sets or scale_set is None:
        return None
    wanted, running = sum(one.desired for one in sets), sum(one.running for one in sets)
    pending, failed = sum(one.pending for one in sets), sum(one.failed for one in sets)
    if wanted <= running:
        return None
    untried, listener = not pending and not failed, member.listener
    # A started job ends the period too: in a full cluster, one job starts when another has ended.
    since = max(stuck.since, member.last_job_at or stuck.since)
    if untried and listener is not None and listener.ran_for is not None and not listener.looping:
        since = max(since, member.at - listener.ran_for)  # it has only now asked for them
    return _Gap(since, wanted, running, pending, failed, max(0, wanted - scale_set.min_runners), untried)


def _too_few(member: MemberView, now: float) -> Finding | None:
    """Return the finding about runners that start only where others have ended, while users wait."""
    lacked, text, waits = member.memory.lacked, short_of_runners(member), aged(member, now)
    if waits is None or lacked is None or not text or full(member):
        return None
    facts = (member.cluster_fact(text), *_reasons(member), waits)
    sentence = f"{member.name} can't start enough runners: {text}; {waits.text}."
    return replace(_pending_ticket(member, sentence, facts, lacked.since), impact=True)


def _none_started(view: View, member: MemberView, gap: _Gap, lasted: float) -> Finding:
    where = f"{member.name}"
    facts = (member.cluster_fact(f"{gap.text}, and none has started for {span(lasted)}", member.at), *_reasons(member))
    if gap.assigned == 0:
        sentence = (
            f"The idle runners that {where} should keep do not start ({gap.text}) for {span(lasted)}; no job waits "
            "for them yet."
        )
        return _pending_ticket(member, sentence, facts, gap.since)
    if not gap.most:
        why = "ARC creates none" if gap.untried else "the cluster is full"
        sentence = f"{where} can't start more runners for {span(lasted)} ({gap.text}): {why}."
        return _pending_ticket(member, sentence, facts, gap.since)
    if member.awaits_nodes(lasted):
        sentence = f"{where} waits for new nodes for {span(lasted)} ({gap.text}): the cluster's autoscaler adds them."
        return replace(_pending_ticket(member, sentence, facts, gap.since), impact=True)
    none = f"and ARC has created none for {span(lasted)}" if gap.untried else f"none started for {span(lasted)}"
    sentence = f"{where} takes jobs but starts no runners: {count(gap.assigned, 'job')} assigned, {gap.text}, {none}."
    hints = _NONE_CREATED if gap.untried else (*for_runners(member.troubles), _EXPLAIN)
    impact = True
    if gap.untried and member.listener_down:
        impact, listener = may_wait(view, member), member.listener
        down = "hangs" if listener is not None and listener.hangs else "is down"
        sentence = (
            f"{where} has started no runner for {span(lasted)}: its listener {down}. It last asked for "
            f"{count(gap.wanted, 'runner')}, of which {gap.running} run."
        )
        death = listener.death if listener else None
        facts, hints = (*facts, *((last_words(member, death),) if death else ())), _LISTENER_DOWN
    return RUNNERS_PENDING.finding(
        member.name,
        sentence,
        facts + _github_evidence(member, view.now) + _service_evidence(member),
        health=Health.FAILED,
        names=member.names,
        since=gap.since,
        impact=impact,
        hints=hints,
    )


def _pending_ticket(member: MemberView, sentence: str, facts: tuple[Evidence, ...], since: float) -> Finding:
    return RUNNERS_PENDING.finding(
        member.name,
        sentence,
        facts,
        health=Health.DEGRADED,
        names=member.names,
        since=since,
        reaction=Reaction.ALERT,
        severity=Severity.TICKET,
        hints=(*for_runners(member.troubles), _EXPLAIN),
    )


def _github_evidence(member: MemberView, now: float) -> tuple[Evidence, ...]:
    """Return evidence from GitHub that jobs wait too long or that none starts in the group; () if there is none."""
    found = starved(member, now) or aged(member, now)
    if found is not None:
        return (found,)
    if group_quiet(member) and member.counts is not None:
        window = span(member.starts_within)
        busy = member.counts.working
        text = f"no job has started in runner group {member.member.gate.group} for {window} or more, {busy} running"
        return (member.github_fact(text),)
    return ()


def _reasons(member: MemberView) -> tuple[Evidence, ...]:
    """Return the most frequent reasons why runners do not start, as ARC and Kubernetes report them."""
    return tuple(
        member.cluster_fact(
            f"{one.count} {one.phase} {one.reason}".rstrip() + (f": {one.message}" if one.message else "")
        )
        for one in member.troubles[:_REASONS]
    )


def _service_evidence(member: MemberView) -> tuple[Evidence, ...]:
    """Return evidence from the Actions service that assigned jobs have no runners; () if there is none."""
    reported = bound_in_vain(member)
    return (reported,) if reported else ()


RUNNERS_PENDING = Rule(
    code="RunnersPending",
    catalogue=("D1", "D3", "D4", "D5", "D9"),
    title="Runners do not start",
    looks_for="runners wanted for assigned jobs that do not run, none started for pending_after; half of them or more",
    evidence_against="a runner that starts, or no more runners wanted; the same in the other clusters; nodes that the "
    "autoscaler is adding, for ten minutes",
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
)


def _runners_offline(view: View) -> Iterator[Finding]:
    """Report that runners run in the cluster and are offline at GitHub, so they use slots and get no jobs."""
    for member in view.members:
        lost = unregistered(member)
        if lost is None:
            late, some = aged(member, view.now), left_over(member)
            if late is not None and some is not None:
                yield _partly_offline(member, some, late)
            continue
        waits = starved(member, view.now)
        felt = f"; {waits.text}" if waits else ""
        yield RUNNERS_OFFLINE.finding(
            member.name,
            f"The runners of {member.name} take no jobs: {lost.text}{felt}. Their pods are gone or can't reach GitHub.",
            (lost, member.cluster_fact("runners run"), *((waits,) if waits else ())),
            health=Health.FAILED if waits else Health.DEGRADED,
            names=member.names,
            impact=waits is not None,
            reaction=Reaction.SWITCH_MEMBER if waits else Reaction.ALERT,
        )


def _partly_offline(member: MemberView, lost: Evidence, late: Evidence) -> Finding:
    """Return the finding about runners that use up slots, so that jobs wait, while other jobs still start."""
    return RUNNERS_OFFLINE.finding(
        member.name,
        f"Runners of {member.name} take no jobs and keep their slots: {lost.text}; {late.text}.",
        (lost, member.cluster_fact("runners run"), late),
        health=Health.DEGRADED,
        names=member.names,
        impact=True,
        reaction=Reaction.ALERT,
        severity=Severity.TICKET,
    )


RUNNERS_OFFLINE = Rule(
    code="RunnersOffline",
    catalogue=("D1",),
    title="Runners run in the cluster, and GitHub lists none as online",
    looks_for="runners that run according to the cluster for queue_age, while GitHub lists none of their runner "
    "group as online; a switch needs jobs that wait and do not start. Fewer than half online, while jobs wait for "
    "longer than queue_age, is an alert",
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
        waits = aged(member, view.now)
        why = troubles[0].message or troubles[0].reason or "no reason is given"
        yield SLOTS_LOST.finding(
            member.name,
            f"Runners that can't start use {failed} of {slots} slots of {member.name}, for {span(lasted)}: {why}.",
            (member.cluster_fact(f"{failed} runners can't start: {why}"), *((waits,) if waits else ())),
            health=Health.DEGRADED if waits else Health.HEALTHY,
            names=member.names,
            since=member.at - lasted,
            impact=waits is not None,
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
        if idle <= 0 or own is None or oldest_wait(member, view.now) is not None:
            continue
        wanted = sum(one.desired for one in member.runner_sets or ())
        group = member.member.gate.group
        yield RUNNERS_IDLE.finding(
            member.name,
            f"{count(idle, 'runner')} of {member.name} {'has' if idle == 1 else 'have'} been idle for more than an "
            f"hour: GitHub counts jobs for them that have ended. They cost as much as busy ones.",
            (
                member.github_fact(
                    f"in runner group {group}, {idle} more runners than minRunners were idle all the time"
                ),
                member.cluster_fact(f"its listener requests {wanted} runners, and minRunners is {own.min_runners}"),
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
    idle = member.saw.idle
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
        runners, busy = sum(one.running for one in member.runner_sets or ()), member.counts.working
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
)
