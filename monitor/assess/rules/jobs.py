"""Rules about jobs that wait or fail."""

import math
from collections.abc import Iterator

from monitor.assess.evidence import queued, waiting
from monitor.assess.rule import EXPLAIN_JOB, REINSTALL, REMOVE_IDLE, Rule
from monitor.assess.runner_facts import bound_in_vain, ended, lost_jobs, tally_of
from monitor.assess.view import MemberView, View
from monitor.model.flow import WINDOW, JobCounts
from monitor.model.service import Service
from monitor.model.text import count, span
from monitor.model.verdict import Evidence, Finding, Health, Reaction, Severity, SubjectKind, Trait


def _jobs_bound_in_vain(view: View) -> Iterator[Finding]:
    """Report that jobs are assigned to a scale set that has had no runner for longer than a start takes."""
    for member in view.members:
        reported = bound_in_vain(member)
        flow = view.flows[member.name]
        if reported is None or flow.progressing:
            continue
        alone = "" if flow.backlog else "; no other source confirms it, and this count can be wrong"
        yield JOBS_BOUND_IN_VAIN.finding(
            member.name,
            f"GitHub has {reported.text}: jobs for {member.name} wait where no runner can take them{alone}.",
            (reported,),
            health=Health.DEGRADED,
            names=member.names,
            since=member.served.starved.since if member.served.starved else None,
        )


JOBS_BOUND_IN_VAIN = Rule(
    code="JobsBoundInVain",
    catalogue=("D1", "D9", "E5"),
    title="Jobs are assigned to a scale set without runners",
    looks_for="the Actions service counts jobs that are assigned to the scale set and not one registered runner, for "
    "pending_after; a switch needs jobs that wait too long as well, and an operator's approval where ARC has "
    "room and asks for no runner",
    evidence_against="a runner that registers, or no assigned jobs; after an incident the count may stay too high",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_jobs_bound_in_vain,
    hints=(
        EXPLAIN_JOB,
        "arc-monitor explain {pool}",
        "kubectl --context {context} -n {namespace} get ephemeralrunnersets,ephemeralrunners",
        "kubectl --context {context} -n {listener_namespace} logs {listener} --tail=20 --timestamps",
        "Jobs that are assigned here are not offered to another cluster. To list them:",
        "arc-monitor stranded {pool}",
        "Restarts do not correct a count that stayed too high after an incident (ARC#4397).",
        *REINSTALL,
    ),
    sources=("ARC#3420", "ARC#4397", "ARC#4602", "pytorch/ci-infra#921"),
    runbook="jobs-bound-in-vain",
    alert="ArcMonitorFinding",
    traits=Trait.SYMPTOM | Trait.MAYBE_GITHUB,
)


def _jobs_not_scaled(view: View) -> Iterator[Finding]:
    """Report that a listener has assigned jobs that do not run, and requests no runners for them."""
    for member in view.members:
        period, reported, own = member.memory.unserved, member.gauges, member.scale_set
        if period is None or reported is None or own is None:
            continue
        # In a busy scale set there is always a newly assigned job. A job that starts proves that runners are requested.
        since = max(period.since, member.last_job_at or period.since)
        if period.last - since < member.thresholds.pending_after:
            continue
        full = own.max_runners is not None and (reported.running or 0) >= own.max_runners > 0
        if full or (reported.assigned or 0) <= (reported.running or 0):
            continue
        jobs = count(reported.assigned or 0, "job")
        why = "maxRunners is 0" if own.max_runners == 0 else "it asks for no more runners"
        sentence = (
            f"The listener of {member.name} has {jobs} assigned and {reported.running} running for "
            f"{span(period.last - since)}, and {why}: the others wait where no runner will take them."
        )
        yield JOBS_NOT_SCALED.finding(
            member.name,
            sentence,
            (member.cluster_fact(f"the listener's metrics: {jobs} assigned, {reported.running} running"),),
            health=Health.DEGRADED,
            names=member.names,
            since=since,
        )


JOBS_NOT_SCALED = Rule(
    code="JobsNotScaled",
    catalogue=("D9", "E5"),
    title="A listener has jobs and asks for no runners",
    looks_for="gha_assigned_jobs above gha_running_jobs for pending_after while the EphemeralRunnerSet asks for no "
    "more runners than run (needs listener_metrics); a switch needs jobs that wait too long as well, and an "
    "operator's approval unless maxRunners is 0",
    evidence_against="runners that are asked for, or no more assigned jobs",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_jobs_not_scaled,
    hints=(
        EXPLAIN_JOB,
        (
            "kubectl --context {context} -n {namespace} get autoscalingrunnerset {scale_set} "
            "-o jsonpath='{{.spec.maxRunners}}'"
        ),
        "kubectl --context {context} -n {listener_namespace} logs {listener} --tail=50 --timestamps",
        "If the listener's log shows jobs but no number, GitHub's count is wrong: open a ticket with that log.",
        "arc-monitor stranded {pool}",
        "Restarts do not correct a count that stayed too high after an incident (ARC#4397).",
        *REINSTALL,
    ),
    sources=("ARC#3446", "ARC#3420", "ARC#3953", "pytorch/ci-infra#921"),
    runbook="jobs-not-scaled",
    alert="ArcMonitorFinding",
    traits=Trait.SYMPTOM | Trait.MAYBE_GITHUB,
)


WINDOWS = (WINDOW / 3, WINDOW)
"""Windows in seconds, shortest first, so that a busy member is judged by its newest jobs."""

FEWEST = 10
"""Fewest failed jobs within a window; a smaller number may come from one change to one workflow."""

SHARE = 0.9
"""Lowest share of failed jobs; a healthy member also runs jobs that succeed."""

BRIEF = 60.0
"""Longest average duration of the failed jobs, in seconds: too short for a build, long enough to create a container."""


_VANISHED = (
    (
        "Usual causes are nodes that evict pods because memory or disk runs out, nodes that are removed while runners "
        "work (spot instances, an autoscaler), and a memory limit that is too low."
    ),
    "kubectl --context {context} -n {namespace} get events --sort-by=.lastTimestamp | tail -20",
    "kubectl --context {context} get nodes",
    "arc-monitor explain {pool}",
)

ENOUGH = 20
"""Fewest ended jobs that show which share is usual."""

SURE = 2.6
"""Standard deviations of the interval in which a share is taken to lie: 99 %."""

MOST = 0.4
"""Highest share of failing jobs that may be usual where none is known."""

CLEARLY = 0.1
"""Difference of two shares that people would notice."""


def _jobs_fail(view: View) -> Iterator[Finding]:
    """Report that more jobs fail than usual.

    Where all fail within seconds, the member is free again at once and attracts most jobs.
    """
    for member in view.members:
        if not tally_of(member).marks and not member.group_memory.lost:
            continue
        counted = ((window, ended(member, view.now, window)) for window in WINDOWS)
        window, jobs = next(((window, jobs) for window, jobs in counted if jobs and _failing(jobs)), (0.0, None))
        if jobs is None:
            if (more := _more_than_usual(view, member) or _lost(view, member)) is not None:
                yield more
            continue
        elsewhere = _well_elsewhere(view, member)
        text = _failures(jobs, window)
        one_repository = not elsewhere and jobs.failed_alike >= SHARE * jobs.failed
        where = " They belong to one repository, whose workflow is the likely cause." if one_repository else ""
        yield JOBS_FAIL.finding(
            member.name,
            f"The jobs of {member.name} start and fail at once: {text}.{where}",
            (_counted_fact(member, text), *elsewhere),
            health=Health.FAILED if elsewhere else Health.DEGRADED,
            names=member.names,
            impact=True,
            severity=Severity.TICKET if one_repository else None,
        )


def _lost(view: View, member: MemberView) -> Finding | None:
    """Return the finding about a member whose runners vanish with their job, which GitHub ends 10 minutes later."""
    lost = lost_jobs(view, member)
    if lost < FEWEST or not member.expected:
        return None
    text = f"{lost} jobs lost their runner within {span(WINDOW)}"
    return JOBS_FAIL.finding(
        member.name,
        f"Runners of {member.name} vanish while they run a job: {text}.",
        (member.github_fact(f"{text}: it went offline"), member.cluster_fact("the cluster no longer has them")),
        health=Health.DEGRADED,
        names=member.names,
        impact=True,
        reaction=Reaction.ALERT,
        hints=_VANISHED,
    )


def _failures(jobs: JobCounts, window: float) -> str:
    each = span(jobs.failed_seconds / jobs.failed)
    return f"{jobs.failed} of {jobs.failed + jobs.succeeded} jobs failed within {span(window)}, after {each} each"


def _counted_fact(member: MemberView, text: str) -> Evidence:
    return member.github_fact(text) if member.group_memory.jobs.read else member.cluster_fact(text)


def _more_than_usual(view: View, member: MemberView) -> Finding | None:
    """Return the finding about a member where clearly more jobs fail than in the pool's others, or than before.

    The pool's members run the same workflows, so what differs is the cluster. Without others, a broken workflow may
    have raised the share as well. While nothing is known to compare with, most jobs have to fail.
    """
    jobs = ended(member, view.now)
    known = (member.subject, JOBS_FAIL.code) in view.memory.sightings  # it does not come and go at the limits
    if jobs is None or jobs.failed < (FEWEST / 2 if known else FEWEST):
        return None
    others = [one for one in view.pools[member.pool.name] if one.name != member.name]
    lately = sum((counted for one in others if (counted := ended(one, view.now)) is not None), JobCounts())
    if 2 * _share(lately) > _share(jobs):
        return None  # they fail there as well: a workflow, or something that all clusters share
    beside, before = sum((tally_of(one).usual for one in others), JobCounts()), tally_of(member).usual - jobs
    most, share = MOST, "what is usual there is not known yet"
    for usual, where in ((before, "before"), (beside, "in the pool's other clusters")):
        if usual.succeeded + usual.failed >= ENOUGH:
            most, share = _at_most(usual), f"{usual.failed} of {usual.succeeded + usual.failed} {where}"
    if _at_least(jobs) < most + (0.0 if known else CLEARLY):
        return None
    text = _failures(jobs, WINDOW)
    return JOBS_FAIL.finding(
        member.name,
        f"More jobs of {member.name} fail than usual: {text}; {share}.",
        (_counted_fact(member, text), _counted_fact(member, share)),
        health=Health.DEGRADED,
        names=member.names,
        impact=True,
        reaction=Reaction.ALERT,
        severity=Severity.TICKET,
    )


def _share(jobs: JobCounts) -> float:
    return jobs.failed / max(1, jobs.failed + jobs.succeeded)


def _at_least(jobs: JobCounts) -> float:
    """Return the lowest share of failing jobs that a count makes likely."""
    return _bound(jobs, -1)


def _at_most(jobs: JobCounts) -> float:
    """Return the highest share of failing jobs that a count makes likely."""
    return _bound(jobs, 1)


def _bound(jobs: JobCounts, side: int) -> float:
    """Return a bound of the Wilson score interval, which also holds for few jobs and for shares near 0 and 1."""
    number, share, square = jobs.failed + jobs.succeeded, _share(jobs), SURE**2
    middle = share + square / (2 * number)
    spread = SURE * math.sqrt(share * (1 - share) / number + square / (4 * number**2))
    return (middle + side * spread) / (1 + square / number)


def _failing(jobs: JobCounts) -> bool:
    return jobs.failed >= FEWEST and _share(jobs) >= SHARE and jobs.failed_seconds <= BRIEF * jobs.failed


def _well_elsewhere(view: View, member: MemberView) -> tuple[Evidence, ...]:
    """Return evidence that jobs of the same organisation succeed in another cluster.

    If they fail everywhere, no cluster is at fault.
    """
    for other in view.by_connection[member.member.gate.connection]:
        jobs = ended(other, view.now) if other.member.cluster != member.member.cluster else None
        if jobs is not None and jobs.succeeded > jobs.failed:
            return (other.github_fact(f"{count(jobs.succeeded, 'job')} of {other.name} succeeded meanwhile"),)
    return ()


JOBS_FAIL = Rule(
    code="JobsFail",
    catalogue=("D3",),
    title="More jobs fail than usual",
    looks_for=f"at least {FEWEST} failed jobs within {span(WINDOW)}, {SHARE:.0%} of those that ended, after less than "
    f"{span(BRIEF)} on average; an operator decides about a switch where jobs succeed in another cluster. A share that "
    "is clearly higher than in the pool's other clusters, or than before, is an alert. Needs webhooks or "
    "listener_metrics, except for jobs whose runners vanish one after the other",
    evidence_against="jobs that succeed there, or the same in the other clusters",
    reaction=Reaction.PROPOSE,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_jobs_fail,
    hints=(
        (
            "The log of a failed job shows the cause: a container hook that can't create the job's pod, a registry, a "
            "full disk."
        ),
        "kubectl --context {context} -n {namespace} get events --sort-by=.lastTimestamp | tail -20",
        "If only one repository's jobs fail, its workflow is the cause and not the cluster.",
        "arc-monitor explain {pool}",
    ),
    sources=("runner-container-hooks#173", "ARC#3647"),
    runbook="jobs-fail",
    alert="ArcMonitorFinding",
)


def _unexplained(view: View) -> Iterator[Finding]:
    """Report that jobs wait at one member, and no known cause explains it."""
    for member in view.members:
        flow, queue = view.flows[member.name], member.queue
        stopped = flow.overdue or flow.stalled_for >= member.thresholds.pending_after
        old = queue is not None and view.now - (queue.oldest_at or view.now) >= member.thresholds.queue_age
        if not member.expected or not (stopped or old) or _explained(view, member):
            continue
        if stopped:
            facts = waiting(view, member)
            seen = [fact.text for fact in facts[:2]]
            how = "aren't starting" if view.service[member.name] is Service.STALLED else "are starting too slowly"
            sentence = f"Jobs of {member.name} {how}, and the cause is unknown: {'; '.join(seen)}."
            yield UNEXPLAINED.finding(
                member.name, sentence, facts, health=Health.DEGRADED, names=member.names, since=flow.since
            )
        elif queue is not None and not any(view.flows[one.name].backlog for one in view.pools[member.pool.name]):
            fact = member.github_fact(queued(queue, member, view.now))
            sentence = f"GitHub lists jobs that {member.name} is not asked to run, and may never run them: {fact.text}."
            yield UNEXPLAINED.finding(
                member.name, sentence, (fact,), health=Health.HEALTHY, names=member.names, reaction=Reaction.ALERT
            )


def _explained(view: View, member: MemberView) -> bool:
    """Return whether another finding about the member, its cluster or GitHub explains the waiting jobs.

    A problem of another pool that may have the jobs explains them too, because GitHub does not report which pool has
    them.
    """
    others = (other for pool in member.competing_pools for other in view.pools[pool])
    findings = [finding for one in (member, *others) for finding in view.of(one)]
    findings += view.findings.get(member.github.subject, ()) if member.github else ()
    return any(one.health is not Health.HEALTHY or Trait.SYMPTOM in one.traits for one in findings)


UNEXPLAINED = Rule(
    code="Unexplained",
    catalogue=("E2",),
    title="Jobs wait in one cluster, and no known fault explains it",
    looks_for="jobs that wait for queue_age, or for pending_after while none starts, and no finding that explains it; "
    "GitHub's list of queued jobs alone leads to no switch",
    evidence_against="a job that starts, a known cause, a problem at GitHub, or the same in most other clusters",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_unexplained,
    hints=(
        EXPLAIN_JOB,
        "arc-monitor explain {pool}",
        "kubectl --context {context} -n {namespace} get ephemeralrunners -o wide",
        "kubectl --context {context} -n {listener_namespace} logs {listener} --tail=50 --timestamps",
        (
            "Runners that run and never get a job are stale registrations (ARC#4396). Let ARC replace them; running "
            "jobs continue:"
        ),
        REMOVE_IDLE,
        "arc-monitor stranded {pool}",
    ),
    sources=("ARC#4396", "ARC#3595"),
    runbook="unexplained",
    alert="ArcMonitorFinding",
    traits=Trait.SYMPTOM | Trait.MAYBE_GITHUB,
    repairable=True,
    second_look=True,
)
