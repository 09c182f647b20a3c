"""A real API server that accepts the chart's objects."""

from functools import cache
from typing import Any

import yaml
from support.helm.build import crd_files
from support.helm.chart import NAMESPACE, Object
from support.kube.controlplane import ControlPlane

APPLY = "application/apply-patch+yaml"


class Cluster:
    """An API server with the Prometheus operator's kinds, and a namespace that admits only restricted pods.

    Attributes:
        plane: its control plane.
    """

    def __init__(self, plane: ControlPlane) -> None:
        self.plane = plane
        self._collection = cache(self._look_up)

    def apply(self, document: Object, *, dry_run: bool = True) -> Object:
        """Apply an object, server-side and with strict validation of its fields.

        Raises:
            Refused: the API server rejects it.
        """
        query = f"fieldManager=test&fieldValidation=Strict&force=true{'&dryRun=All' if dry_run else ''}"
        path = f"{self.path(document)}?{query}"
        answer: Object = self.plane.request("PATCH", path, yaml.safe_dump(document).encode(), media=APPLY)
        return answer

    def path(self, document: Object) -> str:
        """Return an object's API path."""
        root, plural, namespaced = self._collection(document["apiVersion"], document["kind"])
        namespace = document["metadata"].get("namespace", NAMESPACE)
        inside = f"/namespaces/{namespace}" if namespaced else ""
        return f"{root}{inside}/{plural}/{document['metadata']['name']}"

    def _look_up(self, version: str, kind: str) -> tuple[str, str, bool]:
        root = "/api/v1" if version == "v1" else f"/apis/{version}"
        served: list[dict[str, Any]] = self.plane.request("GET", root)["resources"]
        one = next(one for one in served if one["kind"] == kind and "/" not in one["name"])
        return root, one["name"], one["namespaced"]


def prepared(plane: ControlPlane) -> Cluster:
    """Set up a running control plane as a ``Cluster``."""
    plane.apply_crds(crd_files())
    enforced = {"pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/warn": "restricted"}
    plane.ensure("/api/v1/namespaces", {"metadata": {"name": NAMESPACE, "labels": enforced}})
    return Cluster(plane)
