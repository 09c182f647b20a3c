import fcntl
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from threading import Event, Thread

import pytest
from support.machine import used


def held(path: Path) -> bool:
    """Return whether the lock is held."""
    with path.open("w") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
        return False


def test_many_tests_share_the_machine_but_only_one_runs_next_to_a_quiet_test(tmp_path: Path) -> None:
    came: list[str] = []
    ends = {name: Event() for name in ("quiet", "beside it", "after that")}

    def use(name: str, *, quiet: bool = False) -> None:
        with used(tmp_path, quiet=quiet):
            came.append(name)
            ends[name].wait()

    def begin(name: str, *, quiet: bool = False) -> Thread:
        thread = Thread(target=use, args=(name,), kwargs={"quiet": quiet})
        thread.start()
        return thread

    with used(tmp_path, quiet=False), used(tmp_path, quiet=False):
        threads = [begin("quiet", quiet=True)]
        until(lambda: held(tmp_path / "entry"))
        assert came == []
    until(lambda: came == ["quiet"])
    threads.append(begin("beside it"))
    until(lambda: came == ["quiet", "beside it"])
    threads.append(begin("after that"))
    until(lambda: held(tmp_path / "entry"))
    assert came == ["quiet", "beside it"]
    ends["beside it"].set()
    until(lambda: came[2:] == ["after that"])
    for end in ends.values():
        end.set()
    for thread in threads:
        thread.join()


def until(condition: Callable[[], bool]) -> None:
    while not condition():
        time.sleep(0.001)


GROUPED = """
import os, pathlib, pytest

@pytest.mark.xdist_group("one")
@pytest.mark.parametrize("number", range(4))
def test_it(number):
    with (pathlib.Path(__file__).parent / "workers").open("a") as file:
        print(os.environ["PYTEST_XDIST_WORKER"], file=file)
"""


@pytest.mark.full
def test_tests_of_one_group_share_a_worker(tmp_path: Path) -> None:
    """A version mismatch of xdist and pytest may silently break grouping, and everything heavy then runs twice."""
    (tmp_path / "test_grouped.py").write_text(GROUPED, "utf-8")
    command = [sys.executable, "-m", "pytest", "-n", "2", "--dist", "loadgroup", "--rootdir", str(tmp_path)]
    subprocess.run([*command, str(tmp_path)], cwd=tmp_path, check=True, capture_output=True)
    workers = (tmp_path / "workers").read_text("utf-8").split()
    assert len(workers) == 4
    assert len(set(workers)) == 1
