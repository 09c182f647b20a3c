"""Wait for the runs whose jobs lost their runner to end, and begin their re-run.

This runs in parallel to the cycles, and writes nothing to GitHub. A re-run is a stored request like that for stranded
jobs. Its id names the run and the attempt, so no process makes it twice.
"""

from collections import deque

import structlog

from monitor.act.rescue import Rescue
from monitor.decide.lost_jobs import LostRun, losing_pool, lost_runs, may_start, obstacle, rerun_of
from monitor.decide.situation import Situation
from monitor.model.board import Snapshot
from monitor.model.errors import MonitorError, Transient
from monitor.model.fleet import Fleet
from monitor.model.github import Run
from monitor.model.losses import RunnerLoss
from monitor.model.ports import Jobs, Store
from monitor.model.request import Request, Verb
from monitor.model.rescue import AUTOMATIC
from monitor.model.runs import RunJobs, RunQuery
from monitor.model.settings import RescueSettings
from monitor.model.switch import DAEMON, HistoryEntry
from monitor.model.text import HOUR, full_stop
from monitor.model.verdict import Assessment
from monitor.system.tracing import scope

log = structlog.get_logger(__name__)

READ_EVERY = 60.0
"""Seconds between two readings of a run. An unchanged one does not count against the rate limit."""

AT_ONCE = 5
"""Most runs that are read after one cycle."""


class LostJobFollowUp:
    """Follows each run with a lost job until it is re-run, or is left to its author."""

    def __init__(self, fleet: Fleet, store: Store, jobs: Jobs, rescue: Rescue, settings: RescueSettings) -> None:
        self._fleet = fleet
        self._store = store
        self._jobs = jobs
        self._rescue = rescue
        self._settings = settings
        self._latest: tuple[Assessment, Situation] | None = None
        self._settled: dict[Run, tuple[RunnerLoss, ...]] = {}
        self._read_at: dict[Run, float] = {}
        self._begun = deque[float](maxlen=settings.runs_per_switch)
        self._stops: set[tuple[str, str]] = set()

    def update(self, _: Snapshot, assessment: Assessment, situation: Situation, *, leads: bool) -> None:
        """Record the data of a finished cycle."""
        self._latest = (assessment, situation) if leads and self._settings.lost_jobs else None

    async def look(self) -> None:
        """Read the runs that are due. Errors of GitHub or the store do not raise."""
        latest, self._latest = self._latest, None
        if latest is None:
            return
        with scope("follow up lost jobs", "poll", "lost-jobs"):
            try:
                await self._look(*latest)
            except MonitorError as error:
                log.warning("failed to follow up lost jobs", reason=str(error))

    async def _look(self, assessment: Assessment, situation: Situation) -> None:
        runs, now = lost_runs(self._fleet, assessment, self._settings), assessment.at
        self._settled = {run.key: run.losses for run in runs if set(run.losses) <= set(self._settled.get(run.key, ()))}
        runs = [run for run in runs if run.key not in self._settled]
        self._read_at = {run.key: self._read_at.get(run.key, 0.0) for run in runs}
        stops = {run.key: self._stop(run, assessment, situation) for run in runs}
        await self._report({(", ".join(run.pools), stops[run.key]) for run in runs if stops[run.key]}, now)
        due = (run for run in runs if not stops[run.key] and now - self._read_at[run.key] >= READ_EVERY)
        allowed = [run for run in due if may_start(run, self._fleet, assessment, situation)]
        for run in sorted(allowed, key=lambda run: self._read_at[run.key])[:AT_ONCE]:
            self._read_at[run.key] = now
            if not self._at_limit(now) and await self._settle(run, now):
                self._settled[run.key] = run.losses

    def _at_limit(self, now: float) -> bool:
        return len(self._begun) == self._begun.maxlen and now - self._begun[0] < HOUR

    def _stop(self, run: LostRun, assessment: Assessment, situation: Situation) -> str:
        """Return why no run of these pools is re-run for now; empty if they may be."""
        if pool := losing_pool(run, self._fleet, assessment, situation):
            return f"{pool} keeps losing runners. They resume when that has stopped"
        return "automation.rescue_max_runs is reached for this hour" if self._at_limit(assessment.at) else ""

    async def _report(self, stops: set[tuple[str, str]], now: float) -> None:
        """Record each new reason for which re-runs have stopped."""
        for pools, why in sorted(stops - self._stops):
            text = f"Stopped re-running lost jobs because {why}."
            await self._store.record(HistoryEntry(now, pools, "rescue delayed", text, by=DAEMON))
        self._stops = stops

    async def _settle(self, lost: LostRun, now: float) -> bool:
        """Begin the re-run of a run that has ended, or record why there is none; return False to read it again."""
        try:
            run = await self._jobs.run(lost.connection, *lost.key, cached=True)
        except Transient:
            raise
        except MonitorError as error:
            await self._leave(lost, f"it can't be read: {error}", now)
            return True
        if not self._settings.lists_workflow(run.repository, run.workflow) or not lost.jobs_in(run):
            return True
        name = f"rescue-lost-{run.id}-{run.attempt}"
        if not run.conclusion or any(job.status != "completed" for job in run.jobs):
            return False
        if await self._store.request(name) is not None:
            return True
        if (checked := await self._with_lineage(lost, run)) is None:
            return False
        if why := obstacle(lost, checked, self._settings, now):
            await self._leave(lost, why, now)
            return True
        request = Request(name, Verb.STRANDED, DAEMON, now, "", {"rescue": "true", AUTOMATIC: ""})
        await self._store.submit(await self._rescue.begin(request, [rerun_of(lost, checked)]))
        self._begun.append(now)
        log.info("re-running lost jobs", request=name)
        return True

    async def _with_lineage(self, lost: LostRun, run: RunJobs) -> RunJobs | None:
        """Return the run with its exact event and the effect of newer runs on it; None if unread or changed."""
        query = RunQuery((run.repository,), (run.key,), most=1)
        found = (await self._jobs.search(lost.connection, query)).runs
        return next((one for one in found if (one.key, one.jobs) == (run.key, run.jobs) and one.conclusion), None)

    async def _leave(self, lost: LostRun, why: str, now: float) -> None:
        repository, number = lost.key
        text = f"{repository}#{number}: A job lost its runner. Not re-run because {full_stop(why)}"
        await self._store.record(HistoryEntry(now, ", ".join(lost.pools), "rescue ended", text, by=DAEMON))
