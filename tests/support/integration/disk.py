"""A disk that can be full, under a daemon in a process of its own."""

import errno
import os
import resource
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Protocol

ROOM: Final = 8 << 20
"""Bytes that the file system has."""

NOTHING: Final = 1
"""Bytes that a file of a process may have when the limit stands for a full disk: none can be written on."""


class Disk(Protocol):
    """Where the store lies.

    Attributes:
        folder: a folder on it.
    """

    folder: Path

    def fill(self, pid: int) -> None:
        """Leave not one byte; ``pid`` is the process that is to find none."""

    def free(self, pid: int) -> None:
        """Make room again."""


@dataclass
class FileSystem:
    """One of its own, filled by a file that takes all of its room: what happens to people."""

    folder: Path

    def fill(self, pid: int) -> None:
        del pid
        with (self.folder / "ballast").open("ab", buffering=0) as file:
            for size in (1 << 16, 1):
                try:
                    while True:
                        file.write(bytes(size))
                except OSError as error:
                    assert error.errno == errno.ENOSPC  # noqa: PT017 - the loop ends in no other way

    def free(self, pid: int) -> None:
        del pid
        (self.folder / "ballast").unlink()


@dataclass
class Limit:
    """Any folder, and a limit that the running process is given from outside: where nothing may be mounted."""

    folder: Path

    def fill(self, pid: int) -> None:
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (NOTHING, resource.RLIM_INFINITY))

    def free(self, pid: int) -> None:
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))


def mountable() -> bool:
    """Whether it is worth trying to mount a small file system: that needs root and mount(8)."""
    return os.geteuid() == 0 and shutil.which("mount") is not None


@contextmanager
def file_system(folder: Path) -> Iterator[FileSystem]:
    """A small file system of its own, mounted at a new folder for as long as the block lasts.

    Raises:
        subprocess.CalledProcessError: this machine lets nobody mount.
    """
    folder.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={ROOM}", "arc-monitor-test", folder], check=True,
                   capture_output=True)  # fmt: skip
    try:
        yield FileSystem(folder)
    finally:
        subprocess.run(["umount", "--lazy", folder], check=True, capture_output=True)
