"""Gather what the replay of a pool's jobs needs: its rows, its limits, its objective and its outages."""

from collections import deque
from collections.abc import Collection, Iterable, Mapping
from sys import intern

from msgspec import structs

from monitor.assess.matching import in_group, same_name
from monitor.model.capacity import MemberLimits
from monitor.model.fleet import Fleet, Pool, Serve
from monitor.model.job_log import JobFilter, JobRow
from monitor.model.kubernetes import ClusterObservation
from monitor.model.records import JobIncident
from monitor.records.job_log import JobLog
from monitor.records.objective import objective_seconds
from monitor.replay.capacity import Question

MOST_JOBS = 100_000
"""The newest jobs of a pool that are replayed. It bounds the time and the memory that an answer takes."""

Limits = Mapping[str, tuple[int, int | None]]
"""``minRunners`` and ``maxRunners`` by cluster, without the clusters in which the scale set could not be read."""

_LACK_OF_CAPACITY = frozenset({"", "AllBusy", "RunnersPending", "SlotsLost", "Unexplained"})
"""Causes of incidents whose waits stay in the replay's check: more runners may be needed, or may not be available."""


async def rows_to_replay(log: JobLog, pool: str, since: float, until: float) -> list[JobRow]:
    """Return a pool's rows of a period, oldest first and without the names that a replay doesn't need."""
    rows = deque[JobRow](maxlen=MOST_JOBS)
    async for batch in log.batches(JobFilter(since, until, pool)):
        rows.extend(map(_without_names, batch))
    return sorted(rows, key=lambda row: row.at)


def _without_names(row: JobRow) -> JobRow:
    shared = {name: intern(getattr(row, name)) for name in ("pool", "cluster", "repository", "node")}
    return structs.replace(row, runner="", server="", workflow="", name="", conclusion="", **shared)


def limits_in(pool: Pool, clusters: Mapping[str, ClusterObservation]) -> Limits:
    """Return the limits of a pool's scale sets as the clusters show them."""
    return {
        member.cluster: (scale_set.min_runners, scale_set.max_runners)
        for member in pool.members
        if (seen := clusters.get(member.cluster)) is not None
        for scale_set in seen.scale_sets or ()
        if same_name(scale_set, member) and in_group(scale_set, member)
    }


def question_for(
    fleet: Fleet,
    pool: Pool,
    limits: Limits,
    active: Collection[str] = (),
    incidents: Iterable[JobIncident] = (),
) -> Question:
    """Return a pool's question. Without ``active`` clusters, those are active that the configuration prefers."""
    policy, eligible = pool.policy, [member.cluster for member in pool.members if member.eligible]
    preferred = [member.cluster for member in pool.members] if policy.serve is Serve.ALL else eligible[:1]
    serving = active or preferred
    members = [
        MemberLimits(
            member.cluster,
            fleet.clusters[member.cluster].region,
            *limits.get(member.cluster, (0, None)),
            active=member.cluster in serving,
            known=member.cluster in limits,
        )
        for member in pool.members
        if member.eligible or member.cluster in serving
    ]
    outages = [
        (incident.started_at, incident.affected_at)
        for incident in incidents
        if pool.name in incident.pools and incident.cause.code not in _LACK_OF_CAPACITY
    ]
    percent, price = float(policy.objective_percent), float(policy.runner_hour_price)
    return Question(pool.name, members, objective_seconds(fleet, pool), percent, price, outages)
