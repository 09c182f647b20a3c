"""Which members lose or gain jobs when gates change, across all clusters and pools, based only on the gates."""

from dataclasses import replace

import pytest
from support.decide.scene import AP, EU, NOW, US, Scene, decided, fault, pool, verdict

from monitor.decide import decide
from monitor.decide.manual import losses
from monitor.decide.moves import effect, effect_of, plan_move
from monitor.model.fleet import GateRef, GateStrategy, Mode, Policy, Serve
from monitor.model.switch import PoolState
from monitor.model.verdict import BlockCode, DecisionKind, GateState, Health, Reaction, SubjectKind, UnmanagedScaleSet

BUILDS = f"builds@{AP}"


def scene_with(*groups: str, clusters: tuple[str, ...] = (AP,), policy: Policy | None = None) -> Scene:
    """A pool that fails in one cluster; another one is served in a healthy cluster, behind the same runner group."""
    builds = pool("builds", policy or Policy(mode=Mode.AUTO), groups=groups or ("arc-eu",), clusters=clusters)
    scene = Scene(pools=(pool(), builds), states={"builds": PoolState("builds", 0, (AP,))})
    scene.gates[BUILDS] = GateState.OPEN
    return scene.fail()


@pytest.mark.parametrize(("lasted", "impact", "moves"), [(130, True, True), (15, True, False), (130, False, False)])
def test_sharing_pool_with_queued_jobs_does_not_block_the_failover(lasted: float, impact: bool, moves: bool) -> None:
    scene = Scene(pools=(pool(), pool("windows"))).fail()
    slow = replace(fault(f"windows@{EU}", impact=impact, reaction=Reaction.ALERT), health=Health.DEGRADED)
    since = {"since": NOW - lasted, "seen_since": NOW - lasted, "confirm_after": 120.0}
    scene.put(verdict(SubjectKind.MEMBER, f"windows@{EU}", Health.DEGRADED, findings=(slow,), **since))
    decision = decided(scene)
    assert decision.scope == ("windows",)
    assert [block.code for block in decision.blocks] == ([] if moves else [BlockCode.SHARED_GATE])


@pytest.mark.parametrize("mode", list(Mode))
def test_a_healthy_pool_of_another_cluster_is_not_cut_off(mode: Mode) -> None:
    decision = decided(scene_with(policy=Policy(mode=mode)))
    assert (decision.kind, [block.code for block in decision.blocks]) == (DecisionKind.HOLD, [BlockCode.SHARED_GATE])
    assert BUILDS in decision.sentence
    assert (decision.loses, decision.cut_off) == ((BUILDS,), (BUILDS,))


def test_sharing_pool_moves_along_to_its_ready_member() -> None:
    """The member is behind the gate that opens anyway, though in a cluster of its own."""
    scene = scene_with("arc-eu", "arc-us", clusters=(AP, "us-2"))
    decision = decided(scene)
    assert (decision.kind, decision.scope) == (DecisionKind.SWITCH, ("builds",))
    assert (decision.loses, decision.gets, decision.cut_off) == ((BUILDS,), ("builds@us-2",), ())
    wanted = plan_move(scene.fleet, scene.states, scene.pools[0], EU, US)
    assert (wanted.source, wanted.target) == ((EU, AP), (US, "us-2"))
    scene.ready["builds@us-2"] = False
    assert [block.code for block in decided(scene).blocks] == [BlockCode.NO_READY_TARGET]


def test_sharing_pool_moves_to_a_ready_member_with_its_own_gate() -> None:
    scene = scene_with("arc-eu", "arc-ap", clusters=(AP, "ap-2"))
    decision = decided(scene)
    assert (decision.kind, decision.gets, decision.cut_off) == (DecisionKind.SWITCH, ("builds@ap-2",), ())
    scene.ready["builds@ap-2"] = False
    assert decided(scene).cut_off == (BUILDS,)


@pytest.mark.parametrize("other", [Health.HEALTHY, Health.FAILED])
def test_a_failing_pool_is_not_left_with_another_failing_member(other: Health) -> None:
    """Otherwise it could not recover in the cluster that it loses for the sake of the first pool."""
    policy = Policy(mode=Mode.AUTO, serve=Serve.ALL)
    scene = scene_with("arc-eu", "arc-ap", clusters=(AP, "ap-2"), policy=policy).fail(BUILDS)
    scene.states["builds"] = PoolState("builds", 0, (AP, "ap-2"))
    scene.gates["builds@ap-2"] = GateState.OPEN
    scene.put(verdict(SubjectKind.MEMBER, "builds@ap-2", other))
    assert decided(scene).cut_off == (() if other is Health.HEALTHY else (BUILDS,))


def test_source_cluster_is_not_a_target() -> None:
    """Its standby there is behind the gate that opens, and is idle, so its own failure isn't visible."""
    scene = scene_with("arc-eu", "arc-us", clusters=(AP, EU))
    scene.gates[f"builds@{EU}"] = GateState.SHUT
    assert decided(scene).cut_off == (BUILDS,)


def test_effect_follows_the_actual_gates_and_not_the_desired_state() -> None:
    """The pool should be active elsewhere, but is active only here."""
    scene = scene_with("arc-eu", "arc-ap", clusters=(AP, "ap-2"))
    scene.states["builds"] = PoolState("builds", 3, ("ap-2",))
    scene.gates["builds@ap-2"] = GateState.SHUT
    assert decided(scene).cut_off == (BUILDS,)
    scene.gates["builds@ap-2"] = GateState.OPEN
    assert (decided(scene).kind, decided(scene).cut_off) == (DecisionKind.SWITCH, ())


def test_failing_member_is_not_a_target() -> None:
    both = Policy(mode=Mode.AUTO, serve=Serve.ALL)
    scene = scene_with("arc-eu", "arc-ap", clusters=(AP, "ap-2"), policy=both)
    scene.states["builds"] = PoolState("builds", 0, (AP, "ap-2"))
    scene.gates["builds@ap-2"] = GateState.OPEN
    assert decided(scene).kind is DecisionKind.SWITCH
    scene.put(replace(scene.assessment.member("builds@ap-2"), seen=Health.FAILED))
    assert decided(scene).cut_off == (BUILDS,)


def test_pools_behind_the_gates_of_those_that_move_along_count_too() -> None:
    """gpu moves with linux and leaves a gate of its own, behind which tools is served."""
    gpu = pool("gpu", groups=("gpu-eu", "arc-us"))
    tools = pool("tools", groups=("gpu-eu",), clusters=(AP,))
    scene = Scene(pools=(pool(), gpu, tools), states={"tools": PoolState("tools", 0, (AP,))}).fail().fail(f"gpu@{EU}")
    scene.gates[f"tools@{AP}"] = GateState.OPEN
    assert decided(scene).cut_off == (f"tools@{AP}",)


@pytest.mark.parametrize("strategy", [GateStrategy.SCALE_SET_GROUP, GateStrategy.RUNS_ON_VARIABLE])
def test_a_runner_group_also_stops_members_with_a_gate_of_another_kind(strategy: GateStrategy) -> None:
    scene = scene_with()
    own = GateRef(strategy, "acme", "acme", "arc-eu", scale_set="builds", variable="B" if "var" in strategy else "")
    builds = scene.pools[1]
    scene.pools = (scene.pools[0], replace(builds, members=(replace(builds.members[0], gate=own),)))
    assert decided(scene).cut_off == (BUILDS,)


def test_a_variable_takes_the_jobs_from_the_member_that_it_named() -> None:
    scene = Scene()
    members = tuple(
        replace(one, gate=GateRef(GateStrategy.RUNS_ON_VARIABLE, "acme", "acme", "", one.cluster, variable="LINUX"))
        for one in scene.pools[0].members
    )
    scene.pools = (replace(scene.pools[0], members=members),)
    found = effect(scene.fleet, (members[1].gate,), (), scene.assessment)
    assert (found.loses, found.gets, found.cut_off) == ((f"linux@{EU}",), (f"linux@{US}",), ())


def test_refusal_names_the_member_that_is_cut_off() -> None:
    scene = scene_with()
    wanted = plan_move(scene.fleet, scene.states, scene.pools[0], EU, US)
    assert "would cut off builds@ap-south, which is healthy" in losses(scene.fleet, wanted, scene.assessment)[BUILDS]
    scene.put(replace(scene.assessment.member(BUILDS), seen=Health.FAILED))
    assert "healthy" not in losses(scene.fleet, wanted, scene.assessment)[BUILDS]
    assert effect_of(scene.fleet, wanted, scene.assessment).healthy == ()
    scene.gates[BUILDS] = GateState.SHUT
    assert losses(scene.fleet, wanted, scene.assessment) == {}


def test_closing_one_gate_closes_no_other() -> None:
    """Two active/active pools, each in the group of the other's cluster: only the unhealthy member's group closes."""
    policy = Policy(mode=Mode.AUTO, serve=Serve.ALL)
    crossed = pool("builds", policy, groups=("arc-us", "arc-eu"), clusters=(EU, US))
    scene = Scene(pools=(pool(policy=policy), crossed)).fail(f"builds@{EU}")
    scene.states = {name: PoolState(name, 0, (EU, US)) for name in ("linux", "builds")}
    wanted = plan_move(scene.fleet, scene.states, crossed, EU, "", scene.assessment)
    assert (wanted.pools, [gate.group for gate in wanted.shuts]) == (("builds", "linux"), ["arc-us"])


def test_active_active_keeps_a_gate_that_another_pool_needs() -> None:
    scene = scene_with()
    policy = Policy(mode=Mode.AUTO, serve=Serve.ALL)
    scene.pools = (replace(scene.pools[0], policy=policy), scene.pools[1])
    scene.states["linux"] = PoolState("linux", 0, (EU, US))
    scene.gates[f"linux@{US}"] = GateState.OPEN
    decision = decided(scene)
    assert (decision.kind, decision.cut_off) == (DecisionKind.HOLD, (BUILDS,))
    assert scene.assessment.member(f"linux@{EU}").subject.kind is SubjectKind.MEMBER


@pytest.mark.parametrize(
    ("there", "named"),
    [
        ({"arc-eu": (UnmanagedScaleSet("tools", AP, healthy=True),)}, ("tools in ap-south",)),
        ({"arc-eu": (UnmanagedScaleSet("tools", "", healthy=True),)}, ("tools in an unmonitored cluster",)),
        ({"arc-eu": (UnmanagedScaleSet("tools", EU, healthy=False),)}, ()),
        ({"arc-us": (UnmanagedScaleSet("tools", AP, healthy=True),)}, ()),
        (
            {
                "arc-eu": (UnmanagedScaleSet("tools", AP, healthy=True),),
                "arc-us": (UnmanagedScaleSet("Tools", US, healthy=True),),
            },
            (),
        ),
    ],
)
def test_unmanaged_scale_sets_that_would_be_cut_off_are_named_in_a_proposal(
    there: dict[str, tuple[UnmanagedScaleSet, ...]], named: tuple[str, ...]
) -> None:
    scene = Scene().fail()
    found = {("acme", group): ones for group, ones in there.items()}
    assessment = replace(scene.assessment, unmanaged=found)
    decision = decide(scene.fleet, assessment, scene.with_states(), NOW)["linux"]
    assert decision.kind is (DecisionKind.PROPOSE if named else DecisionKind.SWITCH)
    assert decision.cut_off == named
    assert all(name in decision.blocks[0].sentence for name in named)
