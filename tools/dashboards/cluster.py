"""Dashboard of a cluster: its listeners, why they exit, and its capacity."""

from typing import Any

from tools.dashboards.builder import dashboard
from tools.dashboards.panel import Panel
from tools.dashboards.words import HEALTH, RUNNER_STATES, WHERE, findings, health, member, member_health, readable


def cluster_detail() -> dict[str, Any]:
    """Return the dashboard with details of the selected clusters."""
    return dashboard(
        "arc-monitor: cluster detail",
        "arc-monitor-cluster",
        "Cluster health, listener restarts, runner capacity and polling.",
        {"Health": _health(), "Listeners": _listeners(), "Capacity": _capacity(), "Polling": _polling()},
    )


def _health() -> list[Panel]:
    return [
        Panel(
            "Cluster",
            "Health of the cluster's API server and ARC controller.",
            "state-timeline",
            {"{{cluster}}": health("arc_monitor_cluster_health", "cluster, region", 'cluster=~"$cluster"')},
            width=12,
            mapping=HEALTH,
        ),
        Panel(
            "Scale sets",
            "Health of each pool in the cluster.",
            "state-timeline",
            {WHERE: readable(member_health())},
            width=12,
            mapping=HEALTH,
            leads_to="arc-monitor-pool",
        ),
        Panel(
            "Findings",
            "Active findings for the cluster and its scale sets. Click a code to open its runbook.",
            "table",
            {"finding": findings("code, subject, severity, reaction, rank", 'cluster=~"$cluster", pool=~"$pool|"')},
            width=24,
            height=6,
            empty="No findings reported",
        ),
    ]


def _listeners() -> list[Panel]:
    return [
        Panel(
            "Listener starts",
            "Listener starts within the churn window, counted by pod UID. A healthy listener runs for days without "
            "restarting.",
            "timeseries",
            {WHERE: member("arc_monitor_listener_starts")},
            unit="none",
            width=12,
            decimals=0,
        ),
        Panel(
            "Listener findings",
            "Findings about listeners, sessions, credentials and scale sets. These usually explain listener restarts.",
            "table",
            {
                "cause": findings(
                    "code, subject, severity",
                    'code=~".*(Listener|Session|Conflict|ScaleSet|Credentials).*", cluster=~"$cluster"',
                )
            },
            width=12,
            empty="No findings reported",
        ),
    ]


def _capacity() -> list[Panel]:
    return [
        Panel(
            "Ephemeral runners by state",
            "Desired, pending, running and failed runners, as reported by ARC.",
            "timeseries",
            {
                "{{cluster}} {{state}}": "sum by (cluster, state) (max by (pool, cluster, state) "
                '(arc_monitor_ephemeral_runners{cluster=~"$cluster", pool=~"$pool"}))'
            },
            unit="none",
            width=12,
            colours=RUNNER_STATES,
        ),
        Panel(
            "Missing runners",
            "Requested runners minus running runners. Rises when jobs are assigned but runners aren't starting.",
            "timeseries",
            {WHERE: member("arc_monitor_unfilled_runners")},
            unit="none",
            width=12,
        ),
    ]


def _polling() -> list[Panel]:
    return [
        Panel(
            "Poll duration",
            "Duration of the latest poll of the cluster, capped by the request timeout.",
            "timeseries",
            {"{{target}}": 'max by (target) (arc_monitor_poll_duration_seconds{target=~"cluster/($cluster)"})'},
            unit="s",
        ),
        Panel(
            "Time since last successful poll",
            "When the data gets too old, the cluster's state is treated as unknown.",
            "timeseries",
            {
                "{{target}}": "time() - max by (target) "
                '(arc_monitor_poll_last_success_timestamp_seconds{target=~"cluster/($cluster)"})'
            },
            unit="s",
            alarm=600,
        ),
        Panel(
            "Missing data",
            "Data that the latest poll couldn't read. It is treated as unknown, not as a failure.",
            "table",
            {"gap": 'max by (source, part) (arc_monitor_gap{source=~"cluster/($cluster)"})'},
            empty="No gaps reported",
        ),
    ]
