"""Compare what people get from the daemon with the simulator's jobs and the injected faults."""

from collections.abc import Callable, Iterable

from support.truth import agreement, blame, channels, counts, losses, outages, pages, queue_times
from support.truth.case import Case
from support.truth.happened import ActualEvents
from support.truth.said import Reported

Check = Callable[[Reported, ActualEvents], Iterable[Case]]

CHECKS: tuple[Check, ...] = (
    outages.silence,
    outages.early_ends,
    outages.repetitions,
    counts.overstated_queues,
    counts.overstated_impact,
    counts.understated_figures,
    queue_times.wrong_queue_times,
    blame.false_blame_of_github,
    blame.false_causes,
    blame.missing_causes,
    pages.needless_pages,
    pages.needless_alarms,
    agreement.different_urgencies,
    agreement.false_resolutions,
    losses.unshown_losses,
    losses.healthy_despite_losses,
    channels.false_titles,
    channels.false_texts,
    channels.incomplete_pages,
    channels.false_screens,
)


def contradictions(said: Reported, happened: ActualEvents, checks: Iterable[Check] = CHECKS) -> list[str]:
    """Return how the daemon's statements contradict the job log, the first case of each kind."""
    found: dict[str, str] = {}
    began = said.statements[0].at
    for kind, at, detail in (case for check in checks for case in check(said, happened)):
        found.setdefault(kind, f"{kind} after {at - began:.0f} s: {detail}")
    return list(found.values())
