"""Explain a job that can't have a runner yet, or a run that has no job."""

from functools import partial

from monitor.model.fleet import Thresholds
from monitor.model.job_place import Approval, JobPlace, JobReading, JobState, Stage
from monitor.model.text import span, span_ago

LONG_QUEUE = 3600.0
"""Seconds after which waiting for other jobs is no longer a reason to expect a start soon."""

_held = partial(JobPlace, state=JobState.HELD)


def explain_hold(reading: JobReading, limits: Thresholds, now: float) -> JobPlace:
    """Return what a job or run waits for before GitHub queues it."""
    job, run = reading.job, reading.run
    since = job.created_at if job else run.changed_at
    if run.conclusion == "action_required":
        return _held(
            Stage.APPROVAL,
            "waiting for a maintainer to approve this run from a fork",
            following="GitHub will then queue the job.",
            step=(f"Ask a maintainer to review the change and approve the run: {run.url}",),
            stuck=True,
        )
    match job.status if job else run.status:
        case "waiting":
            return _approval(reading, now)
        case "pending":
            return _concurrency(reading).expected(since + LONG_QUEUE, now)
    if run.conclusion:
        return JobPlace(
            Stage.ENDED,
            f"ended without running any jobs ({run.conclusion.replace('_', ' ')})",
            step=(f"Check the run page for the cause, such as an error in the workflow file: {run.url}",),
            state=JobState.FINISHED,
        )
    late = now - since >= limits.pending_after
    return _held(
        Stage.CREATED,
        f"created {span_ago(now - since)} but not queued yet",
        following="GitHub usually queues a job within seconds.",
        step=("Check GitHub's status page: https://www.githubstatus.com",) if late else (),
    ).expected(since + limits.pending_after, now)


def _approval(reading: JobReading, now: float) -> JobPlace:
    waits, url = reading.approvals, reading.run.url
    approval = partial(
        _held,
        Stage.APPROVAL,
        facts=tuple(_approval_fact(wait, now) for wait in waits),
        following="GitHub will then queue the job.",
        stuck=True,
    )
    if not waits:
        return approval(
            "waiting for a deployment approval or another protection rule",
            step=(f"Open the run and click 'Review deployments': {url}",),
            unknown=() if reading.unknown else ("who can approve the deployment",),
        )
    deployment = f"the deployment to {', '.join(wait.environment for wait in waits)}"
    if reviewers := dict.fromkeys(reviewer for wait in waits for reviewer in wait.reviewers):
        step = f"Ask {' or '.join(reviewers)} to open the run and click 'Review deployments': {url}"
        return approval(f"{deployment} is waiting for approval", step=(step,))
    until = max((wait.until or 0.0 for wait in waits), default=0.0)
    if until > now:
        return approval(f"{deployment} is held by a wait timer for another {span(until - now)}").expected(until, now)
    return approval(
        f"{deployment} is waiting for a protection rule, such as an external check",
        step=(f"Check the run page to see which rule is pending: {url}",),
    )


def _approval_fact(wait: Approval, now: float) -> str:
    who = f"needs approval from {' or '.join(wait.reviewers)}" if wait.reviewers else "has no required reviewers"
    timer = f"; its wait timer ends in {span(wait.until - now)}" if wait.until is not None and wait.until > now else ""
    return f"environment {wait.environment} {who}{timer}"


def _concurrency(reading: JobReading) -> JobPlace:
    ahead, run = reading.ahead, reading.run
    group = f"concurrency group {reading.concurrency}" if reading.concurrency else "the same concurrency group"
    concurrency = partial(
        _held, Stage.CONCURRENCY, following="GitHub will queue the job when the concurrency group is free."
    )
    if ahead is None:
        return concurrency(
            f"waiting for another run or job in {group}",
            step=(
                "Find the run in progress, which usually belongs to the same workflow:",
                f"gh run list -R {run.gh_repository} --status in_progress",
            ),
            unknown=("which run is blocking the job",),
        )
    if ahead.run_id == run.id:
        return concurrency(f"waiting for job {ahead.job} in this run to finish (both are in {group})")
    return concurrency(
        f"waiting for run {ahead.run_id} ({ahead.name}) in {group} to finish",
        facts=(f"blocked by {ahead.url}",),
        step=(
            "Wait, or cancel the other run if it is not needed:",
            f"gh run cancel {ahead.run_id} -R {run.gh_repository}",
        ),
    )
