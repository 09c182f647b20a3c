"""Flight recorder: one SQLite file of frames, limited by age and size, that never delays the daemon.

A frame that would have to wait is skipped (the next one contains its changes), and a disk error stops the recording,
not the daemon.
"""

import asyncio
import sqlite3
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from dataclasses import replace
from pathlib import Path
from typing import Self

import structlog

from monitor.model.board import Frame
from monitor.model.errors import Permanent
from monitor.model.settings import RecordingSettings
from monitor.model.status import Recorded, Status
from monitor.store.codec import FrameReader, FrameWriter
from monitor.store.sqlite_file import WAITS, header, is_damaged, make_private, use_wal

log = structlog.get_logger(__name__)

APPLICATION_ID = 0x41524652  # "ARFR"
SCHEMA = 1
SEGMENT_SECONDS = 600.0
"""Seconds between two key frames. Old frames are deleted by whole segments, and reading starts at a key frame."""

_DAMAGED = ".damaged"
_AT_ONCE = 3
"""Segments that may have frames after those of a newer segment."""

_TABLES = (
    """
    CREATE TABLE frame (
        seq INTEGER PRIMARY KEY AUTOINCREMENT, at REAL NOT NULL, segment INTEGER NOT NULL, body BLOB NOT NULL
    )
    """,
    "CREATE INDEX frame_at ON frame (at)",
    "CREATE INDEX frame_segment ON frame (segment)",
)


class Recorder:
    """Writes frames. ``record`` never raises and never waits for the disk.

    Args:
        settings: the file and its limits.
        connection: to the file; None opens it at the next frame.
        worker: the writing thread; None writes synchronously, for simulated time.
    """

    def __init__(
        self, settings: RecordingSettings, connection: sqlite3.Connection | None, worker: ThreadPoolExecutor | None
    ) -> None:
        self._settings = settings
        self._connection = connection
        self._worker = worker
        self._writer = FrameWriter()
        self._segment = 0
        self._segment_began: float | None = None
        self._writing: asyncio.Future[None] | None = None
        self._failing = ""
        self.recorded = Recorded()
        """Results of writing; replaced as a whole by the writing thread."""

    @classmethod
    def open(cls, settings: RecordingSettings, *, threaded: bool = True) -> Self:
        """Open the file, and create it if necessary.

        Raises:
            Permanent: it can't be opened, belongs to another program, or comes from a newer version.
        """
        worker = ThreadPoolExecutor(max_workers=1, thread_name_prefix="recorder") if threaded else None
        try:
            Path(settings.path).parent.mkdir(parents=True, exist_ok=True)
            connection = _open_or_replace(settings.path)
        except (OSError, sqlite3.Error) as error:
            raise Permanent(f"can't open recording {settings.path} ({error}); check recording.path") from error
        return cls(settings, connection, worker)

    def record(self, status: Status) -> None:
        """Write one frame, unless the previous one is still being written."""
        if self._worker is None:
            self._write(status)
        elif self._writing is None or self._writing.done():
            self._writing = asyncio.get_running_loop().run_in_executor(self._worker, self._write, status)

    async def close(self) -> None:
        """Finish the current write, and close the file."""
        if self._writing is not None:
            await self._writing
        if self._worker is not None:
            self._worker.shutdown()
        if self._connection is not None:
            self._connection.close()

    def _write(self, status: Status) -> None:
        try:
            if self._connection is None:
                self._connection = _opened(self._settings.path)
            with self._connection as sql:
                fresh = self._segment_began is None or status.at - self._segment_began >= SEGMENT_SECONDS
                if fresh:
                    self._begin_segment(sql, status.at)
                body = self._writer.key_frame(status) if fresh else self._writer.frame(status)
                sql.execute("INSERT INTO frame (at, segment, body) VALUES (?, ?, ?)", (status.at, self._segment, body))
        except (sqlite3.Error, OSError, Permanent, TypeError, ValueError, OverflowError) as error:
            # The writer assumes that its last frame was written; it was not, so the next one must be a key frame.
            self._segment_began = None
            self.recorded = replace(self.recorded, failures=self.recorded.failures + 1)
            full = isinstance(error, sqlite3.Error) and error.sqlite_errorcode == sqlite3.SQLITE_FULL
            recovery = (
                "; deleting it and starting over" if full else "; starting a new file" if is_damaged(error) else ""
            )
            self._log_state(f"{error}{recovery}")
            if recovery:
                self._start_over(keep=not full)
        else:
            self.recorded = replace(self.recorded, last_success_at=status.at)
            self._log_state("")

    def _start_over(self, *, keep: bool) -> None:
        """Move a damaged recording aside, or delete it if the disk is full.

        On a full disk, SQLite can't even delete the oldest frames. The store may be on the same disk, and without its
        writes there is no switch.
        """
        if self._connection is not None:
            self._connection.close()
            self._connection = None
        with suppress(OSError):  # the next frame will report the problem
            _move_aside(self._settings.path)
            if not keep:
                Path(f"{self._settings.path}{_DAMAGED}").unlink()

    def _begin_segment(self, sql: sqlite3.Connection, at: float) -> None:
        self._forget(sql, at)
        (newest,) = sql.execute("SELECT coalesce(max(segment), 0) FROM frame").fetchone()
        self._segment, self._segment_began = newest + 1, at

    def _forget(self, sql: sqlite3.Connection, now: float) -> None:
        """Delete segments that are too old, and the oldest ones while the file is too large."""
        sql.execute(
            "DELETE FROM frame WHERE segment IN (SELECT segment FROM frame GROUP BY segment HAVING max(at) < ?)",
            (now - self._settings.max_age,),
        )
        while _size(sql) > self._settings.max_size:
            oldest = sql.execute("SELECT min(segment) FROM frame").fetchone()[0]
            if oldest is None:
                break
            sql.execute("DELETE FROM frame WHERE segment = ?", (oldest,))

    def _log_state(self, reason: str) -> None:
        if reason and not self._failing:
            log.warning("recording failed", path=self._settings.path, reason=reason)
        elif self._failing and not reason:
            log.info("recording resumed", path=self._settings.path)
        self._failing = reason


def frames(path: str, *, since: float = 0.0, until: float = float("inf")) -> Iterator[Frame]:
    """Yield the recorded frames from ``since`` to ``until``, oldest first.

    An unreadable frame ends its segment; reading continues with the next segment.

    Raises:
        Permanent: there is no recording at ``path``, or it can't be read.
    """
    if not Path(path).is_file():
        raise Permanent(f"no recording found at {path}; has the daemon ever run with this configuration?")
    try:
        with closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as connection:
            _known(connection, path)
            begin = connection.execute(
                "SELECT coalesce(max(segment), 0) FROM frame WHERE at <= ? AND seq IN"
                " (SELECT min(seq) FROM frame GROUP BY segment)",
                (since,),
            ).fetchone()[0]
            rows = connection.execute(
                "SELECT segment, at, body FROM frame WHERE segment >= ? AND at <= ? ORDER BY seq", (begin, until)
            )
            yield from _read(rows, since)
    except sqlite3.Error as error:
        raise Permanent(f"can't read recording {path}: {error}") from error


def _read(rows: Iterator[tuple[int, float, bytes]], since: float) -> Iterator[Frame]:
    """Read each segment separately, as frames of two processes may alternate in the file."""
    readers: dict[int, FrameReader | None] = {}
    for segment, at, body in rows:
        if segment not in readers:
            readers = {**dict(list(readers.items())[-_AT_ONCE:]), segment: FrameReader()}
        reader = readers[segment]
        if reader is None:
            continue
        try:
            frame = reader.read(body)
        except Permanent as error:
            readers[segment] = None
            log.warning("skipped unreadable part of the recording", at=at, reason=str(error))
            continue
        if at >= since:
            yield frame


def _size(sql: sqlite3.Connection) -> int:
    """Return the size of the frames in bytes, without free pages, which are reused before the file grows."""
    (pages,) = sql.execute("PRAGMA page_count").fetchone()
    (free,) = sql.execute("PRAGMA freelist_count").fetchone()
    (size,) = sql.execute("PRAGMA page_size").fetchone()
    return int((pages - free) * size)


def _move_aside(path: str) -> None:
    """Rename the file to ``PATH.damaged``, and delete its log, which SQLite would apply to the next file."""
    Path(path).replace(f"{path}{_DAMAGED}")
    for suffix in ("-wal", "-shm"):
        Path(f"{path}{suffix}").unlink(missing_ok=True)


def _open_or_replace(path: str) -> sqlite3.Connection:
    """Return a connection to the recording; a damaged file is moved aside first."""
    try:
        return _opened(path)
    except sqlite3.DatabaseError as error:
        if not is_damaged(error):
            raise
        log.warning("recording is corrupt; started a new one", path=path, kept=f"{path}{_DAMAGED}", reason=str(error))
    _move_aside(path)
    return _opened(path)


def _opened(path: str) -> sqlite3.Connection:
    """Return a connection to the recording; the file is created if necessary."""
    make_private(path)
    connection = sqlite3.connect(path, check_same_thread=False, timeout=WAITS)
    use_wal(connection)
    # A power cut may cost the last moments of a recording, but recording must not cost a disk sync per cycle.
    connection.execute("PRAGMA synchronous = NORMAL")
    _prepare(connection, path)
    return connection


def _prepare(connection: sqlite3.Connection, path: str) -> None:
    """Create missing tables in one transaction; another process may be doing the same."""
    if _known(connection, path):
        return
    connection.execute("BEGIN IMMEDIATE")
    with connection:
        if not _known(connection, path):
            for statement in (*_TABLES, f"PRAGMA application_id = {APPLICATION_ID}", f"PRAGMA user_version = {SCHEMA}"):
                connection.execute(statement)


def _known(connection: sqlite3.Connection, path: str) -> bool:
    """Return whether the file has our tables; raise Permanent if it belongs to another program."""
    version, owner, tables = header(connection)
    if not tables and not owner:
        return False
    if owner != APPLICATION_ID:
        raise Permanent(f"{path} is another program's database; set recording.path to a different file")
    if version > SCHEMA:
        raise Permanent(f"recording {path} was written by a newer version; upgrade arc-monitor to read it")
    return True
