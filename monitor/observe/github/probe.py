"""Poll one GitHub connection.

Scale sets come from the Actions service. The end-of-life date of each runner version comes from the REST API
(``.../actions/runners/deprecations/{version}``), which github.com and ghe.com have had since September 2026 and GitHub
Enterprise Server lacks.
"""

import asyncio
import math
import re
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

import msgspec

from monitor.model.errors import MonitorError, Unauthorised
from monitor.model.fleet import CanaryWorkflow, Member, Pool, Timing, canary_hosts
from monitor.model.github import (
    FurtherLabels,
    GitHubObservation,
    JobFeed,
    JobRouting,
    Need,
    Needs,
    QueuedJobs,
    Repository,
    RunnerGroup,
    ScaleSetReading,
    ServiceScaleSet,
    Variable,
    Visibility,
)
from monitor.model.kubernetes import owners_of
from monitor.model.ports import Clock
from monitor.model.runner_versions import RunnerVersions, VersionEnd, is_version, version_key
from monitor.model.settings import GitHubAccess
from monitor.model.signal import Answer, Path, Signal, UnknownCause, UnreadPart
from monitor.model.text import count, day
from monitor.model.urls import GitHubUrl, Scope
from monitor.observe.github.api.actions_service import ActionsService
from monitor.observe.github.api.client import GitHubClient
from monitor.observe.github.api.part import Part
from monitor.observe.github.api.responses import gap_of, signal_of
from monitor.observe.github.api.schemas import MetaShape
from monitor.observe.github.groups.access_lists import PART as ACCESS_LISTS
from monitor.observe.github.groups.gates import PART as VARIABLES
from monitor.observe.github.groups.gates import GroupReader, VariableReader
from monitor.observe.github.queue.choice import RepositoryChoice
from monitor.observe.github.queue.kinds import JobKinds
from monitor.observe.github.queue.polled import JobStarts, QueueReader, Waiting, WaitingJob, queue_of, unroutable_of
from monitor.observe.github.queue.traffic import Traffic
from monitor.observe.github.queue.webhooks import MAX_WAITING, Served, WorkflowJobs
from monitor.observe.github.runs.canary_runs import CanaryReader

PART = "scale_sets"


@dataclass(frozen=True, slots=True)
class _Wanted:
    """A scale set that a member needs: its name, its group, and its parking group."""

    group: str
    name: str
    parking_group: str = ""


@dataclass(frozen=True, slots=True)
class _Snapshot:
    """Result of one read of all scale sets. If complete, it is reused for ``pace`` seconds or until the next move."""

    at: float
    moves: int
    signal: Signal
    readings: tuple[ScaleSetReading, ...] | None
    gaps: tuple[UnreadPart, ...]


class ScaleSetReader:
    """Reads scale sets every ``pace`` seconds, after every move that this client sends, and after an incomplete read.

    In between, the last result is returned. Once found, a scale set is read by its id, so one that another process
    moves to a different group is still found. That takes one request per scale set, which does not count against the
    hourly limit of the REST API.

    Args:
        service: the connection's Actions service.
        members: those of the connection.
        clock: current time.
        pace: seconds between two reads.
    """

    def __init__(self, service: ActionsService, members: Iterable[Member], clock: Clock, pace: float) -> None:
        self._service = service
        gates = [(member.gate, member.scale_set) for member in members]
        self._wanted = tuple(
            dict.fromkeys(_Wanted(gate.group, scale_set, gate.parking_group) for gate, scale_set in gates)
        )
        self._clock = clock
        self._pace = pace
        self._ids: dict[_Wanted, int] = {}
        self._last: _Snapshot | None = None

    async def poll(
        self, at: float, deadline: float, gaps: list[UnreadPart]
    ) -> tuple[Signal | None, tuple[ScaleSetReading, ...] | None]:
        """Return the signal and readings for an observation made at ``at``; None if the service is off.

        Args:
            at: the observation's time.
            deadline: by the event loop's clock.
            gaps: receives one entry per scale set that could not be read.
        """
        if not self._service.on or not self._wanted:
            return None, None
        last = self._last
        if last is None or last.gaps or last.moves != self._service.moves or at - last.at >= self._pace:
            last = self._last = await self._read_all(at, deadline)
        gaps.extend(last.gaps)
        signal = Signal(Path.SERVICE, last.signal.answer, at, last.signal.detail, last.signal.cause, last.signal.took)
        return signal, last.readings

    async def _read_all(self, at: float, deadline: float) -> _Snapshot:
        moves, began = self._service.moves, self._clock.now()
        answers = await asyncio.gather(*(self._read(wanted, deadline) for wanted in self._wanted))
        took = self._clock.now() - began
        readings = tuple(one for one in answers if isinstance(one, ScaleSetReading))
        failed = [(wanted, one) for wanted, one in zip(self._wanted, answers, strict=True)
                  if not isinstance(one, ScaleSetReading)]  # fmt: skip
        gaps = tuple(gap_of(PART, error, f"scale set {wanted.name} in {wanted.group}") for wanted, error in failed)
        if readings:
            signal = Signal(Path.SERVICE, Answer.OK, at, count(len(readings), "scale set"), took=took)
        else:
            signal = signal_of(failed[0][1], Path.SERVICE, at=at, took=took)
            gaps = (gap_of(PART, failed[0][1]),)
        return _Snapshot(at, moves, signal, readings or None, gaps)

    async def _read(self, wanted: _Wanted, deadline: float) -> ScaleSetReading | MonitorError | TimeoutError:
        try:
            async with asyncio.timeout_at(deadline):
                return ScaleSetReading(wanted.group, wanted.name, await self._find(wanted))
        except (MonitorError, TimeoutError) as error:
            return error

    async def _find(self, wanted: _Wanted) -> ServiceScaleSet | None:
        known = self._ids.get(wanted)
        if known is not None:
            found = await self._service.scale_set(known)
            if found is not None and found.name.casefold() == wanted.name.casefold():
                return found
            # Recreated with another id, or deleted.
            del self._ids[wanted]
        for group in (wanted.group, wanted.parking_group):
            place = await self._service.group(group) if group else None
            found = await self._service.find(place.id, wanted.name) if place is not None else None
            if found is not None:
                self._ids[wanted] = found.id
                return found
        return None


EVERY = 86400.0
"""Seconds between two requests for the same version, even if GitHub has no data for it (404)."""
AGAIN = 60.0
"""Seconds before a retry after any other error, or if a runner was refused after GitHub's last response."""
MOST = 20
"""Maximum number of versions to look up; the oldest are chosen, because they expire first."""


class _Deprecation(msgspec.Struct, frozen=True):
    """GitHub omits a date, or returns null, if it has set none."""

    runner_version: str
    registration_deprecates_at: datetime | None = None
    runtime_deprecates_at: datetime | None = None


class VersionEndReader:
    """Reads and caches the end-of-life dates of runner versions, each once a day."""

    def __init__(self, client: GitHubClient, url: GitHubUrl, clock: Clock) -> None:
        self._client = client
        self._path = f"{url.path}/actions/runners/deprecations"
        self._clock = clock
        self.ends: dict[str, VersionEnd | None] = {}
        """As in ``GitHubObservation.runner_version_ends``."""
        self._asked: dict[str, float] = {}
        self._answered: dict[str, float] = {}

    async def read(self, versions: RunnerVersions) -> None:
        """Update ``ends`` to these versions; a known date is kept after an error."""
        wanted = sorted(filter(is_version, versions), key=version_key)[:MOST]
        self.ends = {version: end for version, end in self.ends.items() if version in wanted}
        self._asked = {version: at for version, at in self._asked.items() if version in wanted}
        self._answered = {version: at for version, at in self._answered.items() if version in wanted}
        for version in wanted:
            if self._due(version, versions[version]):
                await self._ask(version)

    def _due(self, version: str, newer_than: float) -> bool:
        now, answered = self._clock.now(), self._answered.get(version, -math.inf)
        if answered >= newer_than and now - answered < EVERY:
            return False
        return now - self._asked.get(version, -math.inf) >= AGAIN

    async def _ask(self, version: str) -> None:
        at = self._asked[version] = self._clock.now()
        try:
            found = (await self._client.get(f"{self._path}/{version}", shape=_Deprecation)).data
        except Unauthorised:
            # No endpoint, no permission, or a version that GitHub does not know.
            self.ends = {version: None, **self.ends}
        except MonitorError:
            return
        else:
            registration, runtime = found.registration_deprecates_at, found.runtime_deprecates_at
            end = VersionEnd(_epoch(registration), _epoch(runtime), answered_at=at)
            self.ends = {**self.ends, version: end}
        self._answered[version] = at


def _epoch(at: datetime | None) -> float | None:
    return None if at is None else at.timestamp()


OLDEST = (3, 17)
"""The oldest GHES release whose published API description was compared with the requests sent here."""


def parsed(version: str) -> tuple[int, int] | None:
    """Return the major and minor number of a version such as ``3.19.0``; None for anything else."""
    found = re.match(r"(\d{1,4})\.(\d{1,4})(?!\d)", version)
    return (int(found[1]), int(found[2])) if found else None


def note_on(version: str) -> str:
    """Return a warning about this GHES version; empty if there is none, and for github.com, which has no version."""
    known = parsed(version)
    if known is None or known >= OLDEST:
        return ""
    return f"GHES {known[0]}.{known[1]} is older than {OLDEST[0]}.{OLDEST[1]}, the oldest supported release"


_NAMED = 5
_POLLS_FOR_LISTS = 8
_BUSY_POLLS = 4
"""Polls with a busy runner after which a job of a sentinel repository would have been seen."""
_HOW_TO_WATCH = {False: "set discovery.repositories to true", True: "add one of them to sentinel_repositories"}
"""By whether repositories are chosen. If they are, the clusters haven't shown whose jobs a scale set runs."""
VERSION_EVERY = 3600.0
"""Seconds between two reads of the GHES version."""


class RestProbe:
    """Implements ``ports.GitHubProbe`` over REST.

    ``AccessListReader``, ``RunnerListReader`` and ``QueueReader`` decide when their lists are read; scale sets are
    read as often as access lists.

    Everything else is read at every poll; while nothing changes, nearly all responses are 304 and do not count against
    the limit. Access lists and runners are read only for groups that the connection's pools use.

    Args:
        access: the connection.
        client: client of the connection.
        pools: pools of every connection; other connections' pools are ignored.
        clock: current time.
        timing: poll interval and request timeout; a poll may take two request timeouts.
        jobs: jobs known from webhooks; None if webhooks are off.
        choice: the repositories whose queue is read; None for only the listed ones.
    """

    def __init__(
        self,
        access: GitHubAccess,
        client: GitHubClient,
        pools: tuple[Pool, ...],
        clock: Clock,
        timing: Timing,
        jobs: WorkflowJobs | None = None,
        choice: RepositoryChoice | None = None,
    ) -> None:
        self._access = access
        self._client = client
        self._clock = clock
        self._timing = timing
        self._jobs = jobs
        self._pools = tuple(pool for pool in pools if pool.connection == access.name)
        members = [member for pool in self._pools for member in pool.members]
        self._routing = JobRouting.of(self._pools, {})
        self._canaries = frozenset(name.casefold() for pool in self._pools for name in pool.canary_repositories)
        self._labels: FurtherLabels = {}
        if jobs is not None:
            jobs.watch(self._routing)
            jobs.canary_hosts = canary_hosts(self._pools)
        self._choice = choice or RepositoryChoice(replace(access, chooses_repositories=False), client, Traffic())
        names = frozenset(name for one in members for name in (one.gate.group, one.gate.parking_group) if name)
        self._groups = GroupReader(client, access.url, names, clock, timing)
        pace = max(0.0, timing.freshness - timing.poll)
        self._scale_sets = ScaleSetReader(client.service, members, clock, pace)
        self._variables = VariableReader(client, access.url, members, self._choice.listed, clock, pace)
        self._starts = jobs.starts if jobs is not None else JobStarts()
        self._queues = QueueReader(client, self._choice.listed, clock, self._canaries, self._starts)
        self._queues.canary_hosts = canary_hosts(self._pools)
        self._canary_runs = CanaryReader(client, clock)
        self._version_ends = VersionEndReader(client, access.url, clock)
        self._busy_polls = Counter[str]()
        self._names: dict[int, str] = {}
        self._unroutable: dict[str, QueuedJobs] = {}
        self._waiting: Sequence[WaitingJob] = ()
        self._served: Served | None = None
        self._served_by: list[RunnerGroup] = []
        self._version = ""
        self._version_at: float | None = None

    async def poll(
        self,
        labels: FurtherLabels | None = None,
        runner_versions: RunnerVersions | None = None,
        needs: Needs | None = None,
        queued_before: Collection[int] = (),
        canaries: Mapping[CanaryWorkflow, float] | None = None,
    ) -> GitHubObservation:
        """Poll once, within two request timeouts. Errors are reported in the signal and the gaps."""
        self._learn(labels or {})
        self._queues.queued_before = queued_before
        at = self._clock.now()
        gaps: list[UnreadPart] = []
        part = self._part(gaps)
        try:
            async with asyncio.timeout_at(part.deadline):
                groups = await self._groups.groups(gaps)
        except (MonitorError, TimeoutError) as error:
            return self._failed(error, at)
        self._names = {group.id: group.name for group in (groups or {}).values()}
        used = self._groups.used(groups)
        runners, polled, lists, _, (service, scale_sets), variables = await asyncio.gather(
            self._groups.runners(used, self._by_group(used, needs), part),
            self._read_jobs(part, outcomes=any((needs or {}).values())),
            self._groups.access_lists(used, part),
            part.read("version", self._look_up_version),
            self._scale_sets.poll(at, part.deadline, gaps),
            self._read_variables(part),
        )
        # A failure is no gap. The clusters can still show the start, and `check` reports a missing workflow.
        await Part(part.deadline, []).read("canaries", lambda: self._canary_runs.read(canaries or {}))
        await part.read("runner_version_ends", lambda: self._version_ends.read(runner_versions or {}))
        if groups is not None:
            groups |= _with_lists(used, lists)
            self._learn_access([groups[group.name] for group in used])
            await self._survey([groups[group.name] for group in used], part)
        shut_out = [job for job in polled.jobs if self._lacks_access(job)] if polled else []
        queue = self._queue(polled, part)
        if self._jobs is not None:
            whole = runners is not None and len(runners) >= len(used)
            busy = frozenset[int]().union(*(one.busy_ids for one in (runners or {}).values())) if whole else None
            self._jobs.learn([groups[group.name] for group in used] if groups else (), busy, self._canaries)
        kinds = JobKinds(self._waiting, self._pools, self._labels, self._routing, self._starts)
        return GitHubObservation(
            connection=self._access.name,
            at=at,
            signal=Signal(Path.GITHUB, Answer.OK, at, self._detail(groups), took=self._clock.now() - at),
            groups=groups,
            runners=runners,
            queue=queue,
            variables=variables,
            budget=self._client.budget,
            version=self._version,
            skew=self._client.skew,
            gaps=tuple(gaps),
            service=service,
            scale_sets=scale_sets,
            feed=self._feed(),
            runner_version_ends=self._version_ends.ends,
            waits=self._queues.started(),
            job_starts=self._queues.started_by_scale_set(),
            listed_after_start=self._queues.listed_after_start(),
            overtaken=self._queues.overtaken,
            outcomes=self._queues.outcomes,
            unroutable=self._unroutable,
            kinds=kinds.kinds,
            member_queues=kinds.member_queues,
            without_access=queue_of(shut_out, self._routing, whole=False),
            held_jobs=polled.held_jobs if polled else (),
            runners_skipped=tuple(sorted(self._groups.runner_lists.skipped)),
            canary_starts=self._canary_runs.starts,
            lists_read_at={one.name: read for one in used if (read := self._groups.lists.read_at(one.id)) is not None},
            repositories=self._choice.reading(),
            lists_may_hide_everything=self._groups.lists.may_hide_everything,
        )

    async def complete(self, labels: FurtherLabels | None = None) -> GitHubObservation:
        """Poll once and finish reading long access lists, for commands that poll only once."""
        seen = await self.poll(labels)
        for _ in range(_POLLS_FOR_LISTS):
            if not any(gap.part == ACCESS_LISTS and gap.cause is UnknownCause.STALE for gap in seen.gaps):
                break
            part = self._part([gap for gap in seen.gaps if gap.part != ACCESS_LISTS])
            used = self._groups.used(dict(seen.groups or {}))
            listed = _with_lists(used, await self._groups.access_lists(used, part))
            seen = replace(seen, groups={**(seen.groups or {}), **listed}, gaps=tuple(part.gaps))
        return seen

    async def close(self) -> None:
        """Close the HTTP connections."""
        await self._client.close()

    def _part(self, gaps: list[UnreadPart]) -> Part:
        return Part(asyncio.get_running_loop().time() + 2 * self._timing.request_timeout, gaps)

    def _learn(self, labels: FurtherLabels) -> None:
        """Update the labels of scale sets; jobs are matched again only after a change."""
        own = {member.name: labels.get(member.name) for pool in self._pools for member in pool.members}
        if own != self._labels:
            self._labels, self._routing = own, JobRouting.of(self._pools, own)
            if self._jobs is not None:
                self._jobs.watch(self._routing)

    def _by_group(self, groups: list[RunnerGroup], needs: Needs | None) -> dict[int, Need]:
        """Return the greatest need of each group's members, by group id."""
        if needs is None:
            return {group.id: Need.URGENT for group in groups}
        found: dict[str, Need] = {}
        for member in (member for pool in self._pools for member in pool.members) if needs else ():
            need = max(needs.get(member.cluster, Need.LOW), needs.get(member.name, Need.LOW))
            group = member.gate.group.casefold()
            found[group] = max(need, found.get(group, need))
        return {group.id: found.get(group.name.casefold(), Need.LOW) for group in groups}

    def _failed(self, error: MonitorError | TimeoutError, at: float) -> GitHubObservation:
        """Return the observation for a poll that could not read the groups; no further requests are sent.

        Jobs known from webhooks are still valid.
        """
        whole = self._jobs is not None and self._jobs.value(self._names).whole
        waits = [] if whole or not (self._reads_queue or self._jobs) else ["queue"]
        queue = queue_of(self._jobs.waiting(), self._routing, whole=whole) if self._jobs is not None else {}
        groups = [] if self._access.url.scope is Scope.REPOSITORY else ["groups"]
        parts = [*groups, "runners", *waits, *([VARIABLES] if self._variables.on else [])]
        return GitHubObservation(
            connection=self._access.name,
            at=at,
            signal=signal_of(error, Path.GITHUB, at=at, took=self._clock.now() - at),
            queue=queue or None,
            budget=self._client.budget,
            version=self._version,
            skew=self._client.skew,
            gaps=tuple(gap_of(part, error) for part in parts),
            feed=self._feed(),
            runner_version_ends=self._version_ends.ends,
            repositories=self._choice.reading(),
        )

    def _detail(self, groups: dict[str, RunnerGroup] | None) -> str:
        found = "repository runners" if groups is None else count(len(groups), "runner group")
        ends_at = self._client.api_ends_at
        end = f"upgrade arc-monitor before GitHub retires its API version on {day(ends_at)}" if ends_at else ""
        return "; ".join(filter(None, (found, note_on(self._version), end)))

    def _feed(self) -> JobFeed | None:
        return self._jobs.value(self._names) if self._jobs is not None else None

    def _learn_access(self, groups: list[RunnerGroup]) -> None:
        """Add the repositories that these groups allow. The lists may be long, and rarely change."""
        if groups != self._served_by:
            self._served, self._served_by = Served.of(groups, self._served), groups

    def _lacks_access(self, job: WaitingJob) -> bool:
        """Return whether no runner group allows a job's repository, or has allowed it since this process started."""
        served = self._served
        # If only canaries are allowed, all groups are closed. That is an outage, and the job is one of its victims.
        if served is None or served.names <= self._canaries or not job.repository:
            return False
        return not served.lets_in(job.repository)

    @property
    def _reads_queue(self) -> bool:
        return bool(self._choice.listed or self._choice.chosen)

    async def _survey(self, groups: list[RunnerGroup], part: Part) -> None:
        """Look for the repositories that use the pools, once the access lists show which may. A failure is no gap."""
        if all(group.repositories is not None or group.visibility is not Visibility.SELECTED for group in groups):
            await Part(part.deadline, []).read("survey", lambda: self._choice.survey(groups, self._clock.now()))

    async def _read_jobs(self, part: Part, *, outcomes: bool) -> Waiting | None:
        """Return the queued jobs of the repositories, and verify those that webhooks have reported."""
        polled, choice = None, self._choice
        choice.update(self._pools, self._routing, self._queues.spare_requests(), self._clock.now())
        if self._reads_queue:
            polled = await part.read(
                "queue", lambda: self._queues.read(self._routing, choice.chosen, outcomes=outcomes)
            )
        if polled is not None:
            choice.learn(polled)
        if (jobs := self._jobs) is not None:
            await part.read("feed", lambda: jobs.confirm(self._client), "can't verify queued jobs")
        return polled

    def _queue(self, polled: Waiting | None, part: Part) -> dict[str, QueuedJobs] | None:
        """Return queued jobs by scale set, from the repositories and from webhooks."""
        listed = self._waiting = [job for job in polled.jobs if not self._lacks_access(job)] if polled else []
        self._unroutable = unroutable_of(self._waiting, self._routing)
        jobs = self._jobs
        if jobs is None:
            return None if polled is None else self._from_repositories(listed, polled, part)
        feed = jobs.value(self._names)
        waiting = [*jobs.waiting(), *(job for job in listed if not jobs.taken_up(job.id))]
        self._waiting = waiting
        if feed.whole:
            return self._by_scale_set(waiting, "", part)
        if polled is not None:
            return self._from_repositories(waiting, polled, part)
        if self._reads_queue:  # which has a gap already
            return queue_of(waiting, self._routing, whole=False) or None
        why = "no deliveries yet" if feed.since is None else "deliveries started too recently or have stopped"
        if jobs.overflowed:
            why = f"more than {MAX_WAITING:,} jobs were queued"
        return self._by_scale_set(waiting, f"webhook data is incomplete ({why})", part)

    def _from_repositories(
        self, waiting: Iterable[WaitingJob], polled: Waiting, part: Part
    ) -> dict[str, QueuedJobs] | None:
        """Return queued jobs by scale set, when webhooks don't show all of them."""
        uncovered = (pool for pool in self._pools if not self._choice.covers(pool.name))
        sampled = frozenset(member.scale_set for pool in uncovered for member in pool.members)
        return self._by_scale_set(waiting, _unread(polled), part, self._unwatched() - sampled, sampled)

    def _unwatched(self) -> frozenset[str]:
        """Return the scale sets that only other repositories use, so that their queued jobs are unknown.

        Their runners were busy in several polls, and no job of the sentinel repositories has ever asked for them.
        """
        unused = self._routing.names - self._queues.used(self._routing)
        busy = {owner for name in self._groups.runner_lists.busy_sets for owner in owners_of(name)}
        self._busy_polls.update(name for name in unused if name.casefold() in busy)
        return frozenset(name for name in unused if self._busy_polls[name] >= _BUSY_POLLS)

    def _by_scale_set(
        self,
        waiting: Iterable[WaitingJob],
        unread: str,
        part: Part,
        unwatched: frozenset[str] = frozenset(),
        sampled: frozenset[str] = frozenset(),
    ) -> dict[str, QueuedJobs] | None:
        """Return queued jobs by scale set.

        A scale set without jobs is missing if more may be queued (``unread`` is the reason), if its labels were not
        read, or if it is one of ``unwatched`` or ``sampled``. Many jobs of the latter come from other repositories, so
        their count is a lower bound. That is normal in a large organisation, and therefore no gap.
        """
        queue = queue_of(waiting, self._routing, whole=not unread)
        for name in sampled & queue.keys():
            if (jobs := queue.pop(name)).count:
                queue[name] = replace(jobs, partial=True)
        unknown = [name for name in sorted(unwatched) if name in queue and not queue[name].count]
        if unknown:
            queue = {name: jobs for name, jobs in queue.items() if name not in unknown}
            reason = (
                f"queue length unknown for {', '.join(unknown[:_NAMED])}: running jobs come from unmonitored"
                f" repositories; {_HOW_TO_WATCH[self._access.chooses_repositories]}"
            )
            part.gaps.append(UnreadPart("queue", reason, UnknownCause.STALE))
        missing = sorted(self._routing.names - queue.keys() - set(unknown) - sampled)
        if missing:
            why = unread or "can't match queued jobs until the scale set labels have been read"
            more = f" and {len(missing) - _NAMED} more" if len(missing) > _NAMED else ""
            reason = f"queue length unknown for {', '.join(missing[:_NAMED])}{more}: {why}"
            part.gaps.append(UnreadPart("queue", reason, UnknownCause.STALE))
        return queue or None

    async def _read_variables(self, part: Part) -> dict[str, Variable] | None:
        return await part.read(VARIABLES, self._variables.read) if self._variables.on else None

    async def _look_up_version(self) -> None:
        now = self._clock.now()
        if self._access.url.hosted or (self._version_at is not None and now - self._version_at < VERSION_EVERY):
            return
        self._version = (await self._client.get("/meta", shape=MetaShape)).data.installed_version
        self._version_at = now


def _with_lists(groups: list[RunnerGroup], lists: Mapping[int, tuple[Repository, ...]]) -> dict[str, RunnerGroup]:
    """Return the groups that have an access list by name, each with its list."""
    selected = (group for group in groups if group.visibility is Visibility.SELECTED)
    return {group.name: replace(group, repositories=lists.get(group.id)) for group in selected}


def _unread(polled: Waiting) -> str:
    """Return why more jobs may be queued in the repositories that are read; empty if all were read."""
    return f"{count(polled.unopened, 'active run')} in sentinel repositories not checked" if polled.unopened else ""
