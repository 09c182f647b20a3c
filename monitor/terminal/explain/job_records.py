"""Read from the daemon's status what a single poll can't show: switches, findings and stranded jobs."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace

from monitor.model.fleet import GateStrategy
from monitor.model.job_place import Fault, MemberRecord
from monitor.model.service import Service
from monitor.model.switch import StepAction, SwitchKind
from monitor.model.verdict import GateState, Health
from monitor.status.schema import StatusDocument, SwitchDoc
from monitor.status.switches import DONE

FRESH = 60.0
"""Seconds for which the findings of a status document are used."""


def _switch_records(switches: Iterable[SwitchDoc], parked: Iterable[str]) -> dict[str, MemberRecord]:
    """Return, by member, when switches last changed its gate and which jobs they left on it."""
    records: dict[str, MemberRecord] = defaultdict(MemberRecord, {name: MemberRecord(parked=True) for name in parked})
    for switch in sorted(switches, key=lambda switch: switch.created_at):
        for step in switch.steps:
            for name in step.members if step.state == DONE else ():
                if step.action == StepAction.SHUT:
                    records[name] = replace(records[name], closed_at=step.at)
                elif step.action == StepAction.OPEN:
                    records[name] = replace(records[name], opened_at=switch.created_at, closed_at=None)
        for job in switch.stranded.jobs if switch.stranded else ():
            if job.freed_at is None:
                records[job.member] = replace(records[job.member], stranded=records[job.member].stranded | {job.job})
    return dict(records)


def member_records(document: StatusDocument, now: float) -> dict[str, MemberRecord]:
    """Return the records of all members of a status document."""
    members = [member for pool in document.pools for member in pool.members]
    parked = (m.name for m in members if m.strategy == GateStrategy.SCALE_SET_GROUP and m.actual == GateState.SHUT)
    records = _switch_records(document.switches, parked)
    for member in members if now - document.at < FRESH else ():
        failed = next((finding for finding in member.verdict.findings if finding.health == Health.FAILED.word), None)
        fault = Fault.of(failed.code, failed.sentence, failed.hints) if failed else None
        fence = member.fence
        stopped = fence is not None and fence.kind == SwitchKind.FAILOVER and (member.last_job_at or 0.0) < fence.since
        service = member.flow.service if member.flow and member.wanted != GateState.OPEN else ""
        stopped |= service in {Service.STALLED, Service.DOWN}
        records[member.name] = replace(records.get(member.name, MemberRecord()), fault=fault, failed=stopped)
    return records
