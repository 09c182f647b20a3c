"""The demo's daemon: ``arc-monitor run`` for a world in which GitHub is faster than the real one.

Usage: ``python -m monitor.demo.daemon CONFIG SPEED``
"""

import asyncio
import sys
from dataclasses import astuple, replace

from monitor.config import load
from monitor.daemon.process import serve
from monitor.model.fleet import DELAYS, Delays
from monitor.model.settings import Settings


def accelerated(settings: Settings, speed: float) -> Settings:
    """Return the settings with GitHub's delays and the pause between writes divided by ``speed``."""
    delays = Delays(*(seconds / speed for seconds in astuple(DELAYS)))
    connections = {
        name: replace(access, write_spacing=access.write_spacing / speed)
        for name, access in settings.connections.items()
    }
    return replace(settings, connections=connections, fleet=replace(settings.fleet, delays=delays))


def main(config: str, speed: str) -> None:
    """Run the daemon until it is stopped."""
    asyncio.run(serve(accelerated(load(config), float(speed))))


if __name__ == "__main__":
    main(*sys.argv[1:])
