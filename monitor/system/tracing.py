"""Spans around polls, cycles and requests, exported with OpenTelemetry if configured.

Spans also provide log fields: every line logged inside ``scope`` carries its id.

Settings that the configuration lacks (headers, certificates, sampling, the resource) come from OpenTelemetry's own
environment variables: ``OTEL_EXPORTER_OTLP_*``, ``OTEL_TRACES_SAMPLER`` and others.
"""

import logging
import platform
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from typing import TYPE_CHECKING, Protocol

from structlog.contextvars import bound_contextvars

from monitor import __version__
from monitor.model.errors import Permanent
from monitor.model.settings import TracingSettings

Value = str | int | float | bool
Record = Callable[[Mapping[str, Value]], None]
"""Adds attributes to the current span."""


class Spans(Protocol):
    """Receiver of spans."""

    def span(self, name: str, attributes: Mapping[str, Value]) -> AbstractContextManager[Record]:
        """Open a span as a child of the current one; it ends with the block, as failed after an exception.

        One with an ``http.request.method`` follows OpenTelemetry's conventions for HTTP clients.
        """

    def close(self) -> None:
        """Send the remaining spans; may block for some seconds."""


class _NoSpan:
    """Span that records nothing."""

    def __enter__(self) -> Record:
        return _forget

    def __exit__(self, *_: object) -> None:
        return


def _forget(_: Mapping[str, Value]) -> None:
    return


_NO_SPAN = _NoSpan()


class _Receiver:
    """The process-wide receiver of spans."""

    by: Spans | None = None


def take(spans: Spans | None) -> None:
    """Send all further spans to ``spans``; None discards them."""
    _Receiver.by = spans


def span(name: str, attributes: Mapping[str, Value]) -> AbstractContextManager[Record]:
    """Open a span around a block; the block gets a function that adds attributes."""
    return _NO_SPAN if _Receiver.by is None else _Receiver.by.span(name, attributes)


@contextmanager
def scope(name: str, key: str, ident: str, attributes: Mapping[str, Value] | None = None) -> Iterator[Record]:
    """Open a span whose id is added to every line logged inside: ``key`` is the log's field, ``ident`` its value."""
    with bound_contextvars(**{key: ident}), span(name, {f"arc_monitor.{key}": ident, **(attributes or {})}) as record:
        yield record


if TYPE_CHECKING:
    from opentelemetry.sdk.trace.export import SpanExporter

SERVICE = "arc-monitor"
_PATH = "/v1/traces"
_METHOD, _STATUS, _ERROR = "http.request.method", "http.response.status_code", "error.type"


class OpenTelemetry:
    """Implements ``Spans``. Spans are sent by a thread; those that can't be sent are dropped.

    Args:
        settings: export settings.
        exporter: receives spans directly instead of sending them; for tests.

    Raises:
        Permanent: the optional packages are not installed.
    """

    def __init__(self, settings: TracingSettings, exporter: "SpanExporter | None" = None) -> None:
        try:
            from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter  # noqa: PLC0415
            from opentelemetry.sdk.resources import OTELResourceDetector, Resource  # noqa: PLC0415
            from opentelemetry.sdk.trace import TracerProvider  # noqa: PLC0415
            from opentelemetry.sdk.trace.export import BatchSpanProcessor, SimpleSpanProcessor  # noqa: PLC0415
        except ImportError as error:
            raise Permanent(
                f"tracing.endpoint is set but {error.name} is not installed; run 'pip install .[otel]' in a checkout"
            ) from None
        # Silence its retries; it logs one line per lost batch otherwise.
        logging.getLogger("opentelemetry").setLevel(logging.ERROR)
        ours = {"service.name": SERVICE, "service.version": __version__, "service.instance.id": platform.node()}
        # ``create`` prefers our values to OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES.
        provider = TracerProvider(resource=Resource.create(ours).merge(OTELResourceDetector().detect()))
        if exporter is None:
            provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter(endpoint=settings.endpoint + _PATH)))
        else:
            provider.add_span_processor(SimpleSpanProcessor(exporter))
        self._provider = provider
        self._tracer = provider.get_tracer(SERVICE, __version__)

    def span(self, name: str, attributes: Mapping[str, Value]) -> AbstractContextManager[Record]:
        """See ``Spans``."""
        return self._span(name, attributes)

    def close(self) -> None:
        """See ``Spans``."""
        self._provider.shutdown()

    @contextmanager
    def _span(self, name: str, attributes: Mapping[str, Value]) -> Iterator[Record]:
        from opentelemetry.trace import SpanKind, StatusCode  # noqa: PLC0415

        kind = SpanKind.CLIENT if _METHOD in attributes else SpanKind.INTERNAL

        def record(more: Mapping[str, Value]) -> None:
            current.set_attributes(dict(more))
            status = more.get(_STATUS)
            if isinstance(status, int) and status >= 400:
                current.set_status(StatusCode.ERROR)
                current.set_attribute(_ERROR, str(status))

        with self._tracer.start_as_current_span(name, kind=kind, attributes=dict(attributes)) as current:
            try:
                yield record
            except BaseException as error:
                current.set_attribute(_ERROR, type(error).__name__)
                raise


def opened(settings: TracingSettings) -> Spans | None:
    """Return the receiver that the settings configure; None if tracing is off.

    Raises:
        Permanent: the optional packages are not installed.
    """
    return OpenTelemetry(settings) if settings.endpoint else None
