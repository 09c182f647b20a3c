"""Clocks: the system's, made steady, and those of GitHub and API servers, from their ``Date`` headers."""

import asyncio
import time
from collections.abc import Iterable, Mapping
from datetime import datetime
from email.utils import parsedate_to_datetime
from typing import Final, Protocol

from monitor.model.ports import Clock

_SLOWED: Final = 0.9
"""Speed of the clock while the wall clock, which was set back, catches up with it."""


def wall_offset() -> float:
    """Return how far the wall clock is ahead of the monotonic one, in seconds; it changes when the clock is set."""
    return time.time() - time.monotonic()


class SystemClock:
    """Wall time that never runs backwards. Implements ``ports.Clock``.

    A forward step of the wall clock is applied at the next ``jump``. A backward step is not: existing observations
    would be in the future, and every newer observation would look older. Instead, ``now`` runs slightly slower until
    the wall clock has caught up.
    """

    def __init__(self) -> None:
        self._since = time.monotonic()
        self._offset = time.time() - self._since
        self._held = self._offset + self._since

    def now(self) -> float:
        """Return seconds since the epoch."""
        steady = time.monotonic()
        return max(self._offset + steady, self._held + _SLOWED * (steady - self._since))

    def jump(self) -> float:
        """Return the seconds by which the wall clock was set since the last call.

        Half a second of slow drift is applied silently, because NTP causes it.
        """
        self._held, self._since = self.now(), time.monotonic()
        offset = time.time() - self._since
        moved = abs(offset - self._offset)
        self._offset = offset
        return moved if moved > 0.5 else 0.0

    def steady(self) -> float:
        """Return seconds by the monotonic clock."""
        return time.monotonic()

    async def sleep(self, seconds: float) -> None:
        """Wait."""
        await asyncio.sleep(seconds)


TOLERATED: Final = 30.0
"""Seconds between our clock and GitHub's that are ignored for stored times: drains and cool-downs take minutes."""


class Response(Protocol):
    """A response with its headers; names are in lower case."""

    @property
    def headers(self) -> Mapping[str, str]:
        """The response's headers."""


class ServerTime:
    """Our clock, corrected by a server's responses.

    GitHub refuses a JWT that was issued in its future, so token times use this clock. The age of a cluster's object can
    only be derived from the clock that wrote its timestamps.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._epoch: tuple[float, float] | None = None  # range of our steady clock at the server's time 0
        self._newest = "", 0.0

    @property
    def skew(self) -> float | None:
        """Our clock minus the server's, in seconds; None before the first response."""
        if self._epoch is None:
            return None
        return self._clock.now() - self._clock.steady() + sum(self._epoch) / 2

    def now(self) -> float:
        """Return the current time by the server's clock."""
        return self._clock.now() - (self.skew or 0.0)

    def learn(self, response: Response, sent_at: float) -> None:
        """Update the clock difference from a response to a request sent at ``sent_at``.

        ``Date`` has whole seconds, and the response may have been slow, so one response only gives a range for the
        difference. The ranges of several responses overlap in a fraction of a second. If they do not overlap, the
        server's clock was set, and the newest range is used. Ours may be set at any time: it is not part of the range.
        """
        header = response.headers.get("date", "")
        if not header:
            return
        if header != self._newest[0]:  # the responses of one poll often have the same date
            try:
                self._newest = header, parsedate_to_datetime(header).timestamp()
            except ValueError:
                return
        date = self._newest[1]
        least, most = self._epoch or (-float("inf"), float("inf"))
        arrived, took = self._clock.steady(), max(0.0, self._clock.now() - sent_at)
        new = arrived - took - date - 1, arrived - date
        both = max(least, new[0]), min(most, new[1])
        self._epoch = both if both[0] <= both[1] else new


def by_our_clock(timestamp: datetime, skew: float | None) -> float:
    """Return a server's timestamp in our clock's time, in whole seconds: see ``model.signal``.

    Args:
        timestamp: the server's timestamp.
        skew: our clock minus the server's; None counts as 0.
    """
    return timestamp.timestamp() + round(skew or 0.0)


def clock_error(skews: Iterable[float | None]) -> float | None:
    """Return our clock minus GitHub's in whole seconds; 0.0 if they agree, None before the first response.

    Args:
        skews: the difference for each connection. A clock that agrees with one of several servers is right.
    """
    least = min((skew for skew in skews if skew is not None), key=abs, default=None)
    if least is None:
        return None
    return float(round(least)) if abs(least) >= TOLERATED else 0.0
