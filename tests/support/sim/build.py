"""Build the programs that drive GitHub's own scale set client into the user's cache. Run by `make kube`.

Importing it gives their paths. A change of their source selects a new folder, so that none is ever stale.
"""

import hashlib
import os
import shutil
import sys
from collections.abc import Mapping
from pathlib import Path

from support.kube.build import Missing, build, provided

SOURCE = Path(__file__).resolve().parent / "client"
PROGRAMS = ("client", "listener")


def folder(environ: Mapping[str, str] = os.environ) -> Path:
    """Return the folder that holds, or will hold, the programs."""
    digest = hashlib.sha256()
    for path in sorted(SOURCE.rglob("*")):
        if path.is_file():
            digest.update(path.name.encode() + path.read_bytes())
    cache = environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(cache) / "arc-monitor" / "scaleset" / digest.hexdigest()[:12]


def absent() -> list[str]:
    """Return the names of the programs that are not built."""
    return [name for name in PROGRAMS if not os.access(folder() / name, os.X_OK)]


def missing() -> str | None:
    """Return what to do before these tests can run; None if nothing is missing."""
    if absent():
        return f"GitHub's own scale set client is not built in {folder()}: run `make kube` (needs Go)"
    return None


def provide() -> None:
    """Build what is missing."""
    if absent() and shutil.which("go") is None:
        raise Missing("missing: Go, to build GitHub's scale set client; install it from https://go.dev/dl/")
    if lacking := absent():
        build(SOURCE, {f"./{name}": folder() / name for name in lacking}, "-s -w")


if __name__ == "__main__":
    sys.exit(provided(provide, f"{' and '.join(PROGRAMS)} are in {folder()}"))
