"""Judge the effects of workflows in random hours: ``make effects EFFECTS="--seed 1000 --hours 300"``."""

import argparse
import asyncio
import logging
import sys

import structlog
from support.effects.hours import play


def main() -> int:
    parser = argparse.ArgumentParser(prog="make effects", description=__doc__)
    parser.add_argument("--seed", type=int, default=0, help="of the first hour; the others follow")
    parser.add_argument("--hours", type=int, default=300)
    options = parser.parse_args()
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.ERROR))
    failed = 0
    for seed in range(options.seed, options.seed + options.hours):
        result = asyncio.run(play(seed))
        failed += bool(result.problems)
        counts = f"{result.effects} effects, {result.touched} runs touched, {result.listed} listed"
        counts += f", {result.interrupted} repeatable jobs interrupted, {result.raced} others started too late to spare"
        sys.stdout.write("\n  ".join([f"seed {seed}: {counts}", *result.problems]) + "\n")
        sys.stdout.flush()
    sys.stdout.write(f"{failed} of {options.hours} hours have a problem\n")
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
