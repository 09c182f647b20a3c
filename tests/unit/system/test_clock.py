"""The system's clock while the wall clock is set."""

from types import SimpleNamespace

import pytest

from monitor.system import clock
from monitor.system.clock import SystemClock


@pytest.fixture
def system(monkeypatch):
    """The two clocks of the system: ``wall`` is its time, ``steady`` the monotonic one."""
    made = SimpleNamespace(wall=1000.0, steady=50.0)
    monkeypatch.setattr(clock.time, "time", lambda: made.wall)
    monkeypatch.setattr(clock.time, "monotonic", lambda: made.steady)
    return made


def passes(system, seconds):
    system.wall += seconds
    system.steady += seconds


def test_a_clock_that_is_set_ahead_is_followed(system):
    ours = SystemClock()
    system.wall += 600.0
    assert (ours.now(), ours.jump(), ours.now(), ours.jump()) == (1000.0, 600.0, 1600.0, 0.0)


def test_a_clock_that_is_set_back_is_waited_for_and_time_never_runs_backwards(system):
    ours = SystemClock()
    system.wall -= 60.0
    assert ours.jump() == 60.0
    seen = [ours.now()]
    for _ in range(70):
        passes(system, 10.0)
        assert ours.jump() == 0.0
        seen.append(ours.now())
    assert seen == sorted(set(seen))
    assert (seen[0], seen[1]) == (1000.0, 1009.0)
    assert seen[-1] == system.wall
