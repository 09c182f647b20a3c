"""Decisions for a pool: where it fails over, what needs approval, and what changes nothing."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from support.decide.scene import AP, EU, NOW, US, Scene, decided, intent, pool, verdict
from support.decide.spoilers import (
    FAILING,
    SPARE,
    asks_first,
    cooling,
    denied,
    github_failing,
    last_gate,
    no_impact,
    observe,
    one_path,
    only_suspected,
    target_not_ready,
    with_policy,
)

from monitor.decide import decide
from monitor.decide.decide import phase_of
from monitor.decide.situation import proposal_id
from monitor.model.fleet import Mode, Policy, Serve
from monitor.model.switch import Phase, PoolState, Proposal
from monitor.model.verdict import BlockCode, DecisionKind, GateState, Health, Reaction, SubjectKind


def test_confirmed_failure_with_a_ready_target_begins_a_switch() -> None:
    decision = decided(Scene().fail())
    assert decision.kind is DecisionKind.SWITCH
    assert (decision.source, decision.target, decision.blocks) == ((EU,), (US,), ())
    assert "linux from eu-west to us-east" in decision.sentence


def test_healthy_pool_is_steady() -> None:
    decision = decided(Scene())
    assert (decision.kind, decision.code) == (DecisionKind.NONE, "Steady")


def test_mode_propose_proposes_and_mode_observe_alerts() -> None:
    assert decided(with_policy(mode=Mode.PROPOSE)(Scene()).fail()).kind is DecisionKind.PROPOSE
    assert decided(observe(Scene()).fail()).kind is DecisionKind.ALERT


@pytest.mark.parametrize(
    ("mode", "kind"),
    [(Mode.AUTO, DecisionKind.PROPOSE), (Mode.PROPOSE, DecisionKind.PROPOSE), (Mode.OBSERVE, DecisionKind.ALERT)],
)
def test_finding_that_needs_approval_never_fails_over_automatically(mode: Mode, kind: DecisionKind) -> None:
    assert decided(asks_first(with_policy(mode=mode)(Scene()))).kind is kind


def test_denial_holds_when_another_finding_leads() -> None:
    scene = denied(Scene().fail())
    held = scene.assessment.member(FAILING)
    scene.put(replace(held, findings=(replace(held.findings[0], code="ControllerDown"), *held.findings)))
    assert [block.code for block in decided(scene).blocks] == [BlockCode.DENIED]


def test_denied_proposal_does_not_block_a_failover_that_needs_no_approval() -> None:
    scene = asks_first(Scene())
    asked = proposal_id("linux", EU, US, asks=True)
    proposal = Proposal(asked, "linux", (EU,), (US,), "JobsNotScaled", "", NOW - 5, NOW + 60, "ann")
    scene.situation = replace(scene.situation, proposals=(proposal,))
    assert {block.code for block in decided(scene).blocks} == {BlockCode.DENIED, BlockCode.ASK_FIRST}
    assert decided(scene.fail()).kind is DecisionKind.SWITCH


def test_pool_in_propose_mode_is_not_moved_with_another() -> None:
    scene = Scene(pools=(pool(), pool("windows", Policy(mode=Mode.PROPOSE)))).fail().fail(f"windows@{EU}")
    assert decided(scene).kind is DecisionKind.PROPOSE


@pytest.mark.parametrize(("readings", "moves"), [(1, False), (2, True)])
def test_just_recovered_member_does_not_become_the_only_open_one_at_once(readings: int, moves: bool) -> None:
    scene = with_policy(mode=Mode.AUTO, serve=Serve.ALL)(Scene()).fail()
    scene.states["linux"], scene.gates[SPARE] = PoolState("linux", 0, (EU, US)), GateState.OPEN
    failed = verdict(SubjectKind.MEMBER, SPARE, Health.FAILED)
    scene.put(replace(failed, seen=Health.HEALTHY, seen_since=NOW - 15, readings=readings))
    decision = decided(scene)
    assert [one.code for one in decision.blocks] == ([] if moves else [BlockCode.LAST_OPEN_GATE])


def test_degraded_but_ready_target_is_used() -> None:
    scene = Scene().fail()
    scene.put(verdict(SubjectKind.MEMBER, SPARE, Health.DEGRADED))
    assert decided(scene).kind is DecisionKind.SWITCH


def test_healthy_target_is_preferred_to_a_degraded_one() -> None:
    scene = Scene(pools=(pool(groups=("arc-eu", "arc-us", "arc-ap"), clusters=(EU, US, AP)),)).fail()
    assert decided(scene).target == (US,)
    scene.put(verdict(SubjectKind.MEMBER, SPARE, Health.DEGRADED))
    assert decided(scene).target == (AP,)


def test_proposal_needs_the_same_evidence_as_a_failover() -> None:
    for spoil in (only_suspected, one_path, no_impact, github_failing, target_not_ready):
        scene = spoil(Scene().fail())
        held = scene.assessment.member(FAILING)
        asking = tuple(replace(one, reaction=Reaction.PROPOSE) for one in held.findings)
        scene.put(replace(held, findings=asking))
        assert decided(scene).kind is DecisionKind.HOLD, spoil.__name__


def test_automatic_failover_does_not_wait_for_a_finding_that_needs_approval() -> None:
    scene = Scene().fail()
    held = scene.assessment.member(FAILING)
    first = replace(held.findings[0], code="JobsNotScaled", reaction=Reaction.PROPOSE)
    scene.put(replace(held, findings=(first, *held.findings)))
    decision = decided(scene)
    assert (decision.kind, decision.code) == (DecisionKind.SWITCH, "RunnersPending")


def test_decision_without_a_target_is_worded_as_a_failover() -> None:
    assert decided(target_not_ready(Scene().fail())).sentence.startswith("Failover of linux from eu-west is on hold. ")
    assert decided(last_gate(Scene().fail())).sentence.startswith("Closing linux in eu-west is on hold. ")


def test_propose_does_not_propose_what_cannot_work() -> None:
    decision = decided(target_not_ready(with_policy(mode=Mode.PROPOSE)(Scene()).fail()))
    assert (decision.kind, decision.proposal) == (DecisionKind.HOLD, "")


def test_failing_standby_triggers_no_failover() -> None:
    decision = decided(Scene().fail(SPARE))
    assert decision.kind is not DecisionKind.SWITCH
    assert not decision.wanted


def test_resolved_outage_triggers_no_failover() -> None:
    scene = Scene().fail()
    scene.put(replace(scene.assessment.member(FAILING), seen=Health.HEALTHY))
    assert not decided(scene).wanted


def test_pools_that_share_a_gate_move_together_when_both_fail() -> None:
    scene = Scene(pools=(pool(), pool("windows"))).fail().fail(f"windows@{EU}")
    decision = decided(scene)
    assert decision.kind is DecisionKind.SWITCH
    assert decision.scope == ("windows",)


def test_unready_pool_behind_the_same_gate_blocks_the_failover() -> None:
    scene = Scene(pools=(pool(), pool("windows"))).fail().fail(f"windows@{EU}")
    scene.ready[f"windows@{US}"] = False
    assert [block.code for block in decided(scene).blocks] == [BlockCode.NO_READY_TARGET]


def test_pools_with_gates_of_their_own_do_not_move() -> None:
    scene = Scene(pools=(pool(), pool("windows", groups=("win-eu", "win-us")))).fail()
    decision = decided(scene)
    assert (decision.kind, decision.scope) == (DecisionKind.SWITCH, ())


def test_active_active_closes_only_the_failed_member() -> None:
    scene = Scene(pools=(pool(policy=Policy(mode=Mode.AUTO, serve=Serve.ALL)),)).fail()
    scene.states["linux"] = PoolState("linux", 0, (EU, US))
    scene.gates[SPARE] = GateState.OPEN
    decision = decided(scene)
    assert (decision.kind, decision.source, decision.target) == (DecisionKind.SWITCH, (EU,), ())


def test_block_on_one_open_member_does_not_block_another() -> None:
    three = pool(policy=Policy(mode=Mode.AUTO, serve=Serve.ALL), groups=("eu", "us", "ap"), clusters=(EU, US, AP))
    scene = Scene(pools=(three,), states={"linux": PoolState("linux", 0, (EU, US, AP))}).fail(SPARE)
    scene.gates = dict.fromkeys(scene.gates, GateState.OPEN)
    assert one_path(scene).fail(SPARE) is scene
    decision = decided(scene)
    assert (decision.kind, decision.source) == (DecisionKind.SWITCH, (US,))


@pytest.mark.parametrize(
    ("region", "left", "held"),
    [
        pytest.param("eu", EU, [], id="another cluster of the region was left"),
        pytest.param("us", EU, [BlockCode.COOL_DOWN], id="a cluster of another region was left"),
        pytest.param("eu", US, [BlockCode.COOL_DOWN], id="this cluster was left before"),
    ],
)
def test_active_active_leaves_every_cluster_of_a_region_at_once(region: str, left: str, held: list[BlockCode]) -> None:
    """Neither the cool-down nor the daily limit keeps the second one open."""
    policy = Policy(mode=Mode.AUTO, serve=Serve.ALL, max_switches_per_day=1 if not held else 2)
    three = pool(policy=policy, groups=("eu", "us", "ap"), clusters=(EU, US, AP))
    scene = Scene(pools=(three,), states={"linux": PoolState("linux", 0, (US, AP))}).fail(SPARE)
    scene.gates = dict.fromkeys(scene.gates, GateState.OPEN)
    scene.regions = {US: region}
    earlier = replace(intent(created_at=NOW - 700), source=(left,), target=())
    scene.situation = replace(scene.situation, intents=(earlier,))
    assert [block.code for block in decided(scene).blocks] == held


@pytest.mark.parametrize(
    ("spoil", "phase"),
    [
        (lambda scene: scene, Phase.CONFIRMED),
        (only_suspected, Phase.SUSPECT),
        (cooling, Phase.PROPOSED),
    ],
)
def test_the_phase_before_a_switch_follows_the_table(spoil: Callable[[Scene], Scene], phase: Phase) -> None:
    scene = spoil(Scene().fail())
    assert phase_of(scene.states["linux"], decided(scene)) is phase


def test_the_order_of_the_configuration_decides_nothing() -> None:
    """If two pools fail in two regions at once, one fails over, and it is always the same one."""
    there = pool("windows", groups=("win-eu", "win-us"))
    scene = Scene(pools=(pool(), there)).fail().fail(f"windows@{US}")
    scene.states["windows"] = PoolState("windows", 0, (US,))
    answers = []
    for pools in (scene.pools, scene.pools[::-1]):
        scene.pools = pools
        decisions = decide(scene.fleet, scene.assessment, scene.with_states(), NOW)
        answers.append({name: (one.kind, [block.code for block in one.blocks]) for name, one in decisions.items()})
    assert answers[0] == answers[1]
    assert sorted(kind is DecisionKind.SWITCH for kind, _ in answers[0].values()) == [False, True]


def test_proposal_id_is_stable() -> None:
    scene = cooling(Scene().fail())
    assert decided(scene).proposal == decided(scene).proposal == proposal_id("linux", EU, US)


@pytest.mark.parametrize(
    ("seen", "since", "clears_in"),
    [
        (Health.HEALTHY, 40.0, 260.0),
        (Health.DEGRADED, 299.0, 1.0),
        (Health.HEALTHY, 900.0, 0.0),
        (Health.FAILED, 40.0, None),
    ],
)
def test_recently_failed_standby_blocks_until_a_known_time(seen: Health, since: float, clears_in: float | None) -> None:
    scene = Scene().fail()
    scene.put(verdict(SubjectKind.MEMBER, SPARE, Health.FAILED, seen=seen, seen_since=NOW - since))
    (block,) = decided(scene).blocks
    assert block.code is BlockCode.NO_READY_TARGET
    assert block.clears_at == (None if clears_in is None else NOW + clears_in)
    assert ("failed recently" in block.sentence) is (clears_in is not None)
