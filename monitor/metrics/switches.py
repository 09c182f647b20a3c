"""Metrics of switches: their number, outcome and duration, and which one is running."""

from collections import Counter

from monitor.metrics.exposition import Samples, counter, gauge, histogram
from monitor.model.status import Status
from monitor.model.switch import Outcome, SwitchKind
from monitor.records.queue import owed_runs

TOTAL = counter(
    "switches_total",
    "Total switches that have ended since this process started, by kind and outcome.",
    "kind",
    "outcome",
)
DURATION = histogram(
    "switch_duration_seconds",
    "Duration of switches that have ended since this process started, in seconds.",
    "kind",
    buckets=(5.0, 10.0, 30.0, 60.0, 120.0, 300.0, 600.0, 1800.0),
)
RUNNING = gauge("switch_running", "1 for each pool with a switch in progress.", "pool", "kind")
RUNNING_SINCE = gauge(
    "switch_start_timestamp_seconds", "Unix time at which the current switch started.", "pool", "kind"
)
LAST_END = gauge(
    "last_switch_end_timestamp_seconds",
    "Unix time at which the pool's last switch ended. Labels hold its kind and outcome.",
    "pool",
    "kind",
    "outcome",
)
RERUNS_OWED = gauge(
    "reruns_owed", "Workflow runs that were cancelled for a re-run which has not started. Omitted if zero.", "pool"
)
RERUNS_OVERDUE = gauge("reruns_overdue", "Owed re-runs that should have started by now. Omitted if zero.", "pool")


def samples(status: Status) -> Samples:
    """Return the samples of switches. Every kind and outcome exists from the start, so that increases are visible."""
    counts = Counter((end.kind, end.outcome) for end in status.ends.counted)
    for kind in SwitchKind:
        for outcome in Outcome:
            yield TOTAL(kind, outcome, value=counts[kind, outcome])
    for end in status.ends.counted:
        yield DURATION(end.kind, value=end.took)
    for pool, end in status.ends.newest.items():
        if pool in status.fleet.pools:
            yield LAST_END(pool, end.kind, end.outcome, value=end.at)
    for intent in status.running:
        for pool in intent.pools:
            yield RUNNING(pool, intent.kind, value=1)
            yield RUNNING_SINCE(pool, intent.kind, value=intent.created_at)
    for family, overdue in ((RERUNS_OWED, False), (RERUNS_OVERDUE, True)):
        for pool, runs in owed_runs.by_pool(status, overdue=overdue).items():
            yield family(pool, value=len(runs))
