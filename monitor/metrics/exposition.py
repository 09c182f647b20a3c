"""Definition of a metric, and one cycle's samples as bytes in both formats that Prometheus reads.

The library's own encoder takes 155 to 178 ms per 10,000 series and format, and a fleet of a thousand clusters has ten
times as many. Both formats have the same sample lines, so they are written once here, in about a fiftieth of that
time. Tests compare these bytes with the library's output for the same samples.

Samples are produced member by member but written metric by metric. So a metric's lines are compressed as they are
added, once for both formats, and a large fleet's 27 MB of them are never in memory. Deflate allows this: separately
compressed blocks that end at a byte (a full flush) can be joined.
"""

import gzip
import struct
import zlib
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from functools import lru_cache
from itertools import chain
from typing import Final, Self, TypeAlias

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

_ENOUGH: Final = 64 * 1024
"""Bytes that are compressed at a time: twice deflate's window, so that little is lost between blocks."""

_HEADER: Final = b"\x1f\x8b\x08\x00\x00\x00\x00\x00\x04\xff"
_LAST_BLOCK: Final = b"\x03\x00"


class Piece:
    """Growing text; all but its end is kept compressed.

    Attributes:
        blocks: beginning of the text, as deflate blocks that end at a byte and are not final.
        rest: the remaining text, uncompressed.
    """

    __slots__ = ("blocks", "rest")

    def __init__(self, text: bytes = b"") -> None:
        self.blocks: list[bytes] = []
        self.rest = bytearray(text)

    def __iadd__(self, text: bytes) -> Self:
        self.rest += text
        if len(self.rest) >= _ENOUGH:
            self.blocks.append(_packed(self.rest))
            self.rest = bytearray()
        return self


class _Member:
    """Growing gzip member; short texts are compressed together."""

    def __init__(self) -> None:
        self._parts = [_HEADER]
        self._checksum = self._length = 0
        self._loose = bytearray()

    def add(self, piece: Piece) -> None:
        """Append a piece, which is not changed."""
        if piece.blocks:
            self._pack()
        for block in piece.blocks:
            # Gzip needs the checksum of the whole text; computing it again is the cheapest way.
            self._count(zlib.decompressobj(-zlib.MAX_WBITS).decompress(block))
            self._parts.append(block)
        self._loose += piece.rest
        if len(self._loose) >= _ENOUGH:
            self._pack()

    def end(self) -> bytes:
        """Return the complete member."""
        self._pack()
        return b"".join((*self._parts, _LAST_BLOCK, struct.pack("<II", self._checksum, self._length & 0xFFFFFFFF)))

    def _pack(self) -> None:
        if self._loose:
            self._count(self._loose)
            self._parts.append(_packed(self._loose))
            self._loose = bytearray()

    def _count(self, text: bytes | bytearray) -> None:
        self._checksum = zlib.crc32(text, self._checksum)
        self._length += len(text)


def gzipped(pieces: Iterable[Piece]) -> bytes:
    """Return the pieces in order as one gzip member; a piece can be used in several."""
    member = _Member()
    for piece in pieces:
        member.add(piece)
    return member.end()


def _packed(text: bytearray) -> bytes:
    packer = zlib.compressobj(_LEVEL, wbits=-zlib.MAX_WBITS)
    return packer.compress(text) + packer.flush(zlib.Z_FULL_FLUSH)


_EOF = b"# EOF\n"

_AT_ONCE = 256
"""Lines that are encoded together."""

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
    return _rendered(metrics, samples, b"", b"")


def rendered(metrics: Sequence[Metric], samples: Iterable[Sample]) -> Rendered:
    """Return both formats, with the process's own CPU and memory added."""
    return _rendered(metrics, samples, _encode(_process), _encode_openmetrics(_process).removesuffix(_EOF))


def _rendered(metrics: Sequence[Metric], samples: Iterable[Sample], more: bytes, more_openmetrics: bytes) -> Rendered:
    text: list[Piece] = []
    openmetrics: list[Piece] = []
    for heading, heading_openmetrics, lines in _families(metrics, samples):
        text += (Piece(heading), lines)
        openmetrics += (Piece(heading_openmetrics), lines)
    return Rendered(gzipped((*text, Piece(more))), gzipped((*openmetrics, Piece(more_openmetrics + _EOF))))


def _families(metrics: Sequence[Metric], samples: Iterable[Sample]) -> Iterator[tuple[bytes, bytes, Piece]]:
    """Return the heading in both formats and the common lines of each metric that has samples."""
    pieces: defaultdict[str, Piece] = defaultdict(Piece)
    waiting: defaultdict[str, list[Sample]] = defaultdict(list)
    for sample in samples:
        metric = sample[0]
        batch = waiting[metric.name]
        batch.append(sample)
        if len(batch) == _AT_ONCE and metric.kind is not Kind.HISTOGRAM:
            pieces[metric.name] += _lines(metric, batch).encode()
            batch.clear()
    for metric in metrics:
        if metric.name not in waiting:
            continue
        piece = pieces[metric.name]
        piece += (_histogram if metric.kind is Kind.HISTOGRAM else _lines)(metric, waiting[metric.name]).encode()
        family = metric.name.removesuffix("_total") if metric.kind is Kind.COUNTER else metric.name
        meaning = metric.text.replace("\\", r"\\").replace("\n", r"\n")
        heading = f"# HELP {metric.name} {meaning}\n# TYPE {metric.name} {metric.kind}\n"
        meaning = meaning.replace('"', r"\"")
        heading_openmetrics = f"# HELP {family} {meaning}\n# TYPE {family} {metric.kind}\n"
        yield heading.encode(), heading_openmetrics.encode(), piece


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
