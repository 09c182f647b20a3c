"""A request that GitHub carries out long after its sender has given it up, when its switch is over."""

from pathlib import Path

import pytest
from support.e2e.rig import AWAY, HOME
from support.proof.judged_fleet import POOL, Fate, House

from monitor.act.enforce import LATE as PUT_RIGHT_WITHIN
from monitor.act.enforce import MAX_REVERTS
from monitor.model.request import RequestState, Verb
from monitor.model.switch import Outcome, Phase

pytestmark = [pytest.mark.anyio, pytest.mark.full]
LATE = 240.0


async def there_and_back(folder: Path) -> House:
    """A switch whose request to shut its source is under way still, and that was taken back since."""
    house = House(folder)
    house.start()
    await house.run(300.0)
    house.fates += [(Fate.DELIVERED, 0.0), (Fate.LATE, LATE)]
    there = await ended(house, await house.ask(Verb.SWITCHOVER, to=AWAY))
    assert await ended(house, await house.ask(Verb.UNDO, there)) != there
    assert (house.judge.open_clusters(), len(house.under_way)) == ({HOME}, 1)
    return house


async def ended(house: House, request: str) -> str:
    """The switch that a request began, once it has ended well."""
    for _ in range(40):
        if (found := await house.answered(request)).state is RequestState.DONE:
            break
        await house.run(5.0)
    assert found.code == "ok", found.answer
    return found.intent


async def landed(house: House) -> None:
    while house.under_way:
        await house.run(5.0)


async def test_a_gate_that_our_own_late_request_shut_is_opened_again(tmp_path: Path) -> None:
    house = await there_and_back(tmp_path)
    await landed(house)
    assert house.judge.open_clusters() == set()
    await house.run(60.0)
    assert house.judge.open_clusters() == {HOME}
    state = (await house.store.pools())[POOL]
    assert (state.open, state.reverts, state.phase) == ((HOME,), 1, Phase.STABLE)
    assert [one.outcome for one in await house.switches()] == [Outcome.DONE, Outcome.DONE]
    events = [entry.what for entry in await house.store.history(limit=50)]
    assert "gate opened again" in events


async def test_a_gate_shut_by_others_needs_an_operator(tmp_path: Path) -> None:
    house = House(tmp_path)
    house.start()
    await house.run(300.0)
    there = await ended(house, await house.ask(Verb.SWITCHOVER, to=AWAY))
    await ended(house, await house.ask(Verb.UNDO, there))
    house.shut(HOME)
    written = house.landed
    await house.run(120.0)
    assert (house.judge.open_clusters(), house.landed) == (set(), written)


async def test_repeated_late_requests_need_an_operator(tmp_path: Path) -> None:
    house = await there_and_back(tmp_path)
    await landed(house)
    for _ in range(MAX_REVERTS + 1):
        await house.run(60.0)
        house.shut(HOME)
    written = house.landed
    await house.run(60.0)
    assert (house.judge.open_clusters(), house.landed) == (set(), written)
    assert (await house.store.pools())[POOL].phase is Phase.NEEDS_HUMAN
    taken_up = await house.ask(Verb.RESUME, reason="it was Terraform")
    await house.run(60.0)
    assert (await house.answered(taken_up)).code == "ok"
    assert house.judge.open_clusters() == {HOME}


async def fenced_late(folder: Path, *, killed: bool = False) -> House:
    """A fence that somebody opened was put back by a request that is under way still; then people went back there."""
    house = House(folder)
    house.start()
    await house.run(300.0)
    await ended(house, await house.ask(Verb.FAILOVER, to=AWAY))
    house.fates.append((Fate.LATE, LATE))
    house.revert(HOME)
    await house.run(60.0)
    assert (house.judge.open_clusters(), len(house.under_way)) == ({AWAY}, 1)
    if killed:
        await house.kill("a")
        house.start("b")
        await house.run(70.0)
    await house.ask(Verb.RESUME, f"{POOL}@{HOME}", reason="it is mended", force="true")
    await house.run(10.0)
    await ended(house, await house.ask(Verb.SWITCHOVER, to=HOME, force="true"))
    assert (house.judge.open_clusters(), len(house.under_way)) == ({HOME}, 1)
    return house


@pytest.mark.parametrize("killed", [False, True], ids=["by whoever sent it", "by its successor"])
async def test_a_gate_that_a_late_fence_of_ours_shut_is_opened_again(tmp_path: Path, *, killed: bool) -> None:
    house = await fenced_late(tmp_path, killed=killed)
    await landed(house)
    await house.run(60.0)
    assert house.judge.open_clusters() == {HOME}
    assert "gate opened again" in [entry.what for entry in await house.store.history(limit=50)]


async def test_gate_closed_long_after_an_unanswered_fence_counts_as_external(tmp_path: Path) -> None:
    house = await fenced_late(tmp_path)
    house.under_way.clear()
    house.clock.advance(PUT_RIGHT_WITHIN)
    await house.run(60.0)
    house.shut(HOME)
    written = house.landed
    await house.run(120.0)
    assert (house.judge.open_clusters(), house.landed) == (set(), written)
