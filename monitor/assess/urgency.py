"""Urgency of findings: how a fault is reacted to depends on how long users wait, and on whether a switch would help.

The rules name causes. This module requests a switch for any fault that keeps users waiting, and an alert, a pause or an
operator's approval where a switch would not help. A fault of GitHub or of the daemon is a ticket while no user waits.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from monitor.assess.conflict import stood_in_for
from monitor.assess.flow import full, idle_in_vain, lagging, oldest_wait, serves, starved, user_impact
from monitor.assess.outages import maybe_github
from monitor.assess.view import MemberView, View
from monitor.model.github import ServiceStatus
from monitor.model.kubernetes import ExitCause
from monitor.model.signal import Answer, Path
from monitor.model.text import count
from monitor.model.verdict import Evidence, Finding, GateState, Health, Reaction, Severity, Subject, SubjectKind

DECLARED = 900.0
"""Seconds after which GitHub's status page usually shows an incident that users feel."""


def soften(view: View, finding: Finding, members: Mapping[str, MemberView]) -> Finding:
    """Return the finding, with a weaker reaction if a switch would not help.

    It becomes an alert if the subject should get no jobs anyway, a pause if GitHub may be at fault, and a proposal to
    an operator if another installation of the same scale set may run its jobs.
    """
    if not finding.reaction.switches:
        return finding
    alone = members[finding.subject.name] if finding.subject.kind is SubjectKind.MEMBER else None
    concerned = view.by_cluster.get(finding.subject.name, ()) if alone is None else (alone,)
    if alone is not None and finding.health is Health.FAILED:
        doubt = maybe_github(view, finding, alone)
        if doubt is not None:
            evidence = (*finding.evidence, doubt)
            finding = replace(finding, health=Health.DEGRADED, reaction=Reaction.HOLD, evidence=evidence)
    if not any(member.expected for member in concerned):
        return replace(finding, reaction=Reaction.ALERT, severity=Severity.TICKET, impact=False)
    if alone is not None and finding.reaction.switches and stood_in_for(view, alone):
        return replace(finding, reaction=Reaction.PROPOSE)
    return finding


def calmed(view: View, finding: Finding) -> Finding:
    """Return a fault of GitHub or of the daemon itself, as a ticket at most while no user has reason to complain.

    Users have one if they wait, or may have waited for too long because neither GitHub nor the cluster could be read.
    """
    if finding.severity is not Severity.PAGE:
        return finding
    observer = finding.subject.kind is SubjectKind.OBSERVER
    members = view.members if observer else view.by_connection.get(finding.subject.name, ())
    if any(member.expected and (_harmed(view, member) or _unseen(view, member, finding)) for member in members):
        return finding
    return replace(finding, severity=Severity.TICKET)


def _harmed(view: View, member: MemberView) -> bool:
    return any(one.impact for one in view.of(member)) or bool(user_impact(member, view.now))


def _unseen(view: View, member: MemberView, fault: Finding) -> bool:
    """Return whether the fault has kept the daemon for ``queue_age`` from reading what is unreadable in the cluster."""
    blind = [one.since or view.now for one in view.of(member) if one.health is Health.BLIND]
    since = max(min(blind, default=view.now), fault.since or view.now)
    return member.queue is None and view.now - since >= member.thresholds.queue_age


def delayed(view: View, member: MemberView) -> Evidence | None:
    """Return evidence that users wait for an open member because jobs start too slowly there, or not at all."""
    if member.gate is not GateState.OPEN or full(member):
        return None
    return starved(member, view.now) or lagging(member, view.now)


def github_well(view: View, member: MemberView) -> bool:
    """Return whether GitHub's API answers and no finding reports a fault of GitHub.

    An unreadable status page is ignored.
    """
    github = member.github
    if github is None or github.signal.answer is not Answer.OK:
        return False
    return all(one.health is Health.HEALTHY for one in view.findings.get(github.subject, ()))


@dataclass(frozen=True, slots=True)
class Connected:
    """Open members of one connection: the clusters in which users wait, and the members where jobs start.

    It is made once for all members, because in a large outage thousands are compared with the others.

    Attributes:
        prompt: the clusters in which a job has just started and users do not wait.
    """

    delayed: frozenset[str]
    prompt: frozenset[str]
    serving: tuple[MemberView, ...]

    def alone(self, member: MemberView) -> bool:
        """Return whether users wait in no other cluster."""
        return self.delayed <= {member.member.cluster}

    def stands_out(self, member: MemberView) -> bool:
        """Return whether the wait for a member is its own fault, and not one that clusters have in common.

        In a large fleet users always wait somewhere, so jobs must start promptly in at least as many other clusters.
        GitHub does not say which member of a pool has a waiting job: if users wait in another cluster of the same pool,
        this member's own runners must show the fault.
        """
        own = member.member.cluster
        if len(self.prompt) < len(self.delayed) - (own in self.delayed):
            return False
        others = (one.cluster for one in member.pool.members if one.cluster != own)
        return self.delayed.isdisjoint(others) or idle_in_vain(member) is not None

    def others(self, member: MemberView) -> Iterator[MemberView]:
        """Yield the members in other clusters where jobs start."""
        return (other for other in self.serving if other.member.cluster != member.member.cluster)


def connected(view: View) -> Mapping[str, Connected]:
    """Return what is known of the open members, by connection."""
    found = {}
    for name, members in view.by_connection.items():
        opened = [member for member in members if member.gate is GateState.OPEN]
        late = frozenset(member.member.cluster for member in opened if delayed(view, member))
        serving = tuple(member for member in opened if serves(member))
        started = frozenset(one.member.cluster for one in serving if not one.spread and serves(one, one.starts_within))
        found[name] = Connected(late, started - late, serving)
    return found


def escalated(view: View, member: MemberView, around: Connected, rank: Mapping[str, int]) -> Finding | None:
    """Return the finding that explains best why users wait, as a reason to switch; None if there is none.

    There is none while a rule has already decided that the member has failed or that a switch must wait, while other
    clusters may have the same fault, while an autoscaler adds nodes, or if the cause is GitHub's rate limit, which all
    clusters share.
    """
    own = view.findings.get(member.subject, ())
    named = [one for one in own if one.reaction is Reaction.ALERT and (one.impact or one.health is Health.DEGRADED)]
    if not named or (waits := delayed(view, member)) is None or not github_well(view, member):
        return None
    known = (*view.of(member), *view.findings.get(Subject(SubjectKind.POOL, member.pool.name), ()))
    if any(one.reaction is Reaction.HOLD or one.health in {Health.FAILED, Health.BLIND} for one in known):
        return None
    death = member.listener.death if member.listener else None
    if death is not None and death.cause is ExitCause.RATE_LIMIT:
        return None
    stuck = member.memory.stuck
    if (stuck is not None and member.awaits_nodes(stuck.lasted)) or not around.stands_out(member):
        return None
    finding = min(named, key=lambda one: rank[one.code])
    facts = (*finding.evidence, waits)
    if Path.KUBERNETES not in finding.paths:
        if (runs := _runs(member)) is None or not (any(around.others(member)) or _past_declaring(view, member)):
            return None
        facts = (*facts, runs)
    return replace(
        finding,
        health=Health.FAILED,
        reaction=Reaction.SWITCH_MEMBER,
        severity=Severity.PAGE,
        impact=True,
        evidence=tuple(dict.fromkeys(facts)),
    )


def _runs(member: MemberView) -> Evidence | None:
    """Return what the cluster says about the runners for the waiting jobs; None if they were not read."""
    if member.runner_sets is None:
        return None
    wanted, running = (sum(getattr(one, what) for one in member.runner_sets) for what in ("desired", "running"))
    return member.cluster_fact(f"its listener asks for {count(wanted, 'runner')}, and {running} run")


def _past_declaring(view: View, member: MemberView) -> bool:
    """Return whether users have waited so long that the status page would show a fault of GitHub, and it shows none.

    Without another cluster where jobs start, nothing else tells such a fault from one of the cluster. If the page can't
    be read, users wait twice as long, and not for ever.
    """
    waited, page = oldest_wait(member, view.now), view.status
    if waited is None or waited < DECLARED:
        return False
    if page is None or page.signal.answer is not Answer.OK:
        return waited >= 2 * DECLARED
    return not page.incidents and all(one is ServiceStatus.OPERATIONAL for one in page.components.values())
