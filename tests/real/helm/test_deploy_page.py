"""docs/deploy.md: every way to install is carried out, as far as it needs no container engine and no other cluster."""

import re
from pathlib import Path
from typing import Any

import pytest
import yaml
from support.cli.site import arc_monitor
from support.docs.pages import DOCS, ROOT, blocks, commands
from support.helm.build import helm
from support.helm.chart import objects, template, workload
from support.helm.registry import registry

from monitor import __version__

pytestmark = pytest.mark.real("helm")

PAGE = DOCS / "deploy.md"
SHOWN = [yaml.safe_load(block.text) for block in blocks(PAGE, "yaml")]
[VALUES] = [one for one in SHOWN if "existingSecrets" in one]


def kind(name: str) -> Any:
    [found] = [one for one in SHOWN if one.get("kind") == name]
    return found


@pytest.fixture
def values(tmp_path: Path) -> Path:
    path = tmp_path / "values.yaml"
    path.write_text(yaml.safe_dump(VALUES), "utf-8")
    return path


def test_documented_values_are_valid(values: Path) -> None:
    result = arc_monitor(
        "config", "validate", "-", given=template(values, options=("--show-only", "templates/configmap.yaml"))
    )
    assert (result.code, result.err) == (0, "")
    assert "valid: 2 clusters, 0 pools, 0 members; pools are discovered" in result.out
    assert workload(objects(template(values)))["kind"] == "Deployment"


def test_argo_cd_and_flux_render_the_same(values: Path, tmp_path: Path) -> None:
    source, release = kind("Application")["spec"]["source"], kind("HelmRelease")["spec"]
    chart = release["chart"]["spec"]
    assert chart["sourceRef"]["name"] == kind("GitRepository")["metadata"]["name"]
    for folder, written in ((source["path"], source["helm"]["valuesObject"]), (chart["chart"], release["values"])):
        path = tmp_path / "written.yaml"
        path.write_text(yaml.safe_dump({**written, "config": VALUES["config"]}), "utf-8")
        assert template(path, chart=ROOT / folder) == template(values)


def test_the_chart_goes_through_a_registry(values: Path, tmp_path: Path) -> None:
    shown = [text.split() for _, text in commands(PAGE) if re.match(r"helm .*(package|push|oci:)", text)]
    package, push, install = shown
    with registry() as address:
        ours = [word.replace("registry.example", address) for word in (*push, *install)]
        made = helm(*package[1:], "--destination", str(tmp_path), cwd=ROOT)
        assert made.returncode == 0, made.stderr
        pushed = helm(*ours[1 : len(push)], "--plain-http", cwd=tmp_path)
        assert pushed.returncode == 0, pushed.stderr
        named = next(word for word in ours if word.startswith("oci://") and word.endswith("/arc-monitor"))
        version = install[install.index("--version") + 1]
        pulled = helm("template", "arc-monitor", named, "--version", version, "--plain-http", "--values", str(values))
        assert pulled.returncode == 0, pulled.stderr
        manifests = pulled.stdout.partition("---")[2]  # after what it pulled
        assert workload(objects(manifests))["metadata"]["name"] == "arc-monitor"


def test_documented_sed_command_replaces_the_image() -> None:
    [text] = [text for _, text in commands(PAGE) if text.startswith("sed ")]
    _, old, new, _ = text.split("'")[1].split("|")
    for name in ("single", "replicas"):
        manifest = (ROOT / "deploy" / "manifests" / f"{name}.yaml").read_text("utf-8").replace(old, new)
        images = {one["image"] for one in workload(objects(manifest))["spec"]["template"]["spec"]["containers"]}
        assert images == {f"YOUR_REGISTRY/arc-monitor:{__version__}"}
