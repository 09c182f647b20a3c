"""The whole daemon, killed at each request of a switch in turn, with every kind of gate: the next one finishes it."""

from itertools import count
from pathlib import Path

import pytest
from support.e2e.gate_rigs import EnterpriseRig, ScaleSetGroupRig, VariableRig
from support.e2e.operator import submit
from support.e2e.rig import CLUSTERS, SETTLED, Killed, Rig

from monitor.model.request import Verb
from monitor.model.status import Status
from monitor.model.switch import Outcome

pytestmark = [pytest.mark.anyio, pytest.mark.full]
FEWEST = {Rig: 20, ScaleSetGroupRig: 45, VariableRig: 7, EnterpriseRig: 16}
"""Requests of a switch, from the first read of a gate to the last one read back, at least."""


@pytest.mark.sweep
@pytest.mark.parametrize("kind", [pytest.param(one, marks=() if one is Rig else pytest.mark.full) for one in FEWEST])
async def test_killed_at_any_request_of_a_switch_the_next_process_finishes_it(tmp_path: Path, kind: type[Rig]) -> None:
    """One daemon after the other on one store; a request that changes something is lost once, and lands once."""
    rig, switches = kind(tmp_path), count(1)
    await rig.run(SETTLED)
    for number in count(1):
        for lands in (False, True):
            (target,) = CLUSTERS - rig.serving()
            if not await dies(rig, target, number, lands=lands):
                assert number > FEWEST[kind]
                return
            await goes_on(rig, target, next(switches))
            if rig.proxy.method == "GET":
                break


async def dies(rig: Rig, target: str, number: int, *, lands: bool) -> bool:
    """Request a switchover and crash at its ``number``-th request; return False if it makes fewer."""
    await rig.look()
    name = await submit(rig, Verb.SWITCHOVER, "linux", to=target)
    rig.proxy.last, rig.proxy.lands = number, lands
    try:
        for _ in range(6):  # without a poll, so that every request is one of the switch
            await rig.daemon.cycle()
            rig.clock.advance(rig.settings.fleet.timing.cycle)
    except Killed:
        assert rig.serving(), "one of the two lets jobs in at any time"
        return True
    asked = await rig.store.request(name)
    if asked is not None and asked.code == "no-ready-target":
        # A runner that has just begun to wait there proves nothing yet: ask again.
        rig.proxy.last = None
        return await dies(rig, target, number, lands=lands)
    return False


async def goes_on(rig: Rig, target: str, number: int) -> None:
    """Start the next process, and assert that it completes the ``number``-th switch."""
    rig.crash()

    def over(status: Status) -> bool:
        return not status.running and rig.serving() == {target}

    status = await rig.run(300.0, over)
    switches = await rig.store.intents(since=0.0)
    assert [one.outcome for one in switches] == [Outcome.DONE] * number
    assert [entry.what for entry in status.history if entry.intent == switches[-1].id] == ["switchover done"]
    assert status.pools["linux"].epoch == number
    await rig.run(rig.settings.fleet.timing.poll)
