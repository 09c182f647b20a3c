"""Which scale sets may take a job: GitHub's rule for labels, and the cases where the result is unknown."""

from collections.abc import Mapping

import pytest

from monitor.model.fleet import GateRef, GateStrategy, Member, Pool
from monitor.model.github import JobRouting


def pool(name: str, **scale_sets: str) -> Pool:
    """A pool with a member in each cluster, by the name of its scale set."""
    gate = GateRef(GateStrategy.RUNNER_GROUP_ACCESS, "main", "acme", "arc")
    return Pool(name, "main", "acme", tuple(Member(name, where, called, gate) for where, called in scale_sets.items()))


POOLS = (pool("linux", eu="arc-eu", us="arc-us"), pool("gpu", eu="Gpu", us="Gpu"))
READ: Mapping[str, frozenset[str] | None] = {
    "linux@eu": frozenset({"linux", "x64"}),
    "linux@us": frozenset({"linux"}),
    "gpu@eu": frozenset({"linux", "x64", "cuda"}),
    "gpu@us": frozenset(),
}


@pytest.mark.parametrize(
    ("asked", "fit"),
    [
        (["arc-eu"], {"arc-eu"}),
        (["ARC-EU"], {"arc-eu"}),
        (["gpu"], {"Gpu"}),
        (["linux"], {"arc-eu", "arc-us", "Gpu"}),
        (["Linux", "X64"], {"arc-eu", "Gpu"}),
        (["linux", "cuda"], {"Gpu"}),
        (["arc-eu", "x64"], {"arc-eu"}),
        (["arc-us", "x64"], set()),
        (["arc-eu", "arc-us"], set()),
        (["self-hosted", "arc-eu"], set()),
        (["ubuntu-latest"], set()),
        ([], set()),
    ],
)
def test_a_scale_set_takes_a_job_when_it_has_every_label(asked: list[str], fit: set[str]) -> None:
    found = JobRouting.of(POOLS, READ).candidates(asked)
    assert (found.fit, found.unread) == (fit, frozenset())


@pytest.mark.parametrize(
    ("labels", "asked", "fit", "unread"),
    [
        ({}, ["linux", "x64"], set(), {"arc-eu", "arc-us", "Gpu"}),
        ({}, ["arc-eu", "x64"], {"arc-eu"}, {"arc-us", "Gpu"}),
        ({}, [], set(), set()),
        ({**READ, "linux@us": None}, ["linux", "x64"], {"arc-eu", "arc-us", "Gpu"}, set()),
        ({**READ, "linux@us": None, "linux@eu": None}, ["linux", "x64"], {"Gpu"}, {"arc-eu", "arc-us"}),
    ],
    ids=["nothing read", "named", "a group alone", "as its pool's others", "a pool that was not read"],
)
def test_unread_labels_leave_the_match_unknown(
    labels: Mapping[str, frozenset[str] | None], asked: list[str], fit: set[str], unread: set[str]
) -> None:
    found = JobRouting.of(POOLS, labels).candidates(asked)
    assert (found.fit, found.unread) == (fit, unread)


@pytest.mark.parametrize(("asked", "contested"), [(["linux", "x64"], True), (["arc-eu", "x64"], False)])
def test_a_job_is_contested_when_another_pool_may_take_it(asked: list[str], contested: bool) -> None:
    assert JobRouting.of(POOLS, READ).contested("arc-eu", asked) is contested


def test_the_members_of_one_pool_do_not_contest_a_job() -> None:
    routing = JobRouting.of(POOLS[:1], READ)
    assert routing.candidates(["linux"]).fit == {"arc-eu", "arc-us"}
    assert not routing.contested("arc-eu", ["linux"])
