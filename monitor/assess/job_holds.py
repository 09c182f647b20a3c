"""Explain a job that can't have a runner yet, or a run that has no job."""

from functools import partial

from monitor.model.fleet import Thresholds
from monitor.model.job_place import Approval, JobPlace, JobReading, JobState, Stage
from monitor.model.text import span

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
            "it comes from a fork, and a maintainer of the repository has to approve it",
            following="GitHub queues it after that.",
            step=(f"Ask a maintainer to read the change, then to approve it on the run's page: {run.url}",),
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
            f"it has ended without any job ({run.conclusion.replace('_', ' ')})",
            step=(f"See the reason on the run's page, such as a mistake in the workflow file: {run.url}",),
            state=JobState.FINISHED,
        )
    late = now - since >= limits.pending_after
    return _held(
        Stage.CREATED,
        f"GitHub created it {span(now - since)} ago and has not queued it yet",
        following="GitHub usually queues a job within seconds.",
        step=("See whether GitHub has a problem: https://www.githubstatus.com",) if late else (),
    ).expected(since + limits.pending_after, now)


def _approval(reading: JobReading, now: float) -> JobPlace:
    waits, url = reading.approvals, reading.run.url
    approval = partial(
        _held,
        Stage.APPROVAL,
        facts=tuple(_approval_fact(wait, now) for wait in waits),
        following="GitHub queues it after that.",
        stuck=True,
    )
    if not waits:
        return approval(
            "it waits for the approval of its deployment, or for another protection rule",
            step=(f"Open the run and choose 'Review deployments': {url}",),
            unknown=() if reading.unknown else ("who may approve it",),
        )
    deployment = f"its deployment to {', '.join(wait.environment for wait in waits)}"
    if reviewers := dict.fromkeys(reviewer for wait in waits for reviewer in wait.reviewers):
        step = f"Ask {' or '.join(reviewers)} to open the run and choose 'Review deployments': {url}"
        return approval(f"{deployment} has to be approved", step=(step,))
    until = max((wait.until or 0.0 for wait in waits), default=0.0)
    if until > now:
        return approval(f"{deployment} waits for the environment's timer, for {span(until - now)} more").expected(
            until, now
        )
    return approval(
        f"{deployment} waits for a protection rule, such as a check by another service",
        step=(f"See which rule it is on the run's page: {url}",),
    )


def _approval_fact(wait: Approval, now: float) -> str:
    who = f"may be approved by {' or '.join(wait.reviewers)}" if wait.reviewers else "has no reviewers"
    timer = f"; its timer ends in {span(wait.until - now)}" if wait.until is not None and wait.until > now else ""
    return f"environment {wait.environment} {who}{timer}"


def _concurrency(reading: JobReading) -> JobPlace:
    ahead, run = reading.ahead, reading.run
    group = f"concurrency group {reading.concurrency}".strip()
    concurrency = partial(_held, Stage.CONCURRENCY, following="GitHub queues it when that one ends.")
    if ahead is None:
        return concurrency(
            f"another run or job of its {group} has to end first",
            step=(
                "Find the one that runs; its workflow is usually the same:",
                f"gh run list -R {run.gh_repository} --status in_progress",
            ),
            unknown=("which one it waits for",),
        )
    if ahead.run_id == run.id:
        return concurrency(f"job {ahead.job} of the same run has to end first, as both are in {group}")
    return concurrency(
        f"run {ahead.run_id} ({ahead.name}) of its {group} has to end first",
        facts=(f"it waits for {ahead.url}",),
        step=(
            "Wait, or cancel the other run if it is not needed:",
            f"gh run cancel {ahead.run_id} -R {run.gh_repository}",
        ),
    )
