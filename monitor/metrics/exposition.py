"""Definition of a metric, and one cycle's samples as bytes in both formats that Prometheus reads.

The library's own encoder takes 155 to 178 ms per 10,000 series and format, and a fleet of a thousand clusters has ten
times as many. Both formats have the same sample lines, so they are written once here, in about a fiftieth of that
time. Tests compare these bytes with the library's output for the same samples.
"""

import gzip
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from functools import lru_cache
from itertools import chain
from typing import Final, TypeAlias

from prometheus_client import CollectorRegistry, ProcessCollector
from prometheus_client.exposition import generate_latest
from prometheus_client.openmetrics.exposition import generate_latest as generate_openmetrics
from prometheus_client.utils import floatToGoString

PREFIX = "arc_monitor_"


class Kind(StrEnum):
    """The Prometheus metric types that are used here."""

    GAUGE = "gauge"
    COUNTER = "counter"
    HISTOGRAM = "histogram"


@dataclass(frozen=True, slots=True)
class Metric:
    """One metric family.

    Attributes:
        name: as in Prometheus; that of a counter ends in ``_total``.
        text: its meaning in one sentence, with the unit or the values, and when it is absent.
        labels: in the order in which they are written.
        buckets: upper bounds of a histogram, without +Inf.
    """

    name: str
    text: str
    labels: tuple[str, ...] = ()
    kind: Kind = Kind.GAUGE
    buckets: tuple[float, ...] = ()

    def __call__(self, *labels: str, value: float) -> "Sample":
        """Return one sample, or one observation of a histogram."""
        return (self, labels, value)


Sample: TypeAlias = tuple[Metric, tuple[str, ...], float]
Samples: TypeAlias = Iterator[Sample]


def gauge(name: str, text: str, *labels: str) -> Metric:
    """Return a gauge; ``name`` is without the prefix."""
    return Metric(PREFIX + name, text, labels)


def counter(name: str, text: str, *labels: str) -> Metric:
    """Return a counter; ``name`` is without the prefix, but with ``_total``."""
    return Metric(PREFIX + name, text, labels, Kind.COUNTER)


def histogram(name: str, text: str, *labels: str, buckets: tuple[float, ...]) -> Metric:
    """Return a classic histogram; ``name`` is without the prefix."""
    return Metric(PREFIX + name, text, labels, Kind.HISTOGRAM, buckets)


_LEVEL: Final = 1
"""Level 9 takes 40 times as long, for a result that is a tenth smaller."""

BATCH: Final = 5000
"""Samples that take about 25 ms. Fewer are rendered without a pause."""

_EOF = b"# EOF\n"

# The library has no types for these. Most values are 0 or 1.
_number: Callable[[float], str] = lru_cache(maxsize=1024)(floatToGoString)
_encode: Callable[[CollectorRegistry], bytes] = generate_latest
_encode_openmetrics: Callable[[CollectorRegistry], bytes] = generate_openmetrics

_process = CollectorRegistry()
ProcessCollector(registry=_process)


@dataclass(frozen=True, slots=True)
class Rendered:
    """The metrics of one cycle in text format 0.0.4 and in OpenMetrics 1.0.0.

    They are kept compressed, as Prometheus requests them: a large fleet's are thirty times as long otherwise.
    """

    text_gzip: bytes
    openmetrics_gzip: bytes

    @property
    def text(self) -> bytes:
        """Text format, uncompressed."""
        return gzip.decompress(self.text_gzip)

    @property
    def openmetrics(self) -> bytes:
        """OpenMetrics, uncompressed."""
        return gzip.decompress(self.openmetrics_gzip)


def expose(metrics: Sequence[Metric], samples: Iterable[Sample]) -> Rendered:
    """Return both formats; a metric without samples is left out."""
    return _rendered(metrics, samples, b"", b"", lambda: None)


def rendered(metrics: Sequence[Metric], samples: Iterable[Sample], pause: Callable[[], None]) -> Rendered:
    """Return both formats, with the process's own CPU and memory added. ``pause`` is called between batches."""
    return _rendered(metrics, samples, _encode(_process), _encode_openmetrics(_process).removesuffix(_EOF), pause)


def _rendered(
    metrics: Sequence[Metric],
    samples: Iterable[Sample],
    more: bytes,
    more_openmetrics: bytes,
    pause: Callable[[], None],
) -> Rendered:
    by_name: defaultdict[str, list[Sample]] = defaultdict(list)
    count = 0
    for count, sample in enumerate(samples, 1):
        by_name[sample[0].name].append(sample)
        if count % BATCH == 0:
            pause()
    text: list[bytes] = []
    openmetrics: list[bytes] = []
    for metric in metrics:
        if count >= BATCH:
            pause()
        if metric.name in by_name:
            lines = (_histogram if metric.kind is Kind.HISTOGRAM else _lines)(metric, by_name[metric.name]).encode()
            heading, heading_openmetrics = _headings(metric)
            text += (heading, lines)
            openmetrics += (heading_openmetrics, lines)
    return Rendered(
        gzip.compress(b"".join((*text, more)), _LEVEL, mtime=0),
        gzip.compress(b"".join((*openmetrics, more_openmetrics, _EOF)), _LEVEL, mtime=0),
    )


def _headings(metric: Metric) -> tuple[bytes, bytes]:
    """Return the HELP and TYPE lines of a metric, in the text format and in OpenMetrics."""
    family = metric.name.removesuffix("_total") if metric.kind is Kind.COUNTER else metric.name
    meaning = metric.text.replace("\\", r"\\").replace("\n", r"\n")
    return (
        f"# HELP {metric.name} {meaning}\n# TYPE {metric.name} {metric.kind}\n".encode(),
        f"# HELP {family} {_escape(metric.text)}\n# TYPE {family} {metric.kind}\n".encode(),
    )


def _lines(metric: Metric, samples: Sequence[Sample]) -> str:
    """Return the lines of some samples of one metric.

    A large fleet has a quarter of a million, so they are assembled by column, without Python code for each line.
    """
    if not samples:
        return ""
    _, labels, values = zip(*samples, strict=True)
    # Both formats' encoders write labels by name.
    columns = sorted(zip(metric.labels, zip(*labels, strict=True), strict=True))
    pairs = ",".join(f'{name}="%s"' for name, _ in columns)
    pattern = f"{metric.name}{f'{{{pairs}}}' if pairs else ''} %s\n"
    rows = zip(*(_escaped(column) for _, column in columns), map(_number, values), strict=True)
    return pattern * len(samples) % tuple(chain.from_iterable(rows))


def _escaped(values: Sequence[str]) -> Iterable[str]:
    together = "".join(values)
    return values if together == _escape(together) else map(_escape, values)


def _histogram(metric: Metric, samples: Sequence[Sample]) -> str:
    observed: defaultdict[tuple[str, ...], list[float]] = defaultdict(list)
    for _, labels, value in samples:
        observed[labels].append(value)
    lines = []
    for labels, values in observed.items():
        own = dict(zip(metric.labels, labels, strict=True))
        for bound in (*metric.buckets, float("inf")):
            count = sum(value <= bound for value in values)
            lines.append(f"{metric.name}_bucket{_pairs(own | {'le': _number(bound)})} {_number(count)}\n")
        lines.append(f"{metric.name}_count{_pairs(own)} {_number(len(values))}\n")
        lines.append(f"{metric.name}_sum{_pairs(own)} {_number(sum(values))}\n")
    return "".join(lines)


def _pairs(labels: Mapping[str, str]) -> str:
    written = ",".join(f'{name}="{_escape(value)}"' for name, value in sorted(labels.items()))
    return f"{{{written}}}" if written else ""


def _escape(value: str) -> str:
    return value.replace("\\", r"\\").replace("\n", r"\n").replace('"', r"\"")
