"""Requests that GitHub applies long after their timeout, when their switch has ended."""

from pathlib import Path

import pytest
from support.e2e.rig import AWAY, HOME
from support.proof.judged_system import POOL, JudgedSystem, RequestOutcome

from monitor.act.enforce import LATE as PUT_RIGHT_WITHIN
from monitor.act.enforce import MAX_REVERTS
from monitor.model.request import RequestState, Verb
from monitor.model.switch import Outcome, Phase

pytestmark = [pytest.mark.anyio, pytest.mark.full]
LATE = 240.0


async def there_and_back(folder: Path) -> JudgedSystem:
    """Undo a switch whose request to close the source is still in flight."""
    system = JudgedSystem(folder)
    system.start()
    await system.run(300.0)
    system.fates += [(RequestOutcome.DELIVERED, 0.0), (RequestOutcome.LATE, LATE)]
    there = await ended(system, await system.ask(Verb.SWITCHOVER, to=AWAY))
    assert await ended(system, await system.ask(Verb.UNDO, there)) != there
    assert (system.judge.open_clusters(), len(system.under_way)) == ({HOME}, 1)
    return system


async def ended(system: JudgedSystem, request: str) -> str:
    """Return the switch that a request started, once it has succeeded."""
    for _ in range(40):
        if (found := await system.answered(request)).state is RequestState.DONE:
            break
        await system.run(5.0)
    assert found.code == "ok", found.answer
    return found.intent


async def landed(system: JudgedSystem) -> None:
    while system.under_way:
        await system.run(5.0)


async def test_gate_closed_by_the_daemons_late_request_is_reopened(tmp_path: Path) -> None:
    system = await there_and_back(tmp_path)
    await landed(system)
    assert system.judge.open_clusters() == set()
    await system.run(60.0)
    assert system.judge.open_clusters() == {HOME}
    state = (await system.store.pools())[POOL]
    assert (state.open, state.reverts, state.phase) == ((HOME,), 1, Phase.STABLE)
    assert [one.outcome for one in await system.switches()] == [Outcome.DONE, Outcome.DONE]
    events = [entry.what for entry in await system.store.history(limit=50)]
    assert "gate opened again" in events


async def test_externally_closed_gate_needs_an_operator(tmp_path: Path) -> None:
    system = JudgedSystem(tmp_path)
    system.start()
    await system.run(300.0)
    there = await ended(system, await system.ask(Verb.SWITCHOVER, to=AWAY))
    await ended(system, await system.ask(Verb.UNDO, there))
    system.shut(HOME)
    written = system.landed
    await system.run(120.0)
    assert (system.judge.open_clusters(), system.landed) == (set(), written)


async def test_repeated_late_requests_need_an_operator(tmp_path: Path) -> None:
    system = await there_and_back(tmp_path)
    await landed(system)
    for _ in range(MAX_REVERTS + 1):
        await system.run(60.0)
        system.shut(HOME)
    written = system.landed
    await system.run(60.0)
    assert (system.judge.open_clusters(), system.landed) == (set(), written)
    assert (await system.store.pools())[POOL].phase is Phase.NEEDS_HUMAN
    taken_up = await system.ask(Verb.RESUME, reason="it was Terraform")
    await system.run(60.0)
    assert (await system.answered(taken_up)).code == "ok"
    assert system.judge.open_clusters() == {HOME}


async def fenced_late(folder: Path, *, killed: bool = False) -> JudgedSystem:
    """Fail back to a member while the request that restores its fence is still in flight."""
    system = JudgedSystem(folder)
    system.start()
    await system.run(300.0)
    await ended(system, await system.ask(Verb.FAILOVER, to=AWAY))
    system.fates.append((RequestOutcome.LATE, LATE))
    system.revert(HOME)
    await system.run(60.0)
    assert (system.judge.open_clusters(), len(system.under_way)) == ({AWAY}, 1)
    if killed:
        await system.kill("a")
        system.start("b")
        await system.run(70.0)
    await system.ask(Verb.RESUME, f"{POOL}@{HOME}", reason="it is mended", force="true")
    await system.run(10.0)
    await ended(system, await system.ask(Verb.SWITCHOVER, to=HOME, force="true"))
    assert (system.judge.open_clusters(), len(system.under_way)) == ({HOME}, 1)
    return system


@pytest.mark.parametrize("killed", [False, True], ids=["by whoever sent it", "by its successor"])
async def test_gate_closed_by_a_late_fence_is_reopened(tmp_path: Path, *, killed: bool) -> None:
    system = await fenced_late(tmp_path, killed=killed)
    await landed(system)
    await system.run(60.0)
    assert system.judge.open_clusters() == {HOME}
    assert "gate opened again" in [entry.what for entry in await system.store.history(limit=50)]


async def test_gate_closed_long_after_an_unanswered_fence_counts_as_external(tmp_path: Path) -> None:
    system = await fenced_late(tmp_path)
    system.under_way.clear()
    system.clock.advance(PUT_RIGHT_WITHIN)
    await system.run(60.0)
    system.shut(HOME)
    written = system.landed
    await system.run(120.0)
    assert (system.judge.open_clusters(), system.landed) == (set(), written)
