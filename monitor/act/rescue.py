"""Cancel runs with stranded jobs, and re-run them once they have ended.

The progress of each run is stored in the request before anything is sent, so a new leader continues from there. A
request whose response was lost is repeated unless the run shows that it arrived. Each cycle handles only a few runs,
so that it does not delay a switch.

A run's jobs are read right before it is cancelled. Its own status is not enough: it stays ``queued`` while one job runs
and another waits.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from monitor.act.gate_writer import Guard
from monitor.model.errors import Conflict, MonitorError, Transient
from monitor.model.github import Run
from monitor.model.ports import Clock, Jobs, Store
from monitor.model.request import Request, RequestState
from monitor.model.rescue import AUTOMATIC, RescuedRun, RescueStage, runs_of, with_runs
from monitor.model.runs import RunJobs, never_ran
from monitor.model.switch import HistoryEntry
from monitor.model.text import full_stop

AT_ONCE = 3
"""Runs cancelled per cycle: writes to GitHub are a second apart."""

TIME_LIMIT = 300.0
"""Seconds after which a request ends. The daemon makes a new one for runs that it has cancelled and not re-run."""

FORCE_AFTER = 60.0
"""Seconds after which a run that ignores its cancellation is force-cancelled, as with a job that has ``always()``."""

Objection = Callable[[RescuedRun], str]
"""Returns why a run must not be cancelled now; empty if it may."""


@dataclass(slots=True)
class _Wait:
    """A wait for a cancelled run to end."""

    since: float
    read_at: float
    forced: bool = False

    def due(self, now: float) -> bool:
        """Return whether to read the run again; that happens less often the longer it takes."""
        return now - self.read_at >= (self.read_at - self.since) / 4


class Rescue:
    """Advances the runs of a request in each cycle.

    Attributes:
        ended: how many rescues this object has finished.
    """

    def __init__(self, store: Store, jobs: Jobs, guard: Guard, clock: Clock) -> None:
        self._store = store
        self._jobs = jobs
        self._guard = guard
        self._clock = clock
        self._waits: dict[Run, _Wait] = {}
        self.ended = 0

    async def begin(self, request: Request, runs: Sequence[RescuedRun]) -> Request:
        """Return the request with these runs; nothing is sent yet. Raises Transient if the store can't be written."""
        names, now = ", ".join(map(str, runs)), self._clock.now()
        automatic = AUTOMATIC in request.arguments
        text = f"Re-running stranded jobs in {names}." if automatic else f"{request.by} requested a re-run of {names}."
        await self._record(request, runs, "rescue begun", text)
        begun = replace(request, arguments={**request.arguments, "began": str(now)})
        return replace(with_runs(begun, runs), state=RequestState.RUNNING, answer=f"Re-running {names}.")

    async def go_on(self, request: Request, objection: Objection = lambda _: "") -> Request:
        """Advance a few runs; answer the request once all are finished.

        A run that was cancelled is re-run despite an objection. Raises Transient if the store can't be written.
        """
        runs = runs_of(request)
        late = self._clock.now() > float(request.arguments["began"]) + TIME_LIMIT
        if await self._may_send():
            chosen = _chosen(runs, objection, room=0 if late else AT_ONCE)
            if chosen != runs:
                await self._store.answer(with_runs(request, chosen))
            pairs = zip(chosen, runs, strict=True)
            runs = [await self._cancel(run, objection, first=run != before) for run, before in pairs]
            runs = await self._rerun_some(runs, objection)
        if late:
            runs = [run if run.over else run.left(f"Timed out (stage: {run.stage}).") for run in runs]
        noted = with_runs(request, runs)
        if not all(run.over for run in runs):
            return noted
        text = "\n".join(f"{run}: {run.result}" for run in runs)
        await self._record(request, runs, "rescue ended", text)
        self.ended += 1
        for run in runs:
            self._waits.pop(run.key, None)
        code = "ok" if all(run.stage is RescueStage.RESCUED for run in runs) else "incomplete"
        return replace(noted, state=RequestState.DONE, code=code, answer=text)

    async def _record(self, request: Request, runs: Sequence[RescuedRun], what: str, text: str) -> None:
        pools = ", ".join(sorted({member.rpartition("@")[0] for run in runs for member in run.members}))
        switch = request.arguments.get(AUTOMATIC, "")
        await self._store.record(HistoryEntry(self._clock.now(), pools, what, text, switch, request.by))

    async def _cancel(self, run: RescuedRun, objection: Objection, *, first: bool) -> RescuedRun:
        """Return the run after its cancellation, if that is due; ``first`` if nothing was sent for it before."""
        if run.stage is not RescueStage.CANCELLING:
            return run
        unsent = replace(run, stage=RescueStage.WAITING, sent=False) if first else run
        try:
            found = await self._jobs.run(run.connection, run.repository, run.id)
            await self._guard.epochs({})
        except MonitorError as error:
            return unsent if isinstance(error, Transient) else unsent.left(full_stop(error))
        cancelled = replace(run, stage=RescueStage.CANCELLED, attempt=run.attempt or found.attempt)
        if why := _changed(run, found) or objection(run):
            # An earlier request may have been carried out. Another one could stop a healthy job.
            return _not_cancelled(run, why) if first else cancelled
        try:
            if not found.conclusion:
                await self._jobs.cancel(run.connection, run.repository, run.id)
        except Conflict:
            return _not_cancelled(run, "it had already finished") if first else cancelled
        except MonitorError as error:
            return run if isinstance(error, Transient) else unsent.left(full_stop(error))
        return cancelled

    async def _rerun_some(self, runs: Sequence[RescuedRun], objection: Objection) -> list[RescuedRun]:
        after, room = [], 2 * AT_ONCE
        for run in runs:
            due = room > 0 and run.stage in {RescueStage.CANCELLED, RescueStage.RERUNNING}
            try:
                after.append(await self._rerun(run, objection) if due else run)
            except MonitorError as error:
                after.append(run if isinstance(error, Transient) else run.left(full_stop(error)))
            room -= due and after[-1].over
        return after

    async def _rerun(self, run: RescuedRun, objection: Objection) -> RescuedRun:
        """Return the run after re-running it, if it has ended. A run that finished by itself has done its work."""
        now = self._clock.now()
        wait = self._waits.setdefault(run.key, _Wait(now, now))
        if not wait.due(now):
            return run
        wait.read_at = now
        found = await self._jobs.run(run.connection, run.repository, run.id)
        rescued = replace(run, stage=RescueStage.RESCUED, result="Re-run started.")
        if _ran_again(run, found):
            return rescued
        if not found.conclusion:
            if now - wait.since >= FORCE_AFTER and not wait.forced and not _changed(run, found) and not objection(run):
                await self._guard.epochs({})
                await self._force_cancel(run)
                wait.forced = True
            return run
        unstarted = [job for job in found.jobs if never_ran(job) and (not run.singly or job.name in run.tried)]
        if not unstarted and (run.singly or found.conclusion != "cancelled"):
            return replace(
                run, stage=RescueStage.LEFT, result=f"Not re-run because it finished on its own ({found.conclusion})."
            )
        if await self._jobs.superseded(run.connection, run.repository, run.id):
            return replace(run, stage=RescueStage.LEFT, result="Not re-run because a newer run has superseded it.")
        await self._guard.epochs({})
        if run.singly:
            await self._jobs.rerun_job(run.connection, run.repository, unstarted[0].id)
        else:
            # Jobs that have succeeded keep their results.
            begun = any(job.started_at is not None for job in found.jobs)
            await self._jobs.rerun(run.connection, run.repository, run.id, failed=begun)
        return rescued

    async def _force_cancel(self, run: RescuedRun) -> None:
        try:
            await self._jobs.cancel(run.connection, run.repository, run.id, force=True)
        except Conflict:
            return  # it has ended meanwhile

    async def _may_send(self) -> bool:
        try:
            await self._guard.epochs({})
        except MonitorError:
            return False
        return True


def _chosen(runs: Sequence[RescuedRun], objection: Objection, room: int) -> list[RescuedRun]:
    """Return the runs, with the next ones marked for cancellation."""
    room -= sum(run.stage is RescueStage.CANCELLING for run in runs)
    chosen = []
    for run in runs:
        if run.stage is RescueStage.WAITING and (why := objection(run)):
            chosen.append(_not_cancelled(run, why))
        elif run.stage is RescueStage.WAITING and room > 0:
            chosen.append(replace(run, stage=RescueStage.CANCELLING, examined=True, sent=True))
            room -= 1
        else:
            chosen.append(run)
    return chosen


def _not_cancelled(run: RescuedRun, why: str) -> RescuedRun:
    return replace(run, stage=RescueStage.LEFT, result=f"Not cancelled because {why}.", sent=False)


def _changed(run: RescuedRun, found: RunJobs) -> str:
    """Return how a run has changed since its jobs were found to be stranded; empty if it has not."""
    if run.attempt and found.attempt != run.attempt:
        return "it has already been re-run"
    if found.conclusion:
        return "" if run.ended else "it had already finished"
    started = any(job.started_at is not None and job.name in run.jobs for job in found.jobs)
    if found.running or started or found.started_job_failed != run.singly:
        return "one of its jobs has started"
    if run.jobs and any(job.status == "queued" and job.name not in run.jobs for job in found.jobs):
        return "another job in the run may be about to start"
    return ""


def _ran_again(run: RescuedRun, found: RunJobs) -> bool:
    """Return whether a run was re-run, by a request whose response was lost or by a user."""
    if run.attempt:
        return found.attempt > run.attempt
    return run.stage is RescueStage.RERUNNING and found.conclusion != "cancelled"
