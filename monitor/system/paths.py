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


def generated_config() -> Path:
    """Return where ``run --context`` keeps its configuration; the store is beside it."""
    # Unlike Path.home(), this doesn't raise for a container's user who has no home folder.
    state = os.environ.get("XDG_STATE_HOME") or os.path.expanduser("~/.local/state")  # noqa: PTH111
    return Path(state, "arc-monitor", "config.yaml").absolute()


def daemon_config(path: Path | None) -> Path:
    """Return the configuration of the daemon to read from: as ``find_config``, or else that of ``run --context``."""
    try:
        return find_config(path)
    except Permanent:
        if os.access(generated_config(), os.R_OK):
            return generated_config()
        raise


def absolute(written: str, folder: Path) -> str:
    """Return the absolute path for one in a configuration file in ``folder``; ``~`` is a home folder."""
    return os.path.normpath(folder / Path(written).expanduser())
