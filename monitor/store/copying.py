"""Copy a whole store to another one, SQLite or Kubernetes, while no daemon writes to either."""

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from typing import Final, Protocol

from monitor.model.errors import MonitorError, Refused
from monitor.model.fleet import Timing
from monitor.model.ports import Clock, Lease
from monitor.model.settings import StoreSettings
from monitor.store.contents import Contents, Filed
from monitor.store.opening import open_lease, open_store

__all__ = ["Contents", "Filed", "copy_store", "is_empty"]

_RETRY_EVERY: Final = 1.0
"""Seconds between two attempts to get a lease, and between two renewals."""


class Copied(Protocol):
    """A store that can be read and written as a whole."""

    async def contents(self) -> Contents:
        """Return the whole content, consistent at one moment."""

    async def fill(self, contents: Contents) -> None:
        """Write the whole content into an empty store, as far as there is room; raise Conflict if it is not empty."""

    async def close(self) -> None:
        """Close files and connections."""


async def copy_store(
    source: StoreSettings, target: StoreSettings, clock: Clock, *, wait: float = 0.0
) -> tuple[Contents, Contents]:
    """Copy ``source`` into the empty store ``target``; return the content of both afterwards.

    Args:
        source: the store to read; it is not changed.
        target: the store to write.
        clock: current time, for entries that are too old to copy.
        wait: seconds to wait for a daemon that still leads on one of them.

    Raises:
        Refused: a daemon leads on one of them.
        Conflict: the target is not empty.
        MonitorError: one of them can't be read or written.
    """
    timing = Timing()
    deadline = time.monotonic() + wait
    async with AsyncExitStack() as stack:
        old: Copied = open_store(source, timing, clock, must_exist=True)
        stack.push_async_callback(old.close)
        for settings in (source, target):
            await stack.enter_async_context(_leading(open_lease(settings, timing), str(settings), deadline))
        new: Copied = open_store(target, timing, clock)
        stack.push_async_callback(new.close)
        contents = await old.contents()
        await new.fill(contents)
        return contents, await new.contents()


async def is_empty(settings: StoreSettings, clock: Clock) -> bool:
    """Return whether a store is empty or does not exist."""
    try:
        store: Copied = open_store(settings, Timing(), clock, must_exist=True)
    except MonitorError:
        return True
    try:
        return await store.contents() == Contents()
    finally:
        await store.close()


@asynccontextmanager
async def _leading(lease: Lease, where: str, deadline: float) -> AsyncIterator[None]:
    """Hold the lease of a store while the block runs, so that no daemon writes to it."""
    while not await lease.acquire():
        if time.monotonic() >= deadline:
            raise Refused("store-in-use", f"a running daemon is using {where}; stop it, or retry with --wait 5m")
        await asyncio.sleep(_RETRY_EVERY)
    renewing = asyncio.create_task(_renew(lease))
    try:
        yield
    finally:
        renewing.cancel()
        with suppress(asyncio.CancelledError):
            await renewing
        await lease.release()


async def _renew(lease: Lease) -> None:
    while True:
        await asyncio.sleep(_RETRY_EVERY)
        with suppress(MonitorError):  # the lease lasts for a minute, and the next attempt follows in a second
            await lease.acquire()
