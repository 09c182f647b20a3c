"""Request pages from the web application, in process."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from support import samples
from support.clock import FakeClock

from monitor.metrics import render
from monitor.model.status import Status
from monitor.status.build import packed
from monitor.system.http import HttpClient, HttpResponse
from monitor.web.app import app
from monitor.web.publisher import Publisher

PATHS = [
    "/",
    "/pools/linux-x64",
    "/incidents",
    "/checklist",
    "/clusters",
    "/activity",
    "/metrics",
    "/healthz",
    "/readyz",
    "/api/v1/status",
    "/api/v1/history",
    "/api/v1/openapi.json",
    "/static/main.js",
    "/nothing",
]


def publish(publisher: Publisher, status: Status) -> None:
    publisher.publish(status, packed(status), render(status), status.at)


@asynccontextmanager
async def client(status: Status | None, clock: FakeClock | None = None) -> AsyncIterator[HttpClient]:
    publisher = Publisher()
    if status is not None:
        publish(publisher, status)
    http = HttpClient("http://monitor.example.com", timeout=5.0, app=app(publisher, clock or FakeClock(samples.NOW)))
    try:
        yield http
    finally:
        await http.close()


async def get(status: Status | None, path: str, clock: FakeClock | None = None, **headers: str) -> HttpResponse:
    async with client(status, clock) as http:
        return await http.request(
            "GET", path, headers={name.replace("_", "-"): value for name, value in headers.items()}
        )
