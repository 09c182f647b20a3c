"""``arc-monitor replay`` as people type it, on a recording that a real failover left."""

import asyncio
import json
from collections.abc import Callable
from pathlib import Path

import pytest
from support.cli.site import CommandResult
from support.e2e.rig import HOME, Rig

Here = Callable[..., CommandResult]


@pytest.fixture(scope="module")
def flown(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with a configuration in mode observe, and what was recorded while a region was half dead."""
    folder = tmp_path_factory.mktemp("flown")
    rig = Rig(folder, recorded=True, changes={"defaults": {"mode": "observe"}})

    async def fly() -> None:
        await rig.run(300.0)
        rig.world.faults.start("runners_pending", cluster=HOME)
        await rig.run(700.0)
        await rig.daemon.stop()

    asyncio.run(fly())
    for mode in ("observe", "auto"):
        (folder / f"{mode}.yaml").write_text(json.dumps({**rig.document(), "defaults": {"mode": mode}}))
    return folder


@pytest.mark.full
def test_recorded_policy_shows_no_differences(here: Here, flown: Path) -> None:
    result = here("replay", "--config", str(flown / "observe.yaml"), "-o", "json")
    changes = json.loads(result.out)
    assert result.code == 0
    assert {change["pool"] for change in changes} == {"linux"}
    assert not any(change["differs"] for change in changes)
    assert changes[-1]["recorded"]["kind"] == "alert"


@pytest.mark.full
def test_another_policy_shows_the_switch_that_it_would_have_made(here: Here, flown: Path) -> None:
    result = here(
        "replay", "--config", str(flown / "observe.yaml"), "--policy", str(flown / "auto.yaml"), "--different"
    )
    assert result.code == 0
    assert "switch" in result.out
    assert "linux: 0 switches recorded, 1 switch with this policy" in result.out
    assert result.err == ""


@pytest.mark.full
@pytest.mark.parametrize(
    ("arguments", "status", "line"),
    [
        (("--since", "yesterday"), 2, "--since: expected a duration (24h, 7d) or a timestamp"),
        (("--recording", "/nowhere/recording.db"), 1, "no recording found at /nowhere/recording.db"),
        (("--since", "2100-01-01T00:00:00Z"), 1, "has no data for that period"),
    ],
)
def test_bad_input_is_one_line(here: Here, flown: Path, arguments: tuple[str, ...], status: int, line: str) -> None:
    result = here("replay", "--config", str(flown / "observe.yaml"), *arguments)
    assert result.code == status
    assert line in result.err
    assert result.err.count("\n") == 1


def test_without_a_recording_the_error_names_the_file_to_pass(here: Here, flown: Path) -> None:
    document = json.loads((flown / "observe.yaml").read_text())
    (flown / "off.yaml").write_text(json.dumps({**document, "recording": "off"}))
    result = here("replay", "--config", str(flown / "off.yaml"))
    assert result.code == 1
    assert "pass --recording FILE" in result.err
