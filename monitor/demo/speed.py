"""Choose a speed at which the demo's daemon keeps up on a busy machine."""

import time

USUAL = 20.0
SLOWEST = 4.0

_CORES_NEEDED = 0.6
"""The share of a core that a process must get for the usual speed."""

_MEASURED_FOR = 0.3


def speed_for(cpu_share: float) -> float:
    """Return the speed for a process that gets this share of a core: 20 from 0.6 on, and 10 at 0.3."""
    return max(SLOWEST, min(USUAL, round(USUAL * cpu_share / _CORES_NEEDED)))


def cpu_share() -> float:
    """Return the share of a core that this process gets now, also under a container's limit."""
    began, used = time.monotonic(), time.process_time()
    while (elapsed := time.monotonic() - began) < _MEASURED_FOR:
        pass
    return (time.process_time() - used) / elapsed
