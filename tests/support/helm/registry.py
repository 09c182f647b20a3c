"""A local chart registry, with as much of the OCI distribution protocol as Helm uses."""

import hashlib
import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, ClassVar
from urllib.parse import parse_qs, urlsplit


class _Handler(BaseHTTPRequestHandler):
    """Keeps every blob and manifest by its path, with its media type."""

    protocol_version = "HTTP/1.1"
    kept: ClassVar[dict[str, tuple[str, bytes]]] = {}

    def do_GET(self) -> None:
        kind, content = self.kept.get(urlsplit(self.path).path, ("", b""))
        if not kind and self.path != "/v2/":
            self._answer(404)
            return
        digest = f"sha256:{hashlib.sha256(content).hexdigest()}"
        self._answer(200, content, {"Content-Type": kind or "text/plain", "Docker-Content-Digest": digest})

    def do_HEAD(self) -> None:
        self.do_GET()

    def do_POST(self) -> None:
        self._body()
        self._answer(202, headers={"Location": f"{urlsplit(self.path).path.rstrip('/')}/1"})

    def do_PUT(self) -> None:
        url, content = urlsplit(self.path), self._body()
        path, kind = url.path, self.headers.get("Content-Type", "")
        if digest := parse_qs(url.query).get("digest"):
            path = re.sub(r"/uploads/.*", f"/{digest[0]}", path)
        else:
            self.kept[f"{path.rpartition('/')[0]}/sha256:{hashlib.sha256(content).hexdigest()}"] = kind, content
        self.kept[path] = kind or "application/octet-stream", content
        self._answer(201, headers={"Location": path})

    def _body(self) -> bytes:
        return self.rfile.read(int(self.headers.get("Content-Length", 0)))

    def _answer(self, status: int, content: bytes = b"", headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in (headers or {}).items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(content)

    def log_message(self, *_: Any) -> None:
        pass


@contextmanager
def registry() -> Iterator[str]:
    """Serve a registry; yield its host and port."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), _Handler)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True)
    thread.start()
    try:
        yield f"127.0.0.1:{server.server_port}"
    finally:
        server.shutdown()
        thread.join()
        server.server_close()
