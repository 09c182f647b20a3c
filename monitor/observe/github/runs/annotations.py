"""Read why a job was cancelled. GitHub says that only in the annotations of the job's check run, which has its id."""

from collections.abc import Mapping

import msgspec

from monitor.model.errors import MonitorError, Transient
from monitor.model.runs import Cancellation
from monitor.observe.github.api.auth import Rights
from monitor.observe.github.api.client import PER_PAGE, GitHubClient
from monitor.observe.github.api.runs_api import repository_path

_ON_PURPOSE = (
    "The run was canceled by",
    "canceled forcefully by",
    "Canceling since a higher priority waiting request",
    "exceeded the maximum execution time",
)
"""GitHub's words for a cancellation by a user, by a concurrency group and by a timeout. They are not documented."""

_INCIDENTAL = (
    "The operation was canceled.",
    "The runner has received a shutdown signal",
    "lost communication with the server",
    "Process completed with exit code",
    "Executing the custom container implementation failed",
    'The job was canceled because "',
    "The strategy configuration was canceled because",
)
"""The words for a runner that was stopped (actions/runner#3724) or lost, and for a failed job of the same matrix."""


class _Annotation(msgspec.Struct, frozen=True):
    message: str | None = None
    annotation_level: str | None = None


async def cancelled_on_purpose(
    clients: Mapping[str, GitHubClient], connection: str, repository: str, job_id: int
) -> Cancellation:
    """Return whether a user, a newer run or a timeout cancelled a job. Needs the permission *Checks: read*.

    Raises:
        Transient: GitHub can't be read now.
    """
    path = f"{repository_path(repository)}/check-runs/{job_id}/annotations"
    try:
        reply = await clients[connection].get(
            path, {"per_page": PER_PAGE}, shape=list[_Annotation], rights=Rights.CHECKS
        )
    except Transient:
        raise
    except MonitorError:
        return Cancellation.UNREADABLE
    return _cancellation(reply.data)


def _cancellation(annotations: list[_Annotation]) -> Cancellation:
    # Most jobs have warnings, such as that of a deprecated action.
    messages = [
        note.message or ""
        for note in annotations
        if note.annotation_level not in {"notice", "warning"} or "cancel" in (note.message or "").casefold()
    ]
    if any(words in message for message in messages for words in _ON_PURPOSE):
        return Cancellation.ON_PURPOSE
    known = messages and all(any(words in message for words in _INCIDENTAL) for message in messages)
    return Cancellation.INCIDENTAL if known and len(annotations) < PER_PAGE else Cancellation.UNRECOGNISED
