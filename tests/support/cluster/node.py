"""A node in its own namespaces: kubelet, containerd and containers, which all end with the process that started them.

Processes, mounts and the network are separate from the machine's, and the kernel removes what is in them: also when
this program is killed.
"""

import json
import os
import shutil
import signal
import subprocess
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Final, Self

import yaml
from support.kube.build import NODE_BINARIES, absent, folder
from support.kube.controlplane import ADMIN, ControlPlane, Place, StartFailed, find_assets, tails, until
from support.kube.controlplane import missing as missing_plane
from support.kube.kubelet import write_certificate

NAME: Final = "node-1"
BUSYBOX: Final = "local/busybox:1"
"""Image of the container that holds a pod's namespaces, among others."""

CNI: Final = Path("/usr/lib/cni")
PACKAGES: Final = {
    "containerd": "containerd",
    "runc": "runc",
    "busybox": "busybox-static",
    "ip": "iproute2",
    "unshare": "util-linux",
}
"""Programs with the Debian packages that bring them."""

DIE_WITH_PARENT: Final = ("setpriv", "--pdeathsig", "KILL")
"""A command prefix that makes the kernel kill the command when this program exits, for any reason."""

LOST_AFTER: Final = 20
"""Seconds without a heartbeat after which a node is lost; Kubernetes waits for 50 by default."""

OPTIONS: Final = (
    "--bind-address=0.0.0.0",
    "--endpoint-reconciler-type=none",
    "--kubelet-preferred-address-types=InternalIP",
)
"""Options of the API server, which pods reach at a different address than this machine does."""

CGROUPS: Final = Path("/sys/fs/cgroup")
SERVICES: Final = "10.0.0.1"
"""Address of the API server for pods. It is on the node's loopback interface, so that no kube-proxy is needed."""

UNSHARE: Final = ("unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
BEGIN: Final = f"""\
set -e
mount -t tmpfs none /run
mount -t tmpfs none /var/log
ip link set lo up
ip address add {SERVICES}/32 dev lo
containerd --config "$1" &
wait
"""
"""The node's init process: it waits for containerd, and reaps orphaned processes.

Images and containers are kept in memory below /run, and disappear with the node.
"""


CONTAINERD: Final = """\
version = 2
root = "/run/containerd"
state = "/run/containerd-state"
[grpc]
  address = "{folder}/containerd.sock"
[plugins."io.containerd.internal.v1.opt"]
  path = "/run/opt"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "{pause}"
  disable_apparmor = true
  restrict_oom_score_adj = true
  tolerate_missing_hugetlb_controller = true
  disable_hugetlb_controller = true
[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "{cni}"
  conf_dir = "{folder}/cni"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"
"""


def missing() -> str | None:
    """Return what this machine lacks to run a node; None if nothing is missing."""
    if os.getuid() != 0:
        return "a node needs root"
    lacking = [package for program, package in PACKAGES.items() if shutil.which(program) is None]
    lacking += [] if (CNI / "bridge").exists() else ["containernetworking-plugins"]
    if lacking:
        return f"install Debian's packages {' '.join(lacking)}"
    if unbuilt := absent(folder(), NODE_BINARIES):
        return f"no {', '.join(unbuilt)} in {folder()}: run `make kube`"
    return missing_plane() or _refused()


@cache
def _refused() -> str | None:
    """Return the kernel's error for creating namespaces or the container file system; None if both work."""
    layers = "lowerdir=/tmp/a,upperdir=/tmp/b,workdir=/tmp/c"
    script = f"mount -t tmpfs none /tmp && mkdir /tmp/a /tmp/b /tmp/c && mount -t overlay -o {layers} none /tmp/a"
    tried = [*UNSHARE, "sh", "-c", script]
    done = subprocess.run(tried, capture_output=True, text=True, check=False)
    return None if done.returncode == 0 else f"the kernel refuses containers here: {done.stderr.strip()}"


def free_network() -> int:
    """Return a number for which this machine has no network 10.77.NUMBER.0/24."""
    output = subprocess.run(["ip", "-json", "-4", "route"], capture_output=True, text=True, check=True).stdout
    used = {str(each["dst"]) for each in json.loads(output)}
    return next(number for number in range(1, 255) if not any(one.startswith(f"10.77.{number}.") for one in used))


class Node:
    """One cluster: a control plane, controllers, scheduler, and a node with containers.

    As a context manager it is up inside the block and gone after it.

    Args:
        where: where data, logs and images go.

    Attributes:
        folder: the same.
        address: where this machine and the pods reach the node and its API server.
        plane: the control plane.
        enter: the command that runs another one in the node's network.
    """

    plane: ControlPlane

    def __init__(self, where: Path) -> None:
        self.folder = where
        number = free_network()
        self._gateway, self.address, self._pods = (f"10.77.{number}.{rest}" for rest in ("1", "2", "128/25"))
        self._cgroup, self._cable = f"arc-monitor-{os.getpid()}", f"arc-{os.getpid()}"
        self._processes: list[subprocess.Popen[bytes]] = []
        self.enter: tuple[str, ...] = ()

    def __enter__(self) -> Self:
        try:
            self._start()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        """Stop all processes. The kernel removes the namespaces' contents with the last one."""
        for process in reversed(self._processes):
            process.kill()
            process.wait()
        self._processes.clear()
        # The kernel removes it too, but only after a while.
        subprocess.run(("ip", "link", "delete", self._cable), capture_output=True, check=False)
        if hasattr(self, "plane"):
            self.plane.stop()
        until(self._remove_cgroups, "the containers have ended")

    def spawn(self, name: str, *command: str) -> subprocess.Popen[bytes]:
        """Start a process that ends with this one at the latest; its output goes into a log of that name."""
        with (self.folder / f"{name}.log").open("ab") as log:
            process = subprocess.Popen([*DIE_WITH_PARENT, *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self._processes.append(process)
        return process

    def load(self, images: Path) -> None:
        """Import an archive of images into the node."""
        if self._ctr("images", "import", str(images)):
            raise StartFailed((self.folder / "ctr.log").read_text("utf-8"))

    def kill(self, container: str) -> None:
        """Kill the processes of a container, by its `containerID` as the API reports it."""
        self._ctr("tasks", "kill", "--signal", "SIGKILL", container.removeprefix("containerd://"))

    def freeze_kubelet(self) -> None:
        """Suspend the kubelet: the node is lost to its cluster, and its containers run on."""
        os.kill(_child(self._kubelet.pid), signal.SIGSTOP)

    def thaw_kubelet(self) -> None:
        """Resume a frozen kubelet."""
        os.kill(_child(self._kubelet.pid), signal.SIGCONT)

    def _start(self) -> None:
        containerd = self.spawn("containerd", *UNSHARE, "sh", "-c", BEGIN, "sh", str(self._write_containerd()))
        self._connect(containerd.pid)
        self.enter = (*DIE_WITH_PARENT, "nsenter", f"--net=/proc/{containerd.pid}/ns/net")
        assets = find_assets()
        assert assets is not None
        # The API server's client certificate for the kubelet, which trusts no other.
        certificate = write_certificate(self.folder / "kubelet.pem")
        known = (f"--kubelet-client-certificate={certificate}", f"--kubelet-client-key={certificate}")
        place = Place(self.address, 443, self.enter, (*OPTIONS, *known))
        self.plane = ControlPlane(assets, self.folder / "plane", place)
        self.plane.start()
        config = self.plane.kubeconfig(self.folder / "kubeconfig", ADMIN, context="cluster")
        programs, alone = folder(), ("--leader-elect=false", "--bind-address=127.0.0.1")
        self.spawn(
            "controller-manager",
            *self.enter,
            str(programs / "kube-controller-manager"),
            f"--kubeconfig={config}",
            f"--service-account-private-key-file={self.plane.folder / 'sa.key'}",
            f"--root-ca-file={self.plane.ca_file}",
            "--use-service-account-credentials=true",
            f"--node-monitor-grace-period={LOST_AFTER}s",
            *alone,
        )
        self.spawn("scheduler", *self.enter, str(programs / "kube-scheduler"), f"--kubeconfig={config}", *alone)
        self._await(lambda: self._ctr("version") == 0, "containerd answers")
        self._kubelet = self.spawn(
            "kubelet",
            "nsenter",
            f"--target={_child(containerd.pid)}",
            "--net",
            "--mount",
            "--pid",
            str(programs / "kubelet"),
            f"--config={self._write_kubelet(certificate)}",
            f"--kubeconfig={config}",
            f"--root-dir={self.folder / 'kubelet'}",
            f"--cert-dir={self.folder / 'kubelet'}",
            f"--hostname-override={NAME}",
            f"--node-ip={self.address}",
        )
        self._await(self._is_ready, "the node is ready")

    def _await(self, condition: Callable[[], bool], what: str) -> None:
        """Wait for a startup step, as long as no process has exited."""

        def look() -> bool:
            if ended := [process.args for process in self._processes if process.poll() is not None]:
                raise StartFailed(f"ended: {ended}{tails(self.folder)}")
            return condition()

        try:
            until(look, what)
        except TimeoutError as late:
            raise StartFailed(f"{late}{tails(self.folder)}") from late

    def _connect(self, process: int) -> None:
        """Connect this machine to the network namespace of a process."""
        until(lambda: _network(process) != _network(os.getpid()), "the node has a network")
        ours, inside = self._cable, ("nsenter", f"--net=/proc/{process}/ns/net")
        for command in (
            ("ip", "link", "add", ours, "type", "veth", "peer", "name", "eth0", "netns", str(process)),
            ("ip", "address", "add", f"{self._gateway}/30", "dev", ours),
            ("ip", "link", "set", ours, "up"),
            (*inside, "ip", "address", "add", f"{self.address}/30", "dev", "eth0"),
            (*inside, "ip", "link", "set", "eth0", "up"),
            ("ip", "route", "add", self._pods, "via", self.address),
        ):
            subprocess.run(command, check=True)

    def _ctr(self, *arguments: str) -> int:
        command = ["ctr", "--address", str(self.folder / "containerd.sock"), "--namespace", "k8s.io", *arguments]
        with (self.folder / "ctr.log").open("ab") as log:
            return subprocess.run(command, stdout=log, stderr=log, check=False).returncode

    def _is_ready(self) -> bool:
        for node in self.plane.request("GET", "/api/v1/nodes")["items"]:
            conditions = {each["type"]: each["status"] for each in node["status"].get("conditions", [])}
            return conditions.get("Ready") == "True"
        return False

    # Settings.

    def _write_containerd(self) -> Path:
        network = {
            "cniVersion": "0.4.0",
            "name": "pods",
            "plugins": [
                {
                    "type": "bridge",
                    "bridge": "cni0",
                    "isGateway": True,
                    "hairpinMode": True,
                    "ipam": {
                        "type": "host-local",
                        "dataDir": str(self.folder / "addresses"),
                        "ranges": [[{"subnet": self._pods}]],
                        "routes": [{"dst": "0.0.0.0/0"}],
                    },
                }
            ],
        }
        (self.folder / "cni").mkdir()
        (self.folder / "cni" / "10-pods.conflist").write_text(json.dumps(network), "utf-8")
        path = self.folder / "containerd.toml"
        path.write_text(CONTAINERD.format(folder=self.folder, cni=CNI, pause=BUSYBOX), "utf-8")
        return path

    def _write_kubelet(self, certificate: Path) -> Path:
        config = {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "containerRuntimeEndpoint": f"unix://{self.folder / 'containerd.sock'}",
            "cgroupDriver": "cgroupfs",
            "cgroupRoot": self._make_cgroups(),
            "failCgroupV1": False,
            "failSwapOn": False,
            "authentication": {
                "anonymous": {"enabled": False},
                "webhook": {"enabled": False},
                "x509": {"clientCAFile": str(certificate)},
            },
            "authorization": {"mode": "AlwaysAllow"},
            "podLogsDir": str(self.folder / "logs"),
            "volumePluginDir": str(self.folder / "plugins"),
            "resolvConf": "",
            "clusterDNS": [self.address],  # nothing listens there, so connections are refused at once
            "makeIPTablesUtilChains": False,
            "evictionHard": {"memory.available": "100Mi", "nodefs.available": "1%", "imagefs.available": "1%"},
            "imageGCHighThresholdPercent": 100,
            "nodeLeaseDurationSeconds": LOST_AFTER // 2,
            "nodeStatusUpdateFrequency": f"{LOST_AFTER // 4}s",
        }
        path = self.folder / "kubelet.yaml"
        path.write_text(yaml.safe_dump(config), "utf-8")
        return path

    def _cgroups(self) -> list[Path]:
        """Return the folders of the node's control groups: one, or with version 1 one for each resource."""
        roots = [CGROUPS] if (CGROUPS / "cgroup.controllers").exists() else [*CGROUPS.iterdir()]
        return [each / self._cgroup for each in roots if each.is_dir() and not each.is_symlink()]

    def _make_cgroups(self) -> str:
        for group in self._cgroups():
            group.mkdir(exist_ok=True)
            for name in ("cpuset.cpus", "cpuset.mems"):
                if group.parent.name == "cpuset":
                    (group / name).write_text((group.parent / name).read_text("utf-8"), "utf-8")
        return f"/{self._cgroup}"

    def _remove_cgroups(self) -> bool:
        for group in self._cgroups():
            for path, _, _ in os.walk(group, topdown=False):
                with suppress(OSError):
                    Path(path).rmdir()
        return not any(group.exists() for group in self._cgroups())


def _child(process: int) -> int:
    """Return the first child of a process that waits for it."""

    def first() -> int:
        return int(Path(f"/proc/{process}/task/{process}/children").read_text("utf-8").partition(" ")[0] or 0)

    return until(first, f"process {process} has a child")


def _network(process: int) -> str:
    return str(Path(f"/proc/{process}/ns/net").readlink())
