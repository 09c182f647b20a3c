"""When the daemon's process exits and when it restarts."""

import asyncio
import gc
import os
import subprocess
import sys

import pytest

from monitor.cli import run
from monitor.daemon import process


@pytest.mark.parametrize("anew", [False, True])
def test_command_executes_itself_to_restart(monkeypatch: pytest.MonkeyPatch, *, anew: bool) -> None:
    runs = list[tuple[str, list[str]]]()

    async def serve(_: object) -> bool:
        return anew

    monkeypatch.setattr(process, "serve", serve)
    monkeypatch.setattr(run, "find_config", lambda _: None)
    monkeypatch.setattr(run, "load_settings", lambda _: None)
    monkeypatch.setattr(sys, "orig_argv", ["python3", "-m", "monitor", "run"])
    monkeypatch.setattr(os, "execv", lambda program, words: runs.append((program, words)))
    run.run()
    assert runs == ([(sys.executable, ["python3", "-m", "monitor", "run"])] if anew else [])


@pytest.mark.anyio
@pytest.mark.parametrize(("set_back", "anew"), [(600.0, False), (86400.0, True)])
async def test_daemon_restarts_when_the_clock_is_set_far_back(monkeypatch, set_back, anew) -> None:
    """The daemon's clock would have to wait for days to catch up; it does wait out a smaller step."""
    stop, offsets = asyncio.Event(), iter([0.0, 0.0, -set_back])

    def offset() -> float:
        found = next(offsets, None)
        if found is None:
            stop.set()
        return -set_back if found is None else found

    monkeypatch.setattr(process, "CONFIG_CHECK_EVERY", 0.0)
    monkeypatch.setattr(process, "wall_offset", offset)
    assert await process._wait_for_stop(stop) is anew


@pytest.mark.full
def test_hanging_thread_does_not_block_process_exit() -> None:
    """Such as one that reads a file on a dead network drive."""
    program = """
import asyncio, threading
from monitor.daemon import process

process.EXIT_WITHIN = 0.0

async def main():
    hangs = asyncio.get_running_loop().run_in_executor(None, threading.Event().wait)
    process.exit_soon(0)
    del hangs

asyncio.run(main())
"""
    assert subprocess.run([sys.executable, "-c", program], timeout=60, check=False).returncode == 0


@pytest.mark.anyio
async def test_garbage_collector_pauses_during_a_cycle_and_resumes_after_an_error():
    async def cycle():
        raise RuntimeError(f"enabled: {gc.isenabled()}")

    with pytest.raises(RuntimeError, match="enabled: False"):
        await process.without_collection(cycle)
    assert gc.isenabled()


@pytest.mark.anyio
async def test_garbage_collector_resumes_while_a_cycle_hangs(monkeypatch):
    monkeypatch.setattr(process, "_LONGEST_PAUSE", 0.0)
    enabled = []

    async def cycle():
        for _ in range(3):
            await asyncio.sleep(0)
        enabled.append(gc.isenabled())

    await process.without_collection(cycle)
    assert enabled == [True]
