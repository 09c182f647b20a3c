"""Keep plays on disk, so that a changed judge can read them without playing them again."""

import gzip
import os
import pickle
from pathlib import Path

from support.truth.happened import ActualEvents
from support.truth.said import Reported

FOLDER = "ARC_MONITOR_PLAYS"
"""The environment variable that names the folder. Without it nothing is kept."""

SUFFIX = ".play"


def keep(name: str, said: Reported, happened: ActualEvents) -> None:
    if folder := os.environ.get(FOLDER):
        Path(folder).mkdir(parents=True, exist_ok=True)
        Path(folder, name + SUFFIX).write_bytes(gzip.compress(pickle.dumps((said, happened)), compresslevel=1))


def load(path: Path) -> tuple[Reported, ActualEvents]:
    return pickle.loads(gzip.decompress(path.read_bytes()))  # noqa: S301 - written by the developer's own test run
