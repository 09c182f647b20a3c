"""Several replicas: one acts, the others watch; if the leader crashes or is cut off, another finishes."""

from collections.abc import Callable
from pathlib import Path

import pytest
from support.e2e.replicas import Replica, Replicas
from support.e2e.rig import AWAY, HOME, about_to_switch
from support.store.management import management_store

from monitor.metrics import render
from monitor.model.errors import Transient
from monitor.model.request import Request, RequestState, Verb
from monitor.model.switch import Outcome, PoolState
from monitor.status.build import document

pytestmark = [pytest.mark.anyio, pytest.mark.full]

LEASE = 60.0
RETRY = 10.0


async def about_to_fail_over(folder: Path) -> tuple[Replicas, Replica]:
    """Two replicas, and the leader is about to begin a switch."""
    replicas = Replicas(folder)
    await replicas.healthy()
    leader = replicas.leader
    replicas.rig.world.faults.start("runners_pending", cluster=HOME)
    await replicas.run(900, lambda: leader.status is not None and about_to_switch(leader.status))
    assert replicas.writes == []
    return replicas, leader


async def is_finished_once(replicas: Replicas) -> None:
    """Assert one completed switch, one notification, and the expected state at GitHub."""
    assert replicas.rig.serving() == {AWAY}
    store = management_store(replicas.api, replicas.clock)
    (switch,) = await store.intents(since=0.0)
    assert switch.outcome is Outcome.DONE
    assert [line.what for line in await store.history(limit=1000) if line.intent] == ["failover done"]
    assert (await store.pools())["linux"].epoch == 1


def over(replicas: Replicas) -> Callable[[], bool]:
    """The leader sees that a switch has ended, and nothing runs."""

    def look() -> bool:
        seen = [replica.status for replica in replicas.all if replica.leads]
        return any(status is not None and bool(status.switches) and not status.running for status in seen)

    return look


def other_leads(replicas: Replicas, gone: Replica) -> bool:
    return any(replica.leads for replica in replicas.all if replica is not gone)


async def test_follower_observes_and_shows_the_desired_state(tmp_path: Path) -> None:
    replicas = Replicas(tmp_path, "abc")
    await replicas.healthy()
    followers = [replica for replica in replicas.all if not replica.leads]
    assert len(followers) == 2
    for replica in followers:
        status = replica.status
        assert status is not None
        assert status.leader is False
        assert status.pools == {"linux": PoolState("linux", 0, (HOME,))}
        assert document(status).pools[0].members[0].wanted == "open"
        assert "arc_monitor_leader 0" in render(status).text.decode()
        assert {finding.code for finding in status.assessment.findings} == set()
    leading = replicas.leader.status
    assert leading is not None
    assert "arc_monitor_leader 1" in render(leading).text.decode()


async def test_a_command_is_answered_by_the_leader_whichever_it_is(tmp_path: Path) -> None:
    replicas = Replicas(tmp_path)
    await replicas.healthy()
    command = management_store(replicas.api, replicas.clock)
    request = Request("r1", Verb.SWITCHOVER, "ann", replicas.clock.now(), "linux", {"to": AWAY, "reason": "upgrade"})
    await command.submit(request)
    await replicas.run(60)
    leader = replicas.leader
    leader.alive = False
    await replicas.run(900, lambda: replicas.rig.serving() == {AWAY})
    await replicas.run(300, over(replicas))
    await replicas.run(10)
    answered = await command.request("r1")
    assert answered is not None
    assert answered.state is RequestState.DONE
    assert {name for _, name, _ in replicas.writes} <= {"a", "b"}


async def test_stopping_leader_hands_over_within_one_poll(tmp_path: Path) -> None:
    replicas = Replicas(tmp_path)
    await replicas.healthy()
    leader = replicas.leader
    await leader.daemon.stop()
    # Its schedule may have had a turn and a renewal due at the moment of the signal.
    await leader.daemon.take_turn()
    await leader.daemon.renew()
    leader.alive, left = False, replicas.clock.now()
    await replicas.run(60, lambda: other_leads(replicas, leader))
    assert replicas.clock.now() - left <= RETRY


@pytest.mark.sweep
@pytest.mark.parametrize(("last", "lands"), [(1, True), (5, False), (9, True), (12, False)])
async def test_a_leader_killed_between_two_requests_to_github_is_replaced(
    tmp_path: Path, last: int, *, lands: bool
) -> None:
    replicas, leader = await about_to_fail_over(tmp_path)
    leader.github.last, leader.github.lands = last, lands
    await replicas.run(60, lambda: not leader.alive)
    died = replicas.clock.now()
    await replicas.run(120, lambda: other_leads(replicas, leader))
    assert replicas.clock.now() - died <= LEASE + RETRY
    await replicas.run(900, over(replicas))
    await is_finished_once(replicas)


@pytest.mark.sweep
@pytest.mark.parametrize(("last", "lands"), [(5, True), (9, False), (13, True), (17, False), (25, True)])
async def test_a_leader_killed_between_two_requests_to_the_store_is_replaced(
    tmp_path: Path, last: int, *, lands: bool
) -> None:
    replicas, leader = await about_to_fail_over(tmp_path)
    replicas.kill_at_store(leader, last, lands=lands)
    await replicas.run(300, lambda: not leader.alive)
    await replicas.run(120, lambda: other_leads(replicas, leader))
    await replicas.run(900, over(replicas))
    await is_finished_once(replicas)


@pytest.mark.parametrize("after", [0, 1])
async def test_a_leader_cut_off_from_the_store_stops_before_another_begins(tmp_path: Path, after: int) -> None:
    replicas, leader = await about_to_fail_over(tmp_path)

    def cut() -> bool:
        leader.management.away = len(replicas.writes) >= after
        return leader.management.away

    await replicas.run(120, cut)
    at = replicas.clock.now()
    await replicas.run(900, lambda: other_leads(replicas, leader))
    assert replicas.clock.now() - at <= LEASE + RETRY
    await replicas.run(900, over(replicas))
    await is_finished_once(replicas)
    mine = [when for when, name, _ in replicas.writes if name == leader.name]
    theirs = [when for when, name, _ in replicas.writes if name != leader.name]
    assert max(mine, default=0.0) < min(theirs, default=float("inf"))
    assert all(when <= at + LEASE for when in mine)
    # After reconnecting, it becomes a follower.
    leader.management.away = False
    await replicas.run(30)
    assert not leader.leads


async def test_flapping_api_interrupts_neither_leadership_nor_switches(tmp_path: Path) -> None:
    replicas = Replicas(tmp_path)
    await replicas.healthy()
    replicas.flap(seed=0, share=0.2)
    await replicas.run(300)
    replicas.rig.world.faults.start("runners_pending", cluster=HOME)
    await replicas.run(3000, lambda: replicas.rig.serving() == {AWAY})
    for replica in replicas.all:
        replica.management.waits, replica.management.mute = None, False
    await replicas.run(300, over(replicas))
    await is_finished_once(replicas)
    assert len(replicas.leaders) == 1


async def test_a_hanging_management_cluster_does_not_affect_observations(tmp_path: Path) -> None:
    """Cycles stay on time while the store hangs, and other problems are still reported."""
    replicas = Replicas(tmp_path, "a")
    await replicas.healthy()
    (alone,) = replicas.all

    async def hang(_method: str, _path: str) -> None:
        replicas.clock.advance(10.0)
        raise Transient("no answer within 10s")

    alone.management.waits = hang
    findings: set[str] = set()
    for _ in range(10):
        await replicas.run(30)
        assert alone.status is not None
        findings |= {finding.code for finding in alone.status.assessment.findings}
    status = alone.status
    assert status is not None
    assert (status.leader, status.follows, findings) == (False, False, {"StoreUnwritable"})


async def test_every_replica_exports_its_last_answer_about_the_lease(tmp_path: Path) -> None:
    replicas = Replicas(tmp_path, "abc")
    await replicas.healthy()
    cut_off = replicas.follower
    since = replicas.clock.now()
    cut_off.management.away = True
    await replicas.run(300)
    for replica in replicas.all:
        assert replica.status is not None
        answered = replica.status.leased_at
        assert answered is not None
        if replica is cut_off:
            assert since - RETRY <= answered <= since
            assert not replica.status.follows
        else:
            assert replica.status.at - RETRY <= answered <= replica.status.at


async def test_replicas_report_different_configurations_and_keep_each_others_switches(tmp_path: Path) -> None:
    replicas = Replicas(tmp_path, pools=("gpu", "linux"), lacks={"b": "linux"})
    await replicas.healthy()
    knows, lacks = replicas.all
    assert knows.leads
    assert lacks.status is not None
    assert lacks.status.config_differs == (), "a rollout may be under way"
    await replicas.run(300)
    assert lacks.status.config_differs == ("pools.linux is only configured on the leader",)
    assert "differs from the leader's" in document(lacks.status).headline.title
    assert "arc_monitor_config_differences 1" in render(lacks.status).text.decode()

    request = Request("r1", Verb.SWITCHOVER, "ann", replicas.clock.now(), "linux", {"to": AWAY, "reason": "upgrade"})
    await management_store(replicas.api, replicas.clock).submit(request)
    await replicas.run(60, lambda: replicas.writes)
    knows.alive = False
    await replicas.run(200)
    assert lacks.leads
    (waiting,) = lacks.status.running
    assert lacks.status.config_differs == (f"switch {waiting.id} is waiting for pool linux",)
    assert f"arc-monitor undo {waiting.id}" in document(lacks.status).headline.sentence

    lacks.alive, again = False, replicas._replica("c")
    replicas.all.append(again)
    await replicas.run(900, over(replicas))
    (ended,) = await management_store(replicas.api, replicas.clock).intents(since=0.0)
    assert (again.leads, ended.outcome) == (True, Outcome.DONE)
