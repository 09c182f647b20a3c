"""Decide what becomes of each lost job that the daemon follows. Pure.

A cluster shows that a runner was disturbed, but not whether its job suffered: a job can finish within the grace period
of an eviction, and containers outlive their kubelet. The job's conclusion at GitHub decides.
"""

from collections.abc import Iterable
from dataclasses import replace

from monitor.decide.reruns.lost_jobs import LostRun
from monitor.model.losses import KEPT_FOR, LossCause, LossState, LostJobs, RunnerLoss
from monitor.model.runs import RunJobs
from monitor.model.settings import RescueSettings
from monitor.model.text import HOUR
from monitor.model.verdict import Assessment

MOST_STORED = 5000
"""Most losses of all members together; the newest are kept."""

_LISTS_LAG = 300.0
"""Seconds after a loss for which GitHub's list of jobs may not show the job on its runner yet."""


def with_seen(known: LostJobs, assessment: Assessment) -> LostJobs:
    """Return the lost jobs with those that the clusters have newly shown, and without old ones."""
    now = assessment.at
    seen = {(member, loss.runner): loss for member, flow in assessment.flows.items() for loss in flow.losses}
    seen |= {(member, loss.runner): loss for member, losses in known.losses.items() for loss in losses}
    by_member: dict[str, list[RunnerLoss]] = {}
    for (member, _), loss in sorted(seen.items(), key=lambda item: (item[1].at, item[0]))[-MOST_STORED:]:
        if member in assessment.flows and now - loss.at <= KEPT_FOR:
            by_member.setdefault(member, []).append(loss)
    losses = {member: tuple(own) for member, own in by_member.items()}
    return replace(known, losses=losses, reruns=tuple(at for at in known.reruns if now - at < HOUR))


def after_reading(lost: LostRun, run: RunJobs, settings: RescueSettings, now: float) -> tuple[RunnerLoss, ...]:
    """Return the losses of a run with what GitHub shows of their jobs."""
    listed = settings.lists_workflow(run.repository, run.workflow)
    job_ids = {job.runner: job.id for job in run.jobs}
    named = (replace(loss, job_id=job_ids.get(loss.runner, loss.job_id)) for loss in lost.losses)
    return tuple(_checked(loss, run, now, listed=listed and loss.runner in lost.listed) for loss in named)


def _checked(loss: RunnerLoss, run: RunJobs, now: float, *, listed: bool) -> RunnerLoss:
    job = next((job for job in run.jobs if job.runner == loss.runner), None)
    counted_at = loss.counted_at or now
    # Either the list lags, or a user has re-run the job.
    if job is None:
        return loss if now - loss.at < _LISTS_LAG else replace(loss, state=LossState.LEFT, counted_at=counted_at)
    if job.conclusion == "success":
        return replace(loss, state=LossState.WITHDRAWN)
    if job.status == "completed":
        return replace(loss, state=LossState.AWAITS_RERUN if listed else LossState.LEFT, counted_at=counted_at)
    state = LossState.AWAITS_RERUN if listed else LossState.SEEN
    # On a silent node the job may still succeed. After a clean exit it may have succeeded, and GitHub's list lags.
    if loss.cause is LossCause.NODE_GONE or loss.clean_exit:
        return replace(loss, state=state)
    return replace(loss, state=state, counted_at=counted_at)


def counted(losses: Iterable[RunnerLoss], now: float) -> list[RunnerLoss]:
    """Return losses that count on the cluster's word alone, because GitHub can't be asked now."""
    return [replace(loss, counted_at=loss.counted_at or now) for loss in losses]


def after_failed_reading(losses: Iterable[RunnerLoss], now: float) -> list[RunnerLoss]:
    """Return the losses that count although their run could not be read. The others wait for the next reading."""
    return counted((loss for loss in losses if not loss.clean_exit), now)


def left(losses: Iterable[RunnerLoss], why: str, now: float) -> list[RunnerLoss]:
    """Return losses whose jobs are not re-run."""
    return [replace(loss, state=LossState.LEFT, left_because=why) for loss in counted(losses, now)]


def rerun(losses: Iterable[RunnerLoss]) -> list[RunnerLoss]:
    """Return losses whose re-run has begun."""
    return [replace(loss, state=LossState.RERUN) for loss in losses]
