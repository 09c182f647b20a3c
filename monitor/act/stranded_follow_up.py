"""Keep the list of stranded jobs of each switch."""

from dataclasses import dataclass

import structlog

from monitor.act.stranded_jobs import StrandedJobSearch
from monitor.decide.situation import Situation
from monitor.decide.stranded_jobs import looked_after, shut_members, to_look_after, too_soon
from monitor.model.board import Snapshot
from monitor.model.errors import MonitorError
from monitor.model.fleet import Fleet
from monitor.model.ports import Clock, Store
from monitor.model.switch import Intent
from monitor.model.verdict import Assessment
from monitor.observe.tracing import scope

log = structlog.get_logger(__name__)

TOO_SOON = "which of the waiting jobs are stranded: too little time has passed since the switch"


@dataclass(frozen=True, slots=True)
class _Due:
    """The switches that are due for a search, and the data it is based on."""

    switches: tuple[Intent, ...]
    situation: Situation
    assessment: Assessment


class StrandedJobFollowUp:
    """Keeps the list of stranded jobs of each switch."""

    def __init__(self, fleet: Fleet, store: Store, search: StrandedJobSearch, clock: Clock) -> None:
        self._fleet = fleet
        self._store = store
        self._search = search
        self._clock = clock
        self._due: _Due | None = None
        self._not_before = 0.0

    def update(self, _snapshot: Snapshot, assessment: Assessment, situation: Situation, *, leads: bool) -> None:
        """Store the data of a finished cycle, only if a search is due, as they may be large."""
        now = self._clock.now()
        switches = to_look_after(self._fleet, situation, now) if leads and now >= self._not_before else ()
        self._due = _Due(switches, situation, assessment) if switches else None

    async def look(self) -> None:
        """Search for stranded jobs if due. Errors of GitHub, clusters or the store do not raise."""
        due, self._due = self._due, None
        if due is None:
            return
        names = "+".join(one.id for one in due.switches)
        with scope("follow up switches", "poll", f"stranded/{names}"):
            try:
                await self._look(due)
            except MonitorError as error:
                self._not_before = self._clock.now() + self._fleet.thresholds.queue_age
                log.warning("stranded jobs not known", switches=[one.id for one in due.switches], reason=str(error))
            finally:
                self._due = None  # data that a cycle stored meanwhile do not include this search

    async def _look(self, due: _Due) -> None:
        names = frozenset[str]().union(*map(shut_members, due.switches))
        members = [member for member in self._fleet.members if member.name in names]
        before = [job for switch in due.switches if switch.stranded for job in switch.stranded.standing]
        found = await self._search.find(members, due.situation, due.assessment, before)
        gone = names - {member.name for member in members}
        unknown = [*(f"jobs of {name}, which is not configured any more" for name in sorted(gone)), *found.unknown]
        at, queue_age = due.assessment.at, self._fleet.thresholds.queue_age
        for switch in due.switches:
            waiting = [TOO_SOON] if too_soon(switch, queue_age, at) else []
            behind = looked_after(switch, found.jobs, found.unread, [*waiting, *unknown], at)
            await self._store.save_stranded(switch.id, behind)
            if behind.standing:
                log.warning("jobs are stranded", switch=switch.id, jobs=len(behind.standing) + behind.more)
