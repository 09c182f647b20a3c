"""The numbers of queued, delayed, stranded and lost jobs are neither too high nor too low."""

from collections.abc import Collection, Iterator

from support.harm.judge import DELAYED
from support.truth import faults
from support.truth.case import AFTERMATH, LAG, LATE, Case, lasting
from support.truth.happened import ActualEvents, Attempt
from support.truth.said import Reported, Statement

from monitor.records.schema import IncidentDoc

LISTED_IN_FULL = 30
"""Most queued jobs that must all be read from GitHub. Each run costs a request, so a longer list is read in part."""


def overstated_queues(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    for one in said.statements:
        in_incidents = sum(incident.impact.queued for incident in one.overview.incidents)
        in_pools = sum(row.queued or 0 for row in one.overview.pools)
        claimed = max(in_incidents, in_pools)
        if claimed and claimed > (most := happened.queue().most(one.at - LAG, one.at)):
            yield Case("too high: queued", one.at, f"at least {claimed} for {most}; {one.headline.title}")
        claimed = sum(incident.impact.stranded for incident in one.overview.incidents)
        if claimed and claimed > (most := most_stranded(happened, one.at - LAG, one.at)):
            yield Case("too high: stranded", one.at, f"at least {claimed} for {most}; {one.headline.title}")


def most_stranded(happened: ActualEvents, since: float, until: float) -> int:
    """Return how many jobs can have been stranded in a period: those that waited for a cluster with a fault."""
    faulty = {name for fault in happened.faults_in(since - AFTERMATH, until) for name in fault.clusters}
    jobs = (job for job in happened.attempts if job.queued_at <= until and job.left_queue_at >= since)
    # A job that no cluster has taken is stranded too, if its labels only fit a closed one.
    return sum(job.cluster in faulty or (bool(faulty) and job.assigned_at > until) for job in jobs)


def most_lost(happened: ActualEvents, since: float, until: float, *, any_failure: bool = False) -> int:
    """Return how many jobs can have been lost in a period. GitHub ends a job ten minutes after its runner."""
    jobs = (job for job in happened.attempts if job.ended_at >= since - LAG)
    return sum(
        min(job.harmed_at, job.cut_off_at) <= until or (any_failure and job.failed and job.ended_at <= until)
        for job in jobs
    )


def overstated_impact(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    end = said.statements[-1].at
    for incident in said.incidents:
        first, last, impact = incident.started_at - LAG, incident.ended_at or end, incident.impact
        waits = [
            min(wait.until, end) - wait.since
            for wait in happened.waits
            if wait.since <= last + LAG and wait.until >= first
        ]
        # Where a fault makes jobs fail, nobody can tell which of them would have failed anyway.
        failing = bool(happened.faults_in(first, last, {"jobs_failing"}))
        for kind, claimed, true in (
            ("jobs delayed", impact.jobs_delayed, sum(seconds > DELAYED for seconds in waits)),
            ("longest wait", impact.longest_wait, max(waits, default=0.0) + LAG),
            ("job-minutes", impact.job_minutes, (sum(waits) + LAG) / 60),
            ("lost", impact.jobs_lost or 0, most_lost(happened, incident.started_at, end, any_failure=failing)),
        ):
            if claimed > true:
                yield Case(f"too high: {kind}", last, f"at least {claimed:.0f} for {true:.0f}; {incident.title}")


def understated_figures(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the figures that leave out jobs which the daemon can see."""
    return lasting((one.at, _understated(one, happened)) for one in said.samples())


def _understated(one: Statement, happened: ActualEvents) -> Iterator[Case]:
    visible = [job for row in one.overview.pools for job in _visible_queue(row.name, one.at, happened)]
    for row in one.overview.pools:
        if (row.queued or 0) < (least := sum(job.pool == row.name for job in visible)):
            yield Case("too low: queued in a pool", one.at, f"{row.queued} {row.name} jobs for {least}")
    for incident in (incident for incident in one.overview.incidents if incident.state == "ongoing"):
        pools, impact = {row.name for row in one.overview.pools if row.incident == incident.id}, incident.impact
        jobs = [job for job in visible if job.pool in pools]
        waits = [one.at - job.queued_at - LAG for job in jobs]
        for kind, claimed, least in (
            ("queued", impact.queued, len(jobs)),
            ("jobs delayed", impact.jobs_delayed, len(jobs)),
            ("longest wait", impact.longest_wait, max(waits, default=0.0)),
            ("job-minutes", impact.job_minutes, sum(waits) / 60),
            ("stranded", impact.stranded, _stranded(one, jobs, happened)),
            ("lost", impact.jobs_lost or 0, _lost(one.at, incident, pools, happened)),
        ):
            if claimed < least:
                yield Case(f"too low: {kind}", one.at, f"{claimed:.0f} for {least:.0f}; {incident.title}")


def _visible_queue(pool: str, at: float, happened: ActualEvents) -> list[Attempt]:
    """Return a pool's jobs that have waited for longer than ``LAG``, from the source that shows the most.

    GitHub lists those of the sentinel repositories. A cluster wants runners for those within its limit, unless its
    listener or controller has a fault. It doesn't name them, so the two sources can't be added up.
    """
    jobs = [job for job in happened.waiting(at, LAG) if job.pool == pool]
    if not jobs:
        return []
    recent = happened.faults_in(at - LAG, at)
    github_works = not any(fault.name in faults.HIDES_GITHUB for fault in recent)
    in_list = sum(job.listed and job.queued_at <= at < job.left_queue_at for job in happened.attempts)
    # Any jobs of a longer list may be the unread ones. With 40 listed jobs, all of this pool, the youngest 30 count.
    unread = max(0, in_list - LISTED_IN_FULL)
    listed = sorted((job for job in jobs if job.listed and github_works), key=lambda job: job.queued_at)[unread:]
    mute = {name for fault in recent if fault.name not in faults.NO_PODS | faults.FEW_PODS for name in fault.clusters}
    wanted = []
    for cluster in {*happened.clusters} - mute:
        own = (job for job in happened.attempts if (job.pool, job.cluster) == (pool, cluster))
        room = happened.limits.get((pool, cluster), 0) - sum(job.left_queue_at <= at < job.ended_at for job in own)
        wanted += [job for job in jobs if job.cluster == cluster and job.assigned_at <= at - LAG][: max(room, 0)]
    return max(listed, wanted, key=len)


def _stranded(one: Statement, jobs: Collection[Attempt], happened: ActualEvents) -> int:
    """Return how many of these jobs are assigned to a closed cluster that has long been unable to start any."""
    opened = {(row.name, cluster) for row in one.overview.pools for cluster in (*row.active, *row.overflow)}
    lasting_faults = [
        fault for fault in happened.faults_in(one.at, one.at, faults.PLAIN) if fault.since < one.at - LATE
    ]
    closed = (job for job in jobs if job.assigned_at <= one.at and (job.pool, job.cluster) not in opened)
    return sum(any(fault.hits(job.pool, job.cluster) for fault in lasting_faults) for job in closed)


def _lost(at: float, incident: IncidentDoc, pools: Collection[str], happened: ActualEvents) -> int:
    """Return how many listed jobs GitHub has ended, after they lost their runners in the incident."""
    if happened.faults_in(incident.started_at, at, faults.HIDES_GITHUB):
        return 0
    # Only a cluster, or the search after a switch, shows that a runner was lost. Without both, "unknown" is right.
    unknown = incident.impact.jobs_lost is None and not incident.switches
    if unknown and happened.faults_in(incident.started_at, at, faults.HIDES_CLUSTER):
        return 0
    # If its author cancels a job before GitHub misses the runner, GitHub shows an ordinary cancellation.
    jobs = (job for job in happened.attempts if job.lost and job.listed and job.ended_at <= at and not job.withdrawn)
    return sum(
        job.pool in pools and job.cluster in incident.clusters and job.harmed_at >= incident.started_at - DELAYED
        for job in jobs
    )
