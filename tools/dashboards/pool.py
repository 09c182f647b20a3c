"""Dashboard of a pool: its decisions, gates, members and jobs."""

from typing import Any

from tools.dashboards.builder import dashboard
from tools.dashboards.panel import Panel
from tools.dashboards.records import WAIT_STEPS, lost_jobs, pool_states, queue_time, runner_hours, while_running
from tools.dashboards.words import (
    DECISION,
    ENDS,
    FORECAST,
    GATE,
    HEALTH,
    RUNNER_STATES,
    STANDBY,
    WANTED,
    WHERE,
    YES_NO,
    findings,
    health,
    leaders_of_pool,
    member,
    member_health,
    of_standbys,
    pool,
    readable,
)
from tools.dashboards.workflows import workflows


def pool_detail() -> dict[str, Any]:
    """Return the dashboard with details of the selected pools."""
    return dashboard(
        "arc-monitor: pool detail",
        "arc-monitor-pool",
        "Queue times, failover decisions, gates, scale set health and standby readiness for a pool.",
        {
            "User impact": [*_flow(), pool_states()],
            "Queue time and objective": queue_time(),
            "Failover": _failover(),
            "Gates": _gates(),
            "Scale sets": _members(),
            f"Standbys (needs {STANDBY})": _standbys(),
            "Jobs and runners": [*_jobs(), lost_jobs()],
            "Runner hours": runner_hours(),
            "CPU and memory by workflow": workflows(),
        },
    )


def _flow() -> list[Panel]:
    """Return the figures that the status page shows in each pool's summary."""
    failed, ended = (
        f"sum by (pool) (max by (pool, cluster, result) (increase(arc_monitor_jobs_total{{{chosen}}}[15m])))"
        for chosen in ('result="failed", pool=~"$pool"', 'pool=~"$pool"')
    )
    return [
        Panel(
            "Typical queue time",
            "Time within which most jobs started, over the last 15 minutes (recent) and the longer term (usual).",
            "stat",
            {"{{pool}}, {{period}}": 'max by (pool, period) (arc_monitor_job_start_seconds{pool=~"$pool"})'},
            unit="s",
            height=5,
        ),
        Panel(
            "Longest current wait",
            "Age of the oldest queued job, or 0 if none is queued.",
            "stat",
            {"{{pool}}": leaders_of_pool("arc_monitor_pool_oldest_job_seconds")},
            unit="s",
            height=5,
            steps=WAIT_STEPS,
        ),
        Panel(
            "Job failure rate (15 minutes)",
            "Failed jobs as a percentage of all jobs that completed in the last 15 minutes.",
            "stat",
            {"{{pool}}": while_running(f"{failed} / ({ended} > 0)")},
            unit="percentunit",
            height=5,
            needs=ENDS,
        ),
    ]


def _failover() -> list[Panel]:
    return [
        Panel(
            "Decision",
            "arc-monitor's decision for each pool over time.",
            "state-timeline",
            {"{{pool}}": readable(leaders_of_pool("arc_monitor_decision"))},
            width=12,
            mapping=DECISION,
        ),
        Panel(
            "Blocks",
            "Conditions that are blocking a needed switch.",
            "table",
            {"block": leaders_of_pool("arc_monitor_block", "pool, code")},
            width=12,
            empty="No blocks reported",
        ),
        Panel(
            "If the active region fails now",
            "Predicted outcome for the pool. Failover is automatic, needs approval or is manual, unless other "
            "clusters are already open or there is no standby.",
            "table",
            {"takeover": 'max by (pool, fails, outcome) (arc_monitor_takeover{pool=~"$pool"})'},
            width=24,
            height=5,
            needs=FORECAST,
        ),
        Panel(
            "Findings",
            "Active findings for the pool and its scale sets. The chosen finding explains the outranked ones.",
            "table",
            {"finding": findings("code, subject, severity, reaction, rank", 'pool=~"$pool", cluster=~"$cluster|"')},
            width=24,
            height=6,
            empty="No findings reported",
        ),
        Panel(
            "Phase",
            "The pool's current switch phase.",
            "table",
            {"phase": 'max by (pool, phase) (arc_monitor_pool_phase{pool=~"$pool"}) == 1'},
            height=5,
        ),
        Panel(
            "Policy",
            "The pool's configured failover policy.",
            "table",
            {"policy": 'max by (pool, mode, serve, order) (arc_monitor_pool_info{pool=~"$pool"})'},
            height=5,
        ),
        Panel(
            "Epoch",
            "Sequence number of the pool's desired state. It increases by one on every change.",
            "stat",
            {"{{pool}}": pool("arc_monitor_epoch")},
            unit="none",
            height=5,
            decimals=0,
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
            "Gate drift",
            "1 when a gate differs from its desired state. Either a switch is in progress, or another user or tool "
            "changed it.",
            "timeseries",
            {WHERE: f"{member('arc_monitor_gate_differs')} == 1"},
            unit="none",
            decimals=0,
            empty="No drift reported",
        ),
        Panel(
            "Fenced",
            "Scale sets that a failover or drain has closed.",
            "table",
            {"member": member("arc_monitor_fenced")},
            width=12,
            height=5,
            empty="No fences reported",
        ),
        Panel(
            "Reverts",
            "Times that another user or tool has reverted a fence since the last switch. After three, an operator "
            "must step in.",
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
            "Confirmed health of each scale set.",
            "state-timeline",
            {WHERE: readable(member_health())},
            width=12,
            mapping=HEALTH,
        ),
        Panel(
            "Unconfirmed health",
            "Health according to the latest poll alone. A change must persist before it is confirmed.",
            "state-timeline",
            {
                WHERE: readable(
                    health("arc_monitor_member_health_seen", "pool, cluster", 'pool=~"$pool", cluster=~"$cluster"')
                )
            },
            width=12,
            mapping=HEALTH,
        ),
    ]


def _standbys() -> list[Panel]:
    return [
        Panel(
            "Ready to take over",
            "Whether each standby could run jobs right now. Unknown is shown as no.",
            "state-timeline",
            {WHERE: readable(of_standbys(member("arc_monitor_member_ready")))},
            width=24,
            height=5,
            mapping=YES_NO,
            needs=STANDBY,
        ),
        Panel(
            "Failed readiness checks",
            "Readiness checks that a standby is currently failing.",
            "table",
            {
                "check": of_standbys(
                    'max by (pool, cluster, check) (arc_monitor_member_ready_check{pool=~"$pool"}) == 0'
                )
            },
            width=12,
            height=6,
            empty="No failed checks of a standby reported",
        ),
        Panel(
            "Age of readiness data",
            "Age of the oldest evidence used by the readiness checks. Older results are less reliable.",
            "timeseries",
            {WHERE: f"time() - {of_standbys(member('arc_monitor_member_ready_timestamp_seconds'))}"},
            unit="s",
            width=12,
            height=6,
            needs=STANDBY,
        ),
    ]


def _jobs() -> list[Panel]:
    return [
        Panel(
            "Time since last job start",
            "High values are normal for a standby and during quiet periods.",
            "timeseries",
            {WHERE: f"time() - {member('arc_monitor_last_job_timestamp_seconds')}"},
            unit="s",
        ),
        Panel(
            "Ephemeral runners",
            "Ephemeral runners by state, as reported by ARC.",
            "timeseries",
            {
                "{{pool}} in {{cluster}} {{state}}": "max by (pool, cluster, state) "
                '(arc_monitor_ephemeral_runners{pool=~"$pool", cluster=~"$cluster"})'
            },
            unit="none",
            colours=RUNNER_STATES,
        ),
        Panel(
            "Missing runners",
            "Requested runners minus running runners. Rises when jobs are assigned but runners aren't starting.",
            "timeseries",
            {WHERE: member("arc_monitor_unfilled_runners")},
            unit="none",
        ),
    ]
