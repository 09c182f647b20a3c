"""Receiving GitHub's webhooks: what is accepted, what is refused, and that a refusal is cheap."""

import asyncio
import contextlib
import hashlib
import hmac
import http.client
import json
import os
from collections.abc import AsyncIterator, MutableMapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
import structlog
from starlette.applications import Starlette
from support.clock import FakeClock
from support.github.deliveries import delivery, job
from support.github.scripted import START

from monitor.model.errors import Permanent
from monitor.model.settings import GitHubAccess
from monitor.model.urls import GitHubUrl
from monitor.observe.github.queue.webhooks import WorkflowJobs
from monitor.web import webhook
from monitor.web.server import listen, server
from monitor.web.site import WEBHOOKS

pytestmark = pytest.mark.anyio

SECRET = "planted0hook0secret"
BODY = delivery("queued", job(1, "queued", START))


def sign(body: bytes, secret: str = SECRET) -> str:
    return "sha256=" + hmac.new(secret.encode(), body, hashlib.sha256).hexdigest()


@dataclass
class Scene:
    """A receiver in process, and what its sink received."""

    secret_file: Path
    clock: FakeClock = field(default_factory=lambda: FakeClock(START))
    jobs: WorkflowJobs = field(init=False)
    app: Starlette = field(init=False)

    def __post_init__(self) -> None:
        access = GitHubAccess("main", GitHubUrl.parse("https://github.com/acme"), token_env="T")
        self.jobs = WorkflowJobs(access, frozenset({"arc-linux"}), self.clock)
        self.app = webhook.app({"main": self.jobs}, webhook.secrets(str(self.secret_file)), self.clock)

    async def send(
        self,
        body: bytes = BODY,
        *,
        signature: str | None = None,
        event: str = "workflow_job",
        name: str = "one",
        to: str = "main",
        method: str = "POST",
        **more: str,
    ) -> int:
        headers = {
            "content-type": "application/json",
            "content-length": str(len(body)),
            "x-github-event": event,
            "x-github-delivery": name,
            "x-hub-signature-256": sign(body) if signature is None else signature,
            **{key.replace("_", "-"): value for key, value in more.items()},
        }
        return await ask(self.app, method, f"/webhooks/{to}", headers, [body])

    @property
    def waiting(self) -> int:
        return len(self.jobs.waiting())

    @property
    def refused(self) -> int:
        return self.jobs.value({}).refused


async def ask(app: Starlette, method: str, path: str, headers: dict[str, str], parts: list[bytes]) -> int:
    """Send one request without an HTTP client, so that its headers and chunks are exactly these."""
    pieces = [{"type": "http.request", "body": part, "more_body": True} for part in parts]
    pieces.append({"type": "http.request", "body": b"", "more_body": False})
    got: list[MutableMapping[str, Any]] = []

    async def receive() -> MutableMapping[str, Any]:
        return pieces.pop(0) if pieces else {"type": "http.disconnect"}

    async def send(message: MutableMapping[str, Any]) -> None:
        got.append(message)

    raw = [(key.encode(), value.encode("utf-8")) for key, value in headers.items()]
    scope = {"type": "http", "method": method, "path": path, "raw_path": path.encode(), "query_string": b"",
             "headers": raw, "scheme": "http", "server": ("127.0.0.1", 80), "client": ("127.0.0.1", 9),
             "http_version": "1.1", "root_path": ""}  # fmt: skip
    await app(scope, receive, send)
    return int(got[0]["status"])


@pytest.fixture
def scene(tmp_path: Path) -> Scene:
    path = tmp_path / "secret"
    path.write_text(f"{SECRET}\n")
    return Scene(path)


async def test_signed_delivery_is_accepted(scene: Scene) -> None:
    assert await scene.send() == 202
    assert (scene.waiting, scene.refused) == (1, 0)


async def test_duplicate_delivery_is_harmless(scene: Scene) -> None:
    assert [await scene.send(), await scene.send()] == [202, 202]
    assert scene.jobs.value({}).deliveries == 1


@pytest.mark.parametrize(
    "signature",
    [
        "",
        "sha256=",
        sign(BODY, "another"),
        sign(BODY + b" "),
        sign(BODY).upper(),
        sign(BODY).removeprefix("sha256="),
        "sha1=" + hmac.new(SECRET.encode(), BODY, hashlib.sha1).hexdigest(),
        sign(BODY) + " ",
        "sha256=é",
    ],
)
async def test_delivery_without_a_valid_signature_is_refused(scene: Scene, signature: str) -> None:
    assert await scene.send(signature=signature) == 401
    assert (scene.waiting, scene.refused) == (0, 1)


async def test_empty_line_in_the_secret_file_is_not_a_secret(scene: Scene) -> None:
    scene.secret_file.write_text(f"\n  \n{SECRET}\n\n")
    assert await scene.send(signature=sign(BODY, "")) == 401
    assert await scene.send() == 202


async def test_both_secrets_work_during_rotation(scene: Scene) -> None:
    scene.secret_file.write_text(f"{SECRET}\nnext0secret\n")
    os.utime(scene.secret_file, (1, 1))
    assert await scene.send(signature=sign(BODY, "next0secret"), name="one") == 202
    assert await scene.send(name="two") == 202
    scene.secret_file.write_text("next0secret\n")
    os.utime(scene.secret_file, (2, 2))
    assert await scene.send(name="three") == 401


@pytest.mark.parametrize("content", [None, b"", b"\n \n", b"\xff\xfe", b"one\n" * 9])
async def test_without_a_secret_no_delivery_is_accepted(scene: Scene, content: bytes | None) -> None:
    scene.secret_file.unlink()
    if content is not None:
        scene.secret_file.write_bytes(content)
    assert await scene.send() == 503
    assert await scene.send(signature=sign(BODY, "")) == 503
    assert scene.waiting == 0


async def test_other_events_are_ignored(scene: Scene) -> None:
    assert await scene.send(event="ping", name="one") == 200
    assert await scene.send(event="", name="two") == 200
    assert (scene.waiting, scene.refused) == (0, 0)


@pytest.mark.parametrize("event", ["ping", "workflow_job"])
async def test_form_encoded_webhook_is_refused_starting_with_its_ping(scene: Scene, event: str) -> None:
    assert await scene.send(b"payload=%7B%7D", event=event, content_type="application/x-www-form-urlencoded") == 415
    assert scene.refused == 1


@pytest.mark.parametrize(
    ("events", "status"), [(["workflow_job"], 200), (["*"], 200), ([], 200), (["push"], 422), (["workflow_run"], 422)]
)
async def test_the_ping_of_a_webhook_that_sends_no_jobs_is_refused(
    scene: Scene, events: list[str], status: int
) -> None:
    ping = json.dumps({"zen": "Keep it logically awesome.", "hook_id": 1, "hook": {"events": events}}).encode()
    assert await scene.send(ping, event="ping") == status


async def test_malformed_signed_body_is_rejected(scene: Scene) -> None:
    assert await scene.send(b"{}") == 400
    assert await scene.send(name="") == 400
    assert scene.refused == 2


async def test_unknown_connection_returns_404(scene: Scene) -> None:
    assert await scene.send(to="other") == 404


@pytest.mark.parametrize("method", ["GET", "PUT", "DELETE"])
async def test_nothing_but_post_is_answered(scene: Scene, method: str) -> None:
    assert await scene.send(method=method) == 405


@pytest.mark.parametrize("length", [str(webhook.MAX_BYTES + 1), "9" * 400])
async def test_body_with_excessive_content_length_is_not_read(scene: Scene, length: str) -> None:
    assert await scene.send(content_length=length) == 413


async def test_a_body_that_turns_out_too_long_is_not_kept(scene: Scene) -> None:
    parts = [b"x" * 1024] * (webhook.MAX_BYTES // 1024 + 10)
    headers = {"content-type": "application/json", "x-hub-signature-256": sign(b"".join(parts))}
    assert await ask(scene.app, "POST", "/webhooks/main", headers, parts) == 413


async def test_missing_body_times_out(scene: Scene, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(webhook, "BODY_WITHIN", 0.0)
    never = asyncio.Event()
    got: list[MutableMapping[str, Any]] = []

    async def receive() -> MutableMapping[str, Any]:
        await never.wait()
        return {}

    async def send(message: MutableMapping[str, Any]) -> None:
        got.append(message)

    scope = {"type": "http", "method": "POST", "path": "/webhooks/main", "headers": [], "query_string": b""}
    await scene.app(scope, receive, send)
    assert got[0]["status"] == 408


async def test_refusals_are_logged_once_in_a_while_and_without_secrets(scene: Scene) -> None:
    with structlog.testing.capture_logs() as logged:
        for _ in range(5):
            await scene.send(signature=sign(BODY, "another"))
            scene.clock.at += 15
    assert [one["reason"] for one in logged] == [
        "invalid signature; check that the webhook's secret matches webhook.secret_file"
    ] * 2
    assert SECRET not in str(logged)


@asynccontextmanager
async def served(scene: Scene) -> AsyncIterator[int]:
    """The receiver behind a real server on loopback; its port."""
    place = listen("127.0.0.1", 0, "webhook.listen")
    running = server(scene.app, WEBHOOKS)
    serving = asyncio.create_task(running.serve(sockets=[place]))
    try:
        yield place.getsockname()[1]
    finally:
        running.should_exit = True
        await serving


def post(port: int, body: bytes, signature: str) -> int:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    headers = {
        "Content-Type": "application/json",
        "X-GitHub-Event": "workflow_job",
        "X-GitHub-Delivery": "72d3162e-cc78-11e3-81ab-4c9367dc0958",
        "X-Hub-Signature-256": signature,
        "User-Agent": "GitHub-Hookshot/044aadd",
    }
    with contextlib.suppress(BrokenPipeError, ConnectionResetError):
        # A body that is refused for its length need not be taken whole.
        connection.request("POST", "/webhooks/main", body, headers)
    status = connection.getresponse().status
    connection.close()
    return status


async def test_delivery_over_a_socket_is_accepted(scene: Scene) -> None:
    async with served(scene) as port:
        assert await asyncio.to_thread(post, port, BODY, sign(BODY)) == 202
        assert await asyncio.to_thread(post, port, BODY, sign(BODY, "another")) == 401
        assert await asyncio.to_thread(post, port, b"x" * (webhook.MAX_BYTES + 1), "") == 413
    assert (scene.waiting, scene.refused) == (1, 1)


async def test_address_in_use_error_names_the_config_key() -> None:
    place = listen("127.0.0.1", 0, "webhook.listen")
    port = place.getsockname()[1]
    with pytest.raises(Permanent, match=f"can't listen on 127.0.0.1:{port}: .*; set webhook.listen to a free address"):
        listen("127.0.0.1", port, "webhook.listen")
    place.close()
