"""Dashboard of the fleet: health of clusters and GitHub, desired and actual gates, and decisions."""

from typing import Any

from monitor.model.fleet import Thresholds
from tools.dashboards.builder import Panel, dashboard
from tools.dashboards.records import problems, runner_hours
from tools.dashboards.words import (
    DECISION,
    ENDS,
    GATE,
    HEALTH,
    QUEUE,
    WANTED,
    WHERE,
    YES_NO,
    by_region,
    findings,
    health,
    leaders_of_member,
    leaders_of_pool,
    member,
    readable,
)

_WORRY = [(None, "green"), (1.0, "red")]


def fleet_overview() -> dict[str, Any]:
    """Return the dashboard that an on-call engineer opens first."""
    return dashboard(
        "arc-monitor: fleet overview",
        "arc-monitor-fleet",
        "Whether clusters or GitHub have a fault, which cluster serves which pool, and what was switched.",
        {
            "User impact": _impact(),
            "Overview": _glance(),
            "Incidents and checklist": problems(),
            "Gates: desired and actual": _gates(),
            "Members": _members(),
            "Jobs and runners": _jobs(),
            "Runner hours": runner_hours(),
        },
    )


def _glance() -> list[Panel]:
    return [
        Panel(
            "arc-monitor",
            "What the daemon holds of itself. Blind: it switches nothing.",
            "stat",
            {"observer": health("arc_monitor_observer_health", "job")},
            width=4,
            height=4,
            mapping=HEALTH,
            leads_to="arc-monitor-daemon",
        ),
        Panel(
            "GitHub",
            "The worst of all connections. Not healthy: it is GitHub, not us, and every switch is held.",
            "stat",
            {"{{connection}}": health("arc_monitor_github_health", "connection")},
            width=4,
            height=4,
            mapping=HEALTH,
            leads_to="arc-monitor-github",
        ),
        Panel(
            "Clusters not healthy",
            "How many clusters are degraded, failed or not known.",
            "stat",
            {"clusters": f"sum({health('arc_monitor_cluster_health', 'cluster')} > bool 0)"},
            unit="none",
            width=4,
            height=4,
            steps=_WORRY,
            leads_to="arc-monitor-cluster",
        ),
        Panel(
            "Members not healthy",
            "How many pools in a cluster are degraded, failed or not known.",
            "stat",
            {"members": "sum(pool_cluster:arc_monitor_member_health:max > bool 0)"},
            unit="none",
            width=4,
            height=4,
            steps=_WORRY,
            leads_to="arc-monitor-pool",
        ),
        Panel(
            "Switches wanted",
            "Pools whose switch is wanted, begun or not.",
            "stat",
            {"pools": "sum(pool_cluster:arc_monitor_switch_wanted:max)"},
            unit="none",
            width=4,
            height=4,
            steps=[(None, "green"), (1.0, "purple")],
            leads_to="arc-monitor-switches",
        ),
        Panel(
            "Standbys not ready",
            "Members meant to be shut that could not take over now. Protection is lost, though nothing is broken yet.",
            "stat",
            {
                "members": "sum(max by (pool, cluster) (arc_monitor_member_ready) == bool 0 "
                "and on (pool, cluster) max by (pool, cluster) (arc_monitor_gate_wanted) == 0) "
                "or 0 * count(arc_monitor_member_health)"
            },
            unit="none",
            width=4,
            height=4,
            steps=[(None, "green"), (1.0, "orange")],
            leads_to="arc-monitor-pool",
        ),
        Panel(
            "If a region fails now",
            "How many pools move by themselves, after approval or by an operator's command, and how many have no "
            "cluster that takes over, as the daemon would decide on the present state.",
            "stat",
            {"{{outcome}}": "count by (outcome) (max by (pool, outcome) (arc_monitor_takeover))"},
            unit="none",
            width=24,
            height=4,
            options={"colorMode": "none"},
            decimals=0,
            leads_to="arc-monitor-pool",
        ),
        Panel(
            "Findings",
            "Every named fault that explains a verdict now. The code leads to the runbook.",
            "table",
            {
                "finding": findings(
                    "code, subject, severity, reaction", 'rank="chosen", pool=~"$pool|", cluster=~"$cluster|"'
                )
            },
            width=24,
            height=6,
            instant=True,
        ),
    ]


def _gates() -> list[Panel]:
    return [
        Panel(
            "Wanted",
            "What is meant to be open. It changes only by a switch.",
            "state-timeline",
            {WHERE: readable(member("arc_monitor_gate_wanted"))},
            mapping=WANTED,
        ),
        Panel(
            "Actual",
            "Whether jobs reach a pool in a cluster, as read from GitHub. A hole means that it could not be read.",
            "state-timeline",
            {WHERE: readable(member("arc_monitor_gate_open"))},
            mapping=GATE,
        ),
        Panel(
            "Decision",
            "What is decided for each pool, over time.",
            "state-timeline",
            {"{{pool}}": readable(leaders_of_pool("arc_monitor_decision"))},
            mapping=DECISION,
        ),
    ]


def _members() -> list[Panel]:
    return [
        Panel(
            "Health",
            "The verdict of each member, after it has lasted.",
            "state-timeline",
            {WHERE: readable(leaders_of_member("arc_monitor_member_health"))},
            width=12,
            height=10,
            mapping=HEALTH,
            leads_to="arc-monitor-pool",
        ),
        Panel(
            "Ready to take over",
            "Whether each member that is shut could serve now. Not known counts as no.",
            "state-timeline",
            {WHERE: readable(member("arc_monitor_member_ready"))},
            width=12,
            height=10,
            mapping=YES_NO,
            leads_to="arc-monitor-pool",
        ),
    ]


def _impact() -> list[Panel]:
    return [
        Panel(
            "Jobs waiting, oldest",
            "For how long the oldest waiting job has waited for a runner; 0 if none waits.",
            "stat",
            {"oldest": "max(arc_monitor_oldest_queued_job_age_seconds)"},
            unit="s",
            width=4,
            steps=[(None, "green"), (60.0, "yellow"), (Thresholds().queue_age, "red")],
            leads_to="arc-monitor-github",
            needs=QUEUE,
        ),
        Panel(
            "Oldest queued job",
            "How long the oldest job of the sentinel repositories waits, by label. This is what users feel.",
            "timeseries",
            {"{{label}}": "max by (label) (arc_monitor_oldest_queued_job_age_seconds)"},
            unit="s",
            width=10,
            needs=QUEUE,
        ),
        Panel(
            "How long jobs take to start",
            "ARC's own count of jobs by the time between their assignment and their start. Jobs in higher rows waited "
            "longer: the cluster lacks room, or its nodes start slowly.",
            "heatmap",
            {
                "{{le}}": "sum by (le) (increase(gha_job_startup_duration_seconds_bucket"
                '{actions_github_com_scale_set_name=~"$pool|"}[$__rate_interval]))'
            },
            unit="s",
            width=10,
            needs="a Prometheus that scrapes ARC's listeners",
        ),
    ]


def _jobs() -> list[Panel]:
    return [
        Panel(
            "Jobs started each minute",
            "By region. After a failover one line ends and another begins. Needs webhooks or listener_metrics.",
            "timeseries",
            {"{{region}}": by_region("arc_monitor_jobs_started_total")},
            needs=ENDS,
        ),
        Panel(
            "Jobs failed each minute",
            "By region. A line of its own is a region whose runners break jobs. Needs webhooks or listener_metrics.",
            "timeseries",
            {"{{region}}": by_region("arc_monitor_jobs_total", 'result="failed", ')},
            needs=ENDS,
        ),
        Panel(
            "Runners that do not come up",
            "Assigned minus running. Grows while a cluster takes jobs but starts no runners.",
            "timeseries",
            {WHERE: member("arc_monitor_unfilled_runners")},
            unit="none",
        ),
    ]
