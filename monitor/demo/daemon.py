"""The demo's daemon: ``arc-monitor run`` for a world in which GitHub is faster than the real one.

Usage: ``python -m monitor.demo.daemon CONFIG SPEED``
"""

import asyncio
import sys
from dataclasses import astuple, replace

from monitor.config import load
from monitor.daemon.process import serve
from monitor.model.fleet import DELAYS, Delays


def main(config: str, speed: str) -> None:
    """Run the daemon until it is stopped."""
    settings = load(config)
    delays = Delays(*(seconds / float(speed) for seconds in astuple(DELAYS)))
    connections = {
        name: replace(access, write_spacing=access.write_spacing / float(speed))
        for name, access in settings.connections.items()
    }
    asyncio.run(serve(replace(settings, connections=connections, fleet=replace(settings.fleet, delays=delays))))


if __name__ == "__main__":
    main(*sys.argv[1:])
