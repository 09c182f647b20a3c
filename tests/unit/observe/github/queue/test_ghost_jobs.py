"""Jobs that GitHub reports as queued but will never run, and queues that are only partly known."""

import pytest
from support.github.deliveries import delivery, job, started, timestamp
from support.github.scripted import GROUPS, START, bench, group, groups, pool, reply, tagged

from monitor.model.fleet import Timing
from monitor.observe.github.probe import RestProbe
from monitor.observe.github.queue import webhooks as webhook_jobs
from monitor.observe.github.queue.webhooks import CONFIRM_AFTER, WARM_AFTER, WorkflowJobs

pytestmark = pytest.mark.anyio

RUNS = "/repos/acme/web/actions/runs"


def organisation(**options):
    scene = bench(**options)
    scene.github.on(f"GET {GROUPS}", tagged(groups(group(2, "eu", "all"))))
    scene.github.on(f"GET {GROUPS}/2/runners", tagged({"total_count": 0, "runners": []}))
    return scene


def list_run(scene, jobs, *, age=30, status="queued", total=1):
    run = {"id": 7, "status": status, "created_at": timestamp(START - age), "updated_at": timestamp(START - age)}

    def listed(request):
        queued = request.query_params["status"] == "queued"
        return reply({"total_count": total * queued, "workflow_runs": [run] * queued})(request)

    scene.github.on(f"GET {RUNS}", listed)
    scene.github.on(f"GET {RUNS}/7/jobs", reply({"total_count": len(jobs), "jobs": jobs}))


def with_webhooks():
    scene = organisation()
    jobs = WorkflowJobs(scene.access, frozenset({"arc-linux"}), scene.clock)
    return scene, jobs, RestProbe(scene.access, scene.client, (pool("eu"),), scene.clock, Timing(), jobs)


@pytest.mark.parametrize(
    ("age", "status", "count"), [(30, "queued", 1), (86_000, "queued", 1), (87_000, "queued", 0), (30, "completed", 0)]
)
async def test_sentinel_job_counts_only_within_a_day_and_in_an_unfinished_run(age, status, count):
    scene = organisation(sentinels=("web",))
    list_run(scene, [job(1, "queued", START - age)], age=age, status=status)
    queue = (await scene.probe(pool("eu")).poll()).queue["arc-linux"]
    assert (queue.count, queue.partial) == (count, False)


async def test_queue_is_partial_while_runs_are_unread():
    scene = organisation(sentinels=("web",))
    list_run(scene, [job(1, "queued", START - 30)], total=50)
    queue = (await scene.probe(pool("eu")).poll()).queue["arc-linux"]
    assert (queue.count, queue.partial) == (1, True)


async def test_newest_started_job_is_remembered_by_group():
    scene = organisation(sentinels=("web",))
    list_run(scene, [started(1, START - 20, START - 5), started(2, START - 25, START), job(3, "queued", START)])
    probe = scene.probe(pool("eu"))
    assert (await probe.poll()).overtaken == {"g2": int(START) - 20}
    list_run(scene, [])
    assert (await probe.poll()).overtaken == {"g2": int(START) - 20}


COPY = started(1, START, START - 30) | {
    "status": "completed",
    "conclusion": "success",
    "completed_at": timestamp(START - 9),
}
"""A job that a partial re-run has copied."""


async def test_copied_job_of_a_sentinel_is_not_a_new_start():
    scene = organisation(sentinels=("web",))
    list_run(scene, [COPY, job(2, "queued", START)])
    seen = await scene.probe(pool("eu")).poll()
    assert (seen.overtaken, seen.waits) == ({}, {})


def test_delivery_of_a_copied_job_is_neither_a_start_nor_an_end():
    feeds = []
    for about in (COPY, job(1, "completed", START, conclusion="skipped")):
        _, jobs, _ = with_webhooks()
        jobs.take("d-1", delivery("completed", about))
        feeds.append(jobs.value({2: "g2"}))
    assert feeds[0] == feeds[1]


@pytest.mark.parametrize(("status", "count"), [("queued", 1), ("completed", 0)])
async def test_delivered_job_is_dropped_when_its_run_has_ended(status, count):
    scene, jobs, probe = with_webhooks()
    jobs.take("d-1", delivery("queued", job(1, "queued", START)))
    scene.github.on("GET /repos/acme/web/actions/jobs/1", reply(job(1, "queued", START)))
    scene.github.on(f"GET {RUNS}/7", reply({"id": 7, "status": status, "created_at": timestamp(START)}))
    scene.clock.at += CONFIRM_AFTER + 1
    await probe.poll()
    assert len(jobs.waiting()) == count


async def test_queue_is_partial_after_webhooks_overflowed(monkeypatch):
    monkeypatch.setattr(webhook_jobs, "MAX_WAITING", 3)
    scene, jobs, probe = with_webhooks()
    jobs.take("d-0", delivery("in_progress", started(9, START, START)))
    scene.clock.at += WARM_AFTER
    for number, expected in enumerate([(1, False), (2, False), (3, False), (3, True)], 1):
        jobs.take(f"d-{number}", delivery("queued", job(number, "queued", scene.clock.at)))
        queue = (await probe.poll()).queue["arc-linux"]
        assert (queue.count, queue.partial) == expected


async def test_job_that_names_a_scale_set_and_matches_none_is_unroutable():
    scene = organisation(sentinels=("web",))
    labels = (["ARC-linux", "self-hosted"], ["macos"], ["arc-linux"])
    list_run(scene, [job(number, "queued", START - 30, labels=asked) for number, asked in enumerate(labels)])
    seen = await scene.probe(pool("eu")).poll({"linux@eu": frozenset()})
    (jobs,) = seen.unroutable.values()
    assert (jobs.label, jobs.count, jobs.contested) == ("arc-linux", 1, (("ARC-linux", "self-hosted"),))
    assert seen.queue["arc-linux"].count == 1
