"""Turn the flows of consecutive cycles into samples of each pool's jobs.

Queue time runs from a job's creation, which only GitHub reports. A listener's histogram starts when the job is
assigned, so it misses the wait for a free runner. Without GitHub's times, queue time is estimated from the queue.
Jobs that are still queued count once they have missed the objective.
"""

import math
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import reduce
from typing import NamedTuple

from monitor.model.fleet import Member, Pool
from monitor.model.flow import UNKNOWN_FLOW, WAITS, Flow, JobCounts, Tally, waited
from monitor.model.github import GitHubObservation, QueuedJobs, pool_queues, scale_set_key
from monitor.model.losses import LossCounts, RunnerLoss, count_losses
from monitor.model.records import PoolJobs, Sample, Usage, add_usage, add_waits
from monitor.model.status import Status
from monitor.records.jobs import shows_queue
from monitor.records.late_job_pods import LateJobPods
from monitor.records.objective import objective_seconds
from monitor.records.pool_readings import BEHIND
from monitor.records.usage import Runners

LISTS_COUNT_FOR = 6 * 3600.0
"""Seconds after a member's last job in a sentinel repository for which only those jobs count, and no estimates."""

LONGEST_STEP = 4
"""Cycles that one sample may cover. What happened in a longer pause was not watched."""


@dataclass(frozen=True, slots=True)
class CycleSamples:
    """What happened in one cycle.

    Attributes:
        samples: by pool.
        failed: jobs that failed, by member name; without members whose jobs are not counted.
        overcounted: by pool, the seconds for which jobs turn out to have been counted as queued after their start.
    """

    seconds: int
    samples: Mapping[str, Sample]
    failed: Mapping[str, int]
    overcounted: Mapping[str, float] = field(default_factory=dict)


class _Jobs(NamedTuple):
    """The jobs of a member in one cycle; ``ended`` is None if no source counts them."""

    waits: tuple[int, ...]
    estimated: bool
    ended: JobCounts | None
    overturned: int = 0


class Sampler:
    """Remembers the counters of the previous cycle."""

    def __init__(self) -> None:
        self._at: int | None = None
        self._flows: Mapping[str, Flow] = {}
        self._github: Mapping[str, GitHubObservation] = {}
        self._listed_at: dict[str, float] = {}
        self._full_since: dict[str, float] = {}
        self._late_pods = LateJobPods()
        self._losses: dict[str, tuple[RunnerLoss, ...]] = {}

    def step(self, status: Status, records: Mapping[str, PoolJobs], runners: Mapping[str, Runners]) -> CycleSamples:
        """Return what has happened since the previous call."""
        now, longest = int(status.at), round(LONGEST_STEP * status.fleet.timing.cycle)
        seconds = 0 if self._at is None else max(0, min(now - self._at, longest))
        samples, failed = {}, {}
        whole_queues = {name for name, seen in status.snapshot.github.items() if _queue_is_whole(seen)}
        for pool in status.fleet.pools.values():
            objective = objective_seconds(status.fleet, pool)
            jobs = {member.name: self._with_late_pods(status, member, objective, seconds) for member in pool.members}
            failed.update({name: own.ended.failed for name, own in jobs.items() if own.ended is not None})
            lost = count_losses(loss for member in pool.members for loss in self._new_losses(status, member))
            record = records[pool.name]
            samples[pool.name] = _sample(status, pool, record, runners, seconds, jobs.values(), lost, whole_queues)
        overcounted = self._overcounted(status)
        self._at, self._flows, self._github = now, status.assessment.flows, status.snapshot.github
        return CycleSamples(seconds, samples, failed, overcounted)

    def _overcounted(self, status: Status) -> dict[str, float]:
        """Return by pool what the new readings of GitHub report as ``listed_after_start``."""
        seconds: dict[str, float] = {}
        for connection, seen in status.snapshot.github.items():
            earlier = self._github.get(connection)
            if not seen.listed_after_start or (earlier is not None and earlier.at == seen.at):
                continue
            for pool in (pool for pool in status.fleet.pools.values() if pool.connection == connection):
                keys = {scale_set_key(member.gate.group, member.scale_set) for member in pool.members}
                seconds[pool.name] = sum(seen.listed_after_start.get(key, 0.0) for key in keys)
        return seconds

    def _new_losses(self, status: Status, member: Member) -> Sequence[RunnerLoss]:
        """Return a member's losses that were confirmed since the previous cycle, and since this process started."""
        losses = status.assessment.flows.get(member.name, UNKNOWN_FLOW).losses
        if not losses:
            return ()
        known = {loss.runner for loss in self._losses.get(member.name, ())}
        counted = tuple(loss for loss in losses if (loss.counted_at or 0.0) >= status.snapshot.observer.started_at)
        self._losses[member.name] = counted
        return [loss for loss in counted if loss.runner not in known]

    def _with_late_pods(self, status: Status, member: Member, objective: int, seconds: int) -> _Jobs:
        """Return a member's jobs, with those that have just missed the objective while waiting for their own pod."""
        jobs = self._jobs(status, member)
        late = self._late_pods.step(status, member, _on_time(jobs.waits, objective), objective, seconds)
        if not any(late):
            return jobs
        # Estimates count no start while job pods are pending. GitHub's sample leaves out other repositories.
        missed = tuple(late.uncounted * count for count in waited(objective + 1)) if jobs.estimated else ()
        return jobs._replace(waits=add_waits(jobs.waits, missed), overturned=late.counted)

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
            # The first reading has jobs that started before it, which the previous process has counted.
            return _Jobs(seen.scale_set_waits[key] if earlier else (), estimated=False, ended=ended)
        wait = self._wait(status, member)
        # While not all runs can be read, the lists miss late starts, and the figures would look too good.
        lists_miss_late_jobs = wait is not None and (seen is None or not _queue_is_whole(seen))
        if status.at - self._listed_at.get(member.name, -math.inf) < LISTS_COUNT_FOR and not lists_miss_late_jobs:
            return _Jobs((), estimated=False, ended=ended)
        return _Jobs(_estimated(status, member, before, flow, ended, wait), estimated=True, ended=ended)

    def _wait(self, status: Status, member: Member) -> float | None:
        """Return how long the jobs that a member starts now have waited; None if it keeps up.

        If no source shows the queue of a full member, they may have waited for as long as it has been full.
        """
        before = self._flows.get(member.name, UNKNOWN_FLOW)
        if before.demand is not None and before.demand.full and not shows_queue(before):
            return status.at - self._full_since.setdefault(member.name, status.at)
        self._full_since.pop(member.name, None)
        return before.oldest if before.service in BEHIND else None


_NONE = JobCounts()


def _since(before: Tally, tally: Tally) -> JobCounts:
    """Return the jobs between two states of a tally; none if another source has taken its place."""
    if tally.total is before.total:
        return _NONE
    passed = tally.total - before.total
    return _NONE if min(passed.started, passed.succeeded, passed.failed, *passed.waits) < 0 else passed


def _estimated(
    status: Status, member: Member, before: Flow, flow: Flow, counted: JobCounts | None, wait: float | None
) -> tuple[int, ...]:
    """Return the queue times of the jobs that have started since ``before``, taking the oldest to start first."""
    behind = wait is not None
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
    seconds = max(wait or 0.0, starts.quickest if starts else 0.0)
    return tuple(started * jobs for jobs in waited(seconds))


def _sample(
    status: Status,
    pool: Pool,
    record: PoolJobs,
    runners: Mapping[str, Runners],
    seconds: int,
    jobs: Collection[_Jobs],
    lost: LossCounts,
    whole_queues: Collection[str],
) -> Sample:
    waits: tuple[int, ...] = ()
    for own in jobs:
        waits = add_waits(waits, own.waits)
    ended = [own.ended for own in jobs if own.ended is not None]
    state, clusters = status.pools.get(pool.name), status.fleet.clusters
    usage = [
        Usage(clusters[member.cluster].region, (found.up + found.held) * seconds, found.idle * seconds)
        for member in pool.members
        if (found := runners.get(member.name)) is not None and found.up + found.held
    ]
    objective, sampled = objective_seconds(status.fleet, pool), not all(own.estimated for own in jobs)
    held = any(found.held for member in pool.members if (found := runners.get(member.name)))
    overturned = sum(own.overturned for own in jobs)
    return Sample(
        seconds=seconds,
        waits=waits,
        on_time=_on_time(waits, objective) - overturned,
        estimated=sum(sum(own.waits) for own in jobs if own.estimated) if waits else 0,
        queued=record.queued,
        oldest=round(record.oldest(status.at) or 0.0),
        running=record.running,
        limit=record.limit,
        usage=add_usage(usage),
        succeeded=sum(own.succeeded for own in ended) if ended else None,
        failed=sum(own.failed for own in ended) if ended else None,
        overflow_seconds=seconds if state is not None and state.overflow else 0,
        waiting=_overdue(status, pool, record, objective, sampled=sampled),
        unseen=seconds if held or (sampled and pool.connection not in whole_queues) else 0,
        lost=lost,
        overturned=overturned,
    )


def _on_time(waits: tuple[int, ...], objective: int) -> int:
    return sum(waits[: WAITS.index(objective) + 1]) if waits else 0


def _queue_is_whole(seen: GitHubObservation) -> bool:
    """Return whether GitHub's queue was read completely. One pool's long queue can use up the requests for all."""
    if seen.queue is None:
        return False
    # Webhooks report every start, also while they don't know all queued jobs yet.
    return bool(seen.feed and seen.feed.by_scale_set) or not any(queue.partial for queue in seen.queue.values())


def _queues(status: Status, pool: Pool) -> list[QueuedJobs] | None:
    """Return the jobs that GitHub lists for a pool's scale sets; None if they were not read."""
    seen = status.snapshot.github.get(pool.connection)
    if seen is None or seen.queue is None:
        return None
    return pool_queues(pool, seen.queue.get)


def _overdue(status: Status, pool: Pool, record: PoolJobs, objective: int, *, sampled: bool) -> tuple[int, ...]:
    """Return the waits so far of the queued jobs that have missed the objective.

    If the started jobs are ``sampled`` from some repositories, no more count than GitHub shows in those.
    """
    overdue = record.older_than(objective, status.at)
    if overdue and sampled:
        queues = _queues(status, pool) or ()
        old_enough = sum(queue.between(-math.inf, status.at - objective).count for queue in queues)
        # GitHub dates a re-run from its newest attempt. But if it lists 30 jobs and only 10 of all are not overdue,
        # then 20 of the listed ones are.
        listed = max(old_enough, sum(queue.count for queue in queues) - (len(record.waiting) - len(overdue)))
        ended = sum(job.found is not None and job.found.status == "completed" for job in overdue)
        count = min(listed + ended, len(overdue))
        overdue = [overdue[number * len(overdue) // count] for number in range(count)]
    return reduce(add_waits, (waited(status.at - job.since) for job in overdue), ())
