"""``make kube`` takes programs from conda-forge if it can, and otherwise leaves them to the build."""

import os

import pytest
from support.kube.build import absent, install_packaged

INSTALLS = """
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin" && cp "$0" "$2/bin/helm"
"""


@pytest.mark.parametrize(
    ("micromamba", "installed", "said"),
    [
        (INSTALLS, True, "installed from conda-forge"),
        ("echo 'nothing provides it' >&2; exit 1", False, "building it instead: nothing provides it"),
        ("exit 0", False, "building it instead: the package lacks a program"),
    ],
    ids=["installed", "not available", "incomplete"],
)
def test_program_is_linked_only_if_micromamba_installed_it(tmp_path, monkeypatch, capsys, micromamba, installed, said):
    program = tmp_path / "micromamba"
    program.write_text(f"#!/bin/sh\n{micromamba}\n")
    program.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    assert install_packaged("kubernetes-helm=4.2", {"helm": tmp_path / "cache" / "helm-4"}) is installed
    assert absent(tmp_path / "cache", ["helm-4"]) == ([] if installed else ["helm-4"])
    assert said in capsys.readouterr().out


def test_nothing_is_installed_without_micromamba(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert not install_packaged("kubernetes-helm=4.2", {"helm": tmp_path / "helm-4"})
    assert not any(tmp_path.iterdir())
