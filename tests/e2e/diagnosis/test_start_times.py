"""The daemon learns start times: a fast fleet fails over sooner, and a slow one not for being slow."""

import hashlib
from dataclasses import replace
from pathlib import Path

import pytest
from support.e2e.parts import teach_start_times
from support.e2e.replicas import Replicas
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.model.errors import Transient
from monitor.model.flow import StartTimes
from monitor.model.service import Service
from monitor.model.verdict import BlockCode, DecisionKind, Health
from monitor.records.learned import LEARNED
from monitor.status.build import packed

pytestmark = pytest.mark.anyio


async def experienced(rig: Rig, *slowest: int) -> None:
    """Store these start times for the active member, as an earlier daemon would."""
    status = await rig.run(SETTLED)
    starts = {f"linux@{HOME}": StartTimes(1, slowest)}
    await teach_start_times(rig.store, status.at, starts)
    rig.daemon = rig.start()
    await rig.run(SETTLED)


@pytest.mark.full
@pytest.mark.parametrize(
    ("fault", "more", "within"),
    [("region_dark", {}, 100.0), ("runners_pending", {}, 100.0), ("listener_node_lost", {"scale_set": "linux"}, 130.0)],
)
async def test_region_with_fast_runners_fails_over_quickly(
    fault: str, more: dict[str, str], within: float, tmp_path: Path
) -> None:
    rig = Rig(tmp_path)
    await experienced(rig, *(30,) * 12)
    rig.world.faults.start(fault, cluster=HOME, **more)
    broken = rig.clock.now()
    await rig.run(600.0, lambda _: rig.serving() == {AWAY})
    assert rig.clock.now() - broken <= within


@pytest.mark.full
@pytest.mark.parametrize("fault", ["region_dark", "runners_pending", "controller_down"])
async def test_outage_of_45_seconds_does_not_trigger_failover(fault: str, tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    await experienced(rig, *(30,) * 12)
    rig.world.faults.start(fault, cluster=HOME)
    await rig.run(45.0)
    rig.world.faults.clear(fault, cluster=HOME)
    await rig.run(300.0)
    assert not rig.switches(), rig.describe()


@pytest.mark.sweep
@pytest.mark.full
@pytest.mark.parametrize("known", [True, False])
async def test_learned_slow_nodes_do_not_trigger_failover(tmp_path: Path, *, known: bool) -> None:
    rig = Rig(tmp_path)
    await experienced(rig, *(480,) * (3 if known else 0))
    rig.world.faults.start("runners_slow", cluster=HOME, seconds=480.0, count=10_000)
    status = await rig.run(1500.0)
    assert bool(rig.switches()) is not known, rig.describe()
    # A start that counted as an outage is not learned as normal.
    assert (480 <= status.assessment.starts[f"linux@{HOME}"].slowest[-1] <= 500) is known


@pytest.mark.full
async def test_new_pool_with_a_slow_first_node_needs_approval_to_fail_over(tmp_path: Path) -> None:
    rig = Rig(tmp_path, interval=600.0)
    for cluster in (HOME, AWAY):
        rig.world.faults.start("runners_slow", cluster=cluster, seconds=420.0, count=10)
    status = await rig.run(1200.0, lambda status: status.decisions["linux"].kind is DecisionKind.PROPOSE)
    assert [block.code for block in status.decisions["linux"].blocks] == [BlockCode.ASK_FIRST]
    await rig.run(300.0)
    assert not rig.switches(), rig.describe()


@pytest.mark.full
@pytest.mark.parametrize("node", [False, True])
async def test_node_scale_up_delays_failover(tmp_path: Path, *, node: bool) -> None:
    rig = Rig(tmp_path, interval=60.0)
    await rig.run(SETTLED)
    rig.world.faults.start("runners_slow", cluster=HOME, seconds=420.0, count=100, node=node)
    status = await rig.run(200.0)
    assert (status.assessment.flows[f"linux@{HOME}"].service is Service.SLOW) is node
    await rig.run(300.0)
    assert bool(rig.switches()) is not node, rig.describe()


@pytest.mark.full
@pytest.mark.parametrize("both", [True, False])
async def test_pending_runners_are_confirmed_once_github_agrees(tmp_path: Path, *, both: bool) -> None:
    rig = Rig(tmp_path, changes={"defaults": {"mode": "observe"}})
    await experienced(rig, *(30,) * 12)
    if not both:
        rig.world.faults.start("github_unauthorised")
    rig.world.faults.start("runners_pending", cluster=HOME)
    status = await rig.run(115.0)
    blocks = {block.code for block in status.decisions["linux"].blocks}
    assert status.assessment.member(f"linux@{HOME}").health is Health.FAILED, rig.describe()
    assert (blocks == {BlockCode.MODE_OBSERVE}) is both, rig.describe()


async def test_learned_start_times_survive_a_failed_read_of_the_store(tmp_path: Path, monkeypatch) -> None:
    rig = Rig(tmp_path)
    await experienced(rig, *(480,) * 20)

    async def fail_once(_key):
        monkeypatch.undo()
        raise Transient("the API server answered 503")

    monkeypatch.setattr(rig.store, "archived", fail_once)
    rig.crash()
    status = await rig.run(60.0)
    assert status.assessment.starts[f"linux@{HOME}"].usual == 480


async def test_start_times_survive_a_restart_without_the_status_document(tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    await experienced(rig, *(480,) * 20)
    await rig.store.publish(b"", rig.clock.now())
    rig.crash()
    assert (await rig.run(10.0)).assessment.starts[f"linux@{HOME}"].usual == 480


async def test_start_times_of_an_older_version_are_taken_from_its_status_document(tmp_path: Path) -> None:
    (tmp_path / "old").mkdir()
    status = await Rig(tmp_path / "old").run(10.0)
    known = replace(status.assessment, starts={f"linux@{HOME}": StartTimes(1, (480,) * 20)})
    rig = Rig(tmp_path)
    await rig.store.publish(packed(replace(status, assessment=known)), status.at)
    await rig.run(10.0)
    rig.crash()
    assert (await rig.run(10.0)).assessment.starts[f"linux@{HOME}"].usual == 480


async def test_damaged_start_times_are_learned_again(tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    await rig.store.archive(LEARNED, b"damaged")
    assert (await rig.run(1.0)).snapshot.observer.store_writable


@pytest.mark.full
async def test_status_document_that_was_too_large_does_not_delay_a_switch(tmp_path: Path) -> None:
    fleet = Replicas(tmp_path, names="a")
    await fleet.all[0].store.publish(hashlib.shake_128(b"noise").digest(1_100_000), fleet.clock.now())
    await fleet.run(120.0)
    fleet.rig.world.faults.start("region_dark", cluster=HOME)
    await fleet.run(180.0, until=lambda: fleet.writes)
    assert fleet.writes
