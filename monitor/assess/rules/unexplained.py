"""Rule ``Unexplained``: jobs wait at one member, and no known fault explains it.

Any fault with a rule of its own takes precedence. Whether a switch helps follows in ``urgency``.
"""

from collections.abc import Iterator
from itertools import islice

from monitor.assess.flow import aged, idle_in_vain, serves, starved
from monitor.assess.rule import EXPLAIN_JOB, REMOVE_IDLE, Rule
from monitor.assess.urgency import connected, delayed, github_well
from monitor.assess.view import MemberView, View
from monitor.model.verdict import Evidence, Finding, Health, Reaction, Severity, Subject, SubjectKind

_NAMED = 3
"""Most members of other clusters that are named as evidence that jobs start there."""


def find(view: View) -> Iterator[Finding]:
    """Yield at most one finding for each member."""
    suspects = [(member, late) for member in view.members if (late := aged(member, view.now)) is not None]
    known = connected(view) if suspects else {}
    for member, late in suspects:
        if _named(view, member):
            continue
        waits = delayed(view, member) if github_well(view, member) else None
        if waits is None:
            of_github = view.findings.get(member.github.subject, ()) if member.github else ()
            if all(one.reaction is Reaction.NONE for one in (*view.of(member), *of_github)):
                yield _slow(member, late)
            continue
        idle, around = idle_in_vain(member), known[member.member.gate.connection]
        what = f"{idle.text}; {waits.text}" if idle else waits.text
        do = "do not start" if starved(member, view.now) else "start too slowly"
        where = (
            "while GitHub is well and no other cluster's jobs wait"
            if around.alone(member)
            else ("and jobs of other clusters wait as well")
        )
        yield RULE.finding(
            member.name,
            f"The jobs of {member.name} {do}, {where}; no known fault explains it: {what}.",
            (waits, *((idle,) if idle else ()), *map(_serving, islice(around.others(member), _NAMED))),
            health=Health.DEGRADED,
            names=member.names,
            impact=True,
            reaction=Reaction.ALERT,
            severity=Severity.TICKET if member.queue and member.queue.count == 1 else None,
        )


def _slow(member: MemberView, late: Evidence) -> Finding:
    """Return the finding about a member where jobs wait too long although others start, or where that is unknown."""
    others = "though others start there" if serves(member) else "and whether others start there is not known"
    return RULE.finding(
        member.name,
        f"Jobs of {member.name} wait for long, {others}; no fault that we know explains it: {late.text}.",
        (late,),
        health=Health.HEALTHY,
        names=member.names,
        reaction=Reaction.ALERT,
        severity=Severity.TICKET,
    )


def _named(view: View, member: MemberView) -> bool:
    """Return whether another finding about the member, its cluster or its pool explains the waiting jobs.

    A fault of another pool that may have the jobs explains them too, because GitHub does not report which pool has
    them.
    """
    others = (other for pool in member.competing_pools for other in view.pools[pool])
    return any(
        finding.impact or finding.reaction is Reaction.HOLD or finding.health in {Health.FAILED, Health.BLIND}
        for one in (member, *others)
        for finding in (*view.of(one), *view.findings.get(Subject(SubjectKind.POOL, one.pool.name), ()))
    )


def _serving(member: MemberView) -> Evidence:
    group = member.member.gate.group
    return member.github_fact(f"jobs keep starting in runner group {group}", member.saw.started_at)


RULE = Rule(
    code="Unexplained",
    catalogue=("E2",),
    title="Jobs wait in one cluster, and no known fault explains it",
    looks_for="jobs that wait for longer than queue_age; GitHub's API answers; no finding that explains it. A switch "
    "needs jobs that do not start or start too slowly, no such wait in most other clusters, and runners that run for "
    "assigned jobs and get none, jobs that start in another cluster, or 15 minutes without an incident on GitHub's "
    "status page (30 if it can't be read)",
    evidence_against="a job that starts in its runner group, runners that name new jobs of theirs, a known fault, a "
    "fault at GitHub, or the same in most other clusters",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=find,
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
    mended=True,
    second_look=True,
)
