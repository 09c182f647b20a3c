"""Drains, pauses and cool-downs last as configured, even if the machines' clocks differ."""

from dataclasses import dataclass
from pathlib import Path

import pytest
from support.e2e.parts import UnrenderedDaemon
from support.e2e.rig import AWAY, HOME, SETTLED, HeldLease, Rig

from monitor.model.request import Request, Verb
from monitor.model.verdict import BlockCode
from monitor.sim.timeline import SimClock

pytestmark = [pytest.mark.anyio, pytest.mark.full]
HOUR = 3600.0


@dataclass
class WrongClock:
    """The clock of a machine, off by some seconds."""

    right: SimClock
    by: float

    def now(self) -> float:
        return self.right.now() + self.by

    def jump(self) -> float:
        return 0.0

    def steady(self) -> float:
        return self.right.steady()

    async def sleep(self, seconds: float) -> None:
        await self.right.sleep(seconds)


def restart(rig: Rig, clock_error: float) -> None:
    """The next daemon runs on a machine whose clock is off."""
    rig.daemon = UnrenderedDaemon(rig.settings, WrongClock(rig.clock, clock_error), rig.store, HeldLease(), rig.seams())


async def drain(rig: Rig, seconds: float, *, sender_off: float = 0.0) -> float:
    """Drain the active region, and return when the drain must end."""
    sent, began = rig.clock.now() + sender_off, rig.clock.now()
    arguments = {"reason": "upgrade", "until": str(sent + seconds), "force": "true"}
    await rig.store.submit(Request("r-1", Verb.DRAIN, "ann", sent, f"linux@{HOME}", arguments))
    await rig.run(60, lambda _: rig.serving() == set())
    return began + seconds


@pytest.mark.sweep
@pytest.mark.parametrize("off", [HOUR, -HOUR])
async def test_a_drain_ends_on_time_under_a_daemon_with_a_wrong_clock(tmp_path: Path, off: float) -> None:
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    ends = await drain(rig, 1800)
    restart(rig, off)
    await rig.run(ends - rig.clock.now() + 120, lambda _: rig.serving() == {HOME})
    assert rig.clock.now() >= ends


@pytest.mark.sweep
@pytest.mark.parametrize("off", [1200.0, -1200.0])
async def test_a_drain_sent_from_a_machine_with_a_wrong_clock_lasts_as_long_as_asked(
    tmp_path: Path, off: float
) -> None:
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    ends = await drain(rig, 1800, sender_off=off)
    await rig.run(ends - rig.clock.now() + 120, lambda _: rig.serving() == {HOME})
    assert rig.clock.now() >= ends


@pytest.mark.sweep
@pytest.mark.parametrize("off", [2 * HOUR, -2 * HOUR])
async def test_a_cool_down_outlives_a_change_of_clocks(tmp_path: Path, off: float) -> None:
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(900, lambda status: rig.serving() == {AWAY} and not status.running)
    (switch,) = rig.switches()
    rig.world.faults.clear_all()
    restart(rig, off)
    await rig.run(900)
    rig.world.faults.start("runners_pending", cluster=AWAY)
    status = await rig.run(900)
    blocks = {block.code: block for block in status.decisions["linux"].blocks}
    assert status.pools["linux"].active == (AWAY,)
    assert blocks[BlockCode.COOL_DOWN].clears_at == pytest.approx(switch.created_at + HOUR + off, abs=1.0)


async def test_stored_times_are_not_evaluated_before_githubs_clock_is_read(tmp_path: Path) -> None:
    rig = Rig(tmp_path, changes={"defaults": {"mode": "propose", "overflow": "never"}})
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    status = await rig.run(900, lambda status: status.proposals)
    (proposal,) = status.proposals
    rig.world.faults.start("github_unreachable")
    restart(rig, 24 * HOUR)
    await rig.run(300)
    assert await rig.store.proposals() == (proposal,)
