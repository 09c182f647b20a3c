"""The whole daemon closes a member only on evidence, and reopens what it closed."""

import pytest
from support.e2e.play import ScenarioRig, ask, play
from support.e2e.rig import AWAY, HOME, SETTLED, Rig
from support.harm.judge import JobLog
from support.harm.play import LoggedRig, RigWithoutForecasts

from monitor.demo.scenario import named
from monitor.demo.scenario.schema import Event, FleetPart
from monitor.demo.scenario.users import open_clusters
from monitor.model.switch import SwitchKind
from monitor.status.build import document

pytestmark = pytest.mark.anyio

STANDBY = FleetPart(jobs_every="30s")
ACTIVE_ACTIVE = FleetPart(layout="active-active", policy={"serve": "all"}, jobs_every="30s")


async def failed_over(folder, fleet=STANDBY):
    """Return a rig in which eu-west was fenced, and has recovered since."""
    rig = ScenarioRig(folder, fleet=fleet)
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(400, lambda status: HOME in status.pools["linux"].fenced and not status.running)
    rig.world.faults.clear("runners_pending")
    await rig.run(60)
    return rig


async def request(rig, verb, **arguments):
    await ask(rig, Event(at=0, does="ask", what=verb, arguments=arguments))
    await rig.run(20)


@pytest.mark.full
@pytest.mark.parametrize("fleet", [STANDBY, ACTIVE_ACTIVE], ids=["standby", "active-active"])
async def test_fence_survives_a_restart_and_applies_again_after_the_overflow(fleet, tmp_path):
    rig = await failed_over(tmp_path, fleet)
    fence = rig.status.pools["linux"].fence(HOME)
    rig.world.faults.start("listener_evicted", cluster=AWAY, scale_set="linux")
    await rig.run(90, lambda _: HOME in rig.serving())
    rig.world.faults.clear("listener_evicted")
    rig.crash()
    await rig.run(600, lambda status: rig.serving() == {AWAY} and not status.running)
    assert rig.status.pools["linux"].fence(HOME) == fence


async def test_resume_keeps_a_reopened_member_of_an_active_active_pool_open(tmp_path):
    rig = await failed_over(tmp_path, ACTIVE_ACTIVE)
    rig.world.faults.start("listener_evicted", cluster=AWAY, scale_set="linux")
    await rig.run(90, lambda status: HOME in rig.serving() and not status.running)
    rig.world.faults.clear("listener_evicted")
    await request(rig, "resume", target=f"linux@{HOME}")
    state = rig.status.pools["linux"]
    assert (state.active, state.all_fences) == ((HOME, AWAY), ())


async def test_drain_turns_the_daemons_fence_into_an_operators(tmp_path):
    rig = await failed_over(tmp_path, ACTIVE_ACTIVE)
    await request(rig, "drain", target=f"linux@{HOME}", reason="upgrade")
    rig.world.faults.start("runners_pending", cluster=AWAY)
    shown = document(await rig.run(180))
    assert rig.serving() == {AWAY}
    assert f"{HOME} is closed but looks usable" in shown.headline.remedy
    assert f"`arc-monitor resume linux@{HOME}`" in shown.headline.remedy
    await request(rig, "resume", target=f"linux@{HOME}")
    assert HOME in rig.serving()


async def test_paused_pool_names_the_closed_member_and_the_command_opens_it(tmp_path):
    rig = await failed_over(tmp_path)
    await request(rig, "pause", target="linux", reason="upgrade", **{"for": "2h"})
    rig.world.faults.start("runners_pending", cluster=AWAY)
    shown = document(await rig.run(120))
    command = f"`arc-monitor switchover linux --overflow --to {HOME}`"
    assert f"{HOME} is closed but looks usable" in shown.headline.remedy
    assert command in shown.headline.remedy
    assert command in shown.pools[0].decision.remedy
    await request(rig, "overflow", target="linux", to=HOME)
    assert rig.serving() == {HOME, AWAY}


@pytest.mark.slow
async def test_standby_that_fails_every_job_is_closed_and_the_slow_member_stays_open(tmp_path):
    """The jobs that GitHub holds when the standby opens are lost to it: nothing shows its defect before."""
    rig = ScenarioRig(tmp_path, fleet=FleetPart(jobs_every="10s"))
    log, served = JobLog(rig.world), []
    await rig.run(SETTLED)
    rig.world.faults.start("jobs_failing", cluster=AWAY, after=15)
    rig.world.faults.start("nodes_full", cluster=HOME, runners=2)
    await rig.run(1200, watch=lambda _: served.append(rig.serving()))
    assert all(HOME in clusters for clusters in served)
    assert [switch.code for switch in rig.status.switches].count("Overflow") == 1
    assert served[-1] == {HOME}
    assert log.totals().failed <= 20


async def test_cordoned_standby_is_neither_ready_nor_promised(tmp_path):
    members = [{"cluster": name, "runner_group": f"arc-{name}"} for name in (HOME, AWAY)]
    pools = {
        "linux": {"canary_repositories": ["canary"], "members": members},
        "local": {"mode": "observe", "members": [{"cluster": AWAY, "runner_group": "local"}]},
    }
    rig = Rig(tmp_path, changes={"pools": pools})
    rig.world.github.add_group("local", (rig.world.github.repository("web"),))
    rig.world.arcs[AWAY].install("local", "local")
    rig.world.add_workload("local", ("web",), interval=20.0, duration=45.0)
    await rig.run(SETTLED)
    rig.world.faults.start("nodes_cordoned", cluster=AWAY)
    pool = next(pool for pool in document(await rig.run(180)).pools if pool.name == "linux")
    assert (pool.members[1].ready, pool.takeover.outcome) == (False, "none")
    assert "no schedulable nodes" in pool.takeover.sentence


@pytest.mark.full
async def test_cluster_whose_jobs_were_re_run_elsewhere_is_not_reported_as_recovered(tmp_path):
    rig = Rig(tmp_path, changes={"defaults": {"overflow": "on-load", "rescue": "auto"}})
    await rig.run(SETTLED)
    rig.world.faults.start("nodes_cordoned", cluster=HOME)
    await rig.run(300, lambda _: rig.serving() == {AWAY})
    headlines = []
    await rig.run(420, watch=lambda status: headlines.append(document(status).headline))
    assert not [one for one in headlines if one.level == "ok" or "healthy again" in one.sentence]
    assert any("hasn't run a job yet" in one.sentence for one in headlines)


@pytest.mark.full
async def test_no_automatic_resume_starts_while_a_pool_behind_the_gate_is_paused(tmp_path):
    policy = {"serve": "all", "failback": "auto", "failback_after": "1m", "cooldown": "1m"}
    fleet = FleetPart(pools=["linux", "gpu"], layout="active-active", jobs_every="40s", policy=policy)
    rig = await failed_over(tmp_path, fleet)
    await request(rig, "pause", target="gpu", reason="upgrade", **{"for": "10m"})
    await rig.run(560)
    assert [switch.kind for switch in (*rig.switches(), *rig.status.running)] == [SwitchKind.FAILOVER]
    await rig.run(60, lambda _: HOME in rig.serving())


@pytest.mark.full
async def test_variable_that_may_not_go_back_pages_with_a_command_that_works(tmp_path):
    policy, limits = {"overflow": "never"}, {AWAY: 3}
    fleet = FleetPart(layout="name-per-cluster", jobs_every="15s", jobs_last="150s", limits=limits, policy=policy)
    rig = LoggedRig(tmp_path, fleet=fleet)
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(400, lambda status: HOME in status.pools["linux"].fenced and not status.running)
    rig.world.faults.clear("runners_pending")
    shown = document(await rig.run(600))
    assert [page for page in rig.witness.pages if page.resolved_at > rig.clock.now()]
    assert f"`arc-monitor switchover linux --to {HOME}`" in shown.headline.remedy
    await request(rig, "switchover", target="linux", to=HOME)
    assert open_clusters(rig.world, fleet.layout, fleet.pools) == {HOME}


async def test_pool_in_one_cluster_does_not_inherit_mode_auto(tmp_path):
    rig = ScenarioRig(tmp_path, fleet=FleetPart(local_pools={"gpu": HOME}))
    assert "mode" not in rig.document()["pools"]["gpu"]
    assert {name: pool.policy.mode for name, pool in rig.settings.fleet.pools.items()} == {
        "linux": "auto",
        "gpu": "observe",
    }


@pytest.mark.slow
async def test_jobs_that_stay_queued_on_the_standby_after_the_variable_went_back_are_shown(tmp_path):
    _, rig = await play(named("J2b"), tmp_path, RigWithoutForecasts, judged=False)
    queued = sum(wait.until > rig.clock.now() for wait in rig.log.waits(["linux"]))
    assert 10 <= rig.status.records.of("linux").queued <= queued + 2  # jobs may have started since the last poll
    assert document(rig.status).headline.level != "ok"
