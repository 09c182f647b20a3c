"""Count the runners of each member that are up, and those of them without a job."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from monitor.model.fleet import Member
from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.status import Status


class Runners(NamedTuple):
    """The runners of a scale set that are up, how many of them have no job, and others that wait for a job pod."""

    up: int
    idle: int
    held: int = 0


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
        flow = status.assessment.flows.get(member.name, UNKNOWN_FLOW)
        if (busy := flow.running) is None:
            # The listener asks for minRunners plus one runner for each job, up to maxRunners.
            busy = up if wanted == scale_set.max_runners != scale_set.min_runners else wanted - scale_set.min_runners
        yield member.name, Runners(up, up - max(0, min(up, busy)), flow.held)
