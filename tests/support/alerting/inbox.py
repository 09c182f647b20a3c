"""An alert receiver on real sockets. It records requests, and can hang, fail or disconnect."""

import json
import threading
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from enum import Enum
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any


class ResponseMode(Enum):
    """How a path answers."""

    HEALTHY = "accepts requests"
    FAILS = "answers 500"
    HANGS = "takes the request and answers nothing"
    HANGS_UP = "closes the connection without an answer"


class Inbox:
    """One server with a path for each receiver.

    Attributes:
        came: the accepted requests, by path.
        asked: the number of requests to each path, whatever the response.
    """

    def __init__(self) -> None:
        self.came: defaultdict[str, list[Any]] = defaultdict(list)
        self.asked: defaultdict[str, int] = defaultdict(int)
        self._moods: defaultdict[str, ResponseMode] = defaultdict(lambda: ResponseMode.HEALTHY)
        self._over = threading.Event()
        inbox = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                status = inbox.take(self.path, body)
                if status is None:
                    self.close_connection = True
                    return
                self.send_response(status)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_: object) -> None:
                """Suppress the request log."""

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self._server.daemon_threads = True
        self._thread = threading.Thread(target=self._server.serve_forever)
        self._thread.start()
        self.url = f"http://127.0.0.1:{self._server.server_address[1]}"

    def mood(self, path: str, mood: ResponseMode) -> None:
        """Change how a path responds."""
        self._moods[path] = mood

    def take(self, path: str, body: Any) -> int | None:
        """Handle a request; return the response status, or None for no response."""
        mood = self._moods[path]
        self.asked[path] += 1
        if mood is ResponseMode.HEALTHY:
            self.came[path].append(body)
            return 200
        if mood is ResponseMode.HANGS:
            self._over.wait()
        return 500 if mood is ResponseMode.FAILS else None

    def close(self) -> None:
        """Release all hanging requests and stop."""
        self._over.set()
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()


@contextmanager
def inbox() -> Iterator[Inbox]:
    """An inbox for as long as the block lasts."""
    one = Inbox()
    try:
        yield one
    finally:
        one.close()
