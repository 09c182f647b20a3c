"""Read the job log from a store: rows, daily totals, and what they cover."""

import asyncio
import math
from collections.abc import AsyncGenerator, AsyncIterator, Collection
from contextlib import aclosing
from typing import NamedTuple

from monitor.model.errors import Permanent
from monitor.model.job_log import Coverage, JobFilter, JobRow, JobTotals, LogGap, add_up
from monitor.model.ports import Archived
from monitor.model.records import KEPT_DAYS
from monitor.model.text import DAY
from monitor.records.job_log.parts import PART_ROWS, DayPart, OpenPart, Sealed, read_day, read_open, read_sealed

_Position = tuple[int, str, str]


class JobPage(NamedTuple):
    """Rows, newest first; ``next`` is the cursor of the following page, or empty on the last one."""

    rows: list[JobRow]
    next: str


class JobLog:
    """Reads the log that the leader writes, which is up to a minute old. Every method raises the store's errors."""

    def __init__(self, store: Archived) -> None:
        self._store = store
        self._damage = set[LogGap]()

    async def batches(self, wanted: JobFilter) -> AsyncIterator[list[JobRow]]:
        """Yield the selected rows of one stored part at a time, so that few are in memory. They are not sorted."""
        part = await read_open(self._store)
        for sealed in part.overlapping(wanted.since, wanted.until):
            yield list(filter(wanted.matches, await read_sealed(self._store, sealed, self._damage)))
        yield list(filter(wanted.matches, part.unsealed()))

    async def ordered(
        self, wanted: JobFilter, cursor: str = "", *, oldest_first: bool = False
    ) -> AsyncGenerator[list[JobRow], None]:
        """Yield the selected rows that are older than a cursor, newest first, and about one part's worth at a time.

        Raises:
            Permanent: the cursor is not the ``next`` of a page.
        """
        before = _parse_cursor(cursor) if cursor else (math.inf, "", "")
        part, sign = await read_open(self._store), 1 if oldest_first else -1

        def selected(rows: list[JobRow]) -> list[JobRow]:
            return [row for row in rows if wanted.matches(row) and position(row) < before]

        def begins(sealed: Sealed) -> int:
            return sealed.first if oldest_first else -sealed.last

        # Parts overlap, as rows wait for GitHub. So a row is held until no unread part can have one that comes sooner.
        held = selected(part.unsealed())
        for sealed in sorted(part.overlapping(wanted.since, min(wanted.until, before[0] + 1)), key=begins):
            edge = begins(sealed)
            yield sorted((row for row in held if sign * row.at < edge), key=position, reverse=not oldest_first)
            held = [row for row in held if sign * row.at >= edge]
            held += selected(await read_sealed(self._store, sealed, self._damage))
        yield sorted(held, key=position, reverse=not oldest_first)

    async def rows(self, wanted: JobFilter) -> list[JobRow]:
        """Return all selected rows, oldest first."""
        return sorted([row async for batch in self.batches(wanted) for row in batch], key=lambda row: row.at)

    async def page(self, wanted: JobFilter, limit: int, cursor: str = "") -> JobPage:
        """Return the newest ``limit`` (at least 1) selected rows after a cursor. Only the necessary parts are read.

        Raises:
            Permanent: the cursor is not the ``next`` of a page.
        """
        found: list[JobRow] = []
        async with aclosing(self.ordered(wanted, cursor)) as batches:
            async for batch in batches:
                found += batch
                if len(found) > limit:
                    return JobPage(found[:limit], cursor_after(found[limit - 1]))
        return JobPage(found, "")

    async def days(self, since: float, until: float) -> AsyncIterator[list[JobTotals]]:
        """Yield the totals of one whole day in UTC at a time, for those that overlap a period and are kept."""
        first = max(int(since), int(until) - KEPT_DAYS * DAY) // DAY * DAY
        part = await read_open(self._store)
        for day in range(first, int(until), DAY):
            stored = await read_day(self._store, day, part, self._damage)
            # A part may have been sealed since the open one was read.
            while stored.last_part >= part.number:
                earlier, part = part, await read_open(self._store)
                if part.number == earlier.number:
                    break
                stored = await read_day(self._store, day, part, self._damage)
            yield await asyncio.to_thread(_with_unsealed, stored, part)

    async def totals(self, since: float, until: float) -> list[JobTotals]:
        """Return the totals of all these ``days``."""
        return [totals async for day in self.days(since, until) for totals in day]

    async def coverage(self, since: float, until: float, clusters: Collection[str] | None = None) -> Coverage:
        """Return what the log knows of a period; with ``clusters``, only the gaps that concern one of them.

        Damage only shows when a part is read, so call this after reading the period.
        """
        part = await read_open(self._store)
        if not part.until:
            return Coverage()
        overlapping = (
            gap for gap in (*part.gaps, *self._damage.difference(part.gaps)) if gap.until >= since and gap.since < until
        )
        gaps = (gap for gap in overlapping if clusters is None or not gap.cluster or gap.cluster in clusters)
        kept_since = max(part.since, part.until - KEPT_DAYS * DAY)
        rows_since = max(part.since, part.rows_since)
        return Coverage(kept_since, rows_since, part.until, tuple(sorted(gaps, key=lambda gap: gap.since)))


def _with_unsealed(stored: DayPart, part: OpenPart) -> list[JobTotals]:
    """Return the stored totals of a day plus its rows in the open part."""
    # During a seal, its rows are in the open part and may be in their day's totals already.
    rows = part.unsealed()[PART_ROWS if stored.last_part == part.number else 0 :]
    more = [JobTotals.of(row) for row in rows if stored.day <= row.at < stored.day + DAY]
    return add_up([*stored.totals, *more]) if more else stored.totals


def position(row: JobRow) -> _Position:
    """Return the key that orders the log."""
    return row.at, row.runner, row.cluster


def cursor_after(row: JobRow) -> str:
    """Return the cursor of the rows that are older than this one."""
    return ":".join(map(str, position(row)))


def _parse_cursor(cursor: str) -> _Position:
    try:
        at, runner, cluster = cursor.split(":", 2)
        return int(at), runner, cluster
    except ValueError:
        raise Permanent("the cursor is not valid; use the one that the previous page returned") from None
