"""What all checks of the judge share. No limit in here comes from the daemon."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

LATE, SEVERAL = 600.0, 3
"""Users suffer when so many jobs have waited for so many seconds."""

LAG = 120.0
"""Seconds by which a statement may lag behind the jobs: a few polls, and GitHub's lists are late too."""

AFTERMATH = 900.0
"""Seconds for which a cleared fault may still be named: back-offs run out, and a recovery has to be confirmed."""


class Case(NamedTuple):
    """One contradiction."""

    kind: str
    at: float
    detail: str


def lasting(cycles: Iterable[tuple[float, Iterable[Case]]], seconds: float = LAG) -> Iterator[Case]:
    """Yield the cases whose kind has been found in every cycle for longer than ``seconds``."""
    since: dict[str, float] = {}
    for at, found in cycles:
        cases = list(found)
        since = {case.kind: since.get(case.kind, at) for case in cases}
        yield from (case for case in cases if at - since[case.kind] > seconds)
