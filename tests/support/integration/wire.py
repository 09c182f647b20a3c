"""A loopback TCP proxy that forwards data unchanged and can be cut."""

import asyncio
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from urllib.parse import urlsplit

TIMEOUT = 10.0


class CuttableProxy:
    """Forwards connections to one server until it is cut; then it resets them all and accepts no more."""

    def __init__(self, url: str) -> None:
        self._host, self._port = urlsplit(url).hostname, urlsplit(url).port
        self._loop = asyncio.new_event_loop()
        self._writers: set[asyncio.StreamWriter] = set()
        self._cut = threading.Event()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()
        start = asyncio.start_server(self._carry, "127.0.0.1", 0)
        self._server = asyncio.run_coroutine_threadsafe(start, self._loop).result(TIMEOUT)
        self.port: int = self._server.sockets[0].getsockname()[1]

    def cut(self) -> None:
        """Nothing passes any more, from now on."""
        asyncio.run_coroutine_threadsafe(self._hang_up(), self._loop).result(TIMEOUT)

    def close(self) -> None:
        """End the thread and every connection."""
        self.cut()
        asyncio.run_coroutine_threadsafe(self._end(), self._loop).result(TIMEOUT)
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join(TIMEOUT)
        self._loop.close()

    async def _carry(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if self._cut.is_set():
            writer.transport.abort()
            return
        there, out = await asyncio.open_connection(self._host, self._port)
        self._writers |= {writer, out}
        if self._cut.is_set():  # while it was being opened
            writer.transport.abort()
            out.transport.abort()
        await asyncio.gather(_copy(reader, out), _copy(there, writer))
        self._writers -= {writer, out}

    async def _hang_up(self) -> None:
        self._cut.set()
        for writer in self._writers:
            writer.transport.abort()

    async def _end(self) -> None:
        self._server.close()
        others = asyncio.all_tasks() - {asyncio.current_task()}
        for task in others:
            task.cancel()
        await asyncio.gather(*others, return_exceptions=True)


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while data := await reader.read(65_536):
            writer.write(data)
            await writer.drain()
    except OSError:
        pass  # the other half of the connection is gone, as expected after a cut
    finally:
        writer.close()


@contextmanager
def wire(url: str) -> Iterator[CuttableProxy]:
    """A wire to the server at ``url`` for as long as the block lasts."""
    one = CuttableProxy(url)
    try:
        yield one
    finally:
        one.close()
