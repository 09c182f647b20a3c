"""Read a job's ``runs-on`` as it is written. GitHub's API shows only its labels, so the workflow file is read.

That needs the optional permission *Contents: read*.
"""

import base64
import re
from collections.abc import Iterator, Sequence
from urllib.parse import quote

import msgspec

from monitor.model.errors import MonitorError, Permanent
from monitor.model.job_place import WorkflowFile
from monitor.model.runs import RunJobs, RunsOn
from monitor.observe.github.client import GitHubClient
from monitor.system import yaml_text
from monitor.system.log import clean

MOST_FILES = 4
"""Most workflow files that are read for one job."""

_EXPRESSION = "${{"
_VARIABLE = re.compile(r"\bvars(?:\.|\[')(\w+)")


class _Content(msgspec.Struct, frozen=True):
    content: str = ""


async def read_pinned_group(client: GitHubClient, files: Sequence[WorkflowFile], job_name: str) -> str | None:
    """Return the runner group that a job is limited to; empty if it names none, None if that is unknown."""
    if not 0 < len(files) <= MOST_FILES:
        return None
    try:
        texts = [await _read(client, file.repository, file.path, file.commit) for file in files]
    except MonitorError:
        return None
    return pinned_group(texts, job_name)


async def read_runs_on(client: GitHubClient, run: RunJobs) -> dict[int, RunsOn]:
    """Return ``runs-on`` by id for the jobs that a run's own file defines. Raises as ``GitHubClient.get``."""
    async with client.in_bulk:
        definitions = list(_definitions(await _read(client, run.repository, run.workflow, run.commit)))
    found = {job.id: {value for title, value in definitions if _may_name(title, job.name)} for job in run.jobs}
    return {number: values.pop() for number, values in found.items() if len(values) == 1}


async def _read(client: GitHubClient, repository: str, path: str, commit: str) -> str:
    address = quote(f"/repos/{repository}/contents/{path}")
    reply = await client.get(address, {"ref": commit} if commit else None, shape=_Content)
    try:
        return base64.b64decode(reply.data.content).decode(errors="replace")
    except ValueError:
        raise Permanent(f"GET {address}: invalid content") from None


def pinned_group(workflows: Sequence[str], job_name: str) -> str | None:
    """Return the group on which all definitions that may be the job's agree; None if they differ or compute it."""
    name = job_name.rpartition(" / ")[2]
    groups = {value.group for text in workflows for title, value in _definitions(text) if _may_name(title, name)}
    return groups.pop() if len(groups) == 1 else None


def _definitions(text: str) -> Iterator[tuple[str, RunsOn]]:
    """Yield the name and ``runs-on`` of each job in a workflow file."""
    try:
        document = yaml_text.load(text)
    except yaml_text.YamlError:
        return
    jobs = document.get("jobs") if isinstance(document, dict) else None
    for key, job in jobs.items() if isinstance(jobs, dict) else ():
        if isinstance(job, dict) and "runs-on" in job:
            yield str(job.get("name", key)), _runs_on(job["runs-on"])


def _runs_on(value: object) -> RunsOn:
    group = str(value.get("group", "")) if isinstance(value, dict) else ""
    labels = value.get("labels") if isinstance(value, dict) else value
    written = " ".join(label for label in (labels if isinstance(labels, list) else [labels]) if isinstance(label, str))
    return RunsOn(
        group=None if _EXPRESSION in (value if isinstance(value, str) else group) else clean(group),
        computed=_EXPRESSION in written,
        variables=frozenset(_VARIABLE.findall(written.casefold())),
    )


def _may_name(title: str, name: str) -> bool:
    """Return whether a job with this title in the file may be shown as ``name``; a matrix appends its values."""
    fixed, expression, _ = title.partition(_EXPRESSION)
    return name.startswith(fixed) if expression else name == title or name.startswith(f"{title} (")
