"""A standby that can take over a pool, but can't carry its load."""

from dataclasses import dataclass

from monitor.model.text import count, listed, quoted

STANDBY_TOO_SMALL = "StandbyTooSmall"
"""Code of its item on the checklist."""


@dataclass(frozen=True, slots=True)
class Shortfall:
    """The ``clusters`` that are left after the region or cluster ``fails`` allow too few runners.

    Attributes:
        limit: the sum of their ``maxRunners``.
        needed: with ``replayed``, the limit that meets the objective in a replay of the pool's jobs; else its peak.
    """

    pool: str
    fails: str
    clusters: tuple[str, ...]
    limit: int
    needed: int
    replayed: bool = False

    @property
    def effect(self) -> str:
        """What happens to the jobs, and why, as the end of a sentence."""
        limit = f"maxRunners is {self.limit} in {listed(self.clusters)}{' together' if len(self.clusters) > 1 else ''}"
        if self.replayed:
            return f"jobs will miss the objective. {limit}, and a replay of the pool's jobs needs {self.needed}"
        return f"jobs will queue at peaks. {limit}, and {self.pool} has needed {count(self.needed, 'runner')} at once"

    @property
    def forecast(self) -> str:
        """The same in whole sentences."""
        return f"If {self.fails} fails, {self.effect}."

    @property
    def remedy(self) -> str:
        """What to do, in whole sentences."""
        command = f"arc-monitor report --capacity {quoted(self.pool)}"
        value = f"{self.needed} together" if len(self.clusters) > 1 else self.needed
        more = "For details" if self.replayed else "To see whether fewer runners are enough"
        return f"Raise maxRunners in {listed(self.clusters)} to {value}. {more}, run `{command}`."
