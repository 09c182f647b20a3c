"""Read, cancel, re-run and dispatch workflow runs; read workflow files; find the repositories that use a pool.

GitHub has no list of the jobs of a runner group or label. To find a pool's users, a few runs of the most recently
pushed repositories are read, one of each workflow first, as a workflow usually asks for the same runners.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

import msgspec
import structlog

from monitor.model.errors import MonitorError, Unauthorised
from monitor.model.fleet import CanaryWorkflow
from monitor.model.github import DispatchedRun, JobRouting, RunnerGroup, Visibility
from monitor.model.runs import NewerRun, RunJobs, RunQuery, RunSearch, RunsOn
from monitor.model.urls import GitHubUrl, Scope
from monitor.observe.github.api.auth import Rights
from monitor.observe.github.api.client import PER_PAGE, GitHubClient
from monitor.observe.github.api.responses import request_id
from monitor.observe.github.api.runs_api import (
    JobPage,
    RunEntry,
    RunPage,
    job_path,
    jobs_path,
    repository_path,
    run_path,
    runs_path,
)
from monitor.observe.github.runs.search import read_newer_run, read_run, search_runs
from monitor.observe.github.workflow_files.definitions import FOLDER, File, inputs_of, triggers
from monitor.observe.github.workflow_files.reader import read_file
from monitor.observe.github.workflow_files.runs_on import read_runs_on
from monitor.system.concurrency import gather_all

log = structlog.get_logger(__name__)

_WEB_ADDRESS = re.compile(r"https?://[!#-;=?-~]+")
"""Excludes characters that would end the URL in a page or report: blanks, quotes and angle brackets."""

_ASK_AGAIN_AFTER = 3600.0
"""Seconds for which a refused workflow file is not read again. The permission may be granted at any time."""


class _Dispatched(msgspec.Struct, frozen=True):
    html_url: str


class GitHubJobs:
    """Implements ``Jobs`` over GitHub's REST API.

    Args:
        clients: by connection name.
    """

    def __init__(self, clients: Mapping[str, GitHubClient]) -> None:
        self._clients = clients
        self._refused_until: dict[tuple[str, str, str], float] = {}
        """By connection, repository and workflow file."""

    async def search(self, connection: str, query: RunQuery) -> RunSearch:
        """Read the runs that may have a stranded job."""
        return await search_runs(self._clients[connection], query)

    async def recently_pushed(self, connection: str, owner: str) -> list[str]:
        """Return an organisation's repositories, most recently pushed first; [] if they can't be read."""
        return await _pushed(self._clients[connection], owner)

    async def run(self, connection: str, repository: str, run_id: int, *, cached: bool = False) -> RunJobs:
        """Return a run and its jobs."""
        return await read_run(self._clients[connection], (repository, run_id), fresh=not cached)

    async def newer_run(self, connection: str, repository: str, run_id: int, *, tag: bool) -> NewerRun:
        """Return what the newest runs of its repository mean for a run."""
        return await read_newer_run(self._clients[connection], (repository, run_id), tag=tag)

    async def runs_on(self, connection: str, runs: Sequence[RunJobs]) -> Mapping[int, RunsOn]:
        """Return ``runs-on`` by job id. Reading workflow files is optional, so one run of each goes first."""
        first = list({(run.repository, run.workflow): run for run in runs}.values())
        found: dict[int, RunsOn] = {}
        now = self._clients[connection].now()
        self._refused_until = {file: until for file, until in self._refused_until.items() if until > now}
        for batch in (first, [run for run in runs if run not in first]):
            for part in await gather_all(self._runs_on(connection, run) for run in batch):
                found |= part
        return found

    async def _runs_on(self, connection: str, run: RunJobs) -> Mapping[int, RunsOn]:
        client, file = self._clients[connection], (connection, run.repository, run.workflow)
        # That event runs the file of the base branch, but the run's commit is the pull request's.
        if file in self._refused_until or not run.workflow.startswith(FOLDER) or run.event == "pull_request_target":
            return {}
        unfinished = replace(run, jobs=tuple(job for job in run.jobs if job.conclusion != "success"))
        try:
            return await read_runs_on(client, unfinished, given_inputs=run.event == "workflow_dispatch")
        except Unauthorised:
            self._refused_until[file] = client.now() + _ASK_AGAIN_AFTER
        except MonitorError as error:
            log.debug("failed to read a workflow file", repository=run.repository, reason=str(error))
        return {}

    async def pause_before_write(self, connection: str) -> None:
        """Wait out the pause between two writes."""
        await self._clients[connection].pause_before_write()

    async def cancel(self, connection: str, repository: str, run_id: int, *, force: bool = False) -> str:
        """Cancel a run."""
        return await self._post(connection, f"{run_path(repository, run_id)}/{'force-cancel' if force else 'cancel'}")

    async def _post(self, connection: str, path: str) -> str:
        return request_id(await self._clients[connection].write("POST", path, None, rights=Rights.RUNS))

    async def dispatch(self, connection: str, workflow: CanaryWorkflow, inputs: Mapping[str, str]) -> DispatchedRun:
        """Dispatch a workflow. GitHub returns the new run on request; GHES up to 3.19 can't."""
        client = self._clients[connection]
        path = f"{repository_path(workflow.repository)}/actions/workflows/{workflow.file}/dispatches"
        body: dict[str, object] = {"ref": workflow.ref, "inputs": dict(inputs)}
        if client.hosted:
            body["return_run_details"] = True
        answer = await client.write("POST", path, body)
        return DispatchedRun(request_id(answer), _url_of(answer.body))

    async def rerun(self, connection: str, repository: str, run_id: int, *, failed: bool) -> str:
        """Run an ended run again, or only its jobs that did not succeed."""
        verb = "rerun-failed-jobs" if failed else "rerun"
        return await self._post(connection, f"{run_path(repository, run_id)}/{verb}")

    async def rerun_job(self, connection: str, repository: str, job_id: int) -> str:
        """Run one job of an ended run again, and the jobs that depend on it."""
        path = f"{job_path(repository, job_id)}/rerun"
        return await self._post(connection, path)


def _url_of(body: bytes) -> str:
    """Return the web address of a new run; empty if the response has none."""
    try:
        url = msgspec.json.decode(body, type=_Dispatched).html_url
    except (msgspec.DecodeError, UnicodeDecodeError):
        return ""
    return url if _WEB_ADDRESS.fullmatch(url) else ""


class _Workflow(msgspec.Struct, frozen=True):
    state: str


async def workflow_state(client: GitHubClient, workflow: CanaryWorkflow) -> str:
    """Return ``active``, or why GitHub does not run it, such as ``disabled_manually``.

    Raises as ``GitHubClient.get``.
    """
    path = f"/repos/{workflow.repository}/actions/workflows/{workflow.file}"
    return (await client.get(path, fresh=True, shape=_Workflow)).data.state


async def read_inputs(client: GitHubClient, workflow: CanaryWorkflow) -> frozenset[str] | None:
    """Return the inputs of a manual run; None if the workflow has no manual trigger. Raises as ``GitHubClient.get``.

    Needs the permission *Contents: read*.
    """
    return inputs_taken(await read_file(client, File(workflow.repository, workflow.file, workflow.ref), fresh=True))


def inputs_taken(text: str) -> frozenset[str] | None:
    """Return the inputs of a workflow's ``workflow_dispatch``; None if it has none, or is not a workflow."""
    events = triggers(text)
    return frozenset(inputs_of(events["workflow_dispatch"])) if "workflow_dispatch" in events else None


MOST_REPOSITORIES = 30
MOST_RUNS = 5
"""Runs of a repository whose jobs are read. With all repositories that is 180 of 5,000 requests an hour, once."""

_MOST_OWNERS = 5
"""Organisations of an enterprise that are searched."""

Users = Mapping[str, Mapping[str, float]]
"""By pool: full names of repositories, with the number of their jobs an hour that use it."""


class _Repository(msgspec.Struct, frozen=True):
    full_name: str
    archived: bool = False


async def read_users(
    client: GitHubClient, url: GitHubUrl, groups: Collection[RunnerGroup], routing: JobRouting, now: float
) -> Users | None:
    """Return the repositories by pool; None if no repository's runs can be read.

    Args:
        client: of the connection.
        url: of the connection.
        groups: runner groups of the pools; only repositories that may use one of them are read.
        routing: finds the pools of a job.
        now: current time.
    """
    found = await gather_all(_jobs_in(client, name, now) for name in await _candidates(client, url, groups))
    if not any(jobs is not None for _, jobs in found):
        return None
    users: dict[str, dict[str, float]] = defaultdict(lambda: defaultdict(float))
    for name, jobs in found:
        for labels, an_hour in jobs or ():
            # Jobs that name a scale set and fit none are meant for its pool too, and are worth watching.
            meant = (routing.candidates([scale_set]).pools for scale_set in routing.misaddressed(labels))
            for pool in routing.candidates(labels).pools.union(*meant):
                users[pool][name] += an_hour
    return users


async def _candidates(client: GitHubClient, url: GitHubUrl, groups: Collection[RunnerGroup]) -> list[str]:
    """Return the repositories to read, most recently pushed first."""
    if url.scope is Scope.REPOSITORY:
        return [f"{url.owner}/{url.repository}"]
    listed = [one.full_name for group in groups for one in group.repositories or ()]
    owners = dict.fromkeys(listed if url.scope is Scope.ENTERPRISE else [url.owner])
    pushed = await gather_all(_pushed(client, owner) for owner in list(owners)[:_MOST_OWNERS])
    names = [name for each in pushed for name in each]
    if url.scope is Scope.ORGANIZATION and all(group.visibility is Visibility.SELECTED for group in groups):
        allowed = set(listed)
        names = [*(name for name in names if name in allowed), *listed]
    return list(dict.fromkeys(names))[:MOST_REPOSITORIES]


async def _pushed(client: GitHubClient, owner: str) -> list[str]:
    try:
        params: dict[str, str | int] = {"sort": "pushed", "direction": "desc", "per_page": PER_PAGE}
        reply = await client.get(f"/orgs/{owner}/repos", params, shape=list[_Repository])
    except MonitorError:
        return []
    return [one.full_name for one in reply.data if not one.archived]


async def _jobs_in(client: GitHubClient, name: str, now: float) -> tuple[str, list[tuple[list[str], float]] | None]:
    """Return the labels of a repository's jobs, each with how many such jobs there are an hour; None if unreadable."""
    path = runs_path(name)
    try:
        listed = (await client.get(path, {"per_page": PER_PAGE}, shape=RunPage)).data.workflow_runs
        if not listed:
            return name, []
        hours = max((now - min(one.created_at.timestamp() for one in listed)) / 3600, 0.1)
        chosen = _varied(listed)
        pages = await gather_all(client.get(jobs_path(name, one.id), shape=JobPage) for one in chosen)
    except MonitorError:
        return name, None
    share = len(listed) / len(chosen) / hours
    return name, [(job.labels, share) for page in pages for job in page.data.jobs]


def _varied(runs: Iterable[RunEntry]) -> list[RunEntry]:
    """Return the newest run of each workflow, then further ones."""
    newest: dict[int, RunEntry] = {}
    rest = [one for one in runs if newest.setdefault(one.workflow_id, one) is not one]
    return [*newest.values(), *rest][:MOST_RUNS]
