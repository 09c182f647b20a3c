"""The API of the records: incidents, the history of a pool, and the review of a period."""

import asyncio
import re
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Any

import msgspec
from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response
from starlette.routing import Route

from monitor.config.units import parse_duration
from monitor.model.errors import MonitorError
from monitor.model.ports import Clock, Store
from monitor.model.records import KEPT_DAYS
from monitor.model.text import DAY
from monitor.records.archive import Archive
from monitor.records.overview import incident_doc
from monitor.records.review import review
from monitor.records.schema import IncidentDoc, ReviewDoc, SeriesDoc
from monitor.records.series import RANGES, incidents_since, series
from monitor.web.publisher import Published, Publisher

INCIDENTS, INCIDENT = "/api/v1/incidents", "/api/v1/incidents/{incident}"
SERIES, REPORT = "/api/v1/series", "/api/v1/report"

TYPES = (list[IncidentDoc], IncidentDoc, SeriesDoc, ReviewDoc)
"""The response types of the four paths."""

MOST_REPORTS, MOST_CHARTS = 4, 32
"""Maximum number of running or waiting requests."""

REPORT_CACHED_FOR = 60.0
_CACHED_PERIODS = 8

_ALL = f"{KEPT_DAYS}d"
_SINCE = re.compile(r"^([1-9][0-9]{0,2}[mh]|[1-9][0-9]?d)$")


class _RefusedError(Exception):
    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


class _Queue:
    """Runs one request at a time, because a month of a large fleet takes seconds of CPU, which the cycle needs too."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._requests = 0
        self._lock = asyncio.Lock()

    @asynccontextmanager
    async def turn(self) -> AsyncIterator[None]:
        """Wait for this request's turn; refuse with 429 if too many requests are running or waiting."""
        if self._requests >= self._limit:
            raise _RefusedError(429, "too many requests are waiting for history; try again in a few seconds")
        self._requests += 1
        try:
            async with self._lock:
                yield
        finally:
            self._requests -= 1


class RecordsApi:
    """Handlers of the paths. Without a store there are incidents, but no series and no review."""

    def __init__(self, publisher: Publisher, clock: Clock, store: Store | None) -> None:
        self._publisher = publisher
        self._clock = clock
        self._store = store
        self._charts, self._reports = _Queue(MOST_CHARTS), _Queue(MOST_REPORTS)
        self._cached: dict[float, tuple[float, msgspec.Raw]] = {}

    def routes(self) -> list[Route]:
        """Return the routes."""
        handlers = {INCIDENTS: self._incidents, INCIDENT: self._incident, SERIES: self._series, REPORT: self._report}
        return [Route(path, self._endpoint(handler)) for path, handler in handlers.items()]

    def _endpoint(
        self, handler: Callable[[Request, Published], Awaitable[object]]
    ) -> Callable[[Request], Awaitable[Response]]:
        async def answer(request: Request) -> Response:
            if (published := self._publisher.newest) is None:
                return PlainTextResponse("the first cycle hasn't finished yet\n", 503)
            try:
                body = msgspec.json.encode(await handler(request, published))
            except _RefusedError as refusal:
                return PlainTextResponse(
                    f"{refusal}\n", refusal.status, {"Retry-After": "5"} if refusal.status == 429 else None
                )
            except MonitorError:  # the reason contains paths
                return PlainTextResponse("can't read the store; see the daemon's log\n", 503, {"Retry-After": "15"})
            return Response(body, headers={"Cache-Control": "no-store"}, media_type="application/json")

        return answer

    async def _incidents(self, request: Request, published: Published) -> list[IncidentDoc]:
        since, pool = self._clock.now() - self._period(request, _ALL), request.query_params.get("pool", "")
        found = incidents_since(published.records.incidents, since, pool)
        return [incident_doc(incident, published.approvals) for incident in found]

    async def _incident(self, request: Request, published: Published) -> IncidentDoc:
        for incident in published.records.incidents:
            if incident.id == request.path_params["incident"]:
                return incident_doc(incident, published.approvals)
        raise _RefusedError(404, "incident not found")

    async def _series(self, request: Request, published: Published) -> SeriesDoc:
        name, now = request.query_params.get("range", "day"), self._clock.now()
        if name not in RANGES:
            raise _RefusedError(400, f"range must be one of {', '.join(RANGES)}")
        if (pool := published.fleet.pools.get(request.query_params.get("pool", ""))) is None:
            raise _RefusedError(404, "pool not found")
        store = self._with_store()
        async with self._charts.turn():
            switches = await store.intents(since=now - DAY)
            return await series(Archive(store), published.records, published.fleet, pool, switches, name, now)

    async def _report(self, request: Request, published: Published) -> msgspec.Raw:
        period, archive = self._period(request, "7d"), Archive(self._with_store())
        if cached := self._fresh_report(period):
            return cached
        async with self._reports.turn():
            if cached := self._fresh_report(period):  # an earlier request in the queue has built it
                return cached
            now = self._clock.now()
            report = await review(archive, published.records.incidents, published.fleet, now - period, now)
            encoded = msgspec.Raw(msgspec.json.encode(report))
            others = [item for item in self._cached.items() if item[0] != period]
            self._cached = dict([*others[1 - _CACHED_PERIODS :], (period, (now, encoded))])
            return encoded

    def _fresh_report(self, period: float) -> msgspec.Raw | None:
        made_at, report = self._cached.get(period, (0.0, None))
        return report if 0 <= self._clock.now() - made_at < REPORT_CACHED_FOR else None

    def _with_store(self) -> Store:
        if self._store is None:
            raise _RefusedError(404, "history is not available on this server")
        return self._store

    def _period(self, request: Request, default: str) -> float:
        """Return the seconds in the parameter ``since``."""
        since = request.query_params.get("since", default)
        if not _SINCE.fullmatch(since):
            raise _RefusedError(400, "since must be a duration such as 12h or 7d (at most 999m, 999h or 99d)")
        return parse_duration(since)


def paths(incidents: Any, incident: Any, of_pool: Any, report: Any) -> dict[str, Any]:
    """Return the paths for the OpenAPI description, given the schemas of ``TYPES``."""
    bad_since = {"400": "since is not a valid duration"}
    busy = {"429": "too many requests are waiting; retry after the seconds in Retry-After"}
    pool = _parameter("pool", "pool name")
    ranges = _parameter("range", "day (5-minute steps), week (1-hour steps) or month (30 days, 6-hour steps)")
    return {
        INCIDENTS: _get(
            "incidents", "Open and past incidents, newest first", incidents, [pool, _since(_ALL)], bad_since
        ),
        INCIDENT: _get(
            "incident",
            "A single incident",
            incident,
            [_parameter("incident", "incident ID") | {"in": "path", "required": True}],
            {"404": "incident not found"},
        ),
        SERIES: _get(
            "series",
            "Time series of a pool's queue time, queued and running jobs, failures and switches",
            of_pool,
            [pool | {"required": True}, ranges | {"schema": {"type": "string", "enum": [*RANGES], "default": "day"}}],
            {"400": "invalid range", "404": "pool not found"} | busy,
        ),
        REPORT: _get(
            "report",
            "Objectives, incidents, runner hours and cost; cached for a minute",
            report,
            [_since("7d")],
            bad_since | {"404": "history is not available on this server"} | busy,
        ),
    }


def _parameter(name: str, description: str) -> dict[str, Any]:
    return {"name": name, "in": "query", "schema": {"type": "string"}, "description": description}


def _since(default: str) -> dict[str, Any]:
    schema = {"type": "string", "pattern": _SINCE.pattern, "default": default}
    return _parameter("since", "how far to look back, such as 12h or 7d") | {"schema": schema}


def _get(name: str, summary: str, schema: Any, parameters: list[Any], errors: dict[str, str]) -> dict[str, Any]:
    errors = errors | {
        "401": "missing or invalid token",
        "503": "the first cycle hasn't finished, or the store or the token file can't be read",
    }
    text = {"text/plain": {"schema": {"type": "string"}}}
    responses = {
        "200": {"description": "success", "content": {"application/json": {"schema": schema}}},
        **{code: {"description": meaning, "content": text} for code, meaning in sorted(errors.items())},
    }
    return {"get": {"operationId": name, "summary": summary, "parameters": parameters, "responses": responses}}
