"""Allow only GET and HEAD, and require a token if one is configured. Only ``/act`` takes forms, if actions are allowed.

The token is sent as ``Authorization: Bearer TOKEN``, or as the password of HTTP Basic with any user name. Browsers
prompt for the latter, and send it with the page's own requests too.

Without a token, a local-only address is no protection from a website that a local user visits. The site can make
its own name resolve to 127.0.0.1 (DNS rebinding), and the browser then treats our answers as the website's. Such a
request differs only in its ``Host``. Metrics and probes are answered under any name, as monitoring systems need.
"""

import base64
import binascii
import hmac
from collections.abc import Callable
from dataclasses import dataclass
from ipaddress import ip_address
from urllib.parse import urlsplit

import structlog
from starlette.datastructures import Headers, QueryParams
from starlette.responses import PlainTextResponse, Response
from starlette.types import ASGIApp, Receive, Scope, Send

from monitor.model.errors import MonitorError, Unauthorised
from monitor.model.ports import Clock
from monitor.status.actions import PATH as ACT
from monitor.system.files import RenewedFile
from monitor.system.log import clean
from monitor.web.host_names import OwnNames, machine_names

MOST_TOKENS = 8
SHORTEST_TOKEN = 16
LOG_EVERY = 60.0
"""Minimum seconds between two logged refusals, because any client can cause them."""

METHODS = ("GET", "HEAD")
REALM = "arc-monitor"

log = structlog.get_logger(__name__)

Tokens = Callable[[], tuple[bytes, ...]]
"""Returns the valid tokens; may raise a MonitorError."""


@dataclass(frozen=True, slots=True)
class AccessRules:
    """Access rules.

    Attributes:
        tokens: returns the valid tokens; None if no token is required.
        open_paths: paths that never require a token.
        local_only: without a token, answer only local clients, except on ``PROBED`` paths.
        host: public name of the page; empty if unknown.
        actions: operators may confirm actions on ``/act``. A signed link is enough there, in place of a token.
        listen_host: the name or address that the server is configured to listen on.
        own_names: returns the names of this machine; may block.
    """

    tokens: Tokens | None = None
    open_paths: tuple[str, ...] = ()
    local_only: bool = False
    host: str = ""
    actions: bool = False
    listen_host: str = ""
    own_names: Callable[[], frozenset[str]] = machine_names


PROBED = ("/metrics", "/healthz", "/readyz")
"""Paths for Prometheus and the kubelet, which are never local clients of a pod."""

_PRIVATE = (".localhost", ".local", ".internal", ".svc")
"""Domain suffixes that no website can have."""


def is_local(scope: Scope) -> bool:
    """Return whether the client is on this machine or in this pod, or comes through ``kubectl port-forward``.

    A port forward connects to localhost inside the pod. A service mesh uses other loopback addresses (127.0.0.6).
    """
    client = scope.get("client")
    return client is not None and client[0].removeprefix("::ffff:") in {"127.0.0.1", "::1"}


def is_rebound(host: str, port: int | None, *known: str) -> bool:
    """Return whether a local request's ``Host`` may be the name of a website that resolves to a loopback address.

    A browser names the port that it connects to, except 80 and 443. Requests through a reverse proxy have the proxy's
    port, normally one of these two.

    Args:
        host: the header; HTTP/1.0 clients may send none.
        port: the port that the server listens on.
        known: names of the page and of this machine, in lower case.
    """
    try:
        parts = urlsplit(f"//{host}")
        name, named = (parts.hostname or "").rstrip("."), parts.port
    except ValueError:
        return True
    if (named in {None, 80, 443} and port not in {80, 443}) or "." not in name or name in known:
        return False
    return not name.endswith(_PRIVATE) and not _is_address(name)


def is_foreign(headers: Headers, known: str = "") -> bool:
    """Return whether a form may come from another website, based on browser headers that no page can set.

    Browsers send ``Sec-Fetch-Site`` only with HTTPS and to localhost, and ``Origin`` with every form. Programs send
    neither, and no website can use their tokens. The forms also have their own secret.

    Args:
        headers: of the request.
        known: public name of the page, for a proxy that changes ``Host``.
    """
    site = headers.get("sec-fetch-site")
    if site is not None:
        return site != "same-origin"
    origin = headers.get("origin")
    if origin is None:
        return False
    try:
        parts = urlsplit(origin)
        return not parts.netloc or (parts.netloc != headers.get("host") and parts.hostname != known)
    except ValueError:
        return True


def _is_address(name: str) -> bool:
    try:
        ip_address(name)
    except ValueError:
        return False
    return True


def tokens(path: str) -> Tokens:
    """Return a function for the tokens in a file, one per line; it reads the file again after a change.

    Several tokens allow a rotation. The function raises ``Unauthorised`` if the file can't be read or is invalid.
    """
    return RenewedFile(path, "web token file", lambda text: _tokens(text, path)).value


def presented(authorization: str) -> bytes:
    """Return the token of an ``Authorization`` header; empty if there is none."""
    scheme, _, value = authorization.strip().partition(" ")
    return value.strip().encode("utf-8", "replace") if scheme.lower() == "bearer" else _basic(authorization)[1]


def user(authorization: str) -> str:
    """Return the user name of HTTP Basic, which is not verified; empty if there is none."""
    return _basic(authorization)[0].decode("utf-8", "replace")


def _basic(authorization: str) -> tuple[bytes, bytes]:
    """Return user name and password of HTTP Basic; both empty if there are none."""
    scheme, _, value = authorization.strip().partition(" ")
    if scheme.lower() != "basic":
        return b"", b""
    try:
        name, _, password = base64.b64decode(value.strip(), validate=True).partition(b":")
    except (binascii.Error, ValueError):
        return b"", b""
    return name, password


def known(token: bytes, good: tuple[bytes, ...]) -> bool:
    """Return whether the token is valid, in constant time."""
    return any([hmac.compare_digest(token, one) for one in good])  # noqa: C419 - the list compares all, for constant time


class AccessControl:
    """Middleware that enforces the access rules.

    Args:
        app: the application.
        clock: to limit the logging of refusals.
        access: who may read and act.
    """

    def __init__(self, app: ASGIApp, clock: Clock, access: AccessRules) -> None:
        self.app = app
        self._clock = clock
        self._access = access
        self._own_names = OwnNames(clock, access.own_names)
        self._logged_at: float | None = None

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass the request on or refuse it."""
        refusal = await self._refusal(scope)
        await (refusal or self.app)(scope, receive, send)

    async def _refusal(self, scope: Scope) -> Response | None:
        acts = self._access.actions and scope["path"] == ACT
        if acts and scope["method"] == "POST":
            if is_foreign(Headers(scope=scope), self._access.host):
                self._log("cross-site form submission", scope)
                return PlainTextResponse("cross-site form submission rejected; nothing was changed\n", 403)
        elif scope["method"] not in METHODS:
            return PlainTextResponse(
                "method not allowed: this endpoint only supports GET and HEAD\n",
                405,
                {"Allow": ", ".join(METHODS), "Connection": "close"},
            )
        linked = acts and bool(QueryParams(scope["query_string"]).get("token"))
        if self._access.tokens is None or linked or scope["path"] in self._access.open_paths:
            return await self._without_token(scope, linked=linked)
        try:
            good = self._access.tokens()
        except MonitorError as error:
            self._log(str(error), scope)
            return PlainTextResponse("can't read the token file; see the daemon's log\n", 503)
        given = presented(Headers(scope=scope).get("authorization", ""))
        if known(given, good):
            return None
        self._log("invalid token" if given else "missing token", scope)
        refused = PlainTextResponse(
            "authentication required: send a bearer token, or use it as the HTTP Basic password\n", 401
        )
        refused.headers.append("WWW-Authenticate", f'Basic realm="{REALM}", charset="UTF-8"')
        refused.headers.append("WWW-Authenticate", f'Bearer realm="{REALM}"')
        return refused

    async def _without_token(self, scope: Scope, *, linked: bool) -> Response | None:
        if scope["path"] in PROBED:
            return None
        if not is_local(scope):
            if not self._access.local_only or linked:
                return None
            self._log("remote access requires a token", scope)
            return PlainTextResponse(
                "only local clients are allowed, because no token is configured; use kubectl port-forward, set"
                " web.token_file, or set web.open_to to all\n",
                403,
            )
        host, server = Headers(scope=scope).get("host", ""), scope.get("server")
        port, configured = server[1] if server else None, (self._access.host, self._access.listen_host.lower())
        if not is_rebound(host, port, *configured) or not is_rebound(host, port, *await self._own_names.get()):
            return None
        self._log("unrecognized Host header", scope)
        return PlainTextResponse(
            "unrecognized host name; use localhost, an IP address or this machine's host name, or set"
            " alertmanager.page_url to the public URL\n",
            421,
        )

    def _log(self, reason: str, scope: Scope) -> None:
        now = self._clock.now()
        if self._logged_at is not None and now - self._logged_at < LOG_EVERY:
            return
        self._logged_at = now
        client = scope.get("client")
        path = clean(scope["path"])
        log.warning("request rejected", path=path, reason=reason, client=client[0] if client else "?")


def _tokens(text: str, path: str) -> tuple[bytes, ...]:
    found = [line.strip() for line in text.splitlines() if line.strip()]
    usable = all(len(one) >= SHORTEST_TOKEN and one.isascii() and " " not in one for one in found)
    if not usable or not 0 < len(found) <= MOST_TOKENS:
        raise Unauthorised(
            f"web token file {path}: expected 1 to {MOST_TOKENS} tokens, one per line. Each must be at least"
            f" {SHORTEST_TOKEN} ASCII characters with no spaces. To generate one, run: openssl rand -hex 32"
        )
    return tuple(one.encode() for one in found)
