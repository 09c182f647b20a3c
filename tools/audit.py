"""Check all lock files for known advisories with pip-audit. Packages that can't be looked up are an error."""

import json
import subprocess
import sys
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

UNCHECKED = "audit: could not check the locked packages against the advisory database"
# The locks are complete and hashed, so pip-audit need not resolve or install anything.
OPTIONS = ("--disable-pip", "--require-hashes", "--progress-spinner", "off", "--format", "json")

Run = Callable[[Iterable[str]], str]


def main(run: Run | None = None) -> int:
    """Return 0 without advisories, 1 if there are some, and 2 if a package could not be looked up."""
    folder = Path(__file__).resolve().parent.parent / "requirements"
    locks = [part for lock in sorted(folder.glob("*.txt")) for part in ("--requirement", str(lock))]
    try:
        found: list[dict[str, Any]] = json.loads((run or _pip_audit)([*OPTIONS, *locks]))["dependencies"]
    except (json.JSONDecodeError, KeyError, TypeError):
        sys.stderr.write(f"{UNCHECKED}\n")
        return 2
    advisories = {
        (one["name"], one["version"], advisory["id"]): advisory for one in found for advisory in one.get("vulns", ())
    }
    for (name, version, number), advisory in sorted(advisories.items()):
        versions = ", ".join(advisory.get("fix_versions", ()))
        fix = f"fixed in {versions}" if versions else "no fix available"
        sys.stdout.write(f"{name} {version}: {number}, {fix}\n")
    skipped = {one["name"] for one in found if "skip_reason" in one}
    if skipped:
        sys.stderr.write(f"{UNCHECKED}: {len(skipped)} of {len({one['name'] for one in found})} packages skipped\n")
        return 2
    sys.stdout.write(
        f"{len({(one['name'], one['version']) for one in found})} locked packages, {len(advisories)} known advisories\n"
    )
    return 1 if advisories else 0


def _pip_audit(arguments: Iterable[str]) -> str:
    command = [sys.executable, "-m", "pip_audit", *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout  # noqa: S603 - fixed arguments


if __name__ == "__main__":
    sys.exit(main())
