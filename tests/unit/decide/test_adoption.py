"""The desired state of a pool that has no decision yet."""

import pytest
from support.decide.scene import EU, US, Scene, pool

from monitor.decide.situation import adoptions
from monitor.model.fleet import Policy, Serve
from monitor.model.switch import PoolState
from monitor.model.verdict import GateState

LINUX = "linux"
OPEN, PARTIAL, SHUT = GateState.OPEN, GateState.PARTIAL, GateState.SHUT


def adopted(serve: Serve, eu: GateState, us: GateState, known: PoolState | None = None) -> list[tuple[str, ...]]:
    scene = Scene(pools=(pool(policy=Policy(serve=serve)),))
    scene.gates = {f"{LINUX}@{EU}": eu, f"{LINUX}@{US}": us}
    scene.states = {LINUX: known} if known else {}
    return [one.state.open for one in adoptions(scene.fleet, scene.assessment, scene.with_states())]


@pytest.mark.parametrize(
    ("serve", "eu", "us", "found"),
    [
        (Serve.ONE, OPEN, SHUT, (EU,)),
        (Serve.ONE, OPEN, PARTIAL, (EU,)),
        (Serve.ONE, PARTIAL, SHUT, (EU,)),
        (Serve.ONE, OPEN, OPEN, (EU, US)),
        (Serve.ALL, OPEN, PARTIAL, (EU, US)),
    ],
)
def test_pool_is_adopted_as_found(serve: Serve, eu: GateState, us: GateState, found: tuple[str, ...]) -> None:
    assert adopted(serve, eu, us) == [found]


@pytest.mark.parametrize(
    ("serve", "epoch", "eu", "us", "found"),
    [
        pytest.param(Serve.ONE, 0, OPEN, SHUT, [(EU,)], id="the standby is shut now, or a canary was configured"),
        pytest.param(Serve.ONE, 0, OPEN, OPEN, [], id="nothing has changed"),
        pytest.param(Serve.ONE, 0, SHUT, SHUT, [], id="users are locked out"),
        pytest.param(Serve.ONE, 1, OPEN, SHUT, [], id="it was decided so"),
        pytest.param(Serve.ALL, 0, OPEN, SHUT, [], id="both are meant to serve"),
    ],
)
def test_pool_found_open_twice_is_adopted_again_when_one_gate_closes(
    serve: Serve, epoch: int, eu: GateState, us: GateState, found: list[tuple[str, ...]]
) -> None:
    assert adopted(serve, eu, us, PoolState(LINUX, epoch, (EU, US))) == found
