"""Replay of a recorded failover: the same policy makes the same decisions, and another one doesn't."""

import asyncio
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

import pytest
from support.e2e.recording import under
from support.e2e.rig import AWAY, HOME, START, Rig

from monitor.model.fleet import Mode
from monitor.model.signal import Answer, Signal
from monitor.model.status import Status
from monitor.model.verdict import BlockCode, Decision, DecisionKind, GateState
from monitor.replay import DecisionChange, changes, replay_changing_frames, replay_frames
from monitor.reports import course, incident
from monitor.reports.timeline import span_of
from monitor.store.recording import frames

pytestmark = pytest.mark.full

Flight = tuple[Rig, list[Status]]


async def half_dead(rig: Rig) -> list[Status]:
    """Record an outage of the active region's runners, and return every status."""
    statuses: list[Status] = []
    await rig.run(300.0, watch=statuses.append)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(900.0, watch=statuses.append)
    await rig.daemon.stop()
    return statuses


@pytest.fixture(scope="module")
def flown(tmp_path_factory: pytest.TempPathFactory) -> Flight:
    """Return a daemon that has recorded a degraded region, its failover, and the time after."""
    rig = Rig(tmp_path_factory.mktemp("flown"), recorded=True)
    statuses = asyncio.run(half_dead(rig))
    assert [intent.outcome for intent in rig.switches()] == ["done"], rig.describe()
    return rig, statuses


def gist(decision: Decision) -> tuple[object, ...]:
    return decision.kind, decision.code, decision.source, decision.target, [block.code for block in decision.blocks]


def test_recording_matches_the_observations(flown: Flight) -> None:
    """Every observation is restored, except for response times."""
    rig, statuses = flown
    # While a switch makes progress, cycles run back to back, and only the last one is observed.
    newest = {frame.at: frame for frame in frames(rig.settings.recording.path)}
    assert {status.at for status in statuses} <= newest.keys()
    recorded = [newest[status.at] for status in statuses]
    for frame, status in zip(recorded, statuses, strict=True):
        # Key frames have what is known of the jobs at their time, for a replay that begins there.
        assert replace(frame.snapshot.observer, ledgers={}) == status.snapshot.observer
        for name, cluster in status.snapshot.clusters.items():
            assert frame.snapshot.clusters[name] == replace(cluster, signal=plain(cluster.signal, cluster.at))
        for name, github in status.snapshot.github.items():
            assert frame.snapshot.github[name] == replace(github, signal=plain(github.signal, github.at))
        assert frame.switches == status.switches
        assert {name: gist(one) for name, one in frame.decided.items()} == {
            name: gist(one) for name, one in status.decisions.items()
        }


def test_same_policy_gives_the_same_decisions(flown: Flight) -> None:
    rig, _ = flown
    walked = list(replay_frames(frames(rig.settings.recording.path), rig.settings.fleet))
    for each in walked:
        assert gist(each.decided["linux"]) == gist(each.recorded["linux"]), f"{each.frame.at - START:.0f}s"
    assert DecisionKind.SWITCH in {each.decided["linux"].kind for each in walked}
    assert not any(change.differs for change in changes(walked))
    opened = [one.decided.relief for one in changes(walked) if one.decided.relief and not one.decided.relief.blocks]
    assert [(one.code, one.target) for one in opened] == [("Overflow", (AWAY,))]
    sparing = list(replay_changing_frames(frames(rig.settings.recording.path), rig.settings.fleet))
    assert len(sparing) < len(walked)
    assert brief(changes(sparing)) == brief(changes(walked))


def brief(replayed: Iterable[DecisionChange]) -> list[tuple[object, ...]]:
    return [(change.at, change.pool, gist(change.decided)) for change in replayed]


def test_another_policy_differs_where_it_should(flown: Flight) -> None:
    """Under ``observe`` the recorded switch is only reported; no move is assumed."""
    rig, _ = flown
    replayed = list(
        changes(replay_frames(frames(rig.settings.recording.path), under(rig.settings.fleet, Mode.OBSERVE)))
    )
    switch = next(change for change in replayed if change.recorded and change.recorded.kind is DecisionKind.SWITCH)
    assert switch.differs
    assert switch.decided.kind is DecisionKind.ALERT
    assert switch.decided.source == (HOME,)
    assert all(change.decided.kind is not DecisionKind.SWITCH for change in replayed)


def test_a_switch_that_only_the_replay_makes_counts_for_its_cool_down(tmp_path: Path) -> None:
    rig = Rig(tmp_path, recorded=True, changes={"defaults": {"mode": "observe"}})
    asyncio.run(half_dead(rig))
    assert not rig.switches()
    replayed = list(changes(replay_frames(frames(rig.settings.recording.path), under(rig.settings.fleet, Mode.AUTO))))
    begun = [change for change in replayed if change.decided.kind is DecisionKind.SWITCH]
    assert len(begun) == 1, [(change.at - START, change.decided.sentence) for change in begun]
    later = [change.decided for change in replayed if change.at > begun[0].at]
    assert BlockCode.COOL_DOWN in {block.code for decision in later for block in decision.blocks}


def plain(signal: Signal, at: float) -> Signal:
    """The signal as a recording keeps it."""
    return replace(signal, at=at, took=0.0, detail="" if signal.answer is Answer.OK else signal.detail)


def test_replay_can_start_mid_recording(flown: Flight) -> None:
    rig, statuses = flown
    whole = list(frames(rig.settings.recording.path))
    part = list(frames(rig.settings.recording.path, since=START + 700.0, until=START + 1000.0))
    assert part == [frame for frame in whole if START + 700.0 <= frame.at <= START + 1000.0]
    assert {frame.at for frame in part} >= {status.at for status in statuses if 700.0 <= status.at - START <= 1000.0}


def test_the_report_has_the_evidence_and_plots(flown: Flight) -> None:
    rig, _ = flown
    (intent,) = rig.switches()
    begin, end = span_of(intent)
    replayed = course(frames(rig.settings.recording.path, since=begin, until=end), rig.settings.fleet, intent)
    assert replayed.finding is not None
    assert replayed.finding.code == intent.code
    assert {item.path for item in replayed.evidence} == {"kubernetes", "github"}
    last = replayed.samples[-1]
    assert (last.gates["linux@eu-west"], last.gates["linux@us-east"]) == (GateState.SHUT, GateState.OPEN)
    assert max(sample.waiting["linux"] or 0.0 for sample in replayed.samples) > 60.0
    report = incident(intent, (), replayed)
    (_, _, before), (_, _, after) = replayed.jobs
    assert " queued, oldest " in before
    assert before.startswith("Queue time: "), "the overflow runs new jobs already"
    assert after.startswith("Usual queue time: "), "the stranded jobs are still queued"
    assert f": {before}\n" in report
    assert all(item.text in report for item in replayed.evidence)
