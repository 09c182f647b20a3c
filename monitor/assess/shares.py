"""Bounds for a share that is estimated from a count."""

import math

SURE = 2.6
"""Standard deviations of the interval in which a share is taken to lie: 99 %."""

CLEARLY = 0.1
"""Difference of two shares that users would notice."""


def at_least(part: int, total: int) -> float:
    """Return the lowest share that a count makes likely."""
    return _bound(part, total, -1)


def at_most(part: int, total: int) -> float:
    """Return the highest share that a count makes likely."""
    return _bound(part, total, 1)


def _bound(part: int, total: int, side: int) -> float:
    """Return a bound of the Wilson score interval, which also holds for small counts and for shares near 0 and 1."""
    share, square = part / total, SURE**2
    middle = share + square / (2 * total)
    spread = SURE * math.sqrt(share * (1 - share) / total + square / (4 * total**2))
    return (middle + side * spread) / (1 + square / total)
