"""Decide on the automatic changes that are not caused by an outage: restored gates, ended fences and drills. Pure."""

from dataclasses import dataclass

from monitor.decide.drains import due_drill
from monitor.decide.moves import Move
from monitor.decide.restore import due_restores
from monitor.decide.returns import Rejoin, rejoins
from monitor.decide.situation import Situation
from monitor.model.fleet import Fleet
from monitor.model.verdict import Assessment


@dataclass(frozen=True, slots=True)
class Upkeep:
    """What to start now. Each change has passed the guard."""

    restores: tuple[Move, ...]
    rejoins: tuple[Rejoin, ...]
    drill: Move | None


def upkeep(fleet: Fleet, assessment: Assessment, situation: Situation, now: float) -> Upkeep:
    """Return the changes that are due. A drill waits for the others, because it needs a stable fleet."""
    restores = tuple(due_restores(fleet, assessment, situation, now))
    lifted = rejoins(fleet, assessment, situation, now)
    return Upkeep(restores, lifted, None if restores or lifted else due_drill(fleet, assessment, situation, now))
