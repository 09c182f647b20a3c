"""Read files that other processes change at run time: mounted Secrets that are renewed, and the kill switch.

While the kill switch's file exists, arc-monitor changes nothing. It needs neither GitHub, store nor clusters.
"""

import errno
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path
from typing import Any, Final, Generic, TypeVar

from monitor.model.errors import Unauthorised
from monitor.model.text import decoded

T = TypeVar("T")

MAX_BYTES = 4 * 1024 * 1024
"""Limit for a file with secrets or certificates; the authorities of a whole system take a quarter of a MiB."""


def read_text(path: str | Path) -> str:
    """Return a file's text in the encoding in which it was saved, with U+FFFD for undecodable bytes.

    Raises:
        OSError: it can't be read, or is longer than ``MAX_BYTES``.
    """
    return decoded(_read(path), "replace")


def read_certificates(path: str | Path) -> str | bytes:
    """Return a file's certificates in the form that ``ssl`` needs for ``cadata``: text for PEM, or bytes for DER.

    Raises:
        OSError: as ``read_text``.
    """
    content = _read(path)
    text = decoded(content, "ignore").encode("ascii", "ignore").decode()
    return "\n".join(map(str.strip, text.splitlines())) if "-----BEGIN" in text else content


def _read(path: str | Path) -> bytes:
    with Path(path).open("rb") as file:
        content = file.read(MAX_BYTES + 1)
    if len(content) > MAX_BYTES:
        raise OSError(errno.EFBIG, f"file is larger than {MAX_BYTES >> 20} MiB")
    return content


READ_TIMEOUT: Final = 1.0
"""Seconds that a disk may take for a small file; the event loop is blocked for this long, once per hanging file."""

_hanging: dict[str, Future[Any]] = {}
"""Reads that have not returned yet, by path."""


def read_promptly(read: Callable[[str], T], path: str) -> T:
    """Return ``read(path)``, which may never return on an unreachable network drive or a named pipe.

    While it hangs, every other read of the path fails at once.

    Raises:
        TimeoutError: not finished within ``READ_TIMEOUT``; it is an ``OSError`` like the errors of ``read``.
    """
    late = TimeoutError(errno.ETIMEDOUT, f"disk read timed out after {READ_TIMEOUT:g}s")
    if path in _hanging:
        if not _hanging[path].done():
            raise late
        del _hanging[path]
    answer: Future[T] = Future()

    def run() -> None:
        try:
            answer.set_result(read(path))
        except BaseException as error:  # noqa: BLE001 - raised where the result is awaited
            answer.set_exception(error)

    threading.Thread(target=run, name=f"read {path}", daemon=True).start()
    try:
        answer.exception(READ_TIMEOUT)
    except TimeoutError:
        _hanging[path] = answer
        raise late from None
    return answer.result()


Stamp = tuple[int, int, int] | None
"""A file's inode, size and modification time; None if the file does not exist."""


def stamp(path: str | Path) -> Stamp:
    """Return values that change whenever the file changes."""
    try:
        found = Path(path).stat()
    except OSError:
        return None
    return found.st_ino, found.st_size, found.st_mtime_ns


class RenewedFile(Generic[T]):
    """The parsed content of a file, read again after a change.

    Args:
        path: of the file.
        what: the file in one or two words, for error texts.
        read: parses the file's text, in which U+FFFD stands for undecodable bytes; raises ``Unauthorised`` for invalid
            text.
        every: seconds for which the cached value is used without checking the disk.
    """

    def __init__(self, path: str, what: str, read: Callable[[str], T], every: float = 0.0) -> None:
        self.path = Path(path)
        self._what = what
        self._read = read
        self._every = every
        self._stamp: Stamp = None
        self._held: T | None = None
        self._fresh_until = 0.0

    def __repr__(self) -> str:
        return f"RenewedFile({str(self.path)!r})"

    def forget(self) -> None:
        """Read the file again next time, even if it is unchanged."""
        self._stamp = None
        self._fresh_until = 0.0

    def value(self) -> T:
        """Return the current content; return the previous one while the disk does not respond.

        Raises:
            Unauthorised: it can't be read, or its content is invalid.
        """
        if self._held is not None and time.monotonic() < self._fresh_until:
            return self._held
        try:
            self._stamp, self._held = read_promptly(self._reload, str(self.path))
            self._fresh_until = time.monotonic() + self._every
        except OSError as error:
            if self._held is None or not isinstance(error, TimeoutError):
                raise Unauthorised(f"can't read {self._what} {self.path}: {error.strerror}") from None
        return self._held

    def _reload(self, path: str) -> tuple[Stamp, T]:
        now = stamp(path)
        if self._held is None or now is None or now != self._stamp:
            return now, self._read(read_text(path))
        return now, self._held


class KillSwitch:
    """A file that an operator can create by a shell, a ConfigMap or a Secret.

    Args:
        path: of the file; empty for no kill switch.
    """

    def __init__(self, path: str = "") -> None:
        self._path = path

    def __call__(self) -> str:
        """Return why changes are blocked: the file's first line, or its name; empty if they are allowed.

        If the file can't be read, changes are blocked too: the operator may also have revoked our permissions.
        """
        if not self._path:
            return ""
        try:
            text = read_promptly(_first_bytes, self._path).decode(errors="replace")
        except (FileNotFoundError, NotADirectoryError):
            return ""
        except OSError as error:
            return f"can't check whether {self._path} exists ({error.strerror})"
        line = "".join(one for one in text.partition("\n")[0] if one.isprintable()).strip()
        return line or f"{self._path} exists"


def _first_bytes(path: str) -> bytes:
    with Path(path).open("rb") as file:
        return file.read(200)
