"""The queued and running jobs during one incident, as they are stored."""

from msgspec import Struct

Counts = tuple[int | None, int | None]
"""Queued and running jobs; None where that is unknown."""


class Curve(Struct, frozen=True, array_like=True):
    """The highest ``Counts`` in each ``step`` of seconds from ``since`` on. It is stored by position."""

    since: int
    step: int
    counts: tuple[Counts, ...] = ()
