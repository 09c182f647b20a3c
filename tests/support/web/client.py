"""Request pages from the web application, in process."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass

from support import samples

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


@dataclass
class Clock:
    at: float = samples.NOW

    def now(self) -> float:
        return self.at

    def jump(self) -> float:
        return 0.0

    async def sleep(self, seconds: float) -> None:
        self.at += seconds


def publish(publisher: Publisher, status: Status) -> None:
    publisher.publish(status, packed(status), render(status), status.at)


@asynccontextmanager
async def client(status: Status | None, clock: Clock | None = None) -> AsyncIterator[HttpClient]:
    publisher = Publisher()
    if status is not None:
        publish(publisher, status)
    http = HttpClient("http://monitor.example.com", timeout=5.0, app=app(publisher, clock or Clock()))
    try:
        yield http
    finally:
        await http.close()


async def get(status: Status | None, path: str, clock: Clock | None = None, **headers: str) -> HttpResponse:
    async with client(status, clock) as http:
        return await http.request(
            "GET", path, headers={name.replace("_", "-"): value for name, value in headers.items()}
        )
