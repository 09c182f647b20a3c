"""What pages and what is one incident, with the whole daemon."""

import pytest
from support.e2e.rig import HOME
from support.records.rigs import MINUTE, PAGERDUTY, RecordingRig

from monitor.status.headline import headline

pytestmark = [pytest.mark.anyio, pytest.mark.full]


async def one_cluster(folder, **more):
    rig = RecordingRig(folder, regions={"eu": (HOME,)}, interval=1e6, **more)
    await rig.run(2 * MINUTE)
    return rig


def pager(rig):
    return [event["event_action"] for event in rig.sent[PAGERDUTY]]


@pytest.mark.parametrize(
    ("quota", "lasts", "more", "pages"),
    [(2, 90.0, 0, False), (2, 300.0, 0, False), (2, 90.0, 4, True), (0, 90.0, 0, True)],
    ids=["burst", "burst of long jobs", "growing queue", "no runner at all"],
)
async def test_queue_behind_a_quota_pages_unless_it_shrinks(tmp_path, quota, lasts, more, pages):
    rig = await one_cluster(tmp_path)
    rig.world.faults.start("runner_quota", cluster=HOME, runners=quota)
    rig.queue(10, lasts)
    for _ in range(7):
        await rig.run(2 * MINUTE)
        rig.queue(more, lasts)
    [incident] = rig.incidents
    assert (incident.severity == "page", bool(pager(rig))) == (pages, pages)


@pytest.mark.parametrize("every", [2, 10])
async def test_growing_queue_beside_a_closed_standby_pages_however_its_jobs_arrive(tmp_path, every):
    rig = RecordingRig(tmp_path, interval=1e6, options={"max_runners": 3}, changes={"defaults": {"mode": "observe"}})
    await rig.run(2 * MINUTE)
    for _ in range(40 // every):
        rig.queue(every // 2, 14 * MINUTE)
        await rig.run(every * MINUTE)
    assert (pager(rig), rig.incidents[-1].paged_for, headline(rig.status).attention) == (["trigger"], "overload", "now")


@pytest.mark.parametrize("first", ["quota", "maxRunners"])
async def test_another_pools_bad_image_is_an_incident_of_its_own(tmp_path, first):
    rig = await one_cluster(tmp_path, pools=("linux", "gpu"), options={"max_runners": 3})
    if first == "quota":
        rig.world.faults.start("runner_quota", cluster=HOME, runners=0)
        rig.queue(3, 20.0)
        await rig.run(400.0)
        rig.world.faults.clear_all()
    else:
        rig.queue(9, 20 * MINUTE)
    await rig.run(2 * MINUTE)
    rig.world.faults.start("runners_pending", cluster=HOME, reason="ImagePullBackOff", scale_set="gpu")
    rig.queue(3, 20.0, "gpu")
    await rig.run(5 * MINUTE)
    assert sorted(incident.pools for incident in rig.incidents) == [("gpu",), ("linux",)]


async def test_incident_counts_the_jobs_that_started_late_before_it_opened(tmp_path):
    rig = await one_cluster(tmp_path, options={"max_runners": 2})
    jobs = rig.queue(10, 80.0)
    await rig.run(10 * MINUTE)
    late = [wait for job in jobs if (wait := job.started_at - job.created_at) > MINUTE]
    [incident] = rig.incidents
    assert incident.impact.delayed == len(late) == 8
    assert 0.75 * sum(late) <= incident.impact.job_seconds <= sum(late)


async def test_recurring_losses_are_one_message_for_each_cause(tmp_path):
    rig = await one_cluster(tmp_path)
    for fault, minutes in (("nodes_reclaimed", 80), ("nodes_reclaimed", 12), ("runner_pods_deleted", 5)):
        rig.queue(2, 5 * MINUTE)
        await rig.run(2 * MINUTE)
        rig.world.faults.during(fault, 0, 40, cluster=HOME, runners=1)
        await rig.run(minutes * MINUTE)
    first, second = rig.slack
    assert ("(node-gone)*" in first, "(drained)*" in second) == (True, True)
