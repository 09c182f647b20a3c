"""For every kind of gate: a user reverts it between the two steps of a switch, and the switch still ends correctly."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest
from support.act.gate_bench import BENCHES, EU, US, GateContractRig
from support.act.stage import PLANNED, FakeLease
from support.decide.scene import Scene

from monitor.act.executor import Executor
from monitor.act.gate_writer import Guard
from monitor.act.starter import SwitchStarter
from monitor.decide.moves import plan_move
from monitor.model.switch import Outcome, Phase, PoolState
from monitor.store.sqlite import SqliteStore

pytestmark = pytest.mark.anyio


@pytest.mark.parametrize("make", BENCHES, ids=lambda make: make.__name__)
async def test_gate_that_is_reverted_during_the_switch_is_opened_again(
    make: Callable[[Path], GateContractRig], tmp_path: Path
) -> None:
    bench = make(tmp_path)
    store = SqliteStore.in_memory(bench.clock)
    await store.save_pool(PoolState("linux", 0, (EU,)), expected_epoch=None)
    gates = {bench.refs[EU].strategy: bench.gate}
    guard = Guard(bench.fleet, store, FakeLease(3600.0), str)
    starter, executor = (
        SwitchStarter(bench.fleet, store, gates, bench.clock),
        Executor(bench.fleet, store, gates, guard, bench.clock),
    )
    wanted = plan_move(bench.fleet, dict(await store.pools()), bench.fleet.pools["linux"], EU, US)
    job = replace(Scene().assessment, last_job_at={f"linux@{US}": bench.clock.now() + 1e6})
    intent = await executor.advance(await starter.begin(wanted, PLANNED), job)
    assert (intent.phase, bench.serves(US)) == (Phase.SHUTTING, True)
    await (bench.open(EU) if bench.refs[US].variable else bench.shut(US))
    intent = await executor.advance(intent, job)
    assert (intent.phase, bench.serves(EU)) == (Phase.OPENING, True)
    while intent.running:
        after = await executor.advance(intent, job)
        assert after is not intent
        assert bench.serves(EU) or bench.serves(US)
        intent = after
    await store.close()
    assert (intent.outcome, bench.serves(EU), bench.serves(US)) == (Outcome.DONE, False, True)
