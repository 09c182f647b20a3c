"""Keep the jobs of finished runs on the user's machine, so that a second report continues where the first stopped.

Only the user can read the file. It has repositories, times, labels and runners, but no token and no names of jobs.
A run is only looked up after GitHub has listed it as unchanged, so the cache shows nothing that the token can't read.
"""

import os
import sqlite3
import zlib
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, Final, NamedTuple

import msgspec

from monitor.model.text import DAY
from monitor.observe.github.api.runs_api import RunEntry
from monitor.observe.github.api.schemas import WorkflowJobShape

MOST_BYTES: Final = 64 << 20
KEPT_FOR: Final = 35 * DAY

_PAGE_BYTES = 4096
_SCHEMA = f"""
PRAGMA page_size = {_PAGE_BYTES};
PRAGMA synchronous = OFF;
PRAGMA secure_delete = ON;
CREATE TABLE IF NOT EXISTS runs (repository, id, version, created_at, read_at, jobs, PRIMARY KEY (repository, id));
CREATE TABLE IF NOT EXISTS searches (repository PRIMARY KEY, read_at, since, runs);
"""


class Search(NamedTuple):
    """When a repository was last searched for the runs after ``since``, and how many it had."""

    at: float = 0.0
    since: float = 0.0
    runs: int = 0


class RunCache:
    """The cached runs of one GitHub server. No method raises: after an error it is empty and ``problem`` says why."""

    def __init__(self, server: str, now: float) -> None:
        self.problem = ""
        self._server, self._now = server, now
        self._db: sqlite3.Connection | None = None
        try:
            self._path = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "arc-monitor" / "runs.db"
            self._path.parent.mkdir(0o700, parents=True, exist_ok=True)
            self._path.touch(0o600)
            self._path.chmod(0o600)
            self._db = sqlite3.connect(self._path, isolation_level=None)
            self._db.executescript(f"{_SCHEMA} PRAGMA max_page_count = {MOST_BYTES // _PAGE_BYTES};")
        except (OSError, RuntimeError, sqlite3.Error) as error:  # RuntimeError: there is no home folder
            self._give_up(error)
        self._query("DELETE FROM runs WHERE read_at < ?", now - KEPT_FOR)
        self._query("DELETE FROM searches WHERE read_at < ?", now - KEPT_FOR)

    def jobs(self, repository: str, run: RunEntry) -> list[WorkflowJobShape] | None:
        """Return the jobs of a run; None if it was not read, or has changed since."""
        query = "SELECT jobs FROM runs WHERE repository = ? AND id = ? AND version = ?"
        found = self._query(query, self._key(repository), run.id, _version(run))
        try:
            return msgspec.json.decode(zlib.decompress(found[0][0]), type=list[WorkflowJobShape]) if found else None
        except (zlib.error, ValueError, TypeError):
            return None

    def keep(self, repository: str, run: RunEntry, jobs: Sequence[WorkflowJobShape]) -> None:
        """Store the jobs of a run, if it has ended with all of them."""
        if run.status == "completed" and all(job.status == "completed" for job in jobs):
            unnamed = [msgspec.structs.replace(job, name=None, html_url=None) for job in jobs]
            values = run.id, _version(run), run.created_at.timestamp(), self._now
            data = zlib.compress(msgspec.json.encode(unnamed))
            self._query("REPLACE INTO runs VALUES (?, ?, ?, ?, ?, ?)", self._key(repository), *values, data)

    def count(self, repository: str, since: float) -> int:
        """Return how many of a repository's cached runs were created since this time."""
        query = "SELECT count(*) FROM runs WHERE repository = ? AND created_at >= ?"
        return sum(runs for (runs,) in self._query(query, self._key(repository), since))

    def last_search(self, repository: str) -> Search:
        """Return a repository's newest search; one at time 0 if there was none."""
        found = self._query("SELECT read_at, since, runs FROM searches WHERE repository = ?", self._key(repository))
        return Search(*found[0]) if found else Search()

    def note_search(self, repository: str, since: float, runs: int) -> None:
        """Store the result of a search."""
        self._query("REPLACE INTO searches VALUES (?, ?, ?, ?)", self._key(repository), self._now, since, runs)

    def close(self) -> None:
        """Close the file."""
        if self._db is not None:
            self._db.close()
        self._db = None

    def _key(self, repository: str) -> str:
        return f"{self._server}/{repository}"

    def _query(self, statement: str, *values: object) -> list[Any]:
        try:
            return [] if self._db is None else _with_room(self._db, statement, values)
        except sqlite3.Error as error:
            self._give_up(error)
            return []

    def _give_up(self, error: Exception) -> None:
        self.problem = str(error)
        self.close()
        if getattr(error, "sqlite_errorname", "").startswith(("SQLITE_CORRUPT", "SQLITE_NOTADB")):
            with suppress(OSError):
                self._path.unlink()  # the next report begins a new one


def _with_room(db: sqlite3.Connection, statement: str, values: Sequence[object]) -> list[Any]:
    """Run a statement. If the file is full, first delete the quarter of the runs that was read longest ago."""
    try:
        return db.execute(statement, values).fetchall()
    except sqlite3.OperationalError as error:
        if error.sqlite_errorcode != sqlite3.SQLITE_FULL:
            raise
    db.execute("DELETE FROM runs WHERE rowid <= (SELECT (3 * min(rowid) + max(rowid)) / 4 FROM runs)")
    return db.execute(statement, values).fetchall()


def _version(run: RunEntry) -> str:
    """Return a value that changes when a run is re-run."""
    return f"{run.run_attempt} {run.status} {run.conclusion} {run.updated_at or run.created_at}"
