"""Receive GitHub's ``workflow_job`` webhooks, as a separate application on its own address.

It verifies signatures, and passes genuine deliveries to a ``Sink`` that counts jobs. It responds quickly, because
GitHub waits only 10 seconds and does not retry by itself.
"""

import asyncio
import hashlib
import hmac
from collections.abc import Callable, Mapping
from typing import Protocol

import msgspec
import structlog
from starlette.applications import Starlette
from starlette.requests import ClientDisconnect, Request
from starlette.responses import PlainTextResponse, Response
from starlette.routing import Route

from monitor.model.errors import MonitorError, Unauthorised
from monitor.model.ports import Clock
from monitor.system.files import RenewedFile

MAX_BYTES = 1024 * 1024
"""Limit of a body; a ``workflow_job`` payload has about 30 KiB."""

BODY_WITHIN = 8.0
"""Seconds for receiving a body."""

CONNECTIONS = 64
"""Limit of open connections; GitHub needs few."""

SECRETS = 8
LOG_EVERY = 60.0
"""Minimum seconds between two logged refusals, because any client can cause them."""

EVENT = "workflow_job"
_WRONG_CONTENT_TYPE = "set the content type to application/json in the webhook's settings on GitHub"
_WRONG_EVENTS = "select the 'Workflow jobs' event in the webhook's settings on GitHub"

log = structlog.get_logger(__name__)


class _Hook(msgspec.Struct):
    events: list[str] = []


class _Ping(msgspec.Struct):
    """A ``ping`` with the webhook's settings, which GitHub sends when a webhook is created."""

    hook: _Hook = msgspec.field(default_factory=_Hook)


class Sink(Protocol):
    """Receives genuine deliveries."""

    def take(self, delivery: str, body: bytes) -> str:
        """Process a delivery, and return the result in a word."""

    def refuse(self) -> None:
        """Count a refused delivery."""


def secrets(path: str) -> Callable[[], tuple[bytes, ...]]:
    """Return a function for the secrets in a file, one per line; it reads the file again after a change.

    Several secrets allow a rotation. The function raises ``Unauthorised`` if the file can't be read or is invalid.
    """
    return RenewedFile(path, "webhook secret file", lambda text: _secrets(text, path)).value


def genuine(body: bytes, signature: str, known: tuple[bytes, ...]) -> bool:
    """Return whether ``X-Hub-Signature-256`` matches the body and one of the secrets, in constant time."""
    given = signature.encode("utf-8", "replace")
    matches = [
        hmac.compare_digest(f"sha256={hmac.new(one, body, hashlib.sha256).hexdigest()}".encode(), given)
        for one in known
    ]
    return any(matches)


def app(sinks: Mapping[str, Sink], known: Callable[[], tuple[bytes, ...]], clock: Clock) -> Starlette:
    """Return the application with the path ``POST /webhooks/{connection}``.

    Args:
        sinks: receivers of deliveries by connection name.
        known: returns the secrets; may raise a MonitorError.
        clock: to limit the logging of refusals.
    """
    receiver = _Receiver(sinks, known, clock)
    return Starlette(routes=[Route("/webhooks/{connection}", receiver.deliver, methods=["POST"])])


class _Receiver:
    """Responds to deliveries: 202 for accepted ones, otherwise the reason."""

    def __init__(self, sinks: Mapping[str, Sink], known: Callable[[], tuple[bytes, ...]], clock: Clock) -> None:
        self._sinks = sinks
        self._known = known
        self._clock = clock
        self._logged_at: float | None = None

    async def deliver(self, request: Request) -> Response:
        """Verify and process one delivery."""
        sink = self._sinks.get(request.path_params["connection"])
        if sink is None:
            return PlainTextResponse("unknown GitHub connection\n", 404)
        body = await received(request, MAX_BYTES)
        if isinstance(body, Response):
            return body
        try:
            known = self._known()
        except MonitorError as error:
            self._log(str(error), request)
            return PlainTextResponse("can't read the webhook secret; see the daemon's log\n", 503)
        if not genuine(body, request.headers.get("x-hub-signature-256", ""), known):
            sink.refuse()
            self._log("invalid signature; check that the webhook's secret matches webhook.secret_file", request)
            return PlainTextResponse("invalid signature\n", 401)
        event = request.headers.get("x-github-event", "")
        # Refuse the ping of a webhook with wrong settings: GitHub shows the error when the webhook is created.
        if not _json(request):
            return self._refuse(sink, request, 415, _WRONG_CONTENT_TYPE)
        if event == "ping" and not _sends_jobs(body):
            return self._refuse(sink, request, 422, _WRONG_EVENTS)
        if event != EVENT:
            return PlainTextResponse("event ignored\n")
        taken = sink.take(request.headers.get("x-github-delivery", ""), body)
        return PlainTextResponse(f"{taken}\n", 400 if taken == "unreadable" else 202)

    def _refuse(self, sink: Sink, request: Request, status: int, reason: str) -> Response:
        """Refuse a genuine delivery because the webhook's settings are wrong."""
        sink.refuse()
        self._log(reason, request)
        return PlainTextResponse(f"{reason}\n", status)

    def _log(self, reason: str, request: Request) -> None:
        now = self._clock.now()
        if self._logged_at is not None and now - self._logged_at < LOG_EVERY:
            return
        self._logged_at = now
        host = request.client.host if request.client else "?"
        log.warning(
            "webhook delivery rejected", connection=request.path_params["connection"], reason=reason, client=host
        )


async def received(request: Request, most: int) -> bytes | Response:
    """Return the whole body, or an error response if it is incomplete or has more than ``most`` bytes."""
    too_long = PlainTextResponse(f"request body is larger than {most} bytes\n", 413, {"connection": "close"})
    length = request.headers.get("content-length", "")
    if length.isascii() and length.isdigit() and (len(length) > 12 or int(length) > most):
        return too_long
    parts: list[bytes] = []
    size = 0
    try:
        async with asyncio.timeout(BODY_WITHIN):
            async for part in request.stream():
                size += len(part)
                if size > most:
                    return too_long
                parts.append(part)
    except TimeoutError:
        return PlainTextResponse("timed out reading the request body\n", 408, {"connection": "close"})
    except ClientDisconnect:
        return PlainTextResponse("client disconnected\n", 400)
    return b"".join(parts)


def _json(request: Request) -> bool:
    """Return whether the body is JSON; GitHub can also send forms."""
    return request.headers.get("content-type", "").partition(";")[0].strip().casefold() == "application/json"


def _sends_jobs(ping: bytes) -> bool:
    """Return whether the webhook of a ping sends jobs; true if the ping lists no events."""
    try:
        events = msgspec.json.decode(ping, type=_Ping).hook.events
    except (msgspec.DecodeError, UnicodeDecodeError):
        return True
    return not events or bool({EVENT, "*"}.intersection(events))


def _secrets(text: str, path: str) -> tuple[bytes, ...]:
    known = tuple(line.strip().encode() for line in text.splitlines() if line.strip())
    if not known or len(known) > SECRETS or "\ufffd" in text:
        raise Unauthorised(f"webhook secret file {path}: expected 1 to {SECRETS} secrets in UTF-8, one per line")
    return known
