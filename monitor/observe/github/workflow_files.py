"""Read which runner groups and labels the workflows of some repositories ask for.

That needs the permission *Contents: read*, which monitoring does not need.
"""

import base64
from collections import defaultdict
from collections.abc import Iterator, Sequence

import msgspec

from monitor.model.errors import MonitorError
from monitor.model.workflow_requests import WorkflowRequests
from monitor.observe.github.client import GitHubClient
from monitor.system import yaml_text
from monitor.system.concurrency import gather_all

FOLDER = ".github/workflows"
_LARGEST = 256 * 1024
"""Largest workflow file that is read, in bytes; GitHub's own limit is 1 MB."""


class _File(msgspec.Struct, frozen=True):
    name: str
    type: str = ""
    size: int = 0


class _Content(msgspec.Struct, frozen=True):
    content: str = ""


async def read_requests(client: GitHubClient, repositories: Sequence[str]) -> WorkflowRequests:
    """Return what the workflows on the default branches of these repositories ask for. Never raises."""
    read = dict(zip(repositories, await gather_all(_files(client, name) for name in repositories), strict=True))
    groups: dict[str, tuple[str, ...]] = defaultdict(tuple)
    labels: dict[str, tuple[str, ...]] = defaultdict(tuple)
    for repository, files in read.items():
        for file, text in (files or {}).items():
            for by_name, names in zip((groups, labels), requested(text), strict=True):
                for name in names:
                    by_name[name] += (f"{repository}/{file}",)
    return WorkflowRequests(
        groups=dict(groups),
        labels=dict(labels),
        read=tuple(name for name, files in read.items() if files is not None),
        unread=tuple(name for name, files in read.items() if files is None),
    )


async def _files(client: GitHubClient, repository: str) -> dict[str, str] | None:
    """Return the text of each workflow file by its name; None if they can't be read."""
    folder = f"/repos/{repository}/contents/{FOLDER}"
    try:
        listed = (await client.get(folder, shape=list[_File])).data
        return {
            file.name: await read_file(client, f"{folder}/{file.name}")
            for file in listed
            if file.type == "file" and file.size <= _LARGEST and file.name.endswith((".yml", ".yaml"))
        }
    except MonitorError:
        return None


async def read_file(client: GitHubClient, path: str, ref: str = "") -> str:
    """Return the text of a file of the contents API; empty if it is invalid. Raises as ``GitHubClient.get``."""
    reply = await client.get(path, {"ref": ref} if ref else None, fresh=bool(ref), shape=_Content)
    try:
        return base64.b64decode(reply.data.content).decode(errors="replace")
    except ValueError:
        return ""


def workflow_document(text: str) -> dict[str, object]:
    """Return a workflow file as a mapping; empty for any other file."""
    try:
        document = yaml_text.load(text)
    except yaml_text.YamlError:
        return {}
    return document if isinstance(document, dict) else {}


def requested(text: str) -> tuple[frozenset[str], frozenset[str]]:
    """Return the case-folded runner groups and labels in ``runs-on`` of a workflow's jobs, without expressions."""
    jobs = workflow_document(text).get("jobs")
    values = [job.get("runs-on") for job in jobs.values() if isinstance(job, dict)] if isinstance(jobs, dict) else []
    groups = (value.get("group") for value in values if isinstance(value, dict))
    labels = (value.get("labels") if isinstance(value, dict) else value for value in values)
    return frozenset(_names(list(groups))), frozenset(name for value in labels for name in _names(value))


def _names(value: object) -> Iterator[str]:
    for name in value if isinstance(value, list) else [value]:
        if isinstance(name, str) and "${{" not in name:
            yield name.casefold()
