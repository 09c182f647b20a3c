"""The unfinished jobs that are stored by name: found stranded or lost after a switch, or owed a re-run."""

import math
from collections.abc import Iterable, Iterator

from monitor.model.job_place import JobState
from monitor.model.records import UnfinishedJob
from monitor.model.rescue import RescuedRun
from monitor.model.switch import StrandedJob
from monitor.records.queue.readings import PoolReadings, queued_since

ENDED_KEPT_FOR = 3600.0
"""Seconds after it was queued for which an ended job stays in the record although no command would re-run it.

A user may have cancelled it on purpose, and nothing else would ever resolve it.
"""


def named_jobs(readings: PoolReadings) -> list[UnfinishedJob]:
    """Return the unfinished jobs that were found. One that was re-run and is stranded again keeps its time."""
    found, first, now = readings.found(), _first_attempts(readings), readings.assessment.at
    jobs = [
        UnfinishedJob(job.member, state, first[job.run_id, job.name], job)
        for job in found
        if (state := _state_of(job, now))
    ]
    # Of the jobs beyond the stored ones only the number is known. They are newer, and may be in any of the pools.
    fullest = max(readings.searches(), key=lambda left: left.unlisted, default=None)
    newest = fullest.standing[-1] if fullest and fullest.unlisted and fullest.standing else None
    if fullest and newest and any(newest.member == member.name for member in readings.pool.members):
        jobs += [UnfinishedJob(newest.member, JobState.STRANDED, fullest.at, newest)] * fullest.unlisted
    return jobs


def without_started(readings: PoolReadings, named: list[UnfinishedJob]) -> list[UnfinishedJob]:
    """Return the jobs with a name, without the oldest of a member that has started some since the last search."""
    searched_at = max((left.at for left in readings.searches()), default=math.inf)
    waiting = sorted(named, key=queued_since)
    for member in readings.pool.members:
        flow = readings.flow(member)
        if flow.demand is not None and not flow.demand.full and (flow.started_at or 0.0) > searched_at:
            own = [job for job in waiting if job.member == member.name]
            for job in own[: max(0, len(own) - flow.demand.waiting)]:
                waiting.remove(job)
    return waiting


def being_rerun(
    readings: PoolReadings, runs: Iterable[RescuedRun], named: Iterable[UnfinishedJob]
) -> Iterator[UnfinishedJob]:
    """Yield the jobs that were cancelled on a member, and whose new attempt has not started anywhere."""
    first = _first_attempts(readings)
    listed = {(job.found.run_id, job.found.name) for job in named if job.found}
    for run in runs:
        for name in (name for name in run.owed if (run.id, name) not in listed and name not in run.repeated):
            yield UnfinishedJob(min(run.members), JobState.QUEUED, first.get((run.id, name), run.since))


def _first_attempts(readings: PoolReadings) -> dict[tuple[int, str], float]:
    """Return when each job that a search has found was first queued, by run and name."""
    newest_first = sorted(readings.found(), key=lambda job: -job.since)
    return {(job.run_id, job.name): job.since for job in newest_first}


def _state_of(job: StrandedJob, now: float) -> JobState | None:
    """Return the state of a job that a search has found; None if it has left the queue or is no longer needed."""
    unresolvable = job.status == "completed" and job.has_obstacle_in_run and not job.automatic
    if job.superseded or (unresolvable and now - job.since > ENDED_KEPT_FOR):
        return None
    if job.freed_at is not None:
        return JobState.QUEUED if job.may_start else None
    return JobState.LOST if job.lost else JobState.STRANDED
