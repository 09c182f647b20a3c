"""What samples are made of: verdicts, findings, gates as they were read."""

from support.samples.fleet import NOW

from monitor.model.fleet import GateRef
from monitor.model.github import Repository, Visibility
from monitor.model.signal import Answer, Path, Signal
from monitor.model.switch import GateImage
from monitor.model.verdict import Evidence, Finding, Health, Reaction, Severity, Subject, SubjectKind, Verdict


def verdict(subject: Subject, at: float, *, findings: tuple[Finding, ...] = ()) -> Verdict:
    """A verdict that has been healthy for long."""
    return Verdict(
        subject,
        Health.HEALTHY,
        at - 86400.0,
        Health.HEALTHY,
        at - 86400.0,
        5760,
        findings,
        signals=_signals(subject, at),
    )


def finding(
    code: str,
    subject: Subject,
    at: float,
    *,
    health: Health = Health.DEGRADED,
    reaction: Reaction = Reaction.ALERT,
    severity: Severity = Severity.PAGE,
    sentence: str = "Something is wrong.",
    evidence: tuple[Evidence, ...] = (),
    hints: tuple[str, ...] = (),
) -> Finding:
    """A finding."""
    return Finding(
        code,
        subject,
        health,
        reaction,
        severity,
        sentence,
        evidence or (Evidence(at - 5.0, Path.KUBERNETES, "seen"),),
        "one fresh reading without it",
        hints,
        since=at - 120.0,
        impact=reaction.switches,
    )


def runners_pending(at: float) -> Finding:
    """East accepts jobs that it can't run."""
    return finding(
        "RunnersPending",
        Subject(SubjectKind.MEMBER, "linux-x64@east-1"),
        at,
        health=Health.FAILED,
        reaction=Reaction.SWITCH_MEMBER,
        sentence="East-1 keeps winning linux-x64 jobs but its runner pods stay Pending: no node has room.",
        evidence=(
            Evidence(at - 6.0, Path.KUBERNETES, "14 of 16 ephemeral runners pending, oldest for 4m 10s"),
            Evidence(at - 11.0, Path.GITHUB, "9 queued jobs for linux-x64, oldest waits 6m 2s"),
        ),
        hints=("kubectl --context east-1 -n arc-runners get pods --field-selector=status.phase=Pending",),
    )


def image(gate: GateRef, group_id: int, repositories: tuple[Repository, ...]) -> GateImage:
    """A gate as it was read."""
    return GateImage(
        gate,
        group_id,
        Visibility.SELECTED,
        allows_public_repositories=False,
        restricted_to_workflows=False,
        selected_workflows=(),
        repositories=repositories,
        at=NOW - 30.0,
    )


def _signals(subject: Subject, at: float) -> tuple[Signal, ...]:
    github = Signal(Path.GITHUB, Answer.OK, at - 4.0, "", took=0.12)
    kubernetes = Signal(Path.KUBERNETES, Answer.OK, at - 6.0, "", took=0.04)
    status = Signal(Path.STATUS, Answer.OK, at - 31.0, "all components operational", took=0.2)
    return {
        SubjectKind.MEMBER: (kubernetes, github),
        SubjectKind.CLUSTER: (kubernetes,),
        SubjectKind.GITHUB: (github, status),
        SubjectKind.POOL: (github,),
        SubjectKind.OBSERVER: (),
    }[subject.kind]
