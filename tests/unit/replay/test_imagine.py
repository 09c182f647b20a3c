"""A what-if without a fault invents none."""

from support.assess.values import START, cluster_obs, fleet, runner_set, scale_set, snapshot, states

from monitor.model.board import Frame
from monitor.model.pipeline import RunnerCensus, Step, WaitingRunner
from monitor.replay.replay import imagine


def test_runner_that_was_just_starting_does_not_become_a_gap():
    linux = scale_set("east")
    connecting = WaitingRunner("new", Step.ONLINE, START - 2, id=7)
    census = RunnerCensus(linux.namespace, linux.name, created=1, scheduled=1, running=1, waiting=(connecting,))
    starting = runner_set(linux, desired=1, current=1, running=1)
    east = cluster_obs("east", START, runner_sets=(starting,), runner_census=(census,))
    *_, last = imagine([Frame(snapshot(START, east), states("east"))], fleet(), (), 600.0)
    assert last.assessment.pipelines["linux@east"].gap is None
