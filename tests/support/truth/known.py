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
        "A cluster that is down or unreachable pages, although another open cluster starts all jobs on time.",
        {"B1b", "J1", "K1b", "1:67", "2:28"},
        ("needless page", "needless alarm"),
    ),
    Defect(
        "A restart of the daemon begins the wait for a page again.",
        {"F13"},
        ("incident not told",),
    ),
    Defect(
        "During an outage, a minute without the cluster's API replaces the incident's cause with 'Cluster is down'.",
        {"E5b"},
        ("wrong cause",),
    ),
    Defect(
        "Some jobs that GitHub lists are not counted, while their cluster shows no cause or all clusters have failed.",
        {"D1c", "E5c", "P25", "P28", "W10"},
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
    Defect(
        "The state of a closed scale set counts the runners that ARC still asks for as queued jobs.",
        {"K15", "8817:264"},
        ("too high in explain: queued",),
    ),
)


def unexpected(scenario: str, found: list[str]) -> list[str]:
    """Return the judge's findings without the known defects. A ``+`` after the id stands for other settings."""
    known = tuple(kind for defect in DEFECTS if scenario.removesuffix("+") in defect.scenarios for kind in defect.kinds)
    return [text for text in found if not text.startswith(known)]
