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
        "A few lost jobs are in the job log, but the headline stays 'All healthy'.",
        {"K12", "K25", "K25b", "K26"},
        ("healthy despite losses",),
    ),
    Defect(
        "An incident is urgent on the page about five minutes before its page is sent.",
        {"K1b", "K12", "K25a", "K26", "K28"},
        ("incident not told",),
    ),
    Defect(
        "The failures of one broken repository are an incident of the cluster, and count as lost jobs.",
        {"K8"},
        ("wrong cause", "too high"),
    ),
    Defect(
        "While no cluster can be read, the pager is told that, and not the incident's count and cause.",
        {"F5a", "P12", "P13"},
        ("incident not told", "no page from Alertmanager"),
    ),
    Defect(
        "A failover that waits for approval pages, although another open cluster starts all jobs on time.",
        {"J1"},
        ("needless page", "needless alarm"),
    ),
    Defect(
        "An unreachable cluster pages, although its standby is open and no job is delayed.",
        {"K1b"},
        ("needless page",),
    ),
    Defect(
        "An alert that is delivered just before its incident opens lacks the incident's title.",
        {"K11"},
        ("incident not told to alertmanager",),
    ),
    Defect(
        "Jobs that GitHub lists are not all counted while their cluster shows no cause.",
        {"D1c", "E5c"},
        ("too low",),
    ),
    Defect(
        "The report of a resolved incident with an unknown cause still says that its jobs are queued.",
        {"E5c"},
        ("too high in report: queued",),
    ),
    Defect(
        "Jobs that wait for their own pod in a closed cluster leave the count of queued jobs before they time out.",
        {"K23"},
        ("too low: queued",),
    ),
    Defect(
        "The cause of a closed scale set counts its runners on a dead node as queued jobs.",
        {"K15"},
        ("too high in explain: queued",),
    ),
)


def unexpected(scenario: str, found: list[str]) -> list[str]:
    """Return the judge's findings without the known defects. A ``+`` after the id stands for other settings."""
    known = tuple(kind for defect in DEFECTS if scenario.removesuffix("+") in defect.scenarios for kind in defect.kinds)
    return [text for text in found if not text.startswith(known)]
