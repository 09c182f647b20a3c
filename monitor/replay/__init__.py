"""Replay recorded cycles, and simulate faults that have not happened. Pure.

It runs the same ``assess`` and ``decide`` as the daemon.
"""

from monitor.replay.replay import (
    FAULTS,
    DecisionChange,
    Imagined,
    ReplayedCycle,
    changes,
    horizon_of,
    imagine,
    parse,
    replay_changing_frames,
    replay_frames,
)

__all__ = [
    "FAULTS",
    "DecisionChange",
    "Imagined",
    "ReplayedCycle",
    "changes",
    "horizon_of",
    "imagine",
    "parse",
    "replay_changing_frames",
    "replay_frames",
]
