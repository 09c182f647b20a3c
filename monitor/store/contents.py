"""The whole content of a store, as it is copied from one store to another."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from monitor.model.request import Request
from monitor.model.status import Notice
from monitor.model.switch import HistoryEntry, Intent, Pause, PoolState, Proposal


@dataclass(frozen=True, slots=True)
class Filed:
    """A stored request, with the time of its last answer."""

    request: Request
    answered_at: float | None = None


@dataclass(frozen=True, slots=True)
class Contents:
    """Content of a store; ordered parts start with the oldest item.

    Attributes:
        published: the newest status document and when it was written; None if there is none.
        archive: the parts of the long-term history by key.
    """

    pools: tuple[PoolState, ...] = ()
    intents: tuple[Intent, ...] = ()
    history: tuple[HistoryEntry, ...] = ()
    requests: tuple[Filed, ...] = ()
    pauses: tuple[Pause, ...] = ()
    proposals: tuple[Proposal, ...] = ()
    notices: tuple[Notice, ...] = ()
    published: tuple[float, bytes] | None = None
    archive: Mapping[str, bytes] = field(default_factory=dict)
