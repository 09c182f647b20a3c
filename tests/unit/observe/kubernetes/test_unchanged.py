"""Unchanged values are reused from the previous poll without affecting the observation."""

from copy import deepcopy
from dataclasses import fields, replace
from typing import Any

import pytest
from support.clock import FakeClock
from support.kubernetes.scripted import POLLED_AT, healthy

from monitor.model.board import ObserverObservation
from monitor.model.fleet import Timing
from monitor.model.kubernetes import ClusterObservation, ListenerGauges, RunnerJobs, RunnerTrouble
from monitor.model.losses import RunnerEnds
from monitor.model.pipeline import GapQuotes, Quote, RunnerCensus, Step
from monitor.model.settings import ClusterAccess
from monitor.observe.board import Board, unchanged
from monitor.observe.kubernetes.probe import KubernetesProbe

pytestmark = pytest.mark.anyio

OBSERVER = ObserverObservation(0.0, 0.0)
LISTS = [
    each.name
    for each in fields(ClusterObservation)
    if each.name not in {"cluster", "at", "signal", "gaps", "credential"}
]


async def look() -> ClusterObservation:
    """Poll a cluster that always returns the same data."""
    seen = await KubernetesProbe(ClusterAccess("west"), healthy(), FakeClock(POLLED_AT), Timing()).poll()
    return replace(
        seen,
        runner_troubles=(RunnerTrouble("arc", "dev", "Pending", "Unschedulable", "", 2, ("dev-1",), 5.0),),
        runner_jobs=(RunnerJobs("arc", "dev", 1, 7.0, "dev-2"),),
        listener_gauges=(ListenerGauges("dev-listener", 3, 2),),
        runner_ends=(RunnerEnds("arc", "dev", 3),),
        runner_census=(RunnerCensus("arc", "dev", created=2),),
        quotes=(GapQuotes("arc", "dev", Step.ONLINE, (Quote("runner log", "refused"),)),),
    )


@pytest.mark.parametrize("part", LISTS)
async def test_unchanged_value_is_the_same_object_as_before(part: str) -> None:
    first, second = await look(), deepcopy(await look())
    kept = unchanged(first, second)
    assert kept == second
    assert getattr(first, part)
    assert getattr(kept, part) is getattr(first, part)


@pytest.mark.parametrize(
    ("part", "seen"),
    [(part, ()) for part in LISTS] + [(part, None) for part in LISTS if part not in {"runner_ends", "quotes"}],
)
async def test_missing_and_unread_parts_are_not_replaced_by_earlier_ones(part: str, seen: tuple[()] | None) -> None:
    missing: dict[str, Any] = {part: seen}
    first, second = await look(), replace(await look(), **missing)
    assert unchanged(first, second) == second
    assert unchanged(second, first) == first


async def test_unchanged_values_are_reused_next_to_a_changed_one() -> None:
    first, second = await look(), deepcopy(await look())
    (one,) = first.listener_pods or ()
    (again,) = second.listener_pods or ()
    other = replace(again, uid="another")
    kept = unchanged(first, replace(second, listener_pods=(other, again)))
    assert kept.listener_pods == (other, one)
    assert kept.listener_pods[1] is one


async def test_board_keeps_one_copy_of_an_unchanged_cluster() -> None:
    board = Board(("cluster/west",))
    first, second = await look(), replace(deepcopy(await look()), at=9.0)
    board.put_cluster(first)
    board.put_cluster(second)
    held = board.snapshot(10.0, OBSERVER).clusters["west"]
    assert held == second
    assert all(getattr(held, part) is getattr(first, part) for part in LISTS)
