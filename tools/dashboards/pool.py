"""Dashboard of a pool: its decisions, gates, members and jobs."""

from typing import Any

from monitor.model.fleet import Thresholds
from tools.dashboards.builder import Panel, dashboard
from tools.dashboards.records import queue_time, runner_hours
from tools.dashboards.words import (
    DECISION,
    ENDS,
    GATE,
    HEALTH,
    QUEUE,
    WANTED,
    WHERE,
    YES_NO,
    findings,
    health,
    leaders_of_member,
    leaders_of_pool,
    member,
    pool,
    readable,
)


def pool_detail() -> dict[str, Any]:
    """Return the dashboard with details of the selected pools."""
    return dashboard(
        "arc-monitor: pool detail",
        "arc-monitor-pool",
        "One pool: what is decided and what blocks it, its gates, the health and readiness of its members, its jobs.",
        {
            "Do jobs run?": _flow(),
            "Queue time and objective": queue_time(),
            "What is decided": _decided(),
            "Gates": _gates(),
            "Members": _members(),
            "Jobs and runners": _jobs(),
            "Runner hours": runner_hours(),
        },
    )


def _flow() -> list[Panel]:
    """Return the figures of the sentence that the status page has for each pool."""
    failed, ended = (
        f"sum by (pool) (max by (pool, cluster, result) (increase(arc_monitor_jobs_total{{{chosen}}}[15m])))"
        for chosen in ('result="failed", pool=~"$pool"', 'pool=~"$pool"')
    )
    return [
        Panel(
            "Jobs start within",
            "Time within which most jobs started in the last 15 minutes, and usually.",
            "stat",
            {"{{pool}}, {{period}}": 'max by (pool, period) (arc_monitor_job_start_seconds{pool=~"$pool"})'},
            unit="s",
            height=5,
            options={"colorMode": "none"},
        ),
        Panel(
            "Jobs waiting, oldest",
            "For how long the oldest waiting job has waited for a runner; no value if none waits.",
            "stat",
            {"{{pool}}": pool("arc_monitor_member_oldest_job_seconds")},
            unit="s",
            height=5,
            steps=[(None, "green"), (60.0, "yellow"), (Thresholds().queue_age, "red")],
            needs=QUEUE,
        ),
        Panel(
            "Jobs failed, last 15 minutes",
            "Share of the jobs that ended in the last 15 minutes.",
            "stat",
            {"{{pool}}": f"{failed} / ({ended} > 0)"},
            unit="percentunit",
            height=5,
            options={"colorMode": "none"},
            needs=ENDS,
        ),
    ]


def _decided() -> list[Panel]:
    return [
        Panel(
            "Decision",
            "What is decided for the pool, over time.",
            "state-timeline",
            {"{{pool}}": readable(leaders_of_pool("arc_monitor_decision"))},
            width=12,
            mapping=DECISION,
        ),
        Panel(
            "What blocks a switch",
            "The conditions that are missing while a switch is wanted.",
            "table",
            {"block": 'pool_code:arc_monitor_block:max{pool=~"$pool"}'},
            width=12,
            instant=True,
        ),
        Panel(
            "If its region fails now",
            "Who runs the pool's jobs then: another by itself (automatic), after approval or an operator's command, "
            "others that are open already, or nobody.",
            "table",
            {"takeover": 'max by (pool, fails, outcome) (arc_monitor_takeover{pool=~"$pool"})'},
            width=24,
            height=5,
            instant=True,
        ),
        Panel(
            "Findings",
            "Every named fault of the pool and its members; 'outranked' ones are explained by the chosen one.",
            "table",
            {"finding": findings("code, subject, severity, reaction, rank", 'pool=~"$pool", cluster=~"$cluster|"')},
            width=24,
            height=6,
            instant=True,
        ),
        Panel(
            "Phase",
            "Where the pool is in the life of a switch.",
            "table",
            {"phase": 'max by (pool, phase) (arc_monitor_pool_phase{pool=~"$pool"}) == 1'},
            height=5,
            instant=True,
        ),
        Panel(
            "Policy",
            "What the configuration lets the daemon do for the pool.",
            "table",
            {"policy": 'max by (pool, mode, serve, order) (arc_monitor_pool_info{pool=~"$pool"})'},
            height=5,
            instant=True,
        ),
        Panel(
            "Epoch",
            "Grows by one with every change of what is desired of the pool.",
            "stat",
            {"{{pool}}": pool("arc_monitor_epoch")},
            unit="none",
            height=5,
            options={"colorMode": "none"},
            decimals=0,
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
            "Whether jobs reach the pool in a cluster, as read from GitHub. A hole means that it could not be read.",
            "state-timeline",
            {WHERE: readable(member("arc_monitor_gate_open"))},
            mapping=GATE,
        ),
        Panel(
            "Gates not as desired",
            "1 where desired and actual state differ: another user or program changes gates, or a switch is running.",
            "timeseries",
            {WHERE: f"{member('arc_monitor_gate_differs')} == 1"},
            unit="none",
            decimals=0,
        ),
        Panel(
            "Fenced",
            "Members kept shut since a switch, until a person clears it.",
            "table",
            {"member": 'max by (pool, cluster) (arc_monitor_fenced{pool=~"$pool"})'},
            width=12,
            height=5,
            instant=True,
        ),
        Panel(
            "Reverts",
            "How often another user or program undid a fence since the last switch; after three an operator decides.",
            "timeseries",
            {"{{pool}}": pool("arc_monitor_reverts")},
            unit="none",
            width=12,
            height=5,
            decimals=0,
        ),
    ]


def _members() -> list[Panel]:
    return [
        Panel(
            "Health",
            "The verdict of each member, after it has lasted.",
            "state-timeline",
            {WHERE: readable(leaders_of_member("arc_monitor_member_health"))},
            mapping=HEALTH,
        ),
        Panel(
            "Newest reading",
            "What the newest reading alone says; the verdict follows once it has lasted.",
            "state-timeline",
            {
                WHERE: readable(
                    health("arc_monitor_member_health_seen", "pool, cluster", 'pool=~"$pool", cluster=~"$cluster"')
                )
            },
            mapping=HEALTH,
        ),
        Panel(
            "Ready to take over",
            "Whether each member that is shut could serve now. Not known counts as no.",
            "state-timeline",
            {WHERE: readable(member("arc_monitor_member_ready"))},
            mapping=YES_NO,
        ),
        Panel(
            "Readiness checks that fail",
            "Each check of a standby that did not pass.",
            "table",
            {"check": 'max by (pool, cluster, check) (arc_monitor_member_ready_check{pool=~"$pool"}) == 0'},
            width=12,
            height=6,
            instant=True,
        ),
        Panel(
            "Age of the readiness proof",
            "Age of the oldest evidence behind readiness. An old proof is no proof.",
            "timeseries",
            {WHERE: f"time() - {member('arc_monitor_member_ready_timestamp_seconds')}"},
            unit="s",
            width=12,
            height=6,
        ),
    ]


def _jobs() -> list[Panel]:
    return [
        Panel(
            "Since a job last started",
            "Age of the newest job that was seen to start. Long on a standby, and on an idle night.",
            "timeseries",
            {WHERE: f"time() - {member('arc_monitor_last_job_timestamp_seconds')}"},
            unit="s",
        ),
        Panel(
            "Ephemeral runners",
            "ARC's own count of the members' ephemeral runners, by state.",
            "timeseries",
            {
                "{{pool}} in {{cluster}} {{state}}": "max by (pool, cluster, state) "
                '(arc_monitor_ephemeral_runners{pool=~"$pool", cluster=~"$cluster"})'
            },
            unit="none",
        ),
        Panel(
            "Runners that do not come up",
            "Assigned minus running. Grows while the scale set takes jobs but starts no runners.",
            "timeseries",
            {WHERE: member("arc_monitor_unfilled_runners")},
            unit="none",
        ),
    ]
