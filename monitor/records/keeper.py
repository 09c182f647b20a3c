"""Add each cycle to the records, and write them to the store while this process leads."""

import math
from collections import deque
from collections.abc import Mapping
from typing import NamedTuple

import structlog

from monitor.model.errors import MonitorError
from monitor.model.ports import Store
from monitor.model.records import NO_SAMPLE, NO_TREND, SLOT, Chore, JobIncident, Mark, PoolJobs, Records, Sample, Trend
from monitor.model.status import Status
from monitor.model.switch import HistoryEntry, Intent
from monitor.records.archive import DAYS, Archive, Part
from monitor.records.checklist import UNTESTED, Checklist
from monitor.records.incidents import IncidentTracker
from monitor.records.jobs import record_jobs
from monitor.records.sampling import Sampler, Step
from monitor.records.trends import objective_since, with_sample
from monitor.records.usage import runners_of

log = structlog.get_logger(__name__)

SAVE_EVERY = 60.0
"""Seconds between two writes of an incident whose numbers change, and between two attempts after an error."""

FOLLOW_EVERY = 30.0
"""Seconds between two readings of the leader's incidents by a follower."""

MOST_UNSAVED = 12
"""Slots that are kept in memory while the store takes no writes."""

MOST_UNRECORDED = 1000
"""History entries that are kept likewise."""


class _Slot(NamedTuple):
    since: float
    until: float
    samples: Mapping[str, Sample]
    marks: tuple[Mark, ...]


class Keeper:
    """The records of one process. A store that fails never stops them; what it missed is written later."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._archive = Archive(store)
        self._sampler, self._tracker, self._checklist = Sampler(), IncidentTracker(), Checklist()
        self._jobs: Mapping[str, PoolJobs] = {}
        self._entries = deque[HistoryEntry](maxlen=MOST_UNRECORDED)
        self._since: float | None = None
        self._at = 0.0
        self._switches: tuple[Intent, ...] = ()
        self._slot: Mapping[str, Sample] = {}
        self._totals: Mapping[str, Sample] = {}
        self._trends: Mapping[str, Trend] = {}
        self._unsaved = deque[_Slot](maxlen=MOST_UNSAVED)
        self._has_trends = False
        self._read_at: float | None = None
        self._followed = False
        self._saved: tuple[JobIncident, ...] = ()
        self._chores: tuple[Chore, ...] = ()
        self._saved_chores: tuple[Chore, ...] = ()
        self._saved_at = -math.inf
        self._retry_at = -math.inf

    async def update(self, status: Status) -> Records:
        """Add one cycle and return the records."""
        await self._read(status)
        runners = runners_of(status)
        self._jobs = record_jobs(
            self._jobs, status.fleet, status.assessment, status.pools, status.switches, status.owed, runners
        )
        step = self._sampler.step(status, self._jobs, runners)
        entries = () if status.follows else self._tracker.update(status, self._jobs, step)
        self._entries.extend(entries if status.leader else ())
        self._add(status, step)
        incidents = self._tracker.incidents
        checklist = self._checklist.update(status, incidents)
        self._chores = tuple(chore for chore in checklist if chore.code == UNTESTED)
        if status.leader:
            await self._write(status.at)
        since = status.at if self._since is None else self._since
        return Records(incidents, checklist, self._jobs, self._trends, int(since), self._slot, self._totals)

    async def flush(self) -> None:
        """Write the unfinished slot and the incidents; for the leader before it stops."""
        self._close_slot(leader=True)
        self._saved_at = -math.inf
        await self._write(self._at)

    def _add(self, status: Status, step: Step) -> None:
        if self._since is None:
            self._since = status.at
        self._slot = {name: self._slot.get(name, NO_SAMPLE) + sample for name, sample in step.samples.items()}
        self._at, self._switches = status.at, status.switches
        if status.at // SLOT != self._since // SLOT:
            self._close_slot(leader=status.leader)

    def _close_slot(self, *, leader: bool) -> None:
        since, slot = self._since, self._slot
        if since is None or not slot:
            return
        if leader:
            marks = tuple(
                Mark(one.id, one.kind, one.created_at, one.pools, one.source, one.target)
                for one in self._switches
                if one.created_at >= since
            )
            self._unsaved.append(_Slot(since, self._at, slot, marks))
        self._trends = {
            name: with_sample(self._trends.get(name, NO_TREND), int(since), sample) for name, sample in slot.items()
        }
        self._totals = {name: self._totals.get(name, NO_SAMPLE) + sample for name, sample in slot.items()}
        self._since, self._slot = self._at, {}

    async def _read(self, status: Status) -> None:
        """Read what other processes have stored: once, except that a follower rereads the incidents."""
        now = status.at
        stale = self._read_at is None or (now - self._read_at >= FOLLOW_EVERY if status.follows else self._followed)
        if now < self._retry_at or (self._has_trends and not stale):
            return
        try:
            if stale:
                self._saved = await self._archive.incidents()
                self._tracker.restore(self._saved, keep_own=self._read_at is None)
                if self._read_at is None:
                    self._saved_chores = await self._archive.chores()
                    self._checklist.restore(self._saved_chores)
                self._read_at, self._followed = now, status.follows
            if not self._has_trends:
                self._trends, self._has_trends = await self._read_trends(now), True
        except MonitorError as error:
            self._failed("failed to read history", error, now)

    async def _read_trends(self, now: float) -> dict[str, Trend]:
        trends: dict[str, Trend] = {}

        def take(part: Part) -> None:
            for pool in part.pools:
                for at, sample in part.rows(pool).items():
                    trends[pool] = with_sample(trends.get(pool, NO_TREND), at, sample)

        await self._archive.fold(DAYS, objective_since(now), now, take)
        return trends

    async def _write(self, now: float) -> None:
        if now < self._retry_at:
            return
        incidents = self._tracker.incidents
        try:
            if self._read_at is not None and not self._followed and self._due(incidents, now):
                await self._archive.save_incidents(incidents)
                self._saved, self._saved_at = incidents, now
            subjects = [[chore.subjects for chore in found] for found in (self._chores, self._saved_chores)]
            if self._read_at is not None and subjects[0] != subjects[1]:
                await self._archive.save_chores(self._chores)
                self._saved_chores = self._chores
            if self._entries:
                await self._store.record(*self._entries)
                self._entries.clear()
            while self._unsaved:
                await self._archive.add(*self._unsaved[0])
                self._unsaved.popleft()
        except MonitorError as error:
            self._failed("failed to write history", error, now)

    def _due(self, incidents: tuple[JobIncident, ...], now: float) -> bool:
        if incidents == self._saved:
            return False
        urgent = [{one.id: one.severity for one in found if not one.resolved} for found in (incidents, self._saved)]
        return urgent[0] != urgent[1] or now - self._saved_at >= SAVE_EVERY

    def _failed(self, event: str, error: MonitorError, now: float) -> None:
        log.info(event, reason=str(error))
        self._retry_at = now + SAVE_EVERY
