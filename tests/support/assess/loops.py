"""Walks through several polls, and observations of a listener in a crash loop."""

from collections.abc import Callable
from typing import Any

from support.assess.values import (
    POLL,
    START,
    Daemon,
    cluster_obs,
    codes,
    exit_info,
    github_obs,
    listener,
    pod,
    scale_set,
    snapshot,
)

from monitor.model.board import Snapshot
from monitor.model.kubernetes import ClusterObservation, ExitCause, ListenerExit, ListenerPod
from monitor.model.verdict import Assessment

LOOP = 4.0
"""Lifetime in seconds of one pod in a conflict loop."""


def loop_pod(cluster: str, at: float, *exits: ListenerExit, age: float = 2.0) -> ListenerPod:
    """The pod of a default conflict loop: seconds old, another UID at every poll, restart count 0."""
    return pod(listener(scale_set(cluster)), f"{cluster}-{at}", at - age, exits=exits)


def looping(
    cluster: str, at: float, cause: ExitCause | None = ExitCause.CONFLICT, **changes: object
) -> ClusterObservation:
    """A cluster with a crash-looping listener; a poll sees one new pod and, with a cause, its last log line."""
    exits = (exit_info(cause, at, f"{cluster}-{at}"),) if cause else ()
    return cluster_obs(cluster, at, **{"listener_pods": (loop_pod(cluster, at, *exits),), **changes})


def polls(
    daemon: Daemon, make: Callable[[float], list[ClusterObservation]], seconds: float, at: float = START
) -> Assessment:
    """Assess poll by poll for this long; return the last assessment."""
    end = at + seconds
    seen = daemon.walk(snapshot(at, *make(at)))
    while at + POLL <= end:
        at += POLL
        seen = daemon.walk(snapshot(at, *make(at)))
    return seen


def walk(
    make: Callable[[float], dict[str, Any]],
    seconds: float,
    daemon: Daemon | None = None,
    github: Callable[[float], dict[str, Any]] = lambda _: {},
    since: float = START,
    both: bool = False,
) -> Assessment:
    """Poll east from ``make`` (west too with ``both``) and GitHub from ``github``; return the last assessment."""
    daemon = daemon or Daemon()
    at = since

    def board(now: float) -> Snapshot:
        names = ("east", "west") if both else ("east",)
        return snapshot(
            now, *(cluster_obs(name, now, **make(now)) for name in names), github=github_obs(now, **github(now))
        )

    seen = daemon.walk(board(at))
    while at + POLL <= since + seconds:
        at += POLL
        seen = daemon.walk(board(at))
    return seen


def names(seen: Assessment) -> set[str]:
    return {code for code, _ in codes(seen)}
