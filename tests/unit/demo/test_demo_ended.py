"""A demo that is stopped by a signal reports it, unless its story had finished and it was only serving the page."""

import asyncio
import os
import signal
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from importlib import import_module
from types import SimpleNamespace

import pytest

from monitor.demo import play as demo

PLAY = import_module("monitor.demo.play")


@asynccontextmanager
async def stage(*_: object, **__: object) -> AsyncIterator[SimpleNamespace]:
    yield SimpleNamespace(url="http://127.0.0.1:1")


async def signalled(*_: object) -> str:
    """A story that is interrupted by a signal."""
    os.kill(os.getpid(), signal.SIGTERM)
    await asyncio.Event().wait()
    return ""


async def completed(*_: object) -> str:
    """A story that comes to its end; the signal comes while the page is served."""
    asyncio.get_running_loop().call_soon(os.kill, os.getpid(), signal.SIGTERM)
    return "s-1"


async def reported(*_: object, whole: bool) -> None:
    """The report has been printed."""


@pytest.fixture(autouse=True)
def no_world(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(PLAY, "set_stage", stage)
    monkeypatch.setattr(PLAY, "_report", reported)


@pytest.mark.parametrize("serve", [True, False])
def test_interrupted_demo_fails(
    serve: bool, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(PLAY, "play_story", signalled)
    with pytest.raises(SystemExit) as ended:
        demo(speed=20.0, serve=serve, port=0)
    assert ended.value.code == 128 + signal.SIGTERM
    assert capsys.readouterr().out.endswith("Demo interrupted by SIGTERM.\n")


def test_stopping_a_serving_demo_succeeds(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(PLAY, "play_story", completed)
    assert demo(speed=20.0, serve=True, port=0)
