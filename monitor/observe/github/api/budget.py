"""Shares of GitHub's hourly limit. An unchanged response (304) is free, so only counted requests use up a share.

In order of priority: switches, the short reads that a switch depends on, the runners of unreachable clusters,
and everything else. The first two are never held back.
"""

import math
from dataclasses import dataclass
from typing import Final

from monitor.model.errors import Transient
from monitor.model.github import RateBudget

HOUR: Final = 3600.0

RESERVE: Final = 200
"""Minimum number of hourly requests that monitoring leaves for switches; at most a tenth of the limit."""

READS_PER_SWITCH: Final = 4
"""How often a switch reads a long access list whole."""


@dataclass(frozen=True, slots=True)
class Share:
    """A part of the hourly limit, and the maximum number of unused requests that are saved for a burst."""

    fraction: float
    saved: int


URGENT_RUNNERS: Final = Share(0.3, 400)
RUNNERS: Final = Share(0.2, 100)
ACCESS_LISTS: Final = Share(0.1, 100)
LONG_ACCESS_LISTS: Final = Share(0.05, 100)

MONITORING: Final = 0.4
"""Fraction of the hourly limit for all monitoring together; the sentinel repositories get the unused part."""

SENTINELS_AT_LEAST: Final = 0.1
"""Fraction of the hourly limit that the sentinel repositories get, however much the rest of monitoring uses."""


def reserve(limit: int, long_pages: int) -> int:
    """Return the requests that are left for switches; ``long_pages`` are the pages of all long access lists."""
    return min(min(RESERVE, limit // 10) + READS_PER_SWITCH * long_pages, limit // 2)


class Reserved(Transient):
    """A request was not sent, because the rest of the hourly limit is reserved for switches."""


@dataclass(slots=True)
class Meter:
    """Counts the requests of one reading that count against the hourly limit.

    Attributes:
        essential: a switch depends on the reading, so it may use the reserve.
        cached: False for what is read only once. It would push the polls' responses out of the cache of ETags.
    """

    essential: bool = False
    counted: int = 0
    cached: bool = True


class Allowance:
    """Requests of one share that may be sent now. They accrue evenly; a reading may overdraw them and leave a debt."""

    def __init__(self, share: Share) -> None:
        self._share = share
        self._left = float(share.saved)
        self._at: float | None = None

    def left(self, budget: RateBudget | None, now: float) -> float:
        """Return the requests that are left; infinite if GitHub has no limit."""
        passed, self._at = 0.0 if self._at is None else max(0.0, now - self._at), now
        if budget is None:
            self._left = self._share.saved
            return math.inf
        self._left = min(self._left + passed * self._share.fraction * budget.limit / HOUR, self._share.saved)
        return self._left

    def spend(self, requests: int) -> None:
        """Subtract requests that GitHub counted."""
        self._left -= requests
