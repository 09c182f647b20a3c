"""Rules about the limits of scale sets, and how the load is spread."""

from collections.abc import Iterator

from monitor.assess.evidence import overdue, stalled
from monitor.assess.rule import EXPLAIN_JOB, Rule
from monitor.assess.view import View
from monitor.model.fleet import Serve
from monitor.model.kubernetes import NO_ROOM
from monitor.model.text import count
from monitor.model.verdict import Finding, Health, Reaction, Severity, SubjectKind, Trait


def _all_busy(view: View) -> Iterator[Finding]:
    """Report that all runners are busy and jobs wait too long. This is plain overload, which no failover removes."""
    for member in view.members:
        if not view.flows[member.name].at_limit or (waiting := overdue(view, member)) is None:
            continue
        busy = f"all {member.memory.max_runners} runners that {member.name} may have are busy"
        others = [one.member.cluster for one in view.pools[member.pool.name] if not one.expected and one.fence is None]
        more = f"; {others[0]} could be opened beside it" if others else ""
        yield ALL_BUSY.finding(
            member.name,
            f"Jobs wait because {busy}: {waiting.text}. Raise maxRunners{more}.",
            (member.cluster_fact(busy) if member.readable else member.github_fact(busy), waiting),
            health=Health.HEALTHY,
            names=member.names,
        )


ALL_BUSY = Rule(
    code="AllBusy",
    catalogue=("D13",),
    title="Every runner is busy, and jobs wait too long",
    looks_for="as many busy runners as maxRunners allows, and a job that has waited for longer than queue_age",
    evidence_against="a free runner, or no job that waits too long",
    reaction=Reaction.ALERT,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_all_busy,
    hints=(
        EXPLAIN_JOB,
        "kubectl --context {context} -n {namespace} get autoscalingrunnersets",
        "Raise maxRunners in the values of the scale set's chart, as far as its nodes have room.",
        "To use a standby whenever the pool is full, set overflow: on-load for {pool}.",
    ),
    sources=("ARC#4004",),
    runbook="all-busy",
    alert="ArcMonitorFinding",
    traits=Trait.SYMPTOM,
)


_STRANDED = "arc-monitor stranded {pool}"
_RAISE = "To let it run jobs again, raise maxRunners where it is set: in the values of its Helm release, or in Git."
_MOVE = ("To drain it, move the pool instead:", "arc-monitor switchover {pool} --to {target} --dry-run")
_DRAIN = ("To drain it, shut its gate instead:", "arc-monitor drain {member} --reason 'maxRunners is 0' --dry-run")


def _max_runners_zero(view: View) -> Iterator[Finding]:
    """Report that a scale set with maxRunners 0 still gets jobs, because its gate was not shut."""
    for member in view.members:
        own = member.scale_set
        if own is None or own.max_runners != 0 or (waits := stalled(view, member)) is None:
            continue
        others = [one.cluster for one in member.pool.members if one.eligible and one is not member.member]
        leave = _MOVE if member.pool.policy.serve is Serve.ONE else _DRAIN
        yield MAX_RUNNERS_ZERO.finding(
            member.name,
            f"{member.name} takes jobs but may start no runner for them, because its maxRunners is 0: {waits.text}.",
            (member.cluster_fact(f"maxRunners of {own.name} is 0"), waits),
            health=Health.DEGRADED,
            names=member.names | ({"target": others[0]} if others else {}),
            since=view.flows[member.name].since,
            hints=(*leave, _RAISE, _STRANDED),
        )


MAX_RUNNERS_ZERO = Rule(
    code="MaxRunnersZero",
    catalogue=("D9",),
    title="A member takes jobs but may start no runner",
    looks_for="an open gate, maxRunners 0, and jobs that wait while none has started in the runner group for a serving "
    "window",
    evidence_against="a maxRunners above 0, a job that starts, or no job that waits",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_max_runners_zero,
    hints=(*_MOVE, *_DRAIN, _RAISE, _STRANDED),
    sources=("ARC#3446", "pytorch/ci-infra#921"),
    runbook="max-runners-zero",
    alert="ArcMonitorMemberFailed",
)


def _runners_unbounded(view: View) -> Iterator[Finding]:
    """Report that a scale set without maxRunners accepts more jobs than fit its cluster."""
    for member in view.members:
        own = member.scale_set
        if own is None or own.max_runners is not None:
            continue
        found = next((one for one in member.troubles if one.reason == NO_ROOM), None)
        if found is None:
            continue
        runners = count(found.count, "runner")
        sentence = (
            f"{member.name} has no maxRunners and {runners} that no node has room for: it takes every job that is "
            "offered, and GitHub gives none of them to another cluster any more."
        )
        yield RUNNERS_UNBOUNDED.finding(
            member.name,
            sentence,
            (
                member.cluster_fact(
                    f"{runners} Unschedulable, {found.examples[0] if found.examples else 'one'}: {found.message}"
                ),
            ),
            health=Health.HEALTHY,
            names=member.names | ({"runner": found.examples[0]} if found.examples else {}),
            since=found.since,
        )


RUNNERS_UNBOUNDED = Rule(
    code="RunnersUnbounded",
    catalogue=("D15",),
    title="No limit on runners, and no room for them",
    looks_for="an AutoscalingRunnerSet without maxRunners whose runners wait for a node",
    evidence_against="a maxRunners that fits the nodes, or room for the runners",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_runners_unbounded,
    hints=(
        "kubectl --context {context} -n {namespace} describe pod {runner}",
        (
            "Set maxRunners in the scale set's values to what the nodes can run at a time; further jobs are then "
            "offered elsewhere."
        ),
    ),
    sources=("pytorch/ci-infra#496", "ARC#4004"),
    runbook="runners-unbounded",
    alert="ArcMonitorFinding",
    chore=True,
)


ENOUGH = 20
"""Fewest running runners in a pool for a meaningful share."""

UNEVEN = 0.95


def _uneven_load(view: View) -> Iterator[Finding]:
    """Report that nearly all jobs run in one of several healthy clusters, as GitHub assigns them."""
    for pool in sorted(view.pools):
        members = [member for member in view.pools[pool] if member.expected]
        if len(members) < 2 or members[0].pool.policy.serve is not Serve.ALL:
            continue
        if any(view.of(member) or member.runner_sets is None for member in members):
            continue
        running = {member.name: member.running for member in members}
        total = sum(running.values())
        busiest = max(members, key=lambda member: (running[member.name], member.name))
        share = running[busiest.name] / total if total else 0.0
        if total < ENOUGH or share < UNEVEN:
            continue
        sentence = (
            f"{share:.0%} of {pool}'s {total} runners run in {busiest.member.cluster}. GitHub decides which cluster "
            "gets a job, which can't be configured; all members are healthy."
        )
        evidence = tuple(member.cluster_fact(f"{member.name} runs {running[member.name]}") for member in members)
        yield UNEVEN_LOAD.finding(pool, sentence, evidence, health=Health.HEALTHY, names={"pool": pool})


UNEVEN_LOAD = Rule(
    code="UnevenLoad",
    catalogue=("D13",),
    title="Nearly all jobs run in one cluster",
    looks_for="two or more healthy open members, 20 runners or more, and 95 % of them in one",
    evidence_against="a smaller share, or a member that is not healthy",
    reaction=Reaction.NONE,
    severity=Severity.INFO,
    kind=SubjectKind.POOL,
    find=_uneven_load,
    hints=("Set maxRunners in every cluster: a scale set without a limit takes every job that is offered.",),
    sources=(
        "ARC#4004",
        "ARC#4515",
    ),
    runbook="uneven-load",
    alert="ArcMonitorFinding",
    second_look=True,
)
