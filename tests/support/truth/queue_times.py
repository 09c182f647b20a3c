"""The share of jobs that started on time, and the 95th percentile of their queue times, are right."""

import math
from bisect import bisect_left
from collections.abc import Iterator

from support.truth.case import Case
from support.truth.happened import ActualEvents
from support.truth.said import Reported

TOLERANCE = 0.1
BUCKETS = (10, 20, 30, 40, 60, 90, 120, 180, 300, 600, 1200, 3600, math.inf)


def wrong_queue_times(said: Reported, happened: ActualEvents) -> Iterator[Case]:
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
