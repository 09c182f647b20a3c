"""The promise of docs/by-hand.md: the daemon that comes back does not move the pool back."""

from pathlib import Path

import pytest
from support.e2e.operator import submit
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.model.request import Verb
from monitor.model.status import Status
from monitor.model.switch import Outcome, Phase
from monitor.sim.build import CANARY, group_name

pytestmark = [pytest.mark.anyio, pytest.mark.full]


@pytest.mark.parametrize("away", [600.0, 6 * 3600.0])
async def test_a_pool_that_was_moved_by_hand_while_the_daemon_was_down_stays(tmp_path: Path, away: float) -> None:
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    await submit(rig, Verb.SWITCHOVER, "linux", to=AWAY)

    def between(status: Status) -> bool:
        return any(intent.phase is Phase.VERIFYING for intent in status.running)

    await rig.run(120.0, between)
    groups = rig.world.github
    served = [one.name for one in groups.repositories.values()]
    groups.allow(group_name(HOME), *served)
    groups.allow(group_name(AWAY), CANARY)
    rig.clock.advance(away)
    rig.crash()
    await rig.run(600.0, watch=lambda _: moved_nowhere(rig))
    (switch,) = await rig.store.intents(since=0.0)
    state = (await rig.store.pools())["linux"]
    assert (switch.outcome, state.open, state.fences) == (Outcome.ABANDONED, (HOME,), ())


def moved_nowhere(rig: Rig) -> None:
    assert rig.serving() == {HOME}
