"""Write the daemon's record of a member's jobs into the status document, and read it back."""

from monitor.assess.diagnosis import cause_of_queue
from monitor.model.job_place import Fault, MemberRecord
from monitor.model.verdict import Health
from monitor.status.schema import JobEvidenceDoc, MemberDoc, StatusDocument

FRESH = 60.0
"""Seconds for which a status document shows the present state of its members."""


def evidence_doc(record: MemberRecord | None) -> JobEvidenceDoc | None:
    """Return a record without its fault, which is among the member's findings."""
    if record is None:
        return None
    return JobEvidenceDoc(
        parked=record.parked,
        closed_at=record.closed_at,
        opened_at=record.opened_at,
        stranded=sorted(record.stranded),
        failed=record.failed,
        lost=record.lost,
        kept_up=record.kept_up,
        assigned_at=record.assigned_at,
    )


def published_records(document: StatusDocument, now: float) -> dict[str, MemberRecord]:
    """Return the records of a status document by member name. Documents of older daemons have none."""
    fresh = now - document.at < FRESH
    members = (member for pool in document.pools for member in pool.members)
    return {one.name: _record(one, one.job_evidence, fresh=fresh) for one in members if one.job_evidence is not None}


def _fault(member: MemberDoc) -> Fault | None:
    findings = member.verdict.findings
    failed = next((finding for finding in findings if finding.health == Health.FAILED.word), None)
    if (cause := cause_of_queue(findings) or failed) is None:
        return None
    return Fault.of(cause.code, cause.sentence, cause.hints, (fact.text for fact in cause.evidence), stops=bool(failed))


def _record(member: MemberDoc, evidence: JobEvidenceDoc, *, fresh: bool) -> MemberRecord:
    """Return one record. Of an old document, only what has happened still holds, and not the member's health."""
    return MemberRecord(
        fault=_fault(member) if fresh else None,
        parked=evidence.parked,
        closed_at=evidence.closed_at,
        opened_at=evidence.opened_at,
        stranded=frozenset(evidence.stranded),
        failed=evidence.failed and fresh,
        lost=evidence.lost and fresh,
        kept_up=evidence.kept_up,
        assigned_at=evidence.assigned_at,
    )
