"""Routes, security headers, content negotiation and description of the status page's API."""

import asyncio
import gzip
from collections.abc import AsyncIterator, Callable, Mapping
from importlib.resources import files
from io import BytesIO
from typing import Any

import msgspec
from prometheus_client.exposition import CONTENT_TYPE_PLAIN_0_0_4
from starlette.applications import Starlette
from starlette.datastructures import MutableHeaders
from starlette.middleware import Middleware
from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response, StreamingResponse
from starlette.routing import BaseRoute, Mount, Route
from starlette.staticfiles import StaticFiles
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from monitor.model.errors import MonitorError
from monitor.model.ports import Clock, Store
from monitor.model.switch import onset_of
from monitor.reports import incident as switch_report
from monitor.reports import outage
from monitor.status.actions import PATH as ACT
from monitor.status.schema import HistoryDoc, StatusDocument
from monitor.status.switches import history_doc
from monitor.terminal.explain.job_answer import PATH as EXPLAIN
from monitor.terminal.explain.job_answer import JobAnswer
from monitor.web import jobs, records, runbooks
from monitor.web.actions import Actions
from monitor.web.auth import AccessControl, AccessRules
from monitor.web.publisher import WAITING, Published, Publisher, Subscription, as_html
from monitor.web.shell import VIEWS, Shell

VERSION = "1"
HISTORY_LIMIT = 200
"""Maximum number of history entries in one response."""

HEADERS = {
    "Content-Security-Policy": (
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; "
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    ),
    "X-Content-Type-Options": "nosniff",
    "X-Frame-Options": "DENY",
    "Referrer-Policy": "no-referrer",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
}


class SecurityHeaders:
    """Adds ``HEADERS`` to every response that has none of its own."""

    def __init__(self, app: ASGIApp) -> None:
        self.app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Handle the request and add the headers to its response."""

        async def with_headers(message: Message) -> None:
            if message["type"] == "http.response.start":
                headers = MutableHeaders(scope=message)
                for name, value in HEADERS.items():
                    headers.setdefault(name, value)
            await send(message)

        await self.app(scope, receive, with_headers)


def accepts(header: str, value: str) -> bool:
    """Return whether an ``Accept`` or ``Accept-Encoding`` header contains ``value`` without ``q=0``."""
    for item in header.lower().split(","):
        name, *parameters = (part.strip() for part in item.split(";"))
        if name == value:
            return not any(_is_zero(parameter) for parameter in parameters)
    return False


def _is_zero(parameter: str) -> bool:
    key, _, number = parameter.partition("=")
    if key.strip() != "q":
        return False
    try:
        return float(number) == 0.0
    except ValueError:
        return False


OPENMETRICS = "application/openmetrics-text"
CONTENT_TYPE_OPENMETRICS = f"{OPENMETRICS}; version=1.0.0; charset=utf-8"
CYCLES_FRESH = 3
NOT_YET = "the first cycle hasn't finished yet\n"


METRICS = "/metrics"
HEALTH = ("/healthz", "/readyz")
PIECE = 64 * 1024
"""Bytes of a response that are sent at a time."""


STREAM_LASTS = 3600.0
"""Seconds after which an event stream ends; active clients reconnect, and dead ones free their place."""


def app(
    publisher: Publisher,
    clock: Clock,
    *,
    access: AccessRules = AccessRules(),  # noqa: B008 - it is frozen
    with_metrics: bool = True,
    heartbeat: float = 15.0,
    lasts: float = STREAM_LASTS,
    actions: Actions | None = None,
    store: Store | None = None,
    lookup: jobs.Lookup | None = None,
) -> Starlette:
    """Return the application for the status page and the API.

    Args:
        publisher: holds the newest cycle's results.
        clock: to detect stale results.
        access: who may read and act.
        with_metrics: False if metrics have their own address.
        heartbeat: seconds between keep-alive comments on ``/events``.
        lasts: seconds after which an event stream ends.
        actions: lets operators confirm actions; None for a read-only page. ``access`` must allow them too.
        store: has the incidents; without it they have no pages.
        lookup: explains jobs. It is used only behind a token, or if ``access`` lists its path as open.
    """
    lookup = lookup if access.tokens is not None or EXPLAIN in access.open_paths else None
    pages = _Pages(publisher, clock, heartbeat, lasts, store, acts=actions is not None, explains=lookup is not None)
    static = files("monitor.web") / "static"
    routes: list[BaseRoute] = [
        *(Route(path, pages.page) for path in VIEWS),
        Route("/incidents/{incident}", pages.incident),
        Route("/switches/{switch}", pages.switch),
        Route(runbooks.PATH, runbooks.runbook),
        Route("/api/v1/status", pages.status),
        Route("/api/v1/history", pages.history),
        Route(EXPLAIN, jobs.Jobs(lookup).explain),
        *records.RecordsApi(publisher, clock, store).routes(),
        Route("/api/v1/openapi.json", pages.openapi),
        Route("/events", pages.events),
        Mount("/static", StaticFiles(directory=str(static))),
        *_probe_routes(pages, with_metrics=with_metrics),
        *([Route(ACT, actions.handle, methods=["GET", "POST"])] if actions else []),
    ]
    return _guarded(routes, clock, access)


def metrics_app(publisher: Publisher, clock: Clock, access: AccessRules) -> Starlette:
    """Return the application for metrics and health checks on their own address; arguments as for ``app``."""
    pages = _Pages(publisher, clock, 0.0, 0.0)
    return _guarded(_probe_routes(pages, with_metrics=True), clock, access)


def _probe_routes(pages: "_Pages", *, with_metrics: bool) -> list[BaseRoute]:
    """Return the routes of health checks and metrics."""
    routes: list[BaseRoute] = [Route("/healthz", pages.healthz), Route("/readyz", pages.readyz)]
    return [*routes, Route(METRICS, pages.metrics)] if with_metrics else routes


def _guarded(routes: list[BaseRoute], clock: Clock, access: AccessRules) -> Starlette:
    guards = [Middleware(SecurityHeaders), Middleware(AccessControl, clock=clock, access=access)]
    return Starlette(routes=routes, middleware=guards)


def fresh_for(published: Published) -> float:
    """Return how many seconds a cycle's results are fresh: three cycles plus the allowed lateness."""
    return CYCLES_FRESH * published.timing.cycle + published.timing.late


def _from_gzip(packed: bytes, request: Request, headers: Mapping[str, str], media_type: str) -> Response:
    """Return a response from gzip data, decompressed if the client does not accept gzip.

    It is sent in pieces, so that a slow client needs memory for one of them, not for the 60 MB of a large fleet.
    """
    if accepts(request.headers.get("accept-encoding", ""), "gzip"):
        headers = {**headers, "Content-Encoding": "gzip"}
        body: BytesIO | gzip.GzipFile = BytesIO(packed)
        size = len(packed)
    else:
        body = gzip.GzipFile(fileobj=BytesIO(packed))
        size = int.from_bytes(packed[-4:], "little")  # gzip data ends with the uncompressed size

    async def pieces() -> AsyncIterator[bytes]:
        while piece := body.read(PIECE):
            yield piece

    return StreamingResponse(pieces(), headers={**headers, "Content-Length": str(size)}, media_type=media_type)


def _html(page: str) -> Response:
    return Response(page, media_type="text/html; charset=utf-8", headers={"Cache-Control": "no-cache"})


class _WithCleanup(Response):
    """A response that calls ``leave`` when it ends in any way.

    The response's generator can't do that: if the client disconnects while it is suspended, it is only closed by
    garbage collection.
    """

    def __init__(self, answer: Response, leave: Callable[[], None]) -> None:
        self._answer = answer
        self._leave = leave

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Send the response, then call ``leave``."""
        try:
            await self._answer(scope, receive, send)
        finally:
            self._leave()


class _Pages:
    """Handlers of all paths."""

    def __init__(
        self,
        publisher: Publisher,
        clock: Clock,
        heartbeat: float,
        lasts: float,
        store: Store | None = None,
        *,
        acts: bool = False,
        explains: bool = False,
    ) -> None:
        self.publisher = publisher
        self.clock = clock
        self.heartbeat = heartbeat
        self.lasts = lasts
        self.store = store
        self.description = msgspec.json.encode(openapi())
        self.acts = acts
        self.rendering = asyncio.Lock()
        self.shell = Shell(acts=acts, explains=explains, has_history=store is not None)

    async def page(self, _: Request) -> Response:
        """Return a view of the status page: a summary, which the page's scripts replace with data from the API."""
        published = self.publisher.newest
        content = WAITING
        if published is not None:
            silence = self._age(published) if self._stale(published) else None
            content = as_html(published.summary, silence, acts=self.acts)
        return _html(self.shell.page(content))

    async def incident(self, request: Request) -> Response:
        """Return the page of an incident, which works for as long as the history has it."""
        name = request.path_params["incident"]
        onset = onset_of(name)
        if self.store is None or onset is None:
            return PlainTextResponse("incident not found\n", 404)
        try:
            history = await self.store.history(limit=records.WHOLE_HISTORY)
            switches, pools = await self.store.intents(since=onset), await self.store.pools()
        except MonitorError:  # the reason contains paths
            return PlainTextResponse("can't read the store; see the daemon's log\n", 503, {"Retry-After": "15"})
        published = self.publisher.newest
        recorded = published.records.incidents if published else ()
        text = await asyncio.to_thread(outage, name, history, switches, pools, self.clock.now(), recorded, links=True)
        if not text:
            return PlainTextResponse("incident not found; it may have expired from the history\n", 404)
        waiting = [one for one in published.approvals if one.incident == name] if published else []
        return _html(await asyncio.to_thread(self.shell.incident, name, text, waiting))

    async def switch(self, request: Request) -> Response:
        """Return the report of a switch, for as long as the store has it."""
        try:
            intent = await self.store.intent(request.path_params["switch"]) if self.store else None
            if self.store is None or intent is None:
                return PlainTextResponse("switch not found; it may have expired from the history\n", 404)
            history = await self.store.history(limit=records.WHOLE_HISTORY)
            later, pools = await self.store.intents(since=intent.created_at), await self.store.pools()
        except MonitorError:  # the reason contains paths
            return PlainTextResponse("can't read the store; see the daemon's log\n", 503, {"Retry-After": "15"})
        text = await asyncio.to_thread(switch_report, intent, history, None, pools, later)
        return _html(await asyncio.to_thread(self.shell.switch, intent.id, text))

    async def metrics(self, request: Request) -> Response:
        """Return the newest cycle's metrics, which its first scrape renders; 503 if they are stale."""
        openmetrics = accepts(request.headers.get("accept", ""), OPENMETRICS)
        # Scrapes wait here and not in threads, because the cycle needs a free thread of the same pool.
        async with self.rendering:
            published = self.publisher.newest
            if published is None:
                return PlainTextResponse(NOT_YET, 503)
            if reason := self._stale(published):
                return PlainTextResponse(reason, 503)
            metrics = published.metrics
            packed = await asyncio.to_thread(lambda: metrics.openmetrics_gzip if openmetrics else metrics.text_gzip)
        headers = {"Cache-Control": "no-store", "Vary": "Accept, Accept-Encoding"}
        media_type = CONTENT_TYPE_OPENMETRICS if openmetrics else CONTENT_TYPE_PLAIN_0_0_4
        return _from_gzip(packed, request, headers, media_type)

    async def healthz(self, _: Request) -> Response:
        """Return 200 while cycles end in time; otherwise a restart may help."""
        published = self.publisher.newest
        if published is None:
            return PlainTextResponse(NOT_YET, 503)
        reason = self._stale(published)
        return PlainTextResponse(reason or "ok\n", 503 if reason else 200)

    async def readyz(self, _: Request) -> Response:
        """Return 200 if there are results and the store is writable."""
        published = self.publisher.newest
        if published is None:
            return PlainTextResponse(NOT_YET, 503)
        if not published.observer.store_writable:  # the reason contains paths, so only the status has it
            return PlainTextResponse("the store is not writable; run arc-monitor status or see the daemon's log\n", 503)
        return PlainTextResponse("ok\n")

    async def status(self, request: Request) -> Response:
        """Return the status document."""
        published = self.publisher.newest
        if published is None:
            return PlainTextResponse(NOT_YET, 503)
        tag = f'"{published.observer.started_at:.0f}-{published.version}"'
        age = max(0.0, self.clock.now() - published.at)
        headers = {"Cache-Control": "no-cache", "ETag": tag, "Vary": "Accept-Encoding", "Age": f"{age:.0f}"}
        if request.headers.get("if-none-match") == tag:
            return Response(status_code=304, headers=headers)
        return _from_gzip(published.packed, request, headers, "application/json")

    async def history(self, request: Request) -> Response:
        """Return the history, newest first, optionally filtered by ``?pool=`` and ``?limit=``."""
        published = self.publisher.newest
        if published is None:
            return PlainTextResponse(NOT_YET, 503)
        wanted = request.query_params.get("limit", str(HISTORY_LIMIT))
        if not wanted.isascii() or not wanted.isdigit():
            return PlainTextResponse("limit must be a non-negative integer\n", 400)
        pool = request.query_params.get("pool", "")
        entries = [history_doc(item) for item in published.history if not pool or pool in item.pools]
        # int() refuses numbers with thousands of digits.
        most = HISTORY_LIMIT if len(wanted) > len(str(HISTORY_LIMIT)) else min(int(wanted), HISTORY_LIMIT)
        body = msgspec.json.encode(entries[:most])
        return Response(body, headers={"Cache-Control": "no-store"}, media_type="application/json")

    async def openapi(self, _: Request) -> Response:
        """Return the OpenAPI description."""
        return Response(self.description, headers={"Cache-Control": "no-cache"}, media_type="application/json")

    async def events(self, _: Request) -> Response:
        """Send an event for each new version, and keep-alive comments in between."""
        subscription = self.publisher.subscribe()
        if subscription is None:
            return PlainTextResponse(
                "too many event stream clients; poll /api/v1/status instead\n", 503, {"Retry-After": "60"}
            )
        headers = {"Cache-Control": "no-store", "X-Accel-Buffering": "no"}
        stream = StreamingResponse(self._stream(subscription), headers=headers, media_type="text/event-stream")
        return _WithCleanup(stream, lambda: self.publisher.unsubscribe(subscription))

    async def _stream(self, subscription: Subscription) -> AsyncIterator[bytes]:
        sent, ends = 0, asyncio.get_running_loop().time() + self.lasts
        yield b"retry: 5000\n\n"
        while not self.publisher.closed and asyncio.get_running_loop().time() < ends:
            newest = self.publisher.newest
            if newest is not None and newest.version != sent:
                sent = newest.version
                yield f'event: status\nid: {sent}\ndata: {{"version":{sent}}}\n\n'.encode()
            if not await subscription.wait(self.heartbeat):
                yield b": alive\n\n"

    def _age(self, published: Published) -> float:
        return self.clock.now() - published.at

    def _stale(self, published: Published) -> str:
        """Return why the newest results are too old to be served; empty if they are fresh."""
        age, limit = self._age(published), fresh_for(published)
        return f"data is stale: the last cycle finished {age:.0f}s ago (limit: {limit:.0f}s)\n" if age > limit else ""


_REFERENCES = "#/components/schemas/{name}"
_JSON = "application/json"


def openapi() -> dict[str, Any]:
    """Return the description as an OpenAPI 3.1 document."""
    (status, history, job, *of_records), components = msgspec.json.schema_components(
        (StatusDocument, list[HistoryDoc], JobAnswer, *records.TYPES), ref_template=_REFERENCES
    )
    return {
        "openapi": "3.1.0",
        "info": {
            "title": "arc-monitor",
            "version": VERSION,
            "description": (
                "Read-only access to arc-monitor's observations, findings and decisions. New fields may be added, but "
                "existing fields are never renamed. Unknown values are null. Times are Unix timestamps in seconds."
            ),
            "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"},
        },
        "paths": {
            "/api/v1/status": {"get": _status(status)},
            "/api/v1/history": {"get": _history(history)},
            EXPLAIN: {"get": _explain(job)},
            **records.paths(*of_records),
            "/api/v1/openapi.json": {"get": _description()},
        },
        "components": {
            "schemas": _plain(components),
            "securitySchemes": {
                "bearer": {"type": "http", "scheme": "bearer"},
                "basic": {
                    "type": "http",
                    "scheme": "basic",
                    "description": "use any user name, with the token as the password",
                },
            },
        },
        # The empty entry is for a daemon without web.token_file, which requires no token.
        "security": [{}, {"bearer": []}, {"basic": []}],
    }


def _status(schema: dict[str, Any]) -> dict[str, Any]:
    return {
        "operationId": "status",
        "summary": "Status of the whole fleet as of the latest cycle",
        "parameters": [
            {
                "name": "If-None-Match",
                "in": "header",
                "schema": {"type": "string"},
                "description": "ETag of an earlier response",
            }
        ],
        "responses": {
            "200": {
                "description": "the status document; the Age header gives its age in seconds",
                "content": {_JSON: {"schema": schema}},
            },
            "304": {"description": "the status has not changed since that ETag"},
            "401": _text("missing or invalid token"),
            "503": _text("the first cycle hasn't finished, or the token file can't be read"),
        },
    }


def _history(schema: dict[str, Any]) -> dict[str, Any]:
    limit = {"type": "integer", "minimum": 0, "default": HISTORY_LIMIT}
    return {
        "operationId": "history",
        "summary": f"History entries, newest first, at most {HISTORY_LIMIT}",
        "parameters": [
            {
                "name": "pool",
                "in": "query",
                "schema": {"type": "string"},
                "description": "only return entries for this pool",
            },
            {"name": "limit", "in": "query", "schema": limit, "description": "maximum number of entries"},
        ],
        "responses": {
            "200": {"description": "the history entries", "content": {_JSON: {"schema": schema}}},
            "400": _text("limit is not a non-negative integer"),
            "401": _text("missing or invalid token"),
            "503": _text("the first cycle hasn't finished, or the token file can't be read"),
        },
    }


def _explain(schema: dict[str, Any]) -> dict[str, Any]:
    address = {"name": "job", "in": "query", "required": True, "schema": {"type": "string"}}
    return {
        "operationId": "explain",
        "summary": "Explain a job's state and what to do about it",
        "parameters": [address | {"description": "job URL, run URL or OWNER/REPOSITORY#NUMBER"}],
        "responses": {
            "200": {"description": "the explanation", "content": {_JSON: {"schema": schema}}},
            "400": _text("job is not a valid job or run reference"),
            "401": _text("missing or invalid token"),
            "403": _text("job lookups are disabled"),
            "404": _text("job not found, or the daemon doesn't have access to it"),
            "429": _text("too many lookups"),
            "503": _text("the daemon has no recent data, or GitHub is unreachable"),
        },
    }


def _description() -> dict[str, Any]:
    return {
        "operationId": "openapi",
        "summary": "This OpenAPI document",
        "responses": {
            "200": {"description": "OpenAPI 3.1", "content": {_JSON: {"schema": {"type": "object"}}}},
            "401": _text("missing or invalid token"),
            "503": _text("the token file can't be read"),
        },
    }


def _text(meaning: str) -> dict[str, Any]:
    return {"description": meaning, "content": {"text/plain": {"schema": {"type": "string"}}}}


def _plain(schemas: dict[str, Any]) -> dict[str, Any]:
    """Put each description on one line, as viewers show it."""
    for schema in schemas.values():
        if "description" in schema:
            schema["description"] = " ".join(schema["description"].split())
    return schemas
