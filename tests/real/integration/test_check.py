"""The preflight against two real kube-apiservers, as a user who may read what the daemon reads and nothing else."""

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from support.integration.daemon import arc_monitor, patient, write_configuration
from support.integration.scene import Scene
from support.kube.controlplane import ADMIN, READER

from monitor.cli.options import Exit

HOME, AWAY = "eu-west", "us-east"

pytestmark = [pytest.mark.real("kube-apiserver"), pytest.mark.slow]


def check(config: Path) -> tuple[int, dict[tuple[str, str], dict[str, Any]]]:
    """The exit status, and the rows by area and check."""
    done = arc_monitor(config, "check", "-o", "json")
    assert "Traceback" not in done.stderr, done.stderr
    return done.returncode, {(row["area"], row["check"]): row for row in json.loads(done.stdout)["checks"]}


def of_clusters(rows: dict[tuple[str, str], dict[str, Any]]) -> dict[tuple[str, str], str]:
    """Return the cluster checks that did not pass."""
    return {key: row["result"] for key, row in rows.items() if key[0].startswith("cluster") and row["result"] != "pass"}


def test_real_clusters_pass_with_read_only_rights(stage: Scene, tmp_path: Path) -> None:
    code, rows = check(patient(write_configuration(tmp_path, stage)))

    bad = {key: row["text"] for key, row in rows.items() if row["result"] in {"fail", "unknown"}}
    assert (code, bad) == (Exit.OK, {})
    for name in (HOME, AWAY):
        assert rows[f"cluster {name}", "reachable"]["text"].startswith("Kubernetes v1.")
        assert rows[f"cluster {name}", "custom resources"]["text"] == "4 CRDs installed (actions.github.com/v1alpha1)"
        assert rows[f"cluster {name}", "clock"]["result"] == "pass"


@pytest.mark.parametrize("breaks", ["kill", "freeze"])
def test_unreachable_api_server_does_not_affect_checks_of_the_other_cluster(
    stage: Scene, tmp_path: Path, breaks: str
) -> None:
    config = patient(write_configuration(tmp_path, stage))
    region = stage.regions[HOME]
    getattr(region, breaks)()
    try:
        code, rows = check(config)
    finally:
        region.heal()

    assert code == Exit.CHECK_FAILED
    assert rows[f"cluster {HOME}", "reachable"]["result"] == "fail"
    assert {key[0] for key in of_clusters(rows)} == {f"cluster {HOME}"}
    assert rows[f"member linux@{AWAY}", "listener"]["result"] == "pass"


@pytest.mark.parametrize(("user", "result"), [(READER, "fail"), (ADMIN, "pass")])
def test_check_verifies_kubernetes_store_permissions_without_writing(
    stage: Scene, tmp_path: Path, user: str, result: str
) -> None:
    plane = stage.regions[AWAY].plane
    config = patient(write_configuration(tmp_path, stage))
    document = yaml.safe_load(config.read_text("utf-8"))
    management = plane.kubeconfig(tmp_path / "management.kubeconfig", context="management", user=user)
    document["store"] = {"kubernetes": {"namespace": "default", "kubeconfig": str(management)}}
    config.write_text(yaml.safe_dump(document), "utf-8")
    _, rows = check(config)

    row = rows["surroundings", "store"]
    assert row["result"] == result
    if user == READER:
        assert "missing permissions in namespace" in row["text"]
        assert "get configmaps" in row["text"]
        assert "update leases" in row["text"]
        assert "create role arc-monitor" in row["hint"]
    for path in ("/api/v1/namespaces/default/configmaps", "/apis/coordination.k8s.io/v1/namespaces/default/leases"):
        assert plane.request("GET", path)["items"] == []


def test_first_check_reports_a_duplicate_scale_set(stage: Scene, tmp_path: Path) -> None:
    """Without a configuration, in an empty folder."""
    merged: dict[str, Any] = {"apiVersion": "v1", "kind": "Config", "clusters": [], "users": [], "contexts": []}
    for name, region in stage.regions.items():
        one = yaml.safe_load(region.plane.kubeconfig(tmp_path / name, context=name).read_text("utf-8"))
        one["users"][0]["name"] = one["contexts"][0]["context"]["user"] = f"reader-{name}"
        for part in ("clusters", "users", "contexts"):
            merged[part] += one[part]
    (tmp_path / "kubeconfig").write_text(yaml.safe_dump(merged), "utf-8")
    empty = tmp_path / "empty"
    empty.mkdir()
    with stage.conflict(serving_one_loses=False, termination_message=True) as loser:
        done = subprocess.run(
            [sys.executable, "-m", "monitor", "check", "--context", HOME, "--context", AWAY],
            cwd=empty,
            env=os.environ | {"KUBECONFIG": str(tmp_path / "kubeconfig"), "COLUMNS": "80", "NO_COLOR": "1"},
            capture_output=True,
            text=True,
            check=False,
        )
    assert (done.returncode, done.stderr) == (Exit.CHECK_FAILED, "")
    assert "DuplicateScaleSet" in done.stdout
    assert loser in done.stdout
    assert list(empty.iterdir()) == []
