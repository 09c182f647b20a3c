"""Configure logging, and clean text from clusters and GitHub for display.

Log lines are structured, one per event, on standard error. Cleaned text is one short line without secrets or control
characters.
"""

import atexit
import base64
import logging
import os
import re
import sys
import unicodedata
from collections.abc import Callable
from functools import lru_cache
from typing import TextIO, cast

import structlog

from monitor.model.settings import LogSettings

LIMIT = 300
"""Default length of a cleaned line."""

_WORD = 64
"""Longest text whose cleaned form is cached."""

_LONGEST = 16_384
"""Most characters that are processed, so that huge input costs little."""

_HIDDEN = "[redacted]"
_ELLIPSIS = " … "
_HEAD_SHARE = 0.3

_ANSI = re.compile(r"(?:\x1b\[|\x9b)[0-?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)?|\x1b[@-_]?")

# A name such as DB_PASSWORD, clientSecret or AWS_SECRET_ACCESS_KEY. In secretName and TOKEN_FILE the word is not the
# last one, and their values are what an operator needs to see.
_SECRET_NAME = (
    r"(?:password|passwd|passphrase|[_.-]pass|[_.-]pwd|[_.-]pat|secret|token|credentials?|jitconfig"  # noqa: S105 - a pattern
    r"|(?:api|access|account|private|secret)[_-]?key|_key(?:_base)?)(?:_?\d+)?"
)
_QUOTE = r"""(?:\\*["'])"""
_VALUE = r"""(?:"(?:\\.|[^"\\])*"|\\+".*?\\+"|'[^']*'|\\*["']?[^\s"']+)"""
_ASSIGNMENTS = (
    rf"{_SECRET_NAME} ?= ?(?! )",
    rf"{_SECRET_NAME}{_QUOTE}: ?",  # JSON
    rf"{_SECRET_NAME}{_QUOTE}?,? ?{_QUOTE}?value{_QUOTE}?: ?",  # an entry of a container's env
    # A colon also follows ordinary words, as in "failed to get token: 401".
    r"(?:password|(?-i:[A-Z]_(?:TOKEN|SECRET|KEY|PASS))): ?",
    r"--(?:password|token|jitconfig) ",
)


def _basic_credentials(match: re.Match[str]) -> str:
    """Hide the word after "Basic" if it encodes ``user:password``; "Basic checks" is the name of a job."""
    encoded = match[2]
    decoded = base64.b64decode(encoded[: len(encoded) // 4 * 4]).decode("ascii", "replace")
    return f"{match[1]}{_HIDDEN}" if ":" in decoded and decoded.isascii() and decoded.isprintable() else match[0]


_SECRETS: tuple[tuple[re.Pattern[str], str | Callable[[re.Match[str]], str]], ...] = (
    (re.compile(r"-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)"), _HIDDEN),
    # A whole token is recognized anywhere, also after %3D. A truncated one must begin a word, unlike "highs_solver".
    # The token of an installation may contain a JSON web token: ghs_APPID_JWT.
    (re.compile(r"(?:(?:gh[pousr]|npm)_[A-Za-z0-9]{30}|ghs_\d+_eyJ|github_pat_\d\w)(?:[\w.-]*\w)?", re.ASCII), _HIDDEN),
    (re.compile(r"(?<![A-Za-z0-9])gh[pousr]_(?=[a-z]*[A-Z0-9]|[a-z]{16})[A-Za-z0-9]{6}\w*", re.ASCII), _HIDDEN),
    # Any JSON web token, complete or truncated: the base64 of '{"' is eyJ. It is also in "surveyJobs".
    (re.compile(r"(?:(?<![a-z])eyJ[\w-]{12,}|eyJ(?:hbGci|0eXAi|raWQi)[\w-]*)(?:\.[\w-]*)*", re.ASCII), _HIDDEN),
    (re.compile(r"k8s-aws-v1\.[\w-]+", re.ASCII), _HIDDEN),
    # GitHub's tokens had no prefix before 2021: 40 hexadecimal digits.
    (re.compile(r"\b[0-9a-f]{40}\b"), _HIDDEN),
    (
        re.compile(r"(authorization\W{1,6}(?:bearer|basic)\s+|\bremoteauth\s+)[^\s\"',;]+", re.IGNORECASE),
        rf"\1{_HIDDEN}",
    ),
    # Without the header's name, "Bearer token tests" must stay: a credential is long, or has a digit.
    (re.compile(r"\b(bearer\s+)(?=\S{20}|\S*\d)[\w.~+/=-]{8,}", re.IGNORECASE), rf"\1{_HIDDEN}"),
    (re.compile(r"\b(basic\s+)([A-Za-z0-9+/]{4,})=*", re.IGNORECASE | re.ASCII), _basic_credentials),
    # A session's id is enough to end the session, so it is a secret too (ARC logs it at debug level).
    (re.compile(r"(session_?id\W{1,6}(?:3D)?)[0-9a-f][0-9a-f-]{7,}", re.IGNORECASE), rf"\1{_HIDDEN}"),
    (re.compile(r"(/sessions/)[0-9a-f-]{8,}", re.IGNORECASE), rf"\1{_HIDDEN}"),
    (re.compile(r"(://)[^\s/@:]*:[^\s/@]*@"), rf"\1{_HIDDEN}@"),
    (
        re.compile(r"([?&](?:access_?token|token|sig|signature|client_secret|code)=)[^&\s\"']+", re.IGNORECASE),
        rf"\1{_HIDDEN}",
    ),
    (re.compile(rf"({'|'.join(_ASSIGNMENTS)})(?!{re.escape(_HIDDEN)}){_VALUE}", re.IGNORECASE), rf"\1{_HIDDEN}"),
)


def redact(text: str) -> str:
    """Replace possible credentials by ``[redacted]``: tokens, JWTs, keys, session ids and passwords."""
    for pattern, instead in _SECRETS:
        text = pattern.sub(instead, text)
    return text


def strip_escapes(text: str) -> str:
    """Remove terminal escape sequences."""
    return _ANSI.sub("", text) if "\x1b" in text or "\x9b" in text else text


def plain(text: str) -> str:
    """Remove terminal escapes and unprintable characters, and collapse white space."""
    text = strip_escapes(text)
    if not text.isprintable():
        text = "".join(mark if mark.isprintable() else _replacement(mark) for mark in text)
    return " ".join(text.split())


def _replacement(mark: str) -> str:
    # Tabs, line breaks and unusual spaces separate words; other unprintable characters (zero width, bidi) are removed.
    return " " if mark.isspace() or unicodedata.category(mark).startswith("Z") else ""


def clean(text: str, limit: int = LIMIT) -> str:
    """Return one line of at most ``limit`` characters, safe for logs, metrics and pages.

    A long text loses its middle: an error chain names the failed operation at its start and the reason at its end.
    """
    return _clean_word(text, limit) if len(text) <= _WORD else _clean(text, limit)


@lru_cache(maxsize=8192)
def _plain_name(name: str) -> str:
    return plain(name)


def clean_name(name: str, limit: int = LIMIT) -> str:
    """Return the name of an object, repository or file as one bounded line.

    It is not redacted, because it is also a key: it is compared with other sources, and used in requests.
    """
    return _plain_name(name) if len(name) <= limit else shorten(plain(name[:_LONGEST]), limit)


def _clean(text: str, limit: int) -> str:
    if len(text) > _LONGEST:
        half = _LONGEST // 2
        text = text[:half] + text[-half:]
    return shorten(redact(plain(text)), limit)


# Phases and names of runner groups recur in every poll of every cluster.
_clean_word = lru_cache(maxsize=8192)(_clean)


def shorten(text: str, limit: int) -> str:
    """Cut out the middle of ``text`` so that at most ``limit`` characters are left."""
    if len(text) <= limit:
        return text
    room = limit - len(_ELLIPSIS)
    head = int(room * _HEAD_SHARE)
    return text[:head].rstrip() + _ELLIPSIS + text[len(text) - (room - head) :].lstrip()


class Sink:
    """Writes to the current ``sys.stderr``.

    Lines that can't be written (full disk, closed pipe or stream) are dropped, so that monitoring goes on.
    """

    def write(self, text: str) -> int:
        """Write, and ignore errors."""
        try:
            return sys.stderr.write(text)
        except (OSError, ValueError):
            return 0

    def flush(self) -> None:
        """Flush, and ignore errors."""
        try:
            sys.stderr.flush()
        except (OSError, ValueError):
            return


def _discard_output() -> None:
    """Discard output that can't be flushed; the interpreter would exit with status 120 otherwise."""
    try:
        sys.stderr.flush()
    except OSError:
        nowhere = os.open(os.devnull, os.O_WRONLY)
        os.dup2(nowhere, sys.stderr.fileno())
        os.close(nowhere)
    except ValueError:  # standard error is closed
        return


def configure(settings: LogSettings) -> None:
    """Configure logging for this process; libraries log from WARNING upwards."""
    atexit.unregister(_discard_output)
    atexit.register(_discard_output)
    level = logging.getLevelNamesMapping()[settings.level.upper()]
    shared: list[structlog.typing.Processor] = [
        structlog.contextvars.merge_contextvars,
        structlog.stdlib.add_log_level,
        structlog.processors.TimeStamper(fmt="iso", utc=True),
        structlog.processors.format_exc_info,
    ]
    renderer: structlog.typing.Processor = (
        structlog.processors.JSONRenderer()
        if settings.format == "json"
        # Without local variables, which are the default and contain tokens.
        else structlog.dev.ConsoleRenderer(
            colors=sys.stderr.isatty(), exception_formatter=structlog.dev.plain_traceback
        )
    )
    structlog.configure(
        processors=[*shared, renderer],
        wrapper_class=structlog.make_filtering_bound_logger(level),
        logger_factory=structlog.PrintLoggerFactory(cast("TextIO", Sink())),
        # Not cached: a cached logger would ignore the next call of this function.
        cache_logger_on_first_use=False,
    )
    handler = logging.StreamHandler(Sink())
    handler.setFormatter(structlog.stdlib.ProcessorFormatter(processor=renderer, foreign_pre_chain=shared))
    logging.basicConfig(level=logging.WARNING, handlers=[handler], force=True)
    # It warns of every skipped run; those are counted as a metric instead.
    logging.getLogger("apscheduler").setLevel(logging.ERROR)
    # It warns of every request that is not HTTP, which any client can send. A quieter setting is kept.
    serving = logging.getLogger("uvicorn.error")
    serving.setLevel(max(serving.level, logging.ERROR))
    # The schedule logs a failed job itself, in one line.
    logging.getLogger("apscheduler.executors").setLevel(logging.CRITICAL)
