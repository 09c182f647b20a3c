"""Dashboard of the fleet: health of clusters and GitHub, desired and actual gates, and decisions."""

from typing import Any

from monitor.model.verdict import Health
from tools.dashboards.builder import dashboard
from tools.dashboards.panel import Panel
from tools.dashboards.records import lost_jobs, pool_states, present, problems, queue, runner_hours
from tools.dashboards.words import (
    DECISION,
    ENDS,
    FORECAST,
    GATE,
    HEALTH,
    STANDBY,
    TOKEN,
    WANTED,
    WHERE,
    YES_NO,
    by_region,
    findings,
    health,
    leaders,
    leaders_of_pool,
    member,
    member_health,
    of_standbys,
    readable,
)

_RED_ABOVE_ZERO = [(None, "green"), (1.0, "red")]
_LISTENERS = "a Prometheus that scrapes ARC's listeners"


def fleet_overview() -> dict[str, Any]:
    """Return the dashboard that an on-call engineer opens first. Its first screen needs only one cluster."""
    return dashboard(
        "arc-monitor: fleet overview",
        "arc-monitor-fleet",
        "Queue times, cluster and GitHub health, and the active cluster for each pool.",
        {
            "User impact": [*present(), pool_states(), *queue()],
            "Overview": _overview(),
            "Incidents and checklist": problems(),
            "Scale sets": _members(),
            "Jobs and runners": [*_jobs(), lost_jobs()],
            "Runner hours": runner_hours(),
            f"Failover (needs {STANDBY})": [*_failover(), *_gates()],
            f"Job startup (needs {_LISTENERS})": [_startup_time()],
        },
    )


def _unhealthy_clusters() -> str:
    """Return the query for the clusters that the status page does not count as healthy."""
    # During an outage of GitHub no job starts anywhere, which says nothing about a cluster.
    github_down = f"{health('arc_monitor_github_health', 'connection')} == {Health.FAILED.value}"
    scale_sets = f"({health('arc_monitor_member_health', 'pool, cluster')} unless on () {github_down})"
    return f"sum(max by (cluster) ({health('arc_monitor_cluster_health', 'cluster')} or {scale_sets}) > bool 0)"


def _overview() -> list[Panel]:
    return [
        Panel(
            "arc-monitor",
            "Result of the daemon's self-checks. Automatic failover is on hold while it has no reliable data.",
            "stat",
            {"observer": health("arc_monitor_observer_health", "installation, job")},
            height=4,
            mapping=HEALTH,
            leads_to="arc-monitor-daemon",
        ),
        Panel(
            "Unhealthy clusters",
            "Clusters that are degraded, down or have no data, or that have such a scale set.",
            "stat",
            {"clusters": _unhealthy_clusters()},
            unit="none",
            height=4,
            steps=_RED_ABOVE_ZERO,
            leads_to="arc-monitor-cluster",
        ),
        Panel(
            "Unhealthy scale sets",
            "Scale sets that are degraded, down or have no data, counted once per cluster.",
            "stat",
            {"members": f"sum({health('arc_monitor_member_health', 'installation, pool, cluster')} > bool 0)"},
            unit="none",
            height=4,
            steps=_RED_ABOVE_ZERO,
            leads_to="arc-monitor-pool",
        ),
        Panel(
            "Findings",
            "The primary finding for each affected subject. Click a code to open its runbook.",
            "table",
            {
                "finding": findings(
                    "code, subject, severity, reaction", 'rank="chosen", pool=~"$pool|", cluster=~"$cluster|"'
                )
            },
            width=20,
            height=6,
            empty="No findings reported",
        ),
        Panel(
            "GitHub",
            "Health of each GitHub connection. Automatic failover is on hold while GitHub is unhealthy.",
            "stat",
            {"{{connection}}": health("arc_monitor_github_health", "connection")},
            width=4,
            height=6,
            mapping=HEALTH,
            leads_to="arc-monitor-github",
            needs=TOKEN,
        ),
    ]


def _failover() -> list[Panel]:
    return [
        Panel(
            "Switches needed",
            "Pools that need a switch, including those with one in progress.",
            "stat",
            {"pools": f"sum({leaders('arc_monitor_switch_wanted', 'installation, pool')})"},
            unit="none",
            height=4,
            steps=[(None, "green"), (1.0, "purple")],
            leads_to="arc-monitor-switches",
        ),
        Panel(
            "Standbys not ready",
            "Standbys that couldn't take over right now. Jobs are not affected yet, but failover to them isn't "
            "possible.",
            "stat",
            {
                "members": "sum(max by (pool, cluster) (arc_monitor_member_ready) == bool 0 "
                "and on (pool, cluster) max by (pool, cluster) (arc_monitor_gate_wanted) == 0) "
                "or 0 * count(arc_monitor_member_health)"
            },
            unit="none",
            height=4,
            steps=[(None, "green"), (1.0, "orange")],
            leads_to="arc-monitor-pool",
        ),
        Panel(
            "If a region fails now",
            "Pools by predicted outcome: automatic failover, failover after approval, manual failover, or no standby.",
            "stat",
            {"{{outcome}}": "count by (outcome) (max by (pool, outcome) (arc_monitor_takeover))"},
            unit="none",
            height=4,
            decimals=0,
            leads_to="arc-monitor-pool",
            needs=FORECAST,
        ),
        Panel(
            "Ready to take over",
            "Whether each standby could run jobs right now. Unknown is shown as no.",
            "state-timeline",
            {WHERE: readable(of_standbys(member("arc_monitor_member_ready")))},
            width=24,
            height=6,
            mapping=YES_NO,
            leads_to="arc-monitor-pool",
            needs=STANDBY,
        ),
    ]


def _gates() -> list[Panel]:
    return [
        Panel(
            "Desired",
            "Desired state of each gate. Only a switch changes it.",
            "state-timeline",
            {WHERE: readable(member("arc_monitor_gate_wanted"))},
            mapping=WANTED,
        ),
        Panel(
            "Actual",
            "Actual state of each gate, as reported by GitHub. A gap means that the state couldn't be read.",
            "state-timeline",
            {WHERE: readable(member("arc_monitor_gate_open"))},
            mapping=GATE,
        ),
        Panel(
            "Decision",
            "arc-monitor's decision for each pool over time.",
            "state-timeline",
            {"{{pool}}": readable(leaders_of_pool("arc_monitor_decision"))},
            mapping=DECISION,
        ),
    ]


def _members() -> list[Panel]:
    return [
        Panel(
            "Health",
            "Confirmed health of each scale set.",
            "state-timeline",
            {WHERE: readable(member_health())},
            width=24,
            mapping=HEALTH,
            leads_to="arc-monitor-pool",
        ),
    ]


def _startup_time() -> Panel:
    return Panel(
        "Job startup time",
        "Job starts per minute by the time since their assignment, as reported by ARC. Long times suggest a full "
        "cluster or slow node startup.",
        "heatmap",
        {
            "{{le}}": "60 * sum by (le) (rate(gha_job_startup_duration_seconds_bucket"
            '{actions_github_com_scale_set_name=~"$pool|"}[$__rate_interval]))'
        },
        unit="s",
        width=24,
        needs=_LISTENERS,
    )


def _jobs() -> list[Panel]:
    return [
        Panel(
            "Jobs started per minute",
            "Job starts by region. After a failover, the load moves to another region.",
            "timeseries",
            {"{{region}}": by_region("arc_monitor_jobs_started_total")},
            needs=ENDS,
        ),
        Panel(
            "Jobs failed per minute",
            "Job failures by region. A spike in one region suggests broken runners there.",
            "timeseries",
            {"{{region}}": by_region("arc_monitor_jobs_total", 'result="failed", ')},
            needs=ENDS,
        ),
        Panel(
            "Missing runners",
            "Requested runners minus running runners. Rises when jobs are assigned but runners aren't starting.",
            "timeseries",
            {WHERE: member("arc_monitor_unfilled_runners")},
            unit="none",
        ),
    ]
