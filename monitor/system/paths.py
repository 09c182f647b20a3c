"""Find the configuration file, and resolve the paths in it.

This is outside ``config``, so that ``status`` need not load the schema.
"""

import os
from pathlib import Path
from typing import Final

from monitor.model.errors import Permanent

DEFAULT_FILE: Final = "/var/lib/arc-monitor/state.db"
CONFIG_PLACES: Final = ("config.yaml", "/etc/arc-monitor/config.yaml")
CONFIG_VARIABLE: Final = "ARC_MONITOR_CONFIG"


def find_config(path: Path | None) -> Path:
    """Return the configuration file to use.

    Raises:
        Permanent: none is named and none exists at the default places.
    """
    if path is not None:
        return path
    named = os.environ.get(CONFIG_VARIABLE)
    if named:
        return Path(named)
    for place in CONFIG_PLACES:
        if Path(place).is_file():
            return Path(place)
    raise Permanent(
        f"no configuration file found. Pass --config, set {CONFIG_VARIABLE}, or create {' or '.join(CONFIG_PLACES)}"
    )


def absolute(written: str, folder: Path) -> str:
    """Return the absolute path for one in a configuration file in ``folder``; ``~`` is a home folder."""
    return os.path.normpath(folder / Path(written).expanduser())
