"""The chart's pods without a kubelet: their files below a folder of ours, and their programs as processes."""

import base64
import os
import subprocess
import sys
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any, Final

from support.helm.chart import NAMESPACE, Object
from support.helm.cluster import Cluster
from support.integration.daemon import Daemon

ETC: Final = "/etc/arc-monitor"
START: Final = (
    "import sys; from kubernetes.aio.config import incluster_config as pod; folder = sys.argv.pop(1);"
    " pod.SERVICE_TOKEN_FILENAME, pod.SERVICE_CERT_FILENAME = f'{folder}/token', f'{folder}/ca.crt';"
    " from monitor.cli.main import main; main()"
)
"""The command line, with the service account's files in a writable folder."""


@dataclass(frozen=True)
class Pod:
    """A pod, set up as a kubelet would.

    Attributes:
        folder: stands for the pod's ``/``; recreated for each pod.
        management: the cluster that it runs in.
        spec: the pod's specification.
    """

    folder: Path
    management: Cluster
    spec: Object

    def daemon(self) -> Daemon:
        """The process of a workload's container, with what its volumes hold; not started."""
        return Daemon(self._config, (str(self._program),), self._cluster())

    def run(self) -> subprocess.CompletedProcess[str]:
        """Run the command of the container to its end, with what the pod's volumes hold."""
        environ = self._cluster() | {"ARC_MONITOR_CONFIG": str(self._config)}
        environ["PATH"] = f"{self._program.parent}:{os.environ['PATH']}"
        return subprocess.run(
            self._container["command"], env=os.environ | environ, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, check=False,
        )  # fmt: skip

    def probe(self, name: str) -> str:
        """The path that a probe asks for."""
        return str(self._container[f"{name}Probe"]["httpGet"]["path"])

    @property
    def _container(self) -> Any:
        [container] = self.spec["containers"]
        return container

    def _cluster(self) -> dict[str, str]:
        host, _, port = self.management.plane.server.removeprefix("https://").partition(":")
        return {"KUBERNETES_SERVICE_HOST": host, "KUBERNETES_SERVICE_PORT": port}

    @cached_property
    def _config(self) -> Path:
        """Write the files of every volume; return the path of the configuration."""
        volumes = {one["name"]: one for one in self.spec["volumes"]}
        for mount in self._container["volumeMounts"]:
            where = self.folder / mount["mountPath"].lstrip("/")
            where.mkdir(parents=True, exist_ok=True)
            for name, content in self._files(volumes[mount["name"]]).items():
                (where / name).touch(mode=0o600)
                (where / name).write_bytes(content)
        environ = {one["name"]: one.get("value", "") for one in self._container["env"]}
        path = self.folder / str(environ["ARC_MONITOR_CONFIG"]).lstrip("/")
        # Use the test's own paths and network.
        text = path.read_text("utf-8").replace(ETC, f"{self.folder}{ETC}").replace("0.0.0.0", "127.0.0.1")  # noqa: S104
        path.write_text(text, "utf-8")
        return path

    @cached_property
    def _program(self) -> Path:
        """Write ``arc-monitor`` as it is on the image's PATH, with the pod's service account; return its path."""
        path = self.folder / "bin" / "arc-monitor"
        path.parent.mkdir(parents=True)
        path.write_text(f'#!/bin/sh\nexec {sys.executable} -c "{START}" {self._service_account()} "$@"\n', "utf-8")
        path.chmod(0o700)
        return path

    def _files(self, volume: Object) -> dict[str, bytes]:
        """Return a volume's contents, read from the API server."""
        if "configMap" in volume:
            data = self._read("configmaps", volume["configMap"]["name"])["data"]
            return {name: text.encode() for name, text in data.items()}
        if "secret" in volume:
            data = self._read("secrets", volume["secret"]["secretName"])["data"]
            return {name: base64.b64decode(text) for name, text in data.items()}
        return {}

    def _service_account(self) -> Path:
        assert self.spec["automountServiceAccountToken"] is True
        path = f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts/{self.spec['serviceAccountName']}/token"
        asked = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {"expirationSeconds": 3600}}
        token = self.management.plane.request("POST", path, asked)["status"]["token"]
        where = self.folder / "var/run/secrets/kubernetes.io/serviceaccount"
        where.mkdir(parents=True)
        (where / "token").write_text(token, "utf-8")
        (where / "ca.crt").write_bytes(self.management.plane.ca_file.read_bytes())
        (where / "namespace").write_text(NAMESPACE, "utf-8")
        return where

    def _read(self, plural: str, name: str) -> Any:
        return self.management.plane.request("GET", f"/api/v1/namespaces/{NAMESPACE}/{plural}/{name}")
