"""Keep the record of each pool's unfinished jobs. Incidents, alerts, the headline and the reports all read it.

Jobs that the search after a switch has found stranded or lost, and those that are owed a re-run, have a name and are
stored. Of the others it is only known that a cluster lacks their runners, or that GitHub lists them as queued. They are
rebuilt from the readings, and keep their age from cycle to cycle on the assumption that the oldest job starts first.
"""

import math
from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import zip_longest

from monitor.assess.flow import SEVERAL_JOBS
from monitor.decide.stranded_jobs import LONGEST_INTERVAL, shut_members, strands
from monitor.model.fleet import Fleet, Member, Pool, Thresholds
from monitor.model.flow import RECENT, UNKNOWN_FLOW, Flow, FlowState
from monitor.model.job_place import JobState
from monitor.model.member_name import member_name
from monitor.model.records import DELAYED_AFTER, UNKNOWN_JOBS, PoolJobs, UnfinishedJob
from monitor.model.rescue import OwedRun, RescuedRun
from monitor.model.service import KEEPS_UP, Service
from monitor.model.switch import Intent, LeftBehind, PoolState, StrandedJob
from monitor.model.verdict import Assessment, GateState, Health
from monitor.records.alert_names import is_chore
from monitor.records.usage import Runners

MOST_JOBS = 10_000
"""Most jobs without a name that the record holds for one member. The count is a lower bound anyway."""

ENDED_KEPT_FOR = 3600.0
"""Seconds after it was queued for which an ended job stays in the record although no command would re-run it.

A user may have cancelled it on purpose, and nothing else would ever resolve it.
"""

RUNNER_REMOVED_WITHIN = 90.0
"""Seconds for which ARC may go on asking for the runner of a job that has left the queue."""

BEHIND = frozenset({Service.FULL, Service.SLOW, Service.STALLED, Service.DOWN})
"""States in which jobs do not start within the usual time."""

_STOPPED = frozenset({Service.STALLED, Service.DOWN})
_RECOVERED_BELOW = {Service.DOWN: 0.0, Service.STALLED: 0.0, Service.SLOW: DELAYED_AFTER}
"""The wait in seconds below which jobs are no longer held up. In other states, that is half of ``queue_age``."""

_HARMED = frozenset({FlowState.PARTLY, FlowState.STOPPED})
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
        opened = open_clusters(assessment, pool, state)
        sources = _Sources(fleet, pool, assessment, state, opened, stranding[name], runners or {}, canaries)
        records[name] = sources.record(before.get(name, UNKNOWN_JOBS), reruns[name])
    return records


@dataclass(frozen=True, slots=True)
class _Sources:
    """What one cycle knows about a pool.

    Attributes:
        switches: those that may have stranded its jobs.
        canaries: number of the daemon's own test jobs that have not started, by member.
    """

    fleet: Fleet
    pool: Pool
    assessment: Assessment
    state: PoolState | None
    open: tuple[str, ...]
    switches: Sequence[Intent]
    runners: Mapping[str, Runners]
    canaries: Counter[str]

    def record(self, before: PoolJobs, reruns: Sequence[RescuedRun]) -> PoolJobs:
        opened = [member for member in self.pool.members if member.cluster in self.open]
        named = self._named() if self.switches else []
        left_behind = self._without_started([job for job in named if job.state is not JobState.LOST])
        queued = sorted(self._unnamed(left_behind, before), key=_since)
        again = list(self._being_rerun(reruns, named)) if reruns else []
        # The re-runs are among the jobs without a name, as far as GitHub has assigned them.
        waiting = sorted([*left_behind, *again, *queued[len(again) :]], key=_since)
        if blocked := self._blocked(waiting):
            waiting = sorted([*waiting, *blocked], key=_since)
        waiting = self._with_stranded(self._completed_from_list(waiting))
        lost = [job for job in named if job.state is JobState.LOST]
        flows = [self._flow(member) for member in opened]
        counts = (_busy(self._flow(member), self.runners.get(member.name)) for member in self.pool.members)
        busy = [count for count in counts if count is not None]
        limits = [flow.limit for flow in flows if flow.limit is not None]
        members = dict.fromkeys((*opened, *self.pool.members)) if waiting else opened
        return PoolJobs(
            service=min((flow.service for flow in flows), key=_WORST_FIRST.index, default=Service.UNKNOWN),
            waiting=tuple(waiting),
            by_member=tuple(sorted([*left_behind, *queued], key=_since)),
            lost=tuple(lost),
            queue_known=any(map(shows_queue, flows)),
            held_up=tuple(one.name for one in members if self._held_up(one, waiting, before)),
            bypassed=frozenset(member.name for member in opened if self._is_bypassed(member, waiting)),
            searched=all(job.found for job in waiting if job.state is JobState.STRANDED)
            and all(left.complete for left in self._searches() if left.standing),
            searching=self._searching() if self.switches else frozenset(),
            running=sum(busy) if busy else None,
            limit=sum(limits) if limits and len(limits) == len(flows) else None,
        )

    def _flow(self, member: Member) -> Flow:
        return self.assessment.flows.get(member.name, UNKNOWN_FLOW)

    def _thresholds(self, member: Member) -> Thresholds:
        return self.assessment.thresholds.get(member.name, self.fleet.thresholds)

    def _searches(self) -> list[LeftBehind]:
        return [switch.stranded for switch in self.switches if switch.stranded is not None]

    def _found(self) -> list[StrandedJob]:
        """Return what the searches have found in this pool, with the jobs that were freed since; the newest last."""
        names = {member.name for member in self.pool.members}
        return list({job.id: job for left in self._searches() for job in left.jobs if job.member in names}.values())

    def _first_attempts(self) -> dict[tuple[int, str], float]:
        """Return when each job that a search has found was first queued, by run and name."""
        newest_first = sorted(self._found(), key=lambda job: -job.since)
        return {(job.run_id, job.name): job.since for job in newest_first}

    def _being_rerun(self, runs: Iterable[RescuedRun], named: Iterable[UnfinishedJob]) -> Iterator[UnfinishedJob]:
        """Yield the jobs that were cancelled on a member, and whose new attempt has not started anywhere."""
        first = self._first_attempts()
        listed = {(job.found.run_id, job.found.name) for job in named if job.found}
        for run in runs:
            for name in (name for name in run.owed if (run.id, name) not in listed and name not in run.repeated):
                yield UnfinishedJob(min(run.members), JobState.QUEUED, first.get((run.id, name), run.since))

    def _named(self) -> list[UnfinishedJob]:
        """Return the unfinished jobs that were found. One that was re-run and is stranded again keeps its time."""
        found, first, now = self._found(), self._first_attempts(), self.assessment.at
        jobs = [
            UnfinishedJob(job.member, state, first[job.run_id, job.name], job)
            for job in found
            if (state := _state_of(job, now))
        ]
        # Of the jobs beyond the stored ones only the number is known. They are newer, and may be in any of the pools.
        fullest = max(self._searches(), key=lambda left: left.unlisted, default=None)
        newest = fullest.standing[-1] if fullest and fullest.unlisted and fullest.standing else None
        if fullest and newest and any(newest.member == member.name for member in self.pool.members):
            jobs += [UnfinishedJob(newest.member, JobState.STRANDED, fullest.at, newest)] * fullest.unlisted
        return jobs

    def _without_started(self, named: list[UnfinishedJob]) -> list[UnfinishedJob]:
        """Return the jobs with a name, without the oldest of a member that has started some since the last search."""
        searched_at = max((left.at for left in self._searches()), default=math.inf)
        waiting = sorted(named, key=_since)
        for member in self.pool.members:
            flow = self._flow(member)
            if flow.demand is not None and not flow.demand.full and (flow.started_at or 0.0) > searched_at:
                own = [job for job in waiting if job.member == member.name]
                for job in own[: max(0, len(own) - flow.demand.waiting)]:
                    waiting.remove(job)
        return waiting

    def _searching(self) -> frozenset[str]:
        """Return the closed members that may still turn out to have stranded jobs."""
        unsure = (
            switch
            for switch in self.switches
            if switch.stranded is None or switch.stranded.undecided or switch.stranded.too_soon
        )
        closed = {name for switch in unsure for name in shut_members(switch)}
        return frozenset(one.name for one in self.pool.members if one.name in closed and one.cluster not in self.open)

    def _unnamed(self, left_behind: Sequence[UnfinishedJob], before: PoolJobs) -> Iterator[UnfinishedJob]:
        """Yield the jobs that only the readings of the clusters and of GitHub show."""
        for members in self._by_queue():
            yield from self._unnamed_in_queue(members, left_behind, before)

    def _by_queue(self) -> Iterable[list[Member]]:
        """Return the members that may have queued jobs, grouped by the list in which GitHub shows those jobs."""
        closed = {name for switch in self.switches for name in shut_members(switch)}
        if self.state is not None:
            closed.update(member_name(self.pool.name, cluster) for cluster in (*self.state.shed, *self.state.fenced))
        by_queue: dict[str, list[Member]] = defaultdict(list)
        for member in self.pool.members:
            flow = self._flow(member)
            has_jobs = member.cluster in self.open or member.name in closed or member.gate.variable
            if has_jobs and (flow.backlog or flow.queued):
                by_queue[member.queue_name].append(member)
        return by_queue.values()

    def _unnamed_in_queue(
        self, members: Sequence[Member], left_behind: Sequence[UnfinishedJob], before: PoolJobs
    ) -> Iterator[UnfinishedJob]:
        """Yield the jobs without a name of members that share one of GitHub's lists.

        The search, the clusters and GitHub's list show the same jobs, and each job must be counted once. If 2 jobs have
        a name, the clusters lack 3 further runners and GitHub lists 9 jobs, then 4 jobs are known only from the list.
        """
        named = Counter(job.member for job in left_behind)
        in_cluster = self._without_runner(named, members)
        # GitHub does not show which scale set has a queued job, so all members that can take it report it. What only
        # the list shows is booked to the member that reports the most.
        longest = max(members, key=self._listed)
        flow, listed = self._flow(longest), self._listed(longest)
        accounted_for = sum(self._may_be_listed(job, longest) for job in left_behind) + sum(in_cluster.values())
        for member in members:
            own = named[member.name] + in_cluster[member.name]
            if member is longest:
                # The oldest jobs of the list are taken to be those of the other members, which keeps the ages low.
                times = _queue_times(flow.queued_at, flow.queued or 0)[accounted_for - own : listed]
                ages = self._ages(member, own, max(0, listed - accounted_for), times, before)
            else:
                ages = self._ages(member, own, 0, (), before)
            # The oldest ones are those with a name, which are in the record already.
            for since in ages[named[member.name] :]:
                yield UnfinishedJob(member.name, JobState.QUEUED, since)

    def _completed_from_list(self, recorded: list[UnfinishedJob]) -> list[UnfinishedJob]:
        """Return the recorded jobs, with the number and the ages that GitHub's list shows for the whole pool.

        Each member leaves out the listed jobs that may be a peer's, so together they can miss some. Which job is which
        is unknown, but the third-oldest job of the pool has waited at least as long as the third-oldest listed one.
        """
        behind = [member for member in self.pool.members if self._flow(member).shared_queue and self._is_behind(member)]
        if not recorded or not behind:
            return recorded
        member = max(behind, key=lambda one: (one.cluster in self.open, self._flow(one).shared_count))
        flow, delays = self._flow(member), self.fleet.delays
        oldest = min((recorded[0].since, *(at for one in behind for at in self._flow(one).queued_at[:1])))
        # Jobs from before the backlog began may never run.
        begin = oldest - delays.overtaken_by
        end = self.assessment.at - delays.demand_lag
        listed = _queue_times(flow.shared_queue, flow.shared_count)[self._started_since_list(member) :]
        times = [max(at, oldest) for at in listed if begin <= at <= end]
        further = [UnfinishedJob(member.name, JobState.QUEUED, since) for since in times[len(recorded) :]]
        aged = [
            job._replace(since=min(job.since, since)) if job.member == member.name and job.found is None else job
            for job, since in zip(recorded, times, strict=False)
        ]
        return sorted([*aged, *recorded[len(aged) :], *further], key=_since)

    def _blocked(self, recorded: Sequence[UnfinishedJob]) -> list[UnfinishedJob]:
        """Return the jobs that GitHub assigns to no open member. They may include those that are recorded for it."""
        member = max(self.pool.members, key=lambda member: len(self._flow(member).blocked))
        times = self._flow(member).blocked
        known = sum(job.member == member.name for job in recorded) if times else 0
        return [UnfinishedJob(member.name, JobState.QUEUED, since) for since in times[known:]]

    def _without_runner(self, named: Counter[str], members: Sequence[Member]) -> dict[str, int]:
        """Return for each member how many runners it lacks beyond those of the jobs that have a name.

        If several members have stopped, the search can't tell which of them has a job. Say it has booked 5 jobs to a
        member that lacks 3 runners. Then 2 of them are on another stopped member, and must not be counted there again.
        """
        missing = {member.name: self._missing(member) for member in members}
        # A listed job confirms only one missing runner, although all members have it in their lists.
        for member in members:
            if _needs_confirming(flow := self._flow(member)):
                elsewhere = sum(missing.values()) - missing[member.name]
                missing[member.name] = min(missing[member.name], max(0, flow.shared_count - elsewhere))
        # A member that lacks no runner at all may be unreadable, so it says nothing about the jobs booked to it.
        misplaced = sum(max(0, named[name] - lacking) for name, lacking in missing.items() if lacking)
        counts = {}
        for member in members:
            unnamed = max(0, missing[member.name] - named[member.name])
            named_elsewhere = min(misplaced, unnamed) if self._flow(member).service in _STOPPED else 0
            misplaced -= named_elsewhere
            if self._has_no_others(member):
                counts[member.name] = min(unnamed, self._missed_by_search(member, named.total()))
            else:
                counts[member.name] = unnamed - named_elsewhere
        return counts

    def _missing(self, member: Member) -> int:
        """Return the jobs for which a member's cluster lacks a runner, without those that are lost or cancelled."""
        flow, now = self._flow(member), self.assessment.at
        if flow.backlog is None or (flow.service is Service.DOWN and member.cluster not in self.open):
            return 0  # without a listener and a controller, the number of runners is never corrected
        if _needs_confirming(flow):
            return min(flow.backlog.missing, flow.queued or 0)
        # For a moment after an outage, ARC still asks for the runners of jobs that were lost or re-run long ago.
        if flow.queued is not None and self._just_recovered(member):
            return min(flow.backlog.missing, max(flow.queued, flow.shared_count))
        freed = (
            job.freed_at for job in self._found() if job.member == member.name and job.freed_at and not job.may_start
        )
        cancelled = sum(now - at < RUNNER_REMOVED_WITHIN for at in freed)
        # A canary that is left on a closed member is no user's job, and needs no re-run.
        canaries = 0 if member.cluster in self.open else self.canaries[member.name]
        return max(0, flow.backlog.missing - cancelled - flow.surplus - canaries)

    def _just_recovered(self, member: Member) -> bool:
        verdict = self.assessment.member(member.name)
        recovering = verdict.health is Health.FAILED and verdict.seen is not Health.FAILED
        return recovering and self.assessment.at - verdict.seen_since < self.fleet.delays.demand_lag

    def _has_no_others(self, member: Member) -> bool:
        """Return whether an idle runner or a complete search shows that a closed member's demand is outdated."""
        if member.cluster in self.open:
            return False
        runners = self.runners.get(member.name)
        left = next((one.stranded for one in reversed(self.switches) if member.name in shut_members(one)), None)
        return (runners is not None and runners.idle > 0) or (left is not None and left.complete)

    def _missed_by_search(self, member: Member, named: int) -> int:
        """Return how many jobs are seen to wait for a closed member, beyond the ``named`` ones that a search found."""
        flow = self._flow(member)
        # A job that is overdue while all open members keep up is not waiting for one of them.
        keep_up = all(self._flow(one).service in KEEPS_UP for one in self.pool.members if one.cluster in self.open)
        overdue_before = self.assessment.at - self._thresholds(member).queue_age
        overdue = _queued_by(flow, overdue_before) if keep_up and flow.queued_at else 0
        # GitHub shows a job that waits for its own pod as running, so no search for queued jobs finds it.
        return flow.held + max(0, overdue - named)

    def _listed(self, member: Member) -> int:
        """Return the jobs that GitHub lists for a member. Some will never run, so they count only if it is behind."""
        # A job that was queued a moment ago may be starting on any member, and the list is some seconds old.
        listed = _queued_by(self._flow(member), self.assessment.at - self.fleet.delays.demand_lag)
        return max(0, listed - self._started_since_list(member)) if listed and self._is_behind(member) else 0

    def _started_since_list(self, member: Member) -> int:
        """Return how many of the listed jobs may be running by now."""
        own, now = self._flow(member), self.assessment.at
        # Below its limit, a cluster that is starting runners knows its queue sooner than GitHub's list, which lags.
        has_room = own.demand is not None and not own.demand.full and own.service is not Service.DOWN
        if has_room and own.backlog and own.backlog.progressing and now - (own.started_at or 0.0) < RECENT:
            return max(0, own.shared_count - own.backlog.missing)
        # The jobs beyond a limit go to whichever member has a free slot first.
        sharing = (self._flow(other) for other in self.pool.members if other.queue_name == member.queue_name)
        full = [flow for flow in sharing if flow.service is Service.FULL] if own.service is Service.FULL else []
        return sum(flow.started_since_list for flow in full)

    def _is_behind(self, member: Member) -> bool:
        """Return whether a member may have jobs that it does not start in time."""
        flow = self._flow(member)
        # After a variable has moved, a working member keeps the jobs that name its scale set (scenario J2b).
        if member.cluster in self.open or (member.gate.variable and flow.service is Service.FULL):
            return flow.service in BEHIND or flow.state in _HARMED or self._gets_no_jobs()
        return flow.service in _STOPPED and member.name in self._searching()

    def _gets_no_jobs(self) -> bool:
        """Return whether several listed jobs are delayed, and no open member has started one since they were queued."""
        flows = (self._flow(member) for member in self.pool.members if member.cluster in self.open)
        delayed_before = self.assessment.at - self.fleet.thresholds.pending_after
        return all(
            sum((flow.started_at or 0.0) < at <= delayed_before for at in flow.queued_at) >= SEVERAL_JOBS
            for flow in flows
        )

    def _may_be_listed(self, job: UnfinishedJob, member: Member) -> bool:
        """Return whether a job with a name may be in a member's list. Another's is not if it is older than them all."""
        oldest = min(self._flow(member).queued_at, default=0.0)
        return (
            job.member == member.name or job.found is None or job.found.since >= oldest - self.fleet.delays.demand_lag
        )

    def _ages(
        self, member: Member, in_cluster: int, only_listed: int, times: Sequence[float], before: PoolJobs
    ) -> list[float]:
        """Return since when each of a member's jobs has waited at the latest, oldest first.

        Args:
            member: whose jobs they are.
            in_cluster: number of the jobs that have a name, or whose runner its cluster lacks.
            only_listed: number of the further jobs that GitHub lists.
            times: when the jobs in GitHub's list were queued, as far as that is known.
            before: the record of the previous cycle.
        """
        count = min(in_cluster + only_listed, MOST_JOBS)
        # GitHub's list can keep its length while its jobs change, so an age is carried over only if the list has none.
        carried = self._carried_ages(member, min(in_cluster, count) if len(times) >= count else count, before)
        return [min(pair) for pair in zip_longest(carried, times[:count], fillvalue=self.assessment.at)]

    def _carried_ages(self, member: Member, count: int, before: PoolJobs) -> list[float]:
        """Return since when a member's ``count`` jobs have waited, going by the previous cycle; oldest first.

        The oldest job is assumed to start first. If jobs had waited since 10:00, 10:01 and 10:02 and two are left,
        these have waited since 10:01 and 10:02. If there are four, the last one is new.
        """
        if not count:
            return []
        backlog, now = self._flow(member).backlog, self.assessment.at
        oldest = now - backlog.waited if backlog else now
        earlier = [max(job.since, oldest) for job in before.by_member if job.member == member.name]
        still_waiting = earlier[-count:]
        new = [now] * (count - len(still_waiting))
        # What was measured replaces the assumption: the wait of the oldest job, and the ages of the missing runners.
        assumed = [oldest, *[*still_waiting, *new][1:]]
        measured = backlog.arrived_at[-count:] if backlog else ()
        return [max(oldest, min(pair)) for pair in zip_longest(assumed, measured, fillvalue=now)]

    def _with_stranded(self, jobs: list[UnfinishedJob]) -> list[UnfinishedJob]:
        """Return the jobs with one marked as stranded for each runner that a closed, stalled member still lacks.

        The search usually names them first, but not while a peer that is behind may have them instead.
        """
        marked, named = list(jobs), Counter(job.member for job in jobs if job.state is JobState.STRANDED)
        for member in self.pool.members:
            flow = self._flow(member)
            if member.cluster in self.open or flow.service is not Service.STALLED or flow.backlog is None:
                continue
            own = [index for index, job in enumerate(jobs) if job.member == member.name and job.found is None]
            limits = self._thresholds(member)
            overdue = own and self.assessment.at - jobs[own[0]].since >= limits.queue_age
            if overdue or flow.backlog.stalled_for >= limits.pending_after + LONGEST_INTERVAL:
                unnamed = self._missing(member) - named[member.name]
                for index in own[: max(0, unnamed)]:
                    marked[index] = jobs[index]._replace(state=JobState.STRANDED)
        return marked

    def _is_bypassed(self, member: Member, jobs: Sequence[UnfinishedJob]) -> bool:
        """Return whether an open member is down or unreachable, while a peer starts all jobs on time."""
        flow = self._flow(member)
        if flow.service is not Service.DOWN:
            return False
        # A whole cluster that has failed takes its running jobs with it.
        if flow.demand is None and self.assessment.member(member.name).seen is Health.FAILED:
            return False
        peers = (self._flow(peer) for peer in self.pool.members if peer.cluster in self.open)
        # Only GitHub's list shows the jobs that are assigned to a scale set without a listener.
        works = any(peer.service in KEEPS_UP and peer.queued is not None for peer in peers)
        return works and all(self.assessment.at - job.since <= DELAYED_AFTER for job in jobs)

    def _held_up(self, member: Member, jobs: Sequence[UnfinishedJob], before: PoolJobs) -> bool:
        """Return whether a member's jobs fail, are stranded, or wait too long."""
        findings = self.assessment.member(member.name).findings if member.cluster in self.open else ()
        has_impact = any(finding.impact and not is_chore(finding.code) for finding in findings)
        if has_impact and not self._is_bypassed(member, jobs):
            return True
        patience = self._thresholds(member).queue_age
        if member.name in before.held_up:
            patience = min(patience / 2, _RECOVERED_BELOW.get(self._flow(member).service, math.inf))
        own = (job for job in jobs if job.member == member.name)
        return any(job.state is JobState.STRANDED or self.assessment.at - job.since >= patience for job in own)


def _since(job: UnfinishedJob) -> float:
    return job.since


def _needs_confirming(flow: Flow) -> bool:
    """Return whether missing runners count only if GitHub lists jobs for them.

    In a working scale set, some are always missing for a moment, because ARC still wants those of the ended jobs.
    """
    waited = flow.backlog.waited if flow.backlog else 0.0
    return (flow.service in KEEPS_UP and waited < DELAYED_AFTER) or (flow.service is Service.FULL and not waited)


def _state_of(job: StrandedJob, now: float) -> JobState | None:
    """Return the state of a job that a search has found; None if it has left the queue or is no longer needed."""
    unresolvable = job.status == "completed" and job.has_obstacle_in_run and not job.automatic
    if job.superseded or (unresolvable and now - job.since > ENDED_KEPT_FOR):
        return None
    if job.freed_at is not None:
        return JobState.QUEUED if job.may_start else None
    return JobState.LOST if job.lost else JobState.STRANDED


def _queued_by(flow: Flow, time: float) -> int:
    """Return how many of the jobs that GitHub lists were queued by a time; all if their times are unknown."""
    queued, times = flow.queued or 0, flow.queued_at
    return queued * bisect_right(times, time) // len(times) if times else queued


def _queue_times(sample: Sequence[float], count: int) -> list[float]:
    """Return since when each of the ``count`` jobs in one of GitHub's lists has waited at the latest.

    Of a long list only every n-th time is kept. A job between two samples gets the later one.
    """
    if not sample:
        return []
    step = math.ceil(count / len(sample))
    indexes = (math.ceil(number / step) for number in range(min(count, MOST_JOBS)))
    return [sample[index] for index in indexes if index < len(sample)]


def _busy(flow: Flow, runners: Runners | None) -> int | None:
    return flow.running if runners is None else runners.up - runners.idle
