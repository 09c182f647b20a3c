"""Check whether jobs get runners now, with the daemon's own diagnosis."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from monitor.assess.diagnosis import cause_of_queue
from monitor.assess.evidence import as_sentence
from monitor.assess.rules.routing import JOBS_PINNED, JOBS_UNROUTABLE, LABEL_NOT_REGISTERED
from monitor.assess.rules.runners import RUNNERS_PENDING
from monitor.model.fleet import Member, Pool, Thresholds
from monitor.model.github import GitHubObservation, pool_queues
from monitor.model.text import count, is_command, quoted, span
from monitor.model.verdict import Assessment, Finding, Health
from monitor.onboard.check.results import Area, Facts, Row

_ABOUT_SOME_JOBS = frozenset({LABEL_NOT_REGISTERED.code, JOBS_PINNED.code, JOBS_UNROUTABLE.code})
_HAVE_OWN_ROW = frozenset(
    {
        "ControllerDown",
        "OneClusterTwice",
        "DuplicateScaleSet",
        "SharedScaleSetId",
        "ScaleSetMissing",
        "RunnerGroupMissing",
    }
)
"""Findings that the checks of the setup report. They get a second row only to say that jobs are affected."""


class LateJobs(NamedTuple):
    """What to say about late jobs without a known cause."""

    sentence: str
    hints: tuple[str, ...]


def job_rows(facts: Facts, assessment: Assessment) -> Iterator[Row]:
    """Yield a row for each cause that holds up jobs, and for late jobs without one."""
    fleet, github = facts.settings.fleet, facts.snapshot.github
    causes = member_causes(facts, assessment).values()
    # The members of a cluster share its finding.
    for cause in {(cause.code, cause.subject): cause for cause in causes if cause}.values():
        if cause.code in _HAVE_OWN_ROW and not cause.impact:
            continue
        area = _area(cause)
        stopped = cause.health is Health.FAILED and (cause.impact or cause.code == RUNNERS_PENDING.code)
        commands = (hint for hint in cause.hints if is_command(hint) and not hint.startswith("arc-monitor "))
        text = f"{cause.sentence} {as_sentence(cause.counts)}" if cause.counts else cause.sentence
        yield (area.failed if stopped else area.warned)(
            "runners", text, next(commands, f"arc-monitor explain {cause.code}")
        )
    for member in fleet.members:
        if text := stuck_runners(member, assessment):
            yield Area(f"member {member.name}").warned(
                "runners", f"{text} {as_sentence(assessment.pipelines[member.name].line)}"
            )
    for finding in assessment.findings:
        if finding.code in _ABOUT_SOME_JOBS:
            yield _area(finding).warned(
                "queued jobs", finding.sentence, next(hint for hint in finding.hints if not hint.endswith(":"))
            )
    for pool in fleet.pools.values():
        if late := late_jobs(pool, github, assessment, fleet.thresholds):
            yield Area(f"pool {pool.name}").warned("queued jobs", late.sentence, *late.hints)


def member_causes(facts: Facts, assessment: Assessment) -> dict[str, Finding | None]:
    """Return the cause by member name. A cluster that could not be reached has a row of its own, with the error."""
    reached = facts.snapshot.clusters
    return {
        member.name: cause_of_queue(assessment.member(member.name).findings) if member.cluster in reached else None
        for member in facts.settings.fleet.members
    }


def _area(finding: Finding) -> Area:
    return Area(f"{finding.subject.kind} {finding.subject.name}")


def stuck_runners(member: Member, assessment: Assessment) -> str:
    """Return a member's gap if no finding has it yet, and its runners on nodes that are not ready; else nothing."""
    pipeline = assessment.pipelines[member.name]
    gap = None if cause_of_queue(assessment.member(member.name).findings) else pipeline.gap
    return f"{gap.text if gap else ''} {pipeline.node_sentence}".strip()


def late_jobs(
    pool: Pool, github: Mapping[str, GitHubObservation], assessment: Assessment, limits: Thresholds
) -> LateJobs | None:
    """Return the jobs of a pool that have been queued for longer than a start takes, unless a finding says why."""
    seen = github.get(pool.connection)
    if seen is None or any(cause_of_queue(assessment.member(member.name).findings) for member in pool.members):
        return None
    queues = [queue for queue in pool_queues(pool, (seen.queue or {}).get) if queue.oldest_at is not None]
    oldest = min(queues, key=lambda queue: queue.oldest_at or 0.0, default=None)
    if oldest is None or (waited := seen.at - (oldest.oldest_at or 0.0)) < limits.pending_after:
        return None
    jobs = count(sum(queue.count for queue in queues), "job")
    hints = tuple(f"arc-monitor explain {quoted(url)}" for url in oldest.urls[:1])
    return LateJobs(f"At least {jobs} queued, for up to {span(waited)}.", hints)
