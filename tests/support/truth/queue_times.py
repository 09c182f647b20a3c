"""The share of jobs that started on time, and the 95th percentile of their queue times, are right."""

import math
from bisect import bisect_left
from collections.abc import Iterator, Sequence

from support.harm.judge import Wait
from support.truth import faults
from support.truth.case import Case
from support.truth.happened import ActualEvents
from support.truth.said import QueueTimes, Reported

TOLERANCE, ESTIMATED_WITHIN = 0.1, 0.25
"""By how much the share on time may be off, and by how much if it is marked as an estimate."""

BUCKETS = (10, 20, 30, 40, 60, 90, 120, 180, 300, 600, 1200, 3600, math.inf)


def wrong_queue_times(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the figures of the report that are wrong. Of an estimate, only the share on time is checked."""
    began, end = said.statements[0].at, said.statements[-1].at
    for shown in said.queue_times:
        if shown.on_time is None or shown.p95 is None:
            continue
        own = [wait for wait in happened.waits if wait.pool == shown.pool and wait.until >= began]
        decided = [wait for wait in own if wait.routable and (wait.until <= end or end - wait.since > shown.within)]
        if shown.estimated:
            yield from _wrong_estimate(shown, decided, end, happened)
            continue
        if shown.jobs > len(own):
            yield Case("too high: jobs", end, f"at least {shown.jobs} {shown.pool} jobs for {len(own)}")
        if decided:
            yield from _wrong_figures(shown, decided, end)
        else:
            yield Case("figures without a job", end, f"{shown.on_time:.0f} % of {shown.pool} jobs")


def _wrong_figures(shown: QueueTimes, decided: Sequence[Wait], end: float) -> Iterator[Case]:
    # The daemon sees the jobs of the sentinel repositories, which are a sample.
    share = _on_time(decided, shown.within)
    if abs(shown.on_time / 100 - share) > TOLERANCE + _sampling_error(share, shown.jobs):
        yield Case("wrong share on time", end, f"{shown.on_time:.0f} % of {shown.pool} jobs for {100 * share:.0f} %")
    waits, error = sorted(min(wait.until, end) - wait.since for wait in decided), _sampling_error(0.95, shown.jobs)
    low, high = (_bucket(waits[min(int(at * len(waits)), len(waits) - 1)]) for at in (0.95 - error, 0.95 + error))
    if not low - 1 <= _bucket(shown.p95) <= high + 1:
        yield Case("wrong percentile", end, f"{shown.p95} s for {BUCKETS[low]} to {BUCKETS[high]} s in {shown.pool}")


def _wrong_estimate(shown: QueueTimes, decided: Sequence[Wait], end: float, happened: ActualEvents) -> Iterator[Case]:
    """Yield an estimate that is far off. It may leave out the jobs that waited while GitHub could not list them."""
    seen = [wait for wait in decided if not happened.faults_in(wait.since, min(wait.until, end), faults.HIDES_GITHUB)]
    low, high = sorted((_on_time(decided, shown.within), _on_time(seen, shown.within)))
    margin = ESTIMATED_WITHIN + _sampling_error(low, shown.jobs)
    if not low - margin <= shown.on_time / 100 <= high + margin:
        yield Case("wrong estimate", end, f"{shown.on_time:.0f} % of {shown.pool} jobs on time for {100 * low:.0f} %")


def _on_time(waits: Sequence[Wait], within: float) -> float:
    return sum(wait.until - wait.since <= within for wait in waits) / len(waits) if waits else 1.0


def _sampling_error(share: float, jobs: int) -> float:
    """Return two standard errors of a share among so many jobs."""
    return min(share, 2 * math.sqrt(share * (1 - share) / jobs))


def _bucket(seconds: float) -> int:
    return bisect_left(BUCKETS, seconds)
