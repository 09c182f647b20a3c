"""Who may read: every way to pass a token, and which paths stay open without one."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
from starlette.types import Message
from structlog.testing import capture_logs
from support import samples
from support.clock import FakeClock
from support.web.client import PATHS, publish
from support.web.tokens import OTHER, TOKEN, basic

from monitor.model.errors import Unauthorised
from monitor.system.http import HttpClient
from monitor.web.app import app, metrics_app
from monitor.web.auth import AccessRules, is_rebound, presented, tokens
from monitor.web.publisher import Publisher


@asynccontextmanager
async def guarded(
    file: Path, *open_paths: str, apart: bool = False, base: str = "http://monitor.example.com"
) -> AsyncIterator[HttpClient]:
    publisher, access = Publisher(), AccessRules(tokens(str(file)), open_paths)
    publish(publisher, samples.all_healthy())
    served = (
        metrics_app(publisher, FakeClock(samples.NOW), access)
        if apart
        else app(publisher, FakeClock(samples.NOW), access=access)
    )
    http = HttpClient(base, timeout=5.0, app=served)
    try:
        yield http
    finally:
        await http.close()


@pytest.fixture
def file(tmp_path: Path) -> Path:
    found = tmp_path / "web-token"
    found.write_text(f"{TOKEN}\n")
    return found


PRESENTED = {
    f"Bearer {TOKEN}": 200,
    f"bearer  {TOKEN} ": 200,
    basic(f":{TOKEN}"): 200,
    basic(f"ann:{TOKEN}"): 200,
    "": 401,
    "Bearer": 401,
    f"Bearer {TOKEN}x": 401,
    f"Bearer {TOKEN[:-1]}": 401,
    f"Bearer {OTHER}": 401,
    f"Token {TOKEN}": 401,
    TOKEN: 401,
    basic(TOKEN): 401,
    basic(f"{TOKEN}:"): 401,
    "Basic !!!": 401,
}


@pytest.mark.anyio
@pytest.mark.parametrize(("header", "status"), PRESENTED.items())
async def test_token_is_accepted_as_bearer_or_password(file: Path, header: str, status: int) -> None:
    async with guarded(file) as http:
        answer = await http.request(
            "GET", "/api/v1/status", headers={"Authorization": header.encode().decode("latin-1")}
        )
    assert answer.status == status
    if status == 401:
        assert answer.headers["www-authenticate"].startswith('Basic realm="arc-monitor"')
        assert 'Bearer realm="arc-monitor"' in answer.headers["www-authenticate"]
        assert answer.headers["x-content-type-options"] == "nosniff"


@pytest.mark.anyio
async def test_only_open_paths_need_no_token(file: Path) -> None:
    async with guarded(file, "/healthz", "/readyz") as http:
        for path in [*PATHS, "/events", "/static/", "/healthz/"]:
            wanted = 200 if path in {"/healthz", "/readyz"} else 401
            assert (await http.request("GET", path)).status == wanted, path
    async with guarded(file, "/metrics") as http:
        assert (await http.request("GET", "/metrics")).status == 200
        assert (await http.request("GET", "/healthz")).status == 401


@pytest.mark.anyio
async def test_token_rotation_applies_immediately(file: Path) -> None:
    async with guarded(file) as http:
        for lines, good in (((TOKEN, OTHER), {TOKEN, OTHER}), ((OTHER,), {OTHER}), ((TOKEN,), {TOKEN})):
            new = file.with_suffix(".new")
            new.write_text("\n".join(lines))
            new.replace(file)
            for one in (TOKEN, OTHER):
                answer = await http.request("GET", "/", headers={"Authorization": f"Bearer {one}"})
                assert answer.status == (200 if one in good else 401)


@pytest.mark.anyio
async def test_unreadable_tokens_refuse_every_reader_but_health_probes(file: Path) -> None:
    async with guarded(file, "/healthz") as http:
        await asyncio.to_thread(file.unlink)
        with capture_logs() as logged:
            for _ in range(3):
                answer = await http.request("GET", "/", headers={"Authorization": f"Bearer {TOKEN}"})
                assert (answer.status, answer.body) == (503, b"can't read the token file; see the daemon's log\n")
        assert (await http.request("GET", "/healthz")).status == 200
    (line,) = logged
    assert line["reason"] == f"can't read web token file {file}: No such file or directory"


@pytest.mark.anyio
async def test_a_logged_path_contains_no_terminal_control_characters(file: Path) -> None:
    async with guarded(file) as http:
        with capture_logs() as logged:
            await http.request("GET", "/%1b]0;all is well%07%1b[2J" + "x" * 5000)
    (line,) = logged
    assert line["path"].isprintable()
    assert len(line["path"]) <= 300


@pytest.mark.anyio
async def test_refusal_is_logged_once_a_minute_without_the_attempted_token(file: Path) -> None:
    async with guarded(file) as http:
        with capture_logs() as logged:
            for _ in range(5):
                await http.request("GET", "/", headers={"Authorization": f"Bearer {OTHER}"})
    (line,) = logged
    assert (line["reason"], line["path"]) == ("invalid token", "/")
    assert OTHER not in str(logged)
    assert TOKEN not in str(logged)


UNUSABLE = {"empty": "", "short": "hunter2", "spaces": "a token with spaces in it", "too many": f"{TOKEN}\n" * 9}


@pytest.mark.parametrize("text", UNUSABLE.values(), ids=list(UNUSABLE))
def test_invalid_token_file_is_reported(file: Path, text: str) -> None:
    file.write_text(text)
    with pytest.raises(Unauthorised, match=r"expected 1 to 8 tokens, one per line\. Each must be at least 16"):
        tokens(str(file))()


@pytest.mark.anyio
async def test_metrics_move_to_their_own_address() -> None:
    publisher = Publisher()
    publish(publisher, samples.all_healthy())
    for served, expected in (
        (
            metrics_app(publisher, FakeClock(samples.NOW), AccessRules()),
            {"/metrics": 200, "/healthz": 200, "/readyz": 200, "/": 404},
        ),
        (
            app(publisher, FakeClock(samples.NOW), with_metrics=False),
            {"/metrics": 404, "/healthz": 200, "/readyz": 200, "/": 200},
        ),
    ):
        http = HttpClient("http://monitor.example.com", timeout=5.0, app=served)
        assert {path: (await http.request("GET", path)).status for path in expected} == expected
        await http.close()


@pytest.mark.anyio
async def test_separate_metrics_address_requires_the_token(file: Path) -> None:
    async with guarded(file, "/healthz", apart=True) as http:
        assert (await http.request("GET", "/metrics")).status == 401
        assert (await http.request("GET", "/metrics", headers={"Authorization": f"Bearer {TOKEN}"})).status == 200
        assert (await http.request("GET", "/healthz")).status == 200


@pytest.mark.anyio
@pytest.mark.parametrize("method", ["POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "CONNECT", "PROPFIND"])
async def test_methods_other_than_get_and_head_are_refused(file: Path, method: str) -> None:
    async with guarded(file) as http:
        for path in [*PATHS, "/events"]:
            answer = await http.request(method, path, headers={"Authorization": f"Bearer {TOKEN}"})
            assert (answer.status, answer.headers["allow"]) == (405, "GET, HEAD")


HOSTS = {
    "localhost:9630": False,
    "127.0.0.1:9630": False,
    "[::1]:9630": False,
    "10.1.2.3:9630": False,
    "monitor.localhost:9630": False,
    "build-host:9630": False,  # no website has a name without a dot
    "host.docker.internal:9630": False,
    "arc-monitor.ci.svc:9630": False,
    "": False,  # HTTP/1.0
    "monitor.example.com": False,  # a reverse proxy on this machine has a port of its own
    "monitor.example.com:443": False,
    "page.example.com:9630": False,  # alertmanager.page_url
    "evil.example:9630": True,
    "evil.example.:9630": True,
    "127.0.0.1.evil.example:9630": True,
    "evil.example:8080": True,  # a port forward
    "evil.example:x": True,
}


@pytest.mark.parametrize(("host", "refused"), HOSTS.items())
def test_a_website_whose_name_resolves_to_this_machine_is_refused(host: str, refused: bool) -> None:
    assert is_rebound(host, 9630, "page.example.com") is refused


def test_host_without_a_port_is_checked_on_default_ports() -> None:
    assert is_rebound("evil.example", 80)
    assert not is_rebound("localhost", 80)


CLIENTS = {"127.0.0.1": True, "::1": True, "::ffff:127.0.0.1": True, "127.0.0.6": False, "10.1.2.3": False}


@pytest.mark.anyio
@pytest.mark.parametrize(("client", "local"), CLIENTS.items())
@pytest.mark.parametrize("local_only", [True, False])
async def test_remote_access_without_a_token_follows_the_rules(client: str, local: bool, local_only: bool) -> None:
    publisher = Publisher()
    publish(publisher, samples.all_healthy())
    served = app(publisher, FakeClock(samples.NOW), access=AccessRules(local_only=local_only))

    async def status(path: str, host: str) -> int:
        sent: list[Message] = []

        async def receive() -> Message:
            return {"type": "http.disconnect"}

        async def send(message: Message) -> None:
            sent.append(message)

        request = {"type": "http", "method": "GET", "path": path, "raw_path": path.encode(), "query_string": b""}
        ends = {"headers": [(b"host", host.encode())], "client": (client, 1), "server": ("127.0.0.1", 9630)}
        await served(request | ends, receive, send)
        return int(sent[0]["status"])

    for path in ("/metrics", "/healthz", "/readyz"):
        assert await status(path, "10.1.2.3:9630") == 200
        assert await status(path, "monitor.example.com:9630") == 200
    for path in ("/", "/api/v1/status", "/api/v1/history", "/static/page.js"):
        assert (await status(path, "localhost:9630") == 403) is (local_only and not local), path
        wanted = 421 if local else 403 if local_only else 200
        assert path.startswith("/static") or await status(path, "evil.example:9630") == wanted, path


@pytest.mark.anyio
async def test_a_token_is_enough_under_any_name(file: Path) -> None:
    async with guarded(file, base="http://evil.example:9630") as http:
        answer = await http.request("GET", "/api/v1/status", headers={"Authorization": f"Bearer {TOKEN}"})
        assert answer.status == 200
        assert (await http.request("GET", "/api/v1/status")).status == 401
    async with guarded(file, "/metrics", "/api/v1/status", base="http://evil.example:9630") as http:
        assert (await http.request("GET", "/metrics")).status == 200
        assert (await http.request("GET", "/api/v1/status")).status == 421


@pytest.mark.parametrize("header", ["", "Basic", "Basic é", "Basic Og", "Digest x", "Bearer"])
def test_malformed_authorization_yields_no_token(header: str) -> None:
    assert presented(header) == b""
