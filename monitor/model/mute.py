"""Tickets that the operator has accepted."""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, datetime


@dataclass(frozen=True, slots=True)
class Mute:
    """Mutes the tickets with one code.

    Attributes:
        pool: empty for every pool, and for problems that belong to none.
        until: the last day on which it applies, in UTC, as ``2027-01-31``; empty if it has no end.
    """

    code: str
    reason: str
    pool: str = ""
    until: str = ""

    @property
    def note(self) -> str:
        """Its end and its reason, for the checklist."""
        return f"Muted until {self.until}: {self.reason}" if self.until else f"Muted: {self.reason}"

    def has_ended(self, now: float) -> bool:
        """Return whether its last day is over."""
        return bool(self.until) and datetime.fromtimestamp(now, UTC).date().isoformat() > self.until


def mute_for(mutes: Iterable[Mute], code: str, pool: str, now: float) -> Mute | None:
    """Return the entry that applies to a ticket now, if any."""
    matching = (mute for mute in mutes if mute.code == code and mute.pool in {"", pool})
    return next((mute for mute in matching if not mute.has_ended(now)), None)
