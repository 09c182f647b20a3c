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
"""The file size limit in bytes that simulates a full disk: no file can grow."""


class Disk(Protocol):
    """The disk that holds the store.

    Attributes:
        folder: a folder on it.
    """

    folder: Path

    def fill(self, pid: int) -> None:
        """Use up all free space for the process ``pid``."""

    def free(self, pid: int) -> None:
        """Make room again."""


@dataclass
class FileSystem:
    """A separate file system, filled by one large file, as happens in production."""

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
    """Any folder, with a file size limit set on the running process. For machines that don't allow mounting."""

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
        subprocess.CalledProcessError: this machine does not allow mounting.
    """
    folder.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={ROOM}", "arc-monitor-test", folder], check=True,
                   capture_output=True)  # fmt: skip
    try:
        yield FileSystem(folder)
    finally:
        subprocess.run(["umount", "--lazy", folder], check=True, capture_output=True)
