"""Keep what the daemon has learned in a part of the archive, for the next process."""

import asyncio
import math
import zlib
from typing import Final

import msgspec
import structlog

from monitor.model.errors import MonitorError, Permanent
from monitor.model.flow import NO_LEDGER, Ledger, StartTimes
from monitor.model.ports import Store
from monitor.model.status import Status, Stretch
from monitor.records.archive import LARGEST
from monitor.records.history import EarlierStatus, not_in_the_future, read_back, with_gap

log = structlog.get_logger(__name__)

LEARNED: Final = "learned"

SAVE_EVERY: Final = 60.0
"""Seconds between two writes; a crash loses at most that much."""

SAVE_EVERY_IF_SLOW: Final = 900.0
"""The same while the store is slow: each write delays the next cycle, and with it a switch."""

_MANY_MEMBERS = 200


class _Part(msgspec.Struct, omit_defaults=True):
    """The stored form; ``starts`` has the arguments of ``StartTimes`` by member."""

    at: float
    starts: dict[str, tuple[int, tuple[int, ...], int]] = {}
    ledgers: dict[str, Ledger] = {}
    last_day: dict[str, tuple[Stretch, ...]] = {}


class Learned:
    """Reads and writes the start times, job counts and the pools' last day."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._saved_at = -math.inf
        self._unsaved: Status | None = None

    async def read(self, now: float) -> EarlierStatus:
        """Return what an earlier process has left; nothing if that can never be read.

        Raises:
            MonitorError: the store can't be read now.
        """
        try:
            if (data := await self._store.archived(LEARNED)) is not None:
                return _unpacked(data, now)
            # Older versions kept it only in the status document.
            found = await self._store.published()
        except Permanent as error:
            log.warning("failed to read learned start times; learning them again", reason=str(error))
            return EarlierStatus()
        return await asyncio.to_thread(read_back, found[1], now) if found else EarlierStatus()

    async def update(self, status: Status, *, slow: bool) -> None:
        """Write the leader's knowledge if that is due; ``slow`` is whether the store has recently been slow."""
        self._unsaved = status
        every = SAVE_EVERY_IF_SLOW if slow else SAVE_EVERY
        if not 0 <= status.at - self._saved_at < every:
            await self.flush()

    async def flush(self) -> None:
        """Write what the last ``update`` left unsaved. A failure is logged, and never blocks a switch."""
        status, self._unsaved = self._unsaved, None
        if status is None:
            return
        self._saved_at = status.at
        many = len(status.assessment.flows) > _MANY_MEMBERS
        data = await asyncio.to_thread(packed, status) if many else packed(status)
        try:
            await self._store.archive(LEARNED, data)
        except MonitorError as error:
            log.info("failed to write learned start times", reason=str(error))


def packed(status: Status) -> bytes:
    """Return the part for a status. If it would be too large, it has only the start times, on which decisions rest."""
    starts = {name: (each.quarter, each.slowest, each.quickest) for name, each in status.assessment.starts.items()}
    ledgers = {
        name: ledger
        for name, flow in status.assessment.flows.items()
        if (ledger := flow.ledger(status.at)) != NO_LEDGER
    }
    data = _compressed(_Part(status.at, starts, ledgers, dict(status.last_day)))
    return data if len(data) <= LARGEST else _compressed(_Part(status.at, starts))


def _compressed(part: _Part) -> bytes:
    return zlib.compress(msgspec.msgpack.encode(part))


def _unpacked(data: bytes, now: float) -> EarlierStatus:
    try:
        part = msgspec.msgpack.decode(zlib.decompress(data), type=_Part)
    except (zlib.error, ValueError, msgspec.DecodeError) as error:
        raise Permanent(f"the stored part is damaged: {error}") from None
    starts = {name: StartTimes(*values) for name, values in part.starts.items()}
    ledgers = not_in_the_future(part.ledgers, part.at, now)
    return EarlierStatus(with_gap(part.last_day, part.at, now), starts, ledgers)
