"""Turn the flows of consecutive cycles into samples of each pool's jobs.

Queue time runs from a job's creation, which only GitHub reports. A listener's histogram starts when the job is
assigned, so it misses the wait for a free runner. Without GitHub's times, queue time is estimated from the queue.
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass

from monitor.model.fleet import Member, Pool
from monitor.model.flow import UNKNOWN_FLOW, WAITS, Flow, JobCounts, Tally, waited
from monitor.model.records import PoolLoad, Sample, Usage, add_usage, add_waits
from monitor.model.status import Status
from monitor.report.records.load import BEHIND, Runners
from monitor.report.records.objective import objective_seconds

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


class Sampler:
    """Remembers the flows of the previous cycle."""

    def __init__(self) -> None:
        self._at: int | None = None
        self._flows: Mapping[str, Flow] = {}

    def step(self, status: Status, loads: Mapping[str, PoolLoad], runners: Mapping[str, Runners]) -> Step:
        """Return what has happened since the previous call."""
        now, flows = int(status.at), status.assessment.flows
        longest = round(LONGEST_STEP * status.fleet.timing.cycle)
        seconds = 0 if self._at is None else max(0, min(now - self._at, longest))
        sources = Sources(status)
        samples, failed = {}, {}
        for pool in status.fleet.pools.values():
            jobs: tuple[int, ...] = ()
            ended: JobCounts | None = None
            estimated = 0
            for member in pool.members:
                flow = flows.get(member.name, UNKNOWN_FLOW)
                before = self._flows.get(member.name, flow)
                counted = _since(before.jobs, flow.jobs)
                if flow.jobs.read is not None:
                    ended, failed[member.name] = counted + (ended or _NONE), counted.failed
                waits = sources.reported(member, before, flow)
                if waits is None:
                    waits = _estimated(status, member, before, flow, counted)
                    estimated += sum(waits)
                jobs = add_waits(jobs, waits)
            samples[pool.name] = _sample(status, pool, loads[pool.name], runners, seconds, jobs, estimated, ended)
        self._at, self._flows = now, flows
        return Step(seconds, samples, failed)


_NONE = JobCounts()


def _since(before: Tally, tally: Tally) -> JobCounts:
    """Return the jobs between two states of a tally; none if another source has taken its place."""
    if tally.total is before.total:
        return _NONE
    passed = tally.total - before.total
    return _NONE if min(passed.started, passed.succeeded, passed.failed, *passed.waits) < 0 else passed


class Sources:
    """Knows for which members GitHub reports queue times."""

    def __init__(self, status: Status) -> None:
        self._status = status
        self._in_group = Counter(map(_group, status.fleet.members))

    def reported(self, member: Member, before: Flow, flow: Flow) -> tuple[int, ...] | None:
        """Return GitHub's queue times of the jobs that have started since ``before``; None if it reports none."""
        group = _group(member)
        if self._in_group[group] > 1 or group in self._status.assessment.strangers:
            return None
        seen = self._status.snapshot.github.get(member.gate.connection)
        if seen is not None and seen.feed is not None and member.gate.group in seen.feed.ended:
            return _since(before.jobs, flow.jobs).waits
        return _since(before.listed, flow.listed).waits if flow.listed.total.waits else None


def _group(member: Member) -> tuple[str, str]:
    return member.gate.connection, member.gate.group.casefold()


def _estimated(status: Status, member: Member, before: Flow, flow: Flow, counted: JobCounts) -> tuple[int, ...]:
    """Return the queue times of the jobs that have started since ``before``, taking the oldest to start first."""
    behind = before.service in BEHIND and before.oldest is not None
    if flow.jobs.read is not None:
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
    waits: tuple[int, ...],
    estimated: int,
    ended: JobCounts | None,
) -> Sample:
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
        estimated=estimated,
        queued=load.queued,
        oldest=round(load.oldest or 0.0),
        running=load.running,
        limit=load.limit,
        usage=add_usage(usage),
        succeeded=ended.succeeded if ended else None,
        failed=ended.failed if ended else None,
        overflow_seconds=seconds if state is not None and state.overflow else 0,
    )
