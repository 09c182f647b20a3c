"""Estimate whether the result of a repeatable run comes sooner if its running jobs are interrupted now. Pure.

A re-run starts the interrupted jobs from the beginning, next to the stranded ones. If it waits, the running jobs keep
their results, but the stranded ones start only after them.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from monitor.model.github import Job
from monitor.model.runs import RunJobs

TYPICAL_JOB = 600.0
"""Seconds that a job is assumed to take if no earlier run shows it. The median of a real trace is 13 minutes."""

OVERRUN = 1.25
"""A job that has run for this many times its usual duration is no longer expected to end at any moment."""

WASTE = 0.25
"""Seconds by which the result has to come sooner for each second of a job's work that is thrown away."""


@dataclass(frozen=True, slots=True)
class _Running:
    """Seconds for which a job has run, and that it is expected to take in all."""

    elapsed: float
    total: float

    @property
    def left(self) -> float:
        return self.total - self.elapsed


def worth_interrupting(
    run: RunJobs, running: Sequence[Job], needed: Collection[Job], failed: Collection[Job], now: float
) -> bool:
    """Return whether now is a better time for the re-run than the end of any running job.

    For example, stranded tests take 10 minutes and a running build takes 20. If the build is 2 minutes in, the result
    comes in 20 minutes with an interruption, and in 28 without. If it is 15 minutes in, that is 20 against 15.

    Args:
        run: with the usual durations of its jobs.
        running: the jobs that would be interrupted; at least one.
        needed: the jobs that run again in any case.
        failed: the jobs that run again only if some job is interrupted.
        now: current time.
    """
    jobs = [_running(run, job, now) for job in running]
    longest_needed = max(_duration(run, job) for job in needed)
    longest_failed = max((_duration(run, job) for job in failed), default=0.0)

    def cost(delay: float, interrupted: Sequence[_Running]) -> float:
        """Return the seconds until the result if the re-run begins after ``delay``, plus a charge for lost work."""
        if not interrupted:
            return delay + longest_needed
        rerun = max(longest_needed, longest_failed, *(job.total for job in interrupted))
        return delay + rerun + WASTE * max(job.elapsed + delay for job in interrupted)

    later = (cost(ending.left, [job for job in jobs if job.left > ending.left]) for ending in jobs)
    return cost(0.0, jobs) < min(later)


def _running(run: RunJobs, job: Job, now: float) -> _Running:
    elapsed, usual = max(now - (job.started_at or now), 0.0), run.usual.get(job.name)
    if usual is not None and elapsed <= OVERRUN * usual:
        return _Running(elapsed, max(usual, elapsed))
    # Without better knowledge, a job that has run for long is about half done.
    return _Running(elapsed, max(2 * elapsed, TYPICAL_JOB))


def _duration(run: RunJobs, job: Job) -> float:
    """Return how long a job is expected to take if it runs again."""
    if job.conclusion == "failure" and job.started_at is not None and job.completed_at is not None:
        return min(job.completed_at - job.started_at, run.usual.get(job.name, float("inf")))
    return run.usual.get(job.name, TYPICAL_JOB)
