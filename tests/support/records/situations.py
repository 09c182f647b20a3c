"""Hand-made cycles of one pool, for the paging table and the incident tracker."""

from dataclasses import replace

from support import samples
from support.samples.healthy import with_finding

from monitor.model.job_place import JobState
from monitor.model.records import JobIncident, PoolJobs, UnfinishedJob
from monitor.model.status import Status
from monitor.model.verdict import Block, BlockCode, Decision, DecisionKind
from monitor.records.incidents.tracker import IncidentTracker
from monitor.records.samples.sampling import CycleSamples

NOW = samples.NOW
HEALTHY = samples.all_healthy()
POOL, MEMBER = "linux-x64", "linux-x64@east-1"


def queue(jobs: int = 1, waited: float = 300.0, service: str = "slow", state: JobState = JobState.QUEUED) -> PoolJobs:
    """Return the record of jobs that are held up."""
    return PoolJobs(service, (UnfinishedJob(MEMBER, state, NOW - waited),) * jobs, queue_known=True, held_up=(MEMBER,))


def failing(status: Status = HEALTHY, **changes) -> Status:
    """Return the status with a confirmed outage of the member; ``changes`` are those of its finding."""
    finding = replace(samples.runners_pending(NOW), **{"impact": True, "since": NOW - 600.0} | changes)
    status = with_finding(status, finding, since=NOW - 400.0)
    return with_verdict(status, findings=(finding,))


def with_verdict(status: Status, **changes) -> Status:
    verdict = replace(status.assessment.member(MEMBER), **changes)
    verdicts = {**status.assessment.verdicts, verdict.subject: verdict}
    return replace(status, assessment=replace(status.assessment, verdicts=verdicts))


def with_flow(status: Status, **changes) -> Status:
    flows = {**status.assessment.flows, MEMBER: replace(status.assessment.flows[MEMBER], **changes)}
    return replace(status, assessment=replace(status.assessment, flows=flows))


def with_pool(status: Status, **changes) -> Status:
    pools = {**status.fleet.pools, POOL: replace(status.fleet.pools[POOL], **changes)}
    return replace(status, fleet=replace(status.fleet, pools=pools))


def with_state(status: Status, **changes) -> Status:
    return replace(status, pools={**status.pools, POOL: replace(status.pools[POOL], **changes)})


def deciding(status: Status, *codes: BlockCode, **changes) -> Status:
    """Return the status with a switch away from the member that has these blocks."""
    blocks = tuple(Block(code, "why") for code in codes)
    decision = Decision(POOL, DecisionKind.HOLD, "RunnersPending", "", NOW, source=("east-1",), blocks=blocks)
    return replace(status, decisions={POOL: replace(decision, **changes)})


class Timeline:
    """Feeds cycles to a tracker. ``status`` is the newest one, with its records."""

    def __init__(self) -> None:
        self._tracker = IncidentTracker()
        self.status = HEALTHY

    def at(
        self, seconds: float, status: Status, jobs: PoolJobs | None = None, others: dict | None = None
    ) -> JobIncident:
        """Add a cycle, by default without waiting jobs, and return the newest incident. ``others`` are by pool."""
        by_pool = {**HEALTHY.records.jobs, POOL: jobs or PoolJobs("serving", queue_known=True), **(others or {})}
        status = replace(status, at=NOW + seconds)
        self._tracker.update(status, by_pool, CycleSamples(5, {}, {}))
        self.status = replace(status, records=replace(status.records, incidents=self._tracker.incidents, jobs=by_pool))
        return self._tracker.incidents[-1]

    def restart(self) -> None:
        """Continue with a new tracker, which knows only the stored incidents."""
        stored, self._tracker = self._tracker.incidents, IncidentTracker()
        self._tracker.restore(stored, keep_own=False)
