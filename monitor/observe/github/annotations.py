"""Read why a job was cancelled. GitHub says that only in the annotations of the job's check run, which has its id."""

from collections.abc import Mapping

import msgspec

from monitor.model.errors import MonitorError, Transient
from monitor.observe.github.auth import Rights
from monitor.observe.github.client import PER_PAGE, GitHubClient
from monitor.observe.github.runs_api import repository_path

_ON_PURPOSE = (
    "The run was canceled by",
    "Canceling since a higher priority waiting request",
    "exceeded the maximum execution time",
)
"""GitHub's words for a cancellation by a user, by a concurrency group and by a timeout. They are not documented."""


class _Annotation(msgspec.Struct, frozen=True):
    message: str | None = None


async def cancelled_on_purpose(
    clients: Mapping[str, GitHubClient], connection: str, repository: str, job_id: int
) -> bool | None:
    """Return whether a user, a newer run or a timeout cancelled a job; None without the permission *Checks: read*.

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
        return None
    return any(words in (annotation.message or "") for annotation in reply.data for words in _ON_PURPOSE)
