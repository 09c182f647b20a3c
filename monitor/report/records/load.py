"""The jobs of a pool now, from the flows of its members."""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from monitor.model.fleet import Member, Pool
from monitor.model.flow import UNKNOWN_FLOW, Flow
from monitor.model.records import PoolLoad
from monitor.model.service import Service
from monitor.model.status import Status
from monitor.model.switch import PoolState
from monitor.model.verdict import Assessment, GateState

BEHIND = frozenset({Service.FULL, Service.SLOW, Service.STALLED, Service.DOWN})
"""States in which jobs do not start within the usual time."""

_WORST_FIRST = (
    Service.DOWN,
    Service.STALLED,
    Service.SLOW,
    Service.FULL,
    Service.SERVING,
    Service.UNKNOWN,
    Service.IDLE,
)


class Runners(NamedTuple):
    """The runners of a scale set that are up, and how many of them have no job."""

    up: int
    idle: int


def open_clusters(assessment: Assessment, pool: Pool, state: PoolState | None) -> tuple[str, ...]:
    """Return the clusters that should get new jobs; without a desired state, those whose gates are open."""
    if state is not None:
        return state.open
    return tuple(member.cluster for member in pool.members if assessment.gates.get(member.name) is GateState.OPEN)


def queues(assessment: Assessment, pool: Pool, state: PoolState | None) -> tuple[Flow, ...]:
    """Return flows that have each queued job at most once.

    GitHub lists a queued job under the name of its scale set, so that all members with that name report it. A fenced
    member counts for as long as it has jobs.
    """
    opened = (*open_clusters(assessment, pool, state), *(state.shed if state else ()))
    longest: dict[str, Flow] = {}
    for member in pool.members:
        flow = assessment.flows.get(member.name)
        if flow is not None and (member.cluster in opened or (flow.waiting and state and state.fence(member.cluster))):
            known = longest.get(member.scale_set, flow)
            longest[member.scale_set] = max(flow, known, key=lambda each: (each.waiting or 0, each.oldest or 0.0))
    return tuple(longest.values())


def pool_load(status: Status, pool: Pool, runners: Mapping[str, Runners]) -> PoolLoad:
    """Return the jobs of a pool; ``runners`` is the result of ``runners_of``."""
    assessment, state = status.assessment, status.pools.get(pool.name)
    opened = open_clusters(assessment, pool, state)
    flows = [(member, assessment.flows.get(member.name, UNKNOWN_FLOW)) for member in pool.members]
    active = [flow for member, flow in flows if member.cluster in opened]
    waiting = queues(assessment, pool, state)
    counts = [flow.waiting or 0 for flow in waiting if flow.waiting is not None or flow.service in _KEEPS_UP]
    busy = [jobs for member, flow in flows if (jobs := _busy(flow, runners.get(member.name))) is not None]
    limits = [flow.limit for flow in active if flow.limit is not None]
    return PoolLoad(
        service=min((flow.service for flow in active), key=_WORST_FIRST.index, default=Service.UNKNOWN),
        queued=sum(counts) if counts else None,
        oldest=max((flow.oldest for flow in waiting if flow.oldest is not None), default=None),
        running=sum(busy) if busy else None,
        limit=sum(limits) if limits and len(limits) == len(active) else None,
    )


_KEEPS_UP = frozenset({Service.IDLE, Service.SERVING})
"""States in which the cluster lacks no runner unless the flow says so."""


def _busy(flow: Flow, runners: Runners | None) -> int | None:
    return flow.running if runners is None else runners.up - runners.idle


def runners_of(status: Status) -> dict[str, Runners]:
    """Return the runners by member name, without members whose cluster could not be read."""
    by_cluster: dict[str, list[Member]] = {}
    for member in status.fleet.members:
        by_cluster.setdefault(member.cluster, []).append(member)
    return {
        name: found for cluster, members in by_cluster.items() for name, found in _runners(status, cluster, members)
    }


def _runners(status: Status, cluster: str, members: Iterable[Member]) -> Iterator[tuple[str, Runners]]:
    seen = status.snapshot.clusters.get(cluster)
    if seen is None or seen.scale_sets is None or seen.runner_sets is None:
        return
    if status.at - seen.at > status.fleet.timing.freshness:
        return
    counts: dict[tuple[str, str], tuple[int, int]] = {}
    for runner_set in seen.runner_sets:
        up, wanted = counts.get((runner_set.namespace, runner_set.scale_set), (0, 0))
        counts[runner_set.namespace, runner_set.scale_set] = up + runner_set.running, wanted + runner_set.desired
    # A member without a namespace matches a scale set in any.
    installed = {(where, each.scale_set_name): each for each in seen.scale_sets for where in ("", each.namespace)}
    for member in members:
        if (scale_set := installed.get((member.namespace, member.scale_set))) is None:
            continue
        up, wanted = counts.get((scale_set.namespace, scale_set.name), (0, 0))
        busy = status.assessment.flows.get(member.name, UNKNOWN_FLOW).running
        if busy is None:
            # The listener asks for minRunners plus one runner for each job, up to maxRunners.
            busy = up if wanted == scale_set.max_runners != scale_set.min_runners else wanted - scale_set.min_runners
        yield member.name, Runners(up, up - max(0, min(up, busy)))
