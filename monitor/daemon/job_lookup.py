"""Explain one job for the daemon's API, from the newest cycle and a few requests to GitHub.

Lookups have their own clients and their own allowance of requests, so they can't delay or starve monitoring.
"""

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import replace
from urllib.parse import urlsplit

import structlog

from monitor.daemon.components import Components, Seams
from monitor.explain.finished_job import with_log
from monitor.explain.job_options import being_deleted, configured, installed_in, with_records
from monitor.explain.job_place import explain
from monitor.explain.job_routing import is_hosted
from monitor.model.errors import MonitorError, Refused, Transient, Unauthorised
from monitor.model.github import Job, JobRouting, RunnerGroup, Visibility
from monitor.model.job_place import ClusterReading, InstalledScaleSet, JobReading, RunnerTrace
from monitor.model.ports import Clock, Store
from monitor.model.settings import GitHubAccess, Settings
from monitor.model.signal import Answer, UnknownCause
from monitor.model.status import Status
from monitor.model.urls import GitHubUrl, JobAddress, Scope
from monitor.model.verdict import Assessment
from monitor.observe.github.api.client import GitHubClient
from monitor.observe.github.runs.job_reader import JobReader
from monitor.records.job_log.lookup import logged_job
from monitor.terminal.explain.job_answer import PATH, JobAnswer, job_answer

log = structlog.get_logger(__name__)

REQUESTS_PER_HOUR = 400
"""Counted GitHub requests that all lookups of one process may use. A lookup takes 2 to about 20."""

BURST = 100
"""Requests that may be used at once."""

RESERVE = 0.25
"""Share of a connection's hourly limit that is left to monitoring and switches."""

CACHED_FOR = 15.0
"""Seconds for which an answer is repeated."""

MOST_WAITING = 4
"""Lookups that may run or wait at one time; they run one after the other."""

TIME_LIMIT = 20.0
STALE_AFTER = 60.0
"""Age in seconds from which a cycle's results are not used."""

NOT_FOUND = "job not found, or the daemon has no access to it"
"""The same text for a missing and a forbidden job, so that it does not reveal which repositories exist."""


class Allowance:
    """A token bucket of requests. A lookup is charged afterwards, so the balance may be negative."""

    def __init__(self, now: float) -> None:
        self._balance, self._at = float(BURST), now

    def wait(self, now: float) -> float:
        """Return the seconds until a lookup may start; 0 if it may now."""
        self._balance = min(BURST, self._balance + max(0.0, now - self._at) * REQUESTS_PER_HOUR / 3600)
        self._at = now
        return max(0.0, 1 - self._balance) * 3600 / REQUESTS_PER_HOUR

    def charge(self, requests: int) -> None:
        """Count the requests of a lookup; one that needed no counted request still costs one."""
        self._balance -= max(1, requests)


class JobLookup:
    """Answers where a job is."""

    def __init__(self, seams: Seams, clock: Clock, store: Store | None = None) -> None:
        self._seams = seams
        self._store = store
        self._clock = clock
        self._newest: tuple[Status, Components] | None = None
        self._clients: dict[str, tuple[GitHubAccess, GitHubClient]] = {}
        self._allowance = Allowance(clock.now())
        self._answers: dict[JobAddress, JobAnswer] = {}
        self._turn = asyncio.Lock()
        self._waiting = 0

    def update(self, status: Status, components: Components) -> None:
        """Use the results of this cycle from now on."""
        self._newest = status, components

    async def close(self) -> None:
        """Close the connections."""
        await asyncio.gather(*(client.close() for _, client in self._clients.values()))

    async def answer(self, address: JobAddress) -> JobAnswer:
        """Return the answer for a job. No error's message has anything from GitHub.

        Raises:
            Unauthorised: there is no such job, or no connection may read it.
            Refused: there were too many lookups; ``reason`` says when to try again.
            Transient: the daemon has no recent data, or GitHub does not answer.
        """
        if self._waiting >= MOST_WAITING:
            raise Refused("busy", "too many lookups in progress; try again in a minute")
        self._waiting += 1
        try:
            async with self._turn:
                now = self._clock.now()
                self._answers = {key: known for key, known in self._answers.items() if now - known.at < CACHED_FOR}
                if address not in self._answers:
                    self._answers[address] = await self._look_up(address, now)
                return self._answers[address]
        finally:
            self._waiting -= 1

    async def _look_up(self, address: JobAddress, now: float) -> JobAnswer:
        if self._newest is None or now - self._newest[0].at > STALE_AFTER:
            raise Transient("the daemon has no recent data; try again in a minute")
        status, components = self._newest
        connections = connections_for(address, tuple(components.settings.connections.values()))
        if not connections:
            raise Unauthorised(NOT_FOUND)
        self._admit(status, connections[0], now)
        access = reading_access(connections[0], address.repository)
        client = await self._client(connections[0], components.settings)
        before = client.counters.counted
        try:
            async with asyncio.timeout(TIME_LIMIT):
                reading = await _read(JobReader(client, access.url, self._clock), address, status)
                trace = await _trace(reading.job, components)
        except (MonitorError, TimeoutError) as error:
            log.info("job lookup failed", connection=access.name, reason=str(error) or "timed out")
            if isinstance(error, Unauthorised):
                raise Unauthorised(NOT_FOUND) from None
            raise Transient("the request to GitHub failed; try again in a minute") from None
        finally:
            self._allowance.charge(client.counters.counted - before)
        reading = replace(reading, groups=_groups(status, connections, reading))
        clusters = await asyncio.to_thread(_clusters, status, components.settings, reading.job, trace)
        place = explain(reading, clusters, status.fleet.thresholds, self._clock.now())
        logged = await logged_job(self._store, reading.job) if self._store else None
        anonymous = PATH in components.settings.web.open_paths
        return job_answer(address, with_log(place, reading, logged, now), now, anonymous=anonymous)

    def _admit(self, status: Status, access: GitHubAccess, now: float) -> None:
        seen = status.snapshot.github.get(access.name)
        budget, wait = seen.budget if seen else None, self._allowance.wait(now)
        if budget is not None and budget.remaining < RESERVE * budget.limit:
            wait = max(wait, budget.reset_at - now)
        if wait > 0:
            message = f"job lookups have used up their share of GitHub's rate limit; try again in {wait + 1:.0f}s"
            raise Refused(UnknownCause.RATE_LIMITED, message)

    async def _client(self, access: GitHubAccess, settings: Settings) -> GitHubClient:
        known = self._clients.get(access.name)
        if known is None or known[0] != access:
            if known is not None:
                await known[1].close()
            client = self._seams.github(_with_runs(access), settings.fleet.timing, self._clock)
            known = self._clients[access.name] = access, client
        return known[1]


def connections_for(address: JobAddress, connections: Sequence[GitHubAccess]) -> list[GitHubAccess]:
    """Return the connections that may read an address's repository, those of an enterprise last.

    The address may come from anyone, so a connection is used only for its own host.
    """
    host = urlsplit(address.origin).netloc.removeprefix("www.")
    there = [one for one in connections if not host or urlsplit(one.url.url).netloc.removeprefix("www.") == host]
    covering = (access for access in there if access.url.covers(address.repository))
    return sorted(covering, key=lambda access: access.url.scope is Scope.ENTERPRISE)


def reading_access(access: GitHubAccess, repository: str) -> GitHubAccess:
    """Return a connection for reading the runs of a repository, and the runners of its owner."""
    parts = urlsplit(access.url.url)
    owner = GitHubUrl.parse(f"{parts.scheme}://{parts.netloc}/{repository.partition('/')[0]}")
    return replace(_with_runs(access), url=access.url if access.url.scope is Scope.REPOSITORY else owner)


def _with_runs(access: GitHubAccess) -> GitHubAccess:
    """Return a connection whose App token includes *Actions: read*: tokens are requested for what is configured."""
    return replace(access, runs=True, variables=False)


def unread_members(
    job: Job, cluster: str, settings: Settings, assessment: Assessment | None, kubectl: str, *, silent: bool
) -> Iterator[InstalledScaleSet]:
    """Yield the configured scale sets of a cluster that can't be read, as far as they may take the job."""
    fleet = settings.fleet
    fit = JobRouting.of(fleet.pools.values(), assessment.labels if assessment else {}).candidates(job.labels)
    for member in fleet.members:
        if member.cluster == cluster and member.scale_set in fit.fit | fit.unread:
            url = settings.connections[member.gate.connection].url.url
            yield configured(member, url, job.labels, kubectl, silent=silent)


async def _read(reader: JobReader, address: JobAddress, status: Status) -> JobReading:
    """Read a job, and the runners outside scale sets if it is queued and no pool has its labels."""
    reading = await reader.read(address)
    job = reading.job
    if job is None or job.status != "queued" or is_hosted(job):
        return reading
    routing = JobRouting.of(status.fleet.pools.values(), status.assessment.labels)
    return reading if routing.candidates(job.labels).fit else await reader.runners(reading, job)


async def _trace(job: Job | None, components: Components) -> RunnerTrace | None:
    """Return what the clusters of a running job's runner group have of its runner."""
    if job is None or job.status != "in_progress" or not job.runner:
        return None
    members = components.settings.fleet.members
    for name in sorted({member.cluster for member in members if member.gate.group.casefold() == job.group.casefold()}):
        try:
            if trace := await components.probes.clusters[name].trace(job.runner):
                return trace
        except MonitorError:
            continue  # its newest observation shows that it can't be read
    return None


def _groups(status: Status, connections: Sequence[GitHubAccess], reading: JobReading) -> tuple[RunnerGroup, ...] | None:
    """Return the runner groups of the newest polls as the repository's owner sees them; None if some are unknown."""
    owner, groups = reading.run.repository.partition("/")[0].casefold(), list[RunnerGroup]()
    for access in connections:
        seen = status.snapshot.github.get(access.name)
        if access.url.scope is Scope.REPOSITORY:
            continue
        if seen is None or seen.groups is None:
            return None
        for group in seen.groups.values():
            if access.url.scope is Scope.ORGANIZATION:
                groups.append(group)
            elif _shared_with(group, owner):
                groups.append(replace(group, inherited=True, visibility=Visibility.ALL))
    return tuple(groups)


def _shared_with(group: RunnerGroup, owner: str) -> bool:
    """Return whether an enterprise's group, whose list has organisations, may admit this one."""
    listed = group.repositories if group.visibility is Visibility.SELECTED else None
    return listed is None or owner in {organization.full_name.casefold() for organization in listed}


def _clusters(status: Status, settings: Settings, job: Job | None, trace: RunnerTrace | None) -> ClusterReading:
    """Return what the newest polls of the clusters show of a job."""
    if job is None or job.status not in {"queued", "in_progress"}:
        return ClusterReading()
    fleet, assessment = status.fleet, status.assessment
    scale_sets, read, unread = list[InstalledScaleSet](), list[str](), dict[str, str]()
    for name in fleet.clusters:
        seen = status.snapshot.clusters.get(name)
        if seen is not None and seen.scale_sets is not None and status.at - seen.at <= fleet.timing.freshness:
            read.append(name)
            scale_sets += installed_in(seen, "kubectl", fleet, assessment)
            continue
        silent = seen is not None and seen.signal.answer is Answer.UNREACHABLE
        if members := list(unread_members(job, name, settings, assessment, "kubectl", silent=silent)):
            unread[name] = "no data"
            scale_sets += members
    return ClusterReading(
        tuple(read),
        with_records(scale_sets, status.member_records),
        unread,
        trace=trace,
        deleting=being_deleted(status.snapshot.clusters[name] for name in read),
    )
