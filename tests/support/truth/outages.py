"""An outage is reported for as long as it lasts, and only once."""

import math
from collections.abc import Iterator, Mapping, Sequence

from support.harm.judge import DELAYED, Wait
from support.truth import faults
from support.truth.case import AFTERMATH, LAG, LATE, SEVERAL, Case, lasting
from support.truth.happened import ActualEvents, Queue
from support.truth.said import Reported, Statement

RECOVERED = 300.0
"""Seconds without a delayed job after which an outage is over, even if its fault remains."""

COLD_START = 900.0
"""Seconds that a job may wait for a runner that is slow to start, before it counts as late."""

_HIDING = frozenset({"region_dark", "api_unreachable", "api_unauthorised", "github_unreachable", "github_unauthorised"})
"""Faults with which not even one reading succeeds."""

_EXCUSES = {"github": faults.AT_GITHUB, "observer": faults.HIDES_GITHUB | faults.HIDES_CLUSTER}
"""A headline that truly puts the problem there admits that the jobs can't be seen. It needs no incident and no page."""


def silence(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield what goes unreported for longer than ``LAG``."""
    routable = [wait for wait in happened.waits if wait.routable]
    by_pool = {pool: [wait for wait in routable if wait.pool == pool] for pool in {wait.pool for wait in routable}}
    late, cold = ({pool: Queue(waits, limit) for pool, waits in by_pool.items()} for limit in (LATE, COLD_START))
    yield from lasting(
        (one.at, _unreported(one, cold if _only_cold(one.at, happened) else late, said, happened))
        for one in said.statements
    )
    for one in said.statements:
        if one.all_healthy and any(row.overflow for row in one.overview.pools):
            yield Case("healthy during an overflow", one.at, one.headline.title)


def _only_cold(at: float, happened: ActualEvents) -> bool:
    # A restart during an upgrade is over before anyone could help.
    active = {fault.name for fault in happened.faults_in(at - LATE, at) if fault.until - fault.since > LAG}
    return bool(active & faults.COLD_START) and not active & faults.STOPS_JOBS


def _unreported(one: Statement, late: Mapping[str, Queue], said: Reported, happened: ActualEvents) -> Iterator[Case]:
    headline, at = one.headline, one.at
    if one.all_healthy and happened.faults_in(at, at, _HIDING):
        yield Case("healthy without data", at, headline.title)
    jobs = {pool: queue.at(at) for pool, queue in late.items()}
    if sum(jobs.values()) < SEVERAL:
        return
    detail = f"{sum(jobs.values())} jobs are late; {headline.title}"
    if headline.attention == "none" or one.all_healthy:
        yield Case("calm headline", at, detail)
    if happened.faults_in(at - AFTERMATH, at, _EXCUSES.get(headline.whose, ())):
        return
    if not one.overview.incidents:
        yield Case("no incident", at, detail)
    # A pool at its own limit is worth a ticket. That is no reason not to page for another one.
    full = {row.name for row in one.overview.pools if row.state == "full"}
    if sum(jobs[pool] for pool in jobs.keys() - full) >= SEVERAL:
        for kind, pages in (("no page", said.pages), ("no page from Alertmanager", said.alerts)):
            if not any(page.opened_at <= at < page.resolved_at for page in pages):
                yield Case(kind, at, detail)


def early_ends(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield incidents and pages that end, without a successor, while their jobs still wait."""
    routable = [wait for wait in happened.waits if wait.routable]

    def still_late(began: float, ended: float) -> int:
        return sum(began - LATE <= wait.since < ended - LATE and wait.until > ended + LAG for wait in routable)

    for before, one in zip(said.statements, said.statements[1:], strict=False):
        for incident in before.overview.incidents if not one.overview.incidents else ():
            if jobs := still_late(incident.started_at, one.at):
                yield Case("incident ended early", one.at, f"{jobs} jobs still wait; {incident.title}")
    for page in said.pages:
        replaced = any(other.opened_at <= page.resolved_at < other.resolved_at for other in said.pages)
        if not replaced and (jobs := still_late(page.opened_at, page.resolved_at)) >= SEVERAL:
            yield Case("page ended early", page.resolved_at, f"{jobs} jobs still wait; {page.summary}")


def repetitions(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield more incidents or pages than there were causes. A page that replaces an open one is an escalation."""
    outages = happened.causes + _relapses(happened.waits)
    if len(said.incidents) > outages:
        yield Case("too many incidents", said.incidents[-1].started_at, "; ".join(one.title for one in said.incidents))
    ends = {page.resolved_at for page in said.pages}
    new = [page for page in said.pages if page.opened_at not in ends]
    if len(new) > outages:
        yield Case("too many pages", new[-1].opened_at, "; ".join(page.summary for page in new))


def _relapses(waits: Sequence[Wait]) -> int:
    """Return how often jobs were delayed again after all had started on time for ``RECOVERED`` seconds."""
    relapses, until = -1, -math.inf
    for wait in sorted((wait for wait in waits if wait.until - wait.since > DELAYED), key=lambda wait: wait.since):
        relapses += wait.since + DELAYED - until >= RECOVERED
        until = max(until, wait.until)
    return max(relapses, 0)
