"""Read the stranded jobs of older versions, which stored some values only as sentences.

The texts here are what those versions wrote. They stay as they are when today's messages are reworded.
"""

from dataclasses import replace

from monitor.model.switch import Intent, StrandedJob

_STARTED = "it had already started"
_UNLISTED = "its repository is not in automation.rescue_repositories"
_TOO_SOON = ("More jobs may become stranded, because", "whether more jobs are stranded:")


def with_values(intent: Intent) -> Intent:
    """Return a stored switch with the values that its sentences stand for."""
    left = intent.stranded
    if left is None:
        return intent
    too_soon = left.too_soon or any(line.startswith(_TOO_SOON) for line in left.unknown)
    return replace(intent, stranded=replace(left, too_soon=too_soon, jobs=tuple(map(_job_with_values, left.jobs))))


def _job_with_values(job: StrandedJob) -> StrandedJob:
    if job.obstacle == _STARTED:
        return replace(job, started=True)
    return replace(job, only_unlisted=True) if job.obstacle == _UNLISTED else job
