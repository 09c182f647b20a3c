"""Determine which of the runs that are owed a re-run are overdue, for the headline, alerts and metrics."""

from collections import defaultdict

from monitor.model.member_name import member_name
from monitor.model.rescue import OwedRun, RescuedRun
from monitor.model.service import Service
from monitor.model.status import Status

OVERDUE_AFTER = 600.0
"""Seconds from the first cancellation until the new attempt should have started."""


def by_pool(status: Status, *, overdue: bool = False) -> dict[str, list[OwedRun]]:
    """Return the runs that are owed a re-run by pool, or only the overdue ones."""
    found: dict[str, list[OwedRun]] = defaultdict(list)
    for owed in status.owed:
        if not overdue or is_overdue(owed.run, status):
            for pool in owed.run.pools or [""]:
                found[pool].append(owed)
    return found


def is_overdue(run: RescuedRun, status: Status) -> bool:
    """Return whether a re-run should have started by now. One that may be in an open member's queue is only waiting."""
    return status.at - run.since >= OVERDUE_AFTER and not (run.queued and _has_queue(run, status))


def _has_queue(run: RescuedRun, status: Status) -> bool:
    states = (status.pools[pool] for pool in run.pools if pool in status.pools)
    flows = (
        status.assessment.flows.get(member_name(state.pool, cluster)) for state in states for cluster in state.open
    )
    return any(flow.waiting and flow.service in {Service.FULL, Service.SLOW} for flow in flows if flow is not None)
