"""A confirmed pause takes effect even if a switch was decided just before."""

from pathlib import Path

import pytest
from support.e2e.rig import HOME, ONE_STEP, SETTLED, Rig, about_to_switch

from monitor.model.request import Request, Verb
from monitor.model.verdict import DecisionKind

pytestmark = [pytest.mark.anyio, pytest.mark.full]


async def test_accepted_pause_blocks_a_switch_in_the_same_cycle(tmp_path: Path) -> None:
    rig = Rig(tmp_path, changes=ONE_STEP)
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(900, about_to_switch)
    await rig.look()
    until = rig.clock.now() + 600
    await rig.store.submit(Request("r-1", Verb.PAUSE, "ann", rig.clock.now(), "linux", {"until": str(until)}))
    status = await rig.daemon.cycle()
    answer = await rig.store.request("r-1")
    assert answer is not None
    assert (answer.code, status.switches, status.pools["linux"].fenced) == ("ok", (), frozenset())
    assert status.decisions["linux"].kind is DecisionKind.HOLD
    await rig.run(900, lambda status: status.switches)
    assert rig.clock.now() > until
