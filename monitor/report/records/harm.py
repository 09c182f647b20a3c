"""Judge whether the jobs of a pool are held up or failing now, why, and what to do next."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from monitor.assess import RULES
from monitor.decide.manual import joint_remedy
from monitor.model.fleet import Member, Mode, Pool
from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.records import Cause, PoolLoad
from monitor.model.service import Service
from monitor.model.status import Status
from monitor.model.switch import Intent, StrandedJob
from monitor.model.text import is_command, listed, one_line, quoted
from monitor.model.verdict import Finding, Health, Severity, Subject, SubjectKind
from monitor.report.alerts import finding_title, is_chore, severity_of
from monitor.report.records.load import BEHIND, open_clusters
from monitor.report.wording import kind_name, opening_step

JOBS_FAIL = "JobsFail"
_RAN = "in_progress"

_CODES = [rule.code for rule in RULES]
SYMPTOMS = frozenset(_CODES[_CODES.index("Unexplained") :])
"""Findings that rank below every cause of an outage. The backlog after one has such a finding."""


@dataclass(frozen=True, slots=True)
class Harm:
    """The jobs of one pool that are held up or failing.

    Attributes:
        since: when the oldest of them was queued, or else when the cause began.
        members: where they are.
        queued: including the ``stranded`` ones.
        lost: those that were running when their runners went away.
        finding: the cause; None if no rule names one. ``cause`` is its stored form.
    """

    pool: Pool
    since: float
    members: tuple[Member, ...]
    queued: int
    stranded: int
    lost: int
    oldest: float
    finding: Finding | None
    cause: Cause

    @property
    def clusters(self) -> tuple[str, ...]:
        """Where the cause is; empty if it is at GitHub."""
        if self.finding is not None and self.finding.subject.kind is SubjectKind.GITHUB:
            return ()
        return tuple(member.cluster for member in self.members)


def _stored(finding: Finding | None) -> Cause:
    if finding is None:
        return Cause()
    wide = finding.subject.kind in {SubjectKind.CLUSTER, SubjectKind.GITHUB}
    return Cause(finding.code, finding_title(finding), one_line(finding.sentence)[:_LONGEST], wide)


_LONGEST = 600
"""Characters of a cause that are kept; it may quote long messages of a cluster."""


def harm_of(status: Status, pool: Pool, load: PoolLoad, switches: Sequence[Intent], *, lasting: bool) -> Harm | None:
    """Return the harm to a pool's jobs; None if there is no evidence of any.

    Args:
        status: result of the cycle.
        pool: the pool.
        load: its jobs.
        switches: its recent switches.
        lasting: whether it is in an incident, which goes on until the longest wait has halved.
    """
    opened = open_clusters(status.assessment, pool, status.pools.get(pool.name))
    stranded = _stranded(pool, switches)
    stranded_in = {job.member for job in stranded}
    members = [
        member
        for member in pool.members
        if member.name in stranded_in
        or (
            _holds_up(status, member, lasting=lasting)
            if member.cluster in opened
            else _left_with_jobs(status, member, switches)
        )
    ]
    if not members:
        return None
    members.sort(key=lambda member: member.cluster not in opened)
    finding = _cause(status, pool, members)
    oldest = max(load.oldest or 0.0, *(status.at - since for since in stranded.values()), 0.0)
    began = finding.since if finding is not None and finding.since is not None else status.at
    queued = max(load.queued or 0, len(stranded))
    failing = finding is not None and finding.code == JOBS_FAIL
    since = status.at - oldest if queued and not failing else min(began, status.at)
    lost = sum(job.status == _RAN for job in stranded)
    return Harm(pool, since, tuple(members), queued, len(stranded), lost, oldest, finding, _stored(finding))


def can_tell(status: Status, pool: Pool, switches: Sequence[Intent]) -> bool:
    """Return whether enough is known to say that no job of a pool is held up."""
    opened = open_clusters(status.assessment, pool, status.pools.get(pool.name))
    flows = (status.assessment.flows.get(one.name, UNKNOWN_FLOW) for one in pool.members if one.cluster in opened)
    if not opened or any(flow.service in {Service.UNKNOWN, Service.DOWN, Service.STALLED} for flow in flows):
        return False
    return not any(switch.running for switch in switches)


def _holds_up(status: Status, member: Member, *, lasting: bool) -> bool:
    """Return whether an open member's jobs wait for too long or fail."""
    flow = status.assessment.flows.get(member.name, UNKNOWN_FLOW)
    if any(finding.impact and not is_chore(finding.code) for finding in status.assessment.member(member.name).findings):
        return True
    # GitHub lists jobs that will never run, so a long wait counts only where the member is behind.
    if flow.service not in BEHIND or not flow.waiting:
        return False
    limit = status.assessment.thresholds.get(member.name, status.fleet.thresholds).queue_age
    return (flow.oldest or 0.0) >= (limit / 2 if lasting else limit)


def _left_with_jobs(status: Status, member: Member, switches: Iterable[Intent]) -> bool:
    """Return whether a fenced member still has jobs from before, which the search for stranded jobs has not listed."""
    flow, state = status.assessment.flows.get(member.name, UNKNOWN_FLOW), status.pools.get(member.pool)
    fence = state.fence(member.cluster) if state and flow.waiting and flow.service in BEHIND else None
    if fence is None or flow.oldest is None or status.at - flow.oldest > fence.since:
        return False
    if flow.service is not Service.DOWN:
        return flow.service is Service.STALLED or flow.oldest >= status.fleet.thresholds.queue_age
    left = next((switch.stranded for switch in switches if switch.id == fence.intent), None)
    return left is None or left.undecided > 0


def _stranded(pool: Pool, switches: Iterable[Intent]) -> dict[StrandedJob, float]:
    """Return a pool's stranded jobs, and since when each waits; one that had started waits since the switch."""
    jobs = {
        job.id: (job, max(job.since, switch.created_at) if job.status == _RAN else job.since)
        for switch in switches
        if switch.stranded is not None
        for job in switch.stranded.standing
        if not job.superseded and job.member.rpartition("@")[0] == pool.name
    }
    return dict(jobs.values())


def _cause(status: Status, pool: Pool, members: Iterable[Member]) -> Finding | None:
    assessment = status.assessment
    of_pool = assessment.verdicts.get(Subject(SubjectKind.POOL, pool.name))
    verdicts = [*(assessment.member(member.name) for member in members), *([of_pool] if of_pool else [])]
    findings = [finding for verdict in verdicts for finding in verdict.findings if not is_chore(finding.code)]
    own = next((finding for finding in findings if finding.impact), findings[0] if findings else None)
    github = assessment.github(pool.connection)
    if github.health is Health.FAILED and github.finding and (own is None or not own.reaction.switches):
        return github.finding if github.finding.code == "GitHubUnwell" else own
    return own


def severity(status: Status, harms: Iterable[Harm]) -> Severity:
    """Return ``PAGE`` if jobs wait for an operator, else ``TICKET``."""
    for harm in harms:
        decision = status.decisions.get(harm.pool.name)
        if decision is not None and decision.needs_operator:
            return Severity.PAGE
        if harm.finding is not None and severity_of(harm.finding, status) is Severity.PAGE:
            return Severity.PAGE
    return Severity.TICKET


def next_step(status: Status, harms: Sequence[Harm]) -> str:
    """Return the one thing to do next about an incident's pools."""
    names = {harm.pool.name for harm in harms}
    decisions = [status.decisions[name] for name in status.decisions if name in names]
    if remedies := [decision for decision in decisions if decision.remedy]:
        return one_line(joint_remedy(status.fleet, status.pools, remedies) or remedies[0].remedy)
    if running := next((switch for switch in status.running if switch.target and names & {*switch.pools}), None):
        return f"No action needed yet. The {kind_name(running.kind)} to {listed(running.target)} is in progress."
    if step := next(filter(None, map(opening_step, decisions)), ""):
        return step
    wanted = next((one for one in decisions if one.wanted and one.target and not one.needs_operator), None)
    if wanted is not None and status.fleet.pools[wanted.pool].policy.mode is Mode.AUTO:
        return f"No action needed yet. Jobs will move to {listed(wanted.target)} automatically if this continues."
    first = max(harms, key=lambda harm: harm.queued)
    opened = open_clusters(status.assessment, first.pool, status.pools.get(first.pool.name))
    if first.members[0].cluster not in opened:
        return f"Re-run the stranded jobs: `arc-monitor stranded {quoted(first.members[0].cluster)} --rescue`"
    return first_step(first.finding.hints if first.finding else ()) or (
        f"See the evidence: `arc-monitor explain {quoted(first.pool.name)}`"
    )


def first_step(hints: Sequence[str]) -> str:
    """Return the first advice in a finding's hints, or else its first command; commands are in backticks."""
    if not hints:
        return ""
    index = next((index for index, hint in enumerate(hints) if not is_command(hint)), None)
    if index is None:
        return f"See the details: `{one_line(hints[0])}`"
    advice, *rest = map(one_line, hints[index:])
    return f"{advice} `{rest[0]}`" if advice.endswith(":") and rest else advice
