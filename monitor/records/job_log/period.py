"""Add up the job log over a period, one stored part at a time.

The memory that this takes grows with the number of workflows, and not with the number of days or jobs.
"""

import asyncio
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from sys import intern
from typing import Final

from monitor.model.job_log import Coverage, JobFilter, JobRow, JobTotals, WaitParts
from monitor.model.records import JobIncident, Usage
from monitor.model.text import DAY, HOUR
from monitor.records.job_log.reader import JobLog

_ORDINARY_QUEUES: Final = frozenset({"", "AllBusy"})
"""Causes of incidents that say no more than the parts of a job's wait do."""


WorkflowKey = tuple[str, str]
"""A repository and a workflow; the workflow is empty in the list by repository."""


@dataclass(slots=True)
class Sum:
    """The figures of one line, as in ``JobTotals``. ``cost`` only has the pools with a price."""

    jobs: float = 0
    concluded: float = 0
    failed: float = 0
    lost: float = 0
    timed: float = 0
    estimated: float = 0
    waited: float = 0
    job_seconds: float = 0
    seconds: float = 0
    priced_seconds: float = 0
    cost: float = 0

    def add_totals(self, totals: JobTotals, weight: float) -> None:
        """Add this share of a day's totals, without pricing their runner time yet."""
        self._count(totals, weight)
        self.waited += weight * (sum(totals.waited) + totals.admission + totals.job_pod)
        self.job_seconds += weight * totals.runner_seconds

    def add_jobs(self, more: "Sum", price: float) -> None:
        """Add a result of ``add_totals`` at the price of its pool."""
        self._count(more, 1)
        self.waited += more.waited
        self.job_seconds += more.job_seconds
        self.add_time(more.job_seconds, price)

    def add_time(self, seconds: float, price: float) -> None:
        """Add runner time at this price of an hour."""
        self.seconds += seconds
        if price:
            self.priced_seconds += seconds
            self.cost += seconds / HOUR * price

    def _count(self, more: "Sum | JobTotals", weight: float) -> None:
        self.jobs += weight * more.jobs
        self.concluded += weight * more.concluded
        self.failed += weight * more.failed
        self.lost += weight * more.lost
        self.timed += weight * more.timed
        self.estimated += weight * more.estimated


class PoolSums:
    """The jobs of one pool by workflow and by day, and their queue time in seconds by part."""

    def __init__(self) -> None:
        self.workflows = defaultdict[WorkflowKey, Sum](Sum)
        self.days = defaultdict[int, Sum](Sum)
        self.waits = defaultdict[str, float](float)


@dataclass(slots=True)
class Period:
    """What is known of the jobs and runners of a period. All mappings are by pool.

    Attributes:
        runners: for how long runners were up and idle. Without an entry, only a pool's jobs count.
        in_incidents: by part of the wait, the seconds that were spent in an incident.
        still_queued: the seconds that the late jobs without a runner have waited so far, at least.
        prorated: whether a day's totals were split, because its rows are gone.
        losses_known: whether the source would show a job that has lost its runner.
    """

    pools: dict[str, PoolSums] = field(default_factory=dict)
    runners: Mapping[str, Sequence[Usage]] = field(default_factory=dict)
    in_incidents: Mapping[str, Counter[str]] = field(default_factory=dict)
    still_queued: Mapping[str, float] = field(default_factory=dict)
    prorated: bool = False
    losses_known: bool = True

    @classmethod
    def of_rows(cls, rows: Iterable[JobRow]) -> "Period":
        """Return the period that has just these jobs."""
        period = cls()
        period.add(map(JobTotals.of, rows))
        return period

    def add(self, more: Iterable[JobTotals], weight: float = 1) -> None:
        """Add this share of some totals."""
        self.prorated |= weight < 1
        for totals in more:
            own = self.pools.get(totals.pool) or self.pools.setdefault(totals.pool, PoolSums())
            own.workflows[intern(totals.repository), intern(totals.workflow)].add_totals(totals, weight)
            own.days[totals.day].add_totals(totals, weight)
            for part, seconds in zip(WaitParts._fields, totals.wait_parts, strict=True):
                if seconds:
                    own.waits[part] += weight * seconds

    def by_pool(self) -> dict[str, "Period"]:
        """Return the part of each pool that had jobs or runners."""
        return {
            pool: replace(
                self,
                pools={pool: self.pools.get(pool) or PoolSums()},
                runners={pool: self.runners[pool]} if pool in self.runners else {},
                in_incidents={pool: self.in_incidents.get(pool, Counter())},
                still_queued={pool: self.still_queued.get(pool, 0.0)},
            )
            for pool in (*self.pools, *(pool for pool, usage in self.runners.items() if usage))
        }


async def read_period(log: JobLog, coverage: Coverage, wanted: JobFilter) -> Period:
    """Return the jobs of a filter's period and repository; raises the store's errors.

    Totals are stored by day. A part of a day comes from its rows. If they are gone, it gets its share of the day.
    """
    period, since, until = Period(), int(wanted.since), wanted.until
    if coverage.since is None or coverage.rows_since is None or coverage.until is None:
        return period
    weights, repository = dict[int, float](), wanted.repository.casefold()
    for day in range(since - since % DAY, int(until), DAY):
        logged_from, logged_until = max(day, coverage.since), min(day + DAY, coverage.until)
        begin, end = max(since, logged_from), min(until, day + DAY)
        if begin == logged_from and end >= logged_until:
            weights[day] = 1
        elif begin >= coverage.rows_since:
            async for batch in log.batches(replace(wanted, since=begin, until=end)):
                await asyncio.to_thread(period.add, map(JobTotals.of, batch))
        else:
            weights[day] = (min(end, logged_until) - begin) / (logged_until - logged_from)
    async for of_day in log.days(min(weights, default=since), until):
        if of_day and (weight := weights.get(of_day[0].day)):
            own = (totals for totals in of_day if not repository or totals.repository.casefold() == repository)
            await asyncio.to_thread(period.add, own, weight)
        of_day.clear()  # before the next day is decoded
    return period


async def read_incident_waits(
    log: JobLog, incidents: Iterable[JobIncident], wanted: JobFilter
) -> dict[str, Counter[str]]:
    """Return ``Period.in_incidents``, as far as the rows are kept; raises the store's errors."""
    periods: dict[str, list[tuple[float, float]]] = defaultdict(list)
    for incident in incidents:
        for pool in incident.pools if incident.cause.code not in _ORDINARY_QUEUES else ():
            periods[pool].append((incident.started_at, incident.affected_at))
    waits: dict[str, Counter[str]] = defaultdict(Counter)

    def add(rows: Iterable[JobRow]) -> None:
        for row in rows:
            if row.pool in periods:
                waits[row.pool].update(seconds_within(row, periods[row.pool]))

    if periods:
        first = min(begin for own in periods.values() for begin, _ in own)
        async for batch in log.batches(replace(wanted, since=max(wanted.since, first))):
            await asyncio.to_thread(add, batch)
    return waits


def seconds_within(row: JobRow, periods: Sequence[tuple[float, float]]) -> dict[str, int]:
    """Return for each part of a job's wait the seconds that fall into these periods."""
    within, ended_at = Counter[str](), (row.started_at or 0) + row.job_pod_wait
    periods = [(since, until) for since, until in periods if since < ended_at < until + (row.queue_time or 0)]
    for part, begin, end in row.wait_steps() if periods else ():
        overlap = sum(max(0, min(end, until) - max(begin, since)) for since, until in periods)
        within[part] += min(end - begin, round(overlap))
    return within
