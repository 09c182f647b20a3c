"""A loopback receiver for alerts and traces that records every request."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from typing import Any, Final

NAMES: Final = {"api": "alertmanager", "services": "slack", "v2": "pagerduty", "hook": "webhook", "v1": "traces"}
"""Receiver names by the first segment of the path."""


@dataclass
class Received:
    """The received requests.

    Attributes:
        url: where to send it.
        bodies: everything sent to each of ``NAMES``, without headers and paths, where secrets are expected.
    """

    url: str
    bodies: dict[str, bytes] = field(default_factory=dict)


@contextmanager
def receiver() -> Iterator[Received]:
    """Listen until the block ends."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            name = NAMES[self.path.split("/")[1]]
            body = self.rfile.read(int(self.headers["content-length"]))
            received.bodies[name] = received.bodies.get(name, b"") + body + b"\n"
            self.do_GET()

        def do_GET(self) -> None:
            self.send_response(200)
            self.send_header("content-length", "2")
            self.end_headers()
            self.wfile.write(b"{}")

        def log_message(self, *_: Any) -> None:
            """Suppress the request log."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    received = Received(f"http://127.0.0.1:{server.server_port}")
    thread = Thread(target=server.serve_forever, daemon=True)
    thread.start()
    try:
        yield received
    finally:
        server.shutdown()
        server.server_close()
        thread.join()
