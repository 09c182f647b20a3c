"""With ``max_switches_per_day: 0``, an outage changes nothing at GitHub."""

import pytest
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

pytestmark = pytest.mark.anyio


@pytest.mark.parametrize("serve", ["one", "all"])
async def test_outage_opens_and_closes_nothing(tmp_path, serve):
    rig = Rig(tmp_path, interval=30.0, changes={"defaults": {"max_switches_per_day": 0, "serve": serve}})
    if serve == "all":
        rig.world.github.allow(f"arc-{AWAY}", "web", "api", "worker", "canary")
        rig.world.github.winner = HOME
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(300.0)
    assert ("RunnersPending" in rig.codes(), rig.switches(), rig.world.github.landed) == (True, (), [])
