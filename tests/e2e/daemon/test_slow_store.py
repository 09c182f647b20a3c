"""A store in Kubernetes that answers slowly delays a failover by little, and the page names it."""

from pathlib import Path

import pytest
from support.e2e.replicas import Replicas
from support.e2e.rig import AWAY, HOME, Rig

from monitor.assess.rules.observer import SLOW_WRITE
from monitor.daemon.cycle import ADOPTS_FOR

pytestmark = pytest.mark.anyio


class SlowStore(Replicas):
    """One daemon whose requests to the management cluster take ``latency`` seconds each; polls go on meanwhile."""

    latency = 0.0

    def slow_down(self, latency: float) -> None:
        self.latency = latency
        self.all[0].management.waits = self._wait

    async def _wait(self, _method: str, _path: str) -> None:
        self.clock.advance(self.latency)
        if self.clock.now() >= self._next_poll:
            self._next_poll += self.rig.settings.fleet.timing.poll
            for target in self.all[0].daemon.targets:
                await self.all[0].daemon.poll(target)


async def left_after(folder: Path, latency: float) -> float:
    """Return for how many seconds a down region stays open."""
    site = SlowStore(folder, "a")
    await site.run(300)
    site.slow_down(latency)
    await site.run(120)
    began = site.clock.now()
    site.rig.world.faults.start("region_dark", cluster=HOME)
    await site.run(900, lambda: site.rig.serving() == {AWAY})
    status = site.all[0].status
    assert status is not None
    assert any(finding.code == "StoreSlow" for finding in status.assessment.findings) is (latency >= SLOW_WRITE)
    return site.writes[-1][0] - began


@pytest.mark.full
async def test_failover_from_a_down_region_is_delayed_by_at_most_a_minute(
    tmp_path_factory: pytest.TempPathFactory,
) -> None:
    usual, slow = [await left_after(tmp_path_factory.mktemp("site"), latency) for latency in (0.0, 2.0)]
    assert usual <= slow <= usual + 60.0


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
