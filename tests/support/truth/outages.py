"""An outage is reported for as long as it lasts, and only once."""

import math
from collections.abc import Iterator, Sequence

from support.harm.judge import DELAYED, Wait
from support.truth.case import LAG, LATE, SEVERAL, Case
from support.truth.happened import ActualEvents, Queue
from support.truth.said import Reported

RECOVERED = 300.0
"""Seconds without a delayed job after which an outage is over, even if its fault remains."""

_HIDING = frozenset({"region_dark", "api_unreachable", "api_unauthorised", "github_unreachable", "github_unauthorised"})

_CANT_SEE = frozenset({"github", "observer"})
"""A headline that puts the problem there admits that the jobs can't be seen, so it needs no incident and no page."""


def silence(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield what goes unreported for longer than ``LAG``."""
    routable = [wait for wait in happened.waits if wait.routable]
    pools = {wait.pool for wait in routable}
    late, late_in = (
        Queue(routable, LATE),
        {pool: Queue([w for w in routable if w.pool == pool], LATE) for pool in pools},
    )
    since: dict[str, float] = {}
    for one in said.statements:
        headline, rows = one.headline, one.overview.pools
        suffer = late.at(one.at) >= SEVERAL
        seen = suffer and headline.whose not in _CANT_SEE
        # A pool at its own limit is worth a ticket. That is no reason not to page for another one.
        full = {row.name for row in rows if row.state == "full"}
        urgent = sum(late_in[pool].at(one.at) for pool in pools - full) >= SEVERAL
        paged = any(page.opened_at <= one.at < page.resolved_at for page in said.pages)
        for kind, holds in {
            "calm headline": suffer and headline.attention == "none",
            "no incident": seen and not one.overview.incidents,
            "no page": seen and urgent and not paged,
            "healthy without data": headline.level == "ok" and bool(happened.faults_in(one.at, one.at, _HIDING)),
        }.items():
            if not holds:
                since.pop(kind, None)
            elif one.at - since.setdefault(kind, one.at) > LAG:
                yield kind, one.at, f"{late.at(one.at)} jobs are late; {headline.title}"
        if headline.level == "ok" and any(row.overflow for row in rows):
            yield "healthy during an overflow", one.at, headline.title


def early_ends(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield incidents and pages that end, without a successor, while their jobs still wait."""
    routable = [wait for wait in happened.waits if wait.routable]

    def still_late(began: float, ended: float) -> int:
        return sum(began - LATE <= wait.since < ended - LATE and wait.until > ended + LAG for wait in routable)

    for before, one in zip(said.statements, said.statements[1:], strict=False):
        for incident in before.overview.incidents if not one.overview.incidents else ():
            if jobs := still_late(incident.started_at, one.at):
                yield "incident ended early", one.at, f"{jobs} jobs still wait; {incident.title}"
    for page in said.pages:
        replaced = any(other.opened_at <= page.resolved_at < other.resolved_at for other in said.pages)
        if not replaced and (jobs := still_late(page.opened_at, page.resolved_at)) >= SEVERAL:
            yield "page ended early", page.resolved_at, f"{jobs} jobs still wait; {page.summary}"


def repetitions(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield more incidents or pages than there were causes. A page that replaces an open one is an escalation."""
    outages = happened.causes + _relapses(happened.waits)
    if len(said.incidents) > outages:
        yield "too many incidents", said.incidents[-1].started_at, "; ".join(one.title for one in said.incidents)
    ends = {page.resolved_at for page in said.pages}
    new = [page for page in said.pages if page.opened_at not in ends]
    if len(new) > outages:
        yield "too many pages", new[-1].opened_at, "; ".join(page.summary for page in new)


def _relapses(waits: Sequence[Wait]) -> int:
    """Return how often jobs were delayed again after all had started on time for ``RECOVERED`` seconds."""
    relapses, until = -1, -math.inf
    for wait in sorted((wait for wait in waits if wait.until - wait.since > DELAYED), key=lambda wait: wait.since):
        relapses += wait.since + DELAYED - until >= RECOVERED
        until = max(until, wait.until)
    return max(relapses, 0)
