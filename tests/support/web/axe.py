"""axe-core, the accessibility checker: fetched by npm into the user's cache, never a part of this repository."""

import os
import shutil
import subprocess
import tempfile
from contextlib import suppress
from functools import cache
from pathlib import Path

VERSION = "4.14.1"


def script() -> Path:
    """Return the path of axe-core, whether or not it is installed yet."""
    base = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(base) / "arc-monitor" / "axe" / VERSION / "node_modules" / "axe-core" / "axe.min.js"


@cache
def missing() -> str | None:
    """Fetch axe-core if needed; return why it is unavailable, or None."""
    if script().exists():
        return None
    npm = shutil.which("npm")
    if npm is None:
        return "npm is not on PATH: install Debian's package npm, it fetches axe-core"
    folder = script().parents[2]
    folder.mkdir(parents=True, exist_ok=True)
    # Several workers may fetch it at once: each into a folder of its own, and the first to be done is taken.
    with tempfile.TemporaryDirectory(dir=folder.parent) as own:
        options = ["--no-audit", "--no-fund", "--ignore-scripts", "--no-save", "--prefix", own]
        command = [npm, "install", *options, f"axe-core@{VERSION}"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
        with suppress(OSError):
            (Path(own) / "node_modules").rename(folder / "node_modules")
    return None if script().exists() else f"npm could not fetch axe-core {VERSION}: {done.stderr.strip()[-200:]}"
