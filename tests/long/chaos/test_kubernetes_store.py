"""The same stories with the state in ConfigMaps and a Lease, where each replica has a way of its own to it."""

from pathlib import Path

import pytest
from support.chaos import story
from support.chaos.observer import Figures
from support.e2e.rig import AWAY, HOME
from support.proof.beginnings import Broken
from support.proof.judged_fleet import House
from support.proof.memory import ConfigMaps

from monitor.model.request import Verb
from monitor.model.switch import Outcome
from monitor.store.kubernetes.lease import KubernetesLease

pytestmark = pytest.mark.anyio


async def led(folder: Path) -> House:
    """Two replicas, of which ``a`` leads, and a switch that a person asked for."""
    house = House(folder, remembers=ConfigMaps)
    house.start("a")
    house.start("b")
    await house.run(130)
    assert (house.judge.open_clusters(), house.ledger.holder) == ({HOME}, "a")
    return house


async def test_a_replica_without_the_store_stops_and_the_other_one_continues(tmp_path: Path) -> None:
    house = await led(tmp_path)
    house.memory.cut("a", off=True)
    await house.ask(Verb.SWITCHOVER, to=AWAY)

    async def over() -> bool:
        return bool(await house.switches()) and not await house.store.running()

    assert await house.run_until(over, 600)
    (switch,) = await house.switches()
    assert (switch.outcome, house.judge.open_clusters(), house.ledger.holder) == (Outcome.DONE, {AWAY}, "b")


async def test_judge_identifies_the_lease_holder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """One that takes itself for the leader for ever writes on a fence that was opened, and is found out."""
    house = await led(tmp_path)
    await house.ask(Verb.FAILOVER, to=AWAY)
    await house.run(60)
    monkeypatch.setattr(KubernetesLease, "remaining", lambda _self: 60.0)
    monkeypatch.setattr(KubernetesLease, "acquire", _leads)
    house.ledger.holder = "b"
    house.revert(HOME)
    with pytest.raises(Broken, match="S7"):
        await house.run(120)


async def _leads(_self: KubernetesLease) -> bool:
    return True


@pytest.mark.parametrize("seed", ["k-1", "k-2"])
async def test_a_story(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seed: str) -> None:
    figures = Figures()
    monkeypatch.setattr(story, "APART", {name: (200, play) for name, (_, play) in story.APART.items()})
    await story.Story(tmp_path, seed, figures, rounds=1, remembers=ConfigMaps).play()
    assert not figures.failed, figures.violations
    assert sum(figures.events[name] for name in story.APART)
    assert len(figures.converged) == 1
