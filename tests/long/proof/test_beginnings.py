"""How the judge rates a failover that starts after the fault was fixed, while jobs may still be stuck."""

from dataclasses import replace
from pathlib import Path

import pytest
from support.e2e.rig import AWAY, HOME
from support.proof.beginnings import LINGER, InjectedFault, RuleViolation, SwitchStart, judge_beginning
from support.proof.judged_system import POOL, JudgedSystem

pytestmark = [pytest.mark.anyio, pytest.mark.full]
HEALED_FOR = 300.0

WAITED: dict[str, tuple[float | None, bool]] = {
    "no job waits": (None, False),
    "jobs wait since the fault, and none has started": (-100.0, True),
    "jobs wait since what it did was to be seen": (LINGER, True),
    "a job has started since": (LINGER + 1.0, False),
}
"""Seconds after the fix from which jobs are stuck, and whether a failover is justified."""


@pytest.mark.sweep
@pytest.mark.parametrize("name", WAITED)
async def test_outage_lasts_while_jobs_are_stuck(tmp_path: Path, name: str) -> None:
    since, right = WAITED[name]
    begun = await beginning(tmp_path)
    healed = begun.now - HEALED_FOR
    trouble = InjectedFault("listener_hang", HOME, healed - 600.0, healed)
    waited = {} if since is None else {HOME: healed + since}
    case = replace(begun, troubles=(trouble,), waited=waited)
    if right:
        judge_beginning(case)
        return
    with pytest.raises(RuleViolation, match="S11"):
        judge_beginning(case)


async def beginning(folder: Path) -> SwitchStart:
    """Return the start of a failover as the judge sees it."""
    system = JudgedSystem(folder)
    system.start()
    await system.run(300.0)
    system.fault("region_dark", HOME)

    async def begun() -> bool:
        return bool(await system.switches())

    assert await system.run_until(begun, 600.0)
    (intent,) = await system.switches()
    state, judge = (await system.store.pools())[POOL], system.judge
    before = replace(state, epoch=0, open=(HOME,), fences=())
    return SwitchStart(intent, before, (), (intent,), judge.fleet, judge.clusters, (), (), system.clock.now())


async def test_judge_reads_queued_jobs_from_github(tmp_path: Path) -> None:
    system = JudgedSystem(tmp_path, {"mode": "observe"})
    system.start()
    await system.run(300.0)
    served = system.judge.waited().get(HOME, system.clock.now())
    system.fault("runners_pending", HOME)
    failed_at = system.clock.now()
    await system.run(400.0)
    assert system.judge.waited()[HOME] <= failed_at + 60.0
    assert AWAY not in system.judge.waited()
    assert served > failed_at - 100.0
    system.heal()
    await system.run(300.0)
    assert system.judge.waited().get(HOME, system.clock.now()) > failed_at + 400.0
