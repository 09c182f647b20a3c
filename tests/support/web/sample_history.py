"""A month of made-up history for any status: daily load, overflows at the peaks, and past incidents."""

import asyncio
import math
import random
from bisect import bisect_left
from collections.abc import Coroutine, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any

from monitor.model.flow import WAITS
from monitor.model.records import SLOT, Cause, Impact, IncidentState, JobIncident, Mark, Sample, Trend
from monitor.model.status import Status
from monitor.model.text import DAY, HOUR
from monitor.records.archive import Archive
from monitor.store.sqlite import SqliteStore

LIMIT = 20
OUTAGES = ((7 * HOUR, 1620), (3 * DAY + 2 * HOUR, 540), (17 * DAY, 2900))
"""How long ago each outage of the first charted pool began, and how long it lasted."""


def with_past(status: Status, pool: str) -> Status:
    """Return the status with a trend for every pool, and the resolved incidents of ``pool``."""
    hour = int(status.at) // HOUR * HOUR
    trends = {}
    for name in status.fleet.pools:
        dice = random.Random(name)  # noqa: S311 - sample data
        hourly = {at: dice.choice((10, 20, 20, 20, 40) * 14 + (600,)) for at in range(hour - 23 * HOUR, hour + 1, HOUR)}
        late = 400 if name == pool else dice.randrange(5, 150)
        trends[name] = Trend(
            hour,
            _sample(dice, hour, 0, counted=False),
            hourly=hourly,
            daily={hour // DAY * DAY: Sample(DAY, (5000,), 5000 - late)},
        )
    cluster = status.fleet.pools[pool].members[0].cluster
    cause = Cause("RunnersPending", "Runners aren't starting", "20 runner pods were Pending: Insufficient cpu.")
    resolved = [
        JobIncident(
            f"i-{int(status.at - ago)}-0a1b",
            IncidentState.RESOLVED,
            status.at - ago,
            status.at - ago + lasted,
            status.at - ago + lasted,
            (pool,),
            (),
            (cluster,),
            cause,
            Impact(lasted // 40, lasted, lasted * 14),
        )
        for ago, lasted in reversed(OUTAGES)
    ]
    records = replace(status.records, trends=trends, incidents=(*resolved, *status.records.incidents))
    return replace(status, records=records)


def aside(coroutine: Coroutine[Any, Any, Any]) -> Any:
    """Run a coroutine in a thread of its own, since the browser has an event loop in this one."""
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(asyncio.run, coroutine).result()


def fill(store: SqliteStore, status: Status, pools: Sequence[str]) -> None:
    """Store a month of samples. Only the first pool has failovers and counts failed jobs."""
    aside(_fill(Archive(store), status, pools))


async def _fill(archive: Archive, status: Status, pools: Sequence[str]) -> None:
    dice = random.Random(0)  # noqa: S311 - sample data
    now = int(status.at) // HOUR * HOUR
    source, target = (member.cluster for member in status.fleet.pools[pools[0]].members[:2])
    # Only the last day is shown in slots, and only the last week in hours.
    starts = [
        *range(now - 30 * DAY, now - 7 * DAY, 3 * HOUR),
        *range(now - 7 * DAY, now - DAY, HOUR),
        *range(now - DAY, int(status.at) - SLOT, SLOT),
    ]
    for at, end in zip(starts, [*starts[1:], starts[-1] + SLOT], strict=True):
        outages = [(status.at - ago, lasted) for ago, lasted in OUTAGES]
        stuck = max(
            (min(end - began, lasted) for began, lasted in outages if began < end and at < began + lasted), default=0
        )
        marks = [
            Mark(f"s-{began:.0f}", "failover", began + 120, (pools[0],), (source,), (target,))
            for began, _ in outages
            if at <= began < end
        ]
        samples = {pool: _sample(dice, at, int(stuck), counted=pool == pools[0]) for pool in pools}
        await archive.add(at, at + SLOT, samples, marks)


def _sample(dice: random.Random, at: int, stuck: int, *, counted: bool) -> Sample:
    usual = 12.5 - 8 * math.cos(at % DAY / DAY * math.tau)
    load = max(1, round(usual + dice.gauss(0, 1)))
    waits = [stuck or dice.lognormvariate(1.6 + load / 16, 0.35) for _ in range(2 * load)]
    buckets = [bisect_left(WAITS, wait) for wait in waits]
    return Sample(
        seconds=SLOT,
        waits=tuple(map(buckets.count, range(len(WAITS)))),
        on_time=sum(wait <= 300 for wait in waits),
        queued=min(30, stuck // 45) if stuck else max(0, load - 16),
        running=0 if stuck else load if usual >= LIMIT else min(load, LIMIT),
        limit=LIMIT * 2 if usual >= LIMIT else LIMIT,
        succeeded=len(waits) if counted else None,
        failed=int(dice.expovariate(2.0)) + (6 if stuck else 0) if counted else None,
        overflow_seconds=SLOT if usual >= LIMIT else 0,
    )
