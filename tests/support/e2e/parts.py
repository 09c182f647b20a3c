"""Cheap parts of a daemon in simulated time: HTTP without httpx, a store with a read cache, and no rendering.

They answer and fail as the real parts do, for a third of the processor time.
``tests/e2e/scenarios/test_parts.py`` compares them.
"""

import asyncio
import json as jsonlib
import sqlite3
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from functools import partial
from types import SimpleNamespace
from typing import Any, cast
from urllib.parse import urlencode, urlsplit

from monitor.daemon.daemon import Daemon
from monitor.model.flow import StartTimes
from monitor.model.ports import Store
from monitor.model.request import Request
from monitor.model.status import Status, Takeover
from monitor.model.switch import HistoryEntry, Intent, Pause, PoolState, Proposal
from monitor.records import learned
from monitor.replay.takeover import Present, Takeovers
from monitor.store.sqlite import SqliteStore
from monitor.system.http import USER_AGENT, AsgiApp, HttpClient, HttpResponse


class UnrenderedDaemon(Daemon):
    """A daemon without metrics, whose status document is a placeholder."""

    async def _publish(self, status: Status) -> None:
        await self._store_document(status, b"")


class NoForecasts(Takeovers):
    """Forecasts nothing: that would take a third of the time, and ``e2e/forecasts`` tests the forecasts."""

    def renewed(self, present: Present) -> Mapping[str, Takeover]:  # noqa: ARG002 - as in the class
        return {}

    @classmethod
    def given_to(cls, daemon: Daemon) -> Daemon:
        """Turn off a daemon's forecasts."""
        daemon._cycle._takeovers = cls()
        return daemon


async def teach_start_times(store: Store, at: float, starts: Mapping[str, StartTimes]) -> None:
    """Store start times by member, as if an earlier daemon had learned them."""
    status = SimpleNamespace(at=at, assessment=SimpleNamespace(starts=starts, flows={}), last_day={})
    await store.archive(learned.LEARNED, learned.packed(status))


class CachingStore(SqliteStore):
    """The real store in memory, which asks its database again only after a write."""

    _answers: dict[str, Any]

    async def publish(self, document: bytes, at: float) -> None:
        answers = getattr(self, "_answers", {})
        await super().publish(document, at)
        self._answers = answers  # none of them reads the document

    async def _write(self, change: Callable[[sqlite3.Connection], None]) -> None:
        self._answers = {}
        await super()._write(change)

    async def _once(self, name: str, ask: Callable[[], Awaitable[Any]]) -> Any:
        answers = self.__dict__.setdefault("_answers", {})
        if name not in answers:
            answers[name] = await ask()
        return answers[name]

    async def pools(self) -> Mapping[str, PoolState]:
        return cast("Mapping[str, PoolState]", await self._once("pools", super().pools))

    async def running(self) -> tuple[Intent, ...]:
        return cast("tuple[Intent, ...]", await self._once("running", super().running))

    async def intents(self, *, since: float) -> tuple[Intent, ...]:
        every = await self._once("intents", partial(super().intents, since=0.0))
        return tuple(one for one in every if one.created_at >= since)

    async def history(self, *, pool: str = "", limit: int = 100) -> tuple[HistoryEntry, ...]:
        asked = partial(super().history, pool=pool, limit=limit)
        return cast("tuple[HistoryEntry, ...]", await self._once(f"history {pool} {limit}", asked))

    async def open_requests(self) -> tuple[Request, ...]:
        return cast("tuple[Request, ...]", await self._once("requests", super().open_requests))

    async def pauses(self) -> tuple[Pause, ...]:
        return cast("tuple[Pause, ...]", await self._once("pauses", super().pauses))

    async def proposals(self) -> tuple[Proposal, ...]:
        return cast("tuple[Proposal, ...]", await self._once("proposals", super().proposals))


class DirectClient(HttpClient):
    """Calls an ASGI application as ``HttpClient`` does, without httpx in between."""

    def __init__(self, base_url: str, *, timeout: float, app: AsgiApp) -> None:
        self._base = base_url.rstrip("/")
        parts = urlsplit(self._base)
        self._origin = parts.scheme, parts.hostname or "", parts.port or (443 if parts.scheme == "https" else 80)
        self._timeout = timeout
        self._proxied = False
        self._app = app

    def elsewhere(self, base_url: str) -> HttpClient:
        return DirectClient(base_url, timeout=self._timeout, app=self._app)

    async def _exchange(
        self,
        method: str,
        url: str,
        headers: Mapping[str, str] | None,
        params: Mapping[str, str | int] | None,
        json: object | None,
        limit: float,
    ) -> HttpResponse:
        del limit
        parts = urlsplit(url)
        query = urlencode(params) if params else parts.query
        body = b"" if json is None else jsonlib.dumps(json).encode()
        sent = {"host": parts.netloc, "user-agent": USER_AGENT, "accept": "*/*"} | {
            name.lower(): value for name, value in (headers or {}).items()
        }
        if json is not None:
            sent["content-type"] = "application/json"
            sent["content-length"] = str(len(body))
        scope: dict[str, Any] = {
            "type": "http", "asgi": {"version": "3.0"}, "http_version": "1.1", "method": method, "scheme": parts.scheme,
            "path": parts.path, "raw_path": parts.path.encode(), "query_string": query.encode(), "root_path": "",
            "headers": [(name.encode(), value.encode()) for name, value in sent.items()],
            "server": (self._origin[1], self._origin[2]), "client": ("127.0.0.1", 123),
        }  # fmt: skip
        answer = _Answer()
        await self._app(scope, answer.receive(body), answer.take)
        found = {name.decode().lower(): value.decode() for name, value in answer.headers}
        return HttpResponse(answer.status, found, bytes(answer.body))

    async def close(self) -> None:
        """Nothing is kept open."""


@dataclass
class _Answer:
    status: int = 0
    headers: list[tuple[bytes, bytes]] = field(default_factory=list)
    body: bytearray = field(default_factory=bytearray)

    async def take(self, message: Any) -> None:
        if message["type"] == "http.response.start":
            self.status, self.headers = message["status"], list(message.get("headers", ()))
        else:
            self.body += message.get("body", b"")

    @staticmethod
    def receive(body: bytes) -> Any:
        asked = False

        async def receive() -> dict[str, object]:
            nonlocal asked
            if asked:
                await asyncio.Event().wait()
            asked = True
            return {"type": "http.request", "body": body, "more_body": False}

        return receive
