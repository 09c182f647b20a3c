"""``check`` recommends overflow and rescue to the pools that can use them, without changing its result."""

import pytest
from rich.console import Console
from support.onboard.check_facts import FactsBuilder, bad, settings, settings_pool

from monitor.onboard.check.recommendations import recommendation_rows
from monitor.onboard.check.results import table


@pytest.mark.parametrize(
    ("keys", "recommended"),
    [
        ({}, ["overflow", "rescue"]),
        ({"mode": "observe"}, []),
        ({"mode": "propose"}, []),
        ({"overflow": "on-load", "rescue": "auto"}, []),
        ({"rescue": "auto"}, ["overflow"]),
        ({"overflow": "never"}, ["rescue"]),
        ({"order": "fence-first"}, ["rescue"]),
        ({"serve": "all"}, ["rescue"]),
    ],
    ids=str,
)
def test_only_settings_with_an_effect_are_recommended(keys, recommended):
    fleet = settings(pools={"linux": settings_pool() | keys}).fleet
    assert [row.check for row in recommendation_rows(fleet)] == recommended


def test_recommendations_are_shown_by_default_and_are_no_warning():
    rows = FactsBuilder().rows()
    assert bad(rows) == []
    console = Console(width=200)
    with console.capture() as captured:
        console.print(table(rows, everything=False))
    assert "Set 'overflow: on-load' for linux." in captured.get()
    assert "Set 'rescue: auto' for linux." in captured.get()
