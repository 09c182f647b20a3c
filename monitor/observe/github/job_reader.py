"""Read one job from GitHub: its run, what it waits for, and which runner groups let it in.

Only what the job's status calls for is read, in five to ten requests. What the token may not read is named as unknown.
"""

import asyncio
from collections.abc import Iterable
from dataclasses import replace
from datetime import datetime
from urllib.parse import quote

import msgspec

from monitor.model.errors import MonitorError, Unauthorised
from monitor.model.fleet import Timing
from monitor.model.github import Job, Visibility, folded
from monitor.model.job_place import Approval, JobReading, RunAhead, WorkflowRun
from monitor.model.ports import Clock
from monitor.model.signal import Gap
from monitor.model.urls import GitHubUrl, JobAddress, Scope
from monitor.observe.clock import by_our_clock
from monitor.observe.concurrency import gather_all
from monitor.observe.github.client import GitHubClient
from monitor.observe.github.gates import GroupReader, Part
from monitor.observe.github.run_search import JobEntry, RunEntry, jobs_of
from monitor.observe.log import clean

ALIKE = 3
"""Newest successful runs whose jobs show how long such jobs usually wait."""

_GROUPS_WITHIN = 10.0
"""Seconds for reading runner groups."""


class _Repository(msgspec.Struct, frozen=True):
    id: int
    full_name: str
    private: bool = True


class _Called(msgspec.Struct, frozen=True):
    """A reusable workflow: ``owner/repo/.github/workflows/file.yml@ref``."""

    path: str


class _Run(RunEntry, frozen=True, kw_only=True):
    html_url: str
    repository: _Repository
    path: str = ""
    head_branch: str | None = None
    head_sha: str = ""
    referenced_workflows: list[_Called] | None = None

    def value(self) -> WorkflowRun:
        """Return the run as a model value."""
        # A required workflow has its version behind its path.
        called = [one.path.partition("@")[0] for one in self.referenced_workflows or ()]
        own = f"{self.repository.full_name}/"
        branch = self.head_branch or ""
        refs = {branch, f"refs/heads/{branch}", f"refs/tags/{branch}"} if branch else set()
        return WorkflowRun(
            id=self.id,
            repository=self.repository.full_name,
            repository_id=self.repository.id,
            private=self.repository.private,
            url=self.html_url,
            status=self.status,
            conclusion=self.conclusion or "",
            workflows=tuple(path.removeprefix(own) for path in (self.path.partition("@")[0], *called) if path),
            refs=frozenset({*refs, self.head_sha} - {""}),
        )


class _RunOfJob(msgspec.Struct, frozen=True):
    run_id: int


class _Reviewer(msgspec.Struct, frozen=True):
    """A user, who has a login, or a team."""

    login: str = ""
    slug: str = ""


class _ReviewerEntry(msgspec.Struct, frozen=True):
    reviewer: _Reviewer


class _Environment(msgspec.Struct, frozen=True):
    name: str = ""


class _Deployment(msgspec.Struct, frozen=True):
    """A deployment that waits for protection rules; its timer is in minutes."""

    environment: _Environment
    wait_timer: int = 0
    wait_timer_started_at: datetime | None = None
    reviewers: list[_ReviewerEntry] = []

    def value(self, skew: float | None) -> Approval:
        """Return the deployment as a model value."""
        began = self.wait_timer_started_at
        until = by_our_clock(began, skew) + 60 * self.wait_timer if began and self.wait_timer else None
        people = (one.reviewer for one in self.reviewers)
        names = tuple(clean(one.login or f"team {one.slug}") for one in people if one.login or one.slug)
        return Approval(clean(self.environment.name), names, until)


class _GroupMember(msgspec.Struct, frozen=True):
    """A run or job that is in a concurrency group (``in_progress``) or waits for it (``pending``)."""

    run_id: int
    status: str
    run_name: str = ""
    run_html_url: str | None = None
    job_id: int | None = None
    job_name: str | None = None

    def value(self) -> RunAhead:
        """Return the run as a model value."""
        return RunAhead(self.run_id, clean(self.run_name), self.run_html_url or "", clean(self.job_name or ""))


class _ConcurrencyGroup(msgspec.Struct, frozen=True):
    group_name: str
    group_members: list[_GroupMember] = []


class _ConcurrencyGroups(msgspec.Struct, frozen=True):
    concurrency_groups: list[_ConcurrencyGroup]


class _Runs(msgspec.Struct, frozen=True):
    workflow_runs: list[RunEntry]


class _Jobs(msgspec.Struct, frozen=True):
    jobs: list[JobEntry]


class JobReader:
    """Reads one job and what it waits for.

    Args:
        client: client of its GitHub.
        url: address of the owner of its repository.
        clock: current time.
    """

    def __init__(self, client: GitHubClient, url: GitHubUrl, clock: Clock) -> None:
        self._client = client
        self._url = url
        self._clock = clock

    async def read(self, address: JobAddress) -> JobReading:
        """Return a job; for a run, the one of its jobs that has got least far.

        Raises:
            Unauthorised: there is no such run or job, or the token may not read it.
            MonitorError: GitHub can't be read.
        """
        base = f"/repos/{address.repository}/actions"
        run_id, job_id = await self._ids(base, address)
        run = (await self._client.get(f"{base}/runs/{run_id}", shape=_Run)).data
        found = await self._client.pages(f"{base}/runs/{run_id}/jobs", "jobs", {"filter": "latest"}, shape=JobEntry)
        if job_id and job_id not in {job.id for job in found}:
            # The job of an earlier attempt is not among the newest ones.
            found = (*found, (await self._client.get(f"{base}/jobs/{job_id}", shape=JobEntry)).data)
        value = run.value()
        jobs = jobs_of(value.repository, run, found, self._client.skew)
        job = next((one for one in jobs if one.id == job_id), None) or min(jobs, key=_progress, default=None)
        others = tuple(one for one in jobs if one is not job and one.status != "completed")
        reading = JobReading(value, job, others)
        base = f"/repos/{value.repository}/actions"
        match job.status if job else value.status:
            case "waiting":
                return await self._approvals(base, reading)
            case "pending":
                return await self._concurrency(base, reading)
            case "queued" if job:
                return await self._waits(base, reading, job)
        return reading

    async def groups(self, reading: JobReading, names: Iterable[str]) -> JobReading:
        """Return the reading with the owner's runner groups, and who may use those with these names.

        They stay unknown with access to a single repository, which does not include them.
        """
        if self._url.scope is Scope.REPOSITORY:
            return reading
        gaps: list[Gap] = []
        reader = GroupReader(self._client, self._url, frozenset(names), self._clock, Timing())
        part = Part(asyncio.get_running_loop().time() + _GROUPS_WITHIN, gaps)
        found = await part.read("groups", lambda: reader.groups(gaps), "which runner groups are open to it")
        used = reader.used(found)
        lists = await reader.access_lists(used, part)
        groups = {name.casefold(): one for name, one in (found or {}).items()}
        for one in used:
            if one.visibility is Visibility.SELECTED:
                groups[one.name.casefold()] = replace(one, repositories=lists.get(one.id))
        unknown = (*reading.unknown, *(gap.reason for gap in gaps))
        return replace(reading, groups=None if found is None else groups, unknown=unknown)

    async def _ids(self, base: str, address: JobAddress) -> tuple[int, int]:
        """Return the ids of the run and of the job, which is 0 if the address names none."""
        if address.run:
            return address.run, address.job
        if address.number:
            try:
                return (await self._client.get(f"{base}/runs/{address.number}", shape=RunEntry)).data.id, 0
            except Unauthorised:
                pass  # it may be the number of a job
        job_id = address.job or address.number
        return (await self._client.get(f"{base}/jobs/{job_id}", shape=_RunOfJob)).data.run_id, job_id

    async def _approvals(self, base: str, reading: JobReading) -> JobReading:
        path = f"{base}/runs/{reading.run.id}/pending_deployments"
        try:
            found = (await self._client.get(path, shape=list[_Deployment])).data
        except MonitorError as error:
            return _lacking(reading, "who may approve it", error)
        return replace(reading, approvals=tuple(one.value(self._client.skew) for one in found))

    async def _concurrency(self, base: str, reading: JobReading) -> JobReading:
        """Add the concurrency group and the run that is in it. GHES up to 3.19 does not show them."""
        run_id, job_id = reading.run.id, reading.job.id if reading.job else 0
        try:
            listed = await self._client.get(f"{base}/runs/{run_id}/concurrency_groups", shape=_ConcurrencyGroups)
            waits = ((one.group_name, each) for one in listed.data.concurrency_groups for each in one.group_members)
            pending = [(name, each) for name, each in waits if each.status == "pending"]
            # A job may wait in a group of its own, or in that of its whole run.
            pending.sort(key=lambda pair: pair[1].job_id != job_id)
            if not pending:
                return reading
            name, member = pending[0]
            asked: dict[str, str | int] = {"ahead_of_job": member.job_id} if member.job_id else {"ahead_of_run": run_id}
            path = f"{base}/concurrency_groups/{quote(name, safe='')}"
            ahead = (await self._client.get(path, asked, shape=_ConcurrencyGroup)).data.group_members
        except MonitorError as error:
            hidden = isinstance(error, Unauthorised) and not self._client.hosted
            return reading if hidden else _lacking(reading, "what it waits for", error)
        first = next((one for one in ahead if one.status == "in_progress"), None)
        return replace(reading, concurrency=clean(name), ahead=first.value() if first else None)

    async def _waits(self, base: str, reading: JobReading, job: Job) -> JobReading:
        """Add how long jobs with the same labels waited in the newest successful runs."""
        query: dict[str, str | int] = {"status": "success", "exclude_pull_requests": "true", "per_page": ALIKE}
        try:
            runs = (await self._client.get(f"{base}/runs", query, shape=_Runs)).data.workflow_runs
            pages = await gather_all(self._client.get(f"{base}/runs/{run.id}/jobs", shape=_Jobs) for run in runs)
        except MonitorError as error:
            return _lacking(reading, "how long such jobs usually wait", error)
        waits = (
            (one.started_at - one.created_at).total_seconds()
            for page in pages
            for one in page.data.jobs
            if one.begun and one.started_at and one.created_at and folded(one.labels) == folded(job.labels)
        )
        return replace(reading, waits=tuple(max(0.0, wait) for wait in waits))


def _progress(job: Job) -> tuple[int, float]:
    """Sort the jobs of a run: those that wait come first, then running, failed and other ones."""
    rank = {"queued": 0, "pending": 1, "waiting": 1, "requested": 1, "in_progress": 2}.get(job.status, 4)
    return (3 if rank == 4 and job.conclusion == "failure" else rank), job.created_at


def _lacking(reading: JobReading, what: str, error: MonitorError) -> JobReading:
    return replace(reading, unknown=(*reading.unknown, f"{what}: {error}"))
