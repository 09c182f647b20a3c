"""Slack, PagerDuty and Alertmanager get the same impact, cause and next step, and the pager rings once."""

import json
import re

import pytest
from support.alerting.notified import NotifyingRig
from support.e2e.rig import HOME
from support.wording.failover import about_failover

from monitor.model.request import Request, Verb

pytestmark = pytest.mark.anyio
MINUTE = 60.0
ONE_CLUSTER = {"regions": {"eu": (HOME,)}}
AUTOMATIC = {"mode": "auto", "overflow": "on-load", "rescue": "auto"}


async def started(folder, policy, **more):
    """Return a daemon that has watched steady traffic for a while."""
    traffic = {"pools": ("linux", "gpu"), "sentinels": ("web", "api", "worker"), "interval": 40, "duration": 120}
    rig = NotifyingRig(folder, changes={"defaults": policy}, **(traffic | more))
    await rig.run(3 * MINUTE)
    return rig


def slack(rig):
    return [text for _, text in rig.inbox.slack]


def pager_actions(rig):
    return [event["event_action"] for _, event in rig.inbox.pagerduty]


async def test_outage_of_the_only_cluster_names_impact_and_cause_on_every_channel(tmp_path):
    rig = await started(tmp_path, {"mode": "observe"}, **ONE_CLUSTER)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(5.5 * MINUTE)
    lead = (
        r"At least (\d+) jobs queued in eu-west \(gpu and linux\)\. Runners aren't starting \(pods can't be scheduled"
    )
    [message], [page] = slack(rig), rig.inbox.pages
    queued = sum(len(jobs.waiting) for jobs in rig.status.records.jobs.values())
    assert queued - 2 <= int(re.search(lead, message)[1]) == int(re.match(lead, page)[1]) <= queued
    assert "Insufficient cpu" in message
    assert "kubectl" in message
    assert "kubectl" in page

    await rig.run(3 * MINUTE)
    pushed = [alert for _, alert in rig.inbox.alertmanager]
    assert {alert["labels"]["alertname"] for alert in pushed} == {"ArcMonitorMemberFailed"}
    assert all(re.match(lead, alert["annotations"]["summary"]) for alert in pushed)

    rig.world.faults.clear_all()
    await rig.run(2 * MINUTE)
    assert pager_actions(rig) == ["trigger", "resolve"]
    assert "*Recovering: At least" in slack(rig)[-1]
    assert "are queued" not in slack(rig)[-1]
    assert not about_failover(json.dumps([slack(rig), rig.inbox.pagerduty, rig.inbox.alertmanager], indent=0))


@pytest.mark.full
async def test_restart_during_the_recovery_keeps_the_resolution(tmp_path):
    rig = await started(tmp_path, {"mode": "observe"}, **ONE_CLUSTER)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(6 * MINUTE)
    rig.world.faults.clear_all()
    await rig.run(3 * MINUTE)
    rig.crash()
    await rig.run(10 * MINUTE)
    assert re.findall(r"\*(Recovering|Resolved): ", "".join(slack(rig))) == ["Recovering", "Resolved"]


@pytest.mark.sweep
@pytest.mark.full
@pytest.mark.parametrize("fault", ["runners_pending", "runners_failing", "runners_exit", "region_dark"])
async def test_lasting_outage_is_not_resolved_by_moving_its_jobs_or_by_a_restart(tmp_path, fault):
    rig = await started(tmp_path, AUTOMATIC)
    rig.world.faults.start(fault, cluster=HOME)
    await rig.run(14 * MINUTE)
    assert rig.status.records.incidents[0].mitigated
    rig.crash()
    await rig.run(13 * MINUTE)
    assert not [text for text in slack(rig) if "Resolved" in text]


@pytest.mark.full
async def test_slack_follows_a_failover_until_the_cluster_runs_jobs_again(tmp_path):
    rig = await started(tmp_path, AUTOMATIC)
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(10 * MINUTE)
    [incident], latest = rig.status.records.incidents, slack(rig)[-1]
    assert "*Mitigated: " in latest
    assert "Cluster is down" in latest
    assert f"At least {incident.impact.lost} jobs lost" in latest
    assert f"Failed over to us-east. Re-ran {incident.impact.reruns} workflow runs." in latest

    rig.world.faults.clear_all()
    returned_at = rig.clock.now()
    await rig.run(9 * MINUTE)
    assert {job.cluster for job in rig.world.jobs.all() if (job.started_at or 0.0) > returned_at} == {"us-east"}
    assert "hasn't run a job yet" in slack(rig)[-1]

    failover = rig.status.pools["linux"].fence(HOME).intent
    await rig.store.submit(Request("r-1", Verb.FAILBACK, "ann", rig.clock.now(), failover, {}))
    await rig.run(3 * MINUTE)
    assert "".join(slack(rig)).count("*Resolved: ") == 1
    assert not [text for text in slack(rig) if "may be stuck" in text or "--rescue" in text]
    assert rig.inbox.pagerduty == []


@pytest.mark.full
async def test_pager_resolves_when_jobs_run_although_the_cause_remains(tmp_path):
    rig = await started(tmp_path, {"mode": "propose", "overflow": "never", "rescue": "auto"})
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(6 * MINUTE, lambda _: rig.inbox.pagerduty)
    [proposal] = (one for one in rig.status.proposals if f"arc-monitor approve {one.id}" in rig.inbox.pages[0])
    assert "Approving opens us-east and closes eu-west" in slack(rig)[-1]

    await rig.store.submit(Request("r-1", Verb.APPROVE, "ann", rig.clock.now(), proposal.id, {}))
    await rig.run(7 * MINUTE)
    assert (len(rig.inbox.pages), pager_actions(rig)[-1]) == (1, "resolve")
    assert "*Mitigated: " in slack(rig)[-1]


@pytest.mark.parametrize("layout", [ONE_CLUSTER, {}], ids=["one cluster", "two clusters"])
async def test_dead_controller_pages_once(tmp_path, layout):
    rig = await started(tmp_path, {"mode": "observe"}, **layout)
    rig.world.faults.start("controller_down", cluster=HOME)
    await rig.run(8 * MINUTE)
    [page] = rig.inbox.pages
    assert "ARC controller is down" in page
