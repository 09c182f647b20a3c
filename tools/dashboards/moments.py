"""List the act in which each panel has data, in a test with a real Prometheus.

The test plays the demo's story and further acts of ``tests/support/alerting/play.py``. Panels that are not listed have
data in ``REST``.
"""

from collections.abc import Mapping

REST = "Operator commands"
CONFLICT = "Session conflict"
RUNNER_OUTAGE = "Runner outage"
RETURN = "Recovery"
FAILBACK = "Planned failback"
GITHUB = "GitHub is degraded"
BLIND = "The daemon loses visibility"

BY_ARC = "ARC's listeners are scraped too"
"""Not in the story: panels of metrics that ARC itself exports."""

BY_KUBELET = "Kubelets are scraped too"
"""Not in the story either: panels that join the kubelet's metrics."""

MOMENTS: Mapping[str, Mapping[str, str]] = {
    "fleet-overview": {"Checklist": CONFLICT, "Findings": CONFLICT, "Job startup time": BY_ARC},
    "pool-detail": {
        "Blocks": RUNNER_OUTAGE,
        "Findings": CONFLICT,
        "Gate drift": FAILBACK,
        "Fenced": RETURN,
        "Failed readiness checks": RETURN,
        "CPU by workflow": BY_KUBELET,
        "Memory by workflow": BY_KUBELET,
        "Peak memory by job": BY_KUBELET,
    },
    "cluster-detail": {
        "Findings": CONFLICT,
        "Listener findings": CONFLICT,
        "Missing data": BLIND,
    },
    "github": {"Runner problems": RUNNER_OUTAGE},
    "switches": {
        "In progress": FAILBACK,
        "Elapsed time": FAILBACK,
        "Blocks": RUNNER_OUTAGE,
        "Overflow and load shedding": RUNNER_OUTAGE,
    },
    "daemon": {
        "Failed polls": GITHUB,
        "Skipped polls": BLIND,
        "Missing data": BLIND,
    },
}
"""Acts by dashboard and panel."""


def moment(dashboard: str, title: str) -> str:
    """Return the act in which a panel has data."""
    return MOMENTS.get(dashboard, {}).get(title, REST)
