"""The numbers of queued, delayed, stranded and lost jobs are neither too high nor too low."""

from collections.abc import Iterator

from support.harm.judge import DELAYED
from support.truth.case import LAG, Case
from support.truth.happened import ActualEvents, Queue
from support.truth.said import Reported


def overstated_queues(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    queue = Queue(happened.waits)
    for one in said.statements:
        in_incidents = sum(incident.impact.queued for incident in one.overview.incidents)
        in_pools = sum(row.queued or 0 for row in one.overview.pools)
        claimed = max(in_incidents, in_pools)
        if claimed and claimed > (most := queue.most(one.at - LAG, one.at)):
            yield "too many queued", one.at, f"at least {claimed} for {most}; {one.headline.title}"


def overstated_impact(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    end = said.statements[-1].at
    for incident in said.incidents:
        first, last, impact = incident.started_at - LAG, incident.ended_at or end, incident.impact
        waits = [
            min(wait.until, end) - wait.since
            for wait in happened.waits
            if wait.since <= last + LAG and wait.until >= first
        ]
        for kind, claimed, true in (
            ("jobs delayed", impact.jobs_delayed, sum(seconds > DELAYED for seconds in waits)),
            ("longest wait", impact.longest_wait, max(waits, default=0.0) + LAG),
            ("job-minutes", impact.job_minutes, (sum(waits) + LAG) / 60),
        ):
            if claimed > true:
                yield f"too high: {kind}", last, f"at least {claimed:.0f} for {true:.0f}; {incident.title}"
