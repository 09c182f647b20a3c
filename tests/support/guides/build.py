"""Put the programs that the deployment and release guides use into the user's cache. Run by `make kube`.

Debian's packages are unpacked, not installed, because their scripts would add users and services to this machine.
"""

import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from support.kube.build import Missing, install_packaged, provided, say

DEBIAN = ("docker.io", "docker-registry", "sudo")
CONDA_FORGE = {"aws": "awscli=2.36", "cosign": "cosign=3.0", "docker-buildx": "docker-buildx=0.34"}
"""Packages by the name of their program."""

APT_CONFIG = """\
Dir::State::Lists "{work}/lists";
Dir::Cache "{work}";
APT::Sandbox::User "root";
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
"""
"""Lets apt-get run beside another one. In container images, a hook would delete the other's downloads."""


def folder() -> Path:
    """Return the folder with the conda-forge programs, and with the files of Debian's packages in ``debian``."""
    digest = hashlib.sha256(repr((DEBIAN, CONDA_FORGE)).encode()).hexdigest()
    cache = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(cache) / "arc-monitor" / "guides" / digest[:12]


def unavailable() -> str | None:
    """Return why the programs can't be installed or used here; None if they can."""
    if os.getuid() == 0 and shutil.which("apt-get") and shutil.which("micromamba"):
        return None
    return "the tests with Docker, cosign and the AWS CLI need root, apt-get and micromamba"


def missing() -> str | None:
    """Return what to do before tests can use the programs; None if they are installed."""
    lacking = [name for name in ("debian", *CONDA_FORGE) if not (folder() / name).exists()]
    return f"no {', '.join(lacking)} in {folder()}: run `make kube`" if lacking else None


def _unpack(target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=target.parent) as work:
        (Path(work) / "apt.conf").write_text(APT_CONFIG.format(work=work), "utf-8")
        apt = "apt-get -qq --config-file apt.conf"
        script = (
            f"mkdir -p lists/partial; {apt} update; {apt} download {' '.join(DEBIAN)}; "
            'for package in *.deb; do dpkg-deb --extract "$package" files; done'
        )
        done = subprocess.run(["sh", "-ec", script], cwd=work, capture_output=True, text=True, check=False)
        if done.returncode:
            raise Missing(f"Debian's packages {', '.join(DEBIAN)} can't be unpacked: {done.stderr}")
        (Path(work) / "files").rename(target)


def provide() -> None:
    """Install what is missing."""
    if not (folder() / "debian").exists():
        _unpack(folder() / "debian")
    for name, package in CONDA_FORGE.items():
        if not (folder() / name).exists() and not install_packaged(package, {name: folder() / name}):
            raise Missing(f"missing: {package}, which is not built from source")


if __name__ == "__main__":
    if reason := unavailable():
        say(f"skipped: {reason}")
    else:
        sys.exit(provided(provide, f"Docker, cosign and the AWS CLI are in {folder()}"))
