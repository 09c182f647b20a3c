"""Scale sets in the pools' runner groups that belong to no pool: where they are, and whether they run jobs."""

from dataclasses import replace

import pytest
from support.assess.values import (
    CONNECTION,
    START,
    Daemon,
    cluster_obs,
    counts,
    failing_obs,
    github_obs,
    group_name,
    no_runners,
    runner_set,
    scale_set,
    snapshot,
)

from monitor.model.github import GitHubObservation
from monitor.model.pipeline import RunnerCensus, Step, VanishedRunner, WaitingRunner
from monitor.model.verdict import UnmanagedScaleSet

EAST = (CONNECTION, group_name("east"))


def with_runner(at: float, *runner_sets: str) -> GitHubObservation:
    """GitHub lists an online runner of each set in the group of the east."""
    east = replace(counts("east", online=len(runner_sets)), versions=dict.fromkeys(runner_sets, "2.334.0"))
    return github_obs(at, runners=no_runners() | {group_name("east"): east})


def test_unmanaged_scale_set_without_runners_is_listed() -> None:
    found = Daemon().walk(snapshot(START, cluster_obs("east", START, "linux", "tools"))).unmanaged
    assert found == {EAST: (UnmanagedScaleSet("tools", "east", healthy=True),)}


def test_unmanaged_scale_set_in_another_cluster_counts_for_its_group() -> None:
    guest = scale_set("west", "tools", runner_group=group_name("east"), registered_group=group_name("east"))
    board = cluster_obs("west", START)
    board = replace(board, scale_sets=(*(board.scale_sets or ()), guest))
    assert Daemon().walk(snapshot(START, board)).unmanaged == {
        EAST: (UnmanagedScaleSet("tools", "west", healthy=True),)
    }


def test_unmanaged_scale_set_is_unhealthy_if_stuck_or_unreachable() -> None:
    board = cluster_obs("east", START, "linux", "tools")
    stuck = runner_set(scale_set("east", "tools"), pending=3, desired=3)
    daemon = Daemon()
    daemon.walk(snapshot(START, replace(board, runner_sets=(stuck,))))
    for at in (START + 15, START + 90):
        found = daemon.walk(snapshot(at, failing_obs("east", at))).unmanaged
    assert found == {EAST: (UnmanagedScaleSet("tools", "east", healthy=False),)}
    found = daemon.walk(snapshot(at, failing_obs("east", at), github=with_runner(at, "tools-x7k2p"))).unmanaged
    assert found == {EAST: (UnmanagedScaleSet("tools", "east", healthy=True),)}


@pytest.mark.parametrize(
    ("waited", "crashed", "healthy"), [(5, False, True), (59, False, True), (60, False, False), (5, True, False)]
)
def test_only_pending_runner_is_normal_for_the_usual_start_time(waited, crashed, healthy) -> None:
    tools = scale_set("east", "tools")
    census = RunnerCensus(
        tools.namespace,
        tools.name,
        created=1,
        waiting=(WaitingRunner("new", Step.SCHEDULED, START - waited),),
        vanished=(VanishedRunner("old", START - 10, failed=True),) * crashed,
    )
    runners = {"runner_sets": (runner_set(tools, pending=1, desired=1),), "runner_census": (census,)}
    [found] = Daemon().walk(snapshot(START, cluster_obs("east", START, "linux", "tools", **runners))).unmanaged[EAST]
    assert found.healthy == healthy


def test_runner_on_github_reveals_an_unmonitored_scale_set_for_an_hour() -> None:
    daemon = Daemon()
    daemon.walk(snapshot(START, github=with_runner(START, "linux-x7k2p", "docs-site-b4c5d")))
    later = daemon.walk(snapshot(START + 15))
    assert later.unmanaged == {EAST: (UnmanagedScaleSet("docs-site", "", healthy=True),)}
    assert daemon.walk(snapshot(START + 3700)).unmanaged == {}


def test_since_arc_0_15_a_runner_set_is_named_like_its_scale_set() -> None:
    found = Daemon().walk(snapshot(START, github=with_runner(START, "linux", "tools-gpu"))).unmanaged
    assert found == {EAST: (UnmanagedScaleSet("tools-gpu", "", healthy=True),)}
