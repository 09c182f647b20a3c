"""Determine which of the runs that are owed a re-run are overdue, for the headline, alerts and metrics."""

from collections import defaultdict
from collections.abc import Sequence

from monitor.model.flow import Flow
from monitor.model.member_name import member_name
from monitor.model.rescue import OwedRun, RescuedRun
from monitor.model.service import Service
from monitor.model.status import Status
from monitor.model.text import quoted

OVERDUE_AFTER = 600.0
"""Seconds from the first cancellation until the new attempt should have started."""

SEEN_WITHIN = 120.0
"""Seconds after a queue has emptied in which the start of its last job is read from GitHub."""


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
    if run.given_up:
        return True
    return status.at - run.since >= OVERDUE_AFTER and not (run.queued and _has_queue(run, status))


def progress(owed: OwedRun) -> str:
    """Return the state of a run that is owed a re-run."""
    if not owed.run.given_up:
        return f"{owed.run}: {owed.run.progress}"
    return f"arc-monitor has given up the re-run of {owed.run}. {owed.run.why_left}"


def next_step(runs: Sequence[OwedRun]) -> str:
    """Return what an operator should do about overdue runs."""
    if given_up := next((owed for owed in runs if owed.run.given_up), None):
        dismiss = f"arc-monitor deny {quoted(given_up.request)}"
        return f"To re-run {given_up.run}: `{given_up.run.command}` To dismiss it instead: `{dismiss}`"
    return "To list the runs and their errors: `arc-monitor stranded`"


def _has_queue(run: RescuedRun, status: Status) -> bool:
    states = (status.pools[pool] for pool in run.pools if pool in status.pools)
    flows = (
        status.assessment.flows.get(member_name(state.pool, cluster)) for state in states for cluster in state.open
    )
    return any(_is_or_was_just_behind(flow, status.at) for flow in flows if flow is not None)


def _is_or_was_just_behind(flow: Flow, now: float) -> bool:
    if flow.kept_up_since is not None:
        return now - flow.kept_up_since < SEEN_WITHIN
    return bool(flow.waiting) and flow.service in {Service.FULL, Service.SLOW}
