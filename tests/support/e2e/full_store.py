"""A store whose disk is full."""

import pytest

from monitor.model.errors import Transient
from monitor.store.sqlite import SqliteStore


class FullDisk:
    """Simulates a full disk under the store."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.full = False
        for name in ("publish", "record", "save_intent", "finish", "save_pool", "begin"):
            self._wrap(monkeypatch, name)

    def _wrap(self, monkeypatch: pytest.MonkeyPatch, name: str) -> None:
        write = getattr(SqliteStore, name)

        async def wrapped(*args: object, **kwargs: object) -> object:
            if self.full:
                raise Transient("the disk under the store is full")
            return await write(*args, **kwargs)

        monkeypatch.setattr(SqliteStore, name, wrapped)
