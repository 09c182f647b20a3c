"""Metrics of the records: queue time and its objective, runner hours, incidents and the checklist."""

from monitor.model.fleet import Pool
from monitor.model.records import NO_SAMPLE
from monitor.model.status import Status
from monitor.model.text import HOUR
from monitor.model.verdict import Severity
from monitor.report.metrics.exposition import Samples, counter, gauge
from monitor.report.records.approvals import approvals
from monitor.report.records.overview import current_trend, open_incidents, pool_objective
from monitor.report.records.trends import recent_queue_time

STATE = gauge(
    "pool_state", "1 for the pool's state: down, stalled, slow, full, serving, idle, unknown.", "pool", "state"
)
QUEUED = gauge("pool_queued_jobs", "Queued jobs of the pool, each once; a lower bound. Absent if unknown.", "pool")
RUNNING = gauge("pool_running_jobs", "Running jobs of the pool. Absent if unknown.", "pool")
LIMIT = gauge("pool_runner_limit", "Sum of maxRunners of the pool's open members. Absent without a limit.", "pool")
QUEUE_TIME = gauge(
    "pool_queue_time_seconds",
    "Seconds from creation within which half (percentile 50) or 95 % of the jobs started in the current hour, or else "
    "in the one before. Absent without jobs.",
    "pool",
    "percentile",
)
WITHIN = gauge("objective_queue_time_seconds", "Queue time of the pool's objective, seconds.", "pool")
TARGET = gauge("objective_target_ratio", "Share of the jobs that should start within that time.", "pool")
ACHIEVED = gauge("objective_achieved_ratio", "Share that did in the last 7 days. Absent without jobs.", "pool")
JOBS = counter("objective_jobs_total", "Started jobs whose queue time is known or estimated.", "pool")
ON_TIME = counter("objective_jobs_on_time_total", "Those of them that met the objective.", "pool")
RUNNER_TIME = counter("runner_seconds_total", "Time for which runners were up, seconds.", "pool", "region")
IDLE_TIME = counter("runner_idle_seconds_total", "The part of it without a job, seconds.", "pool", "region")
COST = counter("runner_cost_total", "Runner time at runner_hour_price. Absent without a price.", "pool", "region")
OVERFLOW_TIME = counter("overflow_seconds_total", "Time for which a standby was open as an overflow, seconds.", "pool")
INCIDENTS = gauge("incidents_open", "Open incidents: times in which jobs are held up or fail.", "severity")
DELAYED = gauge("incident_jobs_delayed", "Jobs that an open incident has delayed; a lower bound.", "incident", "code")
LONGEST = gauge("incident_longest_wait_seconds", "The longest wait in it, seconds.", "incident", "code")
WAITED = gauge("incident_job_wait_seconds", "The time that its jobs were queued, added up.", "incident", "code")
PROPOSAL = gauge("proposal_info", "Always 1; the id to approve for the pool's proposed switch.", "pool", "proposal")
CHORES = gauge("checklist_subjects", "Pools, clusters or members on each line of the checklist.", "code", "severity")


def samples(status: Status) -> Samples:
    """Return the samples of this family."""
    incidents = open_incidents(status.records.incidents)
    for severity in (Severity.TICKET, Severity.PAGE):
        yield INCIDENTS(severity, value=sum(incident.severity is severity for incident in incidents))
    for incident in incidents:
        yield DELAYED(incident.id, incident.cause.code, value=incident.impact.delayed)
        yield LONGEST(incident.id, incident.cause.code, value=incident.impact.longest_wait)
        yield WAITED(incident.id, incident.cause.code, value=incident.impact.job_seconds)
    for approval in approvals(status):
        yield from (PROPOSAL(pool, approval.id, value=1) for pool in approval.pools)
    for chore in status.records.checklist:
        yield CHORES(chore.code, chore.severity, value=len(chore.subjects))
    for pool in status.fleet.pools.values():
        yield from _now(status, pool)
        yield from _totals(status, pool)


def _now(status: Status, pool: Pool) -> Samples:
    if (load := status.records.loads.get(pool.name)) is not None:
        yield STATE(pool.name, load.service, value=1)
        known = ((QUEUED, load.queued), (RUNNING, load.running), (LIMIT, load.limit))
        yield from (metric(pool.name, value=value) for metric, value in known if value is not None)
    trend = current_trend(status.records, pool.name)
    for percentile in (50, 95):
        if (seconds := recent_queue_time(trend, percentile / 100, status.at)) is not None:
            yield QUEUE_TIME(pool.name, str(percentile), value=seconds)
    objective = pool_objective(status, pool, trend)
    yield WITHIN(pool.name, value=objective.within)
    yield TARGET(pool.name, value=objective.percent / 100)
    if objective.achieved is not None:
        yield ACHIEVED(pool.name, value=round(objective.achieved / 100, 4))


def _totals(status: Status, pool: Pool) -> Samples:
    records, price = status.records, float(pool.policy.runner_hour_price)
    total = records.totals.get(pool.name, NO_SAMPLE) + records.slot.get(pool.name, NO_SAMPLE)
    yield JOBS(pool.name, value=total.jobs)
    yield ON_TIME(pool.name, value=total.on_time)
    yield OVERFLOW_TIME(pool.name, value=total.overflow_seconds)
    for usage in total.usage:
        yield RUNNER_TIME(pool.name, usage.region, value=usage.runner_seconds)
        yield IDLE_TIME(pool.name, usage.region, value=usage.idle_seconds)
        if price:
            yield COST(pool.name, usage.region, value=usage.runner_seconds / HOUR * price)
