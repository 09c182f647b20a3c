"""Turn the flows of consecutive cycles into samples of each pool's jobs.

Queue time runs from a job's creation, which only GitHub reports. A listener's histogram starts when the job is
assigned, so it misses the wait for a free runner. Without GitHub's times, queue time is estimated from the queue.
"""

import math
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import NamedTuple

from monitor.model.fleet import Member, Pool
from monitor.model.flow import UNKNOWN_FLOW, WAITS, Flow, JobCounts, Tally, waited
from monitor.model.github import GitHubObservation, scale_set_key
from monitor.model.records import PoolLoad, Sample, Usage, add_usage, add_waits
from monitor.model.status import Status
from monitor.report.records.load import BEHIND, Runners
from monitor.report.records.objective import objective_seconds

LISTS_COUNT_FOR = 6 * 3600.0
"""Seconds after a member's last job in a sentinel repository for which only those jobs count, and no estimates."""

LONGEST_STEP = 4
"""Cycles that one sample may cover. What happened in a longer pause was not watched."""


@dataclass(frozen=True, slots=True)
class Step:
    """What happened in one cycle.

    Attributes:
        samples: by pool.
        failed: jobs that failed, by member name; without members whose jobs are not counted.
    """

    seconds: int
    samples: Mapping[str, Sample]
    failed: Mapping[str, int]


class _Jobs(NamedTuple):
    """The jobs of a member in one cycle; ``ended`` is None if no source counts them."""

    waits: tuple[int, ...]
    estimated: bool
    ended: JobCounts | None


class Sampler:
    """Remembers the counters of the previous cycle."""

    def __init__(self) -> None:
        self._at: int | None = None
        self._flows: Mapping[str, Flow] = {}
        self._github: Mapping[str, GitHubObservation] = {}
        self._listed_at: dict[str, float] = {}

    def step(self, status: Status, loads: Mapping[str, PoolLoad], runners: Mapping[str, Runners]) -> Step:
        """Return what has happened since the previous call."""
        now, longest = int(status.at), round(LONGEST_STEP * status.fleet.timing.cycle)
        seconds = 0 if self._at is None else max(0, min(now - self._at, longest))
        samples, failed = {}, {}
        for pool in status.fleet.pools.values():
            jobs = {member.name: self._jobs(status, member) for member in pool.members}
            failed.update({name: own.ended.failed for name, own in jobs.items() if own.ended is not None})
            samples[pool.name] = _sample(status, pool, loads[pool.name], runners, seconds, jobs.values())
        self._at, self._flows, self._github = now, status.assessment.flows, status.snapshot.github
        return Step(seconds, samples, failed)

    def _jobs(self, status: Status, member: Member) -> _Jobs:
        """Return a member's jobs from the best source: webhooks, GitHub's lists of jobs, or the member's flow."""
        key = scale_set_key(member.gate.group, member.scale_set)
        seen, earlier = (found.get(member.gate.connection) for found in (status.snapshot.github, self._github))
        if seen is not None and seen.feed is not None and key in seen.feed.by_scale_set:
            known = earlier.feed.by_scale_set.get(key, _NONE) if earlier and earlier.feed else _NONE
            counted = seen.feed.by_scale_set[key].since(known)
            return _Jobs(counted.waits, estimated=False, ended=counted)
        flow = status.assessment.flows.get(member.name, UNKNOWN_FLOW)
        before = self._flows.get(member.name, flow)
        ended = None if flow.jobs.read is None else _since(before.jobs, flow.jobs)
        if seen is not None and key in seen.scale_set_waits and (earlier is None or earlier.at != seen.at):
            self._listed_at[member.name] = status.at
            return _Jobs(seen.scale_set_waits[key], estimated=False, ended=ended)
        if status.at - self._listed_at.get(member.name, -math.inf) < LISTS_COUNT_FOR:
            return _Jobs((), estimated=False, ended=ended)
        return _Jobs(_estimated(status, member, before, flow, ended), estimated=True, ended=ended)


_NONE = JobCounts()


def _since(before: Tally, tally: Tally) -> JobCounts:
    """Return the jobs between two states of a tally; none if another source has taken its place."""
    if tally.total is before.total:
        return _NONE
    passed = tally.total - before.total
    return _NONE if min(passed.started, passed.succeeded, passed.failed, *passed.waits) < 0 else passed


def _estimated(status: Status, member: Member, before: Flow, flow: Flow, counted: JobCounts | None) -> tuple[int, ...]:
    """Return the queue times of the jobs that have started since ``before``, taking the oldest to start first."""
    behind = before.service in BEHIND and before.oldest is not None
    if counted is not None:
        if counted.waits and not behind:
            return counted.waits
        started = counted.started
    elif before.started_at is None or flow.started_at == before.started_at:
        started = 0
    else:
        started = max(1, (before.waiting or 0) - (flow.waiting or 0) if behind else 0)
    if not started:
        return ()
    starts = status.assessment.starts.get(member.name)
    seconds = max((before.oldest or 0.0) if behind else 0.0, starts.quickest if starts else 0.0)
    return tuple(started * jobs for jobs in waited(seconds))


def _sample(
    status: Status,
    pool: Pool,
    load: PoolLoad,
    runners: Mapping[str, Runners],
    seconds: int,
    jobs: Collection[_Jobs],
) -> Sample:
    waits: tuple[int, ...] = ()
    for own in jobs:
        waits = add_waits(waits, own.waits)
    ended = [own.ended for own in jobs if own.ended is not None]
    state, clusters = status.pools.get(pool.name), status.fleet.clusters
    usage = [
        Usage(clusters[member.cluster].region, found.up * seconds, found.idle * seconds)
        for member in pool.members
        if (found := runners.get(member.name)) is not None and found.up
    ]
    return Sample(
        seconds=seconds,
        waits=waits,
        on_time=sum(waits[: WAITS.index(objective_seconds(status.fleet, pool)) + 1]) if waits else 0,
        estimated=sum(sum(own.waits) for own in jobs if own.estimated) if waits else 0,
        queued=load.queued,
        oldest=round(load.oldest or 0.0),
        running=load.running,
        limit=load.limit,
        usage=add_usage(usage),
        succeeded=sum(own.succeeded for own in ended) if ended else None,
        failed=sum(own.failed for own in ended) if ended else None,
        overflow_seconds=seconds if state is not None and state.overflow else 0,
    )
