"""Remember what happened to a pool's jobs before its incident opens, which takes ``queue_age`` or longer."""

from collections import deque
from typing import NamedTuple


class Delays(NamedTuple):
    """What a period did to a pool's jobs.

    Attributes:
        started_late: jobs that started after a delay.
        delayed: the most delayed jobs that were queued at once.
        job_seconds: the time that jobs spent queued, added up.
    """

    started_late: int
    delayed: int
    job_seconds: float


class Onsets:
    """Keeps each pool's delays since its oldest waiting job was queued. That is when its incident would start."""

    def __init__(self) -> None:
        self._cycles: dict[str, deque[tuple[float, Delays]]] = {}

    def add(self, pool: str, delays: Delays, now: float, oldest_since: float) -> None:
        """Add one cycle of a pool that has waiting jobs and no incident."""
        cycles = self._cycles.setdefault(pool, deque())
        while cycles and cycles[0][0] <= oldest_since:
            cycles.popleft()
        cycles.append((now, delays))

    def take(self, pool: str, since: float) -> Delays:
        """Return a pool's delays since a time, and forget them."""
        cycles = [delays for at, delays in self._cycles.pop(pool, ()) if at > since]
        return Delays(
            started_late=sum(cycle.started_late for cycle in cycles),
            delayed=max((cycle.delayed for cycle in cycles), default=0),
            job_seconds=sum(cycle.job_seconds for cycle in cycles),
        )
