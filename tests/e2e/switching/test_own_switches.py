"""If the target of a switch fails, the next failover is as fast as any other."""

from pathlib import Path

import pytest
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.model.request import Request, Verb
from monitor.model.switch import Outcome, SwitchKind

pytestmark = [pytest.mark.anyio, pytest.mark.full]
MINUTE = 60.0


async def test_a_pool_moved_into_a_region_that_breaks_is_back_within_nine_minutes(tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    moved = rig.clock.now()
    await rig.store.submit(Request("r-1", Verb.SWITCHOVER, "ann", moved, "linux", {"to": AWAY, "reason": "upgrade"}))
    rig.world.faults.start("runners_pending", cluster=AWAY)
    await rig.run(2 * MINUTE, lambda _: rig.serving() == {AWAY})
    await rig.run(7 * MINUTE, lambda status: AWAY in status.pools["linux"].fenced and rig.serving() == {HOME})
    planned, back = rig.switches()
    assert planned.outcome is Outcome.INCOMPLETE
    assert planned.note.startswith(f"The target linux@{AWAY} is failing. ")
    assert back.automatic


async def test_a_return_that_fails_is_undone_within_eight_minutes_and_not_repeated(tmp_path: Path) -> None:
    returning = {"failback": "auto", "failback_after": "1m", "clear_after": "1m", "cooldown": "10m"}
    rig = Rig(tmp_path, interval=60.0, changes={"defaults": {"mode": "auto", **returning}})
    await rig.run(SETTLED)
    for serves in (True, False):  # the region fails whenever jobs arrive there
        rig.world.faults.start("runners_pending", cluster=HOME)
        await rig.run(8 * MINUTE, lambda status: HOME in status.pools["linux"].fenced and rig.serving() == {AWAY})
        rig.world.faults.clear("runners_pending")
        if serves:
            await rig.run(15 * MINUTE, lambda _: rig.serving() == {HOME})
    await rig.run(15 * MINUTE)
    assert rig.serving() == {AWAY}
    left, returned, undone = rig.switches()
    assert (returned.kind, returned.undoes) == (SwitchKind.FAILBACK, left.id)
    assert (undone.kind, undone.undoes) == (SwitchKind.FAILOVER, returned.id)
