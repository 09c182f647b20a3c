"""Disk errors, locks and crashes leave either the old or the new state, and give a one-line error."""

import shutil
import sqlite3
import subprocess
import sys
from collections.abc import AsyncIterator, Callable
from pathlib import Path

import pytest
from support.clock import FakeClock
from support.paths import ROOT
from support.store.crash import MOVED, MOVING
from support.store.values import ended, entry, intent, request, state

from monitor.model.errors import MonitorError, Permanent, Transient
from monitor.model.signal import UnknownCause
from monitor.model.switch import HistoryEntry
from monitor.store import sqlite_file
from monitor.store.sqlite import SqliteStore
from monitor.store.sqlite_file import error_of

CRASH = ROOT / "tests/support/store/crash.py"
FIRST_SCHEMA = Path(__file__).with_name("first_schema.sql")
OPEN_AT_ONCE = """
import sys
from monitor.store.sqlite import SqliteStore
sys.stdin.readline()
SqliteStore.open(sys.argv[1], None)
"""
SMALL_DISK = """
import asyncio, resource, signal, sys
from monitor.model.errors import Transient
from monitor.store.sqlite import SqliteStore

async def main(path):
    store = SqliteStore.open(path, None)
    await store.publish(b"small", 1.0)
    resource.setrlimit(resource.RLIMIT_FSIZE, (200_000, resource.RLIM_INFINITY))
    try:
        await store.publish(b"x" * 400_000, 2.0)
    except Transient as error:
        print(error)
    print(await store.published())
    resource.setrlimit(resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
    await store.publish(b"again", 3.0)
    await store.close()

asyncio.run(main(sys.argv[1]))
"""


@pytest.fixture
async def store(tmp_path: Path) -> AsyncIterator[SqliteStore]:
    opened = SqliteStore.open(str(tmp_path / "state.db"), FakeClock())
    yield opened
    await opened.close()


async def _execute(store: SqliteStore, statement: str) -> None:
    await store._read(lambda sql: sql.execute(statement).fetchall())


def _killed_at_every_point(folder: Path, what: str) -> list[str]:
    subprocess.run([sys.executable, CRASH, folder, what], check=True)
    return [str(folder / f"{point}.db") for point in range(len(list(folder.glob("*.db"))))]


@pytest.mark.full
@pytest.mark.anyio
async def test_beginning_a_switch_is_atomic_despite_a_crash(tmp_path: Path) -> None:
    began = []
    for path in _killed_at_every_point(tmp_path, "begin"):
        left = SqliteStore.open(path, FakeClock())
        running, pools = await left.running(), await left.pools()
        await left.close()
        assert (running, pools) in [((), {}), ((intent(),), {"linux": MOVING})]
        began.append(bool(running))
    assert len(began) > 5
    assert began == sorted(began)
    assert began[0] is False
    assert began[-1] is True


@pytest.mark.full
@pytest.mark.anyio
async def test_ending_a_switch_is_atomic_despite_a_crash(tmp_path: Path) -> None:
    over = []
    for path in _killed_at_every_point(tmp_path, "finish"):
        left = SqliteStore.open(path, FakeClock())
        seen = await left.intent("i1"), await left.pools(), await left.history()
        before = intent(), {"linux": MOVING}, ()
        after = ended(intent()), {"linux": MOVED}, (entry(),)
        assert seen in [before, after]
        over.append(seen == after)
        if seen == before:
            await left.finish(ended(intent()), [MOVED], entry())
            assert await left.history() == (entry(),)
        await left.close()
    assert len(over) > 5
    assert over == sorted(over)
    assert over[0] is False
    assert over[-1] is True


@pytest.mark.anyio
async def test_torn_write_is_discarded(tmp_path: Path, store: SqliteStore) -> None:
    await store.save_pool(state(epoch=0), expected_epoch=None)
    await _execute(store, "PRAGMA wal_checkpoint(TRUNCATE)")
    await store.begin(intent(), [MOVING])
    log = (tmp_path / "state.db-wal").read_bytes()
    assert log
    seen = []
    for length in (*range(0, len(log), 1024), len(log)):
        copy = tmp_path / f"{length}.db"
        shutil.copy(tmp_path / "state.db", copy)
        copy.with_name(f"{length}.db-wal").write_bytes(log[:length])
        left = SqliteStore.open(str(copy), FakeClock())
        found = await left.running(), await left.pools()
        await left.close()
        assert found in [((), {"linux": state(epoch=0)}), ((intent(),), {"linux": MOVING})]
        seen.append(bool(found[0]))
    assert seen == sorted(seen)
    assert seen[0] is False
    assert seen[-1] is True


@pytest.mark.anyio
async def test_full_database_is_reported_and_nothing_is_half_written(store: SqliteStore) -> None:
    running = intent()
    await store.begin(running, [state()])
    pages = await store._read(lambda sql: sql.execute("PRAGMA page_count").fetchone()[0])
    await _execute(store, f"PRAGMA max_page_count = {pages}")
    big = intent("i2", ("mac", "windows"), reason="x" * 50_000)
    with pytest.raises(Transient, match=r"state\.db: the disk is full \(SQLITE_FULL\)") as caught:
        await store.begin(big, [state("mac"), state("windows")])
    assert caught.value.cause is UnknownCause.LOCAL
    assert "\n" not in str(caught.value)
    assert await store.pools() == {"linux": state()}
    assert await store.running() == (running,)
    await _execute(store, "PRAGMA max_page_count = 1000000")
    await store.begin(big, [state("mac"), state("windows")])
    assert await store.running() == (running, big)


def test_full_disk_is_reported_and_earlier_writes_are_kept(tmp_path: Path) -> None:
    command = [sys.executable, "-c", SMALL_DISK, str(tmp_path / "state.db")]
    ran = subprocess.run(command, check=True, capture_output=True, text=True)
    message, kept = ran.stdout.splitlines()
    assert "state.db: the disk is full" in message or "state.db: disk I/O error" in message
    assert kept == "(1.0, b'small')"


@pytest.mark.anyio
async def test_locked_store_is_reported(tmp_path: Path, store: SqliteStore) -> None:
    await _execute(store, "PRAGMA busy_timeout = 0")
    other = sqlite3.connect(tmp_path / "state.db", isolation_level=None)
    other.execute("BEGIN IMMEDIATE")
    with pytest.raises(Transient, match="locked by another process"):
        await store.submit(request())
    assert await store.open_requests() == ()
    other.execute("ROLLBACK")
    other.close()
    await store.submit(request())
    assert await store.open_requests() == (request(),)


@pytest.mark.anyio
async def test_a_store_that_may_not_be_written_can_still_be_read(store: SqliteStore) -> None:
    await store.submit(request())
    await _execute(store, "PRAGMA query_only = 1")
    with pytest.raises(Transient, match="the file is read-only"):
        await store.record(entry())
    assert await store.open_requests() == (request(),)


@pytest.mark.parametrize(
    ("code", "kind", "words"),
    [
        (sqlite3.SQLITE_IOERR_FSYNC, Transient, "disk I/O error"),
        (sqlite3.SQLITE_CANTOPEN, Transient, "can't open the file"),
        (sqlite3.SQLITE_CORRUPT, Permanent, "the database is corrupt"),
        (sqlite3.SQLITE_NOTADB, Permanent, "not a SQLite database"),
        (None, Permanent, "unexpected words"),
    ],
)
def test_sqlite_error_maps_to_transient_or_permanent(code: int | None, kind: type[MonitorError], words: str) -> None:
    error = sqlite3.OperationalError("unexpected words")
    if code is not None:
        error.sqlite_errorcode = code
        error.sqlite_errorname = "SQLITE_NAME"
    converted = error_of(error, "state.db")
    assert type(converted) is kind
    assert str(converted).startswith(f"store state.db: {words}")


def test_store_that_must_exist_is_not_created(tmp_path: Path) -> None:
    with pytest.raises(Permanent, match=r"no store found at .*has the daemon ever run"):
        SqliteStore.open(str(tmp_path / "state.db"), FakeClock(), must_exist=True)
    assert not list(tmp_path.iterdir())


def test_folder_that_cannot_be_created_is_reported(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    with pytest.raises(Permanent, match=r"can't create its directory .*check store\.sqlite"):
        SqliteStore.open(str(tmp_path / "file" / "state.db"), FakeClock())


def _garbage(path: Path) -> None:
    path.write_bytes(b"not a database at all, but long enough to be looked at\n" * 100)


def _of_another_program(path: Path) -> None:
    with sqlite3.connect(path) as connection:
        connection.execute("CREATE TABLE theirs (a)")
    connection.close()


def _of_a_newer_version(path: Path) -> None:
    with sqlite3.connect(path) as connection:
        connection.execute(f"PRAGMA application_id = {sqlite_file.APPLICATION_ID}")
        connection.execute(f"PRAGMA user_version = {len(sqlite_file.MIGRATIONS) + 1}")
    connection.close()


@pytest.mark.parametrize(
    ("make", "words"),
    [
        (_garbage, "not a SQLite database"),
        (_of_another_program, "is another program's database"),
        (_of_a_newer_version, "was written by a newer version"),
    ],
)
def test_a_file_that_is_not_ours_is_refused_and_left_alone(
    make: Callable[[Path], None], words: str, tmp_path: Path
) -> None:
    path = tmp_path / "state.db"
    make(path)
    with pytest.raises(Permanent, match=words):
        SqliteStore.open(str(path), FakeClock())


@pytest.mark.anyio
async def test_file_of_the_first_schema_is_read_completely(tmp_path: Path) -> None:
    path = tmp_path / "state.db"
    with sqlite3.connect(path) as connection:
        connection.executescript(FIRST_SCHEMA.read_text("utf-8"))
    connection.close()
    store = SqliteStore.open(str(path), FakeClock())
    both = entry(20.0, "linux, mac")
    adopted = HistoryEntry(6.0, "linux", "adopted", "open in eu-west when first seen")
    paused = HistoryEntry(5.0, "", "paused", "every pool is paused", by="ann")
    assert await store.history() == (both, adopted, paused)
    assert await store.history(pool="linux") == (both, adopted)
    assert await store.history(pool="mac") == (both,)
    assert await store.running() == (intent("i2", ("linux",), 2),)
    assert await store.pools() == {
        "linux": state("linux", 2, intent="i2"),
        "mac": state("mac", 1, open=("us-east",)),
    }
    assert await store.open_requests() == (request(),)
    later = entry(30.0, "mac")
    await store.record(later)
    assert await store.history(pool="mac") == (later, both)
    await store.close()


def names(folder: Path) -> set[str]:
    return {file.name for file in folder.iterdir()}


@pytest.mark.anyio
async def test_file_of_the_first_schema_is_copied_first_and_the_copy_is_complete(tmp_path: Path) -> None:
    path, copy = tmp_path / "state.db", tmp_path / "state.db.schema-1"
    with sqlite3.connect(path) as connection:
        connection.executescript(FIRST_SCHEMA.read_text("utf-8"))
    before = list(connection.iterdump())
    connection.close()
    await SqliteStore.open(str(path), FakeClock()).close()
    kept = sqlite3.connect(copy)
    assert list(kept.iterdump()) == before
    assert kept.execute("PRAGMA user_version").fetchone() == (1,)
    kept.close()
    assert names(tmp_path) == {"state.db", "state.db.schema-1"}
    copy.replace(path)
    await SqliteStore.open(str(path), FakeClock()).close()


def test_command_does_not_migrate_an_older_file(tmp_path: Path) -> None:
    path = tmp_path / "state.db"
    with sqlite3.connect(path) as connection:
        connection.executescript(FIRST_SCHEMA.read_text("utf-8"))
    connection.close()
    before = path.read_bytes()
    with pytest.raises(Permanent, match=r"an older version \(schema 1, current: 3\); start this version's daemon"):
        SqliteStore.open(str(path), FakeClock(), must_exist=True)
    assert path.read_bytes() == before
    assert list(tmp_path.iterdir()) == [path]


@pytest.mark.anyio
async def test_a_new_file_needs_no_copy(tmp_path: Path) -> None:
    for _ in range(2):
        await SqliteStore.open(str(tmp_path / "state.db"), FakeClock()).close()
    assert names(tmp_path) == {"state.db"}


@pytest.mark.anyio
async def test_older_file_is_migrated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = str(tmp_path / "state.db")
    older = SqliteStore.open(path, FakeClock())
    await older.submit(request())
    await older.close()
    monkeypatch.setattr(
        sqlite_file, "MIGRATIONS", (*sqlite_file.MIGRATIONS, "CREATE TABLE more (a); INSERT INTO more VALUES (7);")
    )
    newer = SqliteStore.open(path, FakeClock())
    assert await newer._read(lambda sql: sql.execute("SELECT a FROM more").fetchall()) == [(7,)]
    assert await newer.open_requests() == (request(),)
    await newer.close()


@pytest.mark.anyio
async def test_failed_migration_changes_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = str(tmp_path / "state.db")
    await SqliteStore.open(path, FakeClock()).close()
    with monkeypatch.context() as patch:
        patch.setattr(
            sqlite_file, "MIGRATIONS", (*sqlite_file.MIGRATIONS, "CREATE TABLE more (a); SELECT * FROM nowhere;")
        )
        with pytest.raises(Permanent, match="no such table: nowhere"):
            SqliteStore.open(path, FakeClock())
    store = SqliteStore.open(path, FakeClock())
    assert (
        await store._read(lambda sql: sql.execute("SELECT name FROM sqlite_master WHERE name = 'more'").fetchall())
        == []
    )
    await store.close()


@pytest.mark.full
def test_several_processes_may_be_the_first_to_open(tmp_path: Path) -> None:
    command = [sys.executable, "-c", OPEN_AT_ONCE, str(tmp_path / "state.db")]
    processes = [subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) for _ in range(4)]
    for process in processes:
        assert process.stdin is not None
        process.stdin.write("go\n")
        process.stdin.flush()
    for process in processes:
        _, errors = process.communicate()
        assert process.returncode == 0, errors


@pytest.mark.anyio
async def test_unchanged_pools_are_the_same_values_as_in_the_last_read(tmp_path: Path, store: SqliteStore) -> None:
    await store.save_pool(state(epoch=0), expected_epoch=None)
    first = await store.pools()
    await store.publish(b"{}", 0.0)
    assert await store.pools() is first

    await store.save_pool(state(epoch=1), expected_epoch=0)
    assert (await store.pools())["linux"].epoch == 1

    other = SqliteStore.open(str(tmp_path / "state.db"), FakeClock())
    await other.save_pool(state(epoch=2), expected_epoch=1)
    await other.close()
    assert (await store.pools())["linux"].epoch == 2
