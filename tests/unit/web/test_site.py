"""All sockets of a configuration together: the page, separate metrics and webhooks; and failures at startup."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import httpx
import pytest
from support import samples
from support.clock import FakeClock
from support.config.samples import MINIMAL
from support.web.client import publish
from support.web.tokens import TOKEN

from monitor.config import parse
from monitor.model.errors import Permanent
from monitor.store.sqlite import SqliteStore
from monitor.web.publisher import Publisher
from monitor.web.server import listen
from monitor.web.site import Site

WEB = """
web:
  listen: 127.0.0.1:0
  metrics_listen: localhost:0
  token_file: web-token
  open_paths: [/metrics, /readyz]
  actions: true
webhook: {secret_file: hook, listen: '0.0.0.0:0'}
"""


@pytest.fixture
def source(tmp_path: Path) -> str:
    (tmp_path / "web-token").write_text(TOKEN)
    (tmp_path / "hook").write_text("secret")
    return str(tmp_path / "config.yaml")


@asynccontextmanager
async def served(source: str) -> AsyncIterator[Site]:
    publisher = Publisher()
    publish(publisher, samples.all_healthy())
    site = Site(parse(MINIMAL + WEB, source))
    task = asyncio.create_task(
        site.serve(publisher, {}, FakeClock(samples.NOW), SqliteStore.in_memory(FakeClock(samples.NOW)))
    )
    try:
        yield site
    finally:
        publisher.close()
        await asyncio.sleep(0)  # end() only stops what has started
        site.end()
        await task


@pytest.mark.anyio
async def test_each_address_serves_only_its_own_routes(source: str) -> None:
    async with served(source) as site, httpx.AsyncClient() as http:
        at = {key: f"http://127.0.0.1:{place.getsockname()[1]}" for key, place in site._places.items()}
        assert site.url == f"{at['web.listen']}/"
        bearer = {"Authorization": f"Bearer {TOKEN}"}
        answers = {
            (key, path): (await http.get(at[key] + path, headers=bearer)).status_code
            for key in at
            for path in ("/", "/act", "/metrics", "/healthz", "/webhooks/acme")
        }
        anonymous = {
            (key, path): (await http.get(at[key] + path)).status_code
            for key in ("web.listen", "web.metrics_listen")
            for path in ("/", "/metrics", "/healthz", "/readyz")
        }
    assert {pair for pair, status in answers.items() if status == 200} == {
        ("web.listen", "/"),
        ("web.listen", "/act"),
        ("web.listen", "/healthz"),
        ("web.metrics_listen", "/metrics"),
        ("web.metrics_listen", "/healthz"),
    }
    assert answers["webhook.listen", "/webhooks/acme"] == 405, "it takes POST alone"
    assert {pair for pair, status in anonymous.items() if status == 200} == {
        ("web.listen", "/readyz"),
        ("web.metrics_listen", "/metrics"),
        ("web.metrics_listen", "/readyz"),
    }


@pytest.mark.parametrize("missing", ["web-token", "tls.crt"])
def test_unreadable_file_aborts_startup_and_leaks_no_socket(source: str, missing: str) -> None:
    text = (MINIMAL + WEB).replace("web-token", "web-token" if missing == "tls.crt" else "nowhere")
    if missing == "tls.crt":
        text = text.replace("  open_paths", "  tls: {cert_file: tls.crt, key_file: tls.key}\n  open_paths")
    place = listen("127.0.0.1", 0, "web.listen")
    port = place.getsockname()[1]
    place.close()
    with pytest.raises(Permanent, match=r"can't (read|load) "):
        Site(parse(text.replace("127.0.0.1:0", f"127.0.0.1:{port}"), source))
    listen("127.0.0.1", port, "web.listen").close()


def test_address_in_use_releases_the_other_sockets(source: str) -> None:
    taken = listen("127.0.0.1", 0, "x")
    text = (MINIMAL + WEB).replace("localhost:0", f"127.0.0.1:{taken.getsockname()[1]}")
    with pytest.raises(Permanent, match=r"Address already in use; set web\.metrics_listen to a free address"):
        Site(parse(text, source))
    taken.close()
