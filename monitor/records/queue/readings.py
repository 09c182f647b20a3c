"""What one cycle knows about a pool's unfinished jobs, from which their record is built."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from monitor.decide.reruns.search import shut_members
from monitor.model.fleet import Fleet, Member, Pool, Thresholds
from monitor.model.flow import UNKNOWN_FLOW, Flow
from monitor.model.records import UnfinishedJob
from monitor.model.service import Service
from monitor.model.switch import Intent, LeftBehind, PoolState, StrandedJob
from monitor.model.verdict import Assessment
from monitor.records.queue.runners import Runners

BEHIND = frozenset({Service.FULL, Service.SLOW, Service.STALLED, Service.DOWN})
"""States in which jobs do not start within the usual time."""

STOPPED = frozenset({Service.STALLED, Service.DOWN})


@dataclass(frozen=True, slots=True)
class PoolReadings:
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

    def flow(self, member: Member) -> Flow:
        """Return the flow of a member's jobs."""
        return self.assessment.flows.get(member.name, UNKNOWN_FLOW)

    def thresholds(self, member: Member) -> Thresholds:
        """Return the thresholds of a member, with what was learned about it."""
        return self.assessment.thresholds.get(member.name, self.fleet.thresholds)

    def searches(self) -> list[LeftBehind]:
        """Return the newest result of each switch's search for stranded jobs."""
        return [switch.stranded for switch in self.switches if switch.stranded is not None]

    def found(self) -> list[StrandedJob]:
        """Return what the searches have found in this pool, with the jobs that were freed since; the newest last."""
        names = {member.name for member in self.pool.members}
        return list({job.id: job for left in self.searches() for job in left.jobs if job.member in names}.values())

    def searching(self) -> frozenset[str]:
        """Return the closed members that may still turn out to have stranded jobs."""
        unsure = (
            switch
            for switch in self.switches
            if switch.stranded is None or switch.stranded.undecided or switch.stranded.too_soon
        )
        closed = {name for switch in unsure for name in shut_members(switch)}
        return frozenset(one.name for one in self.pool.members if one.name in closed and one.cluster not in self.open)


def queued_since(job: UnfinishedJob) -> float:
    """Return the key that sorts the oldest job first."""
    return job.since
