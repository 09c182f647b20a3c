"""Fixtures of the Kubernetes transport: a ``desk`` that opens transports, and the servers that they connect to."""

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from support.kubernetes.apiserver import Pair, Server, make_pair, serve
from support.kubernetes.transports import TOKEN, TransportFactory


@pytest.fixture(scope="module")
def authority() -> Pair:
    return make_pair("authority")


@pytest.fixture(autouse=True)
def no_proxies(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("http_proxy", "https_proxy", "all_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)


@pytest.fixture
async def desk(tmp_path: Path) -> AsyncIterator[TransportFactory]:
    desk = TransportFactory(tmp_path, [])
    yield desk
    for transport in desk.opened:
        await transport.close()
    await asyncio.sleep(0)


@pytest.fixture
async def plain() -> AsyncIterator[Server]:
    async with serve(Server({TOKEN})) as server:
        yield server


@pytest.fixture
async def secure(authority: Pair) -> AsyncIterator[Server]:
    async with serve(Server({TOKEN}), make_pair("server", authority), authority) as server:
        yield server
