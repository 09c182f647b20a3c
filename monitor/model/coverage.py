"""The scale sets that were found in the clusters, and those of them that are not monitored."""

from dataclasses import dataclass
from enum import Enum, auto

MOST_DISCOVERED = 500
"""Most pools that discovery adds. A user who creates scale sets must not be able to exhaust the daemon's memory."""


@dataclass(frozen=True, slots=True)
class Installation:
    """A scale set in one cluster, as far as pools are made of it. This is also the stored form.

    Attributes:
        url: its ``githubConfigUrl``, without a user name or password; empty if that is invalid.
        scale_set_name: its name at GitHub.
        labels: what jobs may request besides its name.
        pool: name of its discovered pool; empty if it has none.
        pool_label: the name or label that formed that pool.
        removed_at: when it was found to be gone from its cluster; None while it is installed.
        requested: it was removed, but jobs ask for it.
        maybe_requested: it was removed while in use, and no source shows whether jobs ask for it.
    """

    cluster: str
    url: str
    group: str
    scale_set_name: str
    labels: tuple[str, ...] = ()
    pool: str = ""
    pool_label: str = ""
    removed_at: float | None = None
    requested: bool = False
    maybe_requested: bool = False

    @property
    def identity(self) -> tuple[str, str, str]:
        """What makes two installations the same scale set at GitHub."""
        return self.url.casefold(), self.group.casefold(), self.scale_set_name.casefold()

    @property
    def key(self) -> tuple[str, ...]:
        """What identifies it from one poll to the next."""
        return self.cluster, *self.identity


class Omission(Enum):
    """Why a scale set is not monitored."""

    DISCOVERY_OFF = auto()
    OVER_LIMIT = auto()
    INVALID_URL = auto()
    REMOVED_IN_USE = auto()


@dataclass(frozen=True, slots=True)
class Unmonitored:
    """The scale sets that are not monitored for one reason, each as ``name@cluster``. Excluded ones are not listed."""

    why: Omission
    names: tuple[str, ...]
