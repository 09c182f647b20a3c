"""Name the cause of a pool's waiting or failing jobs."""

from collections.abc import Iterable
from dataclasses import dataclass

from monitor.assess import RULES
from monitor.model.fleet import Member, Pool
from monitor.model.records import Cause, PoolJobs
from monitor.model.status import Status
from monitor.model.text import one_line
from monitor.model.verdict import Finding, Health, Subject, SubjectKind
from monitor.records.alert_names import finding_title, is_chore

JOBS_FAIL = "JobsFail"

_CODES = [rule.code for rule in RULES]
SYMPTOMS = frozenset({"", *_CODES[_CODES.index("Unexplained") :]})
"""No finding, and those that rank below every cause of an outage. The backlog after one has such a finding."""

_LONGEST = 600
"""Characters of a cause that are kept; it may quote long messages of a cluster."""


@dataclass(frozen=True, slots=True)
class Harm:
    """One pool's part in an incident.

    Attributes:
        since: when its oldest job was queued, or else when the cause began.
        members: those whose jobs are held up, the open ones first.
        finding: the cause; None if no rule names one. ``cause`` is its stored form.
    """

    pool: Pool
    jobs: PoolJobs
    since: float
    members: tuple[Member, ...]
    finding: Finding | None
    cause: Cause

    @property
    def clusters(self) -> tuple[str, ...]:
        """Where the cause is; empty if it is at GitHub."""
        if self.finding is not None and self.finding.subject.kind is SubjectKind.GITHUB:
            return ()
        return tuple(member.cluster for member in self.members)


def harm_of(status: Status, pool: Pool, jobs: PoolJobs) -> Harm:
    """Return the jobs of a pool that are held up, with their cause."""
    by_name = {member.name: member for member in pool.members}
    members = tuple(by_name[name] for name in jobs.held_up)
    finding = _cause(status, pool, members)
    began = finding.since if finding is not None and finding.since is not None else status.at
    failing = finding is not None and finding.code == JOBS_FAIL
    since = jobs.waiting[0].since if jobs.waiting and not failing else min(began, status.at)
    return Harm(pool, jobs, since, members, finding, stored_cause(finding, status.at))


def stored_cause(finding: Finding | None, now: float) -> Cause:
    """Return the form in which an incident keeps a finding that is seen now."""
    if finding is None:
        return Cause()
    wide = finding.subject.kind in {SubjectKind.CLUSTER, SubjectKind.GITHUB}
    return Cause(finding.code, finding_title(finding), one_line(finding.sentence)[:_LONGEST], wide, now)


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
