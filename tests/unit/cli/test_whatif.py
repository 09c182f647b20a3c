"""``arc-monitor explain --if`` as people type it, on what a daemon recorded a moment ago."""

import asyncio
import json
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from support.cli.site import CommandResult
from support.e2e.rig import AWAY, HOME, Rig

from monitor.model.board import Frame
from monitor.store import recording

Here = Callable[..., CommandResult]


@pytest.fixture(scope="module")
def world(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, float]:
    """A configuration with a recording, and when that ends."""
    folder = tmp_path_factory.mktemp("flown")
    rig = Rig(folder, recorded=True)

    async def fly() -> None:
        await rig.run(900.0)
        await rig.daemon.stop()

    asyncio.run(fly())
    (folder / "config.yaml").write_text(json.dumps(rig.document()))
    return folder / "config.yaml", rig.clock.now()


@pytest.fixture
def flown(world: tuple[Path, float], monkeypatch: pytest.MonkeyPatch) -> Path:
    """The configuration, at the time at which its recording ends."""
    config, end = world
    monkeypatch.setattr(time, "time", lambda: end)
    return config


@pytest.mark.full
def test_output_shows_what_would_be_decided_and_when(here: Here, flown: Path) -> None:
    result = here("explain", "--if", f"cluster={HOME}:dark", "--config", str(flown))
    assert result.code == 0
    assert f"linux: would switch from {HOME} to {AWAY}" in result.out
    assert "Nothing was changed" in result.out


@pytest.mark.full
def test_json_output_lists_the_steps_of_the_pool(here: Here, flown: Path) -> None:
    result = here("explain", "linux", "--if", f"cluster={AWAY}:dark", "--config", str(flown), "-o", "json")
    steps = json.loads(result.out)
    assert {step["pool"] for step in steps} == {"linux"}
    assert all(step["kind"] != "switch" for step in steps)


@pytest.mark.full
@pytest.mark.parametrize("subject", ["linux", f"linux@{HOME}", HOME, "eu"])
def test_cluster_or_region_selects_its_pools(here: Here, flown: Path, subject: str) -> None:
    result = here("explain", subject, "--if", f"cluster={HOME}:dark", "--config", str(flown))
    assert (result.code, result.err) == (0, "")
    assert f"linux: would switch from {HOME} to {AWAY}" in result.out


@pytest.mark.full
def test_a_simulated_incident_without_a_status_page_has_no_effect(
    here: Here, flown: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked = ("explain", "--if", "status-page=github:incident", "--config", str(flown))
    assert here(*asked).err == ""
    whole = recording.frames

    def unread(*arguments: Any, **more: Any) -> Iterator[Frame]:
        return (replace(one, snapshot=replace(one.snapshot, status=None)) for one in whole(*arguments, **more))

    monkeypatch.setattr(recording, "frames", unread)
    assert "the recording has no data from GitHub's status page" in here(*asked).err


@pytest.mark.full
def test_old_recording_prints_a_warning(here: Here, world: tuple[Path, float], monkeypatch: pytest.MonkeyPatch) -> None:
    config, end = world
    monkeypatch.setattr(time, "time", lambda: end + 300.0)
    result = here("explain", "--if", f"cluster={HOME}:dark", "--config", str(config))
    assert result.code == 0
    assert "is the daemon running?" in result.err


@pytest.mark.parametrize(
    ("arguments", "line"),
    [
        (("--if", "cluster=mars:dark"), "--if: unknown cluster 'mars'"),
        (("--if", "nonsense"), "unknown failure"),
        (("nowhere", "--if", f"cluster={HOME}:dark"), "cluster or region named 'nowhere'"),
        ((), "specify what to explain"),
    ],
)
@pytest.mark.full
def test_bad_input_is_one_line(here: Here, flown: Path, arguments: tuple[str, ...], line: str) -> None:
    result = here("explain", *arguments, "--config", str(flown))
    assert result.code == 2
    assert line in result.err
    assert result.err.count("\n") == 1
