"""Compare what the daemon reports with the simulator's job log, using only public documents and PagerDuty's events."""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from support.harm.judge import DELAYED, Wait

from monitor.records.schema import IncidentDoc, OverviewDoc
from monitor.status.schema import HeadlineDoc

LATE, SEVERAL = 600.0, 3
"""Users suffer when so many jobs have waited for so many seconds."""

LAG = 120.0
"""Seconds by which a statement may lag behind the job log."""

RECOVERED = 300.0
"""Seconds without a delayed job after which an outage is over, even if its fault remains."""

TOLERANCE = 0.1
BUCKETS = (10, 20, 30, 40, 60, 90, 120, 180, 300, 600, 1200, 3600, math.inf)

_CANT_SEE = frozenset({"github", "observer"})
"""A headline that puts the problem there admits that the jobs can't be seen, so it needs no incident and no page."""


@dataclass(frozen=True)
class Statement:
    """What the daemon reports in one cycle."""

    at: float
    headline: HeadlineDoc
    overview: OverviewDoc


@dataclass
class Page:
    """One incident at PagerDuty."""

    summary: str
    opened_at: float
    resolved_at: float = math.inf


@dataclass(frozen=True)
class QueueTimes:
    """What the report says about all jobs of a pool: their number, the share on time, and the 95th percentile."""

    pool: str
    jobs: int
    within: float
    on_time: float | None
    p95: int | None
    estimated: bool


@dataclass(frozen=True)
class Reported:
    """Everything that the daemon reported in one play; ``incidents`` are as of its end."""

    statements: Sequence[Statement]
    pages: Sequence[Page]
    incidents: Sequence[IncidentDoc]
    queue_times: Sequence[QueueTimes]


@dataclass(frozen=True)
class ActualEvents:
    """What happened in that play.

    Attributes:
        causes: number of faults and operator's commands. Each may begin an outage, or make one worse.
        hidden: the periods in which a cluster or GitHub could not be read.
    """

    waits: Sequence[Wait]
    causes: int
    hidden: Sequence[tuple[float, float]] = ()


class _Queue:
    """Counts the jobs that had waited for at least ``seconds`` at any given time."""

    def __init__(self, waits: Sequence[Wait], seconds: float = 0.0) -> None:
        long = [wait for wait in waits if wait.until - wait.since > seconds]
        self._begins = sorted(wait.since + seconds for wait in long)
        self._ends = sorted(wait.until for wait in long)

    def at(self, time: float) -> int:
        return bisect_right(self._begins, time) - bisect_right(self._ends, time)

    def most(self, since: float, until: float) -> int:
        begins = self._begins[bisect_left(self._begins, since) : bisect_right(self._begins, until)]
        return max(map(self.at, (since, *begins)))


def contradictions(said: Reported, happened: ActualEvents) -> list[str]:
    """Return how the daemon's statements contradict the job log, the first case of each kind."""
    found: dict[str, str] = {}
    began = said.statements[0].at
    checks = (_silence, _early_ends, _repetitions, _overstated_queues, _overstated_impact, _queue_times)
    for kind, at, detail in (case for check in checks for case in check(said, happened)):
        found.setdefault(kind, f"{kind} after {at - began:.0f} s: {detail}")
    return list(found.values())


Case = tuple[str, float, str]


def _silence(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield what goes unreported for longer than ``LAG``."""
    routable = [wait for wait in happened.waits if wait.routable]
    pools = {wait.pool for wait in routable}
    late, late_in = (
        _Queue(routable, LATE),
        {pool: _Queue([w for w in routable if w.pool == pool], LATE) for pool in pools},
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
            "healthy without data": headline.level == "ok" and any(a <= one.at < b for a, b in happened.hidden),
        }.items():
            if not holds:
                since.pop(kind, None)
            elif one.at - since.setdefault(kind, one.at) > LAG:
                yield kind, one.at, f"{late.at(one.at)} jobs are late; {headline.title}"
        if headline.level == "ok" and any(row.overflow for row in rows):
            yield "healthy during an overflow", one.at, headline.title


def _early_ends(said: Reported, happened: ActualEvents) -> Iterator[Case]:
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


def _repetitions(said: Reported, happened: ActualEvents) -> Iterator[Case]:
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


def _overstated_queues(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    queue = _Queue(happened.waits)
    for one in said.statements:
        in_incidents = sum(incident.impact.queued for incident in one.overview.incidents)
        in_pools = sum(row.queued or 0 for row in one.overview.pools)
        claimed = max(in_incidents, in_pools)
        if claimed and claimed > (most := queue.most(one.at - LAG, one.at)):
            yield "too many queued", one.at, f"at least {claimed} for {most}; {one.headline.title}"


def _overstated_impact(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    end = said.statements[-1].at
    for incident in said.incidents:
        first, last, impact = incident.started_at - LAG, incident.ended_at or end, incident.impact
        waits = [
            min(wait.until, end) - wait.since
            for wait in happened.waits
            if wait.since <= last + LAG and wait.until >= first
        ]
        for kind, claimed, true in (
            ("jobs delayed", impact.jobs_delayed, sum(seconds > DELAYED for seconds in waits)),
            ("longest wait", impact.longest_wait, max(waits, default=0.0) + LAG),
            ("job-minutes", impact.job_minutes, (sum(waits) + LAG) / 60),
        ):
            if claimed > true:
                yield f"too high: {kind}", last, f"at least {claimed:.0f} for {true:.0f}; {incident.title}"


def _queue_times(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the figures of the report that are wrong and not marked as estimates."""
    began, end = said.statements[0].at, said.statements[-1].at
    for shown in said.queue_times:
        own = [wait for wait in happened.waits if wait.pool == shown.pool and wait.until >= began]
        if shown.estimated or shown.on_time is None or shown.p95 is None:
            continue
        if shown.jobs > len(own):
            yield "too high: jobs", end, f"at least {shown.jobs} {shown.pool} jobs for {len(own)}"
        decided = [wait for wait in own if wait.until <= end or end - wait.since > shown.within]
        waits = sorted(min(wait.until, end) - wait.since for wait in decided if wait.routable)
        # The daemon sees the jobs of the sentinel repositories, which are a sample.
        share = sum(seconds <= shown.within for seconds in waits) / len(waits)
        if abs(shown.on_time / 100 - share) > TOLERANCE + _sampling_error(share, shown.jobs):
            yield "wrong share on time", end, f"{shown.on_time:.0f} % of {shown.pool} jobs for {100 * share:.0f} %"
        error = _sampling_error(0.95, shown.jobs)
        low, high = (_bucket(waits[min(int(at * len(waits)), len(waits) - 1)]) for at in (0.95 - error, 0.95 + error))
        if not low - 1 <= _bucket(shown.p95) <= high + 1:
            yield "wrong percentile", end, f"{shown.p95} s for {BUCKETS[low]} to {BUCKETS[high]} s in {shown.pool}"


def _sampling_error(share: float, jobs: int) -> float:
    """Return two standard errors of a share among so many jobs."""
    return min(share, 2 * math.sqrt(share * (1 - share) / jobs))


def _bucket(seconds: float) -> int:
    return bisect_left(BUCKETS, seconds)
