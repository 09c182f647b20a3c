"""The stored parts of the job log, in the archive of either store. Older releases ignore their keys.

``jobs-open`` has the newest rows and the index, and is written once a minute. When it has ``PART_ROWS`` finished rows,
the first ``PART_ROWS`` are sealed in three writes: ``jobs-N`` gets them, ``jobs-day-N`` their totals, and ``jobs-open``
loses them. The stored open part decides what a seal contains, so one that was interrupted is simply done again.
The names repeat, so that new parts replace old ones and nothing has to be deleted.
"""

import asyncio
from typing import Final, TypeVar

from msgspec import Struct

from monitor.model.job_log import JobRow, JobTotals, LogGap
from monitor.model.ports import Archived
from monitor.model.records import KEPT_DAYS
from monitor.model.text import DAY
from monitor.records.archive import unpacked

T = TypeVar("T")

OPEN: Final = "jobs-open"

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
    """Return the open part; an empty one if there is none or it is damaged."""
    return await _read(store, OPEN, OpenPart) or OpenPart()


async def read_sealed(store: Archived, number: int) -> list[JobRow]:
    """Return the rows of a sealed part; none if it was overwritten or is damaged."""
    part = await _read(store, sealed_key(number), SealedPart)
    return part.rows if part is not None and part.number == number else []


async def read_day(store: Archived, day: int) -> DayPart:
    """Return the totals of the day that starts at this time."""
    part = await _read(store, day_key(day), DayPart)
    return part if part is not None and part.day == day else DayPart(day)


async def _read(store: Archived, key: str, kind: type[T]) -> T | None:
    data = await store.archived(key)
    if data is not None and len(data) > _DECODED_AT_ONCE:
        return await asyncio.to_thread(unpacked, key, data, kind)
    return unpacked(key, data, kind)
