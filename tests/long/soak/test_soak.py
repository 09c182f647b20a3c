"""A few random timelines with a fixed seed; ``make soak`` runs many."""

from pathlib import Path

import pytest
from support.soak.batch import some
from support.soak.causes import CAUSES
from support.soak.fleets import FLEETS, Fleet
from support.soak.play import play
from support.soak.timelines import HARMLESS, KINDS, Timeline, Trouble, numbered

from monitor.sim.faults.injector import Faults

SEED = 2026
PART, PARTS = 8, 4


@pytest.mark.sweep
@pytest.mark.parametrize("part", range(PARTS))
def test_no_switch_is_wrong_and_none_is_missed(part: int) -> None:
    figures = some(SEED, range(part * PART, (part + 1) * PART))
    assert not figures.failures, f"SOAK_ONLY={SEED}:NUMBER make soak replays it"


@pytest.mark.parametrize("fleet", FLEETS[:2], ids=lambda fleet: fleet.name)
def test_slow_surroundings_delay_the_standby_by_seconds(fleet: Fleet, tmp_path: Path) -> None:
    dark = Trouble("region_dark", 0.0, None, {"cluster": fleet.clusters[0]})
    usual, slow = (
        play(Timeline(fleet, 7, (dark,), slow=frozenset(names)), tmp_path).judge
        for names in ((), ("store", "name servers"))
    )
    opened = [next(move.finished_at for move in judge.switches if move.opens) - judge.began for judge in (usual, slow)]
    assert opened[1] <= opened[0] + 90.0, "some answers of 2s each"
    assert (len(slow.failovers), slow.mistakes) == (1, [])


def test_numbered_timelines_are_deterministic() -> None:
    assert numbered(1, 17) == numbered(1, 17)
    assert len({numbered(1, number).written() for number in range(50)}) == 50


def test_generated_faults_and_arguments_exist_in_the_simulator() -> None:
    drawn = [one for number in range(1500) for one in numbered(3, number).troubles]
    assert {one.fault for one in drawn} == set(KINDS) == {*CAUSES, *HARMLESS}
    for one in drawn:
        takes = Faults.arguments(one.fault)
        assert set(one.arguments) <= set(takes)
        assert {key for key, must in takes.items() if must} <= set(one.arguments)


def test_timeline_is_printed_as_yaml() -> None:
    written = next(text for number in range(50) if "clear:" in (text := numbered(1, number).written()))
    assert written.startswith("fleet: ")
    assert "- at: " in written


def test_crashed_timeline_counts_as_a_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    def breaks(*_: object) -> None:
        raise KeyError("a cluster")

    monkeypatch.setattr("support.soak.batch.play", breaks)
    figures = some(SEED, range(2))
    assert figures.failures == [(number, "crashed: KeyError: 'a cluster'") for number in range(2)]
