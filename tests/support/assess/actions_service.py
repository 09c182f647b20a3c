"""Polls with statistics from the Actions service."""

from collections.abc import Callable
from typing import Any

from support.assess.values import POLL, START, Daemon, cluster_obs, github_obs, group_name, ids, snapshot

from monitor.model.github import ScaleSetReading, ServiceScaleSet, ServiceStatistics
from monitor.model.kubernetes import ClusterObservation
from monitor.model.signal import Answer, Path, Signal
from monitor.model.verdict import Assessment

Clusters = Callable[[float], ClusterObservation]


def reading(cluster: str = "east", group: str = "", *, gone: bool = False, **counted: int | None) -> ScaleSetReading:
    """Return the service's statistics for a cluster's scale set; omitted values are zero."""
    statistics = ServiceStatistics(**{"assigned": 0, "running": 0, "registered": 0, **counted})
    one = ServiceScaleSet(ids(cluster), "linux", 1, group or group_name(cluster), statistics)
    return ScaleSetReading(group_name(cluster), "linux", None if gone else one)


STARVED = reading(assigned=4)


def with_service(at: float, *readings: ScaleSetReading, **changes: Any) -> dict[str, Any]:
    return {"service": Signal(Path.SERVICE, Answer.OK, at), "scale_sets": readings or None, **changes}


def walk(
    github: Callable[[float], dict[str, Any]],
    seconds: float,
    east: Clusters = lambda at: cluster_obs("east", at),
    daemon: Daemon | None = None,
) -> Assessment:
    """Build observations of east and GitHub for each poll, for so many seconds; return the last assessment."""
    daemon, at = daemon or Daemon(), START
    while True:
        seen = daemon.walk(snapshot(at, east(at), github=github_obs(at, **github(at))))
        if at + POLL > START + seconds:
            return seen
        at += POLL
