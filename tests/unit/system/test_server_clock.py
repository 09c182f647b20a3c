"""Estimating clock skew from GitHub's ``Date`` headers, and converting its timestamps."""

from datetime import UTC, datetime
from email.utils import formatdate

import pytest
from support.clock import FakeClock
from support.github.scripted import START

from monitor.system.clock import ServerTime, by_our_clock, clock_error
from monitor.system.http import HttpResponse


def learn(time: ServerTime, clock: FakeClock, skew: float, took: float = 0.1) -> None:
    """Feed in a response that GitHub generated halfway between request and arrival."""
    sent_at = clock.at
    date = formatdate(int(sent_at + took / 2 - skew), usegmt=True)
    clock.at += took
    time.learn(HttpResponse(200, {"date": date}, b""), sent_at)


@pytest.mark.parametrize("skew", [0.0, 0.9, -2.3, 3600.0])
def test_few_responses_give_the_skew_to_a_fraction_of_a_second(skew: float) -> None:
    clock = FakeClock(START)
    time = ServerTime(clock)
    assert time.skew is None
    for _ in range(20):
        learn(time, clock, skew)
        clock.at += 3.17
    learn(time, clock, skew, took=9.0)
    assert time.skew == pytest.approx(skew, abs=0.1)
    assert time.now() == pytest.approx(clock.at - skew, abs=0.1)


def test_clock_change_is_applied_at_once() -> None:
    clock = FakeClock(START)
    time = ServerTime(clock)
    learn(time, clock, 0.0)
    learn(time, clock, 60.0)
    assert time.skew == pytest.approx(60.0, abs=0.6)


@pytest.mark.parametrize(("skew", "by"), [(None, 0), (0.4, 0), (-0.4, 0), (2.6, 3), (-60.1, -60)])
def test_a_timestamp_keeps_its_whole_seconds_by_our_clock(skew: float | None, by: int) -> None:
    reported = int(START)
    assert by_our_clock(datetime.fromtimestamp(reported, UTC), skew) == reported + by


def test_setting_our_clock_changes_the_skew_at_once() -> None:
    clock = FakeClock(START)
    time = ServerTime(clock)
    learn(time, clock, 0.0)
    steady = clock.at
    clock.steady = lambda: steady  # type: ignore[method-assign]
    clock.at += 3600.0
    assert time.skew == pytest.approx(3600.0, abs=0.6)


@pytest.mark.parametrize(
    ("skews", "error"),
    [
        ((), None),
        ((None,), None),
        ((29.0,), 0.0),
        ((3600.4,), 3600.0),
        ((None, -7200.2), -7200.0),
        ((3600.0, 0.3), 0.0),  # one of the servers is wrong, not our clock
    ],
)
def test_our_clock_counts_as_wrong_only_if_no_server_agrees_with_it(
    skews: tuple[float | None, ...], error: float | None
) -> None:
    assert clock_error(skews) == error
