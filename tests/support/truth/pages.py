"""A page is an error unless jobs are late or failing, a pool could not start one, or the daemon can't work."""

from collections.abc import Iterator

from support.harm.judge import DELAYED
from support.truth import faults
from support.truth.case import AFTERMATH, LATE, Case, lasting
from support.truth.happened import ActualEvents
from support.truth.said import Reported, Statement

JUST_NOW = 60.0
"""Seconds by which a page may follow its reason: a poll, a second one that confirms it, and Alertmanager's wait."""

FAILING_SHARE = 0.25
"""Jobs are failing if a lasting fault has cost this share of a cluster's recent jobs. Fewer are worth a ticket."""


def needless_pages(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the urgent messages that had no such reason, on any channel."""
    for message in said.messages:
        if message.urgent and not _needs_a_person(said.statement_at(message.at), happened):
            yield Case("needless page", message.at, f"{message.channel}: {message.text.splitlines()[0]}")


def needless_alarms(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the headlines that are red, or ask for a person now, without a reason."""
    return lasting((one.at, _needless_alarm(one, happened)) for one in said.samples())


def _needless_alarm(one: Statement, happened: ActualEvents) -> Iterator[Case]:
    headline = one.headline
    if (headline.level != "bad" and headline.attention != "now") or _needs_a_person(one, happened):
        return
    if not happened.faults_in(one.at - AFTERMATH, one.at):
        yield Case("red without a fault", one.at, headline.title)
    elif headline.attention == "now":
        yield Case("needless alarm", one.at, headline.title)


def _needs_a_person(one: Statement, happened: ActualEvents) -> bool:
    return (
        happened.queue(DELAYED).most(one.at - JUST_NOW, one.at) > 0
        or _assigned_job_is_delayed(one.at, happened)
        or _jobs_fail(one.at, happened)
        or _pool_cant_start_jobs(one, happened)
        or daemon_cant_work(one.at, happened)
    )


def _assigned_job_is_delayed(at: float, happened: ActualEvents) -> bool:
    """Return whether a job waits in a cluster. GitHub has assigned it, so a scale set has its labels after all."""
    return any(job.assigned_at <= at and job.queued_at + DELAYED <= at < job.left_queue_at for job in happened.attempts)


def _jobs_fail(at: float, happened: ActualEvents) -> bool:
    for fault in happened.faults_in(at - JUST_NOW, at, faults.KEEPS_FAILING):
        since = max(fault.since, at - LATE)
        jobs = (job for job in happened.attempts if fault.hits(job.pool, job.cluster))
        ended = [job for job in jobs if since <= min(job.harmed_at, job.ended_at) <= at]
        if ended and sum(job.harmed_at <= at for job in ended) >= FAILING_SHARE * len(ended):
            return True
    return False


def _pool_cant_start_jobs(one: Statement, happened: ActualEvents) -> bool:
    """Return whether a fault stops jobs in all open clusters of a pool. The scenarios check which ones are open."""
    stopping = happened.faults_in(one.at - JUST_NOW, one.at, faults.STOPS_JOBS)
    return any(
        all(any(fault.hits(row.name, cluster) for fault in stopping) for cluster in (*row.active, *row.overflow))
        for row in one.overview.pools
    )


def daemon_cant_work(at: float, happened: ActualEvents) -> bool:
    """Return whether GitHub refuses the daemon's credentials, or no cluster can be read."""
    hidden = {name for fault in happened.faults_in(at - JUST_NOW, at, faults.HIDES_CLUSTER) for name in fault.clusters}
    denied = happened.faults_in(at - JUST_NOW, at, faults.GITHUB_DENIED)
    return bool(denied) or (bool(hidden) and hidden >= {*happened.clusters})
