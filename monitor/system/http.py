"""HTTP client. This is the only module that imports httpx.

Possible results of a request:

* a response, whatever its status: ``HttpResponse``; the caller checks the status
* connection refused or timed out, or an incomplete response in time: ``Unreachable``
* name resolution, proxy, TLS trust or no route: ``Transient`` with cause LOCAL, as the problem is on our side
* a broken, truncated or oversized response: ``Transient`` with cause UNREADABLE
"""

import asyncio
import errno
import socket
import ssl
import sys
from collections.abc import Awaitable, Callable, Iterator, Mapping, MutableMapping
from dataclasses import dataclass
from functools import partial
from typing import Any, NoReturn
from urllib.parse import urljoin, urlsplit

import httpx

from monitor import __version__
from monitor.model.errors import MonitorError, Permanent, Transient, Unreachable
from monitor.model.signal import UnknownCause
from monitor.system.files import read_certificates
from monitor.system.network import environment_proxy, isolate_lookups

_Message = MutableMapping[str, Any]
AsgiApp = Callable[
    [_Message, Callable[[], Awaitable[_Message]], Callable[[_Message], Awaitable[None]]], Awaitable[None]
]

USER_AGENT = f"arc-monitor/{__version__}"
MAX_BYTES = 16 * 1024 * 1024
_CONNECT_TIMEOUT = 5.0
_MAX_REDIRECTS = 3
_REDIRECTS = frozenset({307, 308})
"""Redirects that repeat the request with its method and body."""
_REDIRECTED_READS = frozenset({301, 302})
"""Redirects after which clients may turn any other method into a GET."""
_SENT_AGAIN = 2
"""How often a GET is repeated at most."""
_KEEP_ALIVE = 30.0

# Connection errors that concern our own machine, not the server.
_UNKNOWN_ISSUER = frozenset({2, 18, 19, 20, 21})
"""OpenSSL's X509_V_ERR codes for a chain that ends at no trusted CA, unlike a wrong name or an expired certificate."""
_TRUST_CA = "To trust a private CA, set SSL_CERT_FILE to its PEM file, or ca_file in the configuration"

_LOCAL_ERRNOS = frozenset(
    {errno.ENETUNREACH, errno.ENETDOWN, errno.EADDRNOTAVAIL, errno.EMFILE, errno.ENFILE, errno.EACCES, errno.EPERM}
)


@dataclass(frozen=True, slots=True)
class HttpResponse:
    """A complete response.

    Attributes:
        headers: by lower-case name; repeated ones are joined by a comma.
        body: decompressed.
    """

    status: int
    headers: Mapping[str, str]
    body: bytes


class HttpClient:
    """HTTP client for one origin. It sends nothing to any other one, so no header can leave the host.

    Redirects are followed only within the origin. GitHub redirects requests for a renamed repository, reads with 301
    and writes with 307: after 307 and 308 a write is repeated unchanged. Any other redirect is returned as the
    response. Proxies are taken from the environment.

    Args:
        base_url: scheme, host, port and path prefix; request paths are appended.
        timeout: seconds for one whole request, from connecting to the last byte.
        ca_file: PEM bundle to trust instead of the system's authorities.
        certificate: PEM files with a client certificate and its key, for a server that requires one.
        app: ASGI application to call in process instead of the network. If it raises ``ConnectionRefusedError`` or
            ``TimeoutError``, the host counts as unreachable; ``ConnectionResetError`` counts as a broken connection.
        max_bytes: largest accepted response.

    Raises:
        Permanent: the base URL, the CA file or the environment's proxy is unusable.
    """

    def __init__(
        self,
        base_url: str,
        *,
        timeout: float,
        ca_file: str = "",
        certificate: tuple[str, str] | None = None,
        app: AsgiApp | None = None,
        user_agent: str = USER_AGENT,
        max_bytes: int = MAX_BYTES,
    ) -> None:
        self._base = base_url.rstrip("/")
        self._origin = _origin(self._base)
        self._timeout = timeout
        self._max_bytes = max_bytes
        self._elsewhere = partial(
            HttpClient,
            timeout=timeout,
            ca_file=ca_file,
            certificate=certificate,
            app=app,
            user_agent=user_agent,
            max_bytes=max_bytes,
        )
        proxy = _proxy(self._base) if app is None else None
        self._proxied = proxy is not None
        self._client = httpx.AsyncClient(
            transport=None if app is None else httpx.ASGITransport(app),
            verify=_trust(self._origin[0], ca_file, certificate, in_process=app is not None),
            proxy=proxy,
            trust_env=False,
            follow_redirects=False,
            headers={"user-agent": user_agent},
            limits=httpx.Limits(max_connections=10, keepalive_expiry=_KEEP_ALIVE),
        )

    def __repr__(self) -> str:
        return f"HttpClient({self._base!r})"

    @property
    def base_url(self) -> str:
        """The base URL, without a trailing slash."""
        return self._base

    @property
    def timeout(self) -> float:
        """Default timeout of a request in seconds."""
        return self._timeout

    def elsewhere(self, base_url: str) -> "HttpClient":
        """Return a client for another origin, with the same timeout, trusted authorities and application.

        Raises:
            Permanent: the base URL is unusable.
        """
        return self._elsewhere(base_url)

    async def request(
        self,
        method: str,
        url_or_path: str,
        *,
        headers: Mapping[str, str] | None = None,
        params: Mapping[str, str | int] | None = None,
        json: object | None = None,
        timeout: float | None = None,  # noqa: ASYNC109 - the caller's deadline differs from request to request
    ) -> HttpResponse:
        """Send one request, and read the whole response.

        A GET whose connection breaks is sent again at once, as a server may close a kept one at any time.

        Args:
            method: such as ``GET``.
            url_or_path: path below the base URL, or a full URL of the same origin (from a ``Link`` header).
            headers: sent in addition to the client's own.
            params: query parameters.
            json: body; None for no body.
            timeout: seconds each time that it is sent; None for the client's default.

        Raises:
            Unreachable: connection refused, or no response in time.
            Transient: with cause LOCAL or UNREADABLE, as listed above; LOCAL also after ``close``.
            Permanent: the URL is invalid or belongs to another origin.
        """
        url = self._url(url_or_path)
        limit = self._timeout if timeout is None else timeout
        what = f"{method} {urlsplit(url).path} at {self._origin[1]}"
        left = _SENT_AGAIN if method == "GET" else 0
        handled = sys.exception()
        isolate_lookups()
        while True:
            try:
                async with asyncio.timeout(limit):
                    return await self._exchange(method, url, headers, params, json, limit)
            except httpx.InvalidURL:
                raise Permanent(f"{what}: invalid URL") from None
            except (httpx.HTTPError, OSError) as error:
                causes = tuple(_causes(error, handled))
                if not left or not _broken(causes):
                    self._fail(what, limit, error, causes)
                left -= 1

    async def close(self) -> None:
        """Close the connections."""
        await self._client.aclose()

    def _url(self, url_or_path: str) -> str:
        if "://" not in url_or_path:
            return f"{self._base}/{url_or_path.lstrip('/')}"
        if _origin(url_or_path) != self._origin:
            raise Permanent(f"request to {urlsplit(url_or_path).netloc} blocked: only {self._origin[1]} is allowed")
        return url_or_path

    async def _exchange(
        self,
        method: str,
        url: str,
        headers: Mapping[str, str] | None,
        params: Mapping[str, str | int] | None,
        json: object | None,
        limit: float,
    ) -> HttpResponse:
        timeout = httpx.Timeout(limit, connect=min(limit, _CONNECT_TIMEOUT))
        request = self._client.build_request(
            method, url, headers=headers, params=params or None, json=json, timeout=timeout
        )
        answer = await self._read(request)
        for _ in range(_MAX_REDIRECTS):
            target = self._redirected(request, answer)
            if not target:
                break
            request = self._client.build_request(method, target, headers=headers, json=json, timeout=timeout)
            answer = await self._read(request)
        return answer

    def _redirected(self, request: httpx.Request, answer: HttpResponse) -> str:
        """Return the target of a redirect within the origin; empty for any other response."""
        followed = _REDIRECTS | _REDIRECTED_READS if request.method == "GET" else _REDIRECTS
        if answer.status not in followed or "location" not in answer.headers:
            return ""
        try:
            target = urljoin(str(request.url), answer.headers["location"])
            return target if _origin(target) == self._origin else ""
        except (ValueError, Permanent):
            return ""

    async def _read(self, request: httpx.Request) -> HttpResponse:
        if self._client.is_closed:  # a poll may still run for a moment when the process ends
            raise Transient(f"{request.method} {request.url.path}: the HTTP client is closed", cause=UnknownCause.LOCAL)
        response = await self._client.send(request, stream=True)
        try:
            parts: list[bytes] = []
            size = 0
            async for part in response.aiter_bytes():
                size += len(part)
                if size > self._max_bytes:
                    raise Transient(
                        f"{request.method} {request.url.path} at {request.url.host}: response exceeds "
                        f"{self._max_bytes} bytes",
                        cause=UnknownCause.UNREADABLE,
                    )
                parts.append(part)
        finally:
            await response.aclose()
            # The two refer to each other, and would stay in memory until the next garbage collection.
            response.stream = httpx.ByteStream(b"")
        headers = {name.lower(): value for name, value in response.headers.items()}
        return HttpResponse(response.status_code, headers, b"".join(parts))

    def _fail(self, what: str, limit: float, error: Exception, causes: tuple[BaseException, ...]) -> NoReturn:
        # The library's error texts are left out: one of them quotes an invalid Authorization header.
        raise self._error_for(what, limit, error, causes) from None

    def _error_for(self, what: str, limit: float, error: Exception, causes: tuple[BaseException, ...]) -> MonitorError:
        if ours := _local(error, causes):
            return Transient(f"{what}: {ours}", cause=UnknownCause.LOCAL)
        if broken := _broken(causes):
            return Transient(f"{what}: {broken}", cause=UnknownCause.UNREADABLE)
        if self._proxied and isinstance(error, httpx.ConnectError | httpx.ConnectTimeout):
            return Transient(f"{what}: proxy unreachable", cause=UnknownCause.LOCAL)
        if isinstance(error, httpx.ConnectTimeout):
            return Unreachable(f"{what}: connection timed out")
        if isinstance(error, httpx.TimeoutException | TimeoutError):
            return Unreachable(f"{what}: no response within {limit:g}s")
        return Unreachable(f"{what}: connection refused")


def _local(error: Exception, causes: tuple[BaseException, ...]) -> str:
    """Return the problem on our own side; empty if there is none."""
    if isinstance(error, httpx.ProxyError):
        return "request rejected by the proxy"
    if isinstance(error, httpx.PoolTimeout | httpx.LocalProtocolError | httpx.UnsupportedProtocol):
        return f"HTTP client error ({type(error).__name__})"
    for cause in causes:
        if isinstance(cause, socket.gaierror):
            return "DNS lookup failed"
        if isinstance(cause, ssl.SSLCertVerificationError) and getattr(cause, "verify_code", 0) in _UNKNOWN_ISSUER:
            return f"TLS error ({cause.verify_message}). {_TRUST_CA}"
        if isinstance(cause, ssl.SSLError) and not isinstance(cause, ssl.SSLEOFError):
            return f"TLS error ({getattr(cause, 'verify_message', '') or cause.reason or 'handshake failed'})"
    numbers = {cause.errno for cause in causes if isinstance(cause, OSError) and cause.errno is not None}
    if numbers and numbers <= _LOCAL_ERRNOS:
        return f"local network error ({', '.join(sorted(errno.errorcode[number] for number in numbers))})"
    return ""


def _broken(causes: tuple[BaseException, ...]) -> str:
    """Return why a response that had started is unreadable; empty if none had started."""
    for cause in causes:
        if isinstance(cause, httpx.DecodingError):
            return "can't decode the response"
        if isinstance(cause, httpx.RemoteProtocolError):
            return "truncated or non-HTTP response"
        if isinstance(cause, httpx.ReadError | httpx.WriteError | httpx.CloseError):
            return "connection lost before the response was complete"
        if isinstance(cause, ssl.SSLEOFError):
            return "connection lost during the TLS handshake"
    if causes and isinstance(causes[0], ConnectionResetError):  # from an application in process, not wrapped by httpx
        return "connection lost before the response was complete"
    return ""


def _causes(error: BaseException, handled: BaseException | None) -> Iterator[BaseException]:
    """Yield the error and its causes, except for an error that the caller was already handling (``handled``)."""
    seen = {id(handled)}
    waiting: list[BaseException | None] = [error]
    while waiting:
        current = waiting.pop(0)
        if current is None or id(current) in seen:
            continue
        seen.add(id(current))
        yield current
        waiting += [current.__cause__, current.__context__]
        # Connecting to several addresses of one name raises a group.
        if isinstance(current, BaseExceptionGroup):
            waiting += current.exceptions


def _origin(url: str) -> tuple[str, str, int]:
    """Return scheme, host and port.

    Raises:
        Permanent: it is not an http or https URL.
    """
    try:
        parts = urlsplit(url)
        port = parts.port
    except ValueError:
        raise Permanent("invalid host or port in URL") from None
    if parts.scheme not in {"http", "https"} or not parts.hostname:
        raise Permanent(f"{parts.scheme}://{parts.hostname or ''} is not an http or https URL")
    return parts.scheme, parts.hostname.lower(), port or (443 if parts.scheme == "https" else 80)


def _proxy(url: str) -> str | None:
    """Return the environment's proxy for this URL; None if there is none."""
    proxy = environment_proxy(url, or_any=True)
    kind = proxy.partition("://")[0].lower()
    if proxy and kind not in {"http", "https"}:
        raise Permanent(f"the environment sets a {kind} proxy for {url}; only http and https proxies are supported")
    return proxy or None


def _trust(scheme: str, ca_file: str, certificate: tuple[str, str] | None, *, in_process: bool) -> ssl.SSLContext:
    """Return a TLS context with the trusted authorities and the client certificate, if there is one."""
    context = _authorities(scheme, ca_file, in_process=in_process)
    if certificate is not None:
        try:
            context.load_cert_chain(*certificate)
        except (OSError, ssl.SSLError) as error:
            raise Permanent(f"can't load certificate {certificate[0]}: {error.strerror or 'invalid PEM'}") from None
    return context


def _authorities(scheme: str, ca_file: str, *, in_process: bool) -> ssl.SSLContext:
    """Trust only the file's authorities if there is one, otherwise the system's and certifi's."""
    if ca_file:
        try:
            # Without any data it would trust the system's authorities.
            return ssl.create_default_context(cadata=read_certificates(ca_file) or "none")
        except ssl.SSLError:
            raise Permanent(f"can't load CA file {ca_file}: no PEM or DER certificates found") from None
        except OSError as error:
            raise Permanent(f"can't load CA file {ca_file}: {error.strerror}") from None
    if scheme == "http" or in_process:
        return ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context = httpx.create_ssl_context()
    context.load_default_certs()
    return context
