"""Read the runner group in a job's ``runs-on``. GitHub's API shows only its labels, so the workflow file is read.

That needs the optional permission *Contents: read*.
"""

import base64
from collections.abc import Iterator, Sequence
from urllib.parse import quote

import msgspec

from monitor.model import yaml_text
from monitor.model.errors import MonitorError
from monitor.model.job_place import WorkflowFile
from monitor.observe.github.client import GitHubClient
from monitor.observe.log import clean

MOST_FILES = 4
"""Most workflow files that are read for one job."""

_EXPRESSION = "${{"


class _Content(msgspec.Struct, frozen=True):
    content: str = ""


async def read_pinned_group(client: GitHubClient, files: Sequence[WorkflowFile], job_name: str) -> str | None:
    """Return the runner group that a job is limited to; empty if it names none, None if that is unknown."""
    if not 0 < len(files) <= MOST_FILES:
        return None
    texts = []
    try:
        for file in files:
            path = quote(f"/repos/{file.repository}/contents/{file.path}")
            reply = await client.get(path, {"ref": file.commit} if file.commit else None, shape=_Content)
            texts.append(base64.b64decode(reply.data.content).decode(errors="replace"))
    except (MonitorError, ValueError):
        return None
    return pinned_group(texts, job_name)


def pinned_group(workflows: Sequence[str], job_name: str) -> str | None:
    """Return the group on which all definitions that may be the job's agree; None if they differ or compute it."""
    name = job_name.rpartition(" / ")[2]
    groups = {group for text in workflows for title, group in _definitions(text) if _may_name(title, name)}
    return groups.pop() if len(groups) == 1 else None


def _definitions(text: str) -> Iterator[tuple[str, str | None]]:
    """Yield the name and the runner group of each job in a workflow file."""
    try:
        document = yaml_text.load(text)
    except yaml_text.YamlError:
        return
    jobs = document.get("jobs") if isinstance(document, dict) else None
    for key, job in jobs.items() if isinstance(jobs, dict) else ():
        if isinstance(job, dict) and "runs-on" in job:
            runs_on = job["runs-on"]
            group = str(runs_on.get("group", "")) if isinstance(runs_on, dict) else ""
            computed = _EXPRESSION in (runs_on if isinstance(runs_on, str) else group)
            yield str(job.get("name", key)), None if computed else clean(group)


def _may_name(title: str, name: str) -> bool:
    """Return whether a job with this title in the file may be shown as ``name``; a matrix appends its values."""
    fixed, expression, _ = title.partition(_EXPRESSION)
    return name.startswith(fixed) if expression else name == title or name.startswith(f"{title} (")
