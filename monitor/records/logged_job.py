"""Read what a store has about one job, for ``explain``."""

import math

import structlog

from monitor.explain.finished_job import LoggedJob
from monitor.model.errors import MonitorError
from monitor.model.github import Job
from monitor.model.job_log import JobFilter, JobRow
from monitor.model.ports import Store
from monitor.model.rescue import RescueStage, is_rescue, runs_of
from monitor.model.text import HOUR
from monitor.records.job_log import JobLog

log = structlog.get_logger(__name__)


async def logged_job(store: Store, job: Job | None) -> LoggedJob | None:
    """Return a job's row and the state of its re-run; None if it has no row, or the store can't be read."""
    if job is None or not job.runner:
        return None
    # A very short job has a row without a repository or a run, so only its runner's name identifies it.
    since, until = (job.started_at or job.created_at) - HOUR, (job.completed_at or math.inf) + HOUR
    try:
        async for batch in JobLog(store).batches(JobFilter(since, until)):
            for row in batch:
                if row.runner == job.runner:
                    return LoggedJob(row, await _rerun(store, row) if row.cause else "")
    except MonitorError as error:
        log.warning("failed to read the job log", reason=str(error))
    return None


async def _rerun(store: Store, lost: JobRow) -> str:
    """Return what has become of the re-run of a lost job; empty if there is none."""
    same_run = await JobLog(store).rows(JobFilter(lost.at, math.inf, repository=lost.repository, run_id=lost.run_id))
    if lost.run_id and any(row.name == lost.name and 0 < lost.attempt < row.attempt for row in same_run):
        return "The job has been re-run since."
    for request in filter(is_rescue, await store.open_requests()):
        for run in runs_of(request):
            if run.key == (lost.repository, lost.run_id) and run.stage is not RescueStage.LEFT:
                return "arc-monitor is re-running the job."
    return ""
