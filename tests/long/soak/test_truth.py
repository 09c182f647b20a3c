"""The judge's assumptions match the jobs that start in the simulator."""

from pathlib import Path
from typing import Any

import pytest
from support.soak.fleets import FLEETS
from support.soak.rig import SoakRig
from support.soak.truth import GroundTruth

HOME, AWAY = "eu-west", "us-east"
TWO = next(one for one in FLEETS if one.name == "two")
WATCHED = 300.0
ALL_THE_SAME: dict[str, Any] = {"cluster": HOME, "scale_set": "linux"}


@pytest.mark.parametrize(
    ("fault", "arguments", "serves"),
    [
        ("api_unreachable", {"cluster": HOME}, True),
        ("api_unauthorised", {"cluster": HOME}, True),
        ("github_rate_limited", {}, True),
        ("region_dark", {"cluster": HOME}, False),
        ("runners_pending", {"cluster": HOME}, False),
        ("runners_failing", {"cluster": HOME}, False),
        ("runners_idle", {"cluster": HOME}, False),
        ("runner_quota", {"cluster": HOME, "runners": 0}, False),
        ("runner_quota", {"cluster": HOME, "runners": 3}, True),
        ("nodes_full", {"cluster": HOME, "runners": 0}, False),
        ("nodes_full", {"cluster": HOME, "runners": 2}, True),
        ("runners_evicted", {"cluster": HOME}, False),
        ("runners_evicted", {"cluster": HOME, "share": 0.5}, True),
        ("jobs_not_offered", {"cluster": HOME}, False),
        ("jobs_failing", {"cluster": HOME}, False),
        ("jobs_failing", {"cluster": HOME, "share": 0.5}, True),
        ("controller_down", {"cluster": HOME}, False),
        ("listener_pending", {"cluster": HOME}, False),
        ("listener_missing", ALL_THE_SAME, False),
        ("listener_hang", ALL_THE_SAME, False),
        ("listener_node_lost", ALL_THE_SAME, False),
        ("session_stuck", ALL_THE_SAME, False),
        ("scale_set_deleted", ALL_THE_SAME, False),
        ("scale_blocked", ALL_THE_SAME, False),
        ("bad_credentials", {"cluster": HOME}, False),
        ("egress_lost", {"cluster": HOME}, False),
        ("nodes_cordoned", {"cluster": HOME}, False),
        ("node_lost", {"cluster": HOME}, False),
        ("runner_pods_deleted", {"cluster": HOME}, True),
        ("second_controller", {"cluster": HOME}, True),
        ("ghost_jobs", {"label": "linux"}, True),
        ("github_unreachable", {}, False),
        ("conflict_everywhere", {}, False),
        ("queue_url_empty", {}, False),
    ],
)
def test_only_working_members_start_jobs(fault: str, arguments: dict[str, Any], serves: bool, tmp_path: Path) -> None:
    rig = SoakRig(tmp_path, seed=5, fleet=TWO)
    truth = GroundTruth(rig.world, TWO)
    let(rig, 180.0)
    assert (truth.serves("linux", HOME), truth.lets_in("linux", HOME)) == (True, True)
    assert (truth.serves("linux", AWAY), truth.lets_in("linux", AWAY)) == (True, False)
    rig.world.faults.start(fault, **arguments)
    let(rig, 60.0)
    assert truth.serves("linux", HOME) is serves
    since = rig.clock.now()
    let(rig, WATCHED)
    ran = [one for one in rig.world.jobs.all() if (one.started_at or 0.0) > since and one.conclusion == "success"]
    assert bool(ran) is serves


def test_runners_that_were_left_over_take_slot_after_slot(tmp_path: Path) -> None:
    fleet = next(one for one in FLEETS if one.slots < 10)
    rig = SoakRig(tmp_path, seed=5, fleet=fleet)
    truth = GroundTruth(rig.world, fleet)
    let(rig, 180.0)
    assert not truth.hampered("linux", HOME)
    rig.world.faults.start("runners_left_over", cluster=HOME)
    let(rig, 90.0)
    assert (truth.serves("linux", HOME), truth.hampered("linux", HOME)) == (True, True)
    let(rig, 300.0)
    assert truth.problems("linux", HOME) == {"no slots"}
    assert truth.longest_wait("linux", rig.clock.now()) > 120.0
    rig.world.faults.clear_all()
    let(rig, 60.0)
    assert (truth.serves("linux", HOME), truth.hampered("linux", HOME)) == (True, False)


def test_a_job_that_a_second_installation_has_accepted_waits_for_the_member(tmp_path: Path) -> None:
    rig = SoakRig(tmp_path, seed=5, fleet=TWO)
    let(rig, 180.0)
    rig.world.faults.start("listener_missing", **ALL_THE_SAME)
    rig.world.faults.start("session_conflict", cluster=AWAY, victim=HOME, scale_set="linux")
    let(rig, 300.0)
    rig.world.faults.start("runners_pending", cluster=AWAY)
    let(rig, 300.0)
    assert {job.cluster for job in rig.world.jobs.live()} == {AWAY}
    assert GroundTruth(rig.world, TWO).longest_wait("linux", rig.clock.now()) > 180.0


def test_replacement_of_a_hanging_listener_starts_jobs(tmp_path: Path) -> None:
    rig = SoakRig(tmp_path, seed=5, fleet=TWO)
    let(rig, 180.0)
    rig.world.faults.start("conflict_everywhere")
    let(rig, 30.0)
    rig.world.faults.start("listener_hang", **ALL_THE_SAME)
    rig.world.faults.clear("conflict_everywhere")
    let(rig, 300.0)
    assert any((one.started_at or 0.0) > rig.clock.now() - 60.0 for one in rig.world.jobs.all())
    assert GroundTruth(rig.world, TWO).serves("linux", HOME)


def let(rig: SoakRig, seconds: float) -> None:
    for _ in range(round(seconds / 5.0)):
        rig.clock.advance(5.0)


@pytest.mark.parametrize("fleet", FLEETS, ids=lambda one: one.name)
def test_only_open_members_get_jobs_in_every_fleet(fleet: Any, tmp_path: Path) -> None:
    rig = SoakRig(tmp_path, seed=5, fleet=fleet)
    truth = GroundTruth(rig.world, fleet)
    let(rig, 600.0)
    serving = fleet.clusters if fleet.serve_all else fleet.clusters[:1]
    for pool in fleet.pools:
        assert {one for one in fleet.clusters if truth.lets_in(pool, one)} == set(serving)
        assert all(truth.serves(pool, one) for one in fleet.clusters)
    used = {one.cluster for one in rig.world.jobs.all() if one.started_at}
    assert serving[0] in used <= set(serving) if fleet.biased else used == set(serving)
