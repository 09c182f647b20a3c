"""Public reports of ARC's users, rebuilt: the daemon, ``explain`` and ``check`` each show the cause or its step."""

import json
import re
from dataclasses import replace

import pytest
from support.e2e.installation import MINUTE, Installation, address_of
from support.web import tls_cert

from monitor.model.urls import JobAddress
from monitor.sim import kube_objects
from monitor.sim.cluster import Certificate
from monitor.sim.listener import Listener
from monitor.sim.runner import FAILS_AT_ONCE, EphemeralRunner
from monitor.sim.server import Port, github_app
from monitor.sim.timeline import rfc3339
from monitor.status.build import document
from monitor.system.http import HttpClient
from monitor.system.terminal import page
from monitor.terminal.explain.text import answer, text

pytestmark = [pytest.mark.anyio, pytest.mark.full]


@pytest.fixture
def site(tmp_path, monkeypatch):
    return Installation(tmp_path, monkeypatch)


def all_say(answers, pattern):
    for said in (answers.daemon, answers.explain, answers.check):
        assert re.search(pattern, said), said
    assert "No problems found" not in answers.check
    assert answers.headline != "All healthy"


async def test_scale_set_that_github_has_forgotten_is_named(site):  # ARC#4370
    site.single("0.13.1")
    await site.healthy_start()
    site.world.faults.start("scale_set_deleted", cluster="north", scale_set="linux")
    all_say(await site.answers(8), "no longer exists on GitHub")


async def test_three_runners_that_never_connect_are_quoted(site, monkeypatch):  # ARC#4396
    arc, connect, stuck = site.single(), EphemeralRunner.connect, set()
    await site.healthy_start()

    def connect_some(runner):
        if runner.name not in stuck and len(stuck) == 3:
            connect(runner)
        else:
            stuck.add(runner.name)
            line = "[RUNNER 2027-01-15 08:00:00Z ERR  BrokerServer] Registration 0 was not found."
            arc.cluster.log(runner._pod()["metadata"]["uid"]).write(arc.timeline.now, line)

    monkeypatch.setattr(EphemeralRunner, "connect", connect_some)
    answers = await site.answers(16)
    all_say(answers, "offline")
    all_say(answers, "Registration 0 was not found")
    all_say(answers, r"\d runners requested, \d created, \d scheduled, \d running, \d online, \d busy")
    assert " ok linux" not in answers.explain
    # Anyone may ask the daemon, so its answer quotes no log.
    public = await site.rig.daemon.jobs.answer(JobAddress.parse(address_of(site.github, site.queued()[0])))
    assert "offline" in public.sentence
    assert "Registration" not in public.sentence


async def test_listener_that_counts_no_job_is_the_step(site, monkeypatch):  # ARC#3953
    site.single("0.11.0")
    await site.healthy_start()

    def count_none(listener):
        listener.session.inbox.clear()
        listener._info("Calculated target runner count", **{"assigned job": 0, "decision": 0})
        listener.scale_set.scale(0)

    monkeypatch.setattr(Listener, "_read", count_none)
    answers = await site.answers(12)
    all_say(answers, r"logs \S+-listener")
    all_say(answers, "0 runners requested")
    assert not re.search("stale registration|starting slowly", answers.daemon + answers.check)


async def test_job_that_github_holds_back_is_not_given_up(site):  # ARC#4230
    arc = site.single("0.12.0", max_runners=4)
    await site.healthy_start(every=0)
    arc.listeners()[0].session.capacity = 1
    for _ in range(2):
        site.job("linux", lasts=18 * MINUTE)
    answers = await site.answers(16)
    all_say(answers, "requests fewer runners|has requested a runner")
    assert not re.search("will stay queued|24h|raise maxRunners", answers.explain)
    site.wait(4 * MINUTE)
    assert not site.queued()


async def test_session_conflict_in_the_only_cluster_is_named(site):  # ARC#3922
    arc = site.single("0.9.3")
    await site.healthy_start()
    listener = arc.listeners()[0]
    session = listener.session
    listener._leave_session()
    session.held = True
    listener.fail(arc.texts.poll_unanswered(answered=True))
    all_say(await site.answers(10), "409")
    for _ in range(4):  # at other moments of the crash loop
        site.clock.advance(1.3)
        await site.explain(site.queued()[0])
        assert "409" in site.text


async def test_scale_set_that_the_controller_deleted_is_named(site):  # ARC#4227
    arc = site.single("0.10.1")
    site.install(arc, "large", "ci")
    await site.healthy_start()
    deleted = arc.scale_sets.pop(("arc-runners", "linux"))
    fields = json.dumps(
        {"autoscalingrunnerset": {"name": "linux", "namespace": "arc-runners"}, "actualVersion": "0.12.1"}
    )
    arc.controller.log(f"{rfc3339(arc.timeline.now)}\tINFO\tAutoscalingRunnerSet\tVersion doesn't match.\t{fields}")
    deleted.uninstall()
    answers = await site.answers(10)
    all_say(answers, r"different (minor|ARC) version")
    assert answers.check_fails


async def test_job_for_unknown_runners_is_named_without_failing_the_check(site):
    site.single()
    site.job("lniux")
    site.wait(6 * MINUTE)
    assert [(problem.title, problem.minor) for problem in await site.check()] == [
        ("No scale set for runs-on: lniux", True)
    ]


async def test_max_runners_of_zero_fails_the_check_once_a_job_waits(site):
    site.single(max_runners=0)
    site.wait(MINUTE)
    assert [problem.minor for problem in await site.check()] == [True]
    assert "maxRunners is 0" in site.text
    job = site.job("linux")
    site.wait(6 * MINUTE)
    assert ("MaxRunnersZero", False) in [(problem.code, problem.minor) for problem in await site.check()]
    assert (await site.explain(job)).finding == "MaxRunnersZero"


async def test_late_job_below_every_threshold_is_no_good_result(site):
    site.single(max_runners=1)
    site.wait(MINUTE)
    for _ in range(2):
        site.job("linux", lasts=20 * MINUTE)
    site.wait(3 * MINUTE)
    assert [(problem.title, problem.minor) for problem in await site.check()] == [("linux jobs are late", True)]


async def test_runner_on_a_node_that_is_not_ready_is_no_good_result(site):
    arc = site.single()
    site.job("linux", lasts=20 * MINUTE)
    site.wait(2 * MINUTE)
    arc.runners()[0].lose_node()
    site.wait(MINUTE)
    assert [problem.minor for problem in await site.check()] == [True]
    assert "on a node that is not ready" in site.text


async def test_killed_dind_container_is_named(site):
    arc = site.single()
    await site.healthy_start(every=0)
    job = site.job("linux", lasts=10 * MINUTE)
    await site.watch(MINUTE)
    (runner,), now = arc.runners(), site.clock.now()
    dind = kube_objects.container_status(
        "dind", "dind", {"terminated": kube_objects.terminated(137, "OOMKilled", now - 30, now)}
    )
    runner._pod_status(initContainerStatuses=[dind])
    assert "container dind" in (await site.explain(job)).sentence
    site.github.end_job(job, "failure")
    assert "out of memory" in (await site.watch(3 * MINUTE))["RunnersLost", "linux@north"].sentence
    assert (
        "out of memory" in (await site.rig.daemon.jobs.answer(JobAddress.parse(address_of(site.github, job)))).sentence
    )


@pytest.mark.parametrize(
    ("condition", "event", "message", "advice"),
    [
        ("PreemptionByScheduler", "Preempted", "Preempted by pod 0 on node-1", "priority"),
        ("TerminationByKubelet", "Evicted", "The node was low on resource: ephemeral-storage", "disk"),
    ],
)
async def test_runner_that_a_crowded_node_removes_is_named(site, condition, event, message, advice):
    arc = site.single("0.13.1")
    await site.healthy_start(every=0)
    job = site.job("linux", lasts=10 * MINUTE)
    await site.watch(MINUTE)
    (runner,) = arc.runners()
    runner.event(event, message, kind="Warning")
    runner._disrupt(condition)
    runner._kill(FAILS_AT_ONCE, status={"reason": event, "message": message})
    assert advice in " ".join((await site.watch(3 * MINUTE))["RunnersLost", "linux@north"].hints)
    await site.explain(job)
    assert message in site.text


async def test_rejected_certificate_fails_the_check_until_its_ca_is_trusted(site, tmp_path, monkeypatch):
    site.single()
    site.wait(MINUTE)
    certificate, key = tls_cert.write(tmp_path)
    port = Port(
        github_app(site.world), lambda: False, certificate=Certificate(certificate.read_bytes(), key.read_bytes())
    )
    await port.follow()
    seams = replace(site.rig.seams(), http=lambda *_: HttpClient(f"{port.url}/api/v3", timeout=30.0))
    monkeypatch.setattr(site.rig, "seams", lambda: seams)
    try:
        assert [problem.minor for problem in await site.check()] == [False]
        assert re.search("TLS error .* SSL_CERT_FILE", site.text)
        monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
        assert await site.check() == ()
    finally:
        await port.shut()


async def test_scale_set_that_is_being_deleted_is_not_blamed_on_a_version(site):  # ARC#3497
    site.single("0.9.1")
    site.wait(MINUTE)
    site.world.faults.start("deletion_wedged", cluster="north", scale_set="linux")
    job = site.job("linux")
    site.wait(4 * MINUTE)
    assert "is being deleted" in (await site.explain(job)).sentence


@pytest.mark.parametrize(
    ("is_last", "queued", "fails"), [(True, False, True), (False, True, True), (False, False, False)]
)
async def test_deletion_fails_check_if_jobs_have_nowhere_to_run(site, is_last, queued, fails):  # ARC#3497
    arc = site.single("0.9.1")
    if not is_last:
        site.install(arc, "gpu", "ci")
    site.job("linux")
    site.wait(3 * MINUTE)
    site.world.faults.start("deletion_wedged", cluster="north", scale_set="linux")
    if queued:
        site.jobs("linux", every=2 * MINUTE)
    site.wait(10 * MINUTE)
    assert any(not problem.minor for problem in await site.check()) == fails, site.text


async def test_scale_set_that_skips_one_job_is_not_called_ok(site):  # ARC#4423
    site.single("0.10.1")
    site.jobs("linux", every=2 * MINUTE)
    site.wait(MINUTE)
    site.world.faults.start("ghost_jobs", label="linux")
    site.wait(10 * MINUTE)
    place = await site.explain(site.queued()[0])
    assert place.options[0].trouble
    assert "-listener" in place.step[-1]


async def test_runners_that_exit_at_once_are_not_called_stuck(site):  # ARC#3649
    site.single("0.9.3")
    site.world.faults.start("runners_exit", cluster="north", after=5.0)
    site.jobs("linux", every=2 * MINUTE)
    site.wait(10 * MINUTE)
    for _ in range(3):
        site.clock.advance(3.0)
        await site.explain(site.queued()[0])
        assert "stuck in" not in site.text
        assert await site.check()
        assert "stuck in" not in site.text


async def test_explain_of_a_pool_shows_a_gap_before_it_is_a_finding(site, monkeypatch):
    site.single(min_runners=2)
    await site.healthy_start(every=0)
    monkeypatch.setattr(EphemeralRunner, "connect", lambda _: None)
    site.job("linux", lasts=20 * MINUTE)
    assert not await site.watch(3 * MINUTE)
    shown = page(text(answer(document(site.rig.status), "linux")), 80).plain
    assert "3 runners requested, 3 created, 3 scheduled, 3 running, 2 online, 1 busy\n" in shown
    assert "offline on GitHub" in " ".join(shown.split())
