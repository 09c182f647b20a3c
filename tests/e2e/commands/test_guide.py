"""The commands of docs/two-regions.md, for two pools that share their runner groups."""

import json
from pathlib import Path

import pytest
from support.commands.shell import Shell
from support.docs.pages import DOCS, blocks
from support.e2e.rig import AWAY, HOME, SETTLED, Rig
from typer.testing import CliRunner

from monitor.cli.main import app

pytestmark = [pytest.mark.anyio, pytest.mark.full]
PAGE = DOCS / "two-regions.md"


def steps() -> list[list[str]]:
    """The lines of each command block from the page's section on tests."""
    begins = PAGE.read_text(encoding="utf-8").partition("## Test it")[0].count("\n")
    return [block.text.splitlines() for block in blocks(PAGE, "console") if block.line > begins]


def validated(folder: Path, **modes: str) -> list[str]:
    """What ``config validate`` prints in a folder whose configuration has these modes."""
    rig = Rig(folder, pools=("gpu", "linux"), changes={"defaults": {"mode": "observe"}})
    document = dict(rig.document())
    document["pools"] = {name: {**pool, "mode": modes[name]} for name, pool in document["pools"].items()}  # type: ignore[attr-defined]
    (folder / "config.yaml").write_text(json.dumps(document), "utf-8")
    result = CliRunner().invoke(app, ["config", "validate"])
    assert result.exit_code == 0, result.output
    return result.output.splitlines()


def test_configuration_shows_what_moves_together(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (first, *shown), *_ = steps()
    assert first == "$ arc-monitor config validate"
    assert validated(tmp_path, gpu="observe", linux="observe") == shown
    assert "would move too, but is in observe mode" in validated(tmp_path, gpu="propose", linux="observe")[0]
    assert validated(tmp_path, gpu="propose", linux="propose") == shown


async def test_drill_switchover_and_failback_work_as_documented(tmp_path: Path) -> None:
    _, (drill,), (plan, move, back) = steps()
    rig = Rig(tmp_path, pools=("gpu", "linux"), changes={"defaults": {"mode": "propose"}})
    shell = Shell(rig, 0.0)

    async def typed(line: str, **names: str) -> str:
        for word, name in names.items():
            line = line.replace(word, name)
        printed = await shell.run(line.removeprefix("$ "))
        await rig.run(900.0, lambda status: not status.running)
        return printed

    await rig.run(SETTLED + rig.settings.fleet.pools["gpu"].policy.clear_after)
    assert await typed(drill, POOL="gpu")
    assert (rig.serving(), rig.switches()[-1].outcome) == ({HOME}, "done")
    await typed(plan, POOL="gpu", CLUSTER=AWAY)
    assert rig.serving() == {HOME}
    await typed(move, POOL="gpu", CLUSTER=AWAY)
    assert rig.serving() == {AWAY}
    assert set(rig.switches()[-1].pools) == {"gpu", "linux"}
    await rig.run(rig.settings.fleet.pools["gpu"].policy.clear_after)
    await typed(back, ID=rig.switches()[-1].id)
    assert rig.serving() == {HOME}
