"""Queue time decides whether a problem triggers a switch, whatever its cause."""

from dataclasses import replace
from itertools import count as numbers

import pytest
from support.assess.values import (
    POLL,
    START,
    Daemon,
    cluster_obs,
    counts,
    fleet,
    github_obs,
    group_name,
    pool,
    runner_set,
    scale_set,
    snapshot,
    states,
    waiting,
)

from monitor.model.fleet import Cluster, Overflow, Policy
from monitor.model.flow import RECENT, ranged
from monitor.model.github import ServiceStatus, StatusObservation
from monitor.model.signal import Answer, Path, Signal
from monitor.model.verdict import Health, Reaction, Severity

EAST = scale_set("east")


def page(at: float, state: ServiceStatus = ServiceStatus.OPERATIONAL) -> StatusObservation:
    return StatusObservation(at, Signal(Path.STATUS, Answer.OK, at), {"Actions": state})


def walk(minutes: float, *, jobs=5, since=0.0, every=0, online=5, wanted=0, running=0, elsewhere=False, **policy):
    """Return the last assessment. ``jobs`` are queued from ``since``; one starts in east every ``every`` polls."""
    daemon, seen, ids = Daemon(fleet(pool(policy=Policy(**policy))), states("east")), None, numbers(100)
    own, busy = replace(runner_set(EAST), desired=wanted, current=wanted, running=running, pending=wanted - running), 0
    for poll in range(int(minutes * 60 / POLL) + 1):
        at = START + poll * POLL
        busy = next(ids) if every and poll % every == 0 else busy
        west = counts("west", online=1, busy=(next(ids),)) if elsewhere else counts("west")
        runners = {
            group_name("east"): counts("east", online=online, busy=(busy,) if busy else ()),
            "west-runners": west,
        }
        queue = waiting(at, jobs, at - START - since) if at - START > since else waiting(at, 0, None)
        at_github = github_obs(at, ("east", "west") if elsewhere else ("east",), runners=runners, queue=queue)
        clusters = cluster_obs("east", at, runner_sets=(own,)), cluster_obs("west", at)
        seen = daemon.walk(snapshot(at, *clusters, github=at_github, status=page(at)))
    return next((one for one in seen.findings if one.subject.name == "linux@east" and one.impact), None)


def outcome(finding):
    return (finding.code, finding.health, finding.reaction, finding.severity) if finding else None


ASKS = Health.DEGRADED, Reaction.ALERT
LEAVES = Health.FAILED, Reaction.SWITCH_MEMBER, Severity.PAGE


@pytest.mark.parametrize(
    ("case", "right"),
    [
        ({"minutes": 4}, None),
        ({"minutes": 8}, ("Unexplained", *ASKS, Severity.PAGE)),
        ({"minutes": 8, "jobs": 1}, None),
        ({"minutes": 31}, ("Unexplained", *ASKS, Severity.PAGE)),
        ({"minutes": 31, "elsewhere": True, "wanted": 5, "running": 5}, ("Unexplained", *LEAVES)),
    ],
    ids=["not long", "no runner is wanted", "one job", "no runner is wanted for long", "runners get no job"],
)
def test_reaction_to_jobs_that_do_not_start_follows_their_queue_time(case, right) -> None:
    assert outcome(walk(**case)) == right


@pytest.mark.parametrize(
    ("case", "right"),
    [
        ({"jobs": 1, "every": 2}, None),
        ({"jobs": 60, "every": 2}, None),
        ({"jobs": 60, "every": 2, "wanted": 20, "running": 3}, ("RunnersPending", *ASKS, Severity.PAGE)),
        ({"jobs": 60, "every": 2, "wanted": 20, "running": 3, "overflow": Overflow.NEVER}, ("RunnersPending", *LEAVES)),
        ({"jobs": 60, "every": 2, "online": 20, "wanted": 20, "running": 20}, ("Unexplained", *ASKS, Severity.PAGE)),
    ],
    ids=["one is lost", "all are overtaken", "the cluster is full", "and can't overflow", "runners enough"],
)
def test_reaction_to_slow_job_starts_follows_their_queue_time(case, right) -> None:
    assert outcome(walk(12, **case)) == right


RUNNERS = {
    "healthy": (1, 1, True),
    "full": (20, 3, True),
    "idle": (3, 3, False),
    "idle2": (3, 3, False),
    "unused": (0, 0, False),
}
"""Kinds of clusters: the runners that are wanted, those that run, and whether jobs start."""


@pytest.mark.parametrize(
    ("pools", "left"),
    [
        ({"linux": "idle full healthy"}, ["linux-idle"]),
        ({"linux": "idle idle2"}, []),
        ({"linux": "unused full healthy"}, []),
        ({"linux": "full", "gpu": "idle", "arm": "healthy"}, ["gpu-idle"]),
        ({"linux": "idle", "gpu": "idle"}, []),
        ({"linux": "idle", "gpu": "idle", "windows": "idle", "arm": "healthy"}, []),
    ],
    ids=["one pool", "none is healthy", "the jobs are another's", "unrelated pools", "all wait", "most wait"],
)
def test_queued_jobs_in_several_clusters_switch_only_the_failing_members(pools, left) -> None:
    places = {f"{name}-{kind}": (name, *RUNNERS[kind]) for name, kinds in pools.items() for kind in kinds.split()}
    homes = {name: tuple(one for one in places if one.startswith(name)) for name in pools}
    watched = fleet(*(pool(name, clusters=homes[name]) for name in pools), clusters=tuple(places))
    daemon, ids = Daemon(watched, {name: states(*homes[name], name=name)[name] for name in pools}), numbers(100)
    for poll in range(48):
        at, clusters, runners, queue = START + poll * POLL, [], {}, {}
        for cluster, (name, wanted, running, starts) in places.items():
            own = runner_set(scale_set(cluster, name), desired=wanted, running=running, pending=wanted - running)
            clusters.append(cluster_obs(cluster, at, name, runner_sets=(own,)))
            runners[group_name(cluster)] = counts(cluster, online=running, busy=(next(ids),) if starts else ())
            queue |= waiting(at, 0 if pools[name] == "healthy" else 3, at - START, name)
        github = github_obs(at, tuple(places), tuple(places), runners=runners, queue=queue)
        seen = daemon.walk(snapshot(at, *clusters, github=github, status=page(at)))
    assert sorted(one.subject.name.partition("@")[2] for one in seen.findings if one.reaction.switches) == left


def test_a_range_knows_its_lowest_value_after_one_period_and_forgets_after_two() -> None:
    one = None
    for at, value in ((0.0, 3), (RECENT / 2, 7), (RECENT - 1, 5)):
        one = ranged(one, value, at)
    assert (one.low, one.high) == (None, 7)
    one = ranged(one, 6, RECENT)
    assert (one.low, one.high) == (3, 7)
    one = ranged(one, 6, 2 * RECENT)
    assert (one.low, one.high) == (6, 6)
    assert ranged(one, 1, 5 * RECENT).low is None


@pytest.mark.parametrize(
    ("regions", "failing", "common"),
    [
        ({"a": "eu", "b": "eu", "c": "us"}, "ab", False),
        ({"a": "eu", "b": "eu", "c": "us"}, "ac", True),
        ({"a": "eu", "b": "eu", "c": "us", "d": "us"}, "ab", False),
        ({"a": "eu", "b": "eu"}, "ab", True),
        ({"a": "eu", "b": "us", "c": "asia"}, "ab", True),
        ({"a": "eu", "b": "us", "c": "asia"}, "a", False),
    ],
)
def test_regional_outage_is_not_a_common_problem(regions, failing, common) -> None:
    chosen = {name: Cluster(name, region, context=name) for name, region in regions.items()}
    daemon = Daemon(replace(fleet(clusters=tuple(regions)), clusters=chosen), states("a"))
    for poll in range(20):
        at = START + poll * POLL
        stuck = {name: {"runner_sets": (runner_set(scale_set(name), desired=6, pending=6),)} for name in failing}
        clusters = [cluster_obs(name, at, **stuck.get(name, {})) for name in regions]
        seen = daemon.walk(snapshot(at, *clusters, github=github_obs(at, ("a",), tuple(regions))))
    assert ("SameFaultEverywhere" in {one.code for one in seen.findings}) is common
