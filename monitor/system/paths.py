"""Resolve the paths in a configuration. Outside ``config``, so that ``status`` need not load the schema."""

import os
from pathlib import Path
from typing import Final

DEFAULT_FILE: Final = "/var/lib/arc-monitor/state.db"


def absolute(written: str, folder: Path) -> str:
    """Return the absolute path for one in a configuration file in ``folder``; ``~`` is a home folder."""
    return os.path.normpath(folder / Path(written).expanduser())
