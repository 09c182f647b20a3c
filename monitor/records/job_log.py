"""Read the job log from a store: rows, daily totals, and what they cover."""

import asyncio
import heapq
from collections.abc import AsyncIterator, Collection
from typing import NamedTuple

from monitor.model.errors import Permanent
from monitor.model.job_log import Coverage, JobFilter, JobRow, JobTotals, add_up
from monitor.model.ports import Archived
from monitor.model.records import KEPT_DAYS
from monitor.model.text import DAY
from monitor.records.job_parts import PART_ROWS, DayPart, OpenPart, Sealed, read_day, read_open, read_sealed

_Position = tuple[int, str, str]


class JobPage(NamedTuple):
    """Rows, newest first; ``next`` is the cursor of the following page, or empty on the last one."""

    rows: list[JobRow]
    next: str


class JobLog:
    """Reads the log that the leader writes, which is up to a minute old. Every method raises the store's errors."""

    def __init__(self, store: Archived) -> None:
        self._store = store

    async def batches(self, wanted: JobFilter) -> AsyncIterator[list[JobRow]]:
        """Yield the selected rows of one stored part at a time, so that few are in memory. They are not sorted."""
        part = await read_open(self._store)
        for sealed in _overlapping(part, wanted):
            yield list(filter(wanted.matches, await read_sealed(self._store, sealed.number)))
        yield list(filter(wanted.matches, _unsealed(part)))

    async def rows(self, wanted: JobFilter) -> list[JobRow]:
        """Return all selected rows, oldest first."""
        return sorted([row async for batch in self.batches(wanted) for row in batch], key=lambda row: row.at)

    async def page(self, wanted: JobFilter, limit: int, cursor: str = "") -> JobPage:
        """Return the newest ``limit`` (at least 1) selected rows after a cursor. Only the necessary parts are read.

        Raises:
            Permanent: the cursor is not the ``next`` of a page.
        """
        before = _parse_cursor(cursor) if cursor else None

        def newest(rows: list[JobRow]) -> list[JobRow]:
            selected = (row for row in rows if wanted.matches(row) and (before is None or _position(row) < before))
            return heapq.nlargest(limit + 1, selected, key=_position)  # one more shows whether a page follows

        part = await read_open(self._store)
        found = newest(_unsealed(part))
        for sealed in sorted(_overlapping(part, wanted), key=lambda sealed: -sealed.last):
            if len(found) > limit and sealed.last < found[-1].at:
                break
            if before is None or sealed.first <= before[0]:
                found = newest(found + await read_sealed(self._store, sealed.number))
        if len(found) <= limit:
            return JobPage(found, "")
        return JobPage(found[:limit], ":".join(map(str, _position(found[limit - 1]))))

    async def totals(self, since: float, until: float) -> list[JobTotals]:
        """Return the totals of the whole days in UTC that overlap a period, as far as they are kept."""
        first = max(int(since), int(until) - KEPT_DAYS * DAY) // DAY * DAY
        part = await read_open(self._store)
        while True:
            days = {day: await read_day(self._store, day) for day in range(first, int(until), DAY)}
            earlier, part = part, await read_open(self._store)
            # If a part was sealed in between, only some of the days include it.
            if part.number == earlier.number:
                return await asyncio.to_thread(_with_unsealed, days, part)

    async def coverage(self, since: float, until: float, clusters: Collection[str] | None = None) -> Coverage:
        """Return what the log knows of a period; with ``clusters``, only the gaps that concern one of them."""
        part = await read_open(self._store)
        if not part.until:
            return Coverage()
        overlapping = (gap for gap in part.gaps if gap.until >= since and gap.since < until)
        gaps = (gap for gap in overlapping if clusters is None or not gap.cluster or gap.cluster in clusters)
        kept_since = max(part.since, part.until - KEPT_DAYS * DAY)
        rows_since = max(part.since, part.rows_since)
        return Coverage(kept_since, rows_since, part.until, tuple(sorted(gaps, key=lambda gap: gap.since)))


def _unsealed(part: OpenPart) -> list[JobRow]:
    return [*part.rows, *(pending.row for pending in part.pending)]


def _overlapping(part: OpenPart, wanted: JobFilter) -> list[Sealed]:
    return [sealed for sealed in part.sealed if sealed.last >= wanted.since and sealed.first < wanted.until]


def _with_unsealed(days: dict[int, DayPart], part: OpenPart) -> list[JobTotals]:
    """Return the stored totals of these days plus the rows of the open part."""
    totals = [total for day in days.values() for total in day.totals]
    for index, row in enumerate(_unsealed(part)):
        day = days.get(row.at - row.at % DAY)
        # During a seal, its rows are in the open part and may be in their day's totals already.
        if day is not None and not (day.last_part == part.number and index < PART_ROWS):
            totals.append(JobTotals.of(row))
    return add_up(totals)


def _position(row: JobRow) -> _Position:
    return row.at, row.runner, row.cluster


def _parse_cursor(cursor: str) -> _Position:
    try:
        at, runner, cluster = cursor.split(":", 2)
        return int(at), runner, cluster
    except ValueError:
        raise Permanent("the cursor is not valid; use the one that the previous page returned") from None
