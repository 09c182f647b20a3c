"""The server on real loopback sockets: its limits, and that one bad client doesn't affect the others."""

import asyncio
import gzip
import json
import socket
import ssl
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path

import pytest
from structlog.testing import capture_logs
from support import samples
from support.clock import FakeClock
from support.web import tls_cert
from support.web.client import publish

from monitor.model.errors import Permanent
from monitor.web.app import PIECE, app
from monitor.web.publisher import Publisher
from monitor.web.server import Certificate, Connection, Limits, Server, listen, server

pytestmark = pytest.mark.anyio

SOON = Limits(connections=16, request=0.1, answer=0.1, header_bytes=4096)
PATIENT = Limits(connections=16, request=30.0, answer=30.0, header_bytes=4096)
GET = b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n"


async def until(condition: Callable[[], object]) -> None:
    while not condition():  # noqa: ASYNC110 - the server has no event for this
        await asyncio.sleep(0)


@dataclass
class Scene:
    port: int
    publisher: Publisher
    server: Server

    async def connect(self, context: ssl.SSLContext | None = None) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        return await asyncio.open_connection("127.0.0.1", self.port, ssl=context)

    async def ask(self, raw: bytes, context: ssl.SSLContext | None = None) -> bytes:
        """Send, and read until the other side has closed."""
        reader, writer = await self.connect(context)
        writer.write(raw)
        try:
            return await reader.read()
        finally:
            writer.close()

    async def healthy(self, context: ssl.SSLContext | None = None) -> bool:
        answer = await self.ask(GET.replace(b"\r\n\r\n", b"\r\nConnection: close\r\n\r\n"), context)
        return answer.startswith(b"HTTP/1.1 200") and answer.endswith(b"ok\n")

    def unread(self) -> int:
        """Return the number of buffered bytes that clients have not read."""
        connected = self.server.server_state.connections
        return sum(one.transport.get_write_buffer_size() for one in connected if isinstance(one, Connection))

    async def quiet(self) -> None:
        """Wait until no client is connected."""
        await until(lambda: not self.server.connections)


@asynccontextmanager
async def serving(
    limits: Limits, certificate: Certificate | None = None, *, buffer: int = 0, heartbeat: float = 15.0
) -> AsyncIterator[Scene]:
    publisher = Publisher()
    publish(publisher, samples.all_healthy())
    place = listen("127.0.0.1", 0, "web.listen")
    if buffer:
        place.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, buffer)
    served = app(publisher, FakeClock(samples.NOW), heartbeat=heartbeat)
    running = server(served, limits, certificate.context if certificate else None)
    task = asyncio.create_task(running.serve(sockets=[place]))
    try:
        yield Scene(place.getsockname()[1], publisher, running)
    finally:
        publisher.close()
        running.should_exit = True
        await task
        await end_accepting()


async def end_accepting() -> None:
    """Let asyncio close what it was still accepting: the loop's end alone would leave these sockets open."""
    await asyncio.sleep(0)
    accepting = [one for one in asyncio.all_tasks() if "_accept_connection" in repr(one.get_coro())]
    for one in accepting:
        one.cancel()
    await asyncio.gather(*accepting, return_exceptions=True)
    await asyncio.sleep(0)


UNENDED = {
    "nothing": b"",
    "half a line": b"GET /heal",
    "half the headers": b"GET /healthz HTTP/1.1\r\nHost: x\r\nX-A: 1\r\n",
    "a second request that does not end": GET + b"GET /heal",
    "a body that does not come": b"GET /healthz HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nabc",
    "a body that is refused and does not come": b"POST /healthz HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nabc",
}


@pytest.mark.parametrize("sent", UNENDED.values(), ids=list(UNENDED))
async def test_incomplete_request_is_dropped(sent: bytes) -> None:
    async with serving(SOON) as scene:
        reader, writer = await scene.connect()
        writer.write(sent)
        # Either EOF or a reset counts as dropped, and no connection remains.
        with suppress(ConnectionResetError):
            await reader.read()
        await scene.quiet()
        writer.close()
        assert await scene.healthy()


async def test_slow_bytes_do_not_extend_the_timeout() -> None:
    async with serving(replace(SOON, request=1.0)) as scene:
        reader, writer = await scene.connect()
        writer.write(b"GET /healthz HTTP/1.1\r\nX-A: ")
        ended = asyncio.create_task(reader.read())
        dripped = 0
        while not ended.done():
            writer.write(b"a")
            dripped += 1
            await asyncio.sleep(0.005)
        assert dripped > 2, "it was not dropped at once either"
        writer.close()
        await asyncio.gather(ended, return_exceptions=True)
        await scene.quiet()


async def test_keep_alive_connection_is_reused() -> None:
    async with serving(SOON) as scene:
        reader, writer = await scene.connect()
        for _ in range(3):
            writer.write(GET)
            assert (await reader.readuntil(b"ok\n")).startswith(b"HTTP/1.1 200")
        writer.close()


TOO_MUCH = {
    "a header": b"GET / HTTP/1.1\r\nHost: x\r\nX-A: " + b"a" * 10_000 + b"\r\n\r\n",
    "many headers": b"GET / HTTP/1.1\r\nHost: x\r\n" + b"X-A: b\r\n" * 2_000 + b"\r\n",
    "a target": b"GET /" + b"a" * 10_000 + b" HTTP/1.1\r\nHost: x\r\n\r\n",
    "no HTTP": b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + b"\x00" * 64 + b"\r\n\r\n",
    "two lengths": b"GET / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
}


@pytest.mark.parametrize("sent", TOO_MUCH.values(), ids=list(TOO_MUCH))
async def test_oversized_or_malformed_request_is_rejected(sent: bytes) -> None:
    async with serving(PATIENT) as scene:
        try:
            answer = await scene.ask(sent)
        except ConnectionResetError:  # the client was still sending
            answer = b""
        assert answer == b"" or answer.startswith((b"HTTP/1.1 400", b"HTTP/1.1 431"))
        await scene.quiet()
        assert await scene.healthy()


HELD = {"nothing": b"", "half a request": b"GET /heal", "an event stream": b"GET /events HTTP/1.1\r\nHost: x\r\n\r\n"}


@pytest.mark.parametrize("sent", HELD.values(), ids=list(HELD))
@pytest.mark.parametrize("tls", [False, True], ids=["http", "https"])
async def test_a_health_check_is_answered_while_others_hold_every_connection(
    tmp_path: Path, sent: bytes, tls: bool
) -> None:
    certificate = tls_cert.write(tmp_path) if tls else None
    context = trusting(certificate[0]) if certificate else None
    served = serving(PATIENT, Certificate(*map(str, certificate)) if certificate else None)
    async with served as scene, AsyncExitStack() as stack:
        with capture_logs() as logged:
            for number in range(2 * PATIENT.connections):
                if sent:
                    _, writer = await scene.connect(context)
                    writer.write(sent)
                    stack.callback(writer.close)
                else:  # not even a TLS handshake
                    held = socket.create_connection(("127.0.0.1", scene.port))
                    stack.callback(held.close)
                    await asyncio.sleep(0)
                assert scene.server.connections <= PATIENT.connections
                if not number % 8:
                    assert await scene.healthy(context)
        (line,) = logged
        assert line["event"] == "too many connections; closing older ones"


async def test_a_client_that_is_being_answered_stays_while_others_only_connect() -> None:
    async with serving(PATIENT) as scene, AsyncExitStack() as stack:
        reader, writer = await scene.connect()
        writer.write(b"GET /events HTTP/1.1\r\nHost: x\r\n\r\n")
        await reader.readuntil(b'{"version":1}')
        for _ in range(5 * PATIENT.connections):
            stack.callback(socket.create_connection(("127.0.0.1", scene.port)).close)
            await asyncio.sleep(0)
        publish_again(scene.publisher)
        assert await reader.readuntil(b'{"version":2}')
        writer.close()


async def test_a_client_that_disconnected_before_it_was_accepted_is_not_counted() -> None:
    async with serving(SOON) as scene:
        gone = socket.socket()
        gone.close()
        client = Connection(scene.server.config, scene.server.server_state, asyncio.get_running_loop(), SOON, print)
        scene.server._open[client] = gone
        await scene.server._take(client, gone)
        assert not scene.server.connections


async def test_stalled_reader_is_dropped() -> None:
    async with serving(SOON, buffer=4096) as scene:
        publish(scene.publisher, samples.large(100, 4))
        reader, writer = await scene.connect()
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        transport = writer.transport
        assert isinstance(transport, asyncio.ReadTransport)
        transport.pause_reading()
        writer.write(b"GET /api/v1/status HTTP/1.1\r\nHost: x\r\n\r\n")
        await until(lambda: scene.server.connections)
        await scene.quiet()
        writer.close()
        del reader
        assert await scene.healthy()


@pytest.mark.parametrize("path", ["/api/v1/status", "/metrics"])
async def test_stalled_reader_buffers_only_part_of_a_response(path: str) -> None:
    """Otherwise a few hundred stalled readers would each hold a copy of a large fleet's status."""
    async with serving(PATIENT, buffer=4096) as scene:
        publish(scene.publisher, samples.large(100, 8))
        newest = scene.publisher.newest
        assert newest is not None
        assert min(map(len, map(gzip.decompress, (newest.packed, newest.metrics.text_gzip)))) > 8 * PIECE
        _, writer = await scene.connect()
        transport = writer.transport
        assert isinstance(transport, asyncio.ReadTransport)
        transport.pause_reading()
        writer.write(f"GET {path} HTTP/1.1\r\nHost: x\r\n\r\n".encode())
        await until(scene.unread)
        assert scene.unread() < 4 * PIECE
        writer.close()


async def test_unread_stream_is_dropped_and_frees_its_slot() -> None:
    async with serving(SOON, buffer=4096) as scene:
        _, writer = await scene.connect()
        transport = writer.transport
        assert isinstance(transport, asyncio.ReadTransport)
        transport.pause_reading()
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        writer.write(b"GET /events HTTP/1.1\r\nHost: x\r\n\r\n")
        await until(lambda: scene.publisher.subscribers)
        while scene.server.connections:
            publish_again(scene.publisher)
            await asyncio.sleep(0)
        await until(lambda: not scene.publisher.subscribers)
        writer.close()


def publish_again(publisher: Publisher) -> None:
    newest = publisher.newest
    assert newest is not None
    publisher.publish(samples.all_healthy(), newest.packed, newest.metrics, newest.at)


def trusting(file: Path) -> ssl.SSLContext:
    return ssl.create_default_context(cafile=str(file))


async def test_a_renewed_certificate_is_used_from_the_next_connection_on(tmp_path: Path) -> None:
    files = tls_cert.write(tmp_path)
    async with serving(PATIENT, Certificate(*map(str, files))) as scene:
        before = trusting(files[0])
        assert await scene.healthy(before)
        _, open_before = await scene.connect(before)
        tls_cert.write(tmp_path)
        assert await scene.healthy(trusting(files[0]))
        with pytest.raises(ssl.SSLCertVerificationError):
            await scene.healthy(before)
        assert not open_before.is_closing(), "what was connected stays connected"
        open_before.close()


async def test_a_certificate_that_does_not_fit_its_key_is_not_used(tmp_path: Path) -> None:
    files = tls_cert.write(tmp_path)
    trusted = trusting(files[0])
    async with serving(PATIENT, Certificate(*map(str, files))) as scene:
        with capture_logs() as logged:
            files[0].write_bytes(tls_cert.make()[0])
            assert await scene.healthy(trusted)
            assert await scene.healthy(trusted)
            files[1].unlink()
            assert await scene.healthy(trusted)
        assert [line["event"] for line in logged] == ["certificate reload failed; keeping the previous certificate"] * 2
        tls_cert.write(tmp_path)
        assert await scene.healthy(trusting(files[0]))


async def test_a_handshake_that_does_not_end_is_dropped(tmp_path: Path) -> None:
    files = tls_cert.write(tmp_path)
    async with serving(SOON, Certificate(*map(str, files))) as scene:
        reader, writer = await scene.connect()
        writer.write(b"\x16\x03\x01")
        await until(lambda: scene.server.connections)
        await reader.read()
        await scene.quiet()
        writer.close()
        assert await scene.healthy(trusting(files[0]))


def test_invalid_certificate_gives_a_one_line_error(tmp_path: Path) -> None:
    files = tls_cert.write(tmp_path)
    with pytest.raises(Permanent, match=r"can't load certificate .*: No such file or directory; set web\.tls"):
        Certificate(str(tmp_path / "nothing"), str(files[1]))
    files[0].write_text("no PEM")
    with pytest.raises(Permanent, match=r"can't load certificate .*; set web.tls to a PEM certificate and key"):
        Certificate(*map(str, files))


async def test_a_websocket_is_an_ordinary_request() -> None:
    upgrade = b"GET /healthz HTTP/1.1\r\nHost: x\r\nConnection: Upgrade, close\r\nUpgrade: websocket\r\n\r\n"
    async with serving(PATIENT) as scene:
        assert (await scene.ask(upgrade)).startswith(b"HTTP/1.1 200")


async def test_status_is_complete_over_a_socket() -> None:
    async with serving(PATIENT) as scene:
        answer = await scene.ask(b"GET /api/v1/status HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        assert json.loads(answer.partition(b"\r\n\r\n")[2])["pools"]
