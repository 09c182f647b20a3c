"""Container mode, pools by label, and jobs that only one member can take, as the commands and the daemon see them."""

import pytest
from support.e2e.installation import MINUTE, Installation
from support.e2e.operator import ask
from support.e2e.rig import AWAY, SETTLED, Rig

from monitor.model.request import Verb
from monitor.observe.github.queue.polled import ReadBudget
from monitor.status.headline import headline

pytestmark = pytest.mark.anyio


@pytest.fixture
def site(tmp_path, monkeypatch):
    return Installation(tmp_path, monkeypatch)


@pytest.mark.parametrize(
    ("reason", "cause"),
    [("Unschedulable", "Insufficient memory"), ("ImagePullBackOff", "image"), ("ContainerCreating", "FailedMount")],
)
async def test_job_whose_pod_does_not_start_is_waiting(site, reason, cause):
    site.single(max_runners=30)
    site.jobs("linux", every=60, lasts=15 * MINUTE)
    site.wait(2 * MINUTE)
    site.world.faults.start("job_pods_pending", cluster="north", reason=reason)
    job = site.job("linux", lasts=15 * MINUTE)
    site.wait(8 * MINUTE)

    place = await site.explain(job)
    assert (place.stage, place.stuck) == ("blocked", True)
    assert cause in site.text
    assert f"describe pod {job.runner_name}-workflow" in site.text
    assert await site.check()
    assert cause in site.text
    assert "job pod" in site.text

    alerts = await site.daemon(4 * MINUTE)
    assert "job pod" in alerts["RunnersPending", "linux@north"].sentence
    record = site.rig.status.records.jobs["linux"]
    assert record.service == "stalled"
    assert 8 <= len(record.waiting) <= sum(job.waited_until is None for job in site.world.jobs.live())


async def test_job_pod_left_behind_by_an_ended_runner_is_no_waiting_job(site):
    arc = site.single()
    site.jobs("linux")
    site.wait(2 * MINUTE)
    pod = arc.objects.job_pod(
        {"metadata": {"name": f"{arc.scale_set('linux').runner_set}-runner-gone1", "namespace": "arc-runners"}}
    )
    arc.cluster.put("pods", pod | {"status": {"phase": "Pending"}})
    assert await site.daemon(8 * MINUTE) == {}
    assert site.rig.status.assessment.flows["linux@north"].held == 0


async def test_runner_container_that_restarts_in_a_running_pod_is_not_running(site):
    arc = site.single(min_runners=2)
    site.wait(2 * MINUTE)
    await site.daemon(MINUTE)
    state = {"name": "runner", "restartCount": 3, "state": {"waiting": {"reason": "CrashLoopBackOff"}}}
    for runner in arc.runners():
        arc.cluster.patch("pods", "arc-runners", runner.name, status={"containerStatuses": [state]})
    await site.watch(MINUTE)
    seen = site.rig.status.snapshot.clusters["north"]
    assert [(runners.running, runners.pending) for runners in seen.runner_sets] == [(0, 2)]
    assert [(trouble.reason, trouble.count) for trouble in seen.runner_troubles] == [("CrashLoopBackOff", 2)]


async def test_role_without_the_right_to_watch_keeps_working(site):
    arc = site.single()
    arc.cluster.api_faults.forbidden.add("watch pods")
    site.jobs("linux")
    site.wait(2 * MINUTE)
    assert any(one.minor and "lose their runner may not be noticed" in one.sentence for one in await site.check())
    assert await site.daemon(5 * MINUTE) == {}
    assert headline(site.rig.status).attention == "none"


async def test_label_that_was_added_later_is_named_as_the_cause(site):
    site.single()
    site.jobs("linux", every=60, lasts=90)
    site.wait(MINUTE)
    site.world.faults.start("label_added", cluster="north", scale_set="linux", label="shared")
    site.wait(3 * MINUTE)
    job = site.job("shared")
    site.wait(20 * MINUTE)

    place = await site.explain(job)
    assert (place.state, place.stuck, place.certain) == ("unroutable", True, False)
    assert "probably doesn't have the label shared" in site.text
    assert "gh run" not in site.text
    assert [problem.code for problem in await site.check()] == ["LabelNotRegistered"]
    assert "second scale set with another name" in site.text
    assert set(await site.daemon(2 * MINUTE)) == {("LabelNotRegistered", "linux@north")}

    site.world.faults.clear_all()
    await site.watch(2 * MINUTE)
    assert job.conclusion == "success"
    assert await site.watch(MINUTE) == {}


async def test_label_that_jobs_have_started_with_is_not_blamed_for_a_ghost(site):
    site.single(scale_set_labels=("shared",))
    site.jobs("shared")
    site.wait(2 * MINUTE)
    await site.daemon(2 * MINUTE)
    job = site.github.add_ghost(site.github.repository("web"), "shared")
    assert "LabelNotRegistered" not in {code for code, _ in await site.watch(10 * MINUTE)}
    await site.explain(job)
    assert "have the label" not in site.text


async def test_label_is_not_blamed_for_a_job_that_is_stuck_in_another_cluster(site):
    def install(name):
        site.group(name)
        site.install(site.world.add_cluster(name), f"linux-{name}", name, scale_set_labels=("linux",))
        site.wait(MINUTE)

    install("north")
    site.world.faults.start("runners_pending", cluster="north")
    site.job("linux")
    site.wait(MINUTE)
    install("south")
    site.jobs("linux-south", every=60, lasts=90)
    assert set(await site.daemon(8 * MINUTE)) == {("RunnersPending", "linux@north")}


@pytest.mark.parametrize("groups", [("north", "south"), ("ci", "ci")], ids=["a group each", "one group"])
async def test_scale_sets_with_a_common_label_are_one_pool(site, groups):
    for group in set(groups):
        site.group(group)
    for name, group in zip(("north", "south"), groups, strict=True):
        site.install(site.world.add_cluster(name), f"linux-{name}", group, max_runners=1, scale_set_labels=("linux",))
    site.wait(MINUTE)
    assert await site.check() == ()
    jobs = [site.job("linux", lasts=20 * MINUTE) for _ in range(6)]
    await site.daemon(6 * MINUTE)
    (pool,) = site.rig.settings.fleet.pools.values()
    assert (pool.name, [member.scale_set for member in pool.members]) == ("linux", ["linux-north", "linux-south"])
    assert len(site.rig.status.records.jobs["linux"].waiting) == 4
    await site.explain(jobs[-1])
    assert "linux-north" in site.text
    assert "linux-south" in site.text


@pytest.mark.full
async def test_recovered_member_is_reopened_for_jobs_that_name_only_its_group(site):
    site.group("north", "canary", "web", "api", "worker")
    site.group("south", "canary")
    for name in ("north", "south"):
        site.install(site.world.add_cluster(name), "linux", name)
    site.jobs("linux")
    site.world.faults.start("job_stream", group="north")
    site.wait(2 * MINUTE)
    await site.daemon(150, "defaults: {mode: auto}")
    site.world.faults.start("runners_pending", cluster="north")
    await site.watch(7 * MINUTE)
    assert site.rig.status.pools["linux"].fenced == {"north"}
    assert any(job.member == "linux@north" for job in site.rig.status.records.jobs["linux"].waiting)

    site.rig.crash()  # the new process has never seen such a job start
    site.world.faults.clear("runners_pending")
    await site.watch(5 * MINUTE)
    assert max(site.clock.now() - job.created_at for job in site.world.jobs.live()) < 2 * MINUTE
    switches = len(site.rig.switches())
    await site.watch(20 * MINUTE)
    assert len(site.rig.switches()) == switches, "it stays open while it runs such jobs"


@pytest.mark.full
async def test_reused_list_of_queued_jobs_does_not_make_them_look_pinned(tmp_path, monkeypatch):
    rig = Rig(tmp_path, interval=10.0, sentinels=("web", "api", "worker"), changes={"defaults": {"mode": "observe"}})
    await rig.run(SETTLED)
    await ask(rig, Verb.FAILOVER, "linux")
    await rig.run(120.0)
    rig.world.faults.start("runners_pending", cluster=AWAY)
    await rig.run(120.0)
    monkeypatch.setattr(ReadBudget, "requests", lambda _: 0)
    rig.world.faults.clear("runners_pending")
    codes = set()
    await rig.run(170.0, watch=lambda status: codes.update(finding.code for finding in status.assessment.findings))
    assert "JobsPinned" not in codes


@pytest.mark.full
async def test_idle_pool_is_not_blamed_for_the_backlog_of_a_full_pool_with_the_same_label(site):
    site.group("ci")
    site.group("gpu", "api")
    arc = site.world.add_cluster("north")
    site.install(arc, "small", "ci", max_runners=2, scale_set_labels=("linux",))
    site.install(arc, "gpu", "gpu", scale_set_labels=("linux",))
    site.jobs("linux", every=30, lasts=3 * MINUTE)
    site.wait(MINUTE)
    assert set(await site.daemon(15 * MINUTE)) == {("AllBusy", "small@north")}
    assert [incident.pools for incident in site.rig.status.records.incidents] == [("small",)]
