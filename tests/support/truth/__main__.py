"""Judge the plays that a run with ``ARC_MONITOR_PLAYS=FOLDER`` has kept."""

import argparse
import gc
import sys
from pathlib import Path

from support.truth.judge import contradictions
from support.truth.recording import SUFFIX, load


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m support.truth", description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("names", nargs="*", help="the plays to judge; by default all")
    options = parser.parse_args()
    paths = [options.folder / (name + SUFFIX) for name in options.names] or sorted(options.folder.glob(f"*{SUFFIX}"))
    gc.disable()  # a play is many small objects without cycles
    untrue = 0
    for path in paths:
        found = contradictions(*load(path))
        untrue += bool(found)
        for text in found:
            print(f"{path.stem}: {text}")
    print(f"Statements that contradict the job log in {untrue} of {len(paths)}.")
    return int(bool(untrue))


if __name__ == "__main__":
    sys.exit(main())
