"""Sample Status values: the situations that reports, metrics and the page are shown in."""

from report.samples.changes import counted, drained, hostile, large, switching
from report.samples.fleet import CLUSTERS, CONNECTION, NOW, ORGANIZATION, REPOSITORIES, fleet
from report.samples.healthy import all_healthy
from report.samples.parts import finding, image, runners_pending, verdict
from report.samples.situations import (
    blind,
    blocked,
    conflict,
    drifted,
    github_down,
    half_dead,
    killed,
    proposed,
    suspect,
)
from report.samples.switches import ended, history, left_behind, running

__all__ = [
    "CLUSTERS",
    "CONNECTION",
    "NOW",
    "ORGANIZATION",
    "REPOSITORIES",
    "all_healthy",
    "blind",
    "blocked",
    "conflict",
    "counted",
    "drained",
    "drifted",
    "ended",
    "finding",
    "fleet",
    "github_down",
    "half_dead",
    "history",
    "hostile",
    "image",
    "killed",
    "large",
    "left_behind",
    "proposed",
    "runners_pending",
    "running",
    "suspect",
    "switching",
    "verdict",
]
