"""Prometheus metrics, made from the newest Status alone, so stale values are never exposed.

Each module has one family: its definitions, and the function that returns its samples.
"""

from collections.abc import Callable
from itertools import chain
from types import ModuleType

from monitor.metrics import github, health, jobs, members, pools, process, records, switches
from monitor.metrics.exposition import Kind, Metric, Rendered, Samples, rendered
from monitor.model.status import Status

FAMILIES = {
    "Daemon": process,
    "Health and findings": health,
    "Pools and decisions": pools,
    "Queue time, runner hours and incidents": records,
    "Members": members,
    "Jobs": jobs,
    "Switches": switches,
    "GitHub": github,
}


def metrics_of(family: ModuleType) -> tuple[Metric, ...]:
    """Return the metrics that a module defines, in their order."""
    return tuple(value for value in vars(family).values() if isinstance(value, Metric))


METRICS = tuple(chain.from_iterable(map(metrics_of, FAMILIES.values())))


def samples(status: Status) -> Samples:
    """Return all samples of one cycle."""
    yield from chain.from_iterable(family.samples(status) for family in FAMILIES.values())


def render(status: Status, pause: Callable[[], None] = lambda: None) -> Rendered:
    """Return one cycle's metrics as bytes.

    This is slow for a large fleet, so call it off the event loop. It then calls ``pause`` between parts of the work.
    """
    return rendered(METRICS, samples(status), pause)


__all__ = ["FAMILIES", "METRICS", "Kind", "Metric", "Rendered", "metrics_of", "render", "samples"]
