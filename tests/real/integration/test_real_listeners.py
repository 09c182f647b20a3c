"""Real listener processes of two clusters, real kube-apiservers, and the daemon that reads what they really print."""

from contextlib import AbstractContextManager
from pathlib import Path

import pytest
from support.integration.daemon import CONFIRM_READINGS, Daemon, found, polls, pool, write_configuration
from support.integration.processes import ListenerPod, configuration, environment, listener_pod
from support.integration.region import SCALE_SET, Region
from support.integration.scene import Scene
from support.kube.controlplane import GROUP, until

from monitor.status.schema import FindingDoc, StatusDocument

HOME, AWAY = "eu-west", "us-east"

pytestmark = [pytest.mark.real("kube-apiserver"), pytest.mark.real("scaleset")]


@pytest.fixture
def stage(stage: Scene) -> Scene:
    """Prepare a scene in which the process in the real cluster will hold the session."""
    stage.github(lambda world: world.workloads[SCALE_SET].stop())
    until(lambda: stage.github(lambda world: not world.jobs.live()), "the jobs of before have ended")
    stage.start("listener_evicted", cluster=HOME, scale_set=SCALE_SET)
    return stage


def run_listener(
    stage: Scene, region: Region, listener: str, folder: Path, *, second: bool = False
) -> AbstractContextManager[ListenerPod]:
    arc = region.second if second else region.arc
    config = configuration(
        arc,
        stage.url,
        stage.github(lambda world: world.github.token),
        stage.scale_set_id(HOME),
        runner_set(region, arc.runners)["metadata"]["name"],
    )
    region.hand_over(listener)
    return listener_pod(arc, listener, environment(region, folder, config))


def runner_set(region: Region, namespace: str) -> dict[str, dict[str, str]]:
    [one] = region.plane.request("GET", f"/apis/{GROUP}/v1alpha1/namespaces/{namespace}/ephemeralrunnersets")["items"]
    found_one: dict[str, dict[str, str]] = one
    return found_one


def explained(status: StatusDocument) -> FindingDoc | None:
    """Return the conflict's finding, if its evidence has the process's log line."""
    finding = found(status, "DuplicateScaleSet")
    texts = [item.text for item in finding.evidence] if finding else []
    return finding if any("already has an active session" in text for text in texts) else None


def test_the_daemon_names_a_conflict_from_what_the_processes_print(stage: Scene, tmp_path: Path) -> None:
    home, away = stage.regions[HOME], stage.regions[AWAY]
    daemon = Daemon(write_configuration(tmp_path / "daemon", stage))
    with run_listener(stage, home, stage.listeners[HOME], tmp_path / "home") as first:
        first.says("Getting next message")
        daemon.start()
        try:
            daemon.until(lambda doc: doc if pool(doc).open == [HOME] else None, "the pool is adopted")
            second = away.install_second(stage.scale_set_id(HOME), stage.url, home.group)
            with run_listener(stage, away, second, tmp_path / "away", second=True) as pod:
                pod.dies(2)
                before = polls(daemon.now(), f"cluster/{AWAY}")
                status = daemon.until(
                    lambda doc: doc if explained(doc) else None, "the conflict is named with the listener's own words"
                )
                finding = explained(status)
                enough = polls(status, f"cluster/{AWAY}") + CONFIRM_READINGS + 2
                daemon.until(lambda doc: polls(doc, f"cluster/{AWAY}") >= enough, "time enough for a wrong switch")
                status = daemon.now()
                assert "RunnerScaleSetSessionConflictException" in pod.exits[-1]
            assert finding is not None
            assert (finding.reaction, finding.kind) == ("alert", "member")
            assert HOME in finding.sentence
            assert AWAY in finding.sentence
            assert polls(status, f"cluster/{AWAY}") > before
            assert first.exits == []
            assert [one for one in stage.landed if one.method == "PUT"] == []
            assert status.switches == []
        finally:
            daemon.kill()
            away.uninstall_second(second)


def test_a_job_reaches_the_runner_set_of_the_cluster_that_holds_the_session(stage: Scene, tmp_path: Path) -> None:
    home = stage.regions[HOME]
    with run_listener(stage, home, stage.listeners[HOME], tmp_path / "home") as pod:
        pod.says("Getting next message")

        def wanted() -> object:
            return runner_set(home, home.arc.runners)["spec"].get("replicas")

        until(lambda: wanted() in {None, 0}, "no runner is wanted")
        job = stage.github(
            lambda world: world.github.queue_job(world.github.repositories_of(world.github.home)[0], SCALE_SET, 60.0)
        )
        until(lambda: wanted() == 1, "one runner is wanted")
        assert job.scale_set_id == stage.scale_set_id(HOME)
    until(lambda: stage.github(lambda world: world.scale_set(HOME, SCALE_SET).session is None), "its session is closed")
