"""Leader election by a lock file beside the store. Needs Unix, so commands that only read must not import it.

The kernel releases the lock when its holder ends in any way.
"""

import fcntl
import math
import os
from contextlib import suppress
from pathlib import Path

from monitor.model.errors import Transient
from monitor.model.signal import UnknownCause


class FileLease:
    """Leader election by ``flock`` on ``<store>.lock``; a ``Lease`` for processes on one machine.

    Unlike other leases, a lock does not expire, so ``remaining`` is infinite while it is held. It is lost if the lock
    file is deleted or replaced: another process could then lock the new file.

    Args:
        path: the store's file; the lock file is beside it.
    """

    def __init__(self, path: str) -> None:
        self.path = f"{path}.lock"
        self._file: int | None = None

    async def acquire(self) -> bool:
        """Lock the file, or check that we still hold the lock; return False if another process holds it.

        Raises:
            Transient: the lock file can't be opened or locked at all.
        """
        if self._holds():
            return True
        self._drop()
        try:
            return self._lock()
        except OSError as error:
            raise Transient(f"lock {self.path}: {error.strerror or error}", cause=UnknownCause.LOCAL) from error

    def remaining(self) -> float:
        """Return infinity while the lock is held, -1.0 otherwise."""
        return math.inf if self._holds() else -1.0

    def holder(self) -> int | None:
        """Return the process id that the current or last holder wrote; None if there is none."""
        try:
            written = Path(self.path).read_text(encoding="ascii").strip()
        except (OSError, UnicodeDecodeError):
            return None
        return int(written) if written.isdigit() else None

    async def release(self) -> None:
        """Release the lock if it is held."""
        if self._holds() and self._file is not None:
            os.ftruncate(self._file, 0)
        self._drop()

    def _lock(self) -> bool:
        Path(self.path).parent.mkdir(parents=True, exist_ok=True)
        file = os.open(self.path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
        if os.fstat(file).st_mode & 0o007:  # any user who may read a file may lock it
            with suppress(PermissionError):
                os.fchmod(file, 0o600)
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            os.close(file)
            return False
        except BaseException:
            os.close(file)
            raise
        self._file = file
        if not self._holds():
            self._drop()
            return False
        os.ftruncate(file, 0)
        os.pwrite(file, f"{os.getpid()}\n".encode(), 0)
        return True

    def _holds(self) -> bool:
        """Return whether the file we locked is still the one that other processes would lock."""
        if self._file is None:
            return False
        try:
            return os.path.samestat(os.fstat(self._file), Path(self.path).stat())
        except OSError:
            return False

    def _drop(self) -> None:
        if self._file is not None:
            os.close(self._file)
            self._file = None
