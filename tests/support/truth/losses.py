"""Every job that lost its runner is shown, with the cause."""

from collections.abc import Iterator

from support.truth.case import LAG, Case
from support.truth.happened import ActualEvents
from support.truth.said import Reported


def unshown_losses(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the lost jobs that ``history jobs`` doesn't list with a cause."""
    end = said.statements[-1].at
    for job in happened.attempts:
        if job.lost and job.failed and job.ended_at < end - LAG and job.runner not in said.loss_causes:
            yield Case("lost job not shown", job.harmed_at, f"{job.runner} in {job.cluster}")
