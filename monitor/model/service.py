"""The service state of a scale set, and the response that it requires."""

from dataclasses import dataclass
from enum import StrEnum


class Service(StrEnum):
    """How a scale set serves its jobs, from their flow alone. The values are part of the API."""

    UNKNOWN = "unknown"
    IDLE = "idle"
    SERVING = "serving"
    FULL = "full"
    SLOW = "slow"
    STALLED = "stalled"
    DOWN = "down"


KEEPS_UP = frozenset({Service.IDLE, Service.SERVING})
"""The states in which no job is late."""


@dataclass(frozen=True, slots=True)
class Relief:
    """The response table's actions for a member that does not keep up.

    Attributes:
        overflow: a standby should be open next to it; the pool's ``overflow`` setting is applied already.
        shed: its gate should be closed for a while if another open member keeps up, as more jobs would only wait.
        reason: what was seen, as a sentence without its full stop.
        failover: the pool should fail over from it, if a finding shows that a switch helps.
        outperformed_by: the open clusters that have started a job since it fell behind, and don't fail their jobs.
        passed_over: the open clusters that can't start one, because GitHub gives all new jobs to this member.
        unseen_since: since when it has been down, if it may hold jobs that only show once it is closed.
    """

    overflow: bool = False
    shed: bool = False
    reason: str = ""
    failover: bool = False
    outperformed_by: tuple[str, ...] = ()
    passed_over: tuple[str, ...] = ()
    unseen_since: float | None = None

    def justified_by(self, cluster: str) -> bool:
        """Return whether there is enough evidence to close the member and leave its jobs to this cluster."""
        return cluster in self.outperformed_by or cluster in self.passed_over


NO_RELIEF = Relief()
