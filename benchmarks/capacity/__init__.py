"""The advice on capacity: how long it takes, and with a trace of real traffic how often it is right."""

import argparse
import asyncio
import os
from pathlib import Path

from benchmarks.capacity import accuracy, speed
from benchmarks.outages import TRACES


def run(options: argparse.Namespace) -> None:
    """Print the tables. Those of the accuracy take about ten minutes of CPU, and are left out with ``--quick``."""
    asyncio.run(speed.run())
    if options.quick:
        return
    folder = os.environ.get(TRACES)
    trace = options.trace or (str(min(Path(folder).glob("*.csv"), default="")) if folder else "")
    if not trace:
        print(f"\nThe accuracy was left out: set {TRACES} or --trace.")
        return
    accuracy.declines(trace)
    accuracy.other_settings(trace)
    accuracy.lost_regions(trace)
