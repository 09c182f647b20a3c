import pytest

from monitor.demo.speed import speed_for


@pytest.mark.parametrize(("share", "speed"), [(1.0, 20), (0.6, 20), (0.3, 10), (0.01, 4)])
def test_demo_slows_down_when_it_gets_less_of_a_core(share, speed):
    assert speed_for(share) == speed
