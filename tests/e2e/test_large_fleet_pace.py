"""A daemon whose cycles are expensive skips some while nothing is urgent, and fails over as quickly."""

from itertools import groupby, pairwise

import pytest
from support.e2e.rig import AWAY, HOME, Rig

from monitor.daemon import pace
from monitor.daemon.cycle import ADOPTS_FOR
from monitor.model.request import Request, RequestState, Verb

pytestmark = pytest.mark.anyio


class ScheduledRig(Rig):
    """Gives the daemon its turns as the schedule does, and keeps the status of each cycle that ran."""

    async def settle(self):
        await self.run(300)
        self.cycles = []
        cycle = self.daemon.cycle

        async def recorded():
            self.cycles.append(await cycle())

        self.daemon.cycle = recorded

    async def turns(self, count, until=lambda: False):
        """Return how many turns it took."""
        timing = self.settings.fleet.timing
        for turn in range(count):
            if until():
                return turn
            if self.clock.now() >= self._next_poll:
                self._next_poll += timing.poll
                for target in self.daemon.targets:
                    await self.daemon.poll(target)
            await self.daemon.take_turn()
            self.clock.advance(timing.cycle)
        return count


async def settled(folder, monkeypatch, *, expensive, whole=False):
    monkeypatch.setattr(pace, "CHEAP", -1.0 if expensive else float("inf"))
    rig = ScheduledRig(folder, whole=whole)
    await rig.settle()
    return rig


@pytest.mark.parametrize(("expensive", "interval"), [(False, 5.0), (True, 10.0)])
async def test_quiet_fleet_skips_every_second_expensive_cycle(tmp_path, monkeypatch, expensive, interval):
    rig = await settled(tmp_path, monkeypatch, expensive=expensive)
    await rig.turns(24)
    assert {after.at - before.at for before, after in pairwise(rig.cycles)} == {interval}
    assert {status.snapshot.observer.cycle_late for status in rig.cycles} == {0.0}


@pytest.mark.parametrize(("fault", "overflow_delay"), [("region_dark", 0), ("runners_pending", 1)])
@pytest.mark.parametrize("offset", [0, 1])
async def test_skipping_does_not_delay_a_failover(tmp_path_factory, monkeypatch, fault, overflow_delay, offset):
    async def turns_to_failover(*, expensive):
        rig = await settled(tmp_path_factory.mktemp("site"), monkeypatch, expensive=expensive)
        await rig.turns(3 * offset)
        rig.world.faults.start(fault, cluster=HOME)
        opened = await rig.turns(200, lambda: AWAY in rig.serving())
        return opened, opened + await rig.turns(200, lambda: rig.serving() == {AWAY})

    usual_opened, usual_closed = await turns_to_failover(expensive=False)
    opened, closed = await turns_to_failover(expensive=True)
    assert closed == usual_closed < 200
    assert opened <= usual_opened + overflow_delay


@pytest.mark.parametrize("offset", [0, 1])
async def test_request_is_answered_in_the_next_turn(tmp_path, monkeypatch, offset):
    rig = await settled(tmp_path, monkeypatch, expensive=True)
    await rig.turns(offset)
    now = rig.clock.now()
    await rig.store.submit(Request("r-1", Verb.PAUSE, "ann", now, "linux", {"until": str(now + 600), "reason": "x"}))
    await rig.turns(1)
    assert (await rig.store.request("r-1")).state is RequestState.DONE


async def test_slow_store_spreads_adoption_over_cycles(tmp_path):
    rig = Rig(tmp_path, pools=("a", "b", "c", "d", "e"))
    save = rig.store.save_pool

    async def slowly(state, **options):
        rig.clock.advance(ADOPTS_FOR / 2)
        await save(state, **options)

    rig.store.save_pool = slowly
    adopted = set()
    await rig.run(60, watch=lambda status: adopted.add(sum(entry.what == "adopted" for entry in status.history)))
    assert adopted - {0} == {2, 4, 5}


async def test_quiet_large_fleet_renders_metrics_for_every_second_document(tmp_path, monkeypatch):
    rig = await settled(tmp_path, monkeypatch, expensive=True, whole=True)
    await rig.turns(4)
    published = []
    for _ in range(4):
        await rig.turns(2)
        published.append(rig.daemon.publisher.newest)
    assert len({one.packed for one in published}) == 4
    assert [len(list(same)) for _, same in groupby(one.metrics for one in published)] in ([2, 2], [1, 2, 1])
