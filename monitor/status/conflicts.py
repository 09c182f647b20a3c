"""The session conflicts of the status document, each once, with every listener that takes part."""

from collections.abc import Sequence

from monitor.model.member_name import pool_of
from monitor.model.session import Contender, SessionConflict, SessionState
from monitor.model.status import Status
from monitor.model.text import count, span
from monitor.model.verdict import Finding
from monitor.records.alert_names import finding_title, runbook_path
from monitor.records.muting import is_muted
from monitor.status.schema import ConflictDoc, ContenderDoc

_STATES = {
    SessionState.HOLDS: "Holds the session",
    SessionState.REFUSED: "Crash-looping with 409 Conflict",
    SessionState.RESTARTING: "Crash-looping",
    SessionState.RUNNING: "Running, no session seen",
    SessionState.DOWN: "No working listener",
    SessionState.UNKNOWN: "No data",
}


def conflict_docs(status: Status) -> list[ConflictDoc]:
    """Return the conflicts by pool. Several members that take part in one have a finding each."""
    found: dict[object, list[Finding]] = {}
    conflicts: dict[object, SessionConflict] = {}
    for finding in status.assessment.findings:
        if finding.conflict is not None:
            key = finding.code, frozenset(finding.conflict.contenders)
            found.setdefault(key, []).append(finding)
            conflicts[key] = finding.conflict
    docs = [_conflict(status, conflicts[key], findings) for key, findings in found.items()]
    return sorted(docs, key=lambda doc: (doc.pools, doc.code))


def _conflict(status: Status, conflict: SessionConflict, findings: Sequence[Finding]) -> ConflictDoc:
    pools = sorted({pool_of(finding.subject.name) for finding in findings})
    finding = max(findings, key=lambda finding: finding.health)  # that of a member without the session says the most
    return ConflictDoc(
        code=finding.code,
        title=finding_title(finding),
        pools=pools,
        scale_set=conflict.scale_set,
        scale_set_id=conflict.scale_set_id,
        sentence=finding.sentence,
        contenders=[_contender(status, conflict, contender) for contender in conflict.contenders],
        warning=finding.warning,
        hints=[hint for hint in finding.hints if hint != finding.warning],
        since=finding.since,
        runbook_url=f"/{runbook_path(finding.code)}",
        muted=is_muted(status, finding.code, pools),
    )


def _contender(status: Status, conflict: SessionConflict, contender: Contender) -> ContenderDoc:
    window = span(status.fleet.thresholds.churn_window)
    restarts = contender.state.crash_loops and contender.starts > 1
    return ContenderDoc(
        cluster=contender.cluster,
        place=conflict.place(contender),
        state=contender.state,
        text=_STATES[contender.state],
        starts=f"{count(contender.starts, 'start')} in {window}" if restarts else "",
        namespace=contender.namespace,
        name=contender.name,
        group=contender.group,
        listener=contender.listener,
        orphan=contender.orphan,
        log_line=contender.log_line,
    )
