"""Benchmarks: figures of a whole poll cycle, of a failover and of a scrape; nothing here is installed or asserted."""

import sys
from pathlib import Path

# `outages` runs the daemon in the rig of the end-to-end tests.
sys.path.append(str(Path(__file__).parent.parent / "tests"))
