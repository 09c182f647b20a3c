"""Choose the few lines of a log that are worth quoting, without knowing any of its messages."""

import re
from collections.abc import Iterable

from monitor.system.log import clean

MOST_LINES = 3
_LONGEST = 8000
"""Characters of a line that are examined."""

_ERROR = re.compile(
    r'\b(?:ERR|ERROR|FATAL)\b|"(?:level|severity)":"(?:error|fatal)"|level=(?:error|fatal)|\b[Aa]n error\b'
    r"|^(?:[Ee]rror|[Ff]atal|panic)\b"
)
_NOISE = re.compile(r'\bDEBUG\b|(?:^|\])\s+at \S+\(|^\s|--- End of|\] #+$|^[\w./-]+\.\(\*\w+|\\"metadata\\"')
"""Debug output, the frames of a .NET or Go stack trace, and dumps of whole objects."""
_PREFIXES = re.compile(
    r'^(?:time=)?\d{4}[-/]\d\d[-/]\d\d[T ][\d:.]+Z?:?\s*|(?<=^\[)RUNNER \S+ \S+ |source=\S+ |"(?:time|ts)":"[^"]*",'
    r'|"source":\{[^}]*\},'
)
"""Timestamps and places in the source code."""
_NUMBERS = re.compile(r"[0-9a-f-]*\d[0-9a-f-]*")
_ENCODED = re.compile(r"[A-Za-z0-9+=]{40,}")
"""May be a runner's configuration or another secret, in an error that repeats a part of the request."""
_QUERY = re.compile(r"(https?://[^\s?\"]+)\?[^\s\"]+")
"""The query of a URL may hold a signature."""


def quotable(text: str) -> str:
    """Return text from a log as one short line, without anything that may be a secret."""
    return clean(_ENCODED.sub("[redacted]", clean(text, _LONGEST)))


def excerpt(lines: Iterable[str], prefer: re.Pattern[str] | None = None) -> list[str]:
    """Return the newest line of each kind: the errors, or without any, the others with the preferred ones first."""
    newest: dict[str, str] = {}
    for line in lines:
        if line.strip() and not _NOISE.search(line[:_LONGEST]):
            text = _QUERY.sub(r"\1", _PREFIXES.sub("", line[:_LONGEST]))
            kind = _NUMBERS.sub("", text[:200])
            newest.pop(kind, None)
            newest[kind] = text
    kinds = list(reversed(newest.values()))
    chosen = [text for text in kinds if _ERROR.search(text)] or kinds
    if prefer is not None:
        chosen.sort(key=lambda text: prefer.search(text) is None)
    return [quotable(text) for text in chosen[:MOST_LINES]]
