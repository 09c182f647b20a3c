"""Traces: their content, their export to a collector, and no overhead when tracing is off."""

import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import ClassVar

import pytest
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.sdk.trace import ReadableSpan
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from opentelemetry.trace import SpanKind, StatusCode
from structlog.contextvars import get_contextvars
from support.e2e.operator import ask
from support.e2e.rig import AWAY, HOME, Rig

from monitor.model.errors import Permanent
from monitor.model.request import Verb
from monitor.model.settings import TracingSettings
from monitor.system import tracing
from monitor.system.tracing import OpenTelemetry, scope, span, take


@pytest.fixture
def taken() -> Iterator[InMemorySpanExporter]:
    exporter = InMemorySpanExporter()
    by = OpenTelemetry(TracingSettings("http://127.0.0.1:1"), exporter)
    take(by)
    yield exporter
    take(None)
    by.close()


@pytest.mark.anyio
async def test_a_switch_can_be_followed_from_cycle_to_request(tmp_path: Path, taken: InMemorySpanExporter) -> None:
    rig = Rig(tmp_path)
    await rig.run(200.0)
    taken.clear()
    assert (await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY)).code == "ok"
    (switch,) = await rig.store.intents(since=0.0)
    found = taken.get_finished_spans()
    by_id = {one.context.span_id: one for one in found if one.context}
    steps = [one for one in found if one.name == "switch step"]
    assert {_of(one, "switch") for one in steps} == {switch.id}
    assert {_name(by_id, one) for one in steps} == {"cycle"}
    assert _of(steps[0], "phase") != _of(steps[-1], "phase_after")
    writes = [one for one in found if (one.attributes or {}).get("http.request.method") in {"PUT", "PATCH"}]
    assert writes
    for write in writes:
        assert _name(by_id, write) == "switch step"
        assert _of(write, "github_request")
        assert (write.attributes or {})["http.response.status_code"] in {200, 204}
    reads = [one for one in found if one.name == "github request" and _name(by_id, one) == "poll"]
    assert reads
    assert {_of(one, "target") for one in found if one.name == "poll"} == set(rig.daemon.targets)
    assert len({_of(one, "cycle") for one in found if one.name == "cycle"}) > 1
    assert rig.world.github.token not in "".join(one.to_json() for one in found)
    assert HOME


def _of(one: ReadableSpan, key: str) -> str:
    return str((one.attributes or {}).get(f"arc_monitor.{key}", ""))


def _name(by_id: dict[int, ReadableSpan], one: ReadableSpan) -> str:
    parent = by_id.get(one.parent.span_id) if one.parent else None
    return parent.name if parent else ""


class _Collector(BaseHTTPRequestHandler):
    """Accepts OTLP over HTTP, as a collector does."""

    taken: ClassVar[list[tuple[str, ExportTraceServiceRequest]]]

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        self.taken.append((self.path, ExportTraceServiceRequest.FromString(body)))
        self.send_response(200)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - as its base has it
        """Stay quiet."""


def test_spans_reach_a_collector_over_otlp() -> None:
    class Handler(_Collector):
        taken: ClassVar[list[tuple[str, ExportTraceServiceRequest]]] = []

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        by = OpenTelemetry(TracingSettings(f"http://127.0.0.1:{server.server_port}"))
        take(by)
        try:
            with scope("cycle", "cycle", "a.1"), span("github request", {"url.path": "/x"}):
                pass
        finally:
            take(None)
            by.close()
            server.shutdown()
            thread.join()
    ((path, request),) = Handler.taken
    assert path == "/v1/traces"
    (resource,) = request.resource_spans
    exported = {one.key: one.value.string_value for one in resource.resource.attributes}
    assert exported["service.name"] == "arc-monitor"
    assert {one.name for one in resource.scope_spans[0].spans} == {"cycle", "github request"}


def test_failed_span_is_marked_and_its_id_leaves_the_log_context(taken: InMemorySpanExporter) -> None:
    def fail() -> None:
        with scope("poll", "poll", "x#1"):
            assert get_contextvars() == {"poll": "x#1"}
            raise KeyError("x")

    with pytest.raises(KeyError):
        fail()
    (one,) = taken.get_finished_spans()
    assert not one.status.is_ok
    assert get_contextvars() == {}


@pytest.mark.parametrize(
    ("status", "error"), [(200, None), (304, None), (403, "403"), (500, "500"), (None, "TimeoutError")]
)
def test_a_request_follows_the_conventions_for_http_clients(
    taken: InMemorySpanExporter, status: int | None, error: str | None
) -> None:
    with suppress(TimeoutError), span("github request", {"http.request.method": "GET"}) as record:
        if status is None:
            raise TimeoutError
        record({"http.response.status_code": status})
    (one,) = taken.get_finished_spans()
    assert one.kind is SpanKind.CLIENT
    assert (one.attributes or {}).get("error.type") == error
    assert (one.status.status_code is StatusCode.ERROR) is (error is not None)


def test_the_environment_names_the_service(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("OTEL_SERVICE_NAME", "ours")
    monkeypatch.setenv("OTEL_RESOURCE_ATTRIBUTES", "deployment.environment.name=test")
    exporter = InMemorySpanExporter()
    by = OpenTelemetry(TracingSettings("http://127.0.0.1:1"), exporter)
    with by.span("cycle", {}):
        pass
    by.close()
    exported = exporter.get_finished_spans()[0].resource.attributes
    assert (exported["service.name"], exported["deployment.environment.name"]) == ("ours", "test")
    assert "service.version" in exported


def test_environment_sets_the_sampling_rate(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("OTEL_TRACES_SAMPLER", "always_off")
    exporter = InMemorySpanExporter()
    by = OpenTelemetry(TracingSettings("http://127.0.0.1:1"), exporter)
    with by.span("cycle", {}):
        pass
    by.close()
    assert exporter.get_finished_spans() == ()


def test_without_tracing_all_spans_are_one_object() -> None:
    assert span("a", {}) is span("b", {"c": 1})
    with span("a", {}) as record:
        record({"d": 2})
    assert tracing.opened(TracingSettings()) is None
    assert tracing._Receiver.by is None


def test_nothing_is_imported_unless_it_is_configured() -> None:
    code = "import sys, monitor.daemon.process; sys.exit(any(name.startswith('opentelemetry') for name in sys.modules))"
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == 0


def test_missing_otel_extra_gives_a_one_line_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "opentelemetry.sdk.resources", None)
    with pytest.raises(Permanent, match=r"tracing.endpoint is set .*; run 'pip install \.\[otel\]' in a checkout"):
        OpenTelemetry(TracingSettings("http://127.0.0.1:1"))
