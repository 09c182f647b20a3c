"""The truth judge stays strict for long queues, and for cycles that have the same time."""

import math
from types import SimpleNamespace

import pytest
from support.truth.channels import false_screens
from support.truth.counts import _understated
from support.truth.happened import ActualEvents, Attempt
from support.truth.said import STATUS, Screen


def statement(title="", queued=0):
    overview = SimpleNamespace(pools=[SimpleNamespace(name="linux", queued=queued)], incidents=[])
    return SimpleNamespace(at=600.0, headline=SimpleNamespace(title=title), overview=overview)


@pytest.mark.parametrize(("listed", "shown", "objects"), [(20, 19, True), (40, 29, True), (40, 30, False)])
def test_thirty_jobs_of_a_longer_list_must_be_shown(listed, shown, objects):
    happened = ActualEvents([], 0, attempts=[Attempt("linux", "", 0.0, math.inf, math.inf)] * listed)
    assert bool(list(_understated(statement(queued=shown), happened))) is objects


@pytest.mark.parametrize(("cycle", "objects"), [(0, False), (1, True)])
def test_screen_is_compared_with_its_own_cycle(cycle, objects):
    screen = Screen(STATUS, 600.0, "All healthy", statement=cycle)
    said = SimpleNamespace(statements=[statement("All healthy"), statement("Outage")], screens=[screen], incidents=[])
    assert bool(list(false_screens(said, ActualEvents([], 0)))) is objects
