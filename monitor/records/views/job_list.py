"""List the rows of the job log, for the API and ``history --jobs``. The rules of ``status.schema`` apply."""

import heapq
from collections.abc import Collection, Iterable

from msgspec import Struct

from monitor.model.job_log import Coverage, GapReason, JobFilter, JobRow
from monitor.model.text import count, date, name_list, span
from monitor.records.job_log.reader import JobLog

_WRITTEN_WITHIN = 300
"""Seconds after which a log that was not written counts as stopped. A running daemon writes it every minute."""


class WaitPartsDoc(Struct, frozen=True):
    """Where a job's queue time went, in seconds that add up to it.

    No runner existed for it during ``limit`` (at ``maxRunners``) and ``arc`` (for any other reason). Then it waited for
    the ``admission`` of the runner's pod, for a ``node``, for the image and the container's ``start``, for the runner
    to ``connect``, and for its own ``job_pod``. ``unknown`` is the time that wasn't recorded.
    """

    limit: int
    arc: int
    node: int
    start: int
    connect: int
    unknown: int
    admission: int = 0
    job_pod: int = 0


class JobDoc(Struct, frozen=True):
    """One attempt of a job that reached a runner. What is unknown is null.

    ``at`` is when its end was seen, by which jobs are ordered and selected. ``outcome`` is ``success``, ``failure``,
    ``cancelled``, ``lost`` or ``unknown``; ``conclusion`` is GitHub's own word. The ``cause`` of a lost job is
    ``node-gone``, ``evicted``, ``drained``, ``out-of-memory``, ``out-of-disk`` or ``job-pod-never-started``.
    ``runner_at``, ``node_at`` and ``container_at`` are when its runner was created, got a node and began to run.
    If GitHub hasn't reported ``queue_seconds``, ``estimated_queue_seconds`` and ``waited`` come from these times.
    """

    at: int
    pool: str
    cluster: str
    repository: str | None
    workflow: str | None
    name: str | None
    run: int | None
    attempt: int | None
    job: int | None
    url: str | None
    outcome: str
    conclusion: str | None
    cause: str | None
    runner: str
    node: str | None
    queued_at: int | None
    runner_at: int | None
    node_at: int | None
    container_at: int | None
    started_at: int | None
    ended_at: int | None
    runner_seconds: int | None
    queue_seconds: int | None
    waited: WaitPartsDoc | None
    estimated_queue_seconds: int | None = None


class JobGapDoc(Struct, frozen=True):
    """A period in which jobs may be missing from the log, in one ``cluster`` or, if that is null, in any.

    ``reason`` is ``not-running``, ``unreadable``, ``polled`` or ``dropped``, which includes damaged data.
    """

    since: int
    until: int
    reason: str
    cluster: str | None


class JobsDoc(Struct, frozen=True):
    """A page of jobs. ``next`` is the cursor of the following page, or null on the last one.

    The log has no rows from before ``kept_since``, which is null while it is empty. ``notes`` has sentences on what may
    be missing.
    """

    jobs: list[JobDoc]
    next: str | None
    kept_since: int | None
    gaps: list[JobGapDoc]
    notes: list[str]


def job_doc(row: JobRow) -> JobDoc:
    """Return a row for the API."""
    parts = row.wait_parts
    return JobDoc(
        at=row.at,
        pool=row.pool,
        cluster=row.cluster,
        repository=row.repository or None,
        workflow=row.workflow or None,
        name=row.name or None,
        run=row.run_id or None,
        attempt=row.attempt or None,
        job=row.job_id or None,
        url=row.url or None,
        outcome=row.outcome,
        conclusion=row.conclusion or None,
        cause=row.cause or None,
        runner=row.runner,
        node=row.node or None,
        queued_at=row.queued_at,
        runner_at=row.runner_at,
        node_at=row.node_at,
        container_at=row.container_at,
        started_at=row.started_at,
        ended_at=row.ended_at,
        runner_seconds=row.runner_seconds,
        queue_seconds=None if row.wait is None else row.queue_time,
        estimated_queue_seconds=row.queue_time if row.wait is None else None,
        waited=None if parts is None else WaitPartsDoc(**parts._asdict()),
    )


async def list_jobs(
    log: JobLog,
    wanted: JobFilter,
    now: float,
    *,
    limit: int | None,
    cursor: str = "",
    longest_waits: bool = False,
    clusters: Collection[str] | None = None,
) -> JobsDoc:
    """Return the selected jobs, newest first, or those with the longest queue time first; raises the log's errors.

    Args:
        log: the job log.
        wanted: selects the jobs; a ``since`` of 0 stands for all that are kept.
        now: the current time.
        limit: the most jobs to return; None for all.
        cursor: the ``next`` of the previous page. There is only one page of longest waits.
        longest_waits: order by queue time.
        clusters: those whose gaps matter; None for all.
    """
    following = ""
    if longest_waits:
        rows: list[JobRow] = []
        async for batch in log.batches(wanted):
            rows += (row for row in batch if row.queue_time)
            rows = heapq.nlargest(limit or len(rows), rows, key=lambda row: (row.queue_time, row.at))
    else:
        rows, following = await log.page(wanted, limit or _ALL, cursor)
    return jobs_doc(rows, following, await log.coverage(wanted.since, wanted.until, clusters), wanted, now)


def jobs_doc(rows: Iterable[JobRow], following: str, coverage: Coverage, wanted: JobFilter, now: float) -> JobsDoc:
    """Return a page of rows, with the cursor of the ``following`` one and what the log lacks."""
    return JobsDoc(
        jobs=[job_doc(row) for row in rows],
        next=following or None,
        kept_since=coverage.rows_since,
        gaps=[JobGapDoc(gap.since, gap.until, gap.reason, gap.cluster or None) for gap in coverage.gaps],
        notes=coverage_notes(coverage, coverage.rows_since, wanted.since, min(wanted.until, now)),
    )


_ALL = 10**9


def coverage_notes(
    coverage: Coverage, kept_since: int | None, since: float, until: float, negligible: float = 0.0
) -> list[str]:
    """Return sentences on what the log lacks of a period, if it has nothing from before ``kept_since``.

    Gaps of one kind that add up to less than ``negligible`` seconds are left out, unless rows are known to be lost.
    """
    if kept_since is None or coverage.until is None:
        return ["The job log is empty. The daemon adds each job within a few minutes of its end."]
    notes = []
    if 0 < since < kept_since:
        notes.append(f"The job log only goes back to {date(kept_since)}.")
    for reason in dict.fromkeys(gap.text for gap in coverage.gaps):
        gaps = [gap for gap in coverage.gaps if gap.text == reason]
        lengths = [min(gap.until, until) - max(gap.since, since) for gap in gaps]
        if sum(lengths) >= negligible or gaps[0].reason is GapReason.DROPPED:
            clusters = sorted({gap.cluster for gap in gaps if gap.cluster})
            where = f" in {name_list(clusters)}" if clusters else ""
            longest = span(max(lengths))
            when = longest if len(gaps) == 1 else f"{count(len(gaps), 'period')} of up to {longest}"
            notes.append(f"Jobs may be missing{where} for {when}, because {reason}.")
    if until - coverage.until > _WRITTEN_WITHIN:
        notes.append(f"The job log was last written at {date(coverage.until)}. Check that the daemon is running.")
    return notes
