"""The checklist: everything that needs doing while no job waits for it, one line for each kind."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from monitor.model.records import Chore, JobIncident
from monitor.model.status import Status
from monitor.model.text import one_line, quoted
from monitor.model.verdict import Finding, Health, Reaction, Severity, Subject, SubjectKind
from monitor.report.alerts import LOUDNESS, finding_title, is_chore, severity_of
from monitor.report.records.harm import first_step

DRIFT, NO_FAILOVER, NOT_COUNTED = "Drift", "NoFailover", "FailuresNotCounted"
UNTESTED = "StandbyUntested"

FOUND_AGAIN_WITHIN = 3600.0
"""Seconds in which a chore is found again after a gap or a restart; a standby is watched for half an hour first."""


class _Item(NamedTuple):
    title: str
    severity: Severity
    detail: str
    next_step: str
    since: float


class Checklist:
    """Keeps the items of subjects that can't be read, so that "can't tell" does not tick them off."""

    def __init__(self) -> None:
        self._items: dict[tuple[str, Subject], _Item] = {}
        self._unjudged_at: dict[tuple[str, Subject], float] = {}

    def update(self, status: Status, incidents: Iterable[JobIncident]) -> tuple[Chore, ...]:
        """Return the checklist, most urgent first, without what the open ``incidents`` say."""
        found = dict(_items(status, [incident for incident in incidents if not incident.resolved]))
        unjudged_at = {}
        for key, item in self._items.items():
            if key in found:
                found[key] = found[key]._replace(since=min(item.since, found[key].since))
            elif is_chore(key[0]) and (at := self._unjudged(status, key, item)) is not None:
                found[key], unjudged_at[key] = item, at
        self._items, self._unjudged_at = found, unjudged_at
        by_code: dict[str, list[tuple[str, _Item]]] = {}
        for (code, subject), item in found.items():
            by_code.setdefault(code, []).append((subject.name, item))
        chores = (_chore(code, items) for code, items in by_code.items())
        return tuple(sorted(chores, key=lambda one: (-LOUDNESS.index(one.severity), is_chore(one.code), one.code)))

    def _unjudged(self, status: Status, key: tuple[str, Subject], item: _Item) -> float | None:
        """Return when the subject of a chore without a finding could last not be judged; None if the chore is done."""
        if not judged(status, key[1]):
            return status.at
        at = self._unjudged_at.get(key)
        if at is None or key[0] != UNTESTED or (status.assessment.last_job_at.get(key[1].name) or 0.0) > item.since:
            return None
        return at if status.at - at < FOUND_AGAIN_WITHIN else None


def judged(status: Status, subject: Subject) -> bool:
    """Return whether a missing finding means that a subject's chore is done, and not that it could not be checked.

    Rules for chores look only at healthy subjects, and a subject that is gone has no chores.
    """
    assessment = status.assessment
    verdict = assessment.verdicts.get(subject)
    if verdict is None:
        return True
    readiness = assessment.readiness.get(subject.name) if subject.kind is SubjectKind.MEMBER else None
    if readiness is not None and any(check.passed is None for check in readiness.checks):
        return False
    others = (assessment.observer, *map(assessment.github, status.fleet.connections))
    return verdict.seen not in {Health.BLIND, Health.FAILED} and all(one.seen is Health.HEALTHY for one in others)


def _chore(code: str, items: list[tuple[str, _Item]]) -> Chore:
    items.sort(key=lambda pair: (-LOUDNESS.index(pair[1].severity), pair[0]))
    first, since = items[0][1], min(item.since for _, item in items)
    return Chore(
        code, first.title, first.severity, tuple(name for name, _ in items), first.detail, first.next_step, since
    )


def _items(status: Status, incidents: list[JobIncident]) -> Iterator[tuple[tuple[str, Subject], _Item]]:
    told = _told_by(incidents)
    for subject, verdict in status.assessment.verdicts.items():
        for finding in verdict.findings:
            confirmed = verdict.health is not Health.HEALTHY or finding.health is Health.HEALTHY
            if finding.subject != subject or not confirmed or finding.reaction is Reaction.NONE:
                continue
            if is_chore(finding.code) or (finding is verdict.finding and not {subject.name, finding.code} & told):
                yield (finding.code, subject), _of_finding(status, finding)
    yield from _without_findings(status, told)


def _without_findings(status: Status, told: set[str]) -> Iterator[tuple[tuple[str, Subject], _Item]]:
    assessment, now = status.assessment, status.at
    for cluster, checks in assessment.drift.items():
        if failing := next((check for check in checks if check.passed is False), None):
            step = f"See what differs: `arc-monitor explain {quoted(cluster)}`"
            item = _Item("The installation differs from the configuration", Severity.INFO, failing.text, step, now)
            yield (DRIFT, Subject(SubjectKind.CLUSTER, cluster)), item
    for name, takeover in status.takeovers.items():
        if takeover.barred and name not in told:
            detail = f"If {takeover.fails} fails now: {takeover.what}."
            item = _Item("Failover is not possible now", Severity.TICKET, detail, takeover.remedy, now)
            yield (NO_FAILOVER, Subject(SubjectKind.POOL, name)), item
    for name, pool in status.fleet.pools.items():
        flows = [flow for member in pool.members if (flow := assessment.flows.get(member.name)) is not None]
        if any(flow.started_at for flow in flows) and all(flow.jobs.read is None for flow in flows):
            yield (NOT_COUNTED, Subject(SubjectKind.POOL, name)), _NOT_COUNTED._replace(since=now)


_NOT_COUNTED = _Item(
    "Failed jobs are not counted",
    Severity.INFO,
    "A cluster that starts jobs and fails them looks healthy.",
    "Set listener_metrics for the clusters. Webhooks also work for a scale set that has a runner group to itself.",
    0.0,
)


def _told_by(incidents: Iterable[JobIncident]) -> set[str]:
    """Return the names of the subjects that open incidents are about, and the codes of causes at GitHub."""
    told: set[str] = set()
    for incident in incidents:
        told.update(incident.open_pools)
        told.update(f"{pool}@{cluster}" for pool in incident.open_pools for cluster in incident.clusters)
        if incident.cause.wide:
            told.update(incident.clusters or [incident.cause.code])
    return told


def _of_finding(status: Status, finding: Finding) -> _Item:
    title, since = finding_title(finding), min(finding.since or status.at, status.at)
    return _Item(title, severity_of(finding, status), one_line(finding.sentence), first_step(finding.hints), since)
