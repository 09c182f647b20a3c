"""The settings that ``config init`` and ``check`` recommend for pools in mode ``auto``."""

import glob
from collections.abc import Iterable
from dataclasses import dataclass

from monitor.model.fleet import Overflow, RescueMode


@dataclass(frozen=True, slots=True)
class Recommended:
    """A key of a pool, its recommended value, and what that gains and costs, in whole sentences."""

    key: str
    value: str
    gain: str
    cost: str


OVERFLOW = Recommended(
    "overflow",
    Overflow.ON_LOAD,
    "Jobs start sooner, because the standby also opens when the active cluster is full or slow.",
    "You pay for standby runners at peak times, and jobs run there even without an outage.",
)
RESCUE = Recommended(
    "rescue",
    RescueMode.AUTO,
    "Stranded jobs of pull requests, branches and schedules are re-run instead of staying queued for up to a day.",
    "The daemon cancels workflow runs and needs 'Actions: write'. Restrict it with automation.rescue_repositories.",
)

REPEATABLE_GAIN = "Their stranded runs are re-run at once, instead of after their slowest job."
REPEATABLE_COST = "The daemon may interrupt their jobs and repeat failed ones. List only workflows that deploy nothing."
"""What ``automation.repeatable_workflows`` gains and costs."""


def patterns(files: Iterable[str]) -> list[str]:
    """Return patterns that match these workflow files and no others, even if a name contains ``*``."""
    return sorted({glob.escape(file) for file in files})
