"""The sample output in the getting started guide is what the commands print."""

import io
import re

import pytest
from rich.console import Console
from support.commands.shell import Shell
from support.e2e.rig import REGIONS, Rig
from support.guides.steps import select

from monitor.sim.build import Layout, build_world
from monitor.status.build import document
from monitor.terminal.status import overview

pytestmark = pytest.mark.anyio


def assert_shown(command, printed):
    """Compare the output with the guide's sample, in which ``...`` stands for omitted text. Spacing is ignored."""
    [step] = select("README.md", starts=command) + select("docs/getting-started.md", starts=command)
    pattern = ".*".join(re.escape(part.strip()) for part in " ".join(step.output.split()).split("..."))
    assert re.fullmatch(pattern, " ".join(printed.split())), printed


async def test_check_sample(tmp_path):
    rig = Rig(tmp_path)
    rig.world = build_world(rig.clock.now, regions=REGIONS, pools=("linux",), layout=Layout.SHARED_GROUP)
    rig.clock.moved[:] = [rig.world.step]
    await rig.clock.sleep(300.0)
    assert_shown(
        "arc-monitor check", await Shell(rig, 0.0).run("arc-monitor check --context eu-west --context us-east")
    )


async def test_status_sample(tmp_path):
    rig = Rig(tmp_path, changes={"defaults": {"mode": "observe"}})
    await rig.run(900.0)
    console = Console(file=io.StringIO(), width=120)
    console.print(overview(document(rig.status)))
    assert_shown("arc-monitor status", console.file.getvalue())
