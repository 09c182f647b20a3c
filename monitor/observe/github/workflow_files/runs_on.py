"""Read a job's ``runs-on`` as it is written. GitHub's API shows only its labels, so the workflow file is read.

That needs the optional permission *Contents: read*.
"""

from collections import defaultdict
from collections.abc import Sequence

from monitor.model.errors import MonitorError
from monitor.model.job_place import WorkflowFile
from monitor.model.runs import RunJobs, RunsOn
from monitor.observe.github.api.client import GitHubClient
from monitor.observe.github.workflow_files.definitions import FOLDER, Definition, File, definitions
from monitor.observe.github.workflow_files.expressions import START
from monitor.observe.github.workflow_files.reader import UNNAMED, Files, read_file
from monitor.system.log import clean_name

MOST_FILES = 8
"""Most called workflow files that are read for one job or run."""

_CALLS = " / "
"""GitHub names the job of a called workflow ``CALLER / NAME``."""


async def read_pinned_group(client: GitHubClient, files: Sequence[WorkflowFile], job_name: str) -> str | None:
    """Return the runner group that a job is limited to; empty if it names none, None if that is unknown.

    ``files`` are those that its run calls, followed by the run's own.
    """
    if not files:
        return None
    named = [_file(file.repository, file.path, file.commit) for file in files[-1 - MOST_FILES :]]
    try:
        texts = [await read_file(client, file) for file in named]
    except MonitorError:
        return None
    return pinned_group(texts, job_name, named)


def pinned_group(texts: Sequence[str], job_name: str, files: Sequence[File] = (UNNAMED,)) -> str | None:
    """Return the group on which all definitions that may be the job's agree. The last file is the run's own."""
    runs_on = _Jobs(definitions(files[-1], dict(zip(files, texts, strict=True)))).runs_on(job_name)
    return runs_on.group if runs_on else None


async def read_runs_on(client: GitHubClient, run: RunJobs, *, given_inputs: bool = True) -> dict[int, RunsOn]:
    """Return ``runs-on`` by id for a run's jobs. Raises as ``read_file`` if the run's own file can't be read.

    ``given_inputs`` is whether the run may have been started with inputs, which GitHub's API does not show.
    """
    file = _file(run.repository, run.workflow, run.commit)
    called = [job.name for job in run.jobs if _CALLS in job.name]

    def may_define_a_job(placeholder: Definition) -> bool:
        return any(_may_name(placeholder.titles, name) for name in called)

    text = await read_file(client, file)
    _, found = await Files(client, MOST_FILES).follow(file, text, may_define_a_job, given_inputs=given_inputs)
    jobs = _Jobs(found)
    return {job.id: runs_on for job in run.jobs if (runs_on := jobs.runs_on(job.name))}


def _file(repository: str, path: str, commit: str) -> File:
    return File(repository, path.partition("@")[0].removeprefix(f"{FOLDER}/"), commit)


class _Jobs:
    """Finds the definitions of jobs by the names that GitHub shows."""

    def __init__(self, found: Sequence[Definition]) -> None:
        self._by_name: dict[str | None, list[Definition]] = defaultdict(list)
        self._by_titles: dict[tuple[str, ...], list[Definition]] = defaultdict(list)
        for definition in found:
            self._by_name[definition.name].append(definition)
            self._by_titles[tuple(map(_up_to_expression, definition.titles))].append(definition)

    def runs_on(self, name: str) -> RunsOn | None:
        """Return what all definitions that may be the job's have in common; None if there is none."""
        possible = self._by_name.get(name) or [
            definition for titles, same in self._by_titles.items() if _may_name(titles, name) for definition in same
        ]
        if not possible:
            return None
        groups = {group for definition in possible for group in definition.groups}
        group = groups.pop() if len(groups) == 1 else None
        return RunsOn(
            group=group and clean_name(group),
            computed=any(definition.varies for definition in possible),
            variables=frozenset.intersection(*(definition.variables for definition in possible)),
        )


def _up_to_expression(title: str) -> str:
    fixed, expression, _ = title.partition(START)
    return fixed + expression


def _may_name(titles: Sequence[str], name: str) -> bool:
    """Return whether a job with these titles, its callers' and its own, may be shown as ``name``."""
    if not name.startswith(titles[0].partition(START)[0]):  # rules out most of a large file at little cost
        return False
    if len(titles) == 1:
        return _fits(titles[0], name)
    # A title may contain the separator too, so each one in the name is tried.
    parts, starts = name.split(_CALLS, 2 * len(titles)), {0}
    for title in titles[:-1]:
        starts = {
            end
            for start in starts
            for end in range(start + 1, len(parts))
            if _fits(title, _CALLS.join(parts[start:end]))
        }
    return any(_fits(titles[-1], _CALLS.join(parts[start:])) for start in starts)


def _fits(title: str, name: str) -> bool:
    """Return whether one title may be shown as ``name``; a matrix appends its values."""
    fixed, expression, _ = title.partition(START)
    return name.startswith(fixed) if expression else name == title or name.startswith(f"{title} (")
