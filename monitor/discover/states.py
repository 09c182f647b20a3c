"""Where the jobs of discovered pools go. They have no desired state in the store, and follow their runner groups."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from monitor.decide.situation import observed
from monitor.model.fleet import Fleet
from monitor.model.switch import PoolState
from monitor.model.verdict import GateState


@dataclass(frozen=True, slots=True)
class OpenClusters:
    """The clusters in which each discovered pool was last seen open.

    Attributes:
        states: by pool; one whose runner groups were never read is missing.
        expected: those of ``states`` that are not seen open now. Only these are compared with the gates, as a pool may
            move between clusters, but should stay open in one.
    """

    states: Mapping[str, PoolState] = field(default_factory=dict)
    expected: Mapping[str, PoolState] = field(default_factory=dict)

    def after(self, fleet: Fleet, gates: Mapping[str, GateState]) -> "OpenClusters":
        """Return the states after another cycle; ``gates`` are by member name."""
        states, expected = dict[str, PoolState](), dict[str, PoolState]()
        for name, pool in fleet.pools.items():
            if not pool.discovered:
                continue
            state, before = observed(pool, gates), self.states.get(name)
            if not state.open and before and {member.cluster for member in pool.members}.issuperset(before.open):
                states[name] = expected[name] = before
            elif state.open or all(gates.get(member.name) is GateState.SHUT for member in pool.members):
                states[name] = state
        return OpenClusters(states, expected)
