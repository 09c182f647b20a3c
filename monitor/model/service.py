"""The service state of a scale set, and the response that it calls for."""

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


@dataclass(frozen=True, slots=True)
class Relief:
    """What would shorten the queue of a member, short of a failover.

    Attributes:
        overflow: a standby should be open next to it; the pool's ``overflow`` setting is applied already.
        shed: its gate should be closed for a while if another open member keeps up, as more jobs would only wait.
        reason: what was seen, as a sentence without its full stop.
    """

    overflow: bool = False
    shed: bool = False
    reason: str = ""


NO_RELIEF = Relief()
