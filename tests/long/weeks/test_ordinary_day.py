"""One day of ``make weeks``, with random traffic."""

import pytest
from support.weeks.days import Setup, day
from support.weeks.play import play

pytestmark = pytest.mark.anyio


async def test_ordinary_day_brings_no_page_and_no_failover(tmp_path):
    ordinary = day(seed=1, number=1)
    outcome = await play(ordinary, tmp_path)
    assert (outcome.wrong, outcome.untrue) == ([], [])
    assert ordinary.setup is Setup.STANDBY
    assert outcome.lost > 0
