"""Write the job log to the store, each row once. ``parts.py`` describes the stored form."""

import asyncio
from collections import OrderedDict, defaultdict
from collections.abc import Callable, Iterable, Sequence
from typing import Final, TypeVar

from msgspec.structs import replace

from monitor.model.errors import Conflict
from monitor.model.job_log import OTHERS, GapReason, JobRow, JobTotals, LogGap, add_up
from monitor.model.ports import Archived
from monitor.model.records import KEPT_DAYS
from monitor.model.text import DAY
from monitor.records.archive import LARGEST, packed
from monitor.records.job_log.parts import (
    KEPT_PARTS,
    OPEN,
    PART_ROWS,
    STATE,
    DayPart,
    OpenPart,
    Pending,
    Sealed,
    SealedPart,
    day_key,
    read_day,
    read_open,
    read_sealed,
    sealed_key,
)

T = TypeVar("T")

MOST_UNSEALED: Final = 2 * PART_ROWS
"""Finished rows that are kept while the store takes no writes."""

REMEMBERED_FOR, MOST_REMEMBERED = DAY, 30_000
"""Seconds for which, and the most rows of which, the runner is remembered to tell a repeated row from a new one."""

MOST_GAPS: Final = 2000

_PACKED_AT_ONCE = 200
"""Rows up to which a part is packed without a thread."""

_SHORT_NAME = 20


class JobWriter:
    """The open part of the log while this process leads. Methods that are async raise the store's errors.

    Args:
        store: the store.
        part: the open part as it is stored.
        leads: returns whether this process still holds the lease.
    """

    def __init__(self, store: Archived, part: OpenPart, leads: Callable[[], bool]) -> None:
        self.part = part
        self._store = store
        self._leads = leads
        self._known: OrderedDict[str, int] = OrderedDict()
        self._known_since = 0
        self._written: tuple[int, int, list[Pending]] | None = None

    @classmethod
    async def resume(cls, store: Archived, leads: Callable[[], bool], now: float) -> "JobWriter":
        """Return a writer that continues the stored log."""
        writer = cls(store, await read_open(store), leads)
        part, writer._known_since = writer.part, int(now - REMEMBERED_FOR)
        remembered = part.sealed[-(MOST_REMEMBERED // PART_ROWS) :]
        for sealed in part.sealed:
            if sealed not in remembered:
                writer._known_since = max(writer._known_since, sealed.last + 1)
            elif sealed.last >= writer._known_since:
                writer._remember(await read_sealed(store, sealed, set()))
        writer._remember(part.unsealed())
        return writer

    def knows(self, runner: str) -> bool:
        """Return whether a runner has a row."""
        return runner in self._known

    def admit(self, row: JobRow) -> bool:
        """Return whether a row is certainly not in the log yet, and remember it.

        A runner's objects can outlast its job by hours, and each new process reports its end again.
        """
        earliest_end = row.ended_at or row.started_at or row.runner_at or 0
        if row.runner in self._known or earliest_end < self._known_since:
            return False
        self._remember([row])
        return True

    def add(self, rows: Sequence[JobRow]) -> None:
        """Add finished rows."""
        room = max(0, MOST_UNSEALED - len(self.part.rows))
        self.part.rows += rows[:room]
        if times := [row.at for row in rows[room:]]:
            self.add_gaps([LogGap(min(times), max(times), GapReason.DROPPED)])

    def add_gaps(self, gaps: Iterable[LogGap]) -> None:
        """Add gaps."""
        self.part.gaps = merged_gaps([*self.part.gaps, *gaps])

    @property
    def full(self) -> bool:
        """Whether there are enough rows for a sealed part."""
        return len(self.part.rows) >= PART_ROWS

    async def write(self, pending: Iterable[Pending], now: float, *, last: bool = False) -> None:
        """Write the open part, and seal what is full. After an error, the next call repeats whatever is needed.

        The ``last`` write of a process includes an unchanged open part, because older releases read no state.
        """
        if last:
            self._written = None
        part = self.part
        part.pending, part.until = list(pending), int(now)
        part.gaps = [gap for gap in part.gaps if gap.until > max(part.since, now - KEPT_DAYS * DAY)]
        await self._write_open()
        while self.full:
            await self._seal()
            await self._write_open()
        await self._put(STATE, packed(part.state()))

    async def _write_open(self) -> None:
        part = self.part
        content = part.number, len(part.rows), part.pending  # between two seals, rows are only added
        if content != self._written:
            self._written = None  # a write that fails may still have been carried out
            await self._put(OPEN, await _aside(len(part.rows) + len(part.pending), _packed_open, part))
            self._written = content

    async def _seal(self) -> None:
        part, rows = self.part, self.part.rows[:PART_ROWS]
        await self._put(sealed_key(part.number), await asyncio.to_thread(_packed_sealed, part.number, rows))
        by_day: dict[int, list[JobRow]] = defaultdict(list)
        for row in rows:
            by_day[row.at - row.at % DAY].append(row)
        for day, own in sorted(by_day.items()):
            lost = set[LogGap]()
            stored = await read_day(self._store, day, part, lost)
            self.add_gaps(lost)
            # The key of a day that is no longer kept belongs to a newer one.
            if stored.last_part < part.number and day >= part.until - part.until % DAY - KEPT_DAYS * DAY:
                await self._put(day_key(day), await asyncio.to_thread(_packed_day, stored, part.number, own))
        times = [row.at for row in rows]
        part.sealed.append(Sealed(part.number, min(times), max(times)))
        # The next seal overwrites the oldest part before it can change the index, so that part leaves the index now.
        if len(part.sealed) >= KEPT_PARTS:
            part.rows_since = max(part.rows_since, part.sealed.pop(0).last + 1)
        part.number, part.rows = part.number + 1, part.rows[PART_ROWS:]

    async def _put(self, key: str, data: bytes) -> None:
        if not self._leads():
            raise Conflict("this process is no longer the leader")
        await self._store.archive(key, data)

    def _remember(self, rows: Iterable[JobRow]) -> None:
        self._known.update((row.runner, row.at) for row in rows)
        while len(self._known) > MOST_REMEMBERED:
            self._known_since = max(self._known_since, self._known.popitem(last=False)[1] + 1)


def merged_gaps(gaps: Iterable[LogGap]) -> list[LogGap]:
    """Return gaps with those joined that touch and are alike. Of too many, the older half becomes one."""
    merged: list[LogGap] = []
    for gap in sorted(gaps, key=lambda gap: (gap.cluster, gap.text, gap.since)):
        last = merged[-1] if merged else None
        if last and (last.cluster, last.text) == (gap.cluster, gap.text) and gap.since <= last.until + 1:
            merged[-1] = replace(last, until=max(last.until, gap.until))
        else:
            merged.append(gap)
    if len(merged) <= MOST_GAPS:
        return merged
    merged.sort(key=lambda gap: gap.until)
    older, newer = merged[: -MOST_GAPS // 2], merged[-MOST_GAPS // 2 :]
    return [LogGap(min(gap.since for gap in older), older[-1].until, GapReason.UNREADABLE), *newer]


async def _aside(rows: int, work: Callable[[T], bytes], value: T) -> bytes:
    return await asyncio.to_thread(work, value) if rows > _PACKED_AT_ONCE else work(value)


def _packed_open(part: OpenPart) -> bytes:
    data = packed(part, level=1)  # it is written again within a minute, so speed matters more than size
    if len(data) <= LARGEST:
        return data
    pending = [replace(pending, row=_shortened(pending.row)) for pending in part.pending]
    return packed(replace(part, rows=list(map(_shortened, part.rows)), pending=pending))


def _packed_sealed(number: int, rows: list[JobRow]) -> bytes:
    data = packed(SealedPart(number, rows))
    return data if len(data) <= LARGEST else packed(SealedPart(number, list(map(_shortened, rows))))


def _shortened(row: JobRow) -> JobRow:
    """Return a row that takes less room. Only thousands of long, random names make a part too large."""
    return replace(row, name=row.name[:_SHORT_NAME], node="")


def _packed_day(stored: DayPart, number: int, rows: Iterable[JobRow]) -> bytes:
    """Return a day with more rows. While it is too large, the smaller half of its entries lose their names."""
    totals = add_up([*stored.totals, *map(JobTotals.of, rows)])
    named = len(totals)
    while len(data := packed(DayPart(stored.day, number, totals))) > LARGEST and named:
        totals.sort(key=lambda total: -total.runner_seconds)
        named //= 2
        totals = add_up([*totals[:named], *map(_coarser, totals[named:])])
    return data


def _coarser(total: JobTotals) -> JobTotals:
    """Return totals without the name of their workflow; if they have none, without that of their repository."""
    return replace(total, repository=OTHERS) if total.workflow == OTHERS else replace(total, workflow=OTHERS)
