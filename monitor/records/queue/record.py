"""Keep the record of each pool's unfinished jobs. Incidents, alerts, the headline and the reports all read it.

It joins ``named.py`` and ``counted.py``, so that each job is in it once.
"""

import math
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence

from monitor.decide.reruns.search import strands
from monitor.model.fleet import Fleet, Member, Pool
from monitor.model.flow import Flow
from monitor.model.job_place import JobState
from monitor.model.pipeline import UNKNOWN_PIPELINE
from monitor.model.records import DELAYED_AFTER, UNKNOWN_JOBS, PoolJobs, UnfinishedJob
from monitor.model.rescue import OwedRun, RescuedRun
from monitor.model.service import KEEPS_UP, Service
from monitor.model.switch import Intent, PoolState
from monitor.model.verdict import Assessment, GateState, Health
from monitor.records.alert_names import is_chore
from monitor.records.queue.counted import (
    behind_stuck_runners,
    blocked_jobs,
    completed_from_list,
    counted_jobs,
    with_stranded,
)
from monitor.records.queue.named import being_rerun, named_jobs, without_started
from monitor.records.queue.readings import PoolReadings, queued_since
from monitor.records.queue.runners import Runners

_RECOVERED_BELOW = {Service.DOWN: 0.0, Service.STALLED: 0.0, Service.SLOW: DELAYED_AFTER}
"""The wait in seconds below which jobs are no longer held up. In other states, that is half of ``queue_age``."""

_WORST_FIRST = (
    Service.DOWN,
    Service.STALLED,
    Service.SLOW,
    Service.FULL,
    Service.SERVING,
    Service.UNKNOWN,
    Service.IDLE,
)


def open_clusters(assessment: Assessment, pool: Pool, state: PoolState | None) -> tuple[str, ...]:
    """Return the clusters that should get new jobs; without a desired state, those whose gates are open."""
    if state is not None:
        return state.open
    return tuple(member.cluster for member in pool.members if assessment.gates.get(member.name) is GateState.OPEN)


def shows_queue(flow: Flow) -> bool:
    """Return whether a source would show a member's queued jobs. The cluster sees only those within its limit."""
    if flow.queued is not None:
        return True
    return (
        flow.service in KEEPS_UP if flow.demand is None else not flow.demand.full and flow.service is not Service.DOWN
    )


def record_jobs(
    before: Mapping[str, PoolJobs],
    fleet: Fleet,
    assessment: Assessment,
    states: Mapping[str, PoolState],
    switches: Iterable[Intent] = (),
    owed: Iterable[OwedRun] = (),
    runners: Mapping[str, Runners] | None = None,
) -> dict[str, PoolJobs]:
    """Return the record of each pool after another cycle.

    Args:
        before: the result for the previous cycle; empty for the first one.
        fleet: the configuration.
        assessment: of this cycle.
        states: the desired state by pool.
        switches: those of the last day, oldest first.
        owed: the runs that were cancelled for a re-run which has not started.
        runners: the result of ``runners_of``.
    """
    stranding: dict[str, list[Intent]] = defaultdict(list)
    canaries = Counter[str]()
    for switch in switches:
        for name in switch.pools if strands(switch) else ():
            stranding[name].append(switch)
        for name in switch.canaries:
            canaries[name] += (assessment.last_job_at.get(name) or 0.0) < switch.created_at
    reruns: dict[str, list[RescuedRun]] = defaultdict(list)
    # A job that had started waits anew, like any other. A run that was given up is in no queue.
    for debt in (debt for debt in owed if not debt.run.lost and not debt.run.given_up):
        reruns[next(iter(debt.run.pools), "")].append(debt.run)
    records = {}
    for name, pool in fleet.pools.items():
        state = states.get(name)
        if state is not None and state.canaries:
            for member in pool.members:
                waits = state.canary_waits(member.cluster, assessment.last_job_at.get(member.name), assessment.at)
                canaries[member.name] += len(waits)
        opened = open_clusters(assessment, pool, state)
        readings = PoolReadings(fleet, pool, assessment, state, opened, stranding[name], runners or {}, canaries)
        records[name] = _record(readings, before.get(name, UNKNOWN_JOBS), reruns[name])
    return records


def _record(readings: PoolReadings, before: PoolJobs, reruns: Sequence[RescuedRun]) -> PoolJobs:
    opened = [member for member in readings.pool.members if member.cluster in readings.open]
    named = named_jobs(readings) if readings.switches else []
    left_behind = without_started(readings, [job for job in named if job.state is not JobState.LOST])
    queued = sorted(counted_jobs(readings, left_behind, before), key=queued_since)
    again = list(being_rerun(readings, reruns, named)) if reruns else []
    # The re-runs are among the jobs without a name, as far as GitHub has assigned them.
    waiting = sorted([*left_behind, *again, *queued[len(again) :]], key=queued_since)
    if blocked := blocked_jobs(readings, waiting):
        waiting = sorted([*waiting, *blocked], key=queued_since)
    waiting = with_stranded(readings, completed_from_list(readings, waiting))
    if stuck := behind_stuck_runners(readings, waiting):
        waiting = sorted([*waiting, *stuck], key=queued_since)
    lost = [job for job in named if job.state is JobState.LOST]
    flows = [readings.flow(member) for member in opened]
    counts = (_busy(readings.flow(member), readings.runners.get(member.name)) for member in readings.pool.members)
    busy = [count for count in counts if count is not None]
    limits = [flow.limit for flow in flows if flow.limit is not None]
    members = dict.fromkeys((*opened, *readings.pool.members)) if waiting else opened
    return PoolJobs(
        service=min((flow.service for flow in flows), key=_WORST_FIRST.index, default=Service.UNKNOWN),
        waiting=tuple(waiting),
        by_member=tuple(sorted([*left_behind, *queued], key=queued_since)),
        lost=tuple(lost),
        queue_known=any(map(shows_queue, flows)),
        held_up=tuple(one.name for one in members if _held_up(readings, one, waiting, before)),
        bypassed=frozenset(member.name for member in opened if _is_bypassed(readings, member, waiting)),
        searched=all(job.found for job in waiting if job.state is JobState.STRANDED)
        and all(left.complete for left in readings.searches() if left.standing),
        searching=readings.searching() if readings.switches else frozenset(),
        running=sum(busy) if busy else None,
        limit=sum(limits) if limits and len(limits) == len(flows) else None,
    )


def _is_bypassed(readings: PoolReadings, member: Member, jobs: Sequence[UnfinishedJob]) -> bool:
    """Return whether an open member is down or unreachable, while a peer starts all jobs on time."""
    flow = readings.flow(member)
    if flow.service is not Service.DOWN:
        return False
    # A whole cluster that has failed takes its running jobs with it.
    if flow.demand is None and readings.assessment.member(member.name).seen is Health.FAILED:
        return False
    peers = (readings.flow(peer) for peer in readings.pool.members if peer.cluster in readings.open)
    # Only GitHub's list shows the jobs that are assigned to a scale set without a listener.
    works = any(peer.service in {*KEEPS_UP, Service.FULL} and peer.queued is not None for peer in peers)
    return works and all(readings.assessment.at - job.since <= DELAYED_AFTER for job in jobs)


def _held_up(readings: PoolReadings, member: Member, jobs: Sequence[UnfinishedJob], before: PoolJobs) -> bool:
    """Return whether a member's jobs fail, are stranded, or wait too long."""
    findings = readings.assessment.member(member.name).findings if member.cluster in readings.open else ()
    has_impact = any(finding.impact and not is_chore(finding.code) for finding in findings)
    if has_impact and not _is_bypassed(readings, member, jobs):
        return True
    patience = readings.thresholds(member).queue_age
    if member.name in before.held_up:
        # Behind stuck runners, the wait falls with each job that arrives, although nothing is fixed.
        if (gap := readings.assessment.pipelines.get(member.name, UNKNOWN_PIPELINE).gap) and gap.queued_at:
            return True
        patience = min(patience / 2, _RECOVERED_BELOW.get(readings.flow(member).service, math.inf))
    own = (job for job in jobs if job.member == member.name)
    return any(job.state is JobState.STRANDED or readings.assessment.at - job.since >= patience for job in own)


def _busy(flow: Flow, runners: Runners | None) -> int | None:
    return flow.running if runners is None else runners.up - runners.idle
