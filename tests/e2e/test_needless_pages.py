"""What happens on ordinary days pages nobody, and the outages that look like it still do."""

import pytest
from support.e2e.parts import teach_start_times
from support.e2e.rig import AWAY, HOME, SETTLED, START, Rig
from support.weeks.days import HOUR, MINUTE, OUTSIDER, Day, Event, Fault, Setup
from support.weeks.play import DayRig

from monitor.model.flow import NO_STARTS
from monitor.model.verdict import Severity
from monitor.sim.build import REPOSITORIES
from monitor.sim.nodes import NodesPart
from monitor.sim.trace import TracedRun
from monitor.sim.workflows import Workflow, WorkflowJob

pytestmark = [pytest.mark.anyio, pytest.mark.full]

WARM = NodesPart(spare=8)
WINDOWS = NodesPart(runners=2, boot=(290.0, 310.0), pull=(470.0, 490.0))
STAGGERED_JOBS = {f"job {number}": WorkflowJob(lasts=(7 * MINUTE + 10 * (number % 30),)) for number in range(90)}
"""Three times the pool's limit. From the seventh minute on, one ends every ten seconds."""

UNLISTED = REPOSITORIES[1]
"""A repository that is no sentinel."""


async def settled(folder, setup, nodes=WARM):
    rig = DayRig(folder, Day("", setup, nodes, ()))
    await rig.run(SETTLED)
    return rig


def run_of(jobs, repository=REPOSITORIES[0], lasts=2 * MINUTE):
    run = TracedRun(0.0, {f"job {number}": WorkflowJob(lasts=(lasts,)) for number in range(jobs)})
    return Event(0.0, "run", run, repository)


def fault(name, lasts=HOUR, **arguments):
    return Event(0.0, name, faults=(Fault(name, 0.0, lasts, arguments),))


async def pages(rig):
    return [message.text for message in (await rig.reported()).messages if message.urgent]


@pytest.mark.parametrize("setup", [Setup.ONE_CLUSTER, Setup.STANDBY, Setup.ACTIVE_ACTIVE])
async def test_first_cold_start_of_13_minutes_pages_nobody(tmp_path, setup):
    rig = await settled(tmp_path, setup, WINDOWS)
    await rig.begin(run_of(10))
    await rig.run(15 * MINUTE)
    assert all(12 * MINUTE < wait.until - wait.since < 15 * MINUTE for wait in rig.happened().waits)
    assert (await pages(rig), rig.failovers) == ([], {})


@pytest.mark.parametrize(
    ("nodes", "minutes"),
    [(NodesPart(boot=(HOUR, HOUR)), 14), (NodesPart(pull=(HOUR, HOUR)), 19)],
    ids=["node", "image"],
)
async def test_cold_start_that_never_ends_pages(tmp_path, nodes, minutes):
    rig = await settled(tmp_path, Setup.ONE_CLUSTER, nodes)
    await rig.begin(run_of(4))
    await rig.run(minutes * MINUTE, until=lambda _: rig.witness.pages)


async def test_region_with_slow_runners_is_down_although_a_job_started_minutes_before(tmp_path):
    rig = Rig(tmp_path, interval=0, duration=HOUR)
    starts = NO_STARTS.add(13 * MINUTE, START)
    await teach_start_times(rig.store, START, {f"linux@{HOME}": starts, f"linux@{AWAY}": starts})
    await rig.run(SETTLED)
    workflow = Workflow(jobs=run_of(2, lasts=HOUR).run.jobs)
    rig.world.github.runs.start(rig.world.github.repository(REPOSITORIES[0]), workflow, "linux")
    status = await rig.run(4 * MINUTE)
    assert not status.takeovers["linux"].barred, status.takeovers["linux"].sentence
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(3 * MINUTE, until=rig.found("RegionDark"))


async def test_jobs_that_no_runner_group_allows_are_a_ticket_with_that_cause(tmp_path):
    rig = await settled(tmp_path, Setup.STANDBY)
    await rig.begin(run_of(4, OUTSIDER))
    status = await rig.run(12 * MINUTE)
    [finding] = status.assessment.findings
    assert (finding.code, finding.severity) == ("JobsUnroutable", Severity.TICKET)
    assert "No runner group of the pool allows their repository" in finding.sentence
    assert (await pages(rig), status.switches) == ([], ())


@pytest.mark.parametrize("setup", [Setup.ONE_CLUSTER, Setup.STANDBY])
async def test_lost_vpn_pages_nobody_once_new_runners_have_started_jobs(tmp_path, setup):
    rig = await settled(tmp_path, setup)
    await rig.begin(run_of(2, UNLISTED))
    await rig.run(MINUTE)
    await rig.begin(fault("api_unreachable", cluster="all"))
    await rig.run(3 * MINUTE)
    await rig.begin(run_of(2, UNLISTED))
    await rig.run(14 * MINUTE)
    assert "ClusterUnreachable" in rig.codes()
    assert await pages(rig) == []


async def test_unreachable_cluster_that_starts_no_runners_still_pages(tmp_path):
    rig = await settled(tmp_path, Setup.ONE_CLUSTER)
    await rig.begin(run_of(2, UNLISTED))
    await rig.run(MINUTE)
    await rig.begin(fault("api_unreachable", cluster="all"))
    await rig.run(11 * MINUTE, until=lambda _: rig.witness.pages)


async def test_dead_listener_beside_a_working_cluster_pages_only_once_jobs_are_delayed(tmp_path):
    rig = await settled(tmp_path, Setup.ACTIVE_ACTIVE)
    await rig.begin(fault("listener_pending", cluster=HOME))
    await rig.run(2 * MINUTE)
    await rig.begin(run_of(2))
    await rig.run(6 * MINUTE)
    said = await rig.reported()
    assert any("Listener can't start" in message.text for message in said.messages)
    assert any(f"failed over from {HOME} to {AWAY}" in message.text for message in said.messages)
    assert await pages(rig) == []
    assert "now" not in {statement.headline.attention for statement in said.statements}
    await rig.begin(fault("runners_pending", cluster=AWAY))
    await rig.begin(run_of(4))
    await rig.run(5 * MINUTE, until=lambda _: rig.witness.pages)


async def test_upgrade_that_recreates_the_listener_is_not_the_cause_of_a_full_pools_queue(tmp_path):
    rig = await settled(tmp_path, Setup.ONE_CLUSTER, NodesPart(spare=20))
    await rig.begin(Event(0.0, "run", TracedRun(0.0, STAGGERED_JOBS), REPOSITORIES[0]))
    await rig.run(7 * MINUTE)
    for _ in range(5):
        await rig.begin(fault("listener_rollout", lasts=1.0, cluster=HOME, scale_set="linux"))
        await rig.run(MINUTE)
    assert "ListenerCrashLoop" in rig.codes()
    assert {incident.code for _, incident in (await rig.reported()).incidents_shown()} <= {"", "AllBusy"}


async def test_page_for_a_dead_listener_stays_open_when_its_earlier_jobs_start(tmp_path):
    rig = await settled(tmp_path, Setup.ONE_CLUSTER)
    await rig.begin(fault("runners_pending", lasts=8 * MINUTE, cluster=HOME))
    await rig.begin(run_of(2))
    await rig.run(MINUTE)
    await rig.begin(fault("listener_pending", cluster=HOME))
    await rig.run(2 * MINUTE)
    await rig.begin(run_of(4))
    status = await rig.run(10 * MINUTE)
    assert status.records.of("linux").queued == 4
    assert any(page.resolved_at > status.at for page in rig.witness.pages)


async def test_jobs_that_are_lost_with_the_only_cluster_count_once_github_has_ended_them(tmp_path):
    rig = await settled(tmp_path, Setup.ONE_CLUSTER)
    await rig.begin(run_of(5, UNLISTED, lasts=HOUR))
    await rig.run(2 * MINUTE)
    await rig.begin(fault("region_dark", cluster=HOME))
    await rig.begin(run_of(3))
    [incident] = (await rig.run(7 * MINUTE)).records.incidents
    assert not incident.impact.lost, "their runners may still come back"
    [incident] = (await rig.run(6 * MINUTE)).records.incidents
    assert incident.impact.lost == 5


async def test_restart_during_a_cold_start_keeps_the_wait_of_every_job(tmp_path):
    rig = await settled(tmp_path, Setup.ONE_CLUSTER, WINDOWS)
    await rig.begin(run_of(6, UNLISTED))
    await rig.run(4 * MINUTE)
    await rig.begin(Event(0.0, "restart", restarts=True))
    status = await rig.run(2 * MINUTE)
    assert len(status.records.of("linux").older_than(5 * MINUTE, status.at)) == 6


async def test_slack_ticket_for_evicted_jobs_links_to_them(tmp_path):
    rig = await settled(tmp_path, Setup.ONE_CLUSTER)
    await rig.begin(fault("nodes_consolidated", cluster=HOME, share=1.0))
    await rig.begin(run_of(2, lasts=4 * MINUTE))
    status = await rig.run(12 * MINUTE)
    [ticket] = (message.text for message in (await rig.reported()).messages if message.channel == "slack")
    assert [loss.path in ticket for loss in status.assessment.flows[f"linux@{HOME}"].losses] == [True, True]
    assert await pages(rig) == []
