"""Find out what started a workflow run, and what the newer runs of its repository mean for it.

GitHub reports the push of a tag like that of a branch, with the tag as ``head_branch``. The list of tags shows which it
is, and needs only the permission *Metadata: read*.
"""

from collections.abc import Collection
from dataclasses import dataclass
from datetime import timedelta

import msgspec

from monitor.model.errors import MonitorError, Transient
from monitor.model.runs import DEFAULT_EVENTS, TAG, UNKNOWN_PUSH, NewerRun
from monitor.observe.github.api.client import PER_PAGE, GitHubClient
from monitor.observe.github.api.runs_api import (
    RunEntry,
)
from monitor.system.log import clean

MOST_TAG_PAGES = 10

_CANCELLATION = timedelta(seconds=15)
"""About how long before the end of a cancelled run the daemon last checked for newer runs."""


class _Tag(msgspec.Struct, frozen=True):
    name: str


@dataclass(frozen=True, slots=True)
class Tags:
    """Names of a repository's tags; ``complete`` is false if it may have others."""

    names: frozenset[str] = frozenset()
    complete: bool = False


async def read_tags(client: GitHubClient, repository_path: str) -> Tags:
    """Return a repository's tags, as far as the credentials may read them. Raises Transient if a retry may work."""
    names: set[str] = set()
    for page in range(1, MOST_TAG_PAGES + 1):
        try:
            reply = await client.get(f"{repository_path}/tags", {"per_page": PER_PAGE, "page": page}, shape=list[_Tag])
        except Transient:
            raise
        except MonitorError:
            break
        names.update(tag.name for tag in reply.data)
        if len(reply.data) < PER_PAGE:
            return Tags(frozenset(names), complete=True)
    return Tags(frozenset(names))


def event_of(run: RunEntry, others: Collection[RunEntry], tags: Tags) -> str:
    """Return a run's event; for a push ``TAG`` or ``UNKNOWN_PUSH`` unless it is known to be to a branch."""
    if run.event != "push":
        return clean(run.event)
    if run.head_branch in tags.names:
        return TAG
    other_commits = (other.series == run.series and other.head_sha != run.head_sha for other in others)
    return run.event if tags.complete or any(other_commits) else UNKNOWN_PUSH


def newer_run(run: RunEntry, others: Collection[RunEntry], tags: Tags) -> NewerRun:
    """Return what the other runs of its repository mean for a run.

    Only for pull requests, branches and schedules does the branch identify a run's subject. A run started by a comment
    or manually has the default branch, whatever its subject.
    """
    later = [other for other in others if other.follows(run)]
    if (event := event_of(run, others, tags)) not in DEFAULT_EVENTS:
        alike = (other for other in later if (other.workflow_id, other.event) == (run.workflow_id, run.event))
        if any(event != TAG or other.head_branch in tags.names for other in alike):
            return NewerRun.MAY_SUPERSEDE
    elif successors := [other for other in later if other.supersedes(run)]:
        pending = any(other.status == "pending" for other in successors)
        return NewerRun.SUPERSEDES_AND_WAITS if pending else NewerRun.SUPERSEDES
    if any(_may_have_taken_over(other, run) for other in later):
        return NewerRun.MAY_SUPERSEDE
    return NewerRun.MAY_WAIT if any(_may_wait_for(other, run, others) for other in later) else NewerRun.NONE


def _may_have_taken_over(newer: RunEntry, run: RunEntry) -> bool:
    """Return whether a run for another commit of the branch began after ``run`` had given up its concurrency group."""
    if run.status != "completed" or run.updated_at is None or newer.created_at < run.updated_at - _CANCELLATION:
        return False
    same_branch = (newer.head_branch, newer.head_repository) == (run.head_branch, run.head_repository)
    return same_branch and newer.head_sha != run.head_sha


def _may_wait_for(newer: RunEntry, run: RunEntry, others: Collection[RunEntry]) -> bool:
    """Return whether a newer run may be waiting for a concurrency group that ``run`` holds. Runs don't show groups."""
    if newer.status != "pending" or (newer.workflow_id != run.workflow_id and newer.head_branch != run.head_branch):
        return False
    ahead = (other for other in others if other.id != run.id and other.series == newer.series and newer.follows(other))
    return all(other.status == "completed" for other in ahead)
