"""What the daemon has closed or moved comes back when jobs need it: variables, shared gates and running switches."""

from dataclasses import replace

import pytest
from support.decide.scene import EU, NOW, US, Scene, decided, intent, pool, verdict

from monitor.model.fleet import GateRef, GateStrategy, Mode, Order, Overflow, Policy, Serve
from monitor.model.flow import Backlog
from monitor.model.service import Relief, Service
from monitor.model.signal import Path
from monitor.model.switch import DAEMON, Course, Fence, Outcome, Pause, Phase, PoolState, Routine, SwitchKind
from monitor.model.verdict import BlockCode, DecisionKind, GateState, Health, SubjectKind

HOME, STANDBY = f"linux@{EU}", f"linux@{US}"
FENCE = Fence(EU, "s-1", NOW - 300, "", by=DAEMON)
FAILOVER = intent(created_at=FENCE.since)
BEHIND, SHED = Relief(reason="Jobs are queued"), Relief(shed=True, outperformed_by=(US,))
PULLING = Backlog(Path.KUBERNETES, 5, 400.0, NOW, 0.0, progressing=True)
ACTIVE_ACTIVE = Policy(mode=Mode.AUTO, serve=Serve.ALL)


def with_history(scene, *switches):
    scene.situation = replace(scene.situation, intents=switches)
    return scene


def in_state(pools, opened, **changes):
    """Return idle pools with 20 runners in each cluster, and their gates as desired."""
    scene = Scene(pools)
    for item in pools:
        scene.states[item.name] = PoolState(item.name, 1, opened, **changes)
        for member in item.members:
            scene.flow(member.name, Service.IDLE, limit=20)
            scene.gates[member.name] = GateState.OPEN if member.cluster in opened else GateState.SHUT
    return scene


def moved_variable(fence=FENCE, **policy):
    """Return a pool whose variable was moved to a standby that is too small."""
    item = pool(policy=Policy(mode=Mode.AUTO, **policy))
    gate = GateRef(GateStrategy.RUNS_ON_VARIABLE, "acme", "acme", "arc", variable="RUNNER")
    members = tuple(replace(member, gate=replace(gate, scale_set=member.cluster)) for member in item.members)
    scene = in_state((replace(item, members=members),), (US,), fences=(fence,))
    return with_history(scene.flow(STANDBY, Service.FULL, BEHIND, limit=6, running=6, waiting=4, oldest=60.0), FAILOVER)


def goes_back(scene):
    decision = decided(scene)
    return decision.kind is DecisionKind.SWITCH and decision.back and decision.target == (EU,)


def relief(scene, name):
    step = decided(scene, name).relief
    return step and (step.code if step.kind is DecisionKind.SWITCH else [block.code for block in step.blocks])


@pytest.mark.parametrize(
    ("standby", "home", "expected"),
    [
        ({}, {}, True),
        ({"oldest": 59.0}, {}, False),
        ({"service": Service.SERVING, "waiting": 0, "oldest": None}, {}, False),
        ({"service": Service.STALLED, "oldest": None}, {}, True),
        ({"limit": 20, "running": 20}, {}, False),
        ({"limit": 20, "running": 20, "oldest": 300.0}, {}, True),
        ({"limit": 20, "running": 20}, {"started_at": NOW - 10}, True),
        ({"service": Service.SLOW, "oldest": 400.0, "backlog": PULLING}, {}, False),
        ({"service": Service.SLOW, "oldest": 400.0, "backlog": PULLING}, {"started_at": NOW - 10}, True),
        ({}, {"service": Service.STALLED}, False),
        ({}, {"failing": True}, False),
        ({}, {"untested": True, "stalled_at": NOW - 119}, False),
        ({}, {"untested": True, "stalled_at": NOW - 120}, True),
        ({}, {"service": Service.FULL, "oldest": 90.0}, False),
    ],
)
def test_variable_goes_back_if_that_serves_waiting_jobs(standby, home, expected):
    scene = moved_variable()
    scene.flows |= {STANDBY: replace(scene.flows[STANDBY], **standby), HOME: replace(scene.flows[HOME], **home)}
    assert goes_back(scene) is expected


@pytest.mark.parametrize(("started_at", "expected"), [(None, False), (NOW - 10, True)])
def test_variable_goes_back_to_an_unreadable_cluster_only_after_a_job_start(started_at, expected):
    scene = moved_variable().flow(HOME, Service.UNKNOWN, limit=20, started_at=started_at)
    scene.put(verdict(SubjectKind.MEMBER, HOME, Health.BLIND))
    assert goes_back(scene) is expected


@pytest.mark.parametrize(
    ("fence", "policy", "expected"),
    [
        (FENCE, {"max_switches_per_day": 1}, True),
        (FENCE, {"overflow": Overflow.NEVER}, False),
        (FENCE, {"order": Order.FENCE_FIRST}, False),
        (replace(FENCE, by="ann"), {}, False),
        (replace(FENCE, kind=SwitchKind.DRAIN), {}, False),
    ],
)
def test_only_an_operator_keeps_a_variable_from_going_back(fence, policy, expected):
    assert goes_back(moved_variable(fence, **policy)) is expected


def test_paused_variable_stays_and_the_command_is_offered():
    scene = moved_variable().flow(STANDBY, Service.FULL, BEHIND, limit=6, running=6, waiting=9, oldest=300.0)
    scene.situation = replace(scene.situation, pauses=(Pause("linux", "ann", "upgrade", NOW - 60, NOW + 60),))
    assert (goes_back(scene), decided(scene).opens_with) == (False, f"switchover linux --to {EU}")


@pytest.mark.parametrize(
    ("attempts", "fenced_for", "started", "expected"),
    [
        (1, 599, False, False),
        (1, 600, False, True),
        (2, 1199, False, False),
        (2, 1200, False, True),
        (1, 119, True, False),
        (1, 120, True, True),
    ],
)
def test_wait_after_a_failed_return_doubles(attempts, fenced_for, started, expected):
    scene = moved_variable(replace(FENCE, since=NOW - fenced_for, failed_return=True))
    scene.flow(HOME, Service.IDLE, limit=20, started_at=NOW - 10 if started else None)
    back = {"kind": SwitchKind.FAILBACK, "source": (US,), "target": (EU,)}
    earlier = (replace(intent(created_at=NOW - 3000 + number), **back) for number in range(attempts))
    assert goes_back(with_history(scene, *earlier)) is expected


def test_return_that_github_refused_is_not_repeated_at_once():
    refused = replace(intent(created_at=NOW - 20, outcome=Outcome.ROLLED_BACK), finished_at=NOW - 10)
    refused = replace(refused, kind=SwitchKind.FAILBACK, source=(US,), target=(EU,))
    assert not goes_back(with_history(moved_variable(), FAILOVER, refused))


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"phase": Phase.VERIFYING}, Routine.OVERFLOW),
        ({"phase": Phase.SHUTTING}, [BlockCode.SWITCH_RUNNING]),
        ({"phase": Phase.VERIFYING, "course": Course.VISIT}, [BlockCode.SWITCH_RUNNING]),
    ],
)
def test_switch_that_only_waits_for_its_first_job_gives_way_to_a_reopening(changes, expected):
    scene = in_state((pool(),), (US,), fences=(FENCE,)).flow(STANDBY, Service.STALLED, BEHIND)
    assert relief(with_history(scene, replace(FAILOVER, outcome=None, **changes)), "linux") == expected


@pytest.mark.parametrize(
    ("standby", "stalled_ago", "expected"),
    [
        (Service.FULL, 119, [BlockCode.COOL_DOWN]),
        (Service.FULL, 120, Routine.OVERFLOW),
        (Service.DOWN, 5, Routine.OVERFLOW),
    ],
)
def test_member_whose_jobs_were_just_taken_away_reopens_only_if_no_other_runs_jobs(standby, stalled_ago, expected):
    scene = in_state((pool(),), (US,), fences=(FENCE,)).flow(STANDBY, standby, BEHIND)
    assert relief(scene.flow(HOME, Service.IDLE, untested=True, stalled_at=NOW - stalled_ago), "linux") == expected


@pytest.mark.parametrize(
    ("limit", "failed_ago", "expected"),
    [
        (6, 119, [BlockCode.COOL_DOWN]),
        (6, 120, Routine.OVERFLOW),
        (20, 599, [BlockCode.COOL_DOWN]),
        (20, 600, Routine.OVERFLOW),
    ],
)
def test_failed_reopening_is_repeated_sooner_if_the_standby_is_too_small(limit, failed_ago, expected):
    scene = in_state((pool(),), (US,), fences=(FENCE,))
    scene.flow(STANDBY, Service.FULL, BEHIND, limit=limit, running=limit, waiting=9, oldest=200.0)
    failed = {"kind": SwitchKind.OVERFLOW_END, "code": Routine.OVERFLOW_FAILED, "source": (EU,), "target": ()}
    assert relief(with_history(scene, replace(intent(created_at=NOW - failed_ago), **failed)), "linux") == expected


def test_pool_that_can_wait_does_not_hold_back_the_reopening_for_one_that_cannot():
    scene = in_state((pool(), pool("gpu")), (US,), fences=(FENCE,))
    scene.flow(STANDBY, Service.FULL, BEHIND, limit=6, running=6, waiting=9, oldest=200.0)
    scene.flow(f"gpu@{US}", Service.FULL, BEHIND, limit=20, running=20)
    failed = {"kind": SwitchKind.OVERFLOW_END, "code": Routine.OVERFLOW_FAILED, "source": (EU,), "target": ()}
    switch = replace(intent(created_at=NOW - 120), pools=("linux", "gpu"), **failed)
    assert relief(with_history(scene, switch), "linux") == Routine.OVERFLOW


def shared_group(opened, **changes):
    """Return two active/active pools behind one group. gpu has two runners in each cluster."""
    scene = in_state((pool(policy=ACTIVE_ACTIVE), pool("gpu", ACTIVE_ACTIVE)), opened, **changes)
    return scene.flow(f"gpu@{EU}", Service.IDLE, limit=2).flow(f"gpu@{US}", Service.IDLE, limit=2)


@pytest.mark.parametrize(("running", "expected"), [(1, Routine.SHED), (2, None)])
def test_load_is_shed_only_if_every_pool_fits_into_the_other_clusters(running, expected):
    scene = shared_group((EU, US)).flow(HOME, Service.STALLED, SHED)
    scene.flow(f"gpu@{EU}", Service.SERVING, limit=2, running=running)
    scene.flow(f"gpu@{US}", Service.SERVING, limit=2, running=1)
    assert relief(scene, "linux") == expected


@pytest.mark.parametrize(
    ("missing", "waited", "expected"),
    [
        ("listener", 0.0, Routine.SHED_END),
        ("controller", 119.0, [BlockCode.NO_READY_TARGET]),
        ("controller", 120.0, Routine.SHED_END),
    ],
)
def test_broken_pool_does_not_keep_the_gate_closed_for_one_that_needs_it(missing, waited, expected):
    scene = shared_group((US,), shed=(EU,)).flow(HOME, Service.DOWN)
    scene.flow(f"gpu@{US}", Service.FULL, BEHIND, limit=2, running=2, waiting=1, oldest=waited)
    scene.ready[HOME], scene.checked = False, missing
    assert relief(scene, "gpu") == expected


@pytest.mark.parametrize(("waited", "expected"), [(119.0, None), (120.0, Routine.SHED_END)])
def test_gate_that_was_closed_for_one_pool_does_not_reopen_for_a_moment_of_load_in_another(waited, expected):
    scene = shared_group((US,), shed=(EU,))
    scene.flow(f"gpu@{US}", Service.FULL, BEHIND, limit=2, running=2, waiting=1, oldest=waited)
    shed = replace(FAILOVER, kind=SwitchKind.SHED, pools=("linux", "gpu"), target=())
    assert relief(with_history(scene, shed), "gpu") == expected


@pytest.mark.parametrize(("reopened_ago", "expected"), [(599, [BlockCode.COOL_DOWN]), (600, Routine.SHED)])
def test_gate_that_was_reopened_for_one_pool_is_not_closed_again_at_once_for_another(reopened_ago, expected):
    reopened = {"kind": SwitchKind.SHED_END, "pools": ("gpu", "linux"), "source": (), "target": (EU,)}
    scene = shared_group((EU, US)).flow(HOME, Service.STALLED, SHED)
    assert relief(with_history(scene, replace(intent(created_at=NOW - reopened_ago), **reopened)), "linux") == expected


@pytest.mark.parametrize(("waited", "expected"), [(599.0, [BlockCode.NO_READY_TARGET]), (600.0, Routine.OVERFLOW)])
def test_broken_pool_keeps_the_gate_closed_while_the_standby_replaces_the_other_in_full(waited, expected):
    scene = in_state((pool(), pool("gpu")), (US,), fences=(FENCE,)).flow(HOME, Service.DOWN)
    scene.flow(f"gpu@{US}", Service.FULL, BEHIND, limit=20, running=20, waiting=1, oldest=waited)
    scene.ready[HOME], scene.checked = False, "controller"
    assert relief(scene, "gpu") == expected


@pytest.mark.parametrize(("running", "expected"), [(1, Routine.OVERFLOW_FAILED), (2, None)])
def test_reopened_gate_closes_for_a_broken_pool_only_if_no_other_depends_on_it(running, expected):
    scene = shared_group((EU, US), overflow=(EU,), suspended=(FENCE,)).flow(HOME, Service.STALLED, waiting=2)
    scene.flow(f"gpu@{EU}", Service.SERVING, limit=2, running=running, kept_up_since=None)
    scene.flow(f"gpu@{US}", Service.SERVING, limit=2, running=1, kept_up_since=None)
    assert relief(scene, "linux") == expected


@pytest.mark.parametrize(("running", "expected"), [(0, None), (1, Routine.OVERFLOW_FAILED)])
def test_standby_that_is_pulling_its_image_is_left_only_for_a_member_that_runs_jobs(running, expected):
    scene = in_state((pool(),), (EU, US), overflow=(US,))
    scene.flow(HOME, Service.SERVING, running=running, kept_up_since=None)
    scene.flow(STANDBY, Service.SLOW, waiting=5, oldest=400.0, backlog=PULLING)
    assert relief(scene, "linux") == expected
