"""While the store fails, no switch starts, monitoring continues, and nothing is lost."""

import gzip
import re
import sqlite3
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

import pytest
from support.e2e.full_store import FullDisk
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.model.errors import Transient
from monitor.model.switch import Intent, PoolState
from monitor.model.verdict import BlockCode
from monitor.store.sqlite import SqliteStore

pytestmark = [pytest.mark.anyio, pytest.mark.full]


async def test_full_disk_blocks_a_switch_until_there_is_room(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    disk = FullDisk(monkeypatch)
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    disk.full = True
    rig.world.faults.start("runners_pending", cluster=HOME)
    status = await rig.run(900)
    assert rig.serving() == {HOME}
    assert BlockCode.STORE_UNWRITABLE in {block.code for block in status.decisions["linux"].blocks}, rig.describe()
    assert "StoreUnwritable" in rig.codes()
    disk.full = False
    await rig.run(900, lambda _: rig.serving() == {AWAY})


async def test_switch_waits_while_the_disk_is_full_and_then_resumes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    disk = FullDisk(monkeypatch)
    begin = SqliteStore.begin

    async def last_write(self: SqliteStore, intent: Intent, states: Sequence[PoolState]) -> None:
        await begin(self, intent, states)
        disk.full = True

    monkeypatch.setattr(SqliteStore, "begin", last_write)
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(900)
    assert HOME in rig.serving() or AWAY in rig.serving()
    disk.full = False
    monkeypatch.setattr(SqliteStore, "begin", begin)
    await rig.run(900, lambda _: rig.serving() == {AWAY} and not rig.status.running)  # type: ignore[union-attr]
    assert len(rig.switches()) == 1


async def test_store_with_room_only_for_small_writes_blocks_a_switch(tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    assert isinstance(rig.store, SqliteStore)
    rig.store._connection.execute("VACUUM")
    (pages,) = rig.store._connection.execute("PRAGMA page_count").fetchone()
    rig.store._connection.execute(f"PRAGMA max_page_count = {pages}")
    rig.world.faults.start("runners_pending", cluster=HOME)
    status = await rig.run(900)
    assert rig.serving() == {HOME}
    assert BlockCode.STORE_UNWRITABLE in {block.code for block in status.decisions["linux"].blocks}, rig.describe()
    rig.store._connection.execute(f"PRAGMA max_page_count = {pages + 1000}")
    await rig.run(900, lambda _: rig.serving() == {AWAY})


async def test_pool_that_cannot_be_stored_is_not_adopted_and_is_retried_each_cycle(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    rig, tried = Rig(tmp_path, pools=("linux", "gpu")), list[str]()

    async def full(_: SqliteStore, state: PoolState, **__: object) -> None:
        tried.append(state.pool)
        raise Transient("the disk under the store is full")

    async def adopted() -> set[str]:
        return {entry.pool for entry in await rig.store.history() if entry.what == "adopted"}

    monkeypatch.setattr(SqliteStore, "save_pool", full)
    await rig.run(60)
    assert set(tried) == {"linux"}
    assert await adopted() == set()
    monkeypatch.undo()
    await rig.run(60)
    assert await adopted() == {"linux", "gpu"}


async def test_kill_switch_is_reported_while_the_store_is_unreadable(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    rig = Rig(tmp_path, changes={"automation": {"kill_switch_file": "STOP"}}, whole=True)
    await rig.run(60)

    async def broken(*_: object, **__: object) -> None:
        raise Transient("the disk under the store is gone")

    monkeypatch.setattr(SqliteStore, "pools", broken)
    (tmp_path / "STOP").write_text("ann: work on the racks")
    assert (await rig.daemon.cycle()).stopped == "ann: work on the racks"


async def test_a_stopped_recording_shows_in_its_metrics(tmp_path: Path) -> None:
    rig = Rig(tmp_path, recorded=True, whole=True)
    await rig.run(30)
    assert _recording(rig)["failures_total"] == 0.0
    with closing(sqlite3.connect(rig.settings.recording.path)) as recording:
        recording.execute("CREATE TRIGGER full BEFORE INSERT ON frame BEGIN SELECT RAISE(ABORT, 'disk is full'); END")
    full_at = rig.clock.now()
    await rig.run(60)
    metrics = _recording(rig)
    assert metrics["failures_total"] > 0.0
    assert metrics["last_success_timestamp_seconds"] <= full_at


def _recording(rig: Rig) -> dict[str, float]:
    """What is exported of the recording."""
    newest = rig.daemon.publisher.newest
    assert newest is not None
    found = re.findall(
        r"^arc_monitor_recording_(\w+) (\S+)$", gzip.decompress(newest.metrics.text_gzip).decode(), re.MULTILINE
    )
    return {name: float(value) for name, value in found}
