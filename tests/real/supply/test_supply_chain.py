"""Release artifacts: reproducible builds, an SBOM of the locked packages, and an audit that never passes silently."""

import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import zipfile
from importlib import metadata
from pathlib import Path
from typing import Any

import pytest
import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name
from support.helm.chart import ROOT
from support.image.dockerfile import instructions
from support.image.lock import LOCKS, extras, pins, text

from monitor import __version__
from monitor.onboard.setup_folder import shipped_files
from monitor.records.alert_names import FOLDERS
from tools import audit

BIN = Path(sys.executable).parent


def build(folder: Path, *, at: float) -> dict[str, str]:
    """Build the sdist and wheel from a copy of the tree with other timestamps; return their hashes by name."""
    tree = folder / "tree"
    ignored = shutil.ignore_patterns(".venv", ".git", "__pycache__", "dist", "build", ".*_cache", ".hypothesis")
    shutil.copytree(ROOT, tree, ignore=ignored)
    for path in tree.rglob("*"):
        os.utime(path, (at, at), follow_symlinks=False)
    subprocess.run(
        [str(BIN / "hatchling"), "build", "-d", str(folder / "dist")],
        cwd=tree,
        env={**os.environ, "SOURCE_DATE_EPOCH": "1800000000"},
        check=True,
        capture_output=True,
    )
    return {path.name: hashlib.sha256(path.read_bytes()).hexdigest() for path in (folder / "dist").iterdir()}


def test_builds_are_reproducible(tmp_path: Path) -> None:
    (tmp_path / "one").mkdir()
    (tmp_path / "another").mkdir()
    first = build(tmp_path / "one", at=1_500_000_000)
    assert build(tmp_path / "another", at=1_700_000_000) == first
    name = f"arc_monitor-{__version__}"
    assert set(first) == {f"{name}.tar.gz", f"{name}-py3-none-any.whl"}


def test_a_wheel_has_everything_that_commands_print_and_write(tmp_path):
    subprocess.run([str(BIN / "hatchling"), "build", "-t", "wheel", "-d", str(tmp_path)], cwd=ROOT, check=True)
    (wheel,) = tmp_path.glob("*.whl")
    names = zipfile.ZipFile(wheel).namelist()
    for name, folder in FOLDERS.items():
        wanted = {str(one.relative_to(ROOT / folder)) for one in (ROOT / folder).rglob("*") if one.is_file()}
        place = f"monitor/shipped/{name}/"
        assert {one.removeprefix(place) for one in names if one.startswith(place)} == wanted
    assert {f"monitor/shipped/{name}" for name in shipped_files()} <= set(names)


def test_sbom_lists_the_locked_packages_with_their_hashes(tmp_path: Path) -> None:
    made = tmp_path / "sbom.json"
    lock = ROOT / "requirements" / "otel.txt"
    options = ["--pyproject", str(ROOT / "pyproject.toml"), "--mc-type", "application", "--output-reproducible"]
    done = subprocess.run(
        [str(BIN / "cyclonedx-py"), "requirements", *options, "--output-file", str(made), str(lock)],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    document = json.loads(made.read_text("utf-8"))
    assert document["metadata"]["component"]["name"] == "arc-monitor"
    listed = {(one["name"], one["version"]) for one in document["components"]}
    assert listed == set(pins("otel").items())
    assert all(one["externalReferences"][0]["hashes"] for one in document["components"])


@pytest.mark.parametrize("lock", LOCKS)
def test_every_locked_package_has_hashes_and_no_lock_names_an_index(lock: str) -> None:
    written = text(lock)
    entries = re.split(r"^(?=[\w.,\[\]-]+==)", written, flags=re.MULTILINE)[1:]
    assert len(entries) >= len(pins(lock)) > 0
    assert [entry.split()[0] for entry in entries if "--hash=sha256:" not in entry] == []
    assert "index-url" not in written
    assert "://" not in written


@pytest.mark.parametrize("lock", LOCKS)
def test_a_lock_names_the_extras_that_its_packages_ask_for(lock: str) -> None:
    """Older pips look for ``name[extra]`` apart from ``name``, and refuse the lock once a newer release is out."""
    asked = {
        (canonicalize_name(wanted.name), extra)
        for name in pins(lock)
        for wanted in _required(name)
        for extra in wanted.extras
    }
    assert asked - extras(lock) == set()


def _required(package: str) -> list[Requirement]:
    """What an installed package needs here without extras of its own; nothing where it is not installed."""
    try:
        found = [Requirement(line) for line in metadata.requires(package) or ()]
    except metadata.PackageNotFoundError:
        return []
    return [one for one in found if one.marker is None or one.marker.evaluate({"extra": ""})]


def test_runtime_lock_has_no_build_tools() -> None:
    assert set(pins("otel")).isdisjoint({"hatchling", "editables", "pip", "pytest", "ruff"})


def test_one_version_everywhere() -> None:
    chart = yaml.safe_load((ROOT / "deploy" / "chart" / "Chart.yaml").read_text("utf-8"))
    [image] = [value for name, value in instructions() if name == "ARG" and value.startswith("VERSION=")]
    assert {chart["version"], chart["appVersion"], image.removeprefix("VERSION=")} == {__version__}


def answer(*dependencies: dict[str, Any]) -> str:
    return json.dumps({"dependencies": dependencies, "fixes": []})


FLAW = {"id": "PYSEC-1", "fix_versions": ["2.0"], "aliases": [], "description": ""}


@pytest.mark.parametrize(
    ("output", "code", "out", "err"),
    [
        (answer({"name": "a", "version": "1", "vulns": []}), 0, "1 locked packages, 0 known advisories\n", ""),
        (
            answer({"name": "a", "version": "1", "vulns": [FLAW]}),
            1,
            "a 1: PYSEC-1, fixed in 2.0\n1 locked packages, 1 known advisories\n",
            "",
        ),
        ("", 2, "", f"{audit.UNCHECKED}\n"),
        (
            answer({"name": "a", "version": "1", "vulns": []}, {"name": "b", "skip_reason": "not found"}),
            2,
            "",
            f"{audit.UNCHECKED}: 1 of 2 packages skipped\n",
        ),
    ],
    ids=["clean", "a flaw", "offline", "not looked up"],
)
def test_audit_reports_its_result(
    output: str, code: int, out: str, err: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert audit.main(lambda _: output) == code
    assert capsys.readouterr() == (out, err)
