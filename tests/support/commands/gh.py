"""Install gh into the user's cache: from conda-forge, or else from its Go module. Run by `make kube`."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from support.kube.build import Missing, install_packaged, provided

VERSION = "2.102.0"
PACKAGE = "github.com/cli/cli/v2/cmd/gh"


def program() -> Path:
    """Return the path of gh."""
    cache = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(cache) / "arc-monitor" / "gh" / VERSION / "gh"


def missing() -> str | None:
    """Return what to do before tests can use gh; None if it is installed."""
    return None if os.access(program(), os.X_OK) else f"gh is not in {program().parent}: run `make kube`"


def provide() -> None:
    """Install gh if it is missing."""
    if not missing() or install_packaged(f"gh={VERSION}", {"gh": program()}):
        return
    if shutil.which("go") is None:
        raise Missing("missing: Go, to build gh; install it from https://go.dev/dl/")
    environ = os.environ | {"GOBIN": str(program().parent), "CGO_ENABLED": "0", "GOWORK": "off"}
    command = ["go", "install", f"{PACKAGE}@v{VERSION}"]
    done = subprocess.run(command, env=environ, capture_output=True, text=True, check=False)
    if done.returncode:
        raise Missing(f"gh can't be built: {done.stderr}")


if __name__ == "__main__":
    sys.exit(provided(provide, f"gh is in {program().parent}"))
