"""Sum up the job log for a review: where runner hours, money and queue time went.

The documents follow the rules of ``status.schema``.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import fields
from typing import Final

from monitor.model.job_log import OTHERS, Coverage
from monitor.model.text import HOUR, MINUTE
from monitor.records.job_log.period import Period, Sum, WorkflowKey
from monitor.records.schema import FiguresDoc, JobUsageDoc, UsageDayDoc, UsageLineDoc, WaitShareDoc

_PARTS: Final = {
    "limit": ("At maxRunners", "Raise maxRunners. A higher limit adds almost no runner hours."),
    "arc": ("Waiting for ARC", "Check that the listener and the controller aren't short of CPU or restarting."),
    "admission": ("Pod admission", "Check the ResourceQuotas and admission webhooks of the runners' namespace."),
    "node": ("Waiting for a node", "Keep spare nodes or warm runners (minRunners), or use nodes that boot faster."),
    "start": ("Image and start", "Use a smaller runner image, pull it onto nodes in advance, or raise minRunners."),
    "job_pod": ("Waiting for a job pod", "Leave room for job pods on the nodes, and pull their images in advance."),
    "incident": ("In an incident", "Review this period's incidents for causes that repeat."),
    "queued": ("Still queued", "Run arc-monitor status to see why these jobs aren't starting."),
    "unknown": ("Cause not recorded", ""),
}
"""By part of the queue time: its title, and what would shorten it."""

_WHOLE: Final = 0.98
"""Share from which a period counts as completely covered, and a pool's runner hours as completely explained."""

_REPORTED: Final = 0.95
"""Share of the jobs from which GitHub's reports stand for all. Those of the newest jobs are always missing."""

_WORTH_ADVICE: Final = 5
"""Job-minutes from which a part of the queue time is worth shortening."""


def _figures(own: Sum, *, priced: bool) -> FiguresDoc:
    # The cluster shows a lost job, but only GitHub reports a failed one.
    failures_known, waits = own.concluded > own.lost or own.jobs == own.lost, own.timed + own.estimated
    return FiguresDoc(
        jobs=round(own.jobs),
        failed=round(own.failed) if failures_known else None,
        lost=round(own.lost),
        runner_hours=round(own.seconds / HOUR, 2),
        cost=round(float(own.cost), 2) if own.priced_seconds or (priced and not own.seconds) else None,
        mean_queue_seconds=round(own.waited / waits) if waits else None,
        mean_run_seconds=round(own.job_seconds / own.jobs) if own.job_seconds else None,
        queue_estimated=bool(waits) and own.timed < _REPORTED * own.jobs,
    )


def _total(sums: Iterable[Sum]) -> Sum:
    kept = list(sums)
    return Sum(*(sum(getattr(one, figure.name) for one in kept) for figure in fields(Sum)))


class _Sums:
    """The lines of one period. Jobs, idle runners and what the log lacks add up to the runner hours of the pools."""

    def __init__(self, period: Period, prices: Mapping[str, float]) -> None:
        self.repositories, self.workflows = defaultdict[WorkflowKey, Sum](Sum), defaultdict[WorkflowKey, Sum](Sum)
        self.days = defaultdict[int, Sum](Sum)
        self.idle, self.unlogged = Sum(), Sum()
        in_jobs = defaultdict[str, float](float)
        for pool, own in period.pools.items():
            price = prices.get(pool, 0.0)
            for key, more in own.workflows.items():
                self.repositories[key[0], ""].add_jobs(more, price)
                self.workflows[key].add_jobs(more, price)
            for day, more in own.days.items():
                self.days[day].add_jobs(more, price)
                in_jobs[pool] += more.job_seconds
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
    now, earlier = _Sums(period, prices), _Sums(before or Period(), prices)
    priced = now.total.priced_seconds + earlier.total.priced_seconds > 0

    def line(kind: str, title: str, sums: Callable[[_Sums], Sum], key: WorkflowKey = ("", "")) -> UsageLineDoc:
        previous = None if before is None else _figures(sums(earlier), priced=priced)
        return UsageLineDoc(kind, title, key[0] or None, key[1] or None, _figures(sums(now), priced=priced), previous)

    def lines(of: Callable[[_Sums], defaultdict[WorkflowKey, Sum]], noun: str) -> list[UsageLineDoc]:
        own, past, none = of(now), of(earlier), Sum()
        keys = sorted({*own, *past}, key=lambda key: (-own.get(key, none).seconds, -past.get(key, none).seconds, key))
        named = [key for key in keys if key[0] != OTHERS][:most_lines]
        others = set(keys) - set(named)
        found = [line("jobs", _title(key), lambda sums, key=key: of(sums).get(key, none), key) for key in named]  # type: ignore[misc]
        if others:
            found.append(
                line("others", f"Other {noun}", lambda sums: _total(of(sums).get(key, none) for key in others))
            )
        if period.runners:
            found.append(line("idle", "Idle and starting runners", lambda sums: sums.idle))
        if now.unlogged.seconds or earlier.unlogged.seconds:
            found.append(line("unlogged", "Jobs not in the log", lambda sums: sums.unlogged))
        return found

    waits = _wait_shares(period)
    return JobUsageDoc(
        total=_figures(now.total, priced=priced),
        before=None if before is None else _figures(earlier.total, priced=priced),
        repositories=lines(lambda sums: sums.repositories, "repositories"),
        workflows=lines(lambda sums: sums.workflows, "workflows"),
        days=[UsageDayDoc(at, round(day.jobs), round(day.seconds / HOUR, 2)) for at, day in sorted(now.days.items())],
        waits=waits,
        advice=_advice(waits),
        notes=_notes(period, now.total),
        losses_known=period.losses_known,
    )


def _title(key: WorkflowKey) -> str:
    return " ".join(filter(None, key)) or "Unknown repository"


def _wait_shares(period: Period) -> list[WaitShareDoc]:
    """Return where the queue time went; nothing if no job's is known."""
    seconds = defaultdict[str, float](float)
    seconds["queued"] = sum(period.still_queued.values())
    for own in period.pools.values():
        for part, waited in own.waits.items():
            seconds[part] += waited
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
        if whole and (seconds[part] or part not in {"admission", "job_pod", "queued", "unknown"})
    ]


def _advice(waits: Sequence[WaitShareDoc]) -> str:
    """Return what would shorten the largest part of the queue time."""
    largest = max(waits, key=lambda share: share.job_minutes, default=None)
    return _PARTS[largest.part][1] if largest and largest.job_minutes >= _WORTH_ADVICE else ""


def _notes(period: Period, total: Sum) -> list[str]:
    notes = []
    known, unreported = min(total.concluded, total.timed), "Failures" if total.estimated else "Queue times and failures"
    if total.jobs and not total.timed:
        notes.append(f"{unreported} are unknown, because GitHub hasn't reported on these jobs.")
    elif known < _REPORTED * total.jobs:
        share = int(100 * known / total.jobs)
        notes.append(f"{unreported} only cover the {share}% of the jobs that GitHub has reported on.")
    if notes and total.estimated:
        notes.append("Unreported queue times are estimated from the runners' own times, without waits at maxRunners.")
    if period.prorated:
        notes.append("The first day is estimated from its daily total.")
    return notes


def is_covered(coverage: Coverage, since: float, until: float) -> bool:
    """Return whether the log knows enough of a period to compare another one with it."""
    return coverage.since is not None and until - coverage.since >= _WHOLE * (until - since)
