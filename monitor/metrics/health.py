"""Metrics of verdicts, findings and drift."""

from monitor.metrics.exposition import Samples, gauge
from monitor.model.member_name import MemberName
from monitor.model.status import Status
from monitor.model.verdict import Assessment, Finding, Health, Severity, SubjectKind
from monitor.records.alert_names import headline, slug_of, subject_of, title_of
from monitor.records.incidents.paging import own_severity, severity_of
from monitor.records.muting import is_muted

VALUES = ", ".join(f"{health.value} {'no data' if health is Health.BLIND else health.word}" for health in Health)
OBSERVER = gauge("observer_health", f"Health of the daemon itself: {VALUES}.")
GITHUB = gauge("github_health", f"Health of GitHub, per connection: {VALUES}.", "connection")
CLUSTER = gauge("cluster_health", f"Health of a cluster: {VALUES}.", "cluster", "region")
POOL = gauge("pool_health", f"Overall health of a pool: {VALUES}.", "pool")
MEMBER = gauge("member_health", f"Health of a pool in one cluster: {VALUES}.", "pool", "cluster", "region")
MEMBER_SEEN = gauge(
    "member_health_seen",
    f"Unconfirmed health of a pool in one cluster, from the latest poll alone: {VALUES}.",
    "pool",
    "cluster",
    "region",
)
FINDING = gauge(
    "finding",
    "1 for each active finding. The primary finding for a subject has rank=chosen.",
    "code",
    "kind",
    "subject",
    "pool",
    "cluster",
    "severity",
    "reaction",
    "rank",
)
TEXT = gauge(
    "finding_text",
    "1 for each active finding. Labels hold its summary, its original description and its runbook name. "
    "Quoted log text is left out.",
    "code",
    "kind",
    "subject",
    "summary",
    "sentence",
    "runbook",
)
CAN_WAIT = gauge(
    "finding_can_wait",
    "1 for each finding of severity page that is reported as a ticket, because its incident doesn't page.",
    "code",
    "kind",
    "subject",
)
MUTED = gauge(
    "finding_muted", "1 for each active ticket that notify.mute applies to.", "code", "kind", "subject", "severity"
)
DRIFT = gauge(
    "drift",
    "1 for each drift check that is currently failing in a cluster. Absent for passed or unknown checks.",
    "cluster",
    "check",
)
CHOSEN = "chosen"
OUTRANKED = "outranked"


def finding_labels(finding: Finding, severity: Severity) -> tuple[str, ...]:
    """Return the values for ``FINDING.labels`` without ``rank``, in that order; empty ones count as absent.

    Notifications use the same labels, so that a pushed alert and one from Prometheus are the same.
    """
    kind, name = finding.subject.kind, finding.subject.name
    pool = cluster = ""
    if kind is SubjectKind.MEMBER:
        pool, cluster = MemberName.parse(name)
    elif kind is SubjectKind.CLUSTER:
        cluster = name
    elif kind is SubjectKind.POOL:
        pool = name
    return (finding.code, kind, name, pool, cluster, severity, finding.reaction)


def samples(status: Status) -> Samples:
    """Return the samples of verdicts and findings."""
    assessment, fleet = status.assessment, status.fleet
    yield OBSERVER(value=assessment.observer.health)
    for connection in fleet.connections:
        yield GITHUB(connection, value=assessment.github(connection).health)
    for cluster in fleet.clusters.values():
        yield CLUSTER(cluster.name, cluster.region, value=assessment.cluster(cluster.name).health)
    for subject, verdict in assessment.verdicts.items():
        if subject.kind is SubjectKind.POOL:
            yield POOL(subject.name, value=verdict.health)
    for member in fleet.members:
        verdict = assessment.member(member.name)
        region = fleet.clusters[member.cluster].region
        yield MEMBER(member.pool, member.cluster, region, value=verdict.health)
        yield MEMBER_SEEN(member.pool, member.cluster, region, value=verdict.seen)
    yield from _findings(status)
    yield from _drift(assessment)


def _findings(status: Status) -> Samples:
    ranks: dict[tuple[str, ...], str] = {}
    texts: dict[tuple[str, ...], Finding] = {}
    tickets: dict[tuple[str, ...], Severity] = {}
    for verdict in status.assessment.verdicts.values():
        for number, finding in enumerate(verdict.findings):
            severity = own_severity(finding, status)
            labels = finding_labels(finding, severity)
            if severity_of(finding, status) is Severity.TICKET:
                tickets.setdefault(labels[:4], severity)
            if number == 0 or labels not in ranks:
                ranks[labels] = OUTRANKED if number else CHOSEN
                texts[labels[:3]] = finding
    for labels, rank in ranks.items():
        yield FINDING(*labels, rank, value=1)
    for (code, kind, name, pool), severity in tickets.items():
        if severity is Severity.PAGE:
            yield CAN_WAIT(code, kind, name, value=1)
        if is_muted(status, code, [pool]):
            yield MUTED(code, kind, name, Severity.TICKET, value=1)
    for (code, kind, name), finding in texts.items():
        sentence = status.sentences.get((finding.code, finding.subject), finding.sentence)
        summary = headline(title_of(code, SubjectKind(kind)), [subject_of(finding)])
        yield TEXT(code, kind, name, summary, sentence, slug_of(code), value=1)


def _drift(assessment: Assessment) -> Samples:
    for name, checks in assessment.drift.items():
        for check in checks:
            if check.passed is False:
                yield DRIFT(name, check.name, value=1)
