"""Decide the next step in the rescue of one run, from its stored progress and a new reading of the run.

Once a request may have reached GitHub, the daemon must re-run the run. The conditions for starting a rescue then only
keep the daemon from cancelling it again.
"""

from dataclasses import replace
from enum import Enum, auto

from monitor.decide.reruns.rules import JOB_STARTED, active_job, held_job
from monitor.model.errors import MonitorError, Transient, Unauthorised
from monitor.model.github import Job
from monitor.model.rescue import RescuedRun, RescueStage
from monitor.model.runs import RunJobs, never_ran
from monitor.model.signal import not_before
from monitor.model.text import full_stop

FIRST_WAIT = 90.0
"""Seconds before a request is repeated. GitHub may still carry out one that got no response."""

LONGEST_WAIT = 300.0

FORCE_AFTER = 15.0
"""Seconds after an ordinary cancellation at which a run that goes on is force-cancelled."""

CANCELLED_WITHIN = 360.0
"""Seconds in which a cancellation takes effect. GitHub gives a job's runner five minutes to stop."""

_SEEN_WITHIN = 10.0
"""Seconds in which a run usually shows that GitHub has cancelled it despite an error."""

_ONLY_THIS_RUN = ("already running", "cannot be retried")
"""GitHub's words in a 403 that is about the state of a run, and not about permissions."""


class Write(Enum):
    """A request that changes a run."""

    CANCEL = auto()
    RERUN = auto()


def next_step(run: RescuedRun, found: RunJobs, objection: str, now: float) -> RescuedRun | Write:
    """Return the request that is due, or else the run's progress.

    Args:
        run: its progress so far.
        found: the run as it was just read.
        objection: why it must not be cancelled now; empty if it may.
        now: current time.
    """
    if not run.sent:
        if why := objection or _changed(run, found):
            return not_cancelled(run, why)
        return _after_end(run, found, now) if found.conclusion else Write.CANCEL
    if _ran_again(run, found):
        return _in_new_attempt(run, found)
    if found.conclusion:
        return _after_end(run, found, now)
    if now < run.retry_at or run.stage is RescueStage.RERUNNING:
        return run
    # A cancellation that is still to come would interrupt other jobs of a repeatable run, so that is followed further.
    if _has_started(run, found) and not run.repeatable:
        return run.closed("Not re-run because its job started before the cancellation took effect.")
    return run if objection or _changed(run, found) else Write.CANCEL


def after_giving_up(run: RescuedRun, found: RunJobs) -> RescuedRun:
    """Return a run that was given up; it is no longer once someone has re-run it, or it has ended by itself."""
    if found.attempt > max(run.attempt, 1):
        again = _in_new_attempt(replace(run, error=""), found)
        if again.over:
            return replace(again, given_up=False)
    elif found.conclusion and not found.cut_short and _has_started(run, found):
        return replace(run, given_up=False).closed(f"It finished on its own ({found.conclusion}).")
    # Its command must not begin with a cancellation that GitHub would refuse.
    return replace(run, ended=bool(found.conclusion))


def not_cancelled(run: RescuedRun, why: str) -> RescuedRun:
    """Return a run that is left as it was found."""
    return run.closed(f"Not {'re-run' if run.lost else 'cancelled'} because {why}.")


def before_write(run: RescuedRun, write: Write, found: RunJobs, now: float) -> RescuedRun:
    """Return the progress to store before a request is sent."""
    stage = RescueStage.CANCELLING if write is Write.CANCEL else RescueStage.RERUNNING
    writes = 1 + (0 if stage is RescueStage.RERUNNING and run.stage is not stage else run.writes)
    return replace(
        _with_side_effects(run, write, found),
        stage=stage,
        attempt=found.attempt,
        sent=True,
        accepted=False,
        since=run.since or now,
        writes=writes,
        retry_at=now + _wait_after(writes),
    )


def _wait_after(writes: int) -> float:
    return min(FIRST_WAIT * writes, LONGEST_WAIT)


def awaits_rerun(run: RescuedRun, now: float) -> bool:
    """Return whether a run was cancelled, and has yet to show whether its repository allows re-runs."""
    if run.over or run.queued or run.unretriable or not (run.sent and run.needs_both_writes):
        return False
    if run.stage is RescueStage.RERUNNING:
        return True
    # Some runs can't be cancelled at all. They must not hold up the others for good.
    since_write = now - (run.retry_at - _wait_after(run.writes))
    if not run.accepted:
        return since_write < _SEEN_WITHIN
    return since_write <= FIRST_WAIT or now - run.since < CANCELLED_WITHIN


def forbids_reruns(error: MonitorError) -> bool:
    """Return whether a re-run was refused for lack of permission."""
    return isinstance(error, Unauthorised) and error.status == 403 and not _about_one_run(error)


def _about_one_run(error: MonitorError) -> bool:
    return any(words in str(error) for words in _ONLY_THIS_RUN)


def _with_side_effects(run: RescuedRun, write: Write, found: RunJobs) -> RescuedRun:
    """Return the run with the names of the started jobs that a request interrupts or repeats."""
    if run.singly:
        return replace(run, interrupted=(), repeated=run.tried if run.lost else ())
    if write is Write.CANCEL:
        running = (job.name for job in found.jobs if job.status == "in_progress" and job.name not in run.repeated)
        return replace(run, interrupted=tuple(running))
    # Jobs may have ended or started between the request to cancel and its effect.
    again = [job for job in found.failed_besides(()) if job.started_at is not None]
    cut_off = (job for job in again if run.repeatable and run.since and _cancelled_since(job, run.since))
    interrupted = tuple(job.name for job in cut_off if job.name not in run.repeated)
    repeated = tuple(job.name for job in again if job.name not in interrupted)
    return replace(run, interrupted=interrupted, repeated=repeated)


def _cancelled_since(job: Job, since: float) -> bool:
    return job.conclusion == "cancelled" and not_before(job.completed_at or since, since)


def after_write(run: RescuedRun, error: MonitorError | None, now: float) -> RescuedRun:
    """Return the progress after GitHub's response, or the lack of one."""
    if error is None:
        cancelling = run.stage is RescueStage.CANCELLING
        return replace(run, stage=RescueStage.CANCELLED if cancelling else run.stage, accepted=True)
    if isinstance(error, Transient):
        retry_at = run.retry_at if error.retry_after is None else now + error.retry_after
        return replace(run, error=full_stop(error), retry_at=retry_at)
    if run.writes == 1 and (run.stage is RescueStage.CANCELLING or run.ended):
        return replace(run, sent=False).left(full_stop(error))  # refused, so the run is unchanged
    return replace(run, error=full_stop(error), unretriable=_about_one_run(error))


def job_to_rerun(run: RescuedRun, found: RunJobs) -> Job:
    """Return the job for a re-run of a single one."""
    return next(job for job in _stranded(run, found) if job.name in run.tried or not run.jobs)


def _stranded(run: RescuedRun, found: RunJobs) -> list[Job]:
    """Return the stranded jobs of a run. The oldest version did not store their names."""
    return [job for job in found.jobs if (job.name in run.jobs if run.jobs else job.started_at is None)]


def _has_started(run: RescuedRun, found: RunJobs) -> bool:
    """Return whether a job that was waiting for a runner has got one."""
    return any(job.started_at is not None and job.name not in run.repeated for job in _stranded(run, found))


def _changed(run: RescuedRun, found: RunJobs) -> str:
    """Return how a run has changed since its jobs were found to be stranded; empty if it has not."""
    if run.attempt and found.attempt != run.attempt:
        return "it has already been re-run"
    if found.conclusion and not run.ended:
        return "it had already finished"
    if run.lost:
        return "" if found.conclusion else "it has already been re-run"
    stranded = _stranded(run, found)
    if _has_started(run, found) or (not run.repeatable and found.other_job_failed(stranded) != run.singly):
        return JOB_STARTED
    if run.repeatable:
        survived = stranded and all(job.conclusion == "success" for job in stranded)
        return "its jobs have succeeded after all" if survived else held_job(found, repeatable=True)
    return active_job(found, stranded) or held_job(found)


def _ran_again(run: RescuedRun, found: RunJobs) -> bool:
    """Return whether a run has a new attempt, by our request or a user's."""
    if run.attempt:
        return found.attempt > run.attempt
    return run.stage is RescueStage.RERUNNING and found.conclusion != "cancelled"


def _after_end(run: RescuedRun, found: RunJobs, now: float) -> RescuedRun | Write:
    """Return the next step for a run that has ended and has no new attempt."""
    if run.superseded:
        return run.closed("Cancelled so that the newer run can start.", RescueStage.RESCUED)
    # The list of jobs may lag behind the run, and hide that a job has started.
    lags = any(job.status != "completed" for job in found.jobs)
    if now < run.retry_at and (lags or run.stage is RescueStage.RERUNNING):
        return run
    if run.lost:
        return Write.RERUN
    stranded = _stranded(run, found)
    started = _has_started(run, found)
    if found.conclusion == "success" or (started and not found.cut_short):
        return run.closed(f"Not re-run because it finished on its own ({found.conclusion}).")
    if run.repeatable:
        return Write.RERUN
    if started or not stranded or (run.since and any((job.started_at or 0.0) >= run.since for job in found.jobs)):
        why = "Not re-run because a job started during the cancellation. Check what that job has done."
        return replace(run, ended=True).left(why).abandoned()
    return Write.RERUN


def _in_new_attempt(run: RescuedRun, found: RunJobs) -> RescuedRun:
    """Return the progress of a run with a new attempt. Until a job starts, the re-run is still pending."""
    jobs = [job for job in found.jobs if job.name in run.jobs or job.created_at >= run.since]
    if run.lost:  # the list of jobs may lag, and still show the attempt that had started
        jobs = [job for job in jobs if job.completed_at is None or job.completed_at > run.since]
    if run.repeatable:  # likewise
        jobs = [job for job in jobs if job.started_at is None or job.started_at > run.since]
    if found.conclusion == "success" or any(job.started_at is not None for job in jobs):
        return run.closed("Re-run started.", RescueStage.RESCUED)
    if any(job.status == "waiting" for job in jobs):
        return run.closed("The re-run is waiting for an approval.", RescueStage.RESCUED)
    if found.conclusion and jobs and all(job.status == "completed" for job in jobs) and any(map(never_ran, jobs)):
        return replace(run, accepted=True).closed(f"The re-run ended before a job started ({found.conclusion}).")
    return replace(run, stage=RescueStage.RERUNNING, accepted=True)
