"""Keep samples and incidents in a store, in a fixed number of compressed parts.

``hour-N`` has the slots of one hour and ``day-N`` the hours of one day, each for all pools. The names repeat after a
day and after ``KEPT_DAYS``, so that new parts replace old ones and nothing has to be deleted. ``slot`` has the
slot that is not finished, for reports and for the next process.
"""

import asyncio
import zlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, TypeVar

import msgspec
import structlog
from msgspec import Raw, Struct

from monitor.model.curve import Curve
from monitor.model.ports import Archived
from monitor.model.records import KEPT_DAYS, NO_SAMPLE, SLOT, Chore, JobIncident, Mark, Sample
from monitor.model.text import DAY, HOUR

T = TypeVar("T")

log = structlog.get_logger(__name__)

INCIDENTS: Final = "incidents"
CHORES: Final = "chores"
CURVES: Final = "curves"
OPEN_SLOT: Final = "slot"

LARGEST: Final = 900_000
"""Bytes of one part, which must fit into a ConfigMap. Larger ones get longer steps."""

Rows = dict[int, Sample]
"""Samples of one pool by the start of their step."""


@dataclass(frozen=True, slots=True)
class Ring:
    """Parts that each cover ``span`` seconds in steps of ``step``; ``size`` of them are kept."""

    name: str
    span: int
    step: int
    size: int

    def key(self, at: int) -> str:
        """Return the name of the part that covers a time."""
        return f"{self.name}-{at // self.span % self.size}"

    def starts(self, since: float, until: float) -> range:
        """Return the starts of the parts that cover a period, as far as they are kept."""
        last = int(until) // self.span
        return range(max(int(since) // self.span, last - self.size + 1) * self.span, last * self.span + 1, self.span)


HOURS: Final = Ring("hour", HOUR, SLOT, 25)
DAYS: Final = Ring("day", DAY, HOUR, KEPT_DAYS + 1)


class Part(Struct):
    """One stored part. Each pool's rows are decoded only when they are needed.

    Attributes:
        until: the end of the newest sample in it. Earlier ones are not added, so that a repeated write counts once.
    """

    start: int
    until: float = 0.0
    pools: dict[str, Raw] = {}
    marks: list[Mark] = []

    def rows(self, pool: str) -> Rows:
        """Return the samples of one pool."""
        return _ROWS.decode(self.pools[pool]) if pool in self.pools else {}


class Slot(Struct, frozen=True):
    """The samples by pool of a period within one slot, and the switches that began in it."""

    since: float
    until: float
    samples: dict[str, Sample]
    marks: tuple[Mark, ...] = ()


_ROWS = msgspec.msgpack.Decoder(Rows)


class Archive:
    """Reads and writes the records in a store. Every method raises the store's errors."""

    def __init__(self, store: Archived) -> None:
        self._store = store

    async def add(self, since: float, until: float, samples: Mapping[str, Sample], marks: Sequence[Mark] = ()) -> None:
        """Add the samples of a period within one slot, and the switches that began in it."""
        at = int(since)
        for ring, own_marks in ((HOURS, ()), (DAYS, marks)):
            part = await self._part(ring, at - at % ring.span)
            if since >= part.until:
                part.until, part.marks = until, [*part.marks, *own_marks]
                await self._store.archive(
                    ring.key(at), await _aside(len(samples), _added, part, at - at % ring.step, samples)
                )

    async def fold(
        self, ring: Ring, since: float, until: float, take: Callable[[Part], None], *, finished: bool = False
    ) -> None:
        """Call ``take`` with each part of a period, oldest first; only one of them is in memory at a time.

        They include the slot that is not finished, unless only ``finished`` ones are asked for.
        """
        slot = None if finished else await self.open_slot()
        for start in ring.starts(since, until):
            part = await self._part(ring, start)
            # A slot that was finished meanwhile is in the part already.
            if slot is not None and max(start, part.until) <= slot.since < start + ring.span:
                part.marks = [*part.marks, *slot.marks]
                await _aside(len(slot.samples), _add, part, int(slot.since) // ring.step * ring.step, slot.samples)
            await _aside(len(part.pools), take, part)

    async def open_slot(self) -> Slot | None:
        """Return the unfinished slot as it was last saved."""
        return unpacked(OPEN_SLOT, await self._store.archived(OPEN_SLOT), Slot)

    async def save_open_slot(self, slot: Slot) -> None:
        """Replace the unfinished slot."""
        await self._store.archive(OPEN_SLOT, packed(slot))

    async def finish_open_slot(self, now: float) -> Slot | None:
        """Add the slot that an earlier leader left unfinished, and return the last period that it has recorded."""
        slot = await self.open_slot()
        # The parts of an older one may have been reused.
        if slot is not None and slot.samples and slot.since > now - DAY:
            await self.add(slot.since, slot.until, slot.samples, slot.marks)
        # An older release may have run since, which saves only finished slots.
        until = (await self._part(DAYS, int(now) // DAY * DAY)).until
        return Slot(until, until, {}) if until > (slot.until if slot else 0.0) else slot

    async def incidents(self) -> tuple[JobIncident, ...]:
        """Return the stored incidents."""
        return unpacked(INCIDENTS, await self._store.archived(INCIDENTS), tuple[JobIncident, ...]) or ()

    async def save_incidents(self, incidents: Iterable[JobIncident]) -> None:
        """Replace the stored incidents; the first ones are dropped if there is no room."""
        kept = list(incidents)
        while len(data := packed(kept)) > LARGEST:
            kept = kept[len(kept) // 4 + 1 :]
        await self._store.archive(INCIDENTS, data)

    async def curves(self) -> dict[str, Curve]:
        """Return the stored curves by the id of their incident."""
        return unpacked(CURVES, await self._store.archived(CURVES), dict[str, Curve]) or {}

    async def save_curves(self, curves: Mapping[str, Curve]) -> None:
        """Replace the stored curves."""
        await self._store.archive(CURVES, packed(curves))

    async def chores(self) -> tuple[Chore, ...]:
        """Return the stored lines of the checklist."""
        return unpacked(CHORES, await self._store.archived(CHORES), tuple[Chore, ...]) or ()

    async def save_chores(self, chores: Sequence[Chore]) -> None:
        """Replace the stored lines of the checklist."""
        await self._store.archive(CHORES, packed(chores))

    async def _part(self, ring: Ring, start: int) -> Part:
        key = ring.key(start)
        part = unpacked(key, await self._store.archived(key), Part)
        return part if part is not None and part.start == start else Part(start)


_MANY_POOLS = 100


async def _aside(pools: int, work: Callable[..., T], *arguments: object) -> T:
    """Run work on a part; in a thread if it has so many pools that the event loop would stall."""
    return await asyncio.to_thread(work, *arguments) if pools > _MANY_POOLS else work(*arguments)


def _add(part: Part, step_at: int, samples: Mapping[str, Sample]) -> None:
    for pool, sample in samples.items():
        rows = part.rows(pool)
        rows[step_at] = rows.get(step_at, NO_SAMPLE) + sample
        part.pools[pool] = Raw(msgspec.msgpack.encode(rows))


def _added(part: Part, step_at: int, samples: Mapping[str, Sample]) -> bytes:
    """Return a part with one more sample for each pool, packed."""
    _add(part, step_at, samples)
    while len(data := packed(part)) > LARGEST and _halve(part):
        log.warning("history part too large, reducing its resolution", pools=len(part.pools), size=len(data))
    return data


def _halve(part: Part) -> bool:
    """Merge each two rows of every pool, which keeps all sums; return whether there were any."""
    merged = False
    for pool in part.pools:
        rows = sorted(part.rows(pool).items(), key=lambda row: row[0])
        merged |= len(rows) > 1
        pairs = (rows[first : first + 2] for first in range(0, len(rows), 2))
        halved = {pair[0][0]: sum((sample for _, sample in pair), NO_SAMPLE) for pair in pairs}
        part.pools[pool] = Raw(msgspec.msgpack.encode(halved))
    return merged


def packed(value: object, level: int = zlib.Z_DEFAULT_COMPRESSION) -> bytes:
    """Return a value as it is stored."""
    return zlib.compress(msgspec.msgpack.encode(value), level)


def unpacked(key: str, data: bytes | None, kind: type[T]) -> T | None:
    """Return a stored value; None if there is none or it is damaged, so that recording goes on."""
    if data is None:
        return None
    try:
        return msgspec.msgpack.decode(zlib.decompress(data), type=kind)
    except (zlib.error, ValueError) as error:
        log.warning("failed to decode history part", part=key, reason=str(error))
        return None
