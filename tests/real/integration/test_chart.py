"""Install the chart with Helm on a real API server, and run the daemon from the resulting objects."""

import base64
import http.client
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
import yaml
from support.helm.build import HELMS, helm
from support.helm.chart import CHART, NAMESPACE, RELEASE
from support.helm.cluster import Cluster, prepared
from support.helm.pod import ETC, Pod
from support.integration.daemon import patient, pool, write_configuration
from support.integration.region import Region
from support.integration.scene import Scene
from support.kube.arc import now
from support.kube.controlplane import ADMIN, MERGE, Refused, until
from support.kube.kubelet import NODE, Kubelet

from monitor.status.schema import StatusDocument

pytestmark = [pytest.mark.real("kube-apiserver"), pytest.mark.real("helm"), pytest.mark.slow]

HOME, AWAY = "eu-west", "us-east"
CONFIG_MAPS = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
DEPLOYMENT = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments/{RELEASE}"
CHECK = "arc-monitor-check"


@pytest.fixture(scope="module")
def management(regions: dict[str, Region]) -> Cluster:
    """Where arc-monitor is installed; here that is the standby's cluster."""
    return prepared(regions[AWAY].plane)


def values(folder: Path, made: Scene) -> tuple[Path, dict[str, dict[str, bytes]]]:
    """Values that point at a scene, and the secrets that they name, by name and key."""
    document: dict[str, Any] = yaml.safe_load(patient(write_configuration(folder, made)).read_text("utf-8"))
    [(name, connection)] = document["github"].items()
    connection["token_file"] = f"{ETC}/secrets/arc-monitor-github/{name}-token"
    secrets = {"arc-monitor-github": {f"{name}-token": (folder / "github-token").read_bytes()}}
    # As Cluster API keeps them: one Secret for each cluster, all with the same key.
    kubeconfigs = {cluster_name: f"{cluster_name}-kubeconfig" for cluster_name in document["clusters"]}
    for cluster_name, secret in kubeconfigs.items():
        entry = document["clusters"][cluster_name]
        secrets[secret] = {"value": (folder / entry["kubeconfig"]).read_bytes()}
        entry["kubeconfig"] = f"{ETC}/kubeconfigs/{secret}/value"
    port = document["web"]["listen"].rpartition(":")[2]
    document["web"] = {"listen": f"0.0.0.0:{port}"}
    del document["store"]
    written = {
        "image": {"repository": "registry.example/arc-monitor"},
        "replicas": 2,
        "existingSecrets": ["arc-monitor-github"],
        "kubeconfigSecrets": [*kubeconfigs.values()],
        "config": document,
    }
    path = folder / "values.yaml"
    path.write_text(yaml.safe_dump(written), "utf-8")
    return path, secrets


def give(management: Cluster, secrets: dict[str, dict[str, bytes]]) -> None:
    for name, files in secrets.items():
        data = {key: base64.b64encode(content).decode() for key, content in files.items()}
        management.apply(
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": data}, dry_run=False
        )


def reads_everything(regions: dict[str, Region]) -> Any:
    def look(status: StatusDocument) -> StatusDocument | None:
        seen = [one for region in status.regions for one in region.clusters if one.scale_sets]
        whole = len(seen) == len(regions) and not status.observer.gaps
        healthy = whole and status.headline.level == "ok"
        return status if healthy and status.leader and pool(status).open == [HOME] else None

    return look


@pytest.mark.parametrize("major", HELMS)
def test_a_release_is_installed_runs_and_is_tested_and_upgraded(
    stage: Scene, management: Cluster, tmp_path: Path, major: int
) -> None:
    path, secrets = values(tmp_path / "values", stage)
    give(management, secrets)
    kubeconfig = management.plane.kubeconfig(tmp_path / "admin", ADMIN)

    def release(*words: str) -> str:
        options = ("--namespace", NAMESPACE, "--kubeconfig", str(kubeconfig))
        done = helm(*words, *options, major=major)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    release("upgrade", "--install", RELEASE, str(CHART), "--values", str(path))
    deployed = management.plane.request("GET", DEPLOYMENT)["spec"]
    pod = Pod(tmp_path / "pod", management, deployed["template"]["spec"])
    daemon = pod.daemon()
    daemon.start()
    try:
        daemon.until(reads_everything(stage.regions), "both clusters and GitHub are read, all is well, and it leads")
        for probe in ("startup", "liveness", "readiness"):
            assert answer(daemon.address, pod.probe(probe)) == 200, probe
        with ThreadPoolExecutor() as pool:
            tested = pool.submit(release, "test", RELEASE, "--logs", "--timeout", "1m")
            run_check(management, stage.regions[AWAY].kubelet, tmp_path / "check", tested.done)
            assert ", 0 failed," in tested.result().partition(f"POD LOGS: {CHECK}")[2]
        assert daemon.stop() == 0
    finally:
        daemon.kill()

    release("upgrade", RELEASE, str(CHART), "--reuse-values", "--set", "replicas=3")
    assert management.plane.request("GET", DEPLOYMENT)["spec"]["replicas"] == 3
    release("uninstall", RELEASE)
    assert state(management), "it outlives the release"
    for kept in state(management):
        management.plane.request("DELETE", f"{CONFIG_MAPS}/{kept}")


def state(management: Cluster) -> list[str]:
    """The ConfigMaps of the pool's state."""
    names = [one["metadata"]["name"] for one in management.plane.request("GET", CONFIG_MAPS)["items"]]
    return [name for name in names if name.startswith("arc-monitor-state")]


def run_check(management: Cluster, kubelet: Kubelet, folder: Path, given_up: Callable[[], bool]) -> None:
    """Do with the pod of ``helm test`` what a scheduler and a kubelet do."""
    plane, path = management.plane, f"/api/v1/namespaces/{NAMESPACE}/pods/{CHECK}"

    def made() -> Any:
        assert not given_up()
        with suppress(Refused):
            pod = plane.request("GET", path)
            return pod if pod["status"]["phase"] == "Pending" else None
        return None

    pod = until(made, "the pod of the test is there")
    plane.request("POST", f"{path}/binding", {"metadata": {"name": CHECK}, "target": {"kind": "Node", "name": NODE}})
    done = Pod(folder, management, pod["spec"]).run()
    kubelet.logs[NAMESPACE, CHECK].text = "".join(f"{now()} {line}" for line in done.stdout.splitlines(keepends=True))
    status = {"phase": "Failed" if done.returncode else "Succeeded"}
    plane.request("PATCH", f"{path}/status", {"status": status}, media=MERGE)


def answer(address: str, path: str) -> int:
    """The status of one request."""
    connection = http.client.HTTPConnection(address, timeout=10)
    try:
        connection.request("GET", path)
        return connection.getresponse().status
    finally:
        connection.close()
