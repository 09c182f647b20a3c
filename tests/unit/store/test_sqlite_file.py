"""A file that another process is still creating is never mistaken for another program's."""

import asyncio
import sqlite3
from collections.abc import Callable
from contextlib import closing, suppress
from pathlib import Path
from typing import Final

import pytest
from support.clock import FakeClock

from monitor.model.settings import RecordingSettings
from monitor.store import recording, sqlite_file
from monitor.store.lock import FileLease
from monitor.store.recording import Recorder
from monitor.store.sqlite import SqliteStore
from monitor.store.sqlite_file import header, use_wal

STORE: Final = (len(sqlite_file.MIGRATIONS), sqlite_file.APPLICATION_ID)
RECORDING: Final = (recording.SCHEMA, recording.APPLICATION_ID)


def make_store(path: Path) -> None:
    SqliteStore.open(str(path), FakeClock())


def make_recording(path: Path) -> None:
    Recorder.open(RecordingSettings(path=str(path)), threaded=False)


@pytest.mark.parametrize(("make", "made"), [(make_store, STORE), (make_recording, RECORDING)], ids=["store", "frames"])
@pytest.mark.parametrize("statement", [1, 2, 3, 4])
def test_file_header_is_read_atomically(
    tmp_path: Path, make: Callable[[Path], None], made: tuple[int, int], statement: int
) -> None:
    path, seen = tmp_path / "file.db", 0

    def meanwhile(_: str) -> None:
        nonlocal seen
        seen += 1
        if seen == statement:
            make(path)

    with closing(sqlite3.connect(path)) as looking:
        use_wal(looking)
        looking.set_trace_callback(meanwhile)
        version, owner, things = header(looking)
        assert (version, owner, bool(things)) in {(0, 0, False), (*made, True)}


def test_enabling_wal_waits_for_the_lock_holder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "file.db"
    with closing(sqlite3.connect(path, timeout=0)) as one, closing(sqlite3.connect(path, isolation_level=None)) as two:
        two.execute("BEGIN EXCLUSIVE")
        slept = []

        def sleep(seconds: float) -> None:
            slept.append(seconds)
            with suppress(sqlite3.OperationalError):
                two.execute("COMMIT")

        monkeypatch.setattr("time.sleep", sleep)
        use_wal(one)
        assert one.execute("PRAGMA journal_mode").fetchone() == ("wal",)
        assert len(slept) == 1


@pytest.mark.parametrize("make", [make_store, make_recording])
@pytest.mark.parametrize(("before", "after"), [(None, 0o600), (0o644, 0o640), (0o660, 0o660)])
def test_other_users_cannot_read_the_store(
    tmp_path: Path, make: Callable[[Path], None], before: int | None, after: int
) -> None:
    path = tmp_path / "file.db"
    if before is not None:
        path.touch()
        path.chmod(before)
    make(path)
    assert {file.stat().st_mode & 0o777 for file in tmp_path.iterdir()} == {after}


def test_other_users_cannot_hold_the_lock(tmp_path: Path) -> None:
    lease = FileLease(str(tmp_path / "state.db"))
    Path(lease.path).touch(mode=0o644)
    assert asyncio.run(lease.acquire())
    assert Path(lease.path).stat().st_mode & 0o777 == 0o600
    asyncio.run(lease.release())
