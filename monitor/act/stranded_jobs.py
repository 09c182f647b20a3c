"""Find the jobs that a switch leaves behind, on request and after a switch, and re-run their workflows.

A run with a job that has started is not cancelled. Its jobs are read right before the request, because the run's own
status does not show that: it stays ``queued`` while one job runs and another waits.

Only a few runs at a time, so that a cycle is never delayed. The progress of each run is stored in the request before
anything is sent: a new leader continues from there, and a cancelled run is either re-run or reported with the command
for it. If a response is lost, the request is repeated.

A search reads many runs. It runs in parallel to the cycles, of which one waits a moment for it: during an outage, a
search must not delay a switch.

A rescue cancels a run and re-runs it once that has ended. It runs only on an operator's request and for configured
repositories.

A search only reads, on the monitor lane, which leaves part of GitHub's limit for switches. Unreadable data are read
again later; until then the result is unknown, not empty.
"""

import asyncio
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum

import structlog

from monitor.act.gate_writer import Guard
from monitor.decide.manual import members_named, refuse_stopped
from monitor.decide.situation import Situation
from monitor.decide.stranded_jobs import stranded, suspected
from monitor.model.errors import Conflict, MonitorError, Refused, Transient
from monitor.model.fleet import Fleet, Member
from monitor.model.github import Run
from monitor.model.ports import Clock, ClusterProbe, Jobs, Store
from monitor.model.request import Request, RequestState
from monitor.model.settings import RescueSettings
from monitor.model.switch import HistoryEntry, StrandedJob, free_line
from monitor.model.verdict import Assessment

log = structlog.get_logger(__name__)

AT_ONCE = 3
"""Runs cancelled per cycle: writes to GitHub are a second apart."""

TIME_LIMIT = 300.0
"""Seconds after which unfinished runs are left to the operator."""

CANCELLED = "cancelled"
"""GitHub's conclusion of a cancelled run."""

RUNNING = frozenset({"queued", "in_progress", "waiting", "requested", "pending"})
"""GitHub's statuses of an unfinished run."""


class Stage(StrEnum):
    """Progress of a run; in CANCELLING and RERUNNING a request was sent that may be unanswered.

    The last two are final: the run was re-run, or is left to the operator.
    """

    WAITING = "waiting"
    CANCELLING = "cancelling"
    CANCELLED = "cancelled"
    RERUNNING = "rerunning"
    RESCUED = "rescued"
    LEFT = "left"


@dataclass(frozen=True, slots=True)
class Rescued:
    """A run and the progress of its rescue.

    Attributes:
        result: what happened, as text.
        place: the repository in the form that GitHub's command line needs.
    """

    connection: str
    repository: str
    id: int
    stage: Stage = Stage.WAITING
    result: str = ""
    place: str = ""

    def __str__(self) -> str:
        return f"{self.repository}#{self.id}"

    @property
    def over(self) -> bool:
        """Return whether no more requests are sent for it."""
        return self.stage in {Stage.RESCUED, Stage.LEFT}

    def left(self, why: str) -> "Rescued":
        """Return the run as left to the operator, with the command that finishes the rescue."""
        sent = self.stage in {Stage.CANCELLED, Stage.RERUNNING}
        line = free_line(self.place or self.repository, self.id, cancelled=sent)
        return replace(self, stage=Stage.LEFT, result=f"{why}; then: {line}")


class Rescue:
    """Advances the runs of a request by one step in each cycle."""

    def __init__(self, store: Store, jobs: Jobs, guard: Guard, clock: Clock) -> None:
        self._store = store
        self._jobs = jobs
        self._guard = guard
        self._clock = clock

    async def begin(self, request: Request, runs: Sequence[Rescued]) -> Request:
        """Return the request with these runs; nothing is sent yet. Raises Transient if the store can't be written."""
        names, now = ", ".join(map(str, runs)), self._clock.now()
        entry = f"{request.by} requested to cancel and re-run: {names}"
        await self._store.record(HistoryEntry(now, "", "rescue begun", entry, by=request.by))
        begun = replace(request, arguments={**request.arguments, "began": str(now)})
        return replace(_noted(begun, runs), state=RequestState.RUNNING, answer=f"rescuing {names}")

    async def go_on(self, request: Request) -> Request:
        """Advance a few runs; answer the request once all are finished.

        Raises Transient if the store can't be written.
        """
        runs = _runs(request)
        late = self._clock.now() > float(request.arguments["began"]) + TIME_LIMIT
        asked = await self._next(runs, late=late)
        if asked != runs:
            await self._store.answer(_noted(request, asked))
        after = [await self._step(run, first=run != before) for run, before in zip(asked, runs, strict=True)]
        if late:
            after = [run if run.over else run.left(f"{run.stage}, timed out") for run in after]
        noted = _noted(request, after)
        if not all(run.over for run in after):
            return noted
        text = "\n".join(f"{run}: {run.result}" for run in after)
        await self._store.record(HistoryEntry(self._clock.now(), "", "rescue ended", text, by=request.by))
        code = "ok" if all(run.stage is Stage.RESCUED for run in after) else "incomplete"
        return replace(noted, state=RequestState.DONE, code=code, answer=text)

    async def _next(self, runs: Sequence[Rescued], *, late: bool) -> list[Rescued]:
        """Return the runs with the stage that is due now; when it is late, no further run is cancelled."""
        free = 0 if late else AT_ONCE - sum(run.stage is Stage.CANCELLING for run in runs)
        found = []
        for run in runs:
            stage = run.stage
            if stage is Stage.WAITING and free > 0 and await self._may_send():
                stage, free = Stage.CANCELLING, free - 1
            elif stage is Stage.CANCELLED and await self._may_send():
                run = await self._after_cancel(run)  # noqa: PLW2901 - the same run, further
                stage = run.stage
            found.append(replace(run, stage=stage))
        return found

    async def _step(self, run: Rescued, *, first: bool) -> Rescued:
        """Return the run after the request for its stage; ``first`` if nothing was sent for it before."""
        try:
            match run.stage:
                case Stage.CANCELLING:
                    return await self._cancel(run, first=first)
                case Stage.RERUNNING:
                    return await self._rerun(run, first=first)
                case _:
                    return run
        except Transient:
            return run
        except MonitorError as error:
            return run.left(str(error))

    async def _cancel(self, run: Rescued, *, first: bool) -> Rescued:
        if await self._begun(run):
            if first:
                return replace(run, stage=Stage.LEFT, result="not cancelled: one of its jobs has started")
            # An earlier request may have been carried out. Another one could stop a job that runs well.
            return replace(run, stage=Stage.CANCELLED)
        try:
            await self._guard.epochs({})
            await self._jobs.cancel(run.connection, run.repository, run.id)
        except Conflict:
            if first:
                return replace(run, stage=Stage.LEFT, result="not cancelled: it had ended already")
            # It ended after an earlier request whose response was lost.
        return replace(run, stage=Stage.CANCELLED)

    async def _rerun(self, run: Rescued, *, first: bool) -> Rescued:
        if first or await self._status(run) == CANCELLED:
            await self._guard.epochs({})
            # A job may have started, and even succeeded, before the cancellation took effect.
            await self._jobs.rerun(run.connection, run.repository, run.id, failed=await self._begun(run))
        return replace(run, stage=Stage.RESCUED, result="re-run")

    async def _may_send(self) -> bool:
        try:
            await self._guard.epochs({})
        except MonitorError:
            return False
        return True

    async def _after_cancel(self, run: Rescued) -> Rescued:
        """Return the run, to be re-run if the cancellation has ended it.

        A run that finished by itself has done its work.
        """
        try:
            status = await self._status(run)
        except MonitorError:
            return run
        if status == CANCELLED:
            return replace(run, stage=Stage.RERUNNING)
        if status in RUNNING:
            return run
        return replace(run, stage=Stage.LEFT, result=f"not re-run: it ended by itself ({status})")

    async def _begun(self, run: Rescued) -> bool:
        return await self._jobs.begun(run.connection, run.repository, run.id)

    async def _status(self, run: Rescued) -> str:
        return await self._jobs.run_status(run.connection, run.repository, run.id)


def is_rescue(request: Request) -> bool:
    """Return whether the request has a rescue in progress."""
    return request.state is RequestState.RUNNING and "runs" in request.arguments


def _noted(request: Request, runs: Sequence[Rescued]) -> Request:
    """Return the request with the progress of each run."""
    plain = json.dumps([[run.connection, run.repository, run.id, run.stage, run.result, run.place] for run in runs])
    return replace(request, arguments={**request.arguments, "runs": plain})


def _runs(request: Request) -> list[Rescued]:
    found = json.loads(request.arguments["runs"])
    return [
        Rescued(str(where), str(what), int(number), Stage(stage), *result)
        for where, what, number, stage, *result in found
    ]


MOST_RUNS = 100
"""Most runs per connection whose jobs one search reads: an operator is waiting, and monitoring needs requests too."""


@dataclass(frozen=True, slots=True)
class Found:
    """Result of a search.

    Attributes:
        jobs: the stranded jobs.
        asked: the sources that were read, and ``unknown`` what can't be known; each as a line of text.
        unread: runs whose jobs could not be read.
    """

    jobs: tuple[StrandedJob, ...] = ()
    asked: tuple[str, ...] = ()
    unknown: tuple[str, ...] = ()
    unread: frozenset[Run] = frozenset()


class StrandedJobSearch:
    """Searches at GitHub, and in clusters for runs that their runners have started and may not finish."""

    def __init__(self, fleet: Fleet, jobs: Jobs, clusters: Mapping[str, ClusterProbe]) -> None:
        self._fleet = fleet
        self._jobs = jobs
        self._clusters = clusters

    async def find(
        self,
        members: Sequence[Member],
        situation: Situation,
        assessment: Assessment,
        again: Sequence[StrandedJob] = (),
    ) -> Found:
        """Return the stranded jobs of these members.

        Args:
            members: members that the jobs may be assigned to.
            situation: the stored state.
            assessment: the newest one.
            again: jobs that were stranded before, whose runs are read first.

        Raises:
            MonitorError: the runs of no sentinel repository can be listed.
        """
        names = {member.name for member in members}
        connections = {self._fleet.pools[member.pool].connection for member in members}
        runs, asked, unknown = await self._at_work(suspected(members, assessment, situation))
        out_of_reach = frozenset(
            (job.repository, job.run_id) for job in again if self.connection(job) not in connections
        )
        found = Found((), tuple(asked), tuple(unknown), out_of_reach)
        for connection in sorted(connections):
            before = [(job.repository, job.run_id) for job in again if self.connection(job) == connection]
            theirs = sorted(run for run, where in runs.items() if connection in where)
            seen = await self._jobs.unfinished(connection, [*before, *theirs], MOST_RUNS)
            jobs = stranded(self._fleet, seen.jobs, assessment, situation, connection)
            found = Found(
                (*found.jobs, *(job for job in jobs if job.member in names)),
                (*found.asked, *seen.asked),
                (*found.unknown, *seen.unknown),
                found.unread | seen.unread,
            )
        return found

    def connection(self, job: StrandedJob) -> str:
        """Return the connection for a job's run; empty if the pool is not configured any more."""
        pool = self._fleet.pools.get(job.member.rpartition("@")[0])
        return pool.connection if pool else ""

    async def _at_work(self, suspects: Sequence[Member]) -> tuple[dict[Run, set[str]], list[str], list[str]]:
        """Return the runs that runners in the suspected members' clusters have started, each with its connections."""
        runs: dict[Run, set[str]] = {}
        asked, unknown = [], []
        for cluster in sorted({member.cluster for member in suspects}):
            connections = {self._fleet.pools[one.pool].connection for one in suspects if one.cluster == cluster}
            try:
                there = await self._clusters[cluster].runs()
            except MonitorError as error:
                unknown.append(f"the jobs that runners of {cluster} had begun: {error}")
                continue
            asked.append(f"the jobs that runners of cluster {cluster} have begun: {len(there)} runs")
            for run in there:
                runs.setdefault(run, set()).update(connections)
        return runs, asked, unknown


A_MOMENT = 1.0
"""Seconds that the cycle which starts a search waits for it, as most searches are quick."""

MOST_LISTED = 1000
"""Most jobs in one answer, which has to fit into the store."""


class Stranded:
    """Answers requests to find and rescue stranded jobs."""

    def __init__(
        self,
        fleet: Fleet,
        store: Store,
        jobs: Jobs,
        search: StrandedJobSearch,
        guard: Guard,
        clock: Clock,
        rescue: RescueSettings,
    ) -> None:
        self._fleet = fleet
        self._search = search
        self._clock = clock
        self._allowed = rescue
        self._rescue = Rescue(store, jobs, guard, clock)
        self._searches: dict[str, asyncio.Task[Found]] = {}

    async def answer(self, request: Request, situation: Situation, assessment: Assessment) -> Request:
        """List stranded jobs, and start their rescue if requested.

        Returns:
            The answered request; the same object while the search is running.

        Raises:
            Refused: the name is unknown, or no repository may be rescued.
            MonitorError: the jobs can't be read completely.
        """
        if is_rescue(request):
            return await self._rescue.go_on(request)
        members = members_named(self._fleet, request.target) if request.target else self._fleet.members
        search = self._searches.get(request.id)
        if search is None:
            search = asyncio.create_task(self._search.find(members, situation, assessment))
            search.add_done_callback(_ignore_error)
            self._searches[request.id] = search
            await asyncio.wait({search}, timeout=A_MOMENT)
        if not search.done():
            return request
        del self._searches[request.id]
        found = search.result()
        named, more = found.jobs[:MOST_LISTED], len(found.jobs) - MOST_LISTED
        listing = _lines(named) or ["no job is known to be stranded"]
        listing += [f"and {more} more: ask for one cluster, pool or member"] if more > 0 else []
        sources = [*(f"asked: {line}" for line in found.asked), *(f"not known: {line}" for line in found.unknown)]
        text = "\n".join([*listing, *sources])
        data = {
            "jobs": json.dumps([_plain(job) for job in named]),
            "sources": json.dumps({"asked": found.asked, "not_known": found.unknown}),
        }
        arguments = {**request.arguments, **data}
        listed = replace(request, state=RequestState.DONE, code="ok", answer=text, arguments=arguments)
        if request.arguments.get("rescue") != "true":
            return listed
        refuse_stopped(situation)
        runs = self._to_rescue(found.jobs)
        if request.dry_run:
            calls = [f"  POST {_path(run)}/{verb}" for run in runs for verb in ("cancel", "rerun")]
            calls_text = "\n".join(calls) or "  no request: none of them may be rescued"
            return replace(listed, answer=f"{text}\nrescue would send:\n{calls_text}")
        if not runs:
            raise Refused(
                "nothing-to-do",
                f"none of {len(found.jobs)} may be rescued: wrong repository, too old, or a job has started",
            )
        return await self._rescue.begin(request, runs)

    def _to_rescue(self, found: Sequence[StrandedJob]) -> list[Rescued]:
        """Return the runs that may be rescued, oldest first, without duplicates."""
        if not self._allowed.repositories:
            raise Refused("not-allowed", "no repository may be rescued; name some in automation.rescue_repositories")
        allowed = {name.casefold() for name in self._allowed.repositories}
        oldest = self._clock.now() - self._allowed.max_age
        runs = [
            Rescued(self._search.connection(job), job.repository, job.run_id, place=job.place)
            for job in found
            if job.rescue and job.repository.casefold() in allowed and job.run_since >= oldest
        ]
        return list(dict.fromkeys(runs))[: self._allowed.max_runs]


def _ignore_error(search: asyncio.Task[Found]) -> None:
    """Ignore the error of a search whose request was dropped or whose configuration changed."""
    if not search.cancelled():
        search.exception()


def _path(run: Rescued) -> str:
    return f"/repos/{run.repository}/actions/runs/{run.id}"


def _lines(found: Sequence[StrandedJob]) -> list[str]:
    return [
        line
        for job in found
        for line in (f"{job.repository} run {job.run_id} job {job.name!r}: {job.why}  {job.url}", f"  {job.command}")
    ]


def _plain(job: StrandedJob) -> dict[str, object]:
    return {
        "repository": job.repository, "run": job.run_id, "job": job.id, "name": job.name, "status": job.status,
        "since": job.since, "member": job.member, "why": job.why, "rescue": job.rescue, "url": job.url,
        "command": job.command,
    }  # fmt: skip
