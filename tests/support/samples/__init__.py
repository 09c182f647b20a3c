"""Sample Status values: the situations that reports, metrics and the page are shown in."""

from support.samples.changes import counted, drained, hostile, large, switching
from support.samples.fleet import CLUSTERS, CONNECTION, NOW, ORGANIZATION, REPOSITORIES, fleet
from support.samples.healthy import all_healthy
from support.samples.parts import finding, image, runners_pending, verdict
from support.samples.situations import (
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
from support.samples.switches import ended, history, left_behind, running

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
