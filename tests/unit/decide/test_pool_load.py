"""Which members count as working, broken or needed when the daemon opens and closes gates."""

import pytest
from support.decide.scene import EU, NOW, US, Scene, verdict

from monitor.decide.moves import choose_target
from monitor.decide.overflow import PoolLoad, why_unneeded
from monitor.model.service import Service
from monitor.model.switch import DAEMON, Fence, PoolState
from monitor.model.verdict import GateState, Health, SubjectKind

HOME, STANDBY = Scene().pools[0].members
FAILED_OVER = PoolState("linux", 1, (US,), fences=(Fence(EU, "s-1", NOW - 900, "", by=DAEMON),))
OVERFLOWING = PoolState("linux", 1, (EU, US), overflow=(US,))


def load(scene, state):
    return PoolLoad(scene.fleet, scene.pools[0], state, scene.assessment, scene.with_states(), NOW)


def home_is(health, seen):
    scene = Scene()
    scene.put(verdict(SubjectKind.MEMBER, HOME.name, health, seen=seen, seen_since=NOW - 30))
    return scene


@pytest.mark.parametrize(
    ("health", "seen", "worked_ago", "until"),
    [
        (Health.FAILED, Health.BLIND, 31, NOW + 90),
        (Health.FAILED, Health.BLIND, 30, 0.0),
        (Health.FAILED, Health.HEALTHY, 31, 0.0),
        (Health.BLIND, Health.BLIND, 31, 0.0),
    ],
)
def test_failed_member_that_becomes_unreadable_is_doubted_until_it_starts_a_job(health, seen, worked_ago, until):
    scene = home_is(health, seen).flow(HOME.name, Service.DOWN, worked_at=NOW - worked_ago)
    assert load(scene, FAILED_OVER).doubtful_until(HOME) == until


@pytest.mark.parametrize(("seen", "copes"), [(Health.HEALTHY, True), (Health.BLIND, False)])
def test_unreadable_member_is_not_relied_on(seen, copes):
    scene = home_is(seen, seen).flow(HOME.name, Service.SERVING)
    assert load(scene, OVERFLOWING).coping(STANDBY) == [HOME] * copes


@pytest.mark.parametrize(
    ("seen", "oldest", "early"),
    [(Health.BLIND, 120.0, True), (Health.BLIND, 119.0, False), (Health.FAILED, 120.0, False)],
)
def test_unreadable_member_is_retried_early_while_jobs_lack_its_runners(seen, oldest, early):
    scene = home_is(Health.FAILED, seen).flow(HOME.name, Service.DOWN, limit=20)
    scene.flow(STANDBY.name, Service.FULL, limit=6, running=6, waiting=9, oldest=oldest)
    scene.gates[STANDBY.name] = GateState.OPEN
    assert load(scene, FAILED_OVER).worth_early_retry(HOME) == early
    assert not load(scene, FAILED_OVER).depends_on(HOME)


@pytest.mark.parametrize(
    ("gate", "started_ago", "target"),
    [(GateState.OPEN, 29, HOME), (GateState.OPEN, 30, None), (GateState.SHUT, 29, None)],
)
def test_member_that_failed_recently_is_a_target_once_it_is_open_and_starts_jobs(gate, started_ago, target):
    scene = home_is(Health.FAILED, Health.HEALTHY)
    scene.gates[HOME.name], scene.started[HOME.name] = gate, NOW - started_ago
    assert choose_target(scene.pools[0], FAILED_OVER, US, scene.assessment) == target


@pytest.mark.parametrize(
    ("service", "kept_up", "ends"),
    [(Service.SERVING, 899, False), (Service.SERVING, 900, True), (Service.FULL, 120, True)],
)
def test_overflow_waits_for_the_standbys_starting_jobs_unless_it_is_full(service, kept_up, ends):
    scene = Scene().flow(HOME.name, Service.SERVING, kept_up_since=NOW - kept_up).flow(STANDBY.name, service, waiting=1)
    assert bool(why_unneeded(load(scene, OVERFLOWING), STANDBY)) == ends
