"""Made-up rows of the job log, from a queue that is simpler than the product's replay and shares no code with it."""

import heapq
import random
from collections import defaultdict

from msgspec import structs

from monitor.model.job_log import JobRow, JobTotals, add_up
from monitor.model.records import Sample, Usage
from monitor.model.text import DAY, HOUR
from monitor.records.archive import Archive, packed
from monitor.records.job_log import parts as job_parts

START = 20
"""Seconds that every runner takes to start: 2 for ARC, 1 for its node, 14 for its container, and 3 to connect."""

REPOSITORIES = ("acme/web", "acme/web", "acme/web", "acme/api", "acme/api", "acme/infrastructure-modules", "acme/docs")


def row(at, **fields):
    """Return a job that waited for ``START`` seconds, ran for ten minutes, and succeeded at this time."""
    at, started = int(at), int(at) - 600
    usual = {
        "pool": "linux", "cluster": "eu-west", "runner": f"runner-{at}", "server": "https://github.com",
        "repository": "acme/web", "workflow": "ci.yml", "run_id": 7, "attempt": 1, "job_id": at % 10**7, "name": "test",
        "queued_at": started - START, "runner_at": started - 18, "node_at": started - 17, "container_at": started - 3,
        "started_at": started, "ended_at": at, "conclusion": "success", "node": "node-1",
    }  # fmt: skip
    return JobRow(at, **usual | fields)


def rows_of(pool, cluster, until, *, days, limit=20, runs_a_day=12, largest_run=12, repositories=REPOSITORIES):
    """Return the jobs of a pool that never had more than ``limit`` runners, oldest first."""
    dice = random.Random(pool)  # noqa: S311 - sample data
    free_at, rows = [0] * limit, []
    arrivals = sorted(int(until - dice.uniform(4 * HOUR, days * DAY)) for _ in range(days * runs_a_day))
    for run, queued_at in enumerate(arrivals, 1):
        repository, workflow = dice.choice(repositories), dice.choice(("ci.yml", "ci.yml", "release.yml"))
        for number in range(dice.randint(1, largest_run)):
            created_at = max(queued_at + 2, heapq.heappop(free_at) + 2)
            started_at = created_at + 18
            ended_at = started_at + dice.randint(120, 1500)
            heapq.heappush(free_at, ended_at)
            luck = dice.random()
            rows.append(
                row(
                    ended_at, pool=pool, cluster=cluster, runner=f"{pool}-runner-{len(rows)}", repository=repository,
                    workflow=workflow, run_id=run, name=f"test (shard {number})", queued_at=queued_at,
                    runner_at=created_at, node_at=created_at + 1, container_at=created_at + 15, started_at=started_at,
                    at_limit=created_at > queued_at + 2, conclusion="failure" if luck < 0.07 else "success",
                    cause="drained" if luck < 0.01 else "",
                )
            )  # fmt: skip
    return sorted(rows, key=lambda one: one.at)


def without_pods(rows):
    """Return the rows as GitHub's history has them."""
    return [structs.replace(one, node="", runner_at=None, node_at=None, container_at=None) for one in rows]


async def store_rows(store, rows, until, *, since=None, rows_since=0, gaps=()):
    """Store a log that began at ``since``. Rows before ``rows_since`` remain only as daily totals."""
    rows, size = sorted(rows, key=lambda one: one.at), job_parts.PART_ROWS
    kept = [one for one in rows if one.at >= rows_since]
    parts = [kept[first : first + size] for first in range(0, len(kept) - size + 1, size)]
    unsealed = kept[len(parts) * size :]
    for number, part in enumerate(parts, 1):
        await store.archive(job_parts.sealed_key(number), packed(job_parts.SealedPart(number, part)))
    days = defaultdict(list)
    for totals in add_up(map(JobTotals.of, rows[: len(rows) - len(unsealed)])):
        days[totals.day].append(totals)
    for day, totals in days.items():
        await store.archive(job_parts.day_key(day), packed(job_parts.DayPart(day, len(parts), totals)))
    index = job_parts.OpenPart(
        since=int(rows[0].at - HOUR if since is None else since),
        until=int(until),
        rows_since=int(rows_since),
        number=len(parts) + 1,
        sealed=[job_parts.Sealed(number, part[0].at, part[-1].at) for number, part in enumerate(parts, 1)],
        gaps=list(gaps),
        rows=unsealed,
    )
    await store.archive(job_parts.OPEN, packed(index))


async def store_samples(store, rows, *, idle_share=0.25, step=HOUR):
    """Store the samples that go with the rows; idle runners add this share to the jobs' runner time."""
    steps = defaultdict(lambda: defaultdict(list))
    for one in rows:
        steps[one.at - one.at % step][one.pool].append(one)
    for at, pools in sorted(steps.items()):
        samples = {}
        for pool, own in pools.items():
            busy = sum(one.runner_seconds for one in own)
            idle, on_time = round(idle_share * busy), sum(one.wait <= 300 for one in own)
            waits = (0, on_time, 0, 0, 0, 0, 0, 0, 0, len(own) - on_time)
            samples[pool] = Sample(step, waits, on_time, usage=(Usage("eu", busy + idle, idle),))
        await Archive(store).add(at, at + 1, samples)
