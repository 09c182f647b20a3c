"""How a period went, for a team's review: objectives, incidents, runner hours and their cost."""

from collections import Counter
from collections.abc import Iterable, Sequence
from decimal import Decimal

from monitor.model.fleet import Fleet, Pool
from monitor.model.losses import by_cause
from monitor.model.records import KEPT_DAYS, NO_SAMPLE, JobIncident, Sample, Usage
from monitor.model.text import DAY, HOUR
from monitor.records.archive import DAYS, Archive, Part
from monitor.records.objective import objective_doc
from monitor.records.overview import incident_doc
from monitor.records.schema import PoolReviewDoc, ReviewDoc, UsageDoc
from monitor.records.series import incidents_since
from monitor.records.trends import P95


async def review(
    archive: Archive, incidents: Iterable[JobIncident], fleet: Fleet, since: float, now: float
) -> ReviewDoc:
    """Return the review of the time from ``since`` on, as far as it is kept; raises the store's errors.

    Pools that are no longer configured are included with the default objective.
    """
    start = int(max(since, now - KEPT_DAYS * DAY)) // HOUR * HOUR
    totals = dict.fromkeys(fleet.pools, NO_SAMPLE)
    kinds: dict[str, str] = {}

    def take(part: Part) -> None:
        kinds.update((mark.id, mark.kind) for mark in part.marks if mark.at >= start)
        for name in part.pools:
            if samples := [sample for at, sample in part.rows(name).items() if at >= start]:
                totals[name] = sum(samples, totals.get(name, NO_SAMPLE))

    await archive.fold(DAYS, start, now, take)
    known = {name: fleet.pools.get(name) or Pool(name, "", "", ()) for name in totals}
    pools = [_pool(fleet, known[name], total) for name, total in totals.items()]
    return ReviewDoc(
        since=start,
        until=now,
        pools=pools,
        incidents=[incident_doc(incident) for incident in incidents_since(incidents, start)],
        regions=_regions([usage for pool in pools for usage in pool.usage]),
        overflow_hours=_hours(sum(total.overflow_seconds for total in totals.values())),
        switches=dict(sorted(Counter(kinds.values()).items())),
        unpriced=[pool.name for pool in pools if pool.usage and pool.usage[0].cost is None],
    )


def _pool(fleet: Fleet, pool: Pool, total: Sample) -> PoolReviewDoc:
    policy = pool.policy
    return PoolReviewDoc(
        name=pool.name,
        watched_hours=_hours(total.seconds),
        objective=objective_doc(fleet, pool, total.jobs, total.on_time, estimated=total.approximate),
        p50=total.started_within(0.5),
        p95=total.started_within(P95),
        estimated=total.approximate,
        succeeded=total.succeeded,
        failed=total.failed,
        overflow_hours=_hours(total.overflow_seconds),
        usage=[_usage(usage, policy.runner_hour_price) for usage in sorted(total.usage, key=lambda one: one.region)],
        runners_lost=by_cause(total.lost),
    )


def _usage(usage: Usage, price: Decimal) -> UsageDoc:
    cost, idle_cost = (
        round(seconds / HOUR * float(price), 2) if price else None
        for seconds in (usage.runner_seconds, usage.idle_seconds)
    )
    return UsageDoc(usage.region, _hours(usage.runner_seconds), _hours(usage.idle_seconds), cost, idle_cost)


def _regions(parts: Sequence[UsageDoc]) -> list[UsageDoc]:
    regions: dict[str, list[UsageDoc]] = {}
    for part in parts:
        regions.setdefault(part.region, []).append(part)
    return [
        UsageDoc(
            region,
            round(sum(part.runner_hours for part in own), 2),
            round(sum(part.idle_hours for part in own), 2),
            _total(part.cost for part in own),
            _total(part.idle_cost for part in own),
        )
        for region, own in sorted(regions.items())
    ]


def _total(costs: Iterable[float | None]) -> float | None:
    known = [cost for cost in costs if cost is not None]
    return round(sum(known), 2) if known else None


def _hours(seconds: int) -> float:
    return round(seconds / HOUR, 2)
