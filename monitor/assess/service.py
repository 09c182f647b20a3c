"""The flow record of a scale set, and the service state that follows from it."""

from dataclasses import dataclass

from monitor.model.fleet import Thresholds
from monitor.model.flow import Backlog
from monitor.model.service import Service


@dataclass(frozen=True, slots=True)
class JobFlow:
    """What is known about the jobs of one scale set. Times are seconds.

    Attributes:
        readable: whether the cluster or GitHub could be read well enough to notice work.
        working: whether a job runs, or one started within the serving window; ``started_at`` is when one last did.
        at_limit: whether all runners up to ``maxRunners`` are in use.
        may_hide_late_jobs: whether that has lasted for twice ``queue_age``, and no source shows the jobs of all
            repositories beyond the limit.
        backlog: the jobs that wait for it; None if no source shows any.
        overdue: whether a job has waited for ``queue_age``, or is delayed behind jobs that may have; it stays so until
            the longest wait has halved.
        down_since: since when its cluster, controller or listener is gone and no job has started; None if all are
            there. ``down_for`` is until the reading.
        holding: whether most of the wanted runners run and none was lost, so it is only out of capacity. A member
            that is losing runners gets help sooner (scenario K35).
        shrinking: whether jobs start, and the backlog is a quarter smaller than it has been or few new jobs arrive.
    """

    readable: bool = False
    working: bool = False
    started_at: float | None = None
    at_limit: bool = False
    may_hide_late_jobs: bool = False
    backlog: Backlog | None = None
    overdue: bool = False
    down_since: float | None = None
    down_for: float = 0.0
    holding: bool = False
    shrinking: bool = False

    @property
    def waited(self) -> float:
        """Queue time of the oldest job; 0.0 if none is known to wait."""
        return self.backlog.waited if self.backlog else 0.0

    @property
    def stalled_for(self) -> float:
        """How long jobs have waited without a start or progress; 0.0 if none is known to wait."""
        return self.backlog.stalled_for if self.backlog else 0.0

    @property
    def progressing(self) -> bool:
        """Whether the runners for the waiting jobs are on their way."""
        return self.backlog is not None and self.backlog.progressing

    @property
    def since(self) -> float | None:
        """When it went down, or else when it stalled; None if it is neither down nor has waiting jobs."""
        return self.down_since or (self.backlog.stalled_since if self.backlog else None)


def usual_wait(limits: Thresholds) -> float:
    """Return the seconds within which a job usually starts; ``pending_after`` is twice that."""
    return limits.pending_after / 2


def service(flow: JobFlow, limits: Thresholds) -> Service:
    """Return the service state; the first condition that holds decides."""
    if flow.down_since is not None:
        return Service.DOWN
    if flow.stalled_for >= usual_wait(limits):
        return Service.STALLED
    if flow.at_limit:
        return Service.FULL
    if flow.waited >= usual_wait(limits):
        return Service.SLOW
    if flow.working or flow.backlog is not None:
        return Service.SERVING
    return Service.IDLE if flow.readable else Service.UNKNOWN


STATES = {
    Service.DOWN: "the cluster, controller or listener is down, and no jobs are starting",
    Service.STALLED: "jobs are queued, but no job has started and no pod has made progress within the usual start time",
    Service.FULL: "all runners up to `maxRunners` are in use",
    Service.SLOW: "queue time is longer than usual, but some jobs are starting or pods are making progress",
    Service.SERVING: "jobs are running and queue time is normal",
    Service.IDLE: "no jobs are running or queued",
    Service.UNKNOWN: "there is not enough data",
}
"""The meaning of each state, for the manual."""
