"""Install Helm 3 and 4, and the CRDs of the Prometheus operator, into the user's cache. Run by `make kube`.

Both Helms come from conda-forge if micromamba is on PATH. Otherwise they are built from their published modules, in one
Go module with Kubernetes. controller-gen makes the CRDs from the operator's published types, as it does for the
operator itself. A change of a go.mod or of a packaged version selects a new folder.
"""

import hashlib
import os
import shutil
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

from support.kube.build import BUILD, MODULE, Missing, build, go, install_packaged, pinned, provided, say

OPERATOR = Path(__file__).resolve().parent / "operator"
HELMS = (3, 4)
"""The major versions in use; each has a module of its own."""

PACKAGED = {3: "kubernetes-helm=3.19", 4: "kubernetes-helm=4.2"}
NEWEST = HELMS[-1]
TYPES = "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
CONTROLLER_GEN = "sigs.k8s.io/controller-tools/cmd/controller-gen"
CRDS = ("servicemonitors", "prometheusrules")


def folder(environ: Mapping[str, str] = os.environ) -> Path:
    """Return the folder that holds, or will hold, what is built."""
    digest = hashlib.sha256(repr(PACKAGED).encode())
    for path in (MODULE, OPERATOR):
        digest.update((path / "go.mod").read_bytes() + (path / "go.sum").read_bytes())
    cache = environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(cache) / "arc-monitor" / "helm" / digest.hexdigest()[:12]


def program(major: int) -> Path:
    """Return the path of a Helm binary."""
    return folder() / f"helm-{major}"


def crd_files() -> list[Path]:
    """Return the CRDs of what the chart may make."""
    return [folder() / "crds" / f"monitoring.coreos.com_{plural}.yaml" for plural in CRDS]


def missing() -> str | None:
    """Return what to do before these tests can run; None if nothing is missing."""
    if _lacking() or not all(path.is_file() for path in crd_files()):
        return f"Helm and the Prometheus operator's CRDs are not built in {folder()}: run `make kube` (needs Go)"
    return None


def helm(*arguments: str, major: int = NEWEST, cwd: Path | None = None) -> subprocess.CompletedProcess[str]:
    """Run Helm to its end, with settings of its own."""
    home = folder() / f"home-{major}"
    places = {f"HELM_{kind}_HOME": str(home / kind.lower()) for kind in ("CACHE", "CONFIG", "DATA")}
    command = [str(program(major)), *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False, env=os.environ | places, cwd=cwd)


def ldflags() -> str:
    """Return the linker flags that set the newest Kubernetes version that Helm 3 supports, as Helm's own build does."""
    minor = pinned("k8s.io/client-go", MODULE / "go.mod").split(".")[1]
    packages = ("chartutil", "lint/rules")
    return " ".join(["-s -w", *(f"-X helm.sh/helm/v3/pkg/{name}.k8sVersionMinor={minor}" for name in packages)])


def _lacking() -> list[int]:
    return [major for major in HELMS if not os.access(program(major), os.X_OK)]


def provide() -> None:
    """Install or build what is missing."""
    for major in _lacking():
        install_packaged(PACKAGED[major], {"helm": program(major)})
    if missing() and shutil.which("go") is None:
        raise Missing("missing: Go, to build Helm and the CRDs; install it from https://go.dev/dl/")
    for major in _lacking():
        build(MODULE, {f"helm.sh/helm/v{major}/cmd/helm": program(major)}, ldflags())
    if not all(path.is_file() for path in crd_files()):
        say("the Prometheus operator's CRDs: making them from its types")
        where = folder() / "crds"
        # With the options of the other builds, Go's standard library is already compiled.
        go(OPERATOR, "run", *BUILD, CONTROLLER_GEN, "crd:maxDescLen=0", f"paths={TYPES}", f"output:crd:dir={where}")


if __name__ == "__main__":
    sys.exit(provided(provide, f"Helm and the Prometheus operator's CRDs are in {folder()}"))
