"""Track the runners that each member's cluster wants, as evidence of which member a queued job is assigned to."""

from dataclasses import dataclass, replace

from monitor.model.fleet import Delays
from monitor.model.flow import Demand


@dataclass(frozen=True, slots=True)
class DemandRecord:
    """What the readings of a member's cluster have shown so far.

    Attributes:
        demand: the newest reading.
        kept_up: it has started every job that it was assigned before this time.
        assigned_at: when its listener last asked for more runners.
    """

    demand: Demand
    kept_up: float | None = None
    assigned_at: float | None = None


def with_reading(
    before: DemandRecord | None,
    demand: Demand,
    *,
    healthy: bool,
    serves: bool,
    started_at: float | None,
    delays: Delays,
) -> DemandRecord:
    """Return a member's record after another reading.

    Args:
        before: its record so far.
        demand: the reading.
        healthy: whether the member looks healthy.
        serves: whether it should get jobs.
        started_at: when it last started a job.
        delays: of GitHub and ARC.
    """
    record = replace(before, demand=demand) if before else DemandRecord(demand)
    if before is not None and demand.wanted > before.demand.wanted:
        record = replace(record, assigned_at=demand.at)
    if demand.waiting or demand.full or not serves:
        return record
    # A pod that crashes at startup counts as a runner for a moment, so it takes two readings to end a wait.
    if before is not None and before.demand.waiting:
        return record
    # A cluster whose listener hangs wants no runners either, so it takes a job start or a long healthy time as proof.
    proofs = [
        record.kept_up,
        started_at and min(demand.at, started_at) - delays.overtaken_by,
        demand.at - delays.unnoticed_for if healthy else None,
    ]
    return replace(record, kept_up=max(filter(None, proofs), default=None))
