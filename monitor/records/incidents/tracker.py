"""Follow incidents from cycle to cycle: the times in which jobs are held up or fail, and what that did to them.

This is the only record of incidents. The status page, notifications, metrics and reports render it.

A pool joins an open incident that has the same cause in the same cluster. It leaves once its jobs have been seen to
start in time for ``RESOLVED_AFTER`` seconds, and the incident is resolved with its last pool. If the cause is still
there, the incident stays mitigated, and its record is kept current until the cause is gone.
"""

import hashlib
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import zip_longest

from monitor.model.fleet import Member
from monitor.model.flow import UNKNOWN_FLOW, WAITS, Flow
from monitor.model.github import Run
from monitor.model.losses import LossCounts, confirmed, count_losses
from monitor.model.records import (
    DELAYED_AFTER,
    JOBS_FAIL,
    KEPT_DAYS,
    Cause,
    Impact,
    IncidentState,
    JobIncident,
    PoolJobs,
    UnfinishedJob,
    add_known,
)
from monitor.model.service import Service
from monitor.model.status import Status
from monitor.model.switch import HistoryEntry, IncidentEvent, Intent, Outcome, SwitchKind, incident_id
from monitor.model.text import DAY, listed
from monitor.records.incidents.causes import ALL_BUSY, COLD_START, SYMPTOMS, Harm, harm_of, is_same, newer_cause
from monitor.records.incidents.mitigation import with_confirmed_cause, with_present_cause
from monitor.records.incidents.next_step import next_step, pool_causes
from monitor.records.incidents.onset import Delays, Onsets
from monitor.records.incidents.paging import with_urgency
from monitor.records.incidents.proof import awaited_members
from monitor.records.incidents.text import untested_sentence
from monitor.records.queue.readings import BEHIND
from monitor.records.queue.record import open_clusters
from monitor.records.samples.sampling import CycleSamples

RESOLVED_AFTER = 300.0
"""Seconds for which a pool's jobs must start in time. A relapse before that belongs to the same incident."""

SAME_ONSET = 300.0
"""Seconds within which problems in one cluster must begin to be one outage, while their causes have different names."""

UNWATCHED = 3600.0
"""Seconds without a running daemon after which jobs that were queued since belong to a new incident."""

MOST_KEPT = 1000
MOST_SWITCHES = 20

_MOST_POOLS = 50
"""Pools that a history entry names; with more it counts for all pools."""

_DELAYED = WAITS.index(DELAYED_AFTER) + 1
"""The first bucket of delayed jobs."""


@dataclass(slots=True)
class _Seen:
    """What this process has seen of one incident. After a restart, the stored numbers stand until it has seen more.

    Attributes:
        earlier_reruns: those that an earlier process has counted and finished; None before the first cycle.
    """

    started_late: int = 0
    reruns: set[Run] = field(default_factory=set)
    earlier_reruns: int | None = None


class IncidentTracker:
    """Keeps the open and the mitigated incidents, and those of the last ``KEPT_DAYS``."""

    def __init__(self) -> None:
        self._closed: tuple[JobIncident, ...] = ()
        self._current: dict[str, JobIncident] = {}
        self._clear_since: dict[str, float] = {}
        self._seen: dict[str, _Seen] = defaultdict(_Seen)
        self._onsets = Onsets()

    @property
    def incidents(self) -> tuple[JobIncident, ...]:
        """The closed incidents in the order of their ends, then the open and mitigated ones."""
        return (*self._closed, *self._current.values()) if self._current else self._closed

    def restore(self, stored: Iterable[JobIncident], *, keep_own: bool) -> None:
        """Continue with stored incidents; ``keep_own`` keeps those that this process has not been able to store."""
        known = {incident.id: incident for incident in (*stored, *(self.incidents if keep_own else ()))}
        self._closed = tuple(incident for incident in known.values() if incident.closed)
        self._current = {name: incident for name, incident in known.items() if not incident.closed}

    def update(self, status: Status, jobs: Mapping[str, PoolJobs], step: CycleSamples) -> list[HistoryEntry]:
        """Add one cycle, and return the history entries for what began, changed and ended."""
        # The paging table must see the same jobs as the alerts, which are built from the finished records.
        status = replace(status, records=replace(status.records, jobs=jobs))
        before, pools = dict(self._current), status.fleet.pools
        inside = {name: incident.id for incident in self._current.values() for name in incident.open_pools}
        harms = {name: harm_of(status, pool, jobs[name]) for name, pool in pools.items() if jobs[name].held_up}
        self._clear_since = {
            name: status.at if _still_delayed(jobs[name], status.at) else self._clear_since.get(name, status.at)
            for name in inside.keys() & pools.keys() - harms.keys()
            if _can_tell(status, name, jobs[name]) and not _may_be_stranded(status, jobs[name])
        }
        for name, harm in sorted(harms.items(), key=lambda item: item[1].cause.code in SYMPTOMS):
            if name not in inside or self._left_unwatched(self._current[inside[name]], harm, status.at):
                self._join(harm, harms, status, step)
        for name in pools.keys() - inside.keys() - harms.keys():
            if waiting := jobs[name].waiting:
                self._onsets.add(name, _delays(name, jobs[name], step, status.at), status.at, waiting[0].since)
        entries: list[HistoryEntry] = []
        for incident in tuple(self._current.values()):
            advanced = self._advanced(incident, harms, jobs, status, step)
            entries += _history(before.get(incident.id), advanced)
            self._keep(advanced)
        if self._closed and status.at - self._closed[0].affected_at > KEPT_DAYS * DAY:
            self._closed = self._closed[1:]
        return entries

    def _left_unwatched(self, incident: JobIncident, harm: Harm, now: float) -> bool:
        """Take a pool out of an incident if its jobs were all queued long after the daemon last saw that."""
        if now - incident.updated_at < UNWATCHED or harm.since - incident.affected_at < UNWATCHED:
            return False
        others = tuple(name for name in incident.open_pools if name != harm.pool.name)
        self._current[incident.id] = replace(incident, open_pools=others)
        return True

    def _join(self, harm: Harm, harms: Mapping[str, Harm], status: Status, step: CycleSamples) -> None:
        name, now = harm.pool.name, status.at
        incident = next((one for one in self._current.values() if _explains(one, harm, harms, now)), None)
        if incident is None:
            new_id = incident_id(harm.since, hashlib.sha256(f"{name} {now}".encode()).hexdigest()[:4])
            incident = JobIncident(
                new_id, IncidentState.ONGOING, harm.since, now, now, (), (), harm.clusters, harm.cause
            )
        # An incident opens only after jobs have waited for a while, and some of them have started by then.
        early, impact = self._onsets.take(name, harm.since), incident.impact
        waited = max(early.job_seconds, sum(max(0.0, now - step.seconds - job.since) for job in harm.jobs.waiting))
        self._seen[incident.id].started_late += early.started_late
        self._current[incident.id] = replace(
            incident,
            started_at=min(incident.started_at, harm.since),
            pools=_with(incident.pools, [name]),
            open_pools=(*incident.open_pools, name),
            impact=replace(impact, delayed=max(impact.delayed, early.delayed), job_seconds=impact.job_seconds + waited),
        )

    def _advanced(
        self,
        incident: JobIncident,
        harms: Mapping[str, Harm],
        jobs: Mapping[str, PoolJobs],
        status: Status,
        step: CycleSamples,
    ) -> JobIncident:
        """Return the incident after another cycle."""
        now = status.at
        configured = (name for name in incident.open_pools if name in status.fleet.pools)
        pools = tuple(name for name in configured if not self._has_recovered(name, jobs[name], now))
        own = [harms[name] for name in pools if name in harms]
        members = self._members(incident, status)
        # After a pool has left, only what happens in the incident's clusters still belongs to it.
        followed = {*pools, *(member.pool for member in members)}
        names = {member.name for member in members}
        lost = [job for name in followed for job in jobs[name].lost if name in pools or job.member in names]
        # While one pool is held up, the waiting jobs of all its pools count.
        waiting = [job for name in pools for job in _affected(jobs[name], now)] if own else []
        advanced = replace(
            _with_switches(with_urgency(incident, own, status), followed, status),
            open_pools=pools,
            updated_at=now,
            awaited=awaited_members(incident, members, own, status, step),
            impact=self._impact(incident, own, waiting, members, len(lost), step, status),
        )
        if own:
            return with_confirmed_cause(_ongoing(advanced, own, status), members, status)
        state = _quiet_state(pools, self._clear_since)
        advanced = replace(advanced, state=state, pool_causes=())
        advanced = replace(advanced, next_step=_quiet_step(advanced, jobs, status))
        if advanced.jobs_wait:
            return with_confirmed_cause(advanced, members, status)
        advanced = with_present_cause(advanced, members, lost, status)
        return replace(advanced, cause_gone_at=now) if incident.resolved and advanced.closed else advanced

    def _has_recovered(self, pool: str, jobs: PoolJobs, now: float) -> bool:
        # Until a slot stays free, jobs of repositories that no source lists may be waiting for one.
        return now - self._clear_since.get(pool, now) >= RESOLVED_AFTER and jobs.service != Service.FULL

    def _members(self, incident: JobIncident, status: Status) -> list[Member]:
        """Return the scale sets in which an incident's jobs were held up, unless a newer incident is about them."""
        newer = [other for other in self._current.values() if other.affected_at > incident.affected_at]
        taken = {(pool, cluster) for other in newer for pool in other.open_pools for cluster in other.clusters}
        pools = (status.fleet.pools[name] for name in incident.pools if name in status.fleet.pools)
        members = (member for pool in pools for member in pool.members if member.cluster in incident.clusters)
        return [member for member in members if (member.pool, member.cluster) not in taken]

    def _impact(
        self,
        incident: JobIncident,
        harms: Sequence[Harm],
        waiting: Sequence[UnfinishedJob],
        members: Sequence[Member],
        cut_off: int,
        step: CycleSamples,
        status: Status,
    ) -> Impact:
        """Return the impact after another cycle; ``cut_off`` counts the jobs that lack their runner now."""
        now, seen, before = status.at, self._seen[incident.id], incident.impact
        # A delayed job that starts later than this was queued after the incident's end.
        pools = incident.open_pools if harms or now - incident.affected_at <= DELAYED_AFTER else ()
        seen.started_late += sum(_started_late(name, step) for name in pools)
        names = {member.name for member in members}
        seen.reruns.update(owed.run.key for owed in status.owed if owed.run.queued and names & {*owed.run.members})
        if seen.earlier_reruns is None:
            # A re-run that is still in progress may be in the stored count already.
            seen.earlier_reruns = max(before.reruns - len(seen.reruns), 0)
        lost = before.lost
        for harm in harms:
            lost = add_known(lost, _failed_by_cause(harm, step))
        period = incident.started_at, now if harms else _harmful_until(incident)
        counts = zip_longest(before.runners_lost, _runners_lost(members, *period, status), fillvalue=0)
        runners_lost = tuple(map(max, counts))
        # The search, the clusters and GitHub's list of runners may all show the same jobs.
        if without_runner := max(cut_off, sum(runners_lost), _lost_in_outage(members, incident.started_at, status)):
            lost = max(lost or 0, without_runner)
        waits = [now - job.since for job in waiting]
        added = sum(min(seconds, step.seconds) for seconds in waits)
        overcounted = sum(step.overcounted.get(name, 0.0) for name in incident.open_pools)
        return Impact(
            delayed=max(before.delayed, seen.started_late, sum(seconds > DELAYED_AFTER for seconds in waits)),
            longest_wait=max(before.longest_wait, *waits, 0.0),
            # A job may turn out to be older than it seemed, for example after a restart of the daemon.
            job_seconds=max(before.job_seconds + added - overcounted, sum(waits)),
            lost=lost,
            queued=len(waiting),
            stranded=sum(len(harm.jobs.stranded) for harm in harms),
            queued_in=tuple(sorted({job.cluster for job in waiting})),
            runners_lost=runners_lost,
            reruns=max(before.reruns, seen.earlier_reruns + len(seen.reruns)),
        )

    def _keep(self, incident: JobIncident) -> None:
        if incident.closed:
            del self._current[incident.id], self._seen[incident.id]
            self._closed = (*self._closed[1 - MOST_KEPT :], incident)
        else:
            self._current[incident.id] = incident


def _affected(jobs: PoolJobs, now: float) -> Iterator[UnfinishedJob]:
    """Yield a pool's waiting jobs, without those that are just passing through the queue of a working cluster."""
    for job in jobs.waiting:
        if jobs.service in BEHIND or job.member in jobs.held_up or now - job.since > DELAYED_AFTER:
            yield job


def _started_late(pool: str, step: CycleSamples) -> int:
    """Return how many of a pool's jobs are known to have started after a delay in one cycle."""
    sample = step.samples.get(pool)
    return sum(sample.waits[_DELAYED:]) if sample and not sample.estimated else 0


def _delays(pool: str, jobs: PoolJobs, step: CycleSamples, now: float) -> Delays:
    """Return what one cycle did to the jobs of a pool."""
    waits = [now - job.since for job in _affected(jobs, now)]
    job_seconds = sum(min(seconds, step.seconds) for seconds in waits) - step.overcounted.get(pool, 0.0)
    return Delays(_started_late(pool, step), sum(seconds > DELAYED_AFTER for seconds in waits), job_seconds)


def _quiet_step(incident: JobIncident, jobs: Mapping[str, PoolJobs], status: Status) -> str:
    """Return the next step of an incident in which no job is seen to be held up."""
    state, pools = incident.state, incident.open_pools
    if state is IncidentState.RESOLVED:
        return ""
    if state is IncidentState.RECOVERING:
        if _only_lacks_jobs(incident):
            return f"To test {listed(incident.untested)}, run a workflow."
        if any(jobs[name].service == Service.FULL for name in pools):
            return "No action needed. Jobs are starting, but all runners are still busy."
        return "No action needed. Jobs are starting on time again."
    # The open clusters work, so only the search in a closed one keeps the state unknown.
    if all(_can_tell(status, name, jobs[name]) for name in pools):
        return "New jobs can start again. The search for stranded jobs continues: `arc-monitor stranded`"
    return "Can't tell yet whether jobs are starting again. Run `arc-monitor status --long`"


def _only_lacks_jobs(incident: JobIncident) -> bool:
    """Return whether an incident may have eased only because its jobs are gone, and not because they run elsewhere."""
    return bool(incident.untested) and not incident.switches


def _ongoing(incident: JobIncident, harms: Sequence[Harm], status: Status) -> JobIncident:
    """Return an incident whose jobs are held up, with the cause that explains most of them."""
    worst = max(harms, key=lambda harm: (harm.cause.code not in SYMPTOMS, len(harm.jobs.waiting)))
    # The backlog after an outage has a finding of its own, maybe in another cluster. It is still that outage.
    only_backlog = worst.cause.code in SYMPTOMS and incident.cause.code not in SYMPTOMS
    clusters = () if only_backlog else (name for harm in harms for name in harm.clusters)
    return replace(
        incident,
        state=IncidentState.ONGOING,
        affected_at=status.at,
        clusters=_with(incident.clusters, clusters),
        cause=newer_cause(incident.cause, worst.finding, status),
        next_step=next_step(status, harms),
        pool_causes=pool_causes(harms, worst),
        cause_remains=False,
    )


def _failed_by_cause(harm: Harm, step: CycleSamples) -> int | None:
    """Return how many jobs a pool's problem made fail in one cycle; None if its failures are not counted."""
    counts = [step.failed[member.name] for member in harm.members if member.name in step.failed]
    if not counts:
        return None
    # While jobs only wait, those that do run still fail for reasons of their own, such as a broken commit.
    return sum(counts) if harm.cause.code == JOBS_FAIL else 0


def _with_switches(incident: JobIncident, pools: set[str], status: Status) -> JobIncident:
    """Return the incident with the switches of these pools that have begun since it did."""
    begun = [
        switch
        for switch in status.switches
        if switch.created_at >= incident.started_at and pools & {*switch.pools} and switch.kind is not SwitchKind.DRILL
    ]
    return replace(
        incident,
        switches=_with(incident.switches, (switch.id for switch in begun))[:MOST_SWITCHES],
        failed_over_to=_with(incident.failed_over_to, _targets(begun, SwitchKind.FAILOVER, status)),
        overflowed_to=_with(incident.overflowed_to, _targets(begun, SwitchKind.OVERFLOW, status)),
    )


def _targets(switches: Iterable[Intent], kind: SwitchKind, status: Status) -> Iterator[str]:
    """Yield the names of the clusters that the finished switches of one kind have opened."""
    for switch in switches:
        pool = status.fleet.pools.get(switch.pools[0])
        if pool is not None and switch.kind is kind and switch.outcome in {Outcome.DONE, Outcome.INCOMPLETE}:
            yield from map(pool.called, switch.target)


def _harmful_until(incident: JobIncident) -> float:
    """Return until when a lost runner belongs to an incident whose jobs run again. Later ones are on the checklist."""
    cause = incident.cause
    takes_runners = cause.wide or cause.code == JOBS_FAIL
    return max(incident.affected_at, cause.seen_at or 0.0) if takes_runners else incident.affected_at


def _runners_lost(members: Iterable[Member], since: float, until: float, status: Status) -> LossCounts:
    """Return the runners that these scale sets have lost in a period."""
    flows = (status.assessment.flows.get(member.name, UNKNOWN_FLOW) for member in members)
    losses = [loss for flow in flows for loss in flow.losses if since <= loss.at <= until]
    return count_losses(confirmed(losses, status.snapshot.observer.lost_jobs))


def _lost_in_outage(members: Iterable[Member], since: float, status: Status) -> int:
    """Return how many jobs these scale sets have lost since a time because their cluster was down."""
    flows = (status.assessment.flows.get(member.name, UNKNOWN_FLOW) for member in members)
    return sum(offline_at >= since for flow in flows for offline_at in flow.lost_in_outage)


def _quiet_state(pools: Sequence[str], clear: Mapping[str, float]) -> IncidentState:
    if not pools:
        return IncidentState.RESOLVED
    return IncidentState.RECOVERING if all(name in clear for name in pools) else IncidentState.UNKNOWN


def _can_tell(status: Status, name: str, jobs: PoolJobs) -> bool:
    """Return whether enough is known to say that no job of a pool is held up."""
    if jobs.may_hide_queue:
        return False
    assessment, pool = status.assessment, status.fleet.pools[name]
    opened = open_clusters(assessment, pool, status.pools.get(name))
    in_use = (member for member in pool.members if member.cluster in opened and member.name not in jobs.bypassed)
    flows = (assessment.flows.get(member.name) for member in in_use)
    unclear = any(flow is None or _may_be_stopped(flow) for flow in flows)
    return bool(opened) and not unclear and not any(name in switch.pools for switch in status.running)


def _may_be_stopped(flow: Flow) -> bool:
    """Return whether a member starts no jobs, or has some and has not started one since it stalled."""
    return flow.service in {Service.UNKNOWN, Service.DOWN, Service.STALLED} or (flow.untested and flow.untaken > 0)


def _still_delayed(jobs: PoolJobs, now: float) -> bool:
    """Return whether a pool has a backlog that is too small for a new incident, and too large to end one."""
    return jobs.service in BEHIND and (jobs.oldest(now) or 0.0) > DELAYED_AFTER


def _may_be_stranded(status: Status, jobs: PoolJobs) -> bool:
    """Return whether a member that was closed, and starts no jobs, may turn out to have some."""
    return any(status.assessment.flows[name].service in {Service.DOWN, Service.STALLED} for name in jobs.searching)


def _explains(incident: JobIncident, harm: Harm, harms: Mapping[str, Harm], now: float) -> bool:
    """Return whether an open incident has the same cause in the same place; ``harms`` are those of all pools."""
    if not incident.open_pools or now - incident.updated_at >= UNWATCHED:
        return False
    # A finding about a cluster or GitHub may hit its pools in different cycles, and in different clusters.
    if harm.finding and any(harms[name].finding == harm.finding for name in incident.open_pools if name in harms):
        return True
    if not harm.clusters:
        return incident.cause.code == harm.cause.code
    if harm.clusters[0] not in incident.clusters:
        return False
    # One of its pools may show the same cause only in this cycle, so that its record doesn't have it yet.
    causes = (incident.cause, *(harms[name].cause for name in incident.open_pools if name in harms))
    if any(is_same(cause, harm.cause) for cause in causes):
        return True
    # Jobs that were queued after the repair have a problem of their own.
    if not (incident.jobs_wait or incident.cause_remains) and harm.since > incident.affected_at:
        return False
    # A problem of the whole cluster also holds up the jobs that were waiting there already.
    if harm.cause.wide or incident.cause.wide:
        return True
    # A pool that had left the incident gets stuck in the same cluster again, before a rule has named the cause.
    if not harm.cause.code and harm.pool.name in incident.pools:
        return True
    return _may_be_same(incident.cause, harm.cause, abs(harm.since - incident.started_at))


def _may_be_same(cause: Cause, other: Cause, apart: float) -> bool:
    """Return whether one of two causes, which began ``apart`` seconds, is too vague to tell them apart."""
    codes = {cause.code, other.code}
    if len(codes) == 1:
        return "" in {cause.detail, other.detail} or (COLD_START in {cause.detail, other.detail} and apart < SAME_ONSET)
    # A pool's own limit has nothing to do with another pool's outage.
    return not SYMPTOMS.isdisjoint(codes - {ALL_BUSY}) and apart < SAME_ONSET


def _history(before: JobIncident | None, incident: JobIncident) -> Iterator[HistoryEntry]:
    """Yield the history entries for the changes of one cycle."""
    names = sorted(incident.pools)
    pools, what = ", ".join(names if len(names) <= _MOST_POOLS else ()), listed(names[:_MOST_POOLS])
    cause = incident.cause.title or "Cause unknown"
    cause += f" in {listed(incident.clusters)}" if incident.clusters else ""
    events = []
    if before is None:
        events.append((IncidentEvent.BEGAN, cause))
    elif before.cause.code != incident.cause.code:
        events.append((IncidentEvent.CHANGED, cause))
    if before is not None and incident.closed:
        events.append(
            (IncidentEvent.OVER, untested_sentence(incident).rstrip(".") or f"{what} jobs are starting on time")
        )
    elif before is not None and before.state is not incident.state:
        if incident.state is IncidentState.RECOVERING:
            eased = (
                f"No {what} job is held up any more"
                if _only_lacks_jobs(incident)
                else f"{what} jobs are starting again"
            )
            events.append((IncidentEvent.EASED, eased))
        elif (before.state, incident.state) == (IncidentState.RECOVERING, IncidentState.ONGOING):
            events.append((IncidentEvent.WAITS, f"{what} jobs are queuing again"))
    for event, sentence in events:
        yield HistoryEntry(incident.updated_at, pools, event, sentence, incident=incident.id)


def _with(known: tuple[str, ...], more: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys((*known, *more)))
