"""Complete the clusters' rows with what only GitHub knows: queue time, attempt, link and conclusion."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from msgspec.structs import replace

from monitor.model.github import Run
from monitor.model.job_log import JobReport, JobRow
from monitor.records.job_log.parts import Pending

READ_AFTER: Final = (60.0, 180.0, 480.0, 1800.0)
"""Seconds before each reading of a row's run. The third comes after GitHub has given up on a lost job."""

WAITS_FOR_RUN: Final = 1800.0
"""Seconds for which a row waits for the other jobs of its run, so that one request completes them all."""

KEPT_FOR, UNNAMED_KEPT_FOR = 6 * 3600.0, 600.0
"""Seconds for which a row waits for GitHub. One without a run can only be completed by chance."""

MOST_PENDING: Final = 4000

_PRECISE_WITHIN = 120
"""Seconds by which the end of a hold may be uncertain for the queue time to be stated."""


def completed(pending: Pending, report: JobReport) -> JobRow:
    """Return a row with GitHub's report of its job."""
    row = pending.row
    # The conclusion decides: a job that has succeeded was not harmed by whatever happened to its runner.
    cause = "" if report.conclusion == "success" else row.cause
    # GitHub ends a job whose runner has fallen silent only ten minutes later.
    own_end = None if report.conclusion == "success" else row.ended_at
    ends = [at for at in (report.ended_at, own_end) if at is not None]
    return replace(
        row,
        repository=row.repository or report.repository,
        run_id=row.run_id or report.run_id,
        attempt=report.attempt,
        job_id=report.job_id,
        name=report.name or row.name,
        queued_at=_queued_at(pending, report),
        started_at=report.started_at,
        ended_at=max(min(ends), report.started_at) if ends else None,
        conclusion=report.conclusion,
        cause=cause,
    )


def _queued_at(pending: Pending, report: JobReport) -> int | None:
    if report.queued_at is not None:
        return min(report.queued_at, report.started_at)
    if report.created_at is None:
        return None
    if report.created_at >= pending.queued_after:
        return min(report.created_at, report.started_at)
    # It was held. ARC creates a runner as soon as a job is released, and a warm runner takes the job at once.
    runner_at = pending.row.runner_at or 0
    released_at = min(runner_at, report.started_at) if runner_at >= pending.queued_after else report.started_at
    return released_at if released_at - pending.queued_after <= _PRECISE_WITHIN else None


@dataclass(slots=True)
class _Waiting:
    pending: Pending
    read_at: float
    readings: int = 0


class PendingRows:
    """The rows that GitHub may still complete, by the name of their runner."""

    def __init__(self) -> None:
        self._rows: dict[str, _Waiting] = {}

    def __iter__(self) -> Iterator[Pending]:
        return (waiting.pending for waiting in self._rows.values())

    def add(self, pending: Pending) -> None:
        """Add a row."""
        self._rows[pending.row.runner] = _Waiting(pending, pending.row.at + READ_AFTER[0])

    def complete(self, report: JobReport) -> bool:
        """Apply a report; return whether there is a row for it."""
        waiting = self._rows.get(report.runner)
        if waiting is None or waiting.pending.row.run_id not in {0, report.run_id}:
            return False
        if not waiting.pending.row.conclusion:
            waiting.pending = replace(waiting.pending, row=completed(waiting.pending, report))
        return True

    def take_finished(self, now: float) -> list[JobRow]:
        """Remove the rows that are complete, have waited long enough, or are the oldest of too many."""
        excess = len(self._rows) - MOST_PENDING
        finished = [
            row
            for index, waiting in enumerate(self._rows.values())
            if (row := waiting.pending.row).conclusion
            or index < excess
            or waiting.readings >= len(READ_AFTER)
            or now - row.at >= (KEPT_FOR if row.run_id else UNNAMED_KEPT_FOR)
        ]
        for row in finished:
            del self._rows[row.runner]
        return finished

    def drop_unnamed(self, pool: str, cluster: str) -> list[JobRow]:
        """Remove a member's rows that name no job, and return them."""
        rows = (waiting.pending.row for waiting in self._rows.values())
        unnamed = [row for row in rows if not row.run_id and (row.pool, row.cluster) == (pool, cluster)]
        for row in unnamed:
            del self._rows[row.runner]
        return unnamed

    def due(self, connection: str, now: float, running: Collection[Run | None]) -> dict[Run, list[str]]:
        """Return the runs to read, each with its rows' runners: those with a lost job first, then the newest.

        If the budget does not cover all of them, the older ones are read in a quieter hour or not at all.
        """
        runs: dict[Run, list[_Waiting]] = defaultdict(list)
        for waiting in reversed(self._rows.values()):
            row = waiting.pending.row
            if row.run_id and not row.conclusion and waiting.pending.connection == connection:
                runs[row.repository, row.run_id].append(waiting)
        due = [(run, rows) for run, rows in runs.items() if _is_due(rows, now, running=run in running)]
        due.sort(key=lambda item: not any(waiting.pending.row.cause for waiting in item[1]))
        return {run: [waiting.pending.row.runner for waiting in rows] for run, rows in due}

    def was_read(self, runners: Iterable[str], now: float) -> None:
        """Note an attempt to read the run of these rows."""
        for waiting in filter(None, map(self._rows.get, runners)):
            waiting.readings += 1
            waiting.read_at = now + READ_AFTER[min(waiting.readings, len(READ_AFTER) - 1)]


def _is_due(rows: Collection[_Waiting], now: float, *, running: bool) -> bool:
    """Return whether to read a run; ``running`` is whether another of its jobs has a runner now."""
    ready = [waiting.pending.row for waiting in rows if now >= waiting.read_at]
    if any(row.cause or now - row.at >= WAITS_FOR_RUN for row in ready):
        return True
    # The next job of the run may be about to start.
    return bool(ready) and not running and all(now - waiting.pending.row.at >= READ_AFTER[0] for waiting in rows)
