"""A real API server for the stores that need one."""

import dataclasses
import itertools
from collections.abc import Iterator
from pathlib import Path

import pytest
from support.kube.build import absent, folder
from support.kube.controlplane import OPERATOR, STATE, ControlPlane, Refused, find_assets, until
from support.paths import ROOT
from support.store.management import MANAGEMENT, RealManagement

RIGHTS = ROOT / "deploy" / "state-rbac.yaml"
_names = itertools.count()


@pytest.fixture(scope="session")
def plane(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ControlPlane]:
    """An API server where the manifest for our state is applied, and nothing else."""
    assets = find_assets()
    if assets is None:
        pytest.skip(f"needs a real kube-apiserver: {absent(folder())}")
    with ControlPlane(assets, tmp_path_factory.mktemp("kube")) as plane:
        plane.apply(RIGHTS)
        bind = "/apis/rbac.authorization.k8s.io/v1/namespaces/arc-monitor/rolebindings"
        plane.ensure(
            bind,
            {
                "metadata": {"name": "on-call"},
                "roleRef": {
                    "apiGroup": "rbac.authorization.k8s.io",
                    "kind": "Role",
                    "name": "arc-monitor-operator",
                },
                "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": OPERATOR}],
            },
        )

        def in_force() -> bool:
            try:
                for user in (STATE, OPERATOR):
                    plane.request("GET", "/api/v1/namespaces/arc-monitor/configmaps", user=user)
            except Refused:
                return False
            return True

        until(in_force, "the rights are in force")
        yield plane


@pytest.fixture
def management(plane: ControlPlane, tmp_path: Path) -> RealManagement:
    """A store location for this test only, on the real API server."""
    kubeconfig = plane.kubeconfig(tmp_path / "kubeconfig", STATE)
    access = dataclasses.replace(MANAGEMENT, name=f"test-{next(_names)}", kubeconfig=str(kubeconfig))
    return RealManagement(access)
