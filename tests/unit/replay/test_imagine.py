"""A what-if without a fault invents none."""

from support.assess.values import START, cluster_obs, fleet, runner_set, scale_set, snapshot, states

from monitor.model.board import Frame
from monitor.model.pipeline import RunnerCensus, Step, WaitingRunner
from monitor.replay.replay import imagine


def test_runner_that_was_just_starting_does_not_become_a_gap():
    linux = scale_set("east")
    census = RunnerCensus(linux.namespace, linux.name, 1, waiting=(WaitingRunner("new", Step.SCHEDULED, START - 2),))
    starting = runner_set(linux, desired=1, current=1, pending=1)
    east = cluster_obs("east", START, runner_sets=(starting,), runner_census=(census,))
    *_, last = imagine([Frame(snapshot(START, east), states("east"))], fleet(), (), 600.0)
    assert last.assessment.pipelines["linux@east"].gap is None
