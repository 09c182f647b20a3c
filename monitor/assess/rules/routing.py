"""Rules about jobs that reach no scale set."""

from collections.abc import Iterator

from monitor.assess.rule import EXPLAIN_JOB, Rule
from monitor.assess.view import View
from monitor.model.text import count, span
from monitor.model.verdict import Finding, Health, Reaction, Severity, SubjectKind


def _jobs_unroutable(view: View) -> Iterator[Finding]:
    """Report jobs that name a pool's scale set together with a label that it lacks."""
    if not any(github.observation and github.observation.unroutable for github in view.github.values()):
        return
    for pool, members in view.pools.items():
        for member in members:
            observation = member.github.observation if member.github else None
            jobs = observation.unroutable.get(member.member.scale_set) if observation else None
            if jobs is None or jobs.oldest_at is None or view.now - jobs.oldest_at < view.thresholds.queue_age:
                continue
            requested = " or ".join(f"[{', '.join(labels)}]" for labels in jobs.contested)
            age = span(view.now - jobs.oldest_at)
            queued = f"{count(jobs.count, 'job')} for {pool} can't start (longest queue time {age})"
            yield JOBS_UNROUTABLE.finding(
                pool,
                f"{queued}. No monitored scale set has all the labels in runs-on: {requested}.",
                (member.github_fact(f"queued jobs have runs-on: {requested}"),),
                health=Health.DEGRADED,
                names={"label": member.member.scale_set} | ({"job": jobs.urls[0]} if jobs.urls else {}),
                since=jobs.oldest_at,
                impact=True,
            )
            break


JOBS_UNROUTABLE = Rule(
    code="JobsUnroutable",
    catalogue=("E5",),
    title="No scale set matches the requested labels",
    looks_for=(
        "jobs in a sentinel repository that request a scale set plus a label it doesn't have, and stay queued for "
        "queue_age"
    ),
    evidence_against="the jobs start on an unmonitored runner, or are cancelled",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.POOL,
    find=_jobs_unroutable,
    hints=(
        (
            "Use 'runs-on: {label}' in the workflow. A scale set's only labels are its name and, in ARC 0.14 and "
            "later, the scaleSetLabels it was created with. It doesn't have the self-hosted label by default."
        ),
        EXPLAIN_JOB,
    ),
    sources=("ARC#4408",),
    runbook="jobs-unroutable",
    alert="ArcMonitorFinding",
)
