"""Dashboard of the daemon: its polls, cycles, leader and resource usage."""

from typing import Any

from tools.dashboards.builder import dashboard
from tools.dashboards.panel import Panel
from tools.dashboards.words import HEALTH, LEADER, YES_NO

_DAEMON_ONLY = "and on (instance, job) arc_monitor_build_info"


def daemon() -> dict[str, Any]:
    """Return the dashboard that shows whether the others are reliable."""
    return dashboard(
        "arc-monitor: daemon",
        "arc-monitor-daemon",
        "Daemon health, leader election, polling and resource usage.",
        {"Health": _health(), "Polls": _polls(), "Resource usage": _resources()},
        variables=(),
    )


def _health() -> list[Panel]:
    return [
        Panel(
            "Daemon health",
            "Result of the daemon's self-checks. Automatic failover is on hold while it has no reliable data.",
            "state-timeline",
            {"{{instance}}": "max by (instance) (arc_monitor_observer_health)"},
            mapping=HEALTH,
        ),
        Panel(
            "Leader",
            "Only the leader makes changes. There should be exactly one.",
            "state-timeline",
            {"{{instance}}": "max by (instance) (arc_monitor_leader)"},
            mapping=LEADER,
        ),
        Panel(
            "Store writable",
            "Failover is unavailable while the daemon can't write to its store.",
            "state-timeline",
            {"{{instance}}": "min by (instance) (arc_monitor_store_writable)"},
            mapping=YES_NO,
        ),
        Panel(
            "Cycle delay",
            "How late each cycle ran. A long delay briefly puts automatic failover on hold.",
            "timeseries",
            {"{{instance}}": "max by (instance) (arc_monitor_cycle_late_seconds)"},
            unit="s",
            alarm=7.5,
        ),
        Panel(
            "Time since last cycle",
            "Age of the data in all other panels.",
            "timeseries",
            {"{{instance}}": "time() - max by (instance) (arc_monitor_cycle_timestamp_seconds)"},
            unit="s",
            alarm=120,
        ),
        Panel(
            "Time since last lease check",
            "Time since each replica last renewed or read the leader lease. A replica that can't read it can't take "
            "over.",
            "timeseries",
            {"{{instance}}": "time() - max by (instance) (arc_monitor_lease_last_success_timestamp_seconds)"},
            unit="s",
            alarm=300,
        ),
        Panel(
            "Time since last recorded cycle",
            "If this keeps rising, the flight recording has stopped and this period can't be replayed.",
            "timeseries",
            {"{{instance}}": "time() - max by (instance) (arc_monitor_recording_last_success_timestamp_seconds)"},
            unit="s",
            alarm=300,
            needs="a flight recording",
        ),
        Panel(
            "Last config reload successful",
            "After a failed reload the previous configuration stays in use, but a restart would fail.",
            "state-timeline",
            {"{{instance}}": "min by (instance) (arc_monitor_config_last_reload_successful)"},
            mapping=YES_NO,
        ),
        Panel(
            "Versions",
            "Version of each replica. They should differ only during a rollout.",
            "table",
            {"version": "max by (instance, version, python) (arc_monitor_build_info)"},
        ),
    ]


def _polls() -> list[Panel]:
    return [
        Panel(
            "Failed polls",
            "Failed polls per second, by target.",
            "timeseries",
            {"{{target}}": "sum by (target) (rate(arc_monitor_poll_failures_total[$__rate_interval])) > 0"},
            unit="reqps",
            empty="No failed polls reported",
        ),
        Panel(
            "Poll duration",
            "Duration of the latest poll, by target.",
            "timeseries",
            {"{{target}}": "max by (target) (arc_monitor_poll_duration_seconds)"},
            unit="s",
        ),
        Panel(
            "Time since last successful poll",
            "Age of the latest successful poll, by target.",
            "timeseries",
            {"{{target}}": "time() - max by (target) (arc_monitor_poll_last_success_timestamp_seconds)"},
            unit="s",
            alarm=600,
        ),
        Panel(
            "Poll delay",
            "How late the latest poll started, by target.",
            "timeseries",
            {"{{target}}": "max by (target) (arc_monitor_poll_late_seconds)"},
            unit="s",
        ),
        Panel(
            "Skipped polls",
            "Polls per second that were skipped because the previous one was still running.",
            "timeseries",
            {"{{target}}": "sum by (target) (rate(arc_monitor_poll_skipped_total[$__rate_interval])) > 0"},
            unit="reqps",
            empty="No skipped polls reported",
        ),
        Panel(
            "Undelivered alerts",
            "Alerts waiting to be delivered. If this stays above zero, the receiver is timing out or rejecting them.",
            "timeseries",
            {"{{receiver}}": "max by (receiver) (arc_monitor_notify_pending)"},
            unit="none",
            alarm=1,
            needs="a receiver for notifications",
        ),
        Panel(
            "Missing data",
            "Data that the latest poll couldn't read. It is treated as unknown, not as a failure.",
            "table",
            {"gap": "max by (source, part) (arc_monitor_gap)"},
            width=24,
            height=6,
            empty="No gaps reported",
        ),
    ]


def _resources() -> list[Panel]:
    return [
        Panel(
            "CPU",
            "CPU cores used by the daemon.",
            "timeseries",
            {"{{instance}}": f"rate(process_cpu_seconds_total[$__rate_interval]) {_DAEMON_ONLY}"},
            unit="short",
            decimals=2,
            width=12,
        ),
        Panel(
            "Memory",
            "Resident memory of the daemon.",
            "timeseries",
            {"{{instance}}": f"process_resident_memory_bytes {_DAEMON_ONLY}"},
            unit="bytes",
            width=12,
        ),
    ]
