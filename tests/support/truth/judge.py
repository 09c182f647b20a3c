"""Compare what people get from the daemon with the simulator's jobs and the injected faults."""

from support.truth import counts, outages, queue_times
from support.truth.happened import ActualEvents
from support.truth.said import Reported

CHECKS = (
    outages.silence,
    outages.early_ends,
    outages.repetitions,
    counts.overstated_queues,
    counts.overstated_impact,
    queue_times.wrong_queue_times,
)


def contradictions(said: Reported, happened: ActualEvents) -> list[str]:
    """Return how the daemon's statements contradict the job log, the first case of each kind."""
    found: dict[str, str] = {}
    began = said.statements[0].at
    for kind, at, detail in (case for check in CHECKS for case in check(said, happened)):
        found.setdefault(kind, f"{kind} after {at - began:.0f} s: {detail}")
    return list(found.values())
