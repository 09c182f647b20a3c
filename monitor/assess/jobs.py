"""Locate a job: the only function that determines where a job is.

GitHub assigns a job to one scale set and does not show which. So the place follows from the scale sets that could have
been given the job, and from the runners that each of them asks for. ``stranding`` weighs that evidence for one of them.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace

from monitor.assess.stranding import (
    Alternative,
    Holding,
    QueuePosition,
    Stranding,
    StrandingState,
    stranding,
)
from monitor.model.fleet import DELAYS, Delays
from monitor.model.github import Job
from monitor.model.job_place import JobState

OFFERED_FOR = 900.0
"""Seconds after which GitHub stops offering a job to its scale set: three offers, five minutes apart (ARC#4602)."""


@dataclass(frozen=True, slots=True)
class Candidate:
    """A scale set that has the labels of a job.

    Attributes:
        holding: the evidence on whether it has the job.
        others: the open scale sets that the job may wait for instead.
        stranded: ids of the jobs that were found stranded on it before.
    """

    holding: Holding
    others: Sequence[Alternative] = ()
    stranded: Collection[int] = ()

    @property
    def has_backlog(self) -> bool:
        """Whether it asks for more runners than have a job, or for as many as it may."""
        demand = self.holding.demand
        return demand is not None and (demand.waiting > 0 or demand.full)


@dataclass(frozen=True, slots=True)
class Location:
    """Where a job is.

    Attributes:
        holder: name of the scale set that has it; empty if there is none, or it is unknown.
        suspect: name of a closed scale set on which the job may be stranded instead.
        verdicts: by name of each candidate, whether the job is stranded there.
    """

    state: JobState
    holder: str = ""
    suspect: str = ""
    verdicts: Mapping[str, Stranding] = field(default_factory=dict)


_DECISIVE = {
    StrandingState.LOST: JobState.LOST,
    StrandingState.ENDED: JobState.FINISHED,
    StrandingState.YES: JobState.STRANDED,
    StrandingState.PROBABLY: JobState.STRANDED,
}
"""The verdicts that settle where a job is, strongest first."""

_BY_STATUS = {"in_progress": JobState.RUNNING, "completed": JobState.FINISHED}


def queued_at(job: Job) -> float:
    """Return the latest time a job may have been queued; it may have awaited approval until its run changed."""
    return max(job.created_at, job.run_changed_at)


def locate(
    job: Job,
    candidates: Sequence[Candidate],
    queue_age: float,
    now: float,
    position: QueuePosition | None = None,
    delays: Delays = DELAYS,
) -> Location:
    """Return where a job is.

    Args:
        job: in any state.
        candidates: the scale sets that admit it, or may have admitted it since it was queued.
        queue_age: seconds that a job may wait for a runner.
        now: current time.
        position: its place among the queued jobs of its pool, if they are known.
        delays: of GitHub and ARC.
    """
    position = position or QueuePosition(queued_at(job))
    verdicts = {}
    for candidate in sorted(candidates, key=_precedence):
        own = replace(position, known=True) if job.id in candidate.stranded else position
        holding = candidate.holding
        verdicts[holding.name] = stranding(job, holding, candidate.others, queue_age, now, own, delays)
    first = {verdict.state: name for name, verdict in reversed(verdicts.items())}
    suspect = first.get(StrandingState.UNDECIDED, "")
    for decisive, state in _DECISIVE.items():
        if decisive in first:
            return Location(state, first[decisive], suspect if decisive is StrandingState.PROBABLY else "", verdicts)
    serving = [candidate for candidate in candidates if candidate.holding.serves]
    if job.status != "queued":
        location = Location(_BY_STATUS.get(job.status, JobState.HELD))
    elif not serving:
        location = Location(JobState.UNROUTABLE)
    else:
        possible = [one for one in serving if verdicts[one.holding.name].state is not StrandingState.GHOST]
        location = _in_queue(possible, now - position.queued_at)
    return replace(location, suspect=suspect, verdicts=verdicts)


def _precedence(candidate: Candidate) -> tuple[bool, bool]:
    """Return the sort key that decides between equal verdicts.

    A closed scale set comes first, because it had the job before another one was opened in its place. One that is
    healthy and requests no runner comes last.
    """
    holding = candidate.holding
    idle = not holding.failed and holding.demand is not None and not candidate.has_backlog
    return idle, holding.serves or not holding.group


def _in_queue(possible: Sequence[Candidate], waited: float) -> Location:
    """Return where a job is that is not stranded, from the open scale sets that may have it."""
    if not possible:
        return Location(JobState.GHOST)
    holders = [candidate for candidate in possible if candidate.has_backlog]
    # A scale set that may not have asked for its runner yet is not ruled out.
    if holders and (waited >= DELAYS.demand_lag or len(holders) == len(possible)):
        return Location(JobState.ASSIGNED, max(holders, key=lambda holder: holder.holding.failed).holding.name)
    all_read = all(candidate.holding.demand is not None for candidate in possible)
    return Location(JobState.GHOST if all_read and waited >= OFFERED_FOR else JobState.QUEUED)
