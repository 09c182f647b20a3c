"""Send the writes of one connection one at a time and a second apart, each within its deadline."""

import asyncio
import math
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from monitor.model.errors import Transient
from monitor.model.ports import Clock


class WritePacer:
    """Lets one write through at a time.

    Args:
        clock: current time, and the pause between writes.
        spacing: seconds between the start of two writes.
        timeout: seconds from the call of ``next`` after which nothing is sent. If the caller's lease is valid for
            longer, its write can't arrive after the lease has expired.
    """

    def __init__(self, clock: Clock, spacing: float, timeout: float) -> None:
        self._clock = clock
        self._spacing = spacing
        self._timeout = timeout
        self._lock = asyncio.Lock()
        self._wrote_at = -math.inf

    async def pause(self) -> None:
        """Wait until a second has passed since the previous write was sent."""
        if (seconds := self._wrote_at + self._spacing - self._clock.now()) > 0:
            await self._clock.sleep(seconds)

    @asynccontextmanager
    async def next(self, what: str) -> AsyncIterator["WriteSlot"]:
        """Wait until the previous write is done and a second has passed since it was sent; ``what`` names the write."""
        deadline = self._clock.now() + self._timeout
        async with self._lock:
            await self.pause()
            turn = WriteSlot(self._clock, what, deadline, self._timeout)
            try:
                yield turn
            finally:
                if turn.begun_at is not None:
                    self._wrote_at = turn.begun_at


class WriteSlot:
    """Permission to send one write. ``begun_at`` is when it was sent; None if it was not."""

    def __init__(self, clock: Clock, what: str, deadline: float, timeout: float) -> None:
        self._clock = clock
        self._what = what
        self._deadline = deadline
        self._timeout = timeout
        self.begun_at: float | None = None

    def begin(self) -> float:
        """Mark the write as sent; call this right before sending.

        Returns:
            Seconds left for the response.

        Raises:
            Transient: too little time is left; nothing may be sent.
        """
        now = self._clock.now()
        left = self._deadline - now
        if left < self._timeout / 4:
            raise Transient(f"{self._what}: not sent, timed out waiting for earlier writes", retry_after=0.0)
        self.begun_at = now
        return left
