"""Time a re-run job from its first attempt, if that was cancelled before it got a runner."""

from collections import OrderedDict
from collections.abc import Hashable

RERUN_WITHIN = 300.0
"""Seconds after an attempt was last seen queued within which a new one continues its wait."""

MOST_REMEMBERED = 10_000


class FirstAttempts:
    """Tracks when jobs were first queued. A job's key is its run and its name, which all attempts share."""

    def __init__(self) -> None:
        self._queued: OrderedDict[Hashable, tuple[float, float]] = OrderedDict()

    def queued(self, key: Hashable, since: float, now: float) -> None:
        """Record that an attempt which was queued at ``since`` has had no runner until now."""
        self._queued[key] = self.started(key, since), now
        if len(self._queued) > MOST_REMEMBERED:
            self._queued.popitem(last=False)

    def started(self, key: Hashable, since: float) -> float:
        """Forget a job, and return when its wait began; ``since`` is when its newest attempt was queued."""
        first, last_seen = self._queued.pop(key, (since, since))
        return min(first, since) if since - last_seen <= RERUN_WITHIN else since
