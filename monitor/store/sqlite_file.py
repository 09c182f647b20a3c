"""The SQLite file: open it, create and migrate its tables, explain its errors, and read the newest status.

``PRAGMA user_version`` is the schema version; ``PRAGMA application_id`` marks the file as ours. Each row has columns
for queries, and the whole value as JSON in ``body``.

Separate from ``sqlite`` to keep the start of ``status`` fast.
"""

import os
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from monitor.model.errors import MonitorError, Permanent, Transient
from monitor.model.signal import UnknownCause

WAITS = 5.0
"""Seconds to wait for another process that has locked the file."""


def make_private(path: str | Path) -> None:
    """Create a file that only its owner can read; for an existing file, remove the permissions of other users.

    Errors are ignored here, as SQLite reports them when it opens the file.
    """
    file = Path(path)
    with suppress(OSError):
        if not file.exists():
            file.touch(mode=0o600)
        mode = file.stat().st_mode
        if mode & 0o007:
            file.chmod(mode & 0o770)


def header(connection: sqlite3.Connection) -> tuple[int, int, int]:
    """Return ``user_version``, ``application_id`` and the number of tables and indexes, all from one moment.

    One statement reads them: with several, a file that another process is creating could look like a foreign one.
    """
    version, owner, things = connection.execute(
        "SELECT user_version, application_id, things FROM"
        " (SELECT count(*) AS things FROM sqlite_master), pragma_user_version, pragma_application_id"
    ).fetchone()
    return version, owner, things


def _held(error: Exception) -> bool:
    return isinstance(error, sqlite3.Error) and error.sqlite_errorcode & 0xFF == sqlite3.SQLITE_BUSY


def use_wal(connection: sqlite3.Connection) -> None:
    """Turn on the write-ahead log. SQLite's own timeout does not cover this step."""
    import stamina  # noqa: PLC0415 - it loads asyncio, which commands that only read the file do without

    tries = stamina.retry_context(
        on=_held, attempts=None, timeout=WAITS, wait_initial=0.01, wait_max=0.1, wait_jitter=0.05
    )
    for one in tries:
        with one:
            connection.execute("PRAGMA journal_mode = WAL")


def is_damaged(error: Exception) -> bool:
    """Return whether the file is not a database or has unreadable pages."""
    code = getattr(error, "sqlite_errorcode", None)
    return code is not None and code & 0xFF in _PERMANENT


_ACCESS_HINT = "run as the file's owner, or set store.sqlite to a writable path"
_TRANSIENT = {
    sqlite3.SQLITE_FULL: "the disk is full",
    sqlite3.SQLITE_IOERR: "disk I/O error",
    sqlite3.SQLITE_BUSY: "locked by another process",
    sqlite3.SQLITE_LOCKED: "locked by another process",
    sqlite3.SQLITE_PROTOCOL: "locked by another process",
    sqlite3.SQLITE_READONLY: f"the file is read-only; {_ACCESS_HINT}",
    sqlite3.SQLITE_PERM: f"permission denied; {_ACCESS_HINT}",
    sqlite3.SQLITE_CANTOPEN: f"can't open the file; {_ACCESS_HINT}",
    sqlite3.SQLITE_NOMEM: "out of memory",
}
_PERMANENT = {
    sqlite3.SQLITE_NOTADB: "not a SQLite database; set store.sqlite to a different file",
    sqlite3.SQLITE_CORRUPT: "the database is corrupt; restore a backup or move the file aside",
}


def error_of(error: sqlite3.Error, path: str) -> MonitorError:
    """Return the project's error for an SQLite error, in one line that names the file and the reason."""
    extended: int | None = getattr(error, "sqlite_errorcode", None)
    name: str = getattr(error, "sqlite_errorname", type(error).__name__)
    code = None if extended is None else extended & 0xFF
    if code in _TRANSIENT:
        return Transient(f"store {path}: {_TRANSIENT[code]} ({name})", cause=UnknownCause.LOCAL)
    if code in _PERMANENT:
        return Permanent(f"store {path}: {_PERMANENT[code]} ({name})")
    return Permanent(f"store {path}: {error} ({name})")


@contextmanager
def explained(path: str) -> Iterator[None]:
    """Convert SQLite errors into the project's."""
    try:
        yield
    except sqlite3.Error as error:
        raise error_of(error, path) from error


APPLICATION_ID = 0x41524D4E  # "ARMN"

MIGRATIONS: tuple[str, ...] = (
    """
    CREATE TABLE pool (name TEXT PRIMARY KEY, epoch INTEGER NOT NULL, body TEXT NOT NULL) WITHOUT ROWID;
    CREATE TABLE intent (
        id TEXT PRIMARY KEY, created_at REAL NOT NULL, running INTEGER NOT NULL, body TEXT NOT NULL
    ) WITHOUT ROWID;
    CREATE INDEX intent_running ON intent (created_at) WHERE running;
    CREATE INDEX intent_created ON intent (created_at);
    CREATE TABLE history (
        seq INTEGER PRIMARY KEY AUTOINCREMENT, pool TEXT NOT NULL, body TEXT NOT NULL
    );
    CREATE INDEX history_pool ON history (pool, seq);
    CREATE TABLE request (
        seq INTEGER PRIMARY KEY AUTOINCREMENT, id TEXT NOT NULL UNIQUE, open INTEGER NOT NULL,
        answered_at REAL, body TEXT NOT NULL
    );
    CREATE INDEX request_open ON request (seq) WHERE open;
    CREATE TABLE pause (pool TEXT PRIMARY KEY, body TEXT NOT NULL) WITHOUT ROWID;
    CREATE TABLE proposal (id TEXT PRIMARY KEY, body TEXT NOT NULL) WITHOUT ROWID;
    CREATE TABLE published (
        one INTEGER PRIMARY KEY CHECK (one = 1), at REAL NOT NULL, document BLOB NOT NULL
    );
    """,
    # An entry about several pools is found under each of them; the names, joined before, move to a table of their own.
    """
    CREATE TABLE entry_pool (pool TEXT NOT NULL, seq INTEGER NOT NULL, PRIMARY KEY (pool, seq)) WITHOUT ROWID;
    CREATE INDEX entry_pool_seq ON entry_pool (seq);
    INSERT OR IGNORE INTO entry_pool (pool, seq)
        WITH RECURSIVE part (seq, name, rest) AS (
            SELECT seq, '', pool || ', ' FROM history WHERE pool <> ''
            UNION ALL
            SELECT seq, substr(rest, 1, instr(rest, ', ') - 1), substr(rest, instr(rest, ', ') + 2)
            FROM part WHERE rest <> ''
        )
        SELECT name, seq FROM part WHERE name <> '';
    CREATE TABLE entry (seq INTEGER PRIMARY KEY AUTOINCREMENT, body TEXT NOT NULL);
    INSERT INTO entry (seq, body) SELECT seq, body FROM history ORDER BY seq;
    DROP TABLE history;
    """,
    "CREATE TABLE notice (seq INTEGER PRIMARY KEY, body TEXT NOT NULL);",
)
"""One script per version; their number is the current version. A released script is never changed."""


def keep_copy(connection: sqlite3.Connection, path: str) -> None:
    """Copy an older file to ``PATH.schema-N`` before its migration, N being its version."""
    found = version(connection, path)
    if not 0 < found < len(MIGRATIONS):
        return
    # Several processes may open the file at once: each makes its own copy, and a copy of a migrated file is deleted.
    copying = Path(f"{path}.schema-{found}.{os.getpid()}")
    copying.unlink(missing_ok=True)
    make_private(copying)  # SQLite treats an empty file like a missing one
    connection.execute("VACUUM INTO ?", (str(copying),))
    copy = sqlite3.connect(copying)
    (copied,) = copy.execute("PRAGMA user_version").fetchone()
    copy.close()
    if copied == found:
        copying.replace(f"{path}.schema-{found}")
    else:
        copying.unlink()


def check_present(connection: sqlite3.Connection, path: str) -> None:
    """Raise ``Permanent`` if the file has an older version: a daemon of that version may be running."""
    found = version(connection, path)
    if found < len(MIGRATIONS):
        raise Permanent(
            f"{path} was written by an older version (schema {found}, current: {len(MIGRATIONS)}); start this"
            " version's daemon to migrate it, or use the older CLI"
        )


def migrate(connection: sqlite3.Connection, path: str) -> None:
    """Migrate the file to the current version in one transaction.

    Raises:
        Permanent: the file belongs to another program or to a newer version.
    """
    if version(connection, path) == len(MIGRATIONS):
        return
    connection.execute("BEGIN IMMEDIATE")
    try:
        for number in range(version(connection, path), len(MIGRATIONS)):
            for statement in MIGRATIONS[number].split(";"):
                connection.execute(statement)
            connection.execute(f"PRAGMA user_version = {number + 1}")
        connection.execute(f"PRAGMA application_id = {APPLICATION_ID}")
        connection.execute("COMMIT")
    except BaseException:
        if connection.in_transaction:
            connection.execute("ROLLBACK")
        raise


def version(connection: sqlite3.Connection, path: str) -> int:
    """Return the file's version; 0 for a new one. Nothing is changed.

    Raises:
        Permanent: the file belongs to another program or to a newer version.
    """
    found, owner, tables = header(connection)
    if owner != APPLICATION_ID and (found or owner or tables):
        raise Permanent(f"{path} is another program's database; set store.sqlite to a different file")
    if found > len(MIGRATIONS):
        raise Permanent(
            f"{path} was written by a newer version (schema {found}, supported: {len(MIGRATIONS)}); upgrade arc-monitor"
        )
    return found


def published(path: str) -> tuple[float, bytes] | None:
    """Return the status document in the file at ``path`` and when it was written; None if there is none.

    Raises:
        Transient: the file is locked, or the disk is faulty.
        Permanent: it is not a store, or has another version.
    """
    with explained(path), closing(sqlite3.connect(path, timeout=WAITS, isolation_level=None)) as connection:
        version(connection, path)
        check_present(connection, path)
        return read_published(connection)


def read_published(connection: sqlite3.Connection) -> tuple[float, bytes] | None:
    """Return the status document and when it was written; None if there is none."""
    row = connection.execute("SELECT at, document FROM published").fetchone()
    return None if row is None else (float(row[0]), bytes(row[1]))
