import asyncio
import fcntl
from collections.abc import Callable
from pathlib import Path

import pytest
from support.cli.site import CommandResult
from support.clock import FakeClock
from support.store.values import state

from monitor.cli.options import Exit
from monitor.store.sqlite import SqliteStore

Here = Callable[..., CommandResult]


@pytest.fixture
def old(tmp_path: Path) -> Path:
    path = tmp_path / "old.db"

    async def make() -> None:
        store = SqliteStore.open(str(path), FakeClock())
        await store.save_pool(state(epoch=1), expected_epoch=None)
        await store.close()

    asyncio.run(make())
    return path


def test_a_store_is_copied_once_and_never_written_over(here: Here, old: Path) -> None:
    new = str(old.with_name("new.db"))
    result = here("store", "copy", str(old), new)
    assert (result.code, result.err) == (Exit.OK, "")
    assert f"copied from {old} to {new}: 1 pool, 0 switches" in result.out
    assert "is not empty; nothing was copied" in here("store", "copy", str(old), new).line
    assert here("store", "copy", str(old), new, "--once").code == Exit.OK


def test_a_store_that_a_daemon_writes_is_not_copied(here: Here, old: Path) -> None:
    with Path(f"{old}.lock").open("w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        result = here("store", "copy", str(old), str(old.with_name("new.db")))
    assert result.code == Exit.REFUSED
    assert f"a running daemon is using {old}; stop it" in result.line
    assert not old.with_name("new.db").exists()


@pytest.mark.parametrize(
    ("target", "why"),
    [("kubernetes:arc-monitor", "expected kubernetes:NAMESPACE/NAME"), ("old.db", "are the same store")],
)
def test_invalid_store_location_is_rejected(here: Here, old: Path, target: str, why: str) -> None:
    result = here("store", "copy", str(old), str(old) if target == "old.db" else target)
    assert result.code == Exit.USAGE
    assert why in result.line
