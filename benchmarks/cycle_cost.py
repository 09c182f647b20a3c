"""What one cycle costs in the process, by its parts, over a fleet of a thousand clusters: no network, no store.

``python -m benchmarks.cycle_cost CLUSTERS CYCLES`` prints one line of JSON. The walk is taken three times for each poll
of the fleet, as the daemon does: a third of the clusters and of the GitHub connections brings news between two.
"""

import gc
import gzip
import json
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import islice
from typing import Any, ParamSpec, TypeVar

from benchmarks.answers import POOLS, Clusters, cluster_name, organization
from benchmarks.processes import worker
from benchmarks.tables import show, spread
from monitor.assess import Memory, assess
from monitor.daemon.process import COLLECT_EVERY
from monitor.decide import Situation, decide
from monitor.metrics import render
from monitor.model.board import ObserverObservation, Snapshot
from monitor.model.fleet import Cluster, Fleet, GateRef, GateStrategy, Member, Pool
from monitor.model.github import GitHubObservation, Repository, RunnerCounts, RunnerGroup, Visibility
from monitor.model.kubernetes import ClusterObservation
from monitor.model.signal import Answer, Path, Signal
from monitor.model.status import PollStats, Status
from monitor.model.switch import PoolState
from monitor.observe.board import unchanged
from monitor.observe.kubernetes import decode
from monitor.replay.takeover import Present, Takeovers
from monitor.status.build import packed

CLUSTERS, CYCLES = 1000, 6
START = 1_800_000_000.0
T = TypeVar("T")
P = ParamSpec("P")


def fleet(count: int, each: int = 2) -> Fleet:
    """Pairs of clusters with ten pools each, a runner group for each cluster, a hundred clusters in an organisation.

    ``each`` is how many clusters serve a pool, where two are not enough.
    """
    names = [cluster_name(number) for number in range(count)]
    pools = {}
    for first in range(0, count, each):
        org = organization(first)
        for number in range(POOLS):
            name = f"{names[first]}-pool-{number}"
            members = tuple(
                Member(name, cluster, f"pool-{number}",
                       GateRef(GateStrategy.RUNNER_GROUP_ACCESS, org, org, f"arc-{cluster}"))
                for cluster in names[first : first + each]
            )  # fmt: skip
            pools[name] = Pool(name, org, org, members, canary_repositories=frozenset({f"{org}/canary"}))
    connections = tuple(dict.fromkeys(pool.connection for pool in pools.values()))
    return Fleet({name: Cluster(name, name) for name in names}, pools, connections)


class World:
    """Observations as polls bring them."""

    def __init__(self, count: int, members: int = 2) -> None:
        answers = Clusters(count)
        self._members = members
        self._first = [self._read(answers, number) for number in range(count)]
        self._organizations: dict[str, list[int]] = {}
        for number in range(count):
            self._organizations.setdefault(organization(number - number % members), []).append(number)

    @property
    def organizations(self) -> tuple[str, ...]:
        """Every organisation that a group is in."""
        return tuple(self._organizations)

    def _read(self, answers: Clusters, number: int) -> ClusterObservation:
        def items(decoder: decode.Decoder[T], plural: str) -> tuple[T, ...]:
            return decoder.page(answers.body(plural, cluster_name(number), number), START).items

        return ClusterObservation(
            cluster_name(number),
            START,
            Signal(Path.KUBERNETES, Answer.OK, START, "answered in 0.1 s"),
            scale_sets=items(decode.SCALE_SETS, "autoscalingrunnersets"),
            listeners=items(decode.LISTENERS, "autoscalinglisteners"),
            listener_pods=tuple(
                replace(pod, created_at=START - 3600.0, running_since=START - 3600.0)
                for pod in items(decode.PODS, "pods")
            ),
            listener_starts=(),
            runner_sets=items(decode.RUNNER_SETS, "ephemeralrunnersets"),
            controllers=items(decode.CONTROLLERS, "deployments"),
        )

    def cluster(self, number: int, at: float) -> ClusterObservation:
        """A poll that found nothing new."""
        first = self._first[number]
        # A poll makes its values anew, whether or not they are equal to the last ones; the board keeps the old ones.
        return replace(
            first,
            at=at,
            signal=replace(first.signal, at=at),
            scale_sets=tuple(replace(one) for one in first.scale_sets or ()),
            listeners=tuple(replace(one) for one in first.listeners or ()),
            listener_pods=tuple(replace(one, last_log_at=at - 20.0) for one in first.listener_pods or ()),
            runner_sets=tuple(replace(one) for one in first.runner_sets or ()),
        )

    def github(self, org: str, at: float) -> GitHubObservation:
        """What one organisation's GitHub says: the group of the first cluster of each pair serves."""
        groups = {number: f"arc-{cluster_name(number)}" for number in self._organizations[org]}
        canary, web = Repository(1, f"{org}/canary"), Repository(2, f"{org}/web")
        return GitHubObservation(
            org,
            at,
            Signal(Path.GITHUB, Answer.OK, at, f"{len(groups)} runner groups"),
            groups={
                name: RunnerGroup(number, name, Visibility.SELECTED,
                                  repositories=(canary,) if number % self._members else (canary, web))
                for number, name in groups.items()
            },
            runners={name: RunnerCounts(name, 0, 0, 0) for name in groups.values()},
            queue={},
        )  # fmt: skip


def snapshots(count: int, members: int = 2) -> Iterator[Snapshot]:
    """The board at each cycle, endlessly: a third of the clusters has been polled since the last one."""
    world = World(count, members)
    clusters: dict[str, ClusterObservation] = {}
    github: dict[str, GitHubObservation] = {}
    turn = 0
    orgs = list(world.organizations)
    while True:
        now = START + 5.0 * turn
        for number in range(turn % 3, count, 3) if turn else range(count):
            name = cluster_name(number)
            clusters[name] = unchanged(clusters.get(name), world.cluster(number, now - 1.0))
        for number in range(turn % 3, len(orgs), 3) if turn else range(len(orgs)):
            github[orgs[number]] = world.github(orgs[number], now - 2.0)
        yield Snapshot(now, ObserverObservation(START - 600.0, START - 600.0), dict(clusters), dict(github))
        turn += 1


def measure(count: int, cycles: int) -> dict[str, Any]:
    """CPU milliseconds of each part, by cycle."""
    watched = fleet(count)
    states = {pool.name: PoolState(pool.name, 1, (pool.members[0].cluster,)) for pool in watched.pools.values()}
    memory = Memory()
    took: dict[str, list[float]] = {}

    def timed(part: str, work: Callable[P, T], *arguments: P.args, **options: P.kwargs) -> T:
        began = time.process_time()
        result = work(*arguments, **options)
        took.setdefault(part, []).append((time.process_time() - began) * 1000)
        return result

    takeovers = Takeovers()
    polls = {f"cluster/{name}": PollStats(f"cluster/{name}") for name in watched.clusters}
    made, rendered = b"", b""
    for board in islice(snapshots(count), cycles):
        memory, assessment = timed("assess", assess, memory, board, watched, states, board.at)
        situation = Situation(states)
        decisions = timed("decide", decide, watched, assessment, situation, board.at)
        present = Present(watched, memory, board, assessment, situation)
        forecasts = timed("takeovers", takeovers.renewed, present)
        status = Status(
            board.at, "0", watched, board, assessment, decisions, states, leader=True, polls=polls, takeovers=forecasts
        )
        made = timed("document", packed, status)
        rendered = timed("metrics", render, status).text
    return {"took": took, "bytes": len(gzip.decompress(made)), "metrics": len(rendered)}


async def run() -> None:
    """Walk in a process of its own and print a table."""
    async with worker("benchmarks.cycle_cost", str(CLUSTERS), str(CYCLES)) as walker:
        found = await walker.answer()
    show(
        f"cycle_cost: {CLUSTERS:,} clusters, {CLUSTERS * POOLS:,} members, {CLUSTERS * POOLS // 2:,} pools",
        ("part", "CPU ms each time"),
        [(part, spread(times[1:], 0)) for part, times in found["took"].items()],
        (
            f"median (least-most) of {CYCLES - 1} cycles after a first one; a third of the fleet brings news in each",
            "assess, decide and takeovers run in every cycle, the document and metrics in every second one",
            f"document {found['bytes'] / 1e6:.0f} MB, metrics {found['metrics'] / 1e6:.0f} MB, before compression",
        ),
    )


if __name__ == "__main__":
    gc.set_threshold(*COLLECT_EVERY)
    print(json.dumps(measure(int(sys.argv[1]), int(sys.argv[2]))))
