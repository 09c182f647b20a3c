"""Pools that can't switch as their mode promises are reported before an outage, as ``decide`` would block them then."""

import pytest
from support.decide.scene import AP, EU, NOW, US, Scene, decided, fleet, pool

from monitor.decide.forecast import obstacles
from monitor.model.fleet import Mode, Policy, Pool, Serve
from monitor.model.switch import PoolState
from monitor.model.verdict import DecisionKind, GateState, UnmanagedScaleSet

GROUP = ("acme", "arc-eu")
PROMISED = {Mode.PROPOSE: DecisionKind.PROPOSE, Mode.AUTO: DecisionKind.SWITCH}
"""What a mode does once a cluster has failed."""


def mode(name: str, mode: Mode, **policy: object) -> Pool:
    return pool(name, Policy(mode=mode, **policy))  # type: ignore[arg-type]


def lone(name: str = "tools", mode: Mode = Mode.OBSERVE, cluster: str = EU) -> Pool:
    return pool(name, Policy(mode=mode), ("arc-eu",), (cluster,))


CASES: dict[str, tuple[tuple[Pool, ...], dict[str, str]]] = {
    "alone": ((pool(),), {}),
    "nothing is promised": ((mode("linux", Mode.OBSERVE), lone()), {}),
    "all in one mode": ((pool(), pool("gpu")), {}),
    "no standby beside it": (
        (pool(), lone()),
        {"linux": "tools@eu-west, which has no usable standby. Add a scale set for tools"},
    ),
    "another cluster behind its gate": ((pool(), lone(cluster=AP)), {"linux": "tools@ap-south, which is healthy"}),
    "one pool first": (
        (mode("linux", Mode.OBSERVE), mode("gpu", Mode.PROPOSE)),
        {"gpu": "If eu-west fails, gpu won't fail over. linux would move too, but is in observe mode."},
    ),
    "auto beside propose": (
        (pool(), mode("gpu", Mode.PROPOSE)),
        {"linux": "after approval. gpu is in propose mode and would move too. Set mode: auto for gpu"},
    ),
    "no switch a day": (
        (mode("linux", Mode.AUTO, max_switches_per_day=0),),
        {"linux": "after approval. Every switch needs approval because max_switches_per_day is 0"},
    ),
    "active/active": ((mode("linux", Mode.AUTO, serve=Serve.ALL),), {}),
}


@pytest.mark.parametrize("name", CASES)
def test_obstacles_follow_from_the_configuration(name: str) -> None:
    pools, expected = CASES[name]
    found = obstacles(fleet(*pools))
    assert found.keys() == expected.keys()
    for pool_name, text in expected.items():
        assert text in str(found[pool_name])


@pytest.mark.parametrize("name", CASES)
def test_forecast_matches_the_decision_when_the_cluster_fails(name: str) -> None:
    pools, _ = CASES[name]
    scene = Scene(pools=pools)
    for one in pools:
        opened = one.members if one.policy.serve is Serve.ALL else one.members[:1]
        scene.states[one.name] = PoolState(one.name, 0, tuple(member.cluster for member in opened))
        scene.gates |= {member.name: GateState.OPEN if member in opened else GateState.SHUT for member in one.members}
        if one.members[0].cluster == EU:
            scene.fail(one.members[0].name)
            scene.started[one.members[0].name] = NOW - 7200.0
    found = obstacles(scene.fleet, scene.states)
    for one in pools:
        decision = decided(scene, one.name)
        as_promised = decision.kind is PROMISED.get(one.policy.mode, decision.kind)
        assert (one.name not in found) is as_promised, decision
        if decision.blocks and not as_promised:
            assert decision.blocks[0].sentence in found[one.name].sentence


def test_unmanaged_scale_set_counts_if_it_would_lose_its_jobs() -> None:
    beside, gone = UnmanagedScaleSet("builds", US, healthy=True), UnmanagedScaleSet("builds", EU, healthy=True)
    assert obstacles(fleet(), None, {GROUP: (gone,)}) == {}
    assert "builds in us-east" in obstacles(fleet(), None, {GROUP: (beside,)})["linux"].sentence


def test_forecast_uses_the_active_cluster() -> None:
    two = fleet(pool(), lone())
    states = {"linux": PoolState("linux", 1, (EU,)), "tools": PoolState("tools", 1, (EU,))}
    assert obstacles(two, states).keys() == {"linux"}
    assert obstacles(two, {**states, "linux": PoolState("linux", 2, (US,))}) == {}
