"""The stored parts of the job log, in the archive of either store. Older releases ignore their keys.

``jobs-open`` has the newest rows and the index, and is written if they change. When it has ``PART_ROWS`` finished rows,
the first ``PART_ROWS`` are sealed in three writes: ``jobs-N`` gets them, ``jobs-day-N`` their totals, and ``jobs-open``
loses them. The stored open part decides what a seal contains, so one that was interrupted is simply done again.
The names repeat, so that new parts replace old ones and nothing has to be deleted.

``jobs-state`` is small, and is written once a minute to show that the log is current. A damaged index and damaged
totals are rebuilt from the sealed parts, so a damaged part only loses the rows that are in it.
"""

import asyncio
from itertools import chain
from typing import Final, TypeVar

from msgspec import Struct

from monitor.model.job_log import JobRow, JobTotals, LogGap, add_up
from monitor.model.ports import Archived
from monitor.model.records import KEPT_DAYS
from monitor.model.text import DAY
from monitor.records.archive import unpacked

T = TypeVar("T")

OPEN: Final = "jobs-open"
STATE: Final = "jobs-state"

PART_ROWS: Final = 4000
KEPT_PARTS: Final = 64

_DECODED_AT_ONCE = 20_000
"""Stored bytes up to which a part is decoded without a thread."""


class Pending(Struct, frozen=True, array_like=True, gc=False):
    """A row that GitHub may still complete.

    Attributes:
        connection: name of the GitHub connection of its pool.
        queued_after: the pool had no job that had been queued before this time when the job started; 0 if unknown.
    """

    row: JobRow
    connection: str = ""
    queued_after: int = 0


class Sealed(Struct, frozen=True, array_like=True):
    """A sealed part in the index, with the lowest and the highest ``at`` of its rows."""

    number: int
    first: int
    last: int


class OpenPart(Struct):
    """The newest rows, and what is known of the whole log.

    Attributes:
        since: when the log began; ``until`` is when this was written. Both are 0 before the first write.
        rows_since: rows that ended before this time may have been overwritten.
        number: the number that the next sealed part gets.
        rows: finished rows, in the order in which they will be sealed.
    """

    since: int = 0
    until: int = 0
    rows_since: int = 0
    number: int = 0
    sealed: list[Sealed] = []
    gaps: list[LogGap] = []
    rows: list[JobRow] = []
    pending: list[Pending] = []

    def unsealed(self) -> list[JobRow]:
        """Return its finished rows, and then the pending ones."""
        return [*self.rows, *(pending.row for pending in self.pending)]

    def overlapping(self, since: float, until: float) -> list[Sealed]:
        """Return the sealed parts that may have rows of a period."""
        return [sealed for sealed in self.sealed if sealed.last >= since and sealed.first < until]

    def state(self) -> "StatePart":
        """Return what is stored even if its rows have not changed."""
        oldest = min((row.at for row in self.unsealed()), default=None)
        return StatePart(self.since, self.until, self.rows_since, self.number, self.gaps, oldest)


class StatePart(Struct):
    """The newest values of these fields of the open part, and the lowest ``at`` of its rows; None if it has none."""

    since: int
    until: int
    rows_since: int
    number: int
    gaps: list[LogGap]
    unsealed_since: int | None


class SealedPart(Struct):
    """Rows that no longer change."""

    number: int
    rows: list[JobRow]


class DayPart(Struct):
    """The totals of one day, over the sealed parts up to the number ``last_part``."""

    day: int
    last_part: int = -1
    totals: list[JobTotals] = []


def sealed_key(number: int) -> str:
    """Return the key of a sealed part."""
    return f"jobs-{number % KEPT_PARTS}"


def day_key(day: int) -> str:
    """Return the key of the totals of the day that starts at this time."""
    return f"jobs-day-{day // DAY % (KEPT_DAYS + 1)}"


async def read_open(store: Archived) -> OpenPart:
    """Return the open part; an empty one if nothing was ever stored."""
    # The state is written last and read first, so it never claims a time whose rows are missing.
    state, data = await _read(store, STATE, StatePart), await store.archived(OPEN)
    if data is None and state is None:
        return OpenPart()
    part = await _decode(OPEN, data, OpenPart)
    if part is None:
        return await _rebuild_open(store, state)
    if state is not None and state.until >= part.until:  # else an older release has run since
        part.until, part.gaps = state.until, state.gaps
    return part


async def _rebuild_open(store: Archived, state: StatePart | None) -> OpenPart:
    """Return an open part with the index of the sealed ones, and a gap in place of its own rows."""
    found: dict[int, Sealed] = {}
    for slot in range(KEPT_PARTS):
        part = await _read(store, sealed_key(slot), SealedPart)
        if part is not None and (times := [row.at for row in part.rows]):
            found[part.number] = Sealed(part.number, min(times), max(times))
    number = max(max(found, default=-1) + 1, state.number if state else 0)
    kept = range(max(0, number - KEPT_PARTS + 1), number)
    if state is None:
        if not found:
            return OpenPart()
        first, last = found[min(found)].first, found[max(found)].last
        state = StatePart(first, last, first, number, [], last)
    sealed: list[Sealed] = []
    for own in kept:
        # A part that is damaged too stays in the index, between its neighbours, so that readers state the gap.
        until = next((found[later].first for later in range(own, number) if later in found), state.until)
        sealed.append(found.get(own) or Sealed(own, sealed[-1].last if sealed else state.since, until))
    lost = [] if state.unsealed_since is None else [LogGap.of_damage(state.unsealed_since, state.until)]
    return OpenPart(state.since, state.until, state.rows_since, number, sealed, [*state.gaps, *lost])


async def read_sealed(store: Archived, sealed: Sealed, gaps: set[LogGap]) -> list[JobRow]:
    """Return the rows of a sealed part. If it is damaged or was overwritten, add its period to ``gaps`` instead."""
    part = await _read(store, sealed_key(sealed.number), SealedPart)
    if part is not None and part.number == sealed.number:
        return part.rows
    gaps.add(LogGap.of_damage(sealed.first, sealed.last))
    return []


async def read_day(store: Archived, day: int, index: OpenPart, gaps: set[LogGap]) -> DayPart:
    """Return the totals of the day that starts at this time. Add to ``gaps`` what is damaged and can't be rebuilt."""
    data = await store.archived(day_key(day))
    part = await _decode(day_key(day), data, DayPart)
    if part is not None:
        return part if part.day == day else DayPart(day)
    totals: list[JobTotals] = []
    for sealed in index.overlapping(day, day + DAY):
        if rows := [row for row in await read_sealed(store, sealed, gaps) if day <= row.at < day + DAY]:
            totals = await asyncio.to_thread(add_up, chain(totals, map(JobTotals.of, rows)))
    if day < index.rows_since and (totals or data is not None):
        gaps.add(LogGap.of_damage(day, min(day + DAY, index.rows_since)))
    return DayPart(day, index.number - 1, totals)


async def _read(store: Archived, key: str, kind: type[T]) -> T | None:
    return await _decode(key, await store.archived(key), kind)


async def _decode(key: str, data: bytes | None, kind: type[T]) -> T | None:
    if data is not None and len(data) > _DECODED_AT_ONCE:
        return await asyncio.to_thread(unpacked, key, data, kind)
    return unpacked(key, data, kind)
