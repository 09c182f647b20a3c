"""Gate strategies: ways to control at GitHub which jobs reach a member. One module each, and this registry."""

from collections.abc import Callable, Mapping

from monitor.act.gates.base import Canaries, no_canaries
from monitor.act.gates.runner_group_access import RunnerGroupAccess
from monitor.act.gates.runs_on_variable import RunsOnVariable
from monitor.act.gates.scale_set_group import ScaleSetGroup
from monitor.model.fleet import GateStrategy
from monitor.model.ports import Clock, Gate
from monitor.observe.github.api.client import GitHubClient

STRATEGIES: Mapping[GateStrategy, Callable[[Mapping[str, GitHubClient], Clock, Canaries], Gate]] = {
    GateStrategy.RUNNER_GROUP_ACCESS: RunnerGroupAccess,
    GateStrategy.SCALE_SET_GROUP: ScaleSetGroup,
    GateStrategy.RUNS_ON_VARIABLE: RunsOnVariable,
}


def make_gates(
    clients: Mapping[str, GitHubClient], clock: Clock, canaries: Canaries = no_canaries
) -> Mapping[GateStrategy, Gate]:
    """Return all strategies; ``clients`` by connection name."""
    return {strategy: make(clients, clock, canaries) for strategy, make in STRATEGIES.items()}
