"""Follow the deployment guides with kubectl and Helm, against real API servers."""

import asyncio
import base64
import threading
from contextlib import ExitStack, contextmanager, suppress

import pytest
import yaml
from support.docs.pages import DOCS, ROOT, blocks
from support.e2e.rig import SETTLED, Rig
from support.helm.build import NEWEST, program
from support.helm.registry import registry
from support.kube.controlplane import ADMIN, MERGE, ControlPlane, Refused, find_assets

from monitor.store.sqlite import SqliteStore

pytestmark = [pytest.mark.real("kube-apiserver"), pytest.mark.real("helm"), pytest.mark.real("kubectl")]

NAMESPACE = "/api/v1/namespaces/arc-monitor"
DEPLOYMENT = "/apis/apps/v1/namespaces/arc-monitor/deployments/arc-monitor"


def reconcile(plane):
    """Do the work of kube-controller-manager: issue the reader's token, and finish deleting the namespace."""
    secret = f"{NAMESPACE}/secrets/arc-monitor-reader"
    with suppress(Refused):
        if "data" not in plane.request("GET", secret):
            request = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
            issued = plane.request("POST", f"{NAMESPACE}/serviceaccounts/arc-monitor-reader/token", request)
            token = base64.b64encode(issued["status"]["token"].encode()).decode()
            plane.request("PATCH", secret, {"data": {"token": token}}, media=MERGE)
    with suppress(Refused):
        namespace = plane.request("GET", NAMESPACE)
        if "deletionTimestamp" in namespace["metadata"]:
            plane.request("PUT", f"{NAMESPACE}/finalize", namespace | {"spec": {"finalizers": []}})


@contextmanager
def cluster(folder):
    stop = threading.Event()

    def control(plane):
        while not stop.wait(0.2):
            reconcile(plane)

    folder.mkdir()
    with ControlPlane(find_assets(), folder) as plane:
        controller = threading.Thread(target=control, args=(plane,))
        controller.start()
        try:
            yield plane
        finally:
            stop.set()
            controller.join()


@pytest.fixture
def clusters(guide):
    """The management cluster, which is the current context, and the monitored cluster eu-west."""
    with ExitStack() as stack:
        planes = {name: stack.enter_context(cluster(guide.home / name)) for name in ("management", "eu-west")}
        paths = []
        for name, plane in planes.items():
            path = plane.kubeconfig(guide.home / f"{name}.yaml", ADMIN, context=name)
            config = yaml.safe_load(path.read_text("utf-8"))
            config["users"][0]["name"] = config["contexts"][0]["context"]["user"] = name
            path.write_text(yaml.safe_dump(config), "utf-8")
            paths.append(str(path))
        guide.environ["KUBECONFIG"] = ":".join(paths)
        yield planes.values()


async def write_state(folder):
    """Leave the state of a daemon that has run for two minutes in ``state.db``."""

    class OnDisk(Rig):
        def make_store(self):
            return SqliteStore.open(folder / "state.db", self.clock)

    rig = OnDisk(folder)
    await rig.run(SETTLED)
    await rig.store.close()


def state(plane):
    found = plane.request("GET", f"{NAMESPACE}/configmaps?labelSelector=app.kubernetes.io/component=store")["items"]
    return {item["metadata"]["name"]: (item.get("data"), item.get("binaryData")) for item in found}


def test_deploy_back_up_and_uninstall(guide, clusters):
    management, monitored = clusters
    (guide.folder / "deploy").symlink_to(ROOT / "deploy")
    [values] = [block.text for block in blocks(DOCS / "deploy.md", "yaml") if block.text.startswith("image:")]
    (guide.folder / "values.yaml").write_text(values, "utf-8")
    for name in ("app.pem", "us-east.kubeconfig"):
        (guide.folder / name).write_text("not used without a pod", "utf-8")
    asyncio.run(write_state(guide.home))
    guide.program("helm", f'case "$*" in *oci://*) set -- "$@" --plain-http; esac; exec "{program(NEWEST)}" "$@"')
    # The plain manifests replace the Helm release, so they follow the first step of the uninstallation.
    last = ("helm uninstall", "sed ", "kubectl delete namespace", "kubectl --context eu-west delete")
    guide.left.sort(key=lambda step: next((rank for rank, text in enumerate(last) if step.text.startswith(text)), -1))

    with registry() as address:
        guide.names = {
            "YOUR_CONTEXT": "eu-west",
            "--context us-east": "--context eu-west",
            "YOUR_REGISTRY": "registry.test",
            "oci://registry.example": f"oci://{address}",
            "/var/lib/arc-monitor/state.db": str(guide.home / "state.db"),
        }
        guide.run(until="kubectl -n arc-monitor get configmap")
    assert guide.shell("kubectl --kubeconfig eu-west.kubeconfig auth can-i list pods -A") == "yes\n"
    copied = state(management)
    assert "arc-monitor-state-pool-linux" in copied

    guide.run(until="kubectl -n arc-monitor scale deployment,statefulset")
    assert state(management) == copied
    assert management.request("GET", DEPLOYMENT)["spec"]["replicas"] == 2
    guide.run(until="helm uninstall")
    assert management.request("GET", DEPLOYMENT)["spec"]["replicas"] == 0

    guide.run(until="kubectl delete namespace")
    assert state(management) == copied
    assert guide.shell("kubectl -n arc-monitor get statefulset -o jsonpath={..image}").startswith("registry.test/")
    guide.run()
    for plane in (management, monitored):
        with pytest.raises(Refused, match="not found"):
            plane.request("GET", NAMESPACE)
