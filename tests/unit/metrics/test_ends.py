"""Metrics of ended switches only increase, even when the store prunes them."""

from dataclasses import replace

from support.samples import NOW, ended

from monitor.model.status import SwitchTotals
from monitor.model.switch import Outcome
from monitor.records.history import with_ended

DAY = 86_400.0
ONE = replace(ended(NOW), id="s-1", pools=("linux",), created_at=NOW, finished_at=NOW + 60.0)


def test_ended_switch_is_counted_once_and_kept_after_pruning() -> None:
    first = with_ended(SwitchTotals(), (ONE,), NOW)
    assert with_ended(first, (ONE,), NOW) is first
    after = with_ended(first, (replace(ONE, id="s-2", created_at=NOW + DAY, finished_at=NOW + DAY + 5.0),), NOW)
    assert [(end.id, end.took) for end in after.counted] == [("s-1", 60.0), ("s-2", 5.0)]
    assert after.newest["linux"].id == "s-2"


def test_switch_from_before_startup_is_newest_but_not_recounted() -> None:
    seen = with_ended(SwitchTotals(), (ONE,), NOW + DAY)
    assert (seen.counted, seen.newest["linux"].outcome) == ((), Outcome.DONE)
    assert with_ended(seen, (ONE,), NOW + DAY) is seen


def test_running_switch_is_not_counted() -> None:
    assert with_ended(SwitchTotals(), (replace(ONE, outcome=None, finished_at=None),), NOW) == SwitchTotals()
