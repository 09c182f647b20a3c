"""A request of a switch meets its fate, before every kind of gate; whoever leads then finishes the switch, once."""

from pathlib import Path

import pytest
from support.e2e.gate_rigs import MovingRig, VariableRig
from support.e2e.rig import AWAY, HOME, Rig
from support.proof.judged_fleet import Fate, House

from monitor.model.request import Verb
from monitor.model.switch import Outcome

pytestmark = [pytest.mark.anyio, pytest.mark.full]
FATES = [(Fate.LOST, 0.0), (Fate.ANSWER_LOST, 0.0), (Fate.LATE, 25.0), (Fate.LAST, 0.0), (Fate.LAST_BUT_LANDS, 0.0)]
WRITES = {Rig: 2, MovingRig: 2, VariableRig: 1}
"""The kinds of gates, and how many writes a switch makes there: each fate meets one of them, in turn."""

CASES = [(kind, 1 + at % writes, fate) for kind, writes in WRITES.items() for at, fate in enumerate(FATES)]


@pytest.mark.parametrize(
    ("kind", "number", "fate"), CASES, ids=[f"{kind.__name__}-{number}-{fate[0]}" for kind, number, fate in CASES]
)
async def test_the_next_leader_finishes_the_switch_once(
    tmp_path: Path, kind: type[Rig], number: int, fate: tuple[Fate, float]
) -> None:
    """The judge stands at the door all the while; a process that dies is replaced by the other replica."""
    house = House(tmp_path, kind=kind)
    house.start("a")
    house.start("b")
    await house.run(130)
    assert (house.judge.open_clusters(), house.ledger.holder) == ({HOME}, "a")
    house.fates = [(Fate.DELIVERED, 0.0)] * (number - 1) + [fate]
    name = await house.ask(Verb.SWITCHOVER, to=AWAY)

    async def over() -> bool:
        return bool(await house.switches()) and not await house.store.running() and not house.under_way

    assert await house.run_until(over, 900), await house.answered(name)
    await house.run(60)
    (switch,) = await house.switches()
    assert (switch.outcome, house.judge.open_clusters()) == (Outcome.DONE, {AWAY})
    died = fate[0] in {Fate.LAST, Fate.LAST_BUT_LANDS}
    assert house.ledger.holder == ("b" if died else "a")
    assert (await house.answered(name)).code == "ok"
