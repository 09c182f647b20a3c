"""Decide, as GitHub does, whether a scale set may take a job.

A scale set needs all labels of the job, must be in the runner group that ``runs-on`` names, if any, and its group must
admit the repository and the workflow file that defines the job. What could not be read never counts as a refusal.
"""

import re
from dataclasses import dataclass
from enum import Enum, auto
from fnmatch import fnmatchcase
from urllib.parse import urlsplit

from monitor.assess.matching import DEFAULT_GROUP, group_of
from monitor.model.github import Job, RunnerGroup, Visibility, folded
from monitor.model.job_place import InstalledScaleSet, JobReading, WorkflowFile, WorkflowRun
from monitor.model.kubernetes import ScaleSet
from monitor.model.text import listed
from monitor.model.urls import GitHubUrl, Scope

_HOSTED = re.compile(r"(ubuntu|windows|macos)-(latest|slim|\d)")


class Obstacle(Enum):
    """What keeps a job from a scale set."""

    LABELS = auto()
    OWNER = auto()
    PINNED = auto()
    PARKED = auto()
    NOT_SHARED = auto()
    PUBLIC = auto()
    REPOSITORY = auto()
    WORKFLOW = auto()

    @property
    def is_gate(self) -> bool:
        """Whether it is a setting of the runner group, which may have changed since the job was queued."""
        return self not in {Obstacle.LABELS, Obstacle.OWNER, Obstacle.PINNED}


@dataclass(frozen=True, slots=True)
class Refusal:
    """Why GitHub does not assign a job to a scale set; ``text`` is a clause about the scale set."""

    obstacle: Obstacle
    text: str


def refusal(reading: JobReading, job: Job, installed: InstalledScaleSet) -> Refusal | None:
    """Return why GitHub does not assign the job to a scale set; None if it may."""
    scale_set = installed.scale_set
    if lacking := missing_labels(job, scale_set):
        return Refusal(
            Obstacle.LABELS, f"it is missing the {'label' if len(lacking) == 1 else 'labels'} {listed(lacking)}"
        )
    if not is_registered(reading.run, scale_set):
        return Refusal(Obstacle.OWNER, f"it is registered to {scale_set.config_url}")
    if reading.pinned and not _is_group(reading.pinned, scale_set):
        return Refusal(Obstacle.PINNED, f"it is not in runner group {reading.pinned}, which 'runs-on' requires")
    if installed.record.parked:
        return Refusal(Obstacle.PARKED, "arc-monitor has moved it to the parking group, where it gets no jobs")
    return _group_refusal(reading, job, scale_set)


def _group_refusal(reading: JobReading, job: Job, scale_set: ScaleSet) -> Refusal | None:
    group, run = runner_group(reading, scale_set), reading.run
    closed = f"its runner group {group_of(scale_set)} does not allow"
    if group is None:
        # An organisation sees only the enterprise's groups that are shared with it, and may not see the default one.
        hidden = reading.groups is not None and _scope(scale_set) is Scope.ENTERPRISE
        custom = group_of(scale_set).casefold() != DEFAULT_GROUP.casefold()
        return Refusal(Obstacle.NOT_SHARED, f"{closed} this organization") if hidden and custom else None
    if not run.private and (not group.allows_public_repositories or group.visibility is Visibility.PRIVATE):
        return Refusal(Obstacle.PUBLIC, f"{closed} public repositories")
    selected = group.repositories if group.visibility is Visibility.SELECTED else None
    if selected is not None and run.repository_id not in {repository.id for repository in selected}:
        return Refusal(Obstacle.REPOSITORY, f"{closed} {run.repository}")
    files = run.files_of(job)
    if group.restricted_to_workflows and files and not any(_admits(group, file) for file in files):
        return Refusal(Obstacle.WORKFLOW, f"{closed} {listed([_file_name(run, file) for file in files])}")
    return None


def is_hosted(job: Job) -> bool:
    """Return whether a job has a label of GitHub's own runners."""
    return any(_HOSTED.match(label.casefold()) for label in job.labels)


def missing_labels(job: Job, scale_set: ScaleSet) -> list[str]:
    """Return the labels of a job that a scale set lacks."""
    offered = folded((scale_set.scale_set_name, *scale_set.labels))
    return [label for label in job.labels if label.casefold() not in offered]


def is_registered(run: WorkflowRun, scale_set: ScaleSet) -> bool:
    """Return whether a scale set is registered where the run's jobs may go."""
    try:
        url = GitHubUrl.parse(scale_set.config_url)
    except ValueError:
        return False
    return url.host.removeprefix("www.") == (urlsplit(run.url).hostname or url.host) and url.covers(run.repository)


def runner_group(reading: JobReading, scale_set: ScaleSet) -> RunnerGroup | None:
    """Return the runner group of a scale set; None if it is unknown.

    An enterprise and its organisation may each have a group of that name. A repository's scale set has no group.
    """
    scope, name = _scope(scale_set), group_of(scale_set).casefold()
    groups = reading.groups or () if scope is not Scope.REPOSITORY else ()
    inherited = scope is Scope.ENTERPRISE
    return next((group for group in groups if (group.name.casefold(), group.inherited) == (name, inherited)), None)


def _is_group(pinned: str, scale_set: ScaleSet) -> bool:
    """Return whether a scale set is in the group of a ``runs-on``, whose prefix may name the group's owner."""
    prefix = "ent/" if _scope(scale_set) is Scope.ENTERPRISE else "org/"
    return pinned.casefold().removeprefix(prefix) == group_of(scale_set).casefold()


def _scope(scale_set: ScaleSet) -> Scope | None:
    try:
        return GitHubUrl.parse(scale_set.config_url).scope
    except ValueError:
        return None


def _admits(group: RunnerGroup, file: WorkflowFile) -> bool:
    """Return whether a group's selected workflows may include this version of a file."""
    name = f"{file.repository}/{file.path}".casefold()
    for entry in group.selected_workflows:
        path, _, ref = entry.partition("@")
        at_ref = not ref or not file.refs or any(fnmatchcase(known, ref) for known in file.refs)
        if at_ref and fnmatchcase(name, path.casefold()):
            return True
    return False


def _file_name(run: WorkflowRun, file: WorkflowFile) -> str:
    return file.path if file.repository == run.repository else f"{file.repository}/{file.path}"
