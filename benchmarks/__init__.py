"""Benchmarks. They print figures and assert nothing, and are not installed with the package."""

import sys
from pathlib import Path

# `outages` runs the daemon in the rig of the end-to-end tests.
sys.path.append(str(Path(__file__).parent.parent / "tests"))
