"""The paging table, which decides whether queued or failing jobs need a person now.

An incident pages once a row has applied for its time, and until its jobs run again. Alerts, metrics and the headline
take their urgency from here. Without an incident, only the daemon's own troubles page: it can't work, or it can't see
whether an outage delays jobs.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from monitor.model.fleet import Policy
from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.member_name import MemberName
from monitor.model.records import JobIncident
from monitor.model.service import Service
from monitor.model.status import Status, SwitchEnd
from monitor.model.switch import Outcome, Phase, SwitchKind
from monitor.model.text import HOUR, span
from monitor.model.verdict import BlockCode, Decision, Finding, Health, Severity, SubjectKind
from monitor.records.alert_names import (
    NOT_NEEDED,
    OBSERVER_BLIND,
    REPAIRABLE,
    alert_of_finding,
    moved_to,
)
from monitor.records.incidents.causes import ALL_BUSY, RESTART_TAKES, Harm, verdicts_of, waits_for_capacity
from monitor.records.incidents.unaffected import is_unaffected, only_lacked_jobs
from monitor.records.queue import owed_runs

SEVERAL = 3
"""Fewest stranded or late jobs for which a person is paged."""

LATE = 540.0
"""Seconds in the queue after which the daemon's own remedies have evidently not helped."""

AT_ONCE = 0.0

SOON = 20.0
"""Seconds that outlast a single reading, in which a standby may be unready."""

IF_IT_LASTS = Policy().confirm_after
"""Seconds in which stranded jobs may still start, and a blocked switch may go ahead."""

REMEMBERED = HOUR
"""Seconds for which a switch that did not succeed stays an alert, as in the Prometheus rule."""

UNSEEN = "Paged because arc-monitor can't see whether jobs are queued."

_OWN_TROUBLES = frozenset({SubjectKind.GITHUB, SubjectKind.OBSERVER})

_ROUTINE = frozenset({"drill", "overflow", "overflow-end", "shed", "shed-end"})
"""Kinds of switches that don't change the active cluster, so their outcomes never page."""


@dataclass(frozen=True, slots=True)
class Row:
    """One reason to page.

    Attributes:
        name: stored with the incident, and a label of a metric.
        when: the condition in words, for the manual and for the page.
        count: returns whether it applies to a pool, or for how many jobs. The sum over all pools must reach ``least``.
        after: seconds for which a person must have been needed, with the default ``confirm_after``.
    """

    name: str
    when: str
    count: Callable[[Status, Harm], int]
    after: float
    least: int = 1


def _no_standby(status: Status, harm: Harm) -> bool:
    outages = () if harm.pool.can_fail_over else _outages(status, harm)
    return any(one.subject.kind is SubjectKind.CLUSTER and one.reaction.switches for one in outages)


def _waits_for_operator(status: Status, harm: Harm) -> bool:
    name = harm.pool.name
    return automation_failed(status, name) or (
        _switch_is_blocked(status, harm) and bool(status.decisions[name].proposal)
    )


def _outage(status: Status, harm: Harm) -> bool:
    unhandled = any(not _is_handled(finding, status) for finding in _outages(status, harm))
    return unhandled and not is_unaffected(status, harm.pool.name)


def _late_jobs(status: Status, harm: Harm) -> int:
    # A restart of the API server hides the progress of a cold start.
    verdicts = (status.assessment.member(member.name) for member in harm.members)
    restarting = all(one.seen is Health.BLIND and status.at - one.seen_since < RESTART_TAKES for one in verdicts)
    if restarting or harm.cause.doubted or waits_for_capacity(status, harm.jobs):
        return 0
    return len(harm.jobs.older_than(LATE, status.at))


def _full_beside_closed(status: Status, harm: Harm) -> bool:
    return harm.jobs.service == Service.FULL and _is_kept_closed(status, harm)


def _blocked(status: Status, harm: Harm) -> bool:
    return _switch_is_blocked(status, harm) or _is_kept_closed(status, harm)


def _stranded_jobs(_: Status, harm: Harm) -> int:
    return len(harm.jobs.for_operator)


def _overload(status: Status, harm: Harm) -> bool:
    return any(finding.code == ALL_BUSY for finding in _severe_findings(status, harm))


_OPERATOR = Row(
    "operator", "a switch needs your approval, or a switch or re-run has failed", _waits_for_operator, AT_ONCE
)

TABLE = (
    Row("no-standby", "a cluster has failed, and a pool has no other one", _no_standby, AT_ONCE),
    _OPERATOR,
    Row("outage", "an outage affects jobs, and arc-monitor can't get them running", _outage, SOON),
    Row("late", "three or more jobs have waited 9 minutes, and not for capacity", _late_jobs, SOON, SEVERAL),
    Row("kept-closed", "a pool is full, and a recovered cluster may not be reopened", _full_beside_closed, SOON),
    Row("blocked", "jobs need a switch that is blocked", _blocked, IF_IT_LASTS),
    Row("stranded", "three or more stranded jobs must be re-run by hand", _stranded_jobs, IF_IT_LASTS, SEVERAL),
    Row("overload", "a full pool's long queue isn't shrinking, and a standby is closed", _overload, IF_IT_LASTS),
)
"""The most urgent rows come first."""


def with_urgency(incident: JobIncident, harms: Sequence[Harm], status: Status) -> JobIncident:
    """Return the incident as a page once a row has applied for its time; ``harms`` are those of its pools.

    A relapse pages only if a row applies again. Often the pool is just full while it works off its backlog.
    """
    if incident.is_paging:
        return incident
    quiet = replace(incident, page_ended=incident.severity is Severity.PAGE, needed_since=None)
    # A failed switch also pages while it is unknown whether jobs are held up. Its incident must agree with that.
    failed = incident.jobs_wait and any(automation_failed(status, pool) for pool in incident.open_pools)
    row = _first_row(status, harms) or (_OPERATOR if failed else None)
    if row is None:
        return quiet
    # All rows share this time, so that a problem which moves from one row to another does not page later.
    since = incident.needed_since or status.at
    # With a confirm_after of 1m instead of 2m, the 20 s of a row become 10 s.
    scale = min([1.0, *(harm.pool.policy.confirm_after / IF_IT_LASTS for harm in harms)])
    if status.at - since < row.after * scale:
        return replace(quiet, needed_since=since)
    return replace(quiet, severity=Severity.PAGE, page_ended=False, paged_at=status.at, paged_for=row.name)


def _first_row(status: Status, harms: Sequence[Harm]) -> Row | None:
    return next(
        (row for row in TABLE if sum(row.count(status, harm) for harm in _ours(status, harms)) >= row.least), None
    )


def _ours(status: Status, harms: Sequence[Harm]) -> Iterator[Harm]:
    """Yield the pools that an operator can help. During a GitHub outage, only those whose cluster has failed too."""
    for harm in harms:
        github_works = status.assessment.github(harm.pool.connection).health is not Health.FAILED
        if github_works or any(one.subject.kind is SubjectKind.CLUSTER for one in _outages(status, harm)):
            yield harm


def _severe_findings(status: Status, harm: Harm) -> Iterator[Finding]:
    """Yield the findings of a pool that are worth a page, unless jobs run elsewhere or are being moved."""
    for verdict in verdicts_of(status, harm.pool, harm.pool.members):
        yield from (finding for finding in verdict.findings if finding.severity is Severity.PAGE)


def _outages(status: Status, harm: Harm) -> Iterator[Finding]:
    """Yield the confirmed problems that stop a pool's jobs, make them fail, or hide them."""
    verdicts = verdicts_of(status, harm.pool, harm.pool.members)
    # A problem of several clusters may be confirmed in one of them before it is for the whole pool.
    lasting = [
        one.finding
        for one in verdicts
        if one.health is not Health.HEALTHY and status.at - one.seen_since >= RESTART_TAKES
    ]
    for finding in _severe_findings(status, harm):
        health, flow = (
            _confirmed_health(finding, status),
            status.assessment.flows.get(finding.subject.name, UNKNOWN_FLOW),
        )
        confirmed = health is not Health.HEALTHY or finding in lasting
        # A lesser problem beside the cause, such as an upgrade during a burst, holds up no job.
        matters = finding == harm.finding or health is Health.FAILED or not finding.impact
        if confirmed and matters and finding.code != ALL_BUSY and not flow.at_quota:
            yield finding


def _confirmed_health(finding: Finding, status: Status) -> Health:
    verdict = status.assessment.verdicts.get(finding.subject)
    return verdict.health if verdict else Health.HEALTHY


def _is_handled(finding: Finding, status: Status) -> bool:
    """Return whether the jobs of an outage are being moved or soon will be, or it may still be repaired in place."""
    unconfirmed = finding.reaction.switches and _confirmed_health(finding, status) is not Health.FAILED
    if moved_to(finding, status.running) or (unconfirmed and finding.code in REPAIRABLE):
        return True
    pool, cluster = MemberName.parse(finding.subject.name)
    leaving = [one for one in status.decisions.values() if cluster in one.source and pool in {"", one.pool}]
    return bool(leaving) and all(_will_start(decision, status, unconfirmed=unconfirmed) for decision in leaving)


def _will_start(decision: Decision, status: Status, *, unconfirmed: bool) -> bool:
    """Return whether a switch only waits for the outage to be confirmed, or for the first job of an open standby."""
    blocks = {block.code for block in decision.blocks}
    if blocks == {BlockCode.TARGET_UNTESTED}:
        return len(status.pools[decision.pool].open) > 1
    asks = blocks & {BlockCode.MODE_OBSERVE, BlockCode.ASK_FIRST}
    return unconfirmed and (not blocks or (BlockCode.NOT_CONFIRMED in blocks and not asks))


def _needed_decision(status: Status, harm: Harm) -> Decision | None:
    """Return a pool's decision, unless another cluster starts its jobs on time."""
    return None if is_unaffected(status, harm.pool.name) else status.decisions.get(harm.pool.name)


def _switch_is_blocked(status: Status, harm: Harm) -> bool:
    decision = _needed_decision(status, harm)
    return bool(decision and decision.needs_operator and NOT_NEEDED.isdisjoint(one.code for one in decision.blocks))


def _is_kept_closed(status: Status, harm: Harm) -> bool:
    """Return whether jobs wait for a member that an outage closed. A drained member was closed on purpose."""
    decision, state = _needed_decision(status, harm), status.pools.get(harm.pool.name)
    if decision is None or state is None:
        return False
    fence = state.fence(decision.unused)
    return decision.unused in state.shed or (fence is not None and fence.kind is SwitchKind.FAILOVER)


def automation_failed(status: Status, pool: str) -> bool:
    """Return whether the daemon has left a pool's switch or re-run unfinished. That also pages without an incident."""
    state, end = status.pools.get(pool), status.ends.newest.get(pool)
    if state is not None and state.phase is Phase.NEEDS_HUMAN:
        return True
    if end is not None and severity_of_end(end, pool, status) is Severity.PAGE:
        return True
    return pool in owed_runs.by_pool(status, overdue=True)


def severity_of_end(end: SwitchEnd, pool: str, status: Status) -> Severity | None:
    """Return the severity of a pool's last switch, as in the Prometheus rule; None if it needs no alert.

    A planned switch may end unverified just because no job arrived, and one that was rolled back has changed nothing.
    """
    if end.outcome is Outcome.DONE or status.at - end.at >= REMEMBERED:
        return None
    harmless = end.kind is not SwitchKind.FAILOVER and end.outcome is not Outcome.ABANDONED
    return Severity.TICKET if end.kind in _ROUTINE or harmless or only_lacked_jobs(status, pool, end) else Severity.PAGE


def severity_of_pool(pool: str, status: Status) -> Severity:
    """Return the severity of an alert about a pool's jobs, which is that of their incident."""
    return Severity.PAGE if pool in status.records.paging else Severity.TICKET


def severity_of(finding: Finding, status: Status) -> Severity:
    """Return the severity with which a finding is reported. While it holds up jobs, their incident decides."""
    records, severity = status.records, own_severity(finding, status)
    if severity is not Severity.PAGE or finding.subject.kind in _OWN_TROUBLES:
        return severity
    pools = _pools_of(finding, status)
    in_incident = pools.intersection(pool for incident in records.incidents for pool in incident.open_pools)
    # Short of an outage, the incident opens only once the jobs have waited for longer.
    about_to_open = finding.health is Health.DEGRADED and any(records.of(pool).waiting for pool in pools)
    jobs_are_seen = about_to_open or any(records.of(pool).held_up for pool in in_incident)
    is_ticket = jobs_are_seen and pools.isdisjoint(records.paging)
    return Severity.TICKET if is_ticket else severity


def own_severity(finding: Finding, status: Status) -> Severity:
    """Return the severity of a finding without waiting for the table, as ``arc_monitor_finding`` has it.

    Users' rules wait for some minutes themselves, and would start again if the label changed meanwhile.
    """
    records = status.records
    # Its alert inhibits all others, so it has to page in their place.
    if alert_of_finding(finding.code) == OBSERVER_BLIND and any(one.is_urgent for one in records.incidents):
        return Severity.PAGE
    if finding.severity is not Severity.PAGE or finding.subject.kind in _OWN_TROUBLES:
        return finding.severity
    pools = _pools_of(finding, status)
    if not pools.isdisjoint(records.paging):
        return Severity.PAGE
    if _is_handled(finding, status):
        return Severity.TICKET
    # No job is seen to wait. That is good news only if another cluster is seen to start them.
    return Severity.TICKET if all(is_unaffected(status, pool) for pool in pools) else Severity.PAGE


def _pools_of(finding: Finding, status: Status) -> set[str]:
    kind, name = finding.subject
    if kind is SubjectKind.CLUSTER:
        return {member.pool for member in status.fleet.members_of(name)}
    return {MemberName.parse(name).pool or name}


def needs_operator_now(status: Status) -> bool:
    """Return whether anything pages: an incident, or one of the daemon's own troubles."""
    confirmed = (one.finding for one in status.assessment.verdicts.values() if one.health is not Health.HEALTHY)
    return (
        any(incident.is_urgent for incident in status.records.incidents)
        or any(severity_of(finding, status) is Severity.PAGE for finding in filter(None, confirmed))
        or any(automation_failed(status, pool) for pool in {*status.fleet.pools, *owed_runs.by_pool(status)})
    )


def why_paged(incident: JobIncident) -> str:
    """Return the row that caused an incident's page as a sentence; empty if it has none."""
    return next((f"Paged because {row.when}." for row in TABLE if row.name == incident.paged_for), "")


def markdown() -> str:
    """Return the table for the manual."""
    rows = (f"| `{row.name}` | {row.when} | {span(row.after) if row.after else 'at once'} |" for row in TABLE)
    return "\n".join(["| reason | an incident pages when | after |", "|---|---|--:|", *rows])
