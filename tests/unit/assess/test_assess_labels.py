"""Jobs whose labels match scale sets of several pools: their backlog can't be attributed to one pool."""

from dataclasses import replace
from typing import Any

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
)

from monitor.model.github import QueuedJobs
from monitor.model.verdict import Assessment

OPEN = ("east", "west")
ASKED = (("x64",),)


def walk(*, west_busy: bool = False, west_pending: bool = False, own: int = 0) -> Assessment:
    """Five jobs are queued for a label of ``linux`` in east and ``big`` in west; ``own`` of them name ``linux``."""
    pools = pool(clusters=("east",)), pool("big", clusters=("west",))
    daemon = Daemon(fleet(*pools), {**states("east"), **states("west", name="big")})
    linux, big = (scale_set(*place, labels=("X64",)) for place in (("east", "linux"), ("west", "big")))
    stuck = replace(runner_set(big), desired=5, current=5, pending=5, running=0)
    west: dict[str, Any] = {"scale_sets": (big,)} | ({"runner_sets": (stuck,)} if west_pending else {})
    at, seen = START, None
    for number in range(34):
        at = START + number * POLL
        busy = (100 + number,) if west_busy else ()
        runners = {group_name("east"): counts("east"), group_name("west"): counts("west", online=1, busy=busy)}
        waits = QueuedJobs("linux", 5, START - 60, (), ASKED, own, START - 60 if own else None)
        queue = {"linux": waits, "big": replace(waits, label="big", own=0, own_oldest_at=None)}
        clusters = cluster_obs("east", at, scale_sets=(linux,)), cluster_obs("west", at, "big", **west)
        seen = daemon.walk(snapshot(at, *clusters, github=github_obs(at, OPEN, runners=runners, queue=queue)))
    assert seen is not None
    return seen


@pytest.mark.parametrize(
    ("about", "blamed"),
    [
        ({}, True),
        ({"west_busy": True}, False),
        ({"west_busy": True, "own": 2}, True),
        ({"west_pending": True}, False),
    ],
    ids=["no pool runs them", "the other pool works", "some name the scale set", "the other pool's runners are stuck"],
)
def test_a_healthy_pool_is_not_blamed_for_anothers_backlog(about: dict[str, Any], blamed: bool) -> None:
    seen = walk(**about)
    assert any(one.code == "Unexplained" and one.subject.name == "linux@east" for one in seen.findings) is blamed


def test_the_labels_of_each_member_are_shown() -> None:
    assert walk().labels == {"linux@east": {"x64"}, "big@west": {"x64"}}
