"""Sum up the job log for a review: where runner hours, money and queue time went.

The documents follow the rules of ``status.schema``.
"""

import asyncio
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, fields
from typing import Final, NamedTuple

from monitor.model.job_log import OTHERS, Coverage, JobFilter, JobRow, JobTotals, add_up
from monitor.model.records import JobIncident, Usage
from monitor.model.text import DAY, HOUR, MINUTE
from monitor.records.job_log import JobLog
from monitor.records.schema import FiguresDoc, JobUsageDoc, UsageDayDoc, UsageLineDoc, WaitShareDoc

_PARTS: Final = {
    "limit": ("At maxRunners", "Raise maxRunners. A higher limit adds almost no runner hours."),
    "arc": ("Waiting for ARC", "Check that the listener and the controller aren't short of CPU or restarting."),
    "admission": ("Pod admission", "Check the ResourceQuotas and admission webhooks of the runners' namespace."),
    "node": ("Waiting for a node", "Keep spare nodes or warm runners (minRunners), or use nodes that boot faster."),
    "start": ("Image and start", "Use a smaller runner image, pull it onto nodes in advance, or raise minRunners."),
    "job_pod": ("Waiting for a job pod", "Leave room for job pods on the nodes, and pull their images in advance."),
    "incident": ("In an incident", "Review this period's incidents for causes that repeat."),
    "unknown": ("Cause not recorded", ""),
}
"""By part of the queue time: its title, and what would shorten it."""

_WHOLE: Final = 0.98
"""Share from which a period counts as completely covered, and a pool's runner hours as completely explained."""

_ORDINARY_QUEUES: Final = frozenset({"", "AllBusy"})
"""Causes of incidents that say no more than the parts of a job's wait do."""


class Share(NamedTuple):
    """A day's totals, and the share of them that belongs to a period. It is below 1 only as an estimate."""

    totals: JobTotals
    weight: float = 1.0


@dataclass(frozen=True, slots=True)
class Period:
    """What is known of the jobs and runners of a period.

    Attributes:
        runners: by pool, for how long runners were up and idle. Without an entry, only its jobs count.
        in_incidents: by pool and part of the wait, the seconds of the totals that were spent in an incident.
    """

    shares: Sequence[Share]
    runners: Mapping[str, Sequence[Usage]] = field(default_factory=dict)
    in_incidents: Mapping[str, Counter[str]] = field(default_factory=dict)

    @classmethod
    def of_rows(cls, rows: Iterable[JobRow]) -> "Period":
        """Return the period that has just these jobs."""
        return cls([Share(totals) for totals in add_up(map(JobTotals.of, rows))])

    def by_pool(self) -> dict[str, "Period"]:
        """Return the part of each pool that had jobs or runners."""
        shares: dict[str, list[Share]] = {pool: [] for pool, usage in self.runners.items() if usage}
        for share in self.shares:
            shares.setdefault(share.totals.pool, []).append(share)
        return {
            pool: Period(own, {pool: self.runners.get(pool, ())}, {pool: self.in_incidents.get(pool, Counter())})
            for pool, own in shares.items()
        }


async def read_shares(log: JobLog, coverage: Coverage, since: int, until: float) -> list[Share]:
    """Return the totals of a period; raises the store's errors.

    Totals are stored by day. A part of a day comes from its rows. If they are gone, it gets its share of the day.
    """
    if coverage.since is None or coverage.rows_since is None or coverage.until is None:
        return []
    weights, shares = dict[int, float](), list[Share]()
    for day in range(since - since % DAY, int(until), DAY):
        logged_from, logged_until = max(day, coverage.since), min(day + DAY, coverage.until)
        begin, end = max(since, logged_from), min(until, day + DAY)
        if begin == logged_from and end >= logged_until:
            weights[day] = 1.0
        elif begin >= coverage.rows_since:
            async for batch in log.batches(JobFilter(begin, end)):
                shares += (await asyncio.to_thread(Period.of_rows, batch)).shares
        else:
            weights[day] = (min(end, logged_until) - begin) / (logged_until - logged_from)
    totals = await log.totals(since, until) if weights else []
    return shares + [Share(one, weights[one.day]) for one in totals if one.day in weights]


async def read_incident_waits(
    log: JobLog, incidents: Iterable[JobIncident], since: float, until: float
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
        async for batch in log.batches(JobFilter(max(since, first), until)):
            await asyncio.to_thread(add, batch)
    return waits


def seconds_within(row: JobRow, periods: Sequence[tuple[float, float]]) -> dict[str, int]:
    """Return for each part of a job's wait the seconds that fall into these periods."""
    within = Counter[str]()
    for part, begin, end in row.wait_steps():
        overlap = sum(max(0, min(end, until) - max(begin, since)) for since, until in periods)
        within[part] += min(end - begin, round(overlap))
    return within


@dataclass(slots=True)
class _Sum:
    """The figures of one line. ``cost`` only has the pools with a price."""

    jobs: float = 0.0
    concluded: float = 0.0
    failed: float = 0.0
    lost: float = 0.0
    timed: float = 0.0
    seconds: float = 0.0
    priced_seconds: float = 0.0
    cost: float = 0.0

    def add_time(self, seconds: float, price: float) -> None:
        self.seconds += seconds
        self.priced_seconds += seconds if price else 0.0
        self.cost += seconds / HOUR * price

    def add_jobs(self, share: Share, price: float) -> None:
        totals, weight = share
        self.jobs += weight * totals.jobs
        self.concluded += weight * totals.concluded
        self.failed += weight * totals.failed
        self.lost += weight * totals.lost
        self.timed += weight * totals.timed
        self.add_time(weight * totals.runner_seconds, price)

    def doc(self, *, priced: bool) -> FiguresDoc:
        # The cluster shows a lost job, but only GitHub reports a failed one.
        failures_known = self.concluded > self.lost or self.jobs == self.lost
        return FiguresDoc(
            jobs=round(self.jobs),
            failed=round(self.failed) if failures_known else None,
            lost=round(self.lost),
            runner_hours=round(self.seconds / HOUR, 2),
            cost=round(self.cost, 2) if self.priced_seconds or (priced and not self.seconds) else None,
        )


def _total(sums: Iterable[_Sum]) -> _Sum:
    kept = list(sums)
    return _Sum(*(sum(getattr(one, figure.name) for one in kept) for figure in fields(_Sum)))


_Key = tuple[str, str]
"""A repository and a workflow; the workflow is empty in the list by repository."""


class _Sums:
    """The lines of one period. Jobs, idle runners and what the log lacks add up to the runner hours of the pools."""

    def __init__(self, period: Period, prices: Mapping[str, float]) -> None:
        self.repositories, self.workflows = defaultdict[_Key, _Sum](_Sum), defaultdict[_Key, _Sum](_Sum)
        self.days = defaultdict[int, _Sum](_Sum)
        self.idle, self.unlogged = _Sum(), _Sum()
        in_jobs = defaultdict[str, float](float)
        for share in period.shares:
            totals = share.totals
            price = prices.get(totals.pool, 0.0)
            self.repositories[totals.repository, ""].add_jobs(share, price)
            self.workflows[totals.repository, totals.workflow].add_jobs(share, price)
            self.days[totals.day].add_jobs(share, price)
            in_jobs[totals.pool] += share.weight * totals.runner_seconds
        for pool, usage in period.runners.items():
            up, idle = sum(one.runner_seconds for one in usage), sum(one.idle_seconds for one in usage)
            rest = max(0.0, up - in_jobs[pool])
            # Runners are counted every few seconds, so a small difference means nothing. A large one is the time of
            # jobs that still run, or that ran in a gap of the log.
            unlogged = rest - idle if rest - idle > (1 - _WHOLE) * up else 0.0
            self.idle.add_time(rest - unlogged, prices.get(pool, 0.0))
            self.unlogged.add_time(unlogged, prices.get(pool, 0.0))
        self.total = _total([*self.days.values(), self.idle, self.unlogged])


def job_usage(
    period: Period, before: Period | None, prices: Mapping[str, float], most_lines: int | None = None
) -> JobUsageDoc:
    """Return the usage of a period, beside that of the period ``before``, if that is known.

    ``prices`` of a runner hour are by pool. Repositories and workflows beyond ``most_lines`` share one line.
    """
    now, earlier = _Sums(period, prices), _Sums(before or Period([]), prices)
    priced = now.total.priced_seconds + earlier.total.priced_seconds > 0

    def line(kind: str, title: str, sums: Callable[[_Sums], _Sum], key: _Key = ("", "")) -> UsageLineDoc:
        previous = None if before is None else sums(earlier).doc(priced=priced)
        return UsageLineDoc(kind, title, key[0] or None, key[1] or None, sums(now).doc(priced=priced), previous)

    def lines(of: Callable[[_Sums], defaultdict[_Key, _Sum]], noun: str) -> list[UsageLineDoc]:
        keys = sorted({*of(now), *of(earlier)}, key=lambda key: (-of(now)[key].seconds, -of(earlier)[key].seconds, key))
        named = [key for key in keys if key[0] != OTHERS][:most_lines]
        others = set(keys) - set(named)
        found = [line("jobs", _title(key), lambda sums, key=key: of(sums)[key], key) for key in named]  # type: ignore[misc]
        if others:
            found.append(line("others", f"Other {noun}", lambda sums: _total(of(sums)[key] for key in others)))
        if period.runners:
            found.append(line("idle", "Idle and starting runners", lambda sums: sums.idle))
        if now.unlogged.seconds or earlier.unlogged.seconds:
            found.append(line("unlogged", "Jobs not in the log", lambda sums: sums.unlogged))
        return found

    waits = _wait_shares(period)
    return JobUsageDoc(
        total=now.total.doc(priced=priced),
        before=None if before is None else earlier.total.doc(priced=priced),
        repositories=lines(lambda sums: sums.repositories, "repositories"),
        workflows=lines(lambda sums: sums.workflows, "workflows"),
        days=[UsageDayDoc(at, round(day.jobs), round(day.seconds / HOUR, 2)) for at, day in sorted(now.days.items())],
        waits=waits,
        advice=_advice(waits),
        notes=_notes(period, now.total),
    )


def _title(key: _Key) -> str:
    return " ".join(filter(None, key)) or "Unknown repository"


def _wait_shares(period: Period) -> list[WaitShareDoc]:
    """Return where the queue time went; nothing if no job's is known."""
    seconds = defaultdict[str, float](float)
    for totals, weight in period.shares:
        for part, waited in zip(totals.wait_parts._fields, totals.wait_parts, strict=True):
            seconds[part] += weight * waited
    for in_incidents in period.in_incidents.values():
        for part, waited in in_incidents.items():
            moved = min(waited, seconds[part])
            seconds[part] -= moved
            seconds["incident"] += moved
    seconds["start"] += seconds.pop("connect", 0.0)
    whole = sum(seconds.values())
    return [
        WaitShareDoc(part, title, round(seconds[part] / MINUTE, 1), round(100 * seconds[part] / whole, 1))
        for part, (title, _) in _PARTS.items()
        if whole and (seconds[part] or part not in {"admission", "job_pod", "unknown"})
    ]


def _advice(waits: Sequence[WaitShareDoc]) -> str:
    """Return what would shorten the largest part of the queue time."""
    return _PARTS[max(waits, key=lambda share: share.job_minutes).part][1] if waits else ""


def _notes(period: Period, total: _Sum) -> list[str]:
    notes = []
    known = min(total.concluded, total.timed)
    if total.jobs and not total.timed:
        notes.append("Queue times and failures are unknown, because GitHub hasn't reported on these jobs.")
    elif known < 0.95 * total.jobs:
        notes.append(
            f"Queue times and failures only cover the {int(100 * known / total.jobs)}% of the jobs that GitHub has "
            "reported on. Jobs and runner hours cover all of them."
        )
    if any(share.weight < 1 for share in period.shares):
        notes.append("The first day is estimated from its daily total.")
    return notes


def is_covered(coverage: Coverage, since: float, until: float) -> bool:
    """Return whether the log knows enough of a period to compare another one with it."""
    return coverage.since is not None and until - coverage.since >= _WHOLE * (until - since)
