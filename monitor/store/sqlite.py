"""Store in one SQLite file: no server, durable, and usable by the daemon and commands at the same time.

All calls run on one worker thread, so a slow disk delays the caller but not the event loop. Every write is a
transaction that is on disk when the call returns (WAL with ``synchronous=FULL``).
"""

import asyncio
import errno
import json
import os
import sqlite3
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Self, TypeVar

from monitor.model.errors import Conflict, Permanent
from monitor.model.ports import Clock
from monitor.model.request import Request
from monitor.model.status import Notice
from monitor.model.switch import HistoryEntry, Intent, LeftBehind, Pause, PoolState, Proposal, Routine
from monitor.store.codec import decode, encode
from monitor.store.contents import Contents, Filed
from monitor.store.invariants import (
    check_answer,
    check_begin,
    check_exists,
    check_finish,
    check_pool,
    check_progress,
    is_open,
)
from monitor.store.sqlite_archive import read_part, read_parts, write_part
from monitor.store.sqlite_file import (
    WAITS,
    check_present,
    explained,
    keep_copy,
    make_private,
    migrate,
    read_published,
    use_wal,
    version,
)

T = TypeVar("T")

_HISTORY_KEPT = 10_000
_INTENTS_KEPT = 1_000
_REQUEST_KEPT_SECONDS = 30 * 86400.0

_FORGET_INTENTS = """
    DELETE FROM intent WHERE NOT running AND id IN (
        SELECT id FROM intent WHERE (json_extract(body, '$.code') IN (SELECT value FROM json_each(?))) = ?
        ORDER BY created_at DESC, id DESC LIMIT -1 OFFSET ?
    )"""
"""Routine switches are counted separately, so that they never displace the failover that a failback needs."""


class SqliteStore:
    """A ``Store`` in one file; see that Protocol for the methods. Create it with ``open`` or ``in_memory``."""

    def __init__(
        self, path: str, clock: Clock, connection: sqlite3.Connection, worker: ThreadPoolExecutor | None
    ) -> None:
        self.path = path
        self._clock = clock
        self._connection = connection
        self._worker = worker
        self._closed = False
        self._pools: tuple[int, Mapping[str, PoolState]] | None = None

    @classmethod
    def open(cls, path: str, clock: Clock, *, must_exist: bool = False) -> Self:
        """Open the file at ``path``; file and folder are created unless ``must_exist``.

        Raises:
            Transient: it is locked, or the disk is full or faulty.
            Permanent: it does not exist (with ``must_exist``), its folder can't be created, it is not a database, or it
                belongs to another program or a newer version; with ``must_exist`` also to an older version, as only the
                daemon migrates files.
            PermissionError: this user may not read the file (with ``must_exist``).
        """
        file = Path(path)
        if must_exist and not file.exists():
            raise Permanent(f"no store found at {path}; has the daemon ever run with this configuration?")
        if must_exist and not os.access(path, os.R_OK):
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), path)
        try:
            file.parent.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise Permanent(
                f"store {path}: can't create its directory ({error.strerror}); check store.sqlite"
            ) from error
        worker = ThreadPoolExecutor(max_workers=1, thread_name_prefix="store")
        try:
            connection = worker.submit(_connect, path, bring_forward=not must_exist).result()
        except BaseException:
            worker.shutdown()
            raise
        return cls(path, clock, connection, worker)

    @classmethod
    def in_memory(cls, clock: Clock) -> Self:
        """Return a store in memory, without a file or thread, so that simulated time stays exact."""
        return cls(":memory:", clock, _connect(":memory:"), None)

    async def pools(self) -> Mapping[str, PoolState]:
        """Return the desired state of every pool that has one."""
        return await self._read(self._read_pools)

    def _read_pools(self, sql: sqlite3.Connection) -> Mapping[str, PoolState]:
        """Return the cached pools unless another process has written since; every cycle reads them several times.

        For 5,000 pools that saves 40 ms of CPU each time, and a second copy in memory.
        """
        # This number changes whenever another connection writes; our own writes clear the cache.
        (others,) = sql.execute("PRAGMA data_version").fetchone()
        if self._pools is None or self._pools[0] != others:
            states = _all(PoolState, sql.execute("SELECT body FROM pool ORDER BY name"))
            self._pools = others, {state.pool: state for state in states}
        return self._pools[1]

    def _put_pool(self, sql: sqlite3.Connection, state: PoolState) -> None:
        self._pools = None
        _put(sql, "REPLACE INTO pool (name, epoch, body) VALUES (?, ?, ?)", state.pool, state.epoch, encode(state))

    async def save_pool(self, state: PoolState, *, expected_epoch: int | None) -> None:
        """Write one pool's state if its stored epoch is ``expected_epoch`` (None: if it has none).

        The epoch stays or grows by one. While a switch runs on the pool, only that switch (``state.intent``) may write.
        """

        def write(sql: sqlite3.Connection) -> None:
            check_pool(state, _epoch(sql, state.pool), expected_epoch, _running(sql))
            self._put_pool(sql, state)

        await self._write(write)

    async def begin(self, intent: Intent, states: Sequence[PoolState]) -> None:
        """Write an intent and the new states of its pools in one transaction."""

        def write(sql: sqlite3.Connection) -> None:
            check_begin(intent, states, _epochs(sql), _running(sql), known=_intent(sql, intent.id) is not None)
            for state in states:
                self._put_pool(sql, state)
            sql.execute(
                "INSERT INTO intent (id, created_at, running, body) VALUES (?, ?, ?, ?)",
                (intent.id, intent.created_at, intent.running, encode(intent)),
            )
            sql.execute(_FORGET_INTENTS, (json.dumps(list(Routine)), intent.kind.routine, _INTENTS_KEPT))

        await self._write(write)

    async def save_intent(self, intent: Intent) -> None:
        """Write a running intent's progress; raise Conflict if it is unknown or has ended."""

        def write(sql: sqlite3.Connection) -> None:
            check_progress(intent, _intent(sql, intent.id))
            sql.execute("UPDATE intent SET body = ? WHERE id = ?", (encode(intent), intent.id))

        await self._write(write)

    async def finish(self, intent: Intent, states: Sequence[PoolState], entry: HistoryEntry) -> None:
        """Write an ended intent, its pools' states and its history entry in one transaction."""

        def write(sql: sqlite3.Connection) -> None:
            check_finish(intent, states, _epochs(sql), _intent(sql, intent.id))
            for state in states:
                self._put_pool(sql, state)
            sql.execute("UPDATE intent SET running = 0, body = ? WHERE id = ?", (encode(intent), intent.id))
            _append(sql, (entry,))

        await self._write(write)

    async def save_stranded(self, intent_id: str, left: LeftBehind) -> None:
        """Record an intent's stranded jobs; raise Conflict if it is unknown."""

        def write(sql: sqlite3.Connection) -> None:
            stored = check_exists(intent_id, _intent(sql, intent_id))
            sql.execute("UPDATE intent SET body = ? WHERE id = ?", (encode(replace(stored, stranded=left)), intent_id))

        await self._write(write)

    async def intent(self, intent_id: str) -> Intent | None:
        """Return one intent, running or ended; the newest 1,000 ended ones are kept, and as many routine ones."""
        return await self._read(lambda sql: _intent(sql, intent_id))

    async def running(self) -> tuple[Intent, ...]:
        """Return the running intents, oldest first."""
        return await self._read(_running)

    async def intents(self, *, since: float) -> tuple[Intent, ...]:
        """Return the intents created at or after ``since``, oldest first."""
        query = "SELECT body FROM intent WHERE created_at >= ? ORDER BY created_at, id"
        return await self._read(lambda sql: _all(Intent, sql.execute(query, (since,))))

    async def record(self, *entries: HistoryEntry) -> None:
        """Append entries to history in one transaction; the newest 10,000 are kept."""
        if entries:
            await self._write(lambda sql: _append(sql, entries))

    async def history(self, *, pool: str = "", limit: int = 100) -> tuple[HistoryEntry, ...]:
        """Return the newest entries, newest first; only those of ``pool`` if it is given."""
        of_pool = "SELECT body FROM entry_pool JOIN entry USING (seq) WHERE pool = :pool ORDER BY seq DESC LIMIT :limit"
        query = of_pool if pool else "SELECT body FROM entry ORDER BY seq DESC LIMIT :limit"
        return await self._read(
            lambda sql: _all(HistoryEntry, sql.execute(query, {"pool": pool, "limit": max(0, limit)}))
        )

    async def submit(self, request: Request) -> None:
        """Store an operator's request; raise Conflict if its id exists."""

        def write(sql: sqlite3.Connection) -> None:
            if _request(sql, request.id):
                raise Conflict(f"request {request.id} already exists")
            sql.execute("INSERT INTO request (id, open, body) VALUES (?, 1, ?)", (request.id, encode(request)))
            sql.execute(
                "DELETE FROM request WHERE NOT open AND answered_at < ?", (self._clock.now() - _REQUEST_KEPT_SECONDS,)
            )

        await self._write(write)

    async def request(self, request_id: str) -> Request | None:
        """Return one request; answered ones are kept for 30 days."""
        return await self._read(lambda sql: _request(sql, request_id))

    async def open_requests(self) -> tuple[Request, ...]:
        """Return the NEW and RUNNING requests in the order of submission."""
        return await self._read(
            lambda sql: _all(Request, sql.execute("SELECT body FROM request WHERE open ORDER BY seq"))
        )

    async def answer(self, request: Request) -> None:
        """Store a request's new state and answer; raise Conflict if it is unknown or has a final answer."""

        def write(sql: sqlite3.Connection) -> None:
            check_answer(request, _request(sql, request.id))
            sql.execute(
                "UPDATE request SET open = ?, answered_at = ?, body = ? WHERE id = ?",
                (is_open(request), self._clock.now(), encode(request), request.id),
            )

        await self._write(write)

    async def pauses(self) -> tuple[Pause, ...]:
        """Return all pauses, including expired ones."""
        return await self._read(lambda sql: _all(Pause, sql.execute("SELECT body FROM pause ORDER BY pool")))

    async def save_pause(self, pause: Pause) -> None:
        """Store a pause; it replaces an existing one of the same pool."""
        await self._write(
            lambda sql: _put(sql, "REPLACE INTO pause (pool, body) VALUES (?, ?)", pause.pool, encode(pause))
        )

    async def remove_pause(self, pool: str) -> None:
        """Remove a pause if it exists."""
        await self._write(lambda sql: _put(sql, "DELETE FROM pause WHERE pool = ?", pool))

    async def proposals(self) -> tuple[Proposal, ...]:
        """Return all proposals by id, including expired and denied ones."""
        return await self._read(lambda sql: _all(Proposal, sql.execute("SELECT body FROM proposal ORDER BY id")))

    async def save_proposal(self, proposal: Proposal) -> None:
        """Store a proposal; it replaces an existing one with the same id."""
        await self._write(
            lambda sql: _put(sql, "REPLACE INTO proposal (id, body) VALUES (?, ?)", proposal.id, encode(proposal))
        )

    async def remove_proposal(self, proposal_id: str) -> None:
        """Remove a proposal if it exists."""
        await self._write(lambda sql: _put(sql, "DELETE FROM proposal WHERE id = ?", proposal_id))

    async def notices(self) -> tuple[Notice, ...]:
        """Return the alerts that were sent and not resolved yet."""
        return await self._read(lambda sql: _all(Notice, sql.execute("SELECT body FROM notice ORDER BY seq")))

    async def save_notices(self, notices: Sequence[Notice]) -> None:
        """Replace the stored alerts."""

        def write(sql: sqlite3.Connection) -> None:
            _put(sql, "DELETE FROM notice")
            sql.executemany("INSERT INTO notice (body) VALUES (?)", [(encode(notice),) for notice in notices])

        await self._write(write)

    async def publish(self, document: bytes, at: float) -> None:
        """Replace the status document."""
        query = "REPLACE INTO published (one, at, document) VALUES (1, ?, ?)"
        await self._write(lambda sql: _put(sql, query, at, document))

    async def published(self) -> tuple[float, bytes] | None:
        """Return the newest status document and when it was written."""
        return await self._read(read_published)

    async def archived(self, key: str) -> bytes | None:
        """Return one part of the long-term history; None if there is none."""
        return await self._read(lambda sql: read_part(sql, key))

    async def archive(self, key: str, data: bytes) -> None:
        """Replace one part of the long-term history."""
        await self._write(lambda sql: write_part(sql, key, data))

    async def contents(self) -> Contents:
        """Return the whole content of the file, consistent at one moment."""

        def read(sql: sqlite3.Connection) -> Contents:
            with _transaction(sql):
                filed = sql.execute("SELECT body, answered_at FROM request ORDER BY seq")
                published = sql.execute("SELECT at, document FROM published").fetchone()
                return Contents(
                    pools=_all(PoolState, sql.execute("SELECT body FROM pool ORDER BY name")),
                    intents=_all(Intent, sql.execute("SELECT body FROM intent ORDER BY created_at, id")),
                    history=_all(HistoryEntry, sql.execute("SELECT body FROM entry ORDER BY seq")),
                    requests=tuple(Filed(decode(Request, body), answered_at) for body, answered_at in filed),
                    pauses=_all(Pause, sql.execute("SELECT body FROM pause ORDER BY pool")),
                    proposals=_all(Proposal, sql.execute("SELECT body FROM proposal ORDER BY id")),
                    notices=_all(Notice, sql.execute("SELECT body FROM notice ORDER BY seq")),
                    published=None if published is None else (float(published[0]), bytes(published[1])),
                    archive=read_parts(sql),
                )

        return await self._read(read)

    async def fill(self, contents: Contents) -> None:
        """Write everything in one transaction; raise Conflict if the file is not empty."""
        if await self.contents() != Contents():
            raise Conflict(f"store {self.path} is not empty; nothing was copied")

        def write(sql: sqlite3.Connection) -> None:
            for state in contents.pools:
                self._put_pool(sql, state)
            sql.executemany(
                "INSERT INTO intent (id, created_at, running, body) VALUES (?, ?, ?, ?)",
                [(one.id, one.created_at, one.running, encode(one)) for one in contents.intents],
            )
            _append(sql, contents.history)
            sql.executemany(
                "INSERT INTO request (id, open, answered_at, body) VALUES (?, ?, ?, ?)",
                [
                    (one.request.id, is_open(one.request), one.answered_at, encode(one.request))
                    for one in contents.requests
                ],
            )
            sql.executemany("INSERT INTO pause VALUES (?, ?)", [(one.pool, encode(one)) for one in contents.pauses])
            sql.executemany("INSERT INTO proposal VALUES (?, ?)", [(one.id, encode(one)) for one in contents.proposals])
            sql.executemany("INSERT INTO notice (body) VALUES (?)", [(encode(one),) for one in contents.notices])
            if contents.published is not None:
                _put(sql, "INSERT INTO published (one, at, document) VALUES (1, ?, ?)", *contents.published)
            for key, data in contents.archive.items():
                write_part(sql, key, data)

        await self._write(write)

    async def close(self) -> None:
        """Close the file and end the thread; may be called twice."""
        if self._closed:
            return
        await self._run(self._connection.close)
        self._closed = True
        if self._worker:
            self._worker.shutdown()

    async def _read(self, query: Callable[[sqlite3.Connection], T]) -> T:
        return await self._run(lambda: query(self._connection))

    async def _write(self, change: Callable[[sqlite3.Connection], None]) -> None:
        def work() -> None:
            with _transaction(self._connection):
                change(self._connection)

        await self._run(work)

    async def _run(self, work: Callable[[], T]) -> T:
        def explain() -> T:
            with explained(self.path):
                return work()

        if self._closed:
            raise Permanent(f"store {self.path} is closed")
        if self._worker is None:
            return explain()
        return await asyncio.get_running_loop().run_in_executor(self._worker, explain)


def _connect(path: str, *, bring_forward: bool = True) -> sqlite3.Connection:
    if bring_forward and path != ":memory:":
        make_private(path)
    with explained(path):
        connection = sqlite3.connect(path, timeout=WAITS, isolation_level=None)
        try:
            version(connection, path)  # before any change, as the file may belong to another program
            if not bring_forward:
                check_present(connection, path)
            use_wal(connection)
            connection.execute("PRAGMA synchronous = FULL")
            if bring_forward:
                keep_copy(connection, path)
                migrate(connection, path)
        except BaseException:
            connection.close()
            raise
        return connection


@contextmanager
def _transaction(sql: sqlite3.Connection) -> Iterator[None]:
    """Run a block in one transaction. IMMEDIATE, so that values can't change between check and write."""
    sql.execute("BEGIN IMMEDIATE")
    try:
        yield
        sql.execute("COMMIT")
    except BaseException:
        if sql.in_transaction:  # SQLite rolls back by itself if the disk is full
            sql.execute("ROLLBACK")
        raise


def _all(kind: type[T], rows: sqlite3.Cursor) -> tuple[T, ...]:
    return tuple(decode(kind, body) for (body,) in rows)


def _put(sql: sqlite3.Connection, statement: str, *values: object) -> None:
    sql.execute(statement, values)


def _epoch(sql: sqlite3.Connection, pool: str) -> int | None:
    row = sql.execute("SELECT epoch FROM pool WHERE name = ?", (pool,)).fetchone()
    return None if row is None else int(row[0])


def _epochs(sql: sqlite3.Connection) -> dict[str, int]:
    return dict(sql.execute("SELECT name, epoch FROM pool"))


def _intent(sql: sqlite3.Connection, intent_id: str) -> Intent | None:
    row = sql.execute("SELECT body FROM intent WHERE id = ?", (intent_id,)).fetchone()
    return None if row is None else decode(Intent, row[0])


def _running(sql: sqlite3.Connection) -> tuple[Intent, ...]:
    return _all(Intent, sql.execute("SELECT body FROM intent WHERE running ORDER BY created_at, id"))


def _append(sql: sqlite3.Connection, entries: Sequence[HistoryEntry]) -> None:
    for entry in entries:
        seq = sql.execute("INSERT INTO entry (body) VALUES (?)", (encode(entry),)).lastrowid
        named = [(pool, seq) for pool in set(entry.pools)]
        sql.executemany("INSERT INTO entry_pool (pool, seq) VALUES (?, ?)", named)
    for table in ("entry", "entry_pool"):
        sql.execute(
            f"DELETE FROM {table} WHERE seq <= (SELECT max(seq) FROM entry) - ?",  # noqa: S608 - the name is ours
            (_HISTORY_KEPT,),
        )


def _request(sql: sqlite3.Connection, request_id: str) -> Request | None:
    row = sql.execute("SELECT body FROM request WHERE id = ?", (request_id,)).fetchone()
    return None if row is None else decode(Request, row[0])
