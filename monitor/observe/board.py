"""Keep the newest observation of each probe. Equal values are stored once."""

from collections.abc import Hashable, Mapping
from dataclasses import replace
from typing import TypeVar

from monitor.model.board import ObserverObservation, Snapshot
from monitor.model.github import GitHubObservation, StatusObservation
from monitor.model.kubernetes import ClusterObservation
from monitor.model.signal import Answer, Signal
from monitor.model.status import PollStats

T = TypeVar("T", bound=Hashable)


def unchanged(before: ClusterObservation | None, seen: ClusterObservation) -> ClusterObservation:
    """Return ``seen``, with values that are equal to one in ``before`` replaced by the old object."""
    if before is None:
        return seen
    return replace(
        seen,
        scale_sets=kept(before.scale_sets, seen.scale_sets),
        listeners=kept(before.listeners, seen.listeners),
        listener_pods=kept(before.listener_pods, seen.listener_pods),
        listener_starts=kept(before.listener_starts, seen.listener_starts),
        runner_sets=kept(before.runner_sets, seen.runner_sets),
        controllers=kept(before.controllers, seen.controllers),
        runner_troubles=kept(before.runner_troubles, seen.runner_troubles),
        runner_jobs=kept(before.runner_jobs, seen.runner_jobs),
        listener_gauges=kept(before.listener_gauges, seen.listener_gauges),
        runner_ends=kept(before.runner_ends, seen.runner_ends) or (),
        runner_census=kept(before.runner_census, seen.runner_census),
        quotes=kept(before.quotes, seen.quotes) or (),
    )


def kept(before: tuple[T, ...] | None, seen: tuple[T, ...] | None) -> tuple[T, ...] | None:
    """Return the new values, reusing equal old objects; return ``before`` itself if nothing has changed."""
    if not before or not seen:
        return seen
    if before == seen:
        return before
    known = {value: value for value in before}
    return tuple(known.get(value, value) for value in seen)


class Board:
    """Stores what probes report, each at its own interval; the cycle takes snapshots. Both run on one event loop."""

    def __init__(self, targets: tuple[str, ...]) -> None:
        self._clusters: dict[str, ClusterObservation] = {}
        self._github: dict[str, GitHubObservation] = {}
        self._status: StatusObservation | None = None
        self._polls = {target: PollStats(target) for target in targets}

    @property
    def polls(self) -> Mapping[str, PollStats]:
        """Statistics of the polls by target."""
        return dict(self._polls)

    @property
    def clusters(self) -> Mapping[str, ClusterObservation]:
        """The newest observation of each cluster."""
        return self._clusters

    @property
    def unanswered(self) -> list[str]:
        """Clusters whose newest poll did not show their runners."""
        return [name for name, seen in self._clusters.items() if seen.runner_sets is None]

    def follow(self, targets: tuple[str, ...]) -> None:
        """Set the targets, and drop observations of all others."""
        self._polls = {target: self._polls.get(target, PollStats(target)) for target in targets}
        self._clusters = {name: seen for name, seen in self._clusters.items() if f"cluster/{name}" in self._polls}
        self._github = {name: seen for name, seen in self._github.items() if f"github/{name}" in self._polls}
        if "status-page" not in self._polls:
            self._status = None

    def put_cluster(self, observation: ClusterObservation, *, late: float = 0.0) -> None:
        """Store a cluster's newest observation; unchanged values keep their old objects."""
        self._clusters[observation.cluster] = unchanged(self._clusters.get(observation.cluster), observation)
        self._count(f"cluster/{observation.cluster}", observation.signal, late)

    def put_github(self, observation: GitHubObservation, *, late: float = 0.0) -> None:
        """Store a connection's newest observation."""
        self._github[observation.connection] = observation
        self._count(f"github/{observation.connection}", observation.signal, late)

    def put_status(self, observation: StatusObservation, *, late: float = 0.0) -> None:
        """Store the status page's newest observation."""
        self._status = observation
        self._count("status-page", observation.signal, late)

    def skipped(self, target: str) -> None:
        """Count a poll that was skipped because the previous one was still running."""
        if stats := self._polls.get(target):  # a poll may be skipped right after its target was removed
            self._polls[target] = replace(stats, skipped=stats.skipped + 1)

    def snapshot(self, now: float, observer: ObserverObservation) -> Snapshot:
        """Return the current observations; later polls do not change them."""
        return Snapshot(now, observer, dict(self._clusters), dict(self._github), self._status)

    def _count(self, target: str, signal: Signal, late: float) -> None:
        stats, fine = self._polls[target], signal.answer is Answer.OK
        self._polls[target] = replace(
            stats,
            polls=stats.polls + 1,
            failures=stats.failures + (not fine),
            last_at=signal.at,
            last_success_at=signal.at if fine else stats.last_success_at,
            last_took=signal.took,
            late=late,
        )
