"""The table of the archive in an SQLite file.

It is created with its first row and is not part of the schema's version, so that older versions still open the file.
"""

import sqlite3


def read_part(sql: sqlite3.Connection, key: str) -> bytes | None:
    """Return one part; None if there is none."""
    row = sql.execute("SELECT body FROM archive WHERE key = ?", (key,)).fetchone() if _exists(sql) else None
    return None if row is None else bytes(row[0])


def read_parts(sql: sqlite3.Connection) -> dict[str, bytes]:
    """Return all parts by key."""
    return dict(sql.execute("SELECT key, body FROM archive ORDER BY key")) if _exists(sql) else {}


def write_part(sql: sqlite3.Connection, key: str, data: bytes) -> None:
    """Replace one part."""
    sql.execute("CREATE TABLE IF NOT EXISTS archive (key TEXT PRIMARY KEY, body BLOB NOT NULL)")
    sql.execute("REPLACE INTO archive (key, body) VALUES (?, ?)", (key, data))


def _exists(sql: sqlite3.Connection) -> bool:
    return sql.execute("SELECT 1 FROM sqlite_master WHERE name = 'archive'").fetchone() is not None
