"""Asymmetric hysteresis, as a table and as properties."""

from hypothesis import given
from hypothesis import strategies as some

from monitor.assess.verdicts import FORGET_AFTER, KEPT_RELAPSES, Limits, relapses, step
from monitor.model.verdict import Health, Track

LIMITS = Limits(confirm_after=120.0, confirm_readings=4, clear_after=300.0, clear_readings=10, max_gap=45.0)
T0 = 1000.0
HEALTHY, DEGRADED, FAILED, BLIND = Health.HEALTHY, Health.DEGRADED, Health.FAILED, Health.BLIND


def run(*readings: tuple[Health | None, int], every: float = 15.0, track: Track | None = None) -> Track:
    """Feed the given number of readings of each health, in order."""
    at = track.observed_at if track else T0
    for seen, times in readings:
        for _ in range(times):
            at += every
            track = step(track, seen, at, at, LIMITS)
    assert track is not None
    return track


def test_first_poll_sets_health_but_failure_needs_confirmation() -> None:
    assert run((HEALTHY, 1)).held is HEALTHY
    assert run((DEGRADED, 1)).held is DEGRADED
    assert run((BLIND, 1)).held is BLIND
    assert run((None, 3)).held is BLIND
    assert run((FAILED, 1)).held is DEGRADED


def test_failed_needs_time_and_readings() -> None:
    assert run((HEALTHY, 1), (FAILED, 8)).held is HEALTHY
    assert run((HEALTHY, 1), (FAILED, 9)).held is FAILED
    assert run((HEALTHY, 1), (FAILED, 3), every=45.0).held is HEALTHY
    assert run((HEALTHY, 1), (FAILED, 4), every=45.0).held is FAILED


def test_degraded_and_blind_take_effect_at_once() -> None:
    assert run((HEALTHY, 5), (DEGRADED, 1)).held is DEGRADED
    assert run((HEALTHY, 5), (BLIND, 1)).held is BLIND
    assert run((HEALTHY, 5), (BLIND, 9), (HEALTHY, 1)).held is HEALTHY


def test_degraded_clears_slowly() -> None:
    assert run((DEGRADED, 1), (HEALTHY, 20)).held is DEGRADED
    assert run((DEGRADED, 1), (HEALTHY, 21)).held is HEALTHY


def test_failed_clears_slowly_and_not_on_missing_data() -> None:
    assert run((FAILED, 10), (HEALTHY, 20)).held is FAILED
    assert run((FAILED, 10), (HEALTHY, 21)).held is HEALTHY
    assert run((FAILED, 10), (BLIND, 500)).held is FAILED
    assert run((FAILED, 10), (None, 500)).held is FAILED


def test_old_observations_do_not_count_as_healthy() -> None:
    for seen in (HEALTHY, DEGRADED):
        track = run((seen, 30))
        still = step(track, None, track.observed_at, track.observed_at + LIMITS.max_gap + FORGET_AFTER, LIMITS)
        assert still is track
        forgotten_at = track.observed_at + LIMITS.max_gap + FORGET_AFTER + 1.0
        forgotten = step(track, None, track.observed_at, forgotten_at, LIMITS)
        assert (forgotten.held, forgotten.held_since) == (BLIND, forgotten_at)
        assert step(forgotten, None, track.observed_at, forgotten_at + 500.0, LIMITS) is forgotten
        assert step(forgotten, HEALTHY, forgotten_at + 900.0, forgotten_at + 900.0, LIMITS).held is HEALTHY


def test_lost_memory_neither_causes_nor_confirms_a_failure() -> None:
    track = run((HEALTHY, 5), (FAILED, 8))
    forgotten = step(track, None, track.observed_at, track.observed_at + 1000.0, LIMITS)
    assert forgotten.held is BLIND
    back = step(forgotten, FAILED, forgotten.held_since + 15.0, forgotten.held_since + 15.0, LIMITS)
    assert (back.held, back.readings) == (DEGRADED, 1)


def test_recovery_may_be_partial_and_a_relapse_restarts_it() -> None:
    assert run((FAILED, 10), (HEALTHY, 10), (DEGRADED, 11)).held is DEGRADED
    assert run((FAILED, 10), (HEALTHY, 20), (FAILED, 1), (HEALTHY, 20)).held is FAILED


def test_unknown_between_readings_neither_counts_nor_breaks() -> None:
    track = run((HEALTHY, 1), (FAILED, 4))
    gap = step(track, None, track.observed_at + 15.0, track.observed_at + 15.0, LIMITS)
    assert gap == track


def test_a_long_gap_starts_a_new_run_of_readings() -> None:
    track = run((HEALTHY, 1), (FAILED, 8))
    later = track.observed_at + 46.0
    assert step(track, FAILED, later, later, LIMITS).readings == 1


def test_one_observation_is_counted_once() -> None:
    track = run((HEALTHY, 1), (FAILED, 1))
    for tick in range(100):
        track = step(track, FAILED, track.observed_at, track.observed_at + tick, LIMITS)
    assert (track.readings, track.held) == (1, HEALTHY)


def test_changed_health_for_the_same_observation_starts_a_new_run() -> None:
    track = run((HEALTHY, 5))
    now = track.observed_at + 5.0
    again = step(track, FAILED, track.observed_at, now, LIMITS)
    assert (again.seen, again.seen_since, again.readings) == (FAILED, now, 1)


readings = some.lists(some.sampled_from([HEALTHY, DEGRADED, FAILED, BLIND, None]), max_size=60)


@given(readings)
def test_failed_is_only_entered_after_an_unbroken_run(history: list[Health | None]) -> None:
    track: Track | None = None
    at = T0
    for index, seen in enumerate(history):
        at += 15.0
        before = track.held if track else BLIND
        track = step(track, seen, at, at, LIMITS)
        if track.held is FAILED and before is not FAILED:
            run_ = [one for one in history[: index + 1] if one is not None][-4:]
            assert run_ == [FAILED] * 4


@given(readings)
def test_failed_is_only_left_after_an_unbroken_recovery(history: list[Health | None]) -> None:
    track = run((FAILED, 10))
    at = track.observed_at
    for index, seen in enumerate(history):
        at += 15.0
        before = track.held
        track = step(track, seen, at, at, LIMITS)
        if before is FAILED and track.held is not FAILED:
            known = [one for one in history[: index + 1] if one is not None]
            assert len(known) >= 10
            assert all(one in {HEALTHY, DEGRADED} for one in known[-10:])


@given(readings)
def test_held_since_changes_exactly_when_held_does(history: list[Health | None]) -> None:
    track = run((HEALTHY, 1))
    at = track.observed_at
    for seen in history:
        at += 15.0
        after = step(track, seen, at, at, LIMITS)
        assert (after.held is track.held) == (after.held_since == track.held_since)
        track = after


def test_short_outages_are_remembered_for_an_hour() -> None:
    track = run((HEALTHY, 4), (FAILED, 3), (HEALTHY, 4), (FAILED, 3), (HEALTHY, 4))
    assert len(track.relapses) == 2
    assert relapses(track, track.relapses[0] + 3600.0) == track.relapses
    assert relapses(track, track.relapses[0] + 3601.0) == track.relapses[1:]


def test_confirmed_outage_is_not_a_short_outage() -> None:
    track = run((HEALTHY, 4), (FAILED, 3), (HEALTHY, 4), (FAILED, 12))
    assert (track.held, len(track.relapses)) == (FAILED, 1)
    assert len(run((HEALTHY, 3), (FAILED, 2), (HEALTHY, 3), track=track).relapses) == 1


def test_missing_data_does_not_split_a_short_outage_and_their_number_is_bounded() -> None:
    assert len(run((HEALTHY, 4), (FAILED, 2), (None, 1), (FAILED, 2), (HEALTHY, 2)).relapses) == 1
    assert len(run(*((HEALTHY, 1), (FAILED, 1)) * 100).relapses) == KEPT_RELAPSES
