"""Run uvicorn with timeouts for slow clients, a connection limit, and reloading of renewed certificates."""

import asyncio
import contextlib
import itertools
import socket
import ssl
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import h11
import structlog
import uvicorn
from starlette.responses import PlainTextResponse
from starlette.types import ASGIApp, Receive, Scope, Send
from uvicorn.protocols.http.h11_impl import H11Protocol
from uvicorn.server import ServerState

from monitor.model.errors import Permanent

log = structlog.get_logger(__name__)

_Stamp = tuple[tuple[int, int, int], ...]


class Certificate:
    """TLS context of a certificate and its key, loaded again when the files change.

    While the new files are unreadable or do not match (only one is renewed yet), the previous pair stays in use.

    Args:
        cert_file: PEM, our certificate followed by the intermediate ones.
        key_file: PEM, its unencrypted key.

    Raises:
        Permanent: the first pair is unusable.
    """

    def __init__(self, cert_file: str, key_file: str) -> None:
        self._files = (Path(cert_file), Path(key_file))
        self._stamp = self._stat()
        self._warned: _Stamp | None = None
        try:
            self._context = self._load()
        except OSError as error:
            raise Permanent(f"{self._describe(error)}; set web.tls to a PEM certificate and key") from None

    def context(self) -> ssl.SSLContext:
        """Return the context for a new connection."""
        stamp = self._stat()
        if stamp != self._stamp:
            self._renew(stamp)
        return self._context

    def _renew(self, stamp: _Stamp) -> None:
        try:
            self._context = self._load()
        except OSError as error:
            if stamp != self._warned:
                self._warned = stamp
                log.warning("certificate reload failed; keeping the previous certificate", reason=self._describe(error))
            return
        self._stamp = stamp
        log.info("certificate reloaded", cert_file=str(self._files[0]))

    def _load(self) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.minimum_version = ssl.TLSVersion.TLSv1_2
        context.set_alpn_protocols(["http/1.1"])
        # An empty password makes an encrypted key an error; otherwise OpenSSL would prompt on the terminal.
        context.load_cert_chain(*self._files, password=str)
        return context

    def _stat(self) -> _Stamp:
        found = []
        for file in self._files:
            try:
                stat = file.stat()
            except OSError:
                found.append((0, 0, 0))
            else:
                found.append((stat.st_mtime_ns, stat.st_size, stat.st_ino))
        return tuple(found)

    def _describe(self, error: OSError) -> str:
        why = getattr(error, "reason", "") or error.strerror or "not in PEM format"
        return f"can't load certificate {self._files[0]} with key {self._files[1]}: {why}"


Context = Callable[[], ssl.SSLContext]
"""Returns the TLS context for a new connection."""


@dataclass(frozen=True, slots=True)
class Limits:
    """Limits of one server.

    Attributes:
        connections: open connections, including TLS handshakes; above the limit, a new one replaces an older one.
        request: seconds for a TLS handshake, and for receiving a complete request.
        answer: seconds that a client may leave sent data unread.
        header_bytes: maximum size of a request's first line and headers.
    """

    connections: int = 256
    request: float = 10.0
    answer: float = 30.0
    header_bytes: int = 16 * 1024


class Connection(H11Protocol):
    """HTTP/1.1 connection with timeouts for slow requests and slow readers, which uvicorn lacks.

    ``_request`` runs from the start of a connection or of a later request until the request is complete; further bytes
    do not extend it. ``_answer`` runs while the client does not read the response.
    """

    def __init__(
        self,
        config: uvicorn.Config,
        state: ServerState,
        loop: asyncio.AbstractEventLoop,
        limits: Limits,
        gone: "Callable[[Connection], None]",
    ) -> None:
        super().__init__(config, state, {}, loop)
        self._gone = gone
        self._limits = limits
        self._request: asyncio.TimerHandle | None = None
        self._answer: asyncio.TimerHandle | None = None

    @property
    def idle(self) -> bool:
        """Whether no response is being prepared or sent."""
        return self.cycle is None or self.cycle.response_complete

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]  # as uvicorn has it
        """Start the request timer."""
        super().connection_made(transport)
        self._request = self.loop.call_later(self._limits.request, self.drop)

    def connection_lost(self, exc: Exception | None) -> None:
        """Cancel the timers, and stop counting the connection."""
        super().connection_lost(exc)
        self._gone(self)
        for timer in (self._request, self._answer):
            if timer is not None:
                timer.cancel()

    def data_received(self, data: bytes) -> None:
        """Parse received data and update the request timer."""
        super().data_received(data)
        self._look()

    def on_response_complete(self) -> None:
        """Update the request timer, because part of the next request may be buffered."""
        super().on_response_complete()
        self._look()

    def pause_writing(self) -> None:
        """Start the response timer, because the write buffer is full."""
        super().pause_writing()
        self._wait_for_reader()

    def resume_writing(self) -> None:
        """Stop the response timer, because the client has read."""
        super().resume_writing()
        if self._answer is not None and not self.transport.is_closing():
            self._answer.cancel()
            self._answer = None

    def _look(self) -> None:
        """Start, keep or cancel the request timer."""
        if self.transport.is_closing():
            self._wait_for_reader()
        if not self._incomplete():
            if self._request is not None:
                self._request.cancel()
                self._request = None
        elif self._request is None:
            self._request = self.loop.call_later(self._limits.request, self.drop)

    def _incomplete(self) -> bool:
        if self.conn.their_state is h11.IDLE:
            return bool(self.conn.trailing_data[0])
        return self.conn.their_state is h11.SEND_BODY

    def _wait_for_reader(self) -> None:
        if self._answer is None:
            self._answer = self.loop.call_later(self._limits.answer, self.drop)

    def drop(self) -> None:
        """Close the connection at once, without sending what is buffered."""
        self.transport.abort()


ENDS_WITHIN = 5.0
"""Seconds that running responses get at shutdown."""

_LOG_EVERY = 60.0
_SHORT_OF_SOCKETS = 1.0


class Server(uvicorn.Server):
    """uvicorn server without signal handlers, which accepts and counts connections itself.

    uvicorn counts a connection only after its first request, but connections that send nothing, or never finish the TLS
    handshake, use sockets too. Each connection gets the current TLS context, so that a renewed certificate is used from
    the next one on.
    """

    def __init__(self, config: uvicorn.Config, limits: Limits, tls: Context | None) -> None:
        super().__init__(config)
        self._limits = limits
        self._tls = tls
        self._accepting: list[asyncio.Task[None]] = []
        self._taking: set[asyncio.Task[None]] = set()
        self._open: dict[Connection, socket.socket] = {}  # oldest first
        self._logged_at: float | None = None

    @property
    def connections(self) -> int:
        """Number of open connections, including those in a TLS handshake."""
        return len(self._open)

    @contextlib.contextmanager
    def capture_signals(self) -> Iterator[None]:
        """Do nothing: the daemon handles signals."""
        yield

    async def startup(self, sockets: list[socket.socket] | None = None) -> None:
        """Start accepting connections."""
        self.servers = []
        self._accepting = [asyncio.create_task(self._accept(place)) for place in sockets or []]
        self.started = True

    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        """Stop accepting connections, and let running responses end."""
        for task in (*self._accepting, *self._taking):
            task.cancel()
        await asyncio.gather(*self._accepting, *self._taking, return_exceptions=True)
        await super().shutdown(sockets)

    async def _accept(self, place: socket.socket) -> None:
        loop = asyncio.get_running_loop()
        place.setblocking(False)
        while True:
            try:
                connection, _ = await loop.sock_accept(place)
            except OSError as error:
                self._warn("failed to accept a connection", reason=error.strerror)
                await asyncio.sleep(_SHORT_OF_SOCKETS)
                continue
            if self.connections >= self._limits.connections:
                self._make_room()
                self._warn("too many connections; closing older ones", most=self._limits.connections)
            client = Connection(self.config, self.server_state, loop, self._limits, self._gone)
            self._open[client] = connection
            task = asyncio.create_task(self._take(client, connection))
            self._taking.add(task)
            task.add_done_callback(self._taking.discard)
            await asyncio.sleep(0)  # sock_accept does not yield while connections wait: serve the accepted ones too

    def _make_room(self) -> None:
        """Close the oldest idle connection of the older half, or the oldest one if none of them is idle.

        Refusing new connections instead would let clients that only connect block health checks. The newer half
        stays, so that a new client has time to send its request.
        """
        older = itertools.islice(self._open, len(self._open) // 2)
        leaving = next((one for one in older if one.idle), None) or next(iter(self._open))
        connection = self._open.pop(leaving)
        if leaving.transport:
            leaving.drop()
        else:  # in its TLS handshake, which fails now
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    async def _take(self, client: Connection, connection: socket.socket) -> None:
        loop, limits = asyncio.get_running_loop(), self._limits
        context = self._tls() if self._tls else None
        waits = limits.request if context else None
        try:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if hasattr(socket, "TCP_USER_TIMEOUT"):  # without it, the kernel detects a dead peer later
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, int(limits.answer * 1000))
            await loop.connect_accepted_socket(
                lambda: client,
                connection,
                ssl=context,
                ssl_handshake_timeout=waits,
                ssl_shutdown_timeout=waits,
            )
        except OSError:  # the client disconnected, or the TLS handshake failed or timed out
            connection.close()
            self._gone(client)

    def _gone(self, client: Connection) -> None:
        self._open.pop(client, None)

    def _warn(self, what: str, **more: object) -> None:
        now = asyncio.get_running_loop().time()
        if self._logged_at is None or now - self._logged_at >= _LOG_EVERY:
            self._logged_at = now
            log.warning(what, **more)


class Bounded:
    """Refuses requests whose headers are too large in total.

    The parser limits only incomplete headers; it accepts any size that arrives in one piece.
    """

    def __init__(self, app: ASGIApp, most: int) -> None:
        self.app = app
        self._most = most

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass the request on or refuse it."""
        parts = [scope["raw_path"], scope["query_string"], *(part for header in scope["headers"] for part in header)]
        if sum(map(len, parts)) > self._most:
            refusal = PlainTextResponse("request headers are too large\n", 431, {"Connection": "close"})
            await refusal(scope, receive, send)
        else:
            await self.app(scope, receive, send)


def server(app: ASGIApp, limits: Limits = Limits(), tls: Context | None = None) -> Server:
    """Return a server for the application; ``tls`` is None for plain HTTP."""
    config = uvicorn.Config(
        Bounded(app, limits.header_bytes),
        http=H11Protocol,
        ws="none",
        log_config=None,
        access_log=False,
        lifespan="off",
        server_header=False,
        proxy_headers=False,  # any client could claim to be another one
        h11_max_incomplete_event_size=limits.header_bytes,
        timeout_graceful_shutdown=int(ENDS_WITHIN),
    )
    return Server(config, limits, tls)


def listen(host: str, port: int, key: str) -> socket.socket:
    """Return a listening socket; created early, so that an address in use is reported before anything else starts.

    Args:
        host: name or address.
        port: 0 for any free one.
        key: configuration key of the address, for the error text.

    Raises:
        Permanent: the address can't be used.
    """
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    listening = socket.socket(family, socket.SOCK_STREAM, socket.IPPROTO_TCP)
    listening.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    try:
        listening.bind((host, port))
    except OSError as error:
        listening.close()
        raise Permanent(f"can't listen on {host}:{port}: {error.strerror}; set {key} to a free address") from error
    listening.listen()
    return listening
