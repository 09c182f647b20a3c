"""Metrics of the daemon itself: leadership, clock, store, configuration, polls, notifications and recording."""

import platform

from monitor.metrics.exposition import Samples, counter, gauge
from monitor.model.status import Status

BUILD_INFO = gauge("build_info", "Always 1. Labels hold the arc-monitor and Python versions.", "version", "python")
STORE_INFO = gauge(
    "store_info", "Always 1. The store label is a random ID that all replicas of an installation share.", "store"
)
LEADER = gauge("leader", "Whether this replica is the leader (1) or not (0).")
LEASED = gauge(
    "lease_last_success_timestamp_seconds",
    "Unix time at which this replica last renewed or read the leader lease. Absent if it never has.",
)
START = gauge("start_timestamp_seconds", "Unix time at which this process started monitoring.")
CYCLE = gauge("cycle_timestamp_seconds", "Unix time of the latest cycle.")
CYCLE_LATE = gauge("cycle_late_seconds", "Delay of the latest cycle, in seconds.")
CLOCK_JUMP = gauge(
    "clock_jump_seconds", "Size of the wall clock jump since the previous cycle, or 0 if there was none."
)
QUIET_UNTIL = gauge("quiet_until_timestamp_seconds", "Unix time until which automatic switches are on hold.")
STORE_WRITABLE = gauge("store_writable", "Whether the last write to the store succeeded (1) or not (0).")
CONFIG_RELOAD = gauge(
    "config_last_reload_successful", "Whether the last configuration reload succeeded (1) or not (0)."
)
CONFIG_RELOADED = gauge(
    "config_last_reload_success_timestamp_seconds", "Unix time of the last successful configuration load."
)
CONFIG_DIFFERS = gauge(
    "config_differences",
    "Number of differences from the leader's configuration. Includes running switches for pools that this replica "
    "lacks.",
)
KILL_SWITCH = gauge("kill_switch", "Whether the kill switch is on (1) or off (0).")
GAP = gauge(
    "gap", "1 for each part of a data source that could not be read. Its state is treated as unknown.", "source", "part"
)

CREDENTIAL_START = gauge(
    "credential_start_timestamp_seconds",
    "Unix time at which the cluster credential became valid. Absent if it has no known expiry.",
    "cluster",
)
CREDENTIAL_EXPIRY = gauge(
    "credential_expiry_timestamp_seconds",
    "Unix time at which the cluster credential expires. Absent if it renews automatically or has no known expiry.",
    "cluster",
)

POLLS = counter("polls_total", "Total polls of the target.", "target")
POLL_FAILURES = counter("poll_failures_total", "Total failed polls of the target.", "target")
POLL_SKIPPED = counter(
    "poll_skipped_total", "Total polls skipped because the previous one was still running.", "target"
)
POLL_SUCCESS = gauge(
    "poll_last_success_timestamp_seconds",
    "Unix time of the last successful poll. Absent before the first one.",
    "target",
)
POLL_DURATION = gauge("poll_duration_seconds", "Duration of the latest poll, in seconds.", "target")
POLL_LATE = gauge("poll_late_seconds", "Start delay of the latest poll, in seconds.", "target")

NOTIFY_PENDING = gauge("notify_pending", "Alerts waiting to be delivered to the receiver.", "receiver")
NOTIFY_FAILURES = counter("notify_failures_total", "Total failed deliveries to the receiver.", "receiver")
NOTIFY_SUCCESS = gauge(
    "notify_last_success_timestamp_seconds",
    "Unix time of the last successful delivery to the receiver. Absent before the first one.",
    "receiver",
)

RECORDING_FAILURES = counter(
    "recording_failures_total",
    "Total cycles that could not be written to the flight recording. Absent if recording is off.",
)
RECORDED = gauge(
    "recording_last_success_timestamp_seconds",
    "Unix time of the last cycle written to the flight recording. Absent before the first one.",
)


def samples(status: Status) -> Samples:
    """Return the samples of the daemon."""
    observer = status.snapshot.observer
    yield BUILD_INFO(status.version, platform.python_version(), value=1)
    if status.records.store_id:
        yield STORE_INFO(status.records.store_id, value=1)
    yield LEADER(value=status.leader)
    if status.leased_at is not None:
        yield LEASED(value=status.leased_at)
    yield START(value=observer.started_at)
    yield CYCLE(value=status.at)
    yield CYCLE_LATE(value=observer.cycle_late)
    yield CLOCK_JUMP(value=observer.clock_jump)
    yield QUIET_UNTIL(value=status.assessment.quiet_until)
    yield STORE_WRITABLE(value=observer.store_writable)
    yield CONFIG_RELOAD(value=not observer.config.refused)
    yield CONFIG_RELOADED(value=observer.config.at)
    yield CONFIG_DIFFERS(value=len(status.config_differs))
    yield KILL_SWITCH(value=bool(status.stopped))
    yield from _gaps(status)
    for name, seen in status.snapshot.clusters.items():
        if seen.credential is not None:
            yield CREDENTIAL_START(name, value=seen.credential.since)
            yield CREDENTIAL_EXPIRY(name, value=seen.credential.until)
    yield from _polls(status)
    yield from _deliveries(status)
    yield from _recording(status)


def _gaps(status: Status) -> Samples:
    sources = [(f"cluster/{name}", seen.gaps) for name, seen in status.snapshot.clusters.items()]
    sources += [(f"github/{name}", seen.gaps) for name, seen in status.snapshot.github.items()]
    for source, gaps in sources:
        for part in dict.fromkeys(gap.part for gap in gaps):
            yield GAP(source, part, value=1)


def _polls(status: Status) -> Samples:
    for target, poll in status.polls.items():
        yield POLLS(target, value=poll.polls)
        yield POLL_FAILURES(target, value=poll.failures)
        yield POLL_SKIPPED(target, value=poll.skipped)
        yield POLL_DURATION(target, value=poll.last_took)
        yield POLL_LATE(target, value=poll.late)
        if poll.last_success_at is not None:
            yield POLL_SUCCESS(target, value=poll.last_success_at)


def _deliveries(status: Status) -> Samples:
    for delivery in status.deliveries:
        yield NOTIFY_PENDING(delivery.receiver, value=delivery.pending)
        yield NOTIFY_FAILURES(delivery.receiver, value=delivery.failures)
        if delivery.last_success_at is not None:
            yield NOTIFY_SUCCESS(delivery.receiver, value=delivery.last_success_at)


def _recording(status: Status) -> Samples:
    if status.recorded is None:
        return
    yield RECORDING_FAILURES(value=status.recorded.failures)
    if status.recorded.last_success_at is not None:
        yield RECORDED(value=status.recorded.last_success_at)
