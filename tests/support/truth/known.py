"""Where the daemon is known to say something wrong. Remove an entry together with its defect."""

from collections.abc import Collection
from typing import NamedTuple


class Defect(NamedTuple):
    """What is wrong, the scenarios that show it, and how the judge's findings about it begin."""

    reason: str
    scenarios: Collection[str]
    kinds: tuple[str, ...]


DEFECTS = (
    Defect(
        "The failures of one broken repository are an incident of the cluster for a moment.",
        {"K8"},
        ("wrong cause",),
    ),
    Defect(
        "An unreachable cluster pages while the standby is open, if GitHub shows no job that could prove it.",
        {"K1b"},
        ("needless page",),
    ),
    Defect(
        "A restart of the daemon begins the wait for a page again.",
        {"F13"},
        ("incident not told",),
    ),
    Defect(
        "Some jobs that GitHub lists are not counted, while their cluster shows no cause or all clusters have failed.",
        {"D1c", "E5c", "P25", "W10"},
        ("too low: queued", "too low: jobs delayed", "too low: job-minutes"),
    ),
    Defect(
        "Jobs that were lost with a region are not counted if GitHub ends them before any failover.",
        {"P27", "W2", "1:67"},
        ("too low: lost",),
    ),
    Defect(
        "Jobs that wait for their own pod in a closed cluster leave the count of queued jobs before they time out.",
        {"K23"},
        ("too low: queued",),
    ),
)


def unexpected(scenario: str, found: list[str]) -> list[str]:
    """Return the judge's findings without the known defects. A ``+`` after the id stands for other settings."""
    known = tuple(kind for defect in DEFECTS if scenario.removesuffix("+") in defect.scenarios for kind in defect.kinds)
    return [text for text in found if not text.startswith(known)]
