"""``arc-monitor demo`` with scenarios, using real processes, sockets and time."""

import asyncio
import os
import subprocess
import sys
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from io import StringIO
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from rich.console import Console
from support import samples

from monitor.demo import environment as stages
from monitor.demo import scenario_player
from monitor.demo.environment import Stage
from monitor.demo.scenario import library, named, read
from monitor.model.status import Status
from monitor.status.build import packed

pytestmark = pytest.mark.full

SHORT = """\
id: X1
title: The daemon's credentials for a cluster have expired
why: A 401 is not evidence of an outage.
settle: 1m
timeline:
  - {at: 0s, fault: api_unauthorised, cluster: eu-west}
lasts: LASTS
expect:
  found:
    - {code: CODE, subject: eu-west, within: 6m}
  open: [eu-west]
never:
  write: true
  switch: true
sources: [here]
"""


def demo(*arguments: str) -> tuple[int, str]:
    ended = subprocess.run(
        [sys.executable, "-m", "monitor", "demo", *arguments],
        capture_output=True,
        text=True,
        check=False,
        env=os.environ | {"COLUMNS": "110"},
    )
    return ended.returncode, ended.stdout + ended.stderr


def test_list_shows_every_scenario() -> None:
    status, output = demo("--list")
    listed = {line.split(" ", maxsplit=1)[0] for line in output.splitlines()}
    assert status == 0
    assert set(library()) <= listed


@pytest.mark.sweep
@pytest.mark.parametrize(("code", "lasts", "status"), [("ClusterAccessDenied", "6m", 0), ("RegionDark", "1m", 1)])
def test_a_file_is_played_and_judged(tmp_path: Path, code: str, lasts: str, status: int) -> None:
    path = tmp_path / "short.yaml"
    path.write_text(SHORT.replace("CODE", code).replace("LASTS", lasts))
    ended, output = demo("--scenario", str(path), "--speed", "30")
    assert ended == status, output
    assert ("All expectations were met" in output) == (status == 0)
    assert ("expected but not seen: RegionDark on eu-west" in output) == (status == 1)


def test_scenario_can_expect_a_rejected_configuration() -> None:
    status, output = demo("--scenario", "c12")
    assert status == 0, output
    assert named("C12").expect.refused in output


def test_invalid_scenario_prints_a_one_line_error(tmp_path: Path) -> None:
    path = tmp_path / "bad.yaml"
    path.write_text(SHORT.replace("LASTS", "1m").replace("title:", "titel:"))
    status, output = demo("--scenario", str(path))
    assert status == 1
    assert "titel" in output
    assert len(output.splitlines()) == 1


def test_closed_pipe_is_not_an_error() -> None:
    command = [sys.executable, "-m", "monitor", "demo", "--scenario", "F11"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        assert process.stdout is not None
        assert process.stderr is not None
        assert b"arc-monitor demo" in process.stdout.readline()
        process.stdout.close()
        assert (process.stderr.read(), process.wait()) == (b"", 0)


@pytest.mark.anyio
@pytest.mark.parametrize("late", [True, False])
async def test_a_scenario_without_enough_time_is_reported_as_such(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, late: bool
) -> None:
    async def silent() -> None:
        return None

    @asynccontextmanager
    async def busy(*_: object) -> AsyncIterator[Any]:
        world = SimpleNamespace(timeline=SimpleNamespace(pace=30))
        yield SimpleNamespace(url="", busy=late, status=silent, world=world)

    monkeypatch.setattr(scenario_player, "set_stage", busy)
    monkeypatch.setattr(scenario_player, "TIMEOUT", 0.0)
    path, printed = tmp_path / "short.yaml", StringIO()
    path.write_text(SHORT.replace("settle: 1m", "settle: 0s").replace("CODE", "RegionDark").replace("LASTS", "1m"))
    assert not await scenario_player.play(read(path), Console(file=printed, width=300), speed=30, port=0)
    assert "timed out after 0s" in printed.getvalue()
    assert ("Try a lower --speed" in printed.getvalue()) is late


def standing(tmp_path: Path, status: Status | None = None) -> Stage:
    async def request(*_: object) -> Any:
        assert status is not None
        return SimpleNamespace(status=200, body=packed(status))

    here = tmp_path / "config.yaml"
    daemon = SimpleNamespace(returncode=None)
    return Stage(cast(Any, None), here, "", "", here, cast(Any, SimpleNamespace(request=request)), cast(Any, daemon))


@pytest.mark.anyio
@pytest.mark.parametrize(
    ("sample", "age", "busy"),
    [(samples.suspect, 0.0, False), (samples.suspect, 60.0, True), (samples.blind, 0.0, True)],
)
async def test_stage_detects_a_lagging_daemon(tmp_path: Path, sample: Any, age: float, *, busy: bool) -> None:
    stage = standing(tmp_path, sample(time.time() - age))
    await stage.status()
    assert stage.busy is busy


@pytest.mark.anyio
async def test_a_command_ends_when_its_caller_is_cancelled(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    asked = asyncio.get_running_loop().create_future()

    async def endless(*_: str, **streams: Any) -> asyncio.subprocess.Process:
        process = await asyncio.create_subprocess_exec(sys.executable, "-c", "input()", stdin=-1, **streams)
        asked.set_result(process)
        return process

    monkeypatch.setattr(stages, "_module", endless)
    waiting = asyncio.create_task(standing(tmp_path).command("approve", "p-1"))
    process = await asked
    waiting.cancel()
    await asyncio.gather(waiting, return_exceptions=True)
    assert process.returncode is not None
