"""Collect the evidence on which ``assess.stranding`` decides, and apply it to the jobs of some runs."""

import math
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from monitor.assess.jobs import Candidate, locate
from monitor.assess.stranding import (
    Alternative,
    Holding,
    QueuePosition,
    Stranding,
    StrandingState,
)
from monitor.decide.reruns.demand import DemandRecord
from monitor.decide.restore import RESTORE
from monitor.decide.situation import Situation
from monitor.model.fleet import Fleet, Member
from monitor.model.flow import UNKNOWN_FLOW, Demand
from monitor.model.github import Job, JobRouting
from monitor.model.runs import RunJobs, matrix_of
from monitor.model.service import Service
from monitor.model.switch import Intent, StepAction, SwitchKind
from monitor.model.verdict import Assessment, GateState, Health

LOST = frozenset({"RegionDark", "RunnersOffline"})
"""Findings that mean, as a failure, that GitHub has lost all runners of a cluster or member."""

_SAME_MOMENT = 5.0
"""Seconds within which a run's ``updated_at`` follows a change of one of its jobs."""


@dataclass(frozen=True, slots=True)
class Judged:
    """A job, the member that it may be assigned to, and whether it is stranded there."""

    job: Job
    run: RunJobs
    member: Member
    stranding: Stranding


def step_times(intent: Intent, action: StepAction, member: str) -> list[float]:
    """Return when a switch opened or closed a member's gate."""
    names = {step.name for step in intent.steps if step.action is action and member in step.members}
    return [record.at for record in intent.records if record.step in names]


class StrandingEvidence:
    """What is known about the members of a fleet at one time.

    Args:
        fleet: all pools and clusters.
        assessment: the newest one.
        situation: the stored state.
        records: the demand of members, by name.
    """

    def __init__(
        self, fleet: Fleet, assessment: Assessment, situation: Situation, records: Mapping[str, DemandRecord]
    ) -> None:
        self.fleet = fleet
        self.assessment = assessment
        self.situation = situation
        self.records = records
        self.now = assessment.at
        self.delays = fleet.delays

    def serves(self, member: Member) -> bool:
        """Return whether the member's gate should be open."""
        state = self.situation.pools.get(member.pool)
        return state is not None and member.cluster in state.open

    def holding(self, member: Member, overtaken: float | None = None) -> Holding:
        """Return the evidence on a member; ``overtaken`` is when the newest job that it has started was created."""
        record = self.records.get(member.name)
        stored = (intent.stranded.kept_up.get(member.name) for intent in self._intents(member) if intent.stranded)
        kept_up = [record.kept_up if record else None, overtaken and overtaken - self.delays.overtaken_by, *stored]
        return Holding(
            name=member.name,
            group=member.gate.group,
            serves=self.serves(member) and not self._read_as(member, GateState.SHUT, self._opened_at(member)),
            failed=self.failed(member),
            lost=self._runners_lost(member),
            closed_at=self._closed_at(member),
            started_at=self._active_at(member),
            kept_up=max(filter(None, kept_up), default=None),
            assigned_at=record.assigned_at if record else None,
            demand=self._demand(member),
            opened_at=self._opened_at(member),
        )

    def alternative(self, member: Member, *, has_labels: bool = True, overtaken: float | None = None) -> Alternative:
        """Return the evidence on an open member; ``overtaken`` is as for ``holding``."""
        return Alternative(member.name, has_labels, self._opened_at(member), overtaken, self._demand(member))

    def failed(self, member: Member) -> bool:
        """Return whether a member starts no runners, by its verdict or because a failover found that it does not."""
        service = self.assessment.flows.get(member.name, UNKNOWN_FLOW).service
        verdict, state = self.assessment.member(member.name), self.situation.pools.get(member.pool)
        if state is not None and member.cluster in state.shed:
            # A slow member still starts its jobs. Re-running them would also hide a failure before it is confirmed.
            return service is Service.DOWN or verdict.seen is verdict.health is Health.FAILED
        if verdict.seen is Health.FAILED:
            return True
        if self.serves(member):
            return False
        if service in {Service.STALLED, Service.DOWN}:
            return True
        fence = state.fence(member.cluster) if state else None
        started_at = self.assessment.last_job_at.get(member.name) or 0.0
        return fence is not None and fence.kind is SwitchKind.FAILOVER and started_at < fence.since

    def replacements(self, member: Member) -> list[Member]:
        """Return the other open members of the pool that can run jobs."""
        places = self.fleet.pools[member.pool].places
        return [other for other in places if other.name != member.name and self._runs_jobs(other)]

    def has_no_runners(self, connection: str, job: Job) -> bool:
        """Return whether a queued job is for the fleet, and every member that fits it is closed or has failed."""
        pools = [pool for pool in self.fleet.pools.values() if pool.connection == connection]
        fit = JobRouting.of(pools, self.assessment.labels).candidates(job.labels).fit
        members = [member for pool in pools for member in pool.members if member.scale_set in fit]
        return bool(members) and not any(self.serves(member) and not self.failed(member) for member in members)

    def full(self, member: Member) -> bool:
        """Return whether jobs wait for a member because all its runners are busy."""
        return self.assessment.flows.get(member.name, UNKNOWN_FLOW).service is Service.FULL

    def free_runners(self, member: Member) -> float:
        """Return how many of a closed member's jobs are worth re-running now.

        With a variable, a re-run can only start on the standby, even after the member has recovered. So jobs that the
        standby has no runner for stay where they are, and show when it has (scenario J2b). Other gates have no limit.
        """
        flows = [self.assessment.flows.get(other.name, UNKNOWN_FLOW) for other in self.replacements(member)]
        if not member.gate.variable or not flows or any(flow.limit is None for flow in flows):
            return math.inf
        return sum((flow.limit or 0) - (flow.running or 0) - (flow.waiting or 0) for flow in flows)

    def closed(self, member: Member) -> bool:
        """Return whether the member's gate is closed, so that a re-run can't be assigned to it again."""
        closed_at = self._closed_at(member)
        return (
            not self.serves(member) and closed_at is not None and not self._read_as(member, GateState.OPEN, closed_at)
        )

    def judge(self, connection: str, runs: Sequence[RunJobs], known: Collection[int] = ()) -> Iterator[Judged]:
        """Yield each job that is or may be stranded, once for each member that may have it.

        Args:
            connection: the runs' connection.
            runs: all runs that were read; their started jobs are evidence too.
            known: ids of the jobs that were found to be stranded before.
        """
        pools = [pool for pool in self.fleet.pools.values() if pool.connection == connection]
        routing = JobRouting.of(pools, self.assessment.labels)
        by_labels: dict[frozenset[str], list[tuple[RunJobs, Job]]] = defaultdict(list)
        canaries = {pool.canary_workflow for pool in pools if pool.canary_workflow}
        for run in runs:
            # The daemon's own test job keeps no user waiting, and a re-run would go to the same member.
            if any(canary.matches(run.repository, run.workflow) for canary in canaries):
                continue
            for job in run.jobs:
                # GitHub may list a job of an ended run as queued forever.
                if job.status == "completed" or not run.conclusion:
                    by_labels[routing.candidates(job.labels).fit].append((run, job))
        for scale_sets, jobs in by_labels.items():
            members = [member for pool in pools for member in pool.members if member.scale_set in scale_sets]
            yield from self._judge_alike(members, jobs, known)

    def _judge_alike(
        self, members: Sequence[Member], jobs: Sequence[tuple[RunJobs, Job]], known: Collection[int]
    ) -> Iterator[Judged]:
        """Judge jobs that the same members have the labels for."""
        newest_started: dict[str, float] = {}
        for _, job in jobs:
            if job.started_at is not None:
                group = job.group.casefold()
                newest_started[group] = max(job.created_at, newest_started.get(group, 0.0))
        # A job shows only its runner group, which does not identify the member if several share the group.
        groups = [member.gate.group.casefold() for member in members]
        overtaken = {
            member.name: newest_started.get(group)
            for member, group in zip(members, groups, strict=True)
            if groups.count(group) == 1
        }
        queued_at = {job.id: _queued_at(job, run) for run, job in jobs}
        peers = [queued_at[job.id] for _, job in jobs if job.status == "queued"]
        candidates = []
        for member in members:
            holder = self.holding(member, overtaken.get(member.name))
            others = [
                self.alternative(other, has_labels=other in members, overtaken=overtaken.get(other.name))
                for other in dict.fromkeys([*members, *self.fleet.pools[member.pool].places])
                if other != member and self._has_jobs(other)
            ]
            candidates.append(Candidate(holder, others, known))
        left_on = [self._left_before_reopening(member) for member in members]
        for run, job in jobs:
            position = QueuePosition(queued_at[job.id], peers)
            # A reopened member may look idle although it still has such a job, so that does not make it a ghost.
            own = [
                replace(one, holding=replace(one.holding, kept_up=None)) if job.id in left else one
                for one, left in zip(candidates, left_on, strict=True)
            ]
            location = locate(job, own, self.fleet.thresholds.queue_age, self.now, position, self.delays)
            for member in members:
                if (found := location.verdicts[member.name]).state is not StrandingState.NO:
                    yield Judged(job, run, member, found)

    def _left_before_reopening(self, member: Member) -> set[int]:
        """Return the ids of the jobs that were found stranded on a member which has been opened again since."""
        intents = self._intents(member)
        opened_at = max((at for one in intents for at in step_times(one, StepAction.OPEN, member.name)), default=0.0)
        earlier = (intent.stranded for intent in intents if intent.stranded and intent.created_at < opened_at)
        return {job.id for left in earlier for job in left.jobs if job.member == member.name}

    def closed_again_at(self, member: Member) -> float:
        """Return when the member's fence was last re-imposed after another process had opened it; else 0.0."""
        state = self.situation.pools.get(member.pool)
        fence = state.fence(member.cluster) if state else None
        return fence.reimposed_at if fence else 0.0

    def _active_at(self, member: Member) -> float | None:
        """Return when the member last started a job, or began to create the runners that it lacks."""
        backlog = self.assessment.flows.get(member.name, UNKNOWN_FLOW).backlog
        started_at = self.assessment.last_job_at.get(member.name)
        return max(started_at or 0.0, backlog.missing_since) if backlog else started_at

    def _intents(self, member: Member) -> Sequence[Intent]:
        return self.situation.of_pool(member.pool)

    def _closed_at(self, member: Member) -> float | None:
        """Return when a switch of the last day closed the member's gate; None if it has been opened since."""
        intents = self._intents(member)
        closing = (intent for intent in intents if _was_open(intent, member))
        closed = [at for intent in closing for at in step_times(intent, StepAction.SHUT, member.name)]
        closed += filter(None, [self.closed_again_at(member)])
        opened = [at for intent in intents for at in step_times(intent, StepAction.OPEN, member.name)]
        return max(closed) if closed and max(closed) >= max(opened, default=0.0) else None

    def _opened_at(self, member: Member) -> float | None:
        """Return since when the member may have been assigned jobs; None if no switch of the last day opened it."""
        openings = [
            intent.created_at
            for intent in self._intents(member)
            if any(step.action is StepAction.OPEN and member.name in step.members for step in intent.steps)
            and not any(state.pool == member.pool and member.cluster in state.open for state in intent.states)
        ]
        return max(openings, default=None)

    def _read_as(self, member: Member, state: GateState, changed_at: float | None) -> bool:
        """Return whether the member's gate was read in this state after a switch changed it."""
        settled = self.now > (changed_at or 0.0) + self.fleet.timing.freshness
        return settled and self.assessment.gates.get(member.name) is state

    def _has_jobs(self, member: Member) -> bool:
        """Return whether a member gets jobs, or is still working through those that it was assigned."""
        demand = self._demand(member)
        return self.serves(member) or (demand is not None and demand.waiting > 0 and not self.failed(member))

    def _runs_jobs(self, member: Member) -> bool:
        if not self.serves(member) or self._read_as(member, GateState.SHUT, self._opened_at(member)):
            return False
        seen, started_at = self.assessment.member(member.name).seen, self.assessment.last_job_at.get(member.name)
        starts_jobs = started_at is not None and self.now - started_at < self.fleet.thresholds.queue_age
        return seen is Health.HEALTHY or (seen is not Health.FAILED and starts_jobs)

    def _demand(self, member: Member) -> Demand | None:
        record = self.records.get(member.name)
        return record.demand if record and self.now - record.demand.at <= self.fleet.timing.freshness else None

    def _runners_lost(self, member: Member) -> bool:
        """Return whether the member's runners are gone, and not only unable to start: running jobs go on then."""
        found = (*self.assessment.member(member.name).findings, *self.assessment.cluster(member.cluster).findings)
        return any(one.code in LOST and one.health is Health.FAILED for one in found)


def _was_open(intent: Intent, member: Member) -> bool:
    """Return whether the member got jobs before or during a switch; a closed standby can be drained too."""
    before = next((state for state in intent.states if state.pool == member.pool), None)
    opened = intent.code == RESTORE or bool(step_times(intent, StepAction.OPEN, member.name))
    return before is None or opened or member.cluster in before.open + before.shed


def _queued_at(job: Job, run: RunJobs) -> float:
    """Return since when a job can have a runner.

    GitHub does not report this. An approval changes the run, so the run's last change counts unless a job explains it.
    Until its first job started, the whole run may have waited for its concurrency group. With ``max-parallel``, the
    job may have waited for another one of its matrix to end.
    """
    changes = (at for other in run.jobs for at in (other.created_at, other.started_at, other.completed_at) if at)
    explained = any(abs(job.run_changed_at - at) <= _SAME_MOMENT for at in changes)
    first_start = min((other.started_at for other in run.jobs if other.started_at is not None), default=0.0)
    ended = (other for other in run.jobs if other.started_at is not None and other.completed_at is not None)
    turn = max((other.completed_at or 0.0 for other in ended if matrix_of(other) == matrix_of(job)), default=0.0)
    return max(job.created_at, turn, first_start if explained else job.run_changed_at)
