"""Chaos stories with the state in ConfigMaps and a Lease; each replica has its own connection."""

from pathlib import Path

import pytest
from support.chaos import story
from support.chaos.observer import Figures
from support.e2e.rig import AWAY, HOME
from support.proof.beginnings import RuleViolation
from support.proof.judged_system import JudgedSystem
from support.proof.memory import ConfigMaps

from monitor.model.request import Verb
from monitor.model.switch import Outcome
from monitor.store.kubernetes.lease import KubernetesLease

pytestmark = pytest.mark.anyio


async def led(folder: Path) -> JudgedSystem:
    """Two replicas, of which ``a`` leads, and a switch that a person asked for."""
    system = JudgedSystem(folder, remembers=ConfigMaps)
    system.start("a")
    system.start("b")
    await system.run(130)
    assert (system.judge.open_clusters(), system.ledger.holder) == ({HOME}, "a")
    return system


async def test_a_replica_without_the_store_stops_and_the_other_one_continues(tmp_path: Path) -> None:
    system = await led(tmp_path)
    system.memory.cut("a", off=True)
    await system.ask(Verb.SWITCHOVER, to=AWAY)

    async def over() -> bool:
        return bool(await system.switches()) and not await system.store.running()

    assert await system.run_until(over, 600)
    (switch,) = await system.switches()
    assert (switch.outcome, system.judge.open_clusters(), system.ledger.holder) == (Outcome.DONE, {AWAY}, "b")


async def test_judge_identifies_the_lease_holder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A replica that ignores the lease writes to a reopened gate, and the judge detects it."""
    system = await led(tmp_path)
    await system.ask(Verb.FAILOVER, to=AWAY)
    await system.run(60)
    monkeypatch.setattr(KubernetesLease, "remaining", lambda _self: 60.0)
    monkeypatch.setattr(KubernetesLease, "acquire", _leads)
    system.ledger.holder = "b"
    system.revert(HOME)
    with pytest.raises(RuleViolation, match="S7"):
        await system.run(120)


async def _leads(_self: KubernetesLease) -> bool:
    return True


@pytest.mark.sweep
@pytest.mark.parametrize("seed", ["k-1", "k-2"])
async def test_random_story_breaks_no_invariant(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seed: str) -> None:
    figures = Figures()
    monkeypatch.setattr(story, "APART", {name: (200, play) for name, (_, play) in story.APART.items()})
    await story.Story(tmp_path, seed, figures, rounds=1, remembers=ConfigMaps).play()
    assert not figures.failed, figures.violations
    assert sum(figures.events[name] for name in story.APART)
    assert len(figures.converged) == 1
