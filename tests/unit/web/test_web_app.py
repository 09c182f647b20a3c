"""The web app: what it serves, to whom, and that it changes nothing."""

import asyncio
import gzip
import json
import re
from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import Any, Self

import pytest
from starlette.applications import Starlette
from support import samples
from support.clock import FakeClock
from support.web.client import PATHS, client, get, publish

from monitor.metrics import render
from monitor.model.errors import Transient
from monitor.model.status import Status
from monitor.model.switch import HistoryEntry, IncidentEvent
from monitor.status.build import document, packed
from monitor.status.schema import decode
from monitor.store.sqlite import SqliteStore
from monitor.system.http import HttpClient
from monitor.web.app import app
from monitor.web.publisher import Publisher


@pytest.mark.anyio
async def test_status_endpoint_returns_the_document() -> None:
    answer = await get(samples.conflict(), "/api/v1/status")
    assert answer.headers["content-type"] == "application/json"
    assert decode(answer.body) == document(samples.conflict())


@pytest.mark.anyio
@pytest.mark.parametrize(
    ("status", "late", "title", "words"),
    [
        (samples.all_healthy(), 0.0, "All healthy", "<strong>gpu-a100</strong>: jobs are running; active in north-1."),
        (samples.all_healthy(), 60.0, "No updates for 1m", "Last status: All healthy."),
        (samples.half_dead(), 0.0, "new jobs are queuing", "<code>arc-monitor approve p-2ea862f8</code>"),
        (
            samples.hostile("<script>x</script>"),
            0.0,
            "&lt;script&gt;",
            "<strong>&lt;script&gt;x&lt;/script&gt;</strong>",
        ),
        (samples.large(60, 4), 0.0, "All healthy", "+70 more"),
        (None, 0.0, "Waiting for the first cycle", "Reload this page"),
    ],
    ids=["healthy", "silent", "waiting jobs", "hostile", "many pools", "begins"],
)
async def test_page_shows_the_status_without_scripts(
    status: Status | None, late: float, title: str, words: str
) -> None:
    page = (await get(status, "/", FakeClock(samples.NOW + late))).body.decode()
    heading = page.partition("<h1>")[2].partition("</h1>")[0]
    assert title in heading
    assert words in page
    assert page.count("<script") == 1
    assert page.count("<h1>") == 1


@pytest.mark.anyio
async def test_a_client_with_the_newest_version_gets_304() -> None:
    async with client(samples.all_healthy()) as http:
        first = await http.request("GET", "/api/v1/status")
        again = await http.request("GET", "/api/v1/status", headers={"If-None-Match": first.headers["etag"]})
    assert (again.status, again.body) == (304, b"")


@pytest.mark.anyio
@pytest.mark.parametrize("path", ["/api/v1/status", "/metrics"])
async def test_compressed_and_plain_are_the_same(path: str) -> None:
    async with client(samples.all_healthy()) as http:
        plain = await http.request("GET", path, headers={"Accept-Encoding": "identity"})
        compressed = await http.request("GET", path, headers={"Accept-Encoding": "gzip"})
    assert "content-encoding" not in plain.headers
    assert compressed.headers["content-encoding"] == "gzip"
    assert compressed.body == plain.body


@pytest.mark.anyio
@pytest.mark.parametrize(
    ("accept", "kind"),
    [
        ("", "text/plain; version=0.0.4"),
        ("text/plain;version=0.0.4", "text/plain; version=0.0.4"),
        ("application/openmetrics-text;version=1.0.0;q=0.5,*/*;q=0.1", "application/openmetrics-text; version=1.0.0"),
        ("application/openmetrics-text;q=0,text/plain", "text/plain; version=0.0.4"),
    ],
)
async def test_metrics_come_in_the_format_that_is_asked_for(accept: str, kind: str) -> None:
    answer = await get(samples.all_healthy(), "/metrics", accept=accept)
    assert answer.headers["content-type"].startswith(kind)
    assert answer.body.endswith(b"# EOF\n") == ("openmetrics" in kind)


@pytest.mark.anyio
@pytest.mark.parametrize(
    ("path", "late", "status"),
    [
        ("/healthz", 0.0, 200),
        ("/healthz", 20.0, 200),
        ("/healthz", 60.0, 503),
        ("/metrics", 60.0, 503),
        ("/readyz", 60.0, 200),
        ("/api/v1/status", 60.0, 200),
    ],
)
async def test_stale_data_is_not_served_as_current(path: str, late: float, status: int) -> None:
    answer = await get(samples.all_healthy(), path, FakeClock(samples.NOW + late))
    assert answer.status == status
    if status == 503:
        assert b"60s ago" in answer.body
        assert answer.body.count(b"\n") == 1


@pytest.mark.anyio
async def test_freshness_counts_from_the_end_of_a_cycle() -> None:
    """It may have waited for a store that hangs; a restart would not help."""
    publisher, clock, status = Publisher(), FakeClock(samples.NOW + 60.0), samples.all_healthy()
    publisher.publish(status, packed(status), render(status), clock.now())
    http = HttpClient("http://monitor.example.com", timeout=5.0, app=app(publisher, clock))
    assert (await http.request("GET", "/healthz")).status == 200
    await http.close()


@pytest.mark.anyio
async def test_the_age_of_the_document_is_shown() -> None:
    answer = await get(samples.all_healthy(), "/api/v1/status", FakeClock(samples.NOW + 60.0))
    assert answer.headers["age"] == "60"


@pytest.mark.anyio
@pytest.mark.parametrize("path", ["/metrics", "/healthz", "/readyz", "/api/v1/status", "/api/v1/history"])
async def test_requests_before_the_first_cycle_get_503(path: str) -> None:
    assert (await get(None, path)).status == 503


@pytest.mark.anyio
async def test_unwritable_store_fails_readiness() -> None:
    status = samples.all_healthy()
    observer = replace(status.snapshot.observer, store_writable=False, store_reason="disk full")
    answer = await get(replace(status, snapshot=replace(status.snapshot, observer=observer)), "/readyz")
    assert (answer.status, answer.body) == (
        503,
        b"the store is not writable; run arc-monitor status or see the daemon's log\n",
    )


@pytest.mark.anyio
async def test_history_can_be_narrowed() -> None:
    status = samples.all_healthy()
    entries = json.loads((await get(status, "/api/v1/history")).body)
    assert [entry["pool"] for entry in entries] == ["gpu-a100", "linux-x64"]
    narrowed = json.loads((await get(status, "/api/v1/history?pool=linux-x64&limit=5")).body)
    assert [entry["what"] for entry in narrowed] == ["failback done"]
    assert json.loads((await get(status, "/api/v1/history?limit=0")).body) == []
    assert (await get(status, "/api/v1/history?limit=-1")).status == 400
    assert len(json.loads((await get(status, f"/api/v1/history?limit={'9' * 5000}")).body)) == len(entries)


@pytest.mark.anyio
@pytest.mark.parametrize("path", PATHS)
async def test_every_response_has_security_headers(path: str) -> None:
    headers = (await get(samples.all_healthy(), path)).headers
    policy = headers["content-security-policy"]
    assert "default-src 'none'" in policy
    assert "frame-ancestors 'none'" in policy
    assert "unsafe" not in policy
    assert headers["x-content-type-options"] == "nosniff"
    assert "set-cookie" not in headers


@pytest.mark.anyio
@pytest.mark.parametrize("method", ["POST", "PUT", "PATCH", "DELETE"])
async def test_api_is_read_only(method: str) -> None:
    async with client(samples.all_healthy()) as http:
        for path in [*PATHS[:-1], "/events"]:
            assert (await http.request(method, path)).status == 405


@pytest.mark.anyio
async def test_the_page_has_no_inline_script_style_or_foreign_asset() -> None:
    page = (await get(samples.all_healthy(), "/")).body.decode()
    assert "<style" not in page
    assert " style=" not in page
    assert " on" not in page.replace(" only", "").replace(" on the", "")
    assert "http://" not in page
    assert "https://" not in page
    assert page.count("<script") == page.count('<script type="module" src="/static/')


@pytest.mark.anyio
async def test_files_beside_the_static_ones_are_not_served() -> None:
    for path in ("/static/../app.py", "/static/%2e%2e/app.py", "/static/../../model/urls.py"):
        assert (await get(samples.all_healthy(), path)).status == 404


class Stream:
    """One event stream, read message by message below HTTP: a client library would wait for its end."""

    def __init__(self, served: Starlette) -> None:
        self._served = served
        self._sent: asyncio.Queue[Any] = asyncio.Queue()
        self._gone = asyncio.Event()
        self._task: asyncio.Task[None] | None = None

    async def __aenter__(self) -> Self:
        scope = {"type": "http", "method": "GET", "path": "/events", "headers": [], "query_string": b""}
        receive: Callable[[], Awaitable[dict[str, str]]] = self._receive
        self._task = asyncio.create_task(self._served(scope, receive, self._sent.put))
        self.start = await self._sent.get()
        return self

    async def __aexit__(self, *_: object) -> None:
        self._gone.set()
        assert self._task is not None
        await asyncio.wait([self._task])

    async def _receive(self) -> dict[str, str]:
        await self._gone.wait()
        return {"type": "http.disconnect"}

    async def next(self) -> str:
        message = await self._sent.get()
        return str(message["body"].decode())


@pytest.mark.anyio
async def test_stream_sends_updates_and_heartbeats() -> None:
    publisher = Publisher()
    publish(publisher, samples.all_healthy())
    async with Stream(app(publisher, FakeClock(samples.NOW), heartbeat=0.01)) as stream:
        assert stream.start["status"] == 200
        assert await stream.next() == "retry: 5000\n\n"
        assert '{"version":1}' in await stream.next()
        assert await stream.next() == ": alive\n\n"
        publish(publisher, samples.conflict())
        while (event := await stream.next()) == ": alive\n\n":
            pass
        assert '{"version":2}' in event


@pytest.mark.anyio
async def test_stream_clients_are_limited_and_slots_are_reused() -> None:
    publisher = Publisher(max_subscribers=1)
    publish(publisher, samples.all_healthy())
    served = app(publisher, FakeClock(samples.NOW))
    async with Stream(served) as first:
        await first.next()
        async with Stream(served) as second:
            assert second.start["status"] == 503
    async with Stream(served) as third:
        assert third.start["status"] == 200


@pytest.mark.anyio
async def test_streams_end_when_the_publisher_closes() -> None:
    publisher = Publisher()
    publish(publisher, samples.all_healthy())
    async with Stream(app(publisher, FakeClock(samples.NOW))) as stream:
        await stream.next()
        await stream.next()
        publisher.close()
        assert await stream.next() == ""
    assert publisher.subscribe() is None


def test_the_document_is_kept_compressed() -> None:
    publisher = Publisher()
    publish(publisher, samples.all_healthy())
    published = publisher.newest
    assert published is not None
    assert decode(gzip.decompress(published.packed)) == document(samples.all_healthy())


INCIDENT = "i-1790000000-0a1b"


@pytest.mark.anyio
@pytest.mark.parametrize(
    ("path", "status"),
    [
        (f"/incidents/{INCIDENT}", 200),
        ("/incidents/i-1790000001-0a1b", 404),
        ("/incidents/s-1790000000-0a1b", 404),
        ("/incidents/%3Cscript%3E", 404),
    ],
)
async def test_incident_page_escapes_untrusted_text(path: str, status: int) -> None:
    store = SqliteStore.in_memory(FakeClock(samples.NOW))
    text = "Runners hang: <script>alert(1)</script>. Try `a <b>` or [x](javascript:alert(1))"
    await store.record(
        HistoryEntry(samples.NOW, "linux|x", IncidentEvent.BEGAN, text, incident=INCIDENT),
        HistoryEntry(samples.NOW + 60.0, "linux|x", IncidentEvent.EASED, "new jobs run again", incident=INCIDENT),
        HistoryEntry(samples.NOW + 60.0, "linux|x", IncidentEvent.OVER, "no fault is left", incident=INCIDENT),
    )
    http = HttpClient(
        "http://monitor.example.com", timeout=5.0, app=app(Publisher(), FakeClock(samples.NOW), store=store)
    )
    answer = await http.request("GET", path)
    await http.close()
    assert answer.status == status
    if status == 200:
        page = answer.body.decode()
        assert "<code>a &lt;b&gt;</code>" in page
        assert "<strong>Resolved.</strong>" in page
        assert not re.search(r"<script>|<a href=.javascript", page)


@pytest.mark.anyio
async def test_store_failure_returns_503(monkeypatch: pytest.MonkeyPatch) -> None:
    async def locked(*_: object, **__: object) -> None:
        raise Transient("store /secret/path: it is locked")

    store = SqliteStore.in_memory(FakeClock(samples.NOW))
    monkeypatch.setattr(store, "history", locked)
    http = HttpClient(
        "http://monitor.example.com", timeout=5.0, app=app(Publisher(), FakeClock(samples.NOW), store=store)
    )
    answer = await http.request("GET", f"/incidents/{INCIDENT}")
    await http.close()
    assert (answer.status, b"secret" in answer.body) == (503, False)
