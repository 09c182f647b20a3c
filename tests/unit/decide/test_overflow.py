"""When a standby opens next to the active member, when load is shed, and when either ends."""

from dataclasses import replace

import pytest
from support.decide import spoilers
from support.decide.scene import AP, EU, NOW, US, Scene, decided, intent, pool, verdict

from monitor.decide import decide
from monitor.decide.overflow_blocks import PER_DAY, PER_HOUR
from monitor.model.fleet import GateStrategy, Mode, Order, Overflow, Policy, Serve
from monitor.model.flow import Backlog
from monitor.model.service import Relief, Service
from monitor.model.signal import Path
from monitor.model.switch import Fence, Outcome, Phase, PoolState, Routine, StepRecord, SwitchKind
from monitor.model.verdict import BlockCode, DecisionKind, GateState, Health, SubjectKind

HOLD, RETRY, FAILED_HOLD, BUSY_STANDBY = 120, 60, 600, 900
HOME, STANDBY, THIRD = (f"linux@{cluster}" for cluster in (EU, US, AP))
OPEN_STANDBY, SHED_LOAD = Relief(overflow=True, reason="Jobs are queued"), Relief(overflow=True, shed=True)
ON_LOAD = Policy(mode=Mode.AUTO, overflow=Overflow.ON_LOAD)
OWN_JOB = Backlog(Path.KUBERNETES, 1, 5.0, NOW, 0.0)
THREE = pool(groups=("arc-eu", "arc-us", "arc-ap"), clusters=(EU, US, AP))


def scene_of(*pools, overflow=(), shed=()):
    """Return idle pools that are active in eu-west, with their gates as desired."""
    scene = Scene(pools or (pool(),))
    for item in scene.pools:
        opened = tuple(sorted({EU, *overflow} - {*shed}))
        scene.states[item.name] = PoolState(item.name, 1, opened, overflow=overflow, shed=shed)
        for member in item.members:
            scene.flow(member.name, Service.IDLE)
            scene.gates[member.name] = GateState.OPEN if member.cluster in opened else GateState.SHUT
    return scene


def stalled(*pools):
    return scene_of(*pools).flow(HOME, Service.STALLED, OPEN_STANDBY)


def past(scene, routine, *seconds_ago, cluster=US, **changes):
    """Add ended routine switches to the scene's history."""
    opens = routine in {Routine.OVERFLOW, Routine.SHED_END}
    values = {"kind": routine.kind, "code": routine, "source": (cluster,) * (not opens), "target": (cluster,) * opens}
    switches = [replace(intent(created_at=NOW - ago), **values | changes) for ago in seconds_ago]
    ordered = sorted((*scene.situation.intents, *switches), key=lambda switch: switch.created_at)
    scene.situation = replace(scene.situation, intents=tuple(ordered))
    return scene


def step(scene, name="linux"):
    """Return the routine switch that starts and its cluster, else its blocks; None if none is wanted."""
    relief = decided(scene, name).relief
    if relief is None:
        return None
    if relief.kind is DecisionKind.SWITCH:
        return relief.code, *relief.source, *relief.target
    return [block.code for block in relief.blocks]


def test_stalled_member_gets_an_overflow_without_a_finding():
    decision = decided(stalled())
    assert decision.kind is DecisionKind.NONE
    assert decision.relief.sentence == "Opening us-east as overflow for linux. Jobs are queued."
    assert step(stalled()) == (Routine.OVERFLOW, US)


def test_healthy_pool_needs_no_step():
    assert step(scene_of()) is None


@pytest.mark.parametrize(
    ("spoil", "code"),
    [
        (spoilers.observe, BlockCode.MODE_OBSERVE),
        (spoilers.paused_pool, BlockCode.PAUSED),
        (spoilers.paused_fleet, BlockCode.PAUSED),
        (spoilers.blind, BlockCode.OBSERVER_BLIND),
        (spoilers.quiet, BlockCode.QUIET_START),
        (spoilers.github_failing, BlockCode.GITHUB_UNWELL),
        (spoilers.github_holding, BlockCode.GITHUB_UNWELL),
        (spoilers.same_everywhere, BlockCode.CORRELATED),
        (spoilers.source_gate_unread, BlockCode.GATE_UNKNOWN),
        (spoilers.target_gate_unread, BlockCode.GATE_UNKNOWN),
        (spoilers.target_not_ready, BlockCode.NO_READY_TARGET),
        (spoilers.target_not_known, BlockCode.NO_READY_TARGET),
        (spoilers.target_failed, BlockCode.NO_READY_TARGET),
        (spoilers.running, BlockCode.SWITCH_RUNNING),
        (spoilers.unwritable, BlockCode.STORE_UNWRITABLE),
        (spoilers.stopped, BlockCode.KILL_SWITCH),
        (lambda scene: scene.flow(STANDBY, Service.STALLED), BlockCode.NO_READY_TARGET),
    ],
    ids=lambda item: getattr(item, "__name__", str(item)),
)
def test_each_unmet_condition_blocks_the_overflow(spoil, code):
    assert set(step(spoil(stalled()))) == {code}


@pytest.mark.parametrize("kind", [SwitchKind.FAILOVER, SwitchKind.DRAIN])
def test_fenced_standby_is_not_opened(kind):
    scene = stalled()
    scene.states["linux"] = replace(scene.states["linux"], fences=(Fence(US, "s-1", NOW - 99, "upgrade", kind),))
    assert step(scene) == [BlockCode.NO_READY_TARGET]


@pytest.mark.parametrize("spoil", [spoilers.cooling, spoilers.spent, spoilers.another_region_left])
def test_limits_of_failovers_do_not_block_the_overflow(spoil):
    assert step(spoil(stalled().fail())) == (Routine.OVERFLOW, US)


@pytest.mark.parametrize("change", [{"overflow": Overflow.NEVER}, {"order": Order.FENCE_FIRST}, {"serve": Serve.ALL}])
def test_policy_rules_the_overflow_out(change):
    assert step(spoilers.with_policy(**change)(stalled())) is None


def test_variable_gates_skip_the_overflow():
    variable = {"strategy": GateStrategy.RUNS_ON_VARIABLE, "variable": "RUNNER"}
    members = (replace(one, gate=replace(one.gate, scale_set=one.cluster, **variable)) for one in pool().members)
    assert step(stalled(replace(pool(), members=tuple(members)))) is None


def test_pool_that_needs_an_operator_is_left_alone():
    scene = stalled()
    scene.states["linux"] = replace(scene.states["linux"], phase=Phase.NEEDS_HUMAN)
    assert step(scene) is None


def test_mode_propose_asks_until_the_failover_is_proposed():
    scene = stalled(pool(policy=Policy(mode=Mode.PROPOSE)))
    relief = decided(scene).relief
    assert (relief.kind, bool(relief.proposal)) == (DecisionKind.PROPOSE, True)
    decision = decided(scene.fail())
    assert (decision.kind, decision.relief) == (DecisionKind.PROPOSE, None)


def test_mode_propose_ends_the_overflow_without_asking():
    assert step(scene_of(pool(policy=Policy(mode=Mode.PROPOSE)), overflow=(US,))) == (Routine.OVERFLOW_END, US)


def test_pools_behind_one_gate_overflow_once():
    scene = stalled(pool(), pool("gpu")).flow(f"gpu@{EU}", Service.STALLED, OPEN_STANDBY)
    reliefs = [one.relief for one in decide(scene.fleet, scene.assessment, scene.with_states(), NOW).values()]
    assert [(one.pool, one.scope) for one in reliefs if one] == [("gpu", ("linux",))]


@pytest.mark.parametrize(
    ("other", "service", "expected"),
    [
        (pool("gpu"), Service.STALLED, (Routine.OVERFLOW, US)),
        (pool("gpu", ON_LOAD), Service.FULL, (Routine.OVERFLOW, US)),
        (pool("gpu"), Service.FULL, [BlockCode.SHARED_GATE]),
        (pool("gpu", Policy(mode=Mode.AUTO, overflow=Overflow.NEVER)), Service.STALLED, [BlockCode.SHARED_GATE]),
        (pool("gpu", Policy(mode=Mode.AUTO, order=Order.FENCE_FIRST)), Service.STALLED, [BlockCode.SHARED_GATE]),
        (pool("gpu", Policy()), Service.STALLED, [BlockCode.MODE_OBSERVE]),
        (pool("gpu", groups=("gpu-eu", "arc-us")), Service.STALLED, [BlockCode.SHARED_GATE]),
    ],
)
def test_every_pool_behind_the_gate_must_allow_the_overflow(other, service, expected):
    assert step(scene_of(pool(policy=ON_LOAD), other).flow(HOME, service, OPEN_STANDBY)) == expected


@pytest.mark.parametrize(
    ("missing", "expected"), [("controller", [BlockCode.NO_READY_TARGET]), ("listener", (Routine.OVERFLOW, US))]
)
def test_unready_pool_behind_the_gate_blocks_the_overflow_only_if_it_would_get_jobs(missing, expected):
    scene = stalled(pool(), pool("gpu"))
    scene.ready[f"gpu@{US}"], scene.checked = False, missing
    assert step(scene) == expected


def test_next_standby_opens_if_the_first_is_not_ready():
    scene = stalled(THREE)
    scene.ready[STANDBY] = False
    assert step(scene) == (Routine.OVERFLOW, AP)


@pytest.mark.parametrize(
    ("service", "opened_ago", "expected"),
    [
        (Service.FULL, RETRY, (Routine.OVERFLOW, AP)),
        (Service.STALLED, RETRY, (Routine.OVERFLOW, AP)),
        (Service.FULL, RETRY - 1, None),
        (Service.SERVING, 600, None),
    ],
)
def test_further_standby_opens_only_if_the_first_is_not_enough(service, opened_ago, expected):
    scene = scene_of(THREE, overflow=(US,)).flow(HOME, Service.DOWN, OPEN_STANDBY).flow(STANDBY, service)
    assert step(past(scene, Routine.OVERFLOW, opened_ago)) == expected


@pytest.mark.parametrize(
    ("home", "standby", "ends"),
    [
        ({"kept_up_since": NOW - HOLD}, {}, True),
        ({"kept_up_since": NOW - HOLD + 1}, {}, False),
        ({"service": Service.FULL, "kept_up_since": None}, {}, False),
        ({"service": Service.UNKNOWN, "kept_up_since": None}, {}, False),
        ({"kept_up_since": NOW - HOLD}, {"running": 9}, True),
        ({"kept_up_since": NOW - HOLD}, {"waiting": 1}, False),
        ({"kept_up_since": NOW - BUSY_STANDBY}, {"waiting": 1}, True),
        ({"running": 6, "limit": 10}, {"running": 4}, True),
        ({"running": 6, "limit": 10}, {"running": 5}, False),
    ],
)
def test_overflow_ends_once_the_active_member_has_kept_up(home, standby, ends):
    scene = scene_of(pool(policy=ON_LOAD), overflow=(US,)).flow(STANDBY, Service.SERVING, **standby)
    scene.flows[HOME] = replace(scene.flows[HOME], **home)
    assert step(scene) == ((Routine.OVERFLOW_END, US) if ends else None)


def test_shared_overflow_lasts_while_any_pool_needs_it():
    scene = scene_of(pool(), pool("gpu"), overflow=(US,)).flow(HOME, Service.FULL)
    assert (step(scene), step(scene, "gpu")) == (None, None)


@pytest.mark.parametrize(("behind_for", "hold"), [(3600, 4 * HOLD), (150, 300), (30, HOLD)])
def test_repeated_overflow_lasts_longer_if_the_active_member_was_behind_for_long(behind_for, hold):
    def after(kept_up):
        scene = scene_of(overflow=(US,)).flow(HOME, Service.SERVING, kept_up_since=NOW - kept_up, behind_for=behind_for)
        return step(past(scene, Routine.OVERFLOW, 3000, 2000, 1000))

    assert (after(hold - 1), after(hold)) == (None, (Routine.OVERFLOW_END, US))


@pytest.mark.parametrize(
    ("home", "standby", "oldest", "closes"),
    [
        (Service.SERVING, Service.STALLED, 60, True),
        (Service.FULL, Service.DOWN, None, True),
        (Service.FULL, Service.SLOW, 300, True),
        (Service.FULL, Service.SLOW, 100, False),
        (Service.FULL, Service.FULL, 900, False),
        (Service.STALLED, Service.SLOW, 400, False),
        (Service.DOWN, Service.STALLED, 400, False),
    ],
)
def test_standby_that_swallows_jobs_closes_while_the_active_member_runs_jobs(home, standby, oldest, closes):
    scene = scene_of(overflow=(US,)).flow(HOME, home).flow(STANDBY, standby, waiting=3, oldest=oldest)
    assert step(past(scene, Routine.OVERFLOW, 10)) == ((Routine.OVERFLOW_FAILED, US) if closes else None)


@pytest.mark.parametrize(
    ("oldest", "open_for", "quiet_for", "closes"),
    [
        pytest.param(10, 60, 1000, False, id="new job"),
        pytest.param(60, 60, 1000, True, id="late job"),
        pytest.param(600, 10, 1000, False, id="job from before the reopening"),
        pytest.param(600, 400, 120, False, id="runners may be busy"),
        pytest.param(600, 400, 300, True, id="no start for queue_age"),
    ],
)
def test_reopened_member_without_data_closes_only_once_a_job_is_late(oldest, open_for, quiet_for, closes):
    scene = scene_of(overflow=(US,)).flow(HOME, Service.FULL)
    scene.flow(STANDBY, Service.DOWN, waiting=1, oldest=oldest, worked_at=NOW - quiet_for)
    fence = Fence(US, "s-1", NOW - 1000, "no runner starts")
    scene.states["linux"] = replace(scene.states["linux"], fences=(fence,))
    scene.put(verdict(SubjectKind.MEMBER, STANDBY, Health.BLIND))
    assert step(past(scene, Routine.OVERFLOW, open_for)) == ((Routine.OVERFLOW_FAILED, US) if closes else None)


def test_failed_overflow_is_closed_and_not_failed_over():
    decision = decided(scene_of(overflow=(US,)).fail(STANDBY))
    assert (decision.wanted, decision.relief.code) == (False, Routine.OVERFLOW_FAILED)


@pytest.mark.parametrize(
    ("ago", "expected"),
    [
        ((FAILED_HOLD - 1,), [BlockCode.COOL_DOWN]),
        ((FAILED_HOLD,), (Routine.OVERFLOW, US)),
        ((FAILED_HOLD, 3000), [BlockCode.COOL_DOWN]),
    ],
)
def test_failed_standby_stays_closed_for_a_while(ago, expected):
    scene = scene_of().flow(HOME, Service.STALLED, OPEN_STANDBY, running=3)
    assert step(past(scene, Routine.OVERFLOW_FAILED, *ago)) == expected


def test_failed_standby_reopens_at_once_if_no_open_member_runs_a_job():
    assert step(past(stalled(), Routine.OVERFLOW_FAILED, 10)) == (Routine.OVERFLOW, US)


@pytest.mark.parametrize(
    ("home", "closes"), [({"running": 2}, True), ({"running": 2, "failing": True}, False), ({"running": 0}, False)]
)
def test_standby_that_fails_its_jobs_is_closed_only_if_the_active_member_does_better(home, closes):
    opened = scene_of(overflow=(US,)).flow(STANDBY, Service.SERVING, failing=True)
    closed = scene_of().flow(STANDBY, Service.IDLE, failing=True)
    steps = [step(scene.flow(HOME, Service.SLOW, OPEN_STANDBY, **home)) for scene in (opened, closed)]
    assert steps == (
        [(Routine.OVERFLOW_FAILED, US), [BlockCode.NO_READY_TARGET]] if closes else [None, (Routine.OVERFLOW, US)]
    )


def test_rolled_back_overflow_is_retried_later():
    results = [step(past(stalled(), Routine.OVERFLOW, ago, outcome=Outcome.ROLLED_BACK)) for ago in (RETRY - 1, RETRY)]
    assert results == [[BlockCode.COOL_DOWN], (Routine.OVERFLOW, US)]


def test_operators_choice_is_not_reversed_unless_the_standby_fails():
    asked = {"automatic": False, "until": NOW + 60}
    assert step(past(stalled(), Routine.OVERFLOW_END, 900, **asked)) == [BlockCode.COOL_DOWN]
    opened = past(scene_of(overflow=(US,)), Routine.OVERFLOW, 900, **asked)
    assert step(opened) == [BlockCode.COOL_DOWN]
    assert step(opened.flow(STANDBY, Service.DOWN)) == (Routine.OVERFLOW_FAILED, US)


@pytest.mark.parametrize(("limit", "spacing"), [(PER_HOUR, 30), (PER_DAY, 200)])
def test_budget_stops_overflows_for_load_but_not_for_failures(limit, spacing):
    def spent(service):
        scene = scene_of(pool(policy=ON_LOAD)).flow(HOME, service, OPEN_STANDBY)
        return past(scene, Routine.OVERFLOW, *range(spacing, spacing * limit + 1, spacing), pools=("other",))

    assert step(spent(Service.FULL)) == [BlockCode.BUDGET_SPENT]
    assert step(spent(Service.DOWN)) == (Routine.OVERFLOW, US)


def test_budget_counts_each_request_of_a_list_that_is_changed_entry_by_entry():
    records = (StepRecord("open", NOW - 500, "", calls=("PUT",) * PER_HOUR),)
    scene = scene_of(pool(policy=ON_LOAD)).flow(HOME, Service.FULL, OPEN_STANDBY)
    assert step(past(scene, Routine.OVERFLOW, 500, records=records)) == [BlockCode.BUDGET_SPENT]


STARTED, PASSED_OVER = replace(SHED_LOAD, outperformed_by=(US,)), replace(SHED_LOAD, passed_over=(US,))


@pytest.mark.parametrize(
    ("standby", "relief", "sheds"),
    [
        ({"service": Service.IDLE}, SHED_LOAD, False),
        ({"service": Service.IDLE}, PASSED_OVER, True),
        ({"service": Service.SERVING, "running": 3, "limit": 10}, STARTED, True),
        ({"service": Service.SERVING, "running": 3, "limit": 10, "failing": True}, STARTED, False),
        ({"service": Service.SERVING, "running": 9, "waiting": 1, "limit": 10}, STARTED, False),
        ({"service": Service.SERVING, "running": 1, "limit": 2}, STARTED, False),
        ({"service": Service.IDLE, "limit": 1}, PASSED_OVER, True),
        ({"service": Service.SERVING, "waiting": 2}, SHED_LOAD, False),
        ({"service": Service.SLOW, "waiting": 2}, STARTED, True),
        ({"service": Service.SLOW, "relief": SHED_LOAD}, STARTED, False),
        ({"service": Service.UNKNOWN}, STARTED, False),
    ],
)
@pytest.mark.parametrize("serve", list(Serve))
def test_load_is_shed_only_to_a_member_that_keeps_up_and_has_room(standby, relief, sheds, serve):
    scene = scene_of(pool(policy=Policy(mode=Mode.AUTO, serve=serve)), overflow=(US,))
    if serve is Serve.ALL:
        scene.states["linux"] = PoolState("linux", 1, (EU, US))
    scene.flow(HOME, Service.SLOW, relief, running=6, oldest=120).flow(STANDBY, **standby)
    assert (step(scene) == (Routine.SHED, EU)) is sheds


@pytest.mark.parametrize(("opened_ago", "expected"), [(RETRY - 1, [BlockCode.COOL_DOWN]), (RETRY, (Routine.SHED, EU))])
def test_shedding_waits_until_the_first_jobs_of_the_standby_could_have_failed(opened_ago, expected):
    scene = scene_of(overflow=(US,)).flow(HOME, Service.SLOW, STARTED, running=2).flow(STANDBY, Service.SERVING)
    scene.states["linux"] = replace(scene.states["linux"], switched_at=NOW - opened_ago)
    assert step(scene) == expected


def test_load_is_not_shed_to_a_member_whose_recovery_is_unconfirmed():
    scene = scene_of(overflow=(US,)).flow(HOME, Service.SLOW, STARTED).flow(STANDBY, Service.SERVING)
    scene.put(replace(scene.assessment.member(STANDBY), health=Health.FAILED))
    assert step(scene) is None


def test_shedding_does_not_cut_off_another_pool():
    scene = scene_of(pool(), overflow=(US,)).flow(HOME, Service.SLOW, STARTED)
    scene.pools = (*scene.pools, pool("gpu", groups=("arc-eu",), clusters=(EU,)))
    scene.__post_init__()
    assert step(scene) is None


@pytest.mark.parametrize(
    ("home", "standby", "shed_ago", "expected"),
    [
        ({"service": Service.IDLE}, {"service": Service.SERVING}, 5 * HOLD, (Routine.SHED_END, EU)),
        ({"service": Service.IDLE}, {"service": Service.SERVING}, 5 * HOLD - 1, None),
        ({"service": Service.IDLE, "waiting": 1}, {"service": Service.SERVING}, 5 * HOLD, (Routine.SHED_END, EU)),
        ({"service": Service.SERVING, "backlog": OWN_JOB}, {"service": Service.SERVING}, 5 * HOLD, None),
        ({"service": Service.SLOW, "waiting": 4}, {"service": Service.SERVING}, 900, None),
        ({"service": Service.SLOW, "waiting": 4}, {"service": Service.FULL}, 5, None),
        ({"service": Service.SERVING, "waiting": 1}, {"service": Service.FULL}, 5, (Routine.SHED_END, EU)),
        ({"service": Service.SLOW, "waiting": 4}, {"service": Service.DOWN}, 5, (Routine.SHED_END, EU)),
        ({"service": Service.SLOW, "oldest": 200}, {"service": Service.SLOW, "oldest": 60}, 5, None),
        ({"service": Service.STALLED}, {"service": Service.FULL}, 5, [BlockCode.NO_READY_TARGET]),
    ],
)
def test_shed_member_reopens_without_backlog_or_when_it_is_needed(home, standby, shed_ago, expected):
    scene = scene_of(overflow=(US,), shed=(EU,)).flow(HOME, **home).flow(STANDBY, **standby)
    assert step(past(scene, Routine.SHED, shed_ago, cluster=EU)) == expected


@pytest.mark.parametrize("shed", [(), (EU,)])
def test_failover_follows_an_overflow_at_once_and_uses_the_open_standby(shed):
    scene = past(scene_of(THREE, overflow=(AP,), shed=shed).fail(), Routine.OVERFLOW, 3000, 2000, 30, cluster=AP)
    decision = decided(scene)
    assert (decision.kind, decision.source, decision.target) == (DecisionKind.SWITCH, (EU,), (AP,))
    assert decision.relief is None


@pytest.mark.parametrize(
    ("home", "limit", "blocked"),
    [
        ({"service": Service.SLOW, "running": 6, "started_at": NOW - 20}, 1, True),
        ({"service": Service.SLOW, "running": 6, "started_at": NOW - 20}, 6, False),
        ({"service": Service.SLOW, "running": 6, "started_at": NOW - 20}, None, False),
        ({"service": Service.STALLED, "running": 6, "started_at": NOW - 400}, 1, False),
        ({"service": Service.DOWN, "running": 6, "started_at": NOW - 20}, 1, False),
    ],
)
def test_failover_never_trades_more_capacity_for_less(home, limit, blocked):
    scene = scene_of(overflow=(US,)).fail().flow(HOME, **home).flow(STANDBY, Service.FULL, limit=limit)
    assert [block.code for block in decided(scene).blocks] == [BlockCode.LESS_CAPACITY] * blocked
