"""A request of a switch fails in each way, for every kind of gate; the next leader completes it once."""

from pathlib import Path

import pytest
from support.e2e.gate_rigs import ScaleSetGroupRig, VariableRig
from support.e2e.rig import AWAY, HOME, Rig
from support.proof.judged_system import JudgedSystem, RequestOutcome

from monitor.model.request import Verb
from monitor.model.switch import Outcome

pytestmark = [pytest.mark.anyio, pytest.mark.full]
FATES = [
    (RequestOutcome.LOST, 0.0),
    (RequestOutcome.ANSWER_LOST, 0.0),
    (RequestOutcome.LATE, 25.0),
    (RequestOutcome.LAST, 0.0),
    (RequestOutcome.LAST_BUT_LANDS, 0.0),
]
WRITES = {Rig: 2, ScaleSetGroupRig: 2, VariableRig: 1}
"""Number of writes in a switch by kind of gate; each kind of failure hits each write in turn."""

CASES = [(kind, 1 + at % writes, fate) for kind, writes in WRITES.items() for at, fate in enumerate(FATES)]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("kind", "number", "fate"), CASES, ids=[f"{kind.__name__}-{number}-{fate[0]}" for kind, number, fate in CASES]
)
async def test_the_next_leader_finishes_the_switch_once(
    tmp_path: Path, kind: type[Rig], number: int, fate: tuple[RequestOutcome, float]
) -> None:
    """The judge checks every request; a process that dies is replaced by the other replica."""
    system = JudgedSystem(tmp_path, kind=kind)
    system.start("a")
    system.start("b")
    await system.run(130)
    assert (system.judge.open_clusters(), system.ledger.holder) == ({HOME}, "a")
    system.fates = [(RequestOutcome.DELIVERED, 0.0)] * (number - 1) + [fate]
    name = await system.ask(Verb.SWITCHOVER, to=AWAY)

    async def over() -> bool:
        return bool(await system.switches()) and not await system.store.running() and not system.under_way

    assert await system.run_until(over, 900), await system.answered(name)
    await system.run(60)
    (switch,) = await system.switches()
    assert (switch.outcome, system.judge.open_clusters()) == (Outcome.DONE, {AWAY})
    died = fate[0] in {RequestOutcome.LAST, RequestOutcome.LAST_BUT_LANDS}
    assert system.ledger.holder == ("b" if died else "a")
    assert (await system.answered(name)).code == "ok"
