"""Follow incidents from cycle to cycle: the times in which jobs are held up or fail, and what that did to them.

A pool joins an open incident that has the same cause in the same cluster. It leaves once its jobs have been seen to
start in time for ``RESOLVED_AFTER`` seconds, and the incident ends with its last pool.
"""

import hashlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from monitor.model.flow import WAITS
from monitor.model.records import KEPT_DAYS, Impact, IncidentState, JobIncident, PoolLoad, add_known
from monitor.model.status import Status
from monitor.model.switch import IncidentEvent, Intent, incident_id
from monitor.model.text import DAY
from monitor.model.verdict import Severity
from monitor.report.records.harm import SYMPTOMS, Harm, can_tell, harm_of, next_step, severity
from monitor.report.records.load import BEHIND
from monitor.report.records.sampling import Step

RESOLVED_AFTER = 300.0
"""Seconds for which a pool's jobs must start in time. A relapse before that belongs to the same incident."""

UNWATCHED = 3600.0
"""Seconds without a running daemon after which jobs that were queued since belong to a new incident."""

MOST_KEPT = 1000
MOST_SWITCHES = 20

_LATE = WAITS.index(60) + 1
"""Jobs from this bucket on, which waited for more than a minute, count as delayed by an incident."""


class IncidentTracker:
    """Keeps the open incidents and those of the last ``KEPT_DAYS``."""

    def __init__(self) -> None:
        self._resolved: tuple[JobIncident, ...] = ()
        self._open: dict[str, JobIncident] = {}
        self._clear_since: dict[str, float] = {}
        self._late: dict[str, int] = {}
        self._queued_seconds: dict[str, float] = {}

    @property
    def incidents(self) -> tuple[JobIncident, ...]:
        """The resolved incidents in the order of their ends, then the open ones."""
        return (*self._resolved, *self._open.values()) if self._open else self._resolved

    def restore(self, stored: Iterable[JobIncident], *, keep_own: bool) -> None:
        """Continue with stored incidents; ``keep_own`` keeps those that this process has not been able to store."""
        known = {incident.id: incident for incident in (*stored, *(self.incidents if keep_own else ()))}
        self._resolved = tuple(incident for incident in known.values() if incident.resolved)
        self._open = {name: incident for name, incident in known.items() if not incident.resolved}

    def update(self, status: Status, loads: Mapping[str, PoolLoad], step: Step) -> None:
        """Add one cycle."""
        switches: dict[str, list[Intent]] = {}
        for switch in status.switches:
            for name in switch.pools:
                switches.setdefault(name, []).append(switch)
        inside = {name: incident.id for incident in self._open.values() for name in incident.open_pools}
        harms: dict[str, Harm] = {}
        for name, pool in status.fleet.pools.items():
            if harm := harm_of(status, pool, loads[name], switches.get(name, ()), lasting=name in inside):
                harms[name] = harm
        self._clear_since = {
            name: self._clear_since.get(name, status.at)
            for name in inside.keys() & status.fleet.pools.keys() - harms.keys()
            if can_tell(status, status.fleet.pools[name], switches.get(name, ()))
        }
        for name, harm in harms.items():
            if name not in inside or self._left_unwatched(self._open[inside[name]], harm, status.at):
                self._join(harm, status)
        for incident in tuple(self._open.values()):
            self._keep(self._advanced(incident, harms, status, step, switches))
        # Jobs wait for a while before that is an incident.
        self._queued_seconds = {
            name: self._queued_seconds.get(name, 0.0) + load.queued * step.seconds
            for name, load in loads.items()
            if load.queued and load.service in BEHIND and name not in inside and name not in harms
        }
        if self._resolved and status.at - self._resolved[0].affected_at > KEPT_DAYS * DAY:
            self._resolved = self._resolved[1:]

    def _left_unwatched(self, incident: JobIncident, harm: Harm, now: float) -> bool:
        """Take a pool out of an incident if its jobs were all queued long after the daemon last saw that."""
        if now - incident.updated_at < UNWATCHED or harm.since - incident.affected_at < UNWATCHED:
            return False
        others = tuple(name for name in incident.open_pools if name != harm.pool.name)
        self._open[incident.id] = replace(incident, open_pools=others)
        return True

    def _join(self, harm: Harm, status: Status) -> None:
        name = harm.pool.name
        incident = next((one for one in self._open.values() if _explains(one, harm, status.at)), None)
        if incident is None:
            new_id = self._new_id(harm, status)
            incident = JobIncident(new_id, IncidentState.ONGOING, harm.since, status.at, status.at, (), (), ())
            incident = replace(incident, clusters=harm.clusters, cause=harm.cause)
        before = max(min(self._queued_seconds.get(name, 0.0), harm.queued * harm.oldest), harm.oldest)
        self._open[incident.id] = replace(
            incident,
            started_at=min(incident.started_at, harm.since),
            pools=_with(incident.pools, [name]),
            open_pools=(*incident.open_pools, name),
            impact=replace(incident.impact, job_seconds=incident.impact.job_seconds + before),
        )

    def _new_id(self, harm: Harm, status: Status) -> str:
        """Return the id under which this pool's fault has been notified, so that links lead here; else a new one."""
        taken = {incident.id for incident in self.incidents}
        for entry in status.history:
            if entry.incident and entry.incident not in taken and harm.pool.name in entry.pools:
                if entry.what != IncidentEvent.OVER and harm.cause.title and harm.cause.title in entry.sentence:
                    return entry.incident
                taken.add(entry.incident)
        mark = hashlib.sha256(f"{harm.pool.name} {status.at}".encode()).hexdigest()[:4]
        return incident_id(harm.since, mark)

    def _advanced(
        self,
        incident: JobIncident,
        harms: Mapping[str, Harm],
        status: Status,
        step: Step,
        switches: Mapping[str, Sequence[Intent]],
    ) -> JobIncident:
        now = status.at
        pools = tuple(
            name
            for name in incident.open_pools
            if name in status.fleet.pools and now - self._clear_since.get(name, now) < RESOLVED_AFTER
        )
        own = [harms[name] for name in pools if name in harms]
        begun = (one.id for name in pools for one in switches.get(name, ()) if one.created_at >= incident.started_at)
        incident = replace(incident, open_pools=pools, updated_at=now, impact=self._impact(incident, own, step))
        if not own:
            state = _quiet_state(pools, self._clear_since)
            return replace(incident, state=state, next_step=_QUIET_STEPS[state])
        worst = max(own, key=lambda harm: (harm.cause.code not in {"", *SYMPTOMS}, harm.queued))
        weak = worst.cause.code in {"", *SYMPTOMS} and incident.cause.code not in {"", *SYMPTOMS}
        past_peak = worst.cause.code == incident.cause.code and incident.impact.queued < incident.impact.delayed
        return replace(
            incident,
            state=IncidentState.ONGOING,
            affected_at=now,
            clusters=_with(incident.clusters, () if weak else (name for harm in own for name in harm.clusters)),
            cause=incident.cause if weak or past_peak or not worst.cause.code else worst.cause,
            severity=Severity.PAGE if incident.severity is Severity.PAGE else severity(status, own),
            next_step=next_step(status, own),
            switches=_with(incident.switches, begun)[:MOST_SWITCHES],
        )

    def _impact(self, incident: JobIncident, harms: Sequence[Harm], step: Step) -> Impact:
        before, queued = incident.impact, sum(harm.queued for harm in harms)
        samples = (step.samples[name] for name in incident.open_pools if name in step.samples)
        late = self._late.get(incident.id, 0) + sum(sum(one.waits[_LATE:]) for one in samples if not one.estimated)
        self._late[incident.id] = late
        lost = before.lost
        for member in (member for harm in harms for member in harm.members):
            lost = add_known(lost, step.failed.get(member.name))
        if cut_off := sum(harm.lost for harm in harms):
            lost = max(lost or 0, cut_off)
        return Impact(
            delayed=max(before.delayed, queued, late),
            longest_wait=max(before.longest_wait, *(harm.oldest for harm in harms), 0.0),
            job_seconds=before.job_seconds + queued * step.seconds,
            lost=lost,
            queued=queued,
            stranded=sum(harm.stranded for harm in harms),
        )

    def _keep(self, incident: JobIncident) -> None:
        if incident.resolved:
            del self._open[incident.id], self._late[incident.id]
            self._resolved = (*self._resolved[1 - MOST_KEPT :], incident)
        else:
            self._open[incident.id] = incident


_QUIET_STEPS = {
    IncidentState.RESOLVED: "",
    IncidentState.RECOVERING: "No action needed. Jobs are starting on time again.",
    IncidentState.UNKNOWN: "Can't tell yet whether jobs are starting again. Run `arc-monitor status --long`",
}


def _quiet_state(pools: Sequence[str], clear: Mapping[str, float]) -> IncidentState:
    if not pools:
        return IncidentState.RESOLVED
    return IncidentState.RECOVERING if all(name in clear for name in pools) else IncidentState.UNKNOWN


def _explains(incident: JobIncident, harm: Harm, now: float) -> bool:
    """Return whether an open incident has the same cause in the same place."""
    cause = harm.cause
    if not incident.open_pools or now - incident.updated_at >= UNWATCHED:
        return False
    if not harm.clusters:
        return incident.cause.code == cause.code
    return harm.clusters[0] in incident.clusters and (
        incident.cause.code == cause.code or incident.cause.wide or cause.wide
    )


def _with(known: tuple[str, ...], more: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys((*known, *more)))
