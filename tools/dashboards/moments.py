"""List the act in which each panel has data, in a test with a real Prometheus.

The test plays the demo's story and further acts of ``tests/alerting/play.py``. Panels that are not listed have data in
``REST``.
"""

from collections.abc import Mapping

REST = "What people ask for"
CONFLICT = "A session conflict"
HALF_DEAD = "A half-dead region"
RETURN = "The region returns"
FAILBACK = "The planned failback"
GITHUB = "GitHub is unwell"
BLIND = "The observer is blind"

BY_ARC = "ARC's listeners are scraped too"
"""Not in the story: panels of metrics that ARC itself exports."""

MOMENTS: Mapping[str, Mapping[str, str]] = {
    "fleet-overview": {"Findings": CONFLICT, "How long jobs take to start": BY_ARC},
    "pool-detail": {
        "What blocks a switch": HALF_DEAD,
        "Findings": CONFLICT,
        "Gates not as desired": FAILBACK,
        "Fenced": RETURN,
        "Readiness checks that fail": RETURN,
    },
    "cluster-detail": {
        "Findings": CONFLICT,
        "What is said of listeners": CONFLICT,
        "Parts that could not be read": BLIND,
    },
    "github": {"Runners that do not run": HALF_DEAD},
    "switches": {
        "Running": FAILBACK,
        "Running for": FAILBACK,
        "Blocks": HALF_DEAD,
        "Overflow and load shedding": HALF_DEAD,
    },
    "daemon": {
        "Polls that fail": GITHUB,
        "Polls left out": BLIND,
        "Parts that could not be read": BLIND,
    },
}
"""Acts by dashboard and panel."""


def moment(dashboard: str, title: str) -> str:
    """Return the act in which a panel has data."""
    return MOMENTS.get(dashboard, {}).get(title, REST)
