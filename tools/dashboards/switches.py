"""Dashboard of switches: running and ended ones, their durations, and what blocks automatic ones."""

from typing import Any

from tools.dashboards.builder import dashboard
from tools.dashboards.panel import Panel
from tools.dashboards.words import DECISION, ON_OFF, RUNNING, leaders_of_pool, pool


def switches() -> dict[str, Any]:
    """Return the dashboard of past, running and blocked switches."""
    return dashboard(
        "arc-monitor: switches",
        "arc-monitor-switches",
        "Current and past switches, blocks, pauses, cool-downs and drills.",
        {"Current": _current(), "History": _history(), "Blocks and pauses": _blocks(), "Drills": _drills()},
        variables=("pool",),
    )


def _current() -> list[Panel]:
    return [
        Panel(
            "In progress",
            "Pools with a switch in progress.",
            "state-timeline",
            {"{{kind}} of {{pool}}": 'max by (pool, kind) (arc_monitor_switch_running{pool=~"$pool"})'},
            mapping=RUNNING,
            empty="No switches reported",
        ),
        Panel(
            "Elapsed time",
            "Time since the current switch started.",
            "timeseries",
            {
                "{{kind}} of {{pool}}": "time() - max by (pool, kind) "
                '(arc_monitor_switch_start_timestamp_seconds{pool=~"$pool"})'
            },
            unit="s",
            alarm=1800,
            empty="No switches reported",
        ),
        Panel(
            "Decision",
            "arc-monitor's decision for each pool over time.",
            "state-timeline",
            {"{{pool}}": leaders_of_pool("arc_monitor_decision")},
            mapping=DECISION,
        ),
        Panel(
            "Overflow and load shedding",
            "Standbys that are open for overflow, and active scale sets that are closed to shed load.",
            "state-timeline",
            {"{{pool}}@{{cluster}}: {{role}}": f"{_in_role('overflow')} or {_in_role('shed')}"},
            mapping=RUNNING,
            width=24,
            empty="No overflow or load shedding reported",
        ),
    ]


def _in_role(role: str) -> str:
    members = f'max by (pool, cluster) (arc_monitor_{role}{{pool=~"$pool"}})'
    return f'label_replace({members}, "role", "{role}", "", "")'


def _history() -> list[Panel]:
    return [
        Panel(
            "Switches by outcome",
            "Switches that ended in the selected time range.",
            "stat",
            {"{{kind}} {{outcome}}": "max by (kind, outcome) (increase(arc_monitor_switches_total[$__range])) > 0"},
            unit="none",
            decimals=0,
            empty="No switches reported",
        ),
        Panel(
            "Switch duration",
            "Median and 90th percentile of the duration of switches since the daemon started.",
            "timeseries",
            {
                "median": "histogram_quantile(0.5, max by (le) (arc_monitor_switch_duration_seconds_bucket))",
                "p90": "histogram_quantile(0.9, max by (le) (arc_monitor_switch_duration_seconds_bucket))",
            },
            unit="s",
            empty="No switches reported",
        ),
        Panel(
            "Time since last switch",
            "Time since each pool's last switch ended, by kind and outcome.",
            "timeseries",
            {
                "{{kind}} of {{pool}}: {{outcome}}": "time() - max by (pool, kind, outcome) "
                '(arc_monitor_last_switch_end_timestamp_seconds{pool=~"$pool"})'
            },
            unit="s",
            empty="No switches reported",
        ),
    ]


def _blocks() -> list[Panel]:
    return [
        Panel(
            "Blocks",
            "Conditions that are blocking a needed switch.",
            "table",
            {"block": leaders_of_pool("arc_monitor_block", "pool, code")},
            empty="No blocks reported",
        ),
        Panel(
            "Pauses",
            "Time remaining until each pause expires. * means all pools.",
            "timeseries",
            {"{{pool}}": 'max by (pool) (arc_monitor_pause_end_timestamp_seconds{pool=~"$pool|[*]"}) - time()'},
            unit="s",
            empty="No pauses reported",
        ),
        Panel(
            "Cool-down remaining",
            "Time until the pool can fail over automatically again.",
            "timeseries",
            {"{{pool}}": f"{pool('arc_monitor_cooldown_end_timestamp_seconds')} - time()"},
            unit="s",
            empty="No cool-downs reported",
        ),
        Panel(
            "Kill switch",
            "While the kill switch is on, all automatic and manual switches are disabled.",
            "state-timeline",
            {"kill switch": "max(arc_monitor_kill_switch)"},
            mapping=ON_OFF,
        ),
        Panel(
            "Time until drains and fences expire",
            "Time until each disabled scale set reopens automatically. A negative value means that it is overdue.",
            "timeseries",
            {
                "{{kind}} of {{pool}} in {{cluster}}": "max by (pool, cluster, kind) "
                '(arc_monitor_fence_end_timestamp_seconds{pool=~"$pool"}) - time()'
            },
            unit="s",
            empty="No drains or fences reported",
        ),
        Panel(
            "Scheduled requests",
            "Time until the next scheduled request, by command.",
            "timeseries",
            {"{{verb}}": "max by (verb) (arc_monitor_scheduled_request_timestamp_seconds) - time()"},
            unit="s",
            empty="No scheduled requests reported",
        ),
    ]


def _drills() -> list[Panel]:
    return [
        Panel(
            "Time since last successful drill",
            "Time since each pool's standby last ran a job in a drill.",
            "timeseries",
            {"{{pool}}": f"time() - {pool('arc_monitor_drill_last_success_timestamp_seconds')}"},
            unit="s",
            needs="a drill that has passed",
        ),
        Panel(
            "Time since last drill",
            "Time since the last drill ended, whatever its outcome.",
            "timeseries",
            {"{{pool}}": f"time() - {pool('arc_monitor_drill_last_attempt_timestamp_seconds')}"},
            unit="s",
            needs="a drill",
        ),
        Panel(
            "Drill interval elapsed",
            "For pools with scheduled drills. A drill is due at 100%, and the alert fires at 150%.",
            "timeseries",
            {
                "{{pool}}": f"(time() - {pool('arc_monitor_drill_last_success_timestamp_seconds')}) "
                f"/ on (pool) {pool('arc_monitor_drill_interval_seconds')}"
            },
            unit="percentunit",
            alarm=1.5,
            needs="scheduled drills, and one that has passed",
        ),
    ]
