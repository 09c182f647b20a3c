"""Remember when something was the case."""

from collections import deque

_MOST_PERIODS = 50


class Periods:
    """The newest periods in which something was the case."""

    def __init__(self) -> None:
        self._periods = deque[tuple[float, float]](maxlen=_MOST_PERIODS)

    def add(self, since: float, until: float, slack: float) -> None:
        """Add a period, and join it with those that ended up to ``slack`` seconds before it."""
        while self._periods and self._periods[-1][1] + slack >= since:
            since = min(since, self._periods.pop()[0])
        self._periods.append((since, until))

    def start_of(self, at: float, slack: float) -> float | None:
        """Return the start of the period that includes a time, give or take ``slack``; None if there is none."""
        return next((since for since, until in self._periods if since - slack <= at <= until + slack), None)

    def forgotten(self, at: float) -> bool:
        """Return whether a time is before all periods that are kept."""
        return not self._periods or at < self._periods[0][0]
