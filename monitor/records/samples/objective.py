"""A pool's queue-time objective, and what was achieved of it."""

import math

from monitor.model.fleet import Fleet, Pool
from monitor.model.flow import WAITS
from monitor.records.schema import ObjectiveDoc

WHOLE = 0.98
"""Coverage from which the jobs that were seen stand for all."""


def objective_seconds(fleet: Fleet, pool: Pool) -> int:
    """Return the objective's queue time, rounded down to a bound of ``WAITS``, by which jobs are counted."""
    wanted = pool.policy.objective_within or fleet.thresholds.queue_age
    return max((bound for bound in WAITS if bound <= wanted), default=WAITS[0])


def objective_doc(
    fleet: Fleet, pool: Pool, jobs: int, on_time: int, *, estimated: bool, coverage: float = 1.0
) -> ObjectiveDoc:
    """Return a pool's objective and result. The percentage is rounded down, so that a miss never looks like a hit."""
    within, percent = objective_seconds(fleet, pool), float(pool.policy.objective_percent)
    covered = math.floor(1000 * coverage) / 10
    if not jobs:
        return ObjectiveDoc(within, percent, 0, None, None, coverage=covered)
    on_time = max(0, on_time)  # see ``Sample.overturned``
    achieved, met = math.floor(10_000 * on_time / jobs) / 100, 100 * on_time >= percent * jobs
    return ObjectiveDoc(within, percent, jobs, achieved, None if met and coverage < WHOLE else met, estimated, covered)
