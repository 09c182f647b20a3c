"""Stories on a real node: what Kubernetes does, and what arc-monitor reports from its pod."""

import json
import shlex
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest
from support.cli.site import PLAIN
from support.cluster import standby
from support.cluster.images import PRODUCT, RUNNER
from support.cluster.installed import ARC, HOST, RUNNERS, STALE_SESSION, URL, Installed, cluster
from support.cluster.planned import reinstall_as_planned
from support.guides.steps import IN_THE_CLUSTER, select
from support.guides.terminal import Guide
from support.helm.build import NEWEST, program
from support.helm.chart import NAMESPACE, RELEASE
from support.integration.daemon import findings, summary
from support.kube.controlplane import until
from support.paths import ROOT

from monitor.sim.servers.server import held_port
from monitor.status.schema import MemberDoc, decode

pytestmark = [pytest.mark.real(each) for each in ("node", "scaleset", "helm", "kubectl")]

BROKEN = ("image", "quota", "memory")
"""Scale sets whose runners can't start."""

WAITS = 240.0
"""Timeout of a story in seconds; a busy machine needs a quarter of it."""


@pytest.fixture(scope="module")
def here() -> Iterator[Installed]:
    # pytest would keep the folders of three runs.
    with tempfile.TemporaryDirectory(prefix="arc-monitor-") as folder, cluster(Path(folder)) as made:
        made.install("image", image="127.0.0.1:5000/absent:1")  # nothing listens there
        made.install("memory", command=["tail", "/dev/zero"], resources={"limits": {"memory": "32Mi"}})
        plane, quotas = made.node.plane, "/api/v1/namespaces/small/resourcequotas"
        plane.ensure("/api/v1/namespaces", {"metadata": {"name": "small"}})
        plane.ensure(quotas, {"metadata": {"name": "no-pods"}, "spec": {"hard": {"pods": "0"}}})
        until(lambda: plane.request("GET", f"{quotas}/no-pods")["status"].get("hard"), "the quota is in force")
        made.install("quota", "small")
        made.install_product(["linux", *BROKEN])
        yield made


@pytest.fixture(scope="module")
def with_jobs(here: Installed) -> Installed:
    """Queue a job for each broken scale set; all of them fail at the same time."""
    for pool in BROKEN:
        here.github("POST", "/jobs", {"repository": "acme/web", "runs_on": pool})
    return here


def wait_for(here: Installed, code: str, subject: str, words: str = "") -> None:
    """Wait for a finding that has these words in its sentence or evidence."""

    def reported() -> bool:
        return any(
            (one.code, one.subject) == (code, subject)
            and any(words in text for text in (one.sentence, *(item.text for item in one.evidence)))
            for one in findings(here.status())
        )

    try:
        until(reported, f"{code} of {subject}: {words}", WAITS)
    except TimeoutError as late:
        raise AssertionError("\n".join([str(late), *summary(here.status())])) from None


def wait_for_job(here: Installed, after: float, name: str = "linux") -> None:
    """Wait until a job of a pool has started after a time."""

    def started() -> bool:
        [member] = next(pool for pool in here.status().pools if pool.name == name).members
        return (member.last_job_at or 0) > after

    until(started, "a job has started", WAITS)


def test_chart_pod_runs_and_responds_to_exec(here: Installed) -> None:
    [pod] = here.pods(NAMESPACE, "app.kubernetes.io/name=arc-monitor")
    [container] = pod["status"]["containerStatuses"]
    assert (container["ready"], container["restartCount"]) == (True, 0)
    assert "linux" in here.arc_monitor("status").stdout
    checked = here.arc_monitor("check")
    assert ", 0 failed," in checked.stdout, checked.stdout + checked.stderr
    paused = here.arc_monitor("pause", "linux", "--reason", "a story", "--yes")
    assert paused.returncode == 0, paused.stderr
    assert "Automation paused for linux. Reason: a story" in paused.stdout


@pytest.mark.slow
def test_image_pull_failure_is_reported_and_jobs_start_after_the_fix(with_jobs: Installed) -> None:
    wait_for(with_jobs, "RunnersPending", "image@here", "ImagePullBackOff")
    corrected = time.time()
    with_jobs.change("image", image=RUNNER)
    wait_for_job(with_jobs, corrected, "image")


@pytest.mark.slow
def test_exhausted_quota_is_reported_and_jobs_start_after_the_fix(with_jobs: Installed) -> None:
    wait_for(with_jobs, "RunnersPending", "quota@here", "exceeded quota: no-pods")
    corrected = time.time()
    with_jobs.node.plane.request("DELETE", "/api/v1/namespaces/small/resourcequotas/no-pods")
    wait_for_job(with_jobs, corrected, "quota")


@pytest.mark.slow
def test_runners_over_their_memory_limit_are_reported_and_jobs_start_after_the_fix(with_jobs: Installed) -> None:
    wait_for(with_jobs, "RunnersPending", "memory@here", "exited with code")
    corrected = time.time()
    with_jobs.change("memory", command=["/home/runner/run.sh"], resources={})
    wait_for_job(with_jobs, corrected, "memory")


def explain(here: Installed, queued: dict[str, Any]) -> dict[str, Any]:
    done = here.arc_monitor(
        "explain", f"{URL}/web/actions/runs/{queued['runs'][0]}/job/{queued['jobs'][0]}", "-o", "json"
    )
    assert done.stdout, done.stderr
    return {**json.loads(done.stdout), "exit": done.returncode}


@pytest.fixture(scope="module")
def long_job(here: Installed) -> dict[str, Any]:
    queued = here.github("POST", "/jobs", {"repository": "acme/web", "runs_on": "linux", "seconds": 1800})
    until(lambda: explain(here, queued)["state"] == "running", "the job runs", WAITS)
    return queued


@pytest.mark.slow
def test_job_whose_own_pod_is_unschedulable_is_waiting(here: Installed, long_job: dict[str, Any]) -> None:
    pod = ARC.job_pod({"metadata": {"name": explain(here, long_job)["runner"], "namespace": RUNNERS}})
    pod["spec"]["containers"][0]["resources"] = {"requests": {"memory": "1Ti"}}
    pods = f"/api/v1/namespaces/{RUNNERS}/pods"
    here.node.plane.request("POST", pods, pod)
    until(lambda: explain(here, long_job)["exit"] == 6, "the job is stuck", WAITS)
    assert "Insufficient memory" in explain(here, long_job)["sentence"]

    def waits() -> bool:
        [member] = next(pool for pool in here.status().pools if pool.name == "linux").members
        return bool(member.flow.waiting) and (member.flow.oldest or 0) >= 30

    until(waits, "the daemon counts the job as waiting", WAITS)
    here.node.plane.request("DELETE", f"{pods}/{pod['metadata']['name']}")


def evict(here: Installed, pod: str) -> None:
    """Send what kubectl drain sends for each pod. The node can't be drained, as it also runs the daemon."""
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod, "namespace": RUNNERS}}
    here.node.plane.request("POST", f"/api/v1/namespaces/{RUNNERS}/pods/{pod}/eviction", eviction)
    until(lambda: pod not in {one["metadata"]["name"] for one in here.pods(RUNNERS)}, "its pod is gone", WAITS)


@pytest.mark.slow
def test_job_whose_pod_was_drained_is_reported_as_lost(here: Installed, long_job: dict[str, Any]) -> None:
    pod = explain(here, long_job)["runner"]
    evict(here, pod)
    answer = explain(here, long_job)
    assert (answer["state"], answer["cluster"], answer["exit"]) == ("lost", "here", 6), answer
    assert answer["step"][-1].startswith(f"gh run rerun --job {long_job['jobs'][0]} ")
    counted = b'arc_monitor_lost_jobs_total{cause="drained",pool="linux"} 1'
    until(lambda: counted in here.get("/metrics"), "the loss is counted", WAITS)


@pytest.mark.slow
def test_job_log_has_a_finished_an_evicted_and_a_very_short_job(here: Installed) -> None:
    finished, evicted, short = (
        here.github("POST", "/jobs", {"repository": "acme/web", "runs_on": "linux", "seconds": seconds})
        for seconds in (20, 1800, 1)
    )
    until(lambda: explain(here, evicted)["state"] == "running", "the job runs", WAITS)
    pod = explain(here, evicted)["runner"]
    evict(here, pod)

    def logged() -> list[dict[str, Any]] | None:
        rows = {row["job"]: row for row in json.loads(here.get("/api/v1/jobs?pool=linux"))["jobs"]}
        found = [rows.get(queued["jobs"][0]) for queued in (finished, evicted, short)]
        return found if all(found) else None

    rows = until(logged, "GitHub has completed the three rows", WAITS)
    assert [(row["outcome"], row["cause"]) for row in rows] == [
        ("success", None),
        ("lost", "drained"),
        ("success", None),
    ]
    assert [rows[0]["runner_seconds"], rows[2]["runner_seconds"]] == pytest.approx([20, 1], abs=2)
    for row in rows:
        assert (row["repository"], row["cluster"], row["node"]) == ("acme/web", "here", "node-1")
        assert row["runner_at"] <= row["node_at"] <= row["container_at"]
        # The start is by GitHub's clock, and clocks can be compared only to the second.
        assert row["container_at"] - 1 <= row["started_at"] <= row["ended_at"]
    assert rows[1]["runner"] == pod
    assert pod in here.arc_monitor("history", "--jobs", "--outcome", "lost", "-o", "json").stdout


@pytest.mark.slow
def test_job_that_is_evicted_while_the_daemon_is_down_is_logged_as_lost(here: Installed) -> None:
    def scale_daemon(replicas: int) -> None:
        path = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments/{RELEASE}/scale"
        here.node.plane.request("PUT", path, here.node.plane.request("GET", path) | {"spec": {"replicas": replicas}})

    job = here.github("POST", "/jobs", {"repository": "acme/web", "runs_on": "linux", "seconds": 1800})
    until(lambda: explain(here, job)["state"] == "running", "the job runs", WAITS)
    pod = explain(here, job)["runner"]
    scale_daemon(0)
    until(lambda: not here.pods(NAMESPACE), "the daemon has stopped", WAITS)
    evict(here, pod)
    scale_daemon(1)

    def causes() -> list[str]:
        listed = here.arc_monitor("history", "--jobs", "--outcome", "lost", "-o", "json").stdout
        return [row["cause"] for row in json.loads(listed)["jobs"] if row["runner"] == pod] if pod in listed else []

    assert until(causes, "the next process has logged the job", WAITS) == ["drained"]


@pytest.mark.slow
def test_killed_listener_is_reported_as_stale_session_and_recovers(here: Installed) -> None:
    killed = here.listener("linux")
    assert killed is not None
    since = time.time()
    here.node.kill(killed["status"]["containerStatuses"][0]["containerID"])
    wait_for(here, "StaleSession", "linux@here", "409 Conflict")
    # GitHub refuses the next listener until the killed one's session has expired.
    wait_for_job(here, since + STALE_SESSION)


@pytest.mark.slow
def test_lost_node_is_reported_and_jobs_start_after_it_returns(here: Installed) -> None:
    here.node.freeze_kubelet()
    try:
        wait_for(here, "ControllerDown", "here", "node-1 is unreachable")
        wait_for(here, "ListenerPodMissing", "linux@here", "on unreachable node node-1")
    finally:
        here.node.thaw_kubelet()
    wait_for_job(here, time.time())


def wait_until(
    here: Installed, what: str, holds: Callable[[dict[str, MemberDoc]], object], *, traffic: bool = False
) -> None:
    """Wait until something holds for the first pool's members, by cluster.

    With ``traffic``, a short job is queued every ten seconds, because GitHub may give any one to either member.
    """
    due = time.monotonic()

    def check() -> object:
        nonlocal due
        if traffic and time.monotonic() >= due:
            here.github("POST", "/jobs", {"repository": "acme/web", "runs_on": standby.POOL, "seconds": 5})
            due += 10.0
        return holds({one.cluster: one for one in here.status().pools[0].members})

    try:
        until(check, what, WAITS)
    except TimeoutError as late:
        raise AssertionError("\n".join([str(late), *summary(here.status())])) from None


def exiting_runners_page(here: Installed, page: Callable[[str], str]) -> None:
    """Runners that exit with 0 before they take a job page a daemon without a token, and are not logged as jobs."""
    here.install("exiting", command=["sh", "-c", "sleep 8"])
    until(lambda: "exiting@this-cluster" in page("/api/v1/status"), "the broken pool is monitored", WAITS)
    here.github("POST", "/jobs", {"repository": "acme/web", "runs_on": "exiting", "seconds": 10})

    def pages() -> bool:
        incidents = json.loads(page("/api/v1/incidents"))
        return any(one["severity"] == "page" and "without a job" in json.dumps(one) for one in incidents)

    until(pages, "runners that exit without a job page", 2 * WAITS)
    assert '"pool":"exiting"' not in page("/api/v1/jobs")
    here.change("exiting", command=["/home/runner/run.sh"])
    until(lambda: '"pool":"exiting"' in page("/api/v1/jobs"), "its job has run", WAITS)


@pytest.mark.slow
def test_helm_command_of_the_guide_monitors_a_scale_set_that_is_installed_later(
    here: Installed, tmp_path: Path
) -> None:
    guide, port = Guide(tmp_path, IN_THE_CLUSTER), held_port()
    # The node has the image already. The test of deploy.md runs the same two commands.
    assert {guide.take("docker ").text for _ in range(2)} <= {step.text for step in select("docs/deploy.md")}
    (tmp_path / "deploy").symlink_to(ROOT / "deploy")
    repository, tag = PRODUCT.split(":")
    on_this_node = {"image": {"tag": tag}, "hostAliases": [{"ip": here.node.address, "hostnames": [HOST]}]}
    files = {"node.yaml": json.dumps(on_this_node), "github-token": here.token, "slack-url": "http://127.0.0.1:9630/T0"}
    for name, text in files.items():
        (tmp_path / name).write_text(text, "utf-8")
    guide.program("helm", f'exec "{program(NEWEST)}" "$@"')
    guide.environ["KUBECONFIG"] = str(here.kubeconfig)
    guide.names = {
        "--namespace arc-monitor": "--namespace one-cluster",
        "registry.example/arc-monitor": f"{repository} --values node.yaml",
        "https://github.com/acme": URL,
        "9630": f"{port}:9630",
    }

    def in_pod(command: str) -> str:
        return guide.shell(f"kubectl --namespace one-cluster exec deploy/arc-monitor -- arc-monitor {command}", (0, 8))

    def page(path: str) -> str:
        return httpx.get(f"http://127.0.0.1:{port}{path}", timeout=WAITS, verify=PLAIN, trust_env=False).text

    [notes] = guide.run(until="kubectl").values()
    assert "http://127.0.0.1:9630/" in notes
    forward = shlex.split(guide.filled(guide.take("kubectl").text))
    with subprocess.Popen(forward, env=guide.environ, stdout=subprocess.PIPE) as forwarding:
        try:
            assert b"Forwarding" in forwarding.stdout.readline()
            # It prints a line for each connection, and stops forwarding once that pipe is full.
            threading.Thread(target=forwarding.stdout.read, daemon=True).start()
            until(lambda: "linux@this-cluster" in page("/api/v1/status"), "the first pool is monitored", WAITS)
            here.install("later")
            until(lambda: "later@this-cluster" in page("/api/v1/status"), "the new pool is monitored", WAITS)
            here.github("POST", "/jobs", {"repository": "acme/web", "runs_on": "later", "seconds": 10})
            until(lambda: '"pool":"later"' in page("/api/v1/jobs"), "its job is in the job log", WAITS)
            exiting_runners_page(here, page)
        finally:
            forwarding.terminate()
    guide.run()
    assert "acme/web" in in_pod("history --jobs later")
    until(lambda: decode(in_pod("status -o json").encode()).github, "the token is used", WAITS)
    guide.shell("helm uninstall arc-monitor --namespace one-cluster")


def test_standby_opens_while_the_active_member_is_stalled_and_closes_afterwards(here: Installed) -> None:
    """It changes the daemon's configuration, so it follows the stories that need the first one."""
    standby.install_with_broken_active_member(here)

    wait_until(here, "the standby is ready", lambda members: members.get("standby") and members["standby"].ready)
    wait_until(here, "the standby starts a job", lambda members: members["standby"].last_job_at, traffic=True)
    here.change(standby.POOL, "active", image=RUNNER)
    wait_until(here, "the first member works", lambda members: members["active"].last_job_at, traffic=True)
    wait_until(here, "the standby is closed", lambda members: members["standby"].actual == "shut", traffic=True)
    ended = [(switch.kind, switch.outcome) for switch in reversed(here.status().switches)]
    assert (ended[0], ended[-1]) == (("overflow", "done"), ("overflow-end", "done"))
    assert "failover" not in dict(ended)


@pytest.mark.slow
def test_fenced_member_reopens_when_the_other_one_fails(here: Installed) -> None:
    """It continues with the scale sets of the story before it."""
    here.change(standby.POOL, "active", image=standby.ABSENT)
    here.configure_product(standby.configuration(confirm_after="20s"), "standby")
    wait_until(here, "the first member is fenced", lambda members: members["active"].fence, traffic=True)
    wait_until(here, "the failover has ended", lambda _: not here.status().running, traffic=True)

    here.change(standby.POOL, "active", image=RUNNER)
    wait_until(here, "its stranded jobs have run", lambda members: members["active"].state in {"idle", "serving"})
    here.change(standby.POOL, "standby", image=standby.ABSENT)
    wait_until(here, "the fenced member is open", lambda members: members["active"].actual == "open", traffic=True)
    reopened_at = here.status().at
    wait_until(
        here, "it starts a job", lambda members: (members["active"].last_job_at or 0) > reopened_at, traffic=True
    )
    switches = [(one.kind, one.target) for one in reversed(here.status().switches) if one.target]
    assert ("overflow", ["active"]) in switches[switches.index(("failover", ["standby"])) :]


@pytest.mark.slow
def test_chart_values_of_the_plan_run(here: Installed) -> None:
    """It replaces the release that the other stories use, so it comes last."""
    reinstall_as_planned(here)
    kubectl = ["kubectl", "--kubeconfig", str(here.kubeconfig), "--namespace", NAMESPACE]
    status = [*kubectl, "exec", f"statefulset/{RELEASE}", "--", "arc-monitor", "status", "--output", "json"]

    def job_seen() -> bool:
        printed = subprocess.run(status, capture_output=True, check=False).stdout
        return bool(printed) and any(member.last_job_at for pool in decode(printed).pools for member in pool.members)

    until(job_seen, "the planned daemon has seen a job start", WAITS)
    assert (here.node.folder / "disk" / "recording.db").is_file()
