"""Add what the job log knows to the answer for a job whose runner has ended.

The clusters forget a runner within seconds, so only the log can still say where the wait went and what took the runner.
"""

from dataclasses import dataclass, replace
from typing import Final

from msgspec import structs

from monitor.model.github import Job
from monitor.model.job_log import JOB_POD_NEVER_STARTED, JobRow
from monitor.model.job_place import JobPlace, JobReading, JobState, Stage
from monitor.model.losses import LossCause
from monitor.model.text import duration, listed, span_ago

_CAUSES: Final[dict[str, str]] = {
    LossCause.NODE_GONE: "its runner's node was lost",
    LossCause.EVICTED: "its runner's pod was evicted",
    LossCause.DRAINED: "its runner's node was drained",
    LossCause.OUT_OF_MEMORY: "a container of its runner's pod ran out of memory",
    LossCause.OUT_OF_DISK: "its runner ran out of disk space",
    JOB_POD_NEVER_STARTED: "the pod for its steps never started",
}
MORE_MEMORY = "Make the job use less memory, or ask for a higher memory limit. Then re-run it:"
_FIRST: Final[dict[str, str]] = {
    LossCause.OUT_OF_MEMORY: MORE_MEMORY,
    LossCause.OUT_OF_DISK: "Make the job use less disk space, or ask for more ephemeral storage. Then re-run it:",
    JOB_POD_NEVER_STARTED: "Ask the platform team to check the job's image and the free capacity. Then re-run it:",
}
"""By cause, what has to be done before a re-run can succeed."""

_WAITED_FOR: Final = {
    "limit": "at maxRunners",
    "arc": "for ARC to create a runner",
    "admission": "for the runner's pod to be admitted",
    "node": "for a node",
    "start": "for the image and the container's start",
    "connect": "for the runner to take it",
    "job_pod": "for the job's own pod",
    "unknown": "for an unknown reason",
}


@dataclass(frozen=True, slots=True)
class LoggedJob:
    """What the daemon has stored about a job.

    Attributes:
        rerun: what has become of its re-run, in whole sentences; empty if a person has to start one.
        left_because: why the daemon doesn't re-run it although its workflow is listed, as a clause.
    """

    row: JobRow
    rerun: str = ""
    left_because: str = ""


def with_log(place: JobPlace, reading: JobReading, logged: LoggedJob | None, now: float) -> JobPlace:
    """Return the answer with the job's wait and, if it lost its runner, with the cause and the re-run."""
    job = reading.job
    if job is None or logged is None or not (job.status == "completed" or logged.row.cause):
        return place
    row = logged.row
    where = f"runner {row.runner} in cluster {row.cluster}" + (f", node {row.node}" if row.node else "")
    # A cluster that still has a trace of the runner has added its image and its events.
    facts = place.facts if job.status == "completed" and len(place.facts) > 1 else (where,)
    located = _with_wait(replace(place, facts=facts, cluster=row.cluster), row, job)
    if not row.cause or job.conclusion == "success":  # a job can succeed just before its runner is taken
        return located
    lost = _lost(located, reading, job, row, now)
    if logged.rerun:
        return replace(lost, step=(), following=f"{lost.following} {logged.rerun}".strip(), rerun=logged.rerun)
    if logged.left_because:
        return replace(
            lost, following=f"{lost.following} arc-monitor won't re-run it because {logged.left_because}.".strip()
        )
    return lost


def _lost(place: JobPlace, reading: JobReading, job: Job, row: JobRow, now: float) -> JobPlace:
    cause, again = _CAUSES.get(row.cause, row.cause), f"gh run rerun --job {job.id} -R {reading.run.gh_repository}"
    if job.status != "completed":
        return replace(
            place,
            stage=Stage.LOST,
            state=JobState.LOST,
            sentence=f"lost in cluster {row.cluster} because {cause}",
            cause=cause,
            following="GitHub will fail the job about 10 minutes after losing the runner.",
            step=(_FIRST.get(row.cause, "After the job fails, re-run it:"), again),
            stuck=True,
            certain=True,
            unknown=(),
        )
    ago = f" {span_ago(now - job.completed_at)}" if job.completed_at else ""
    sentence = f"cancelled{ago}, after {cause}" if job.conclusion == "cancelled" else f"failed{ago} because {cause}"
    # GitHub refuses to re-run a job while its run goes on.
    advice = "Re-run it:" if reading.run.status == "completed" else "Re-run it once its run has ended:"
    return replace(place, sentence=sentence, cause=cause, step=(_FIRST.get(row.cause, advice), again))


def _with_wait(place: JobPlace, row: JobRow, job: Job) -> JobPlace:
    """Add where the wait went, the largest part first. GitHub's times stand in for those that the row lacks yet."""
    timed = row
    if row.wait is None and job.started_at is not None:
        timed = structs.replace(row, queued_at=int(job.created_at), started_at=int(job.started_at))
    if (parts := timed.wait_parts) is None or timed.wait is None or not any(parts):
        return place
    ordered = sorted(((seconds, part) for part, seconds in parts._asdict().items() if seconds), reverse=True)
    details = [f"{duration(seconds)} {_WAITED_FOR[part]}" for seconds, part in ordered]
    longest = _WAITED_FOR[ordered[0][1]]
    waited = f"queued for {duration(sum(parts))}: {listed(details) if len(details) > 1 else f'all of it {longest}'}"
    return replace(place, facts=(*place.facts, waited), waited=waited, waited_for=longest)
