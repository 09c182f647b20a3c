"""Share the machine between the workers of one test run: a test marked ``quiet`` has at most one other beside it.

A test of the timing of real processes is meaningless when other workers starve them of CPU.
"""

import fcntl
import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

FOLDER: Final = Path(tempfile.gettempdir()) / (
    f"arc-monitor-tests-{os.getuid()}-{os.environ.get('PYTEST_XDIST_TESTRUNUID', os.getpid())}"
)
"""Where the lock files of one run are."""


@contextmanager
def used(folder: Path = FOLDER, *, quiet: bool) -> Iterator[None]:
    """Use the machine until the end of the block, which begins when the tests that run now allow it.

    Args:
        folder: where the lock files are.
        quiet: wait until no other test runs, and then allow one at a time.
    """
    folder.mkdir(exist_ok=True)
    with (
        (folder / "entry").open("w") as entry,
        (folder / "room").open("w") as room,
        (folder / "seat").open("w") as seat,
    ):
        # A quiet test holds the entry lock while it waits, so that tests that start later can't starve it.
        fcntl.flock(entry, fcntl.LOCK_EX)
        if quiet:
            fcntl.flock(room, fcntl.LOCK_EX)
        else:
            try:
                fcntl.flock(room, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                fcntl.flock(seat, fcntl.LOCK_EX)
        fcntl.flock(entry, fcntl.LOCK_UN)
        yield
