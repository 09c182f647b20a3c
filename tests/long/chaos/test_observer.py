"""Each counter of the chaos report rises with its event, and stays at 0 with unmodified code."""

from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest
from support.chaos import story
from support.chaos.observer import Figures, Observer
from support.e2e.gate_rigs import ScaleSetGroupRig, VariableRig
from support.e2e.rig import AWAY, HOME
from support.proof import mutations as broken
from support.proof.beginnings import RuleViolation
from support.proof.judge import Judge
from support.proof.judged_system import POOL, JudgedSystem, RequestOutcome

from monitor.act.executor import Executor
from monitor.act.starter import SwitchStarter
from monitor.decide import guard
from monitor.model.errors import Transient
from monitor.model.request import Verb
from monitor.model.switch import Intent

pytestmark = pytest.mark.anyio
Scene = Callable[[JudgedSystem, Observer], Awaitable[None]]


def made(folder: Path) -> Path:
    folder.mkdir(exist_ok=True)
    return folder


async def watched(folder: Path, scene: Scene, **policy: object) -> Figures:
    """What the observer counts while a scene is played."""
    figures = Figures()
    system = JudgedSystem(made(folder), dict(policy))
    observer = Observer(system.judge, figures, POOL)
    system.start()
    await system.run(150)
    try:
        await scene(system, observer)
    except RuleViolation as what:
        observer.broke(what)
    return figures


async def switched_over(system: JudgedSystem, _observer: Observer) -> None:
    await system.ask(Verb.SWITCHOVER, to=AWAY)
    await system.run(60)


async def test_closing_both_gates_is_counted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert not (await watched(tmp_path, switched_over)).failed
    # The request that opens the target reports success without any effect.
    monkeypatch.setattr(Judge, "open_clusters", lambda self: self.gate_view.open() - {AWAY})
    figures = await watched(tmp_path, switched_over)
    assert (figures.broken["S4"], figures.failed) == (1, True)


async def test_closing_both_gates_by_a_late_request_is_counted(tmp_path: Path) -> None:
    async def scene(system: JudgedSystem, observer: Observer) -> None:
        system.fates += [(RequestOutcome.DELIVERED, 0.0), (RequestOutcome.LATE, 240.0)]
        await switched_over(system, observer)
        await system.ask(Verb.UNDO, (await system.switches())[-1].id)
        await system.run(300)

    figures = await watched(tmp_path, scene)
    assert (figures.shut_late, figures.failed) == (1, False)


@pytest.mark.parametrize("known", [True, False], ids=["known cause", "unknown cause"])
async def test_lost_edit_is_counted(tmp_path: Path, *, known: bool) -> None:
    async def scene(system: JudgedSystem, observer: Observer) -> None:
        theirs = system.world.github.add_repository("theirs").id
        system.edit(HOME, repository=theirs)
        observer.edited(theirs)
        if known:
            observer.reverted(frozenset({theirs}))
        system.revert(HOME)
        observer.edits_stand()

    figures = await watched(tmp_path, scene)
    assert (figures.edits, figures.edits_lost, figures.failed) == (1, 0 if known else 1, not known)


async def test_edit_that_is_kept_or_lost_with_a_late_request(tmp_path: Path) -> None:
    async def scene(system: JudgedSystem, observer: Observer) -> None:
        theirs = system.world.github.add_repository("theirs").id
        system.edit(HOME, repository=theirs)
        observer.edited(theirs)
        observer.edits_stand()
        system.fates.append((RequestOutcome.LATE, 25.0))
        await switched_over(system, observer)
        system.revert(HOME)
        system.revert(AWAY)
        observer.edits_stand()

    figures = await watched(tmp_path, scene)
    assert (figures.edits_lost, figures.edits_lost_late) == (0, 1)


async def sampled(system: JudgedSystem, observer: Observer) -> None:
    """Sample a single fault until long after the time limit."""
    system.fault("region_dark", HOME)
    end = system.clock.now() + observer.bound + 60.0
    while system.clock.now() < end:
        await system.run(5.0)
        observer.sample((await system.store.pools())[POOL], 1e6, leads=True, held=False)


async def test_missed_switch_is_counted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert (await watched(tmp_path / "whole", sampled)).missed == 0
    monkeypatch.setattr(SwitchStarter, "begin", _begins_nothing)
    figures = await watched(tmp_path / "broken", sampled)
    assert (figures.missed, figures.failed) == (1, True)


async def test_wrong_switch_is_counted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async def scene(system: JudgedSystem, _observer: Observer) -> None:
        system.fault("status_incident")
        await system.run(60)
        system.fault("region_dark", HOME)
        await system.run(200)

    assert (await watched(tmp_path / "whole", scene)).wrong == 0
    broken.without(guard.github_unwell)(monkeypatch)
    figures = await watched(tmp_path / "broken", scene)
    assert (figures.wrong, figures.other, figures.failed) == (1, 0, True)


async def test_violation_of_another_rule_is_counted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    broken.SAME_EPOCH(monkeypatch)

    async def scene(system: JudgedSystem, observer: Observer) -> None:
        await system.ask(Verb.SWITCHOVER, to=AWAY)
        await system.run(8)
        await system.ask(Verb.UNDO, (await system.switches())[-1].id)
        await system.run(60)
        observer.disturb()

    figures = await watched(tmp_path, scene)
    assert (figures.broken, figures.other, figures.failed) == ({"S1": 1}, 1, True)


async def test_fleet_that_does_not_settle_is_counted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A story whose switches never complete."""
    monkeypatch.setattr(story, "TIMEOUT", 200.0)
    monkeypatch.setattr(story, "EVENTS", {"a person gives a command": (1, _asked)})
    for name, unconverged in (("whole", 0), ("broken", 1)):
        figures = Figures()
        await story.Story(made(tmp_path / name), "1", figures, rounds=1).play()
        assert (figures.unconverged, figures.failed) == (unconverged, bool(unconverged))
        assert len(figures.converged) == 1 - unconverged
        monkeypatch.setattr(Executor, "advance", _stands_still)


async def _asked(played: Any) -> None:
    await played.system.ask(Verb.SWITCHOVER, to=AWAY, reason="chaos")


async def _begins_nothing(_self: SwitchStarter, *_wanted: object) -> Intent:
    raise Transient("not now")


async def _stands_still(_self: Executor, intent: Intent, *_where: object) -> Intent:
    return intent


@pytest.mark.parametrize("kind", [ScaleSetGroupRig, VariableRig])
async def test_judge_supports_every_gate_strategy(tmp_path: Path, kind: type[ScaleSetGroupRig | VariableRig]) -> None:
    system = JudgedSystem(tmp_path, kind=kind)
    system.start()
    await system.run(300)
    assert system.judge.open_clusters() == {HOME}
    await system.ask(Verb.SWITCHOVER, to=AWAY)
    await system.run(60)
    assert system.judge.open_clusters() == {AWAY}
    assert system.tally["a request landed"] == len(system.judge.sent) > 0
