"""Dashboard of switches: running and ended ones, their durations, and what blocks automatic ones."""

from typing import Any

from tools.dashboards.builder import Panel, dashboard
from tools.dashboards.words import DECISION, ON_OFF, RUNNING, leaders_of_pool, pool


def switches() -> dict[str, Any]:
    """Return the dashboard of past, running and blocked switches."""
    return dashboard(
        "arc-monitor: switches",
        "arc-monitor-switches",
        "What runs and what was done, how long it took and how it ended; pauses, cool-downs and proposals.",
        {"Now": _now(), "What was done": _done(), "What holds automation back": _held(), "Drills": _rehearsed()},
        asks=("pool",),
    )


def _now() -> list[Panel]:
    return [
        Panel(
            "Running",
            "Pools that a switch is moving.",
            "state-timeline",
            {"{{kind}} of {{pool}}": 'max by (pool, kind) (arc_monitor_switch_running{pool=~"$pool"})'},
            mapping=RUNNING,
        ),
        Panel(
            "Running for",
            "How long the running switch has been at it.",
            "timeseries",
            {
                "{{kind}} of {{pool}}": "time() - max by (pool, kind) "
                '(arc_monitor_switch_start_timestamp_seconds{pool=~"$pool"})'
            },
            unit="s",
            alarm=1800,
        ),
        Panel(
            "Decision",
            "What is decided for each pool, over time.",
            "state-timeline",
            {"{{pool}}": leaders_of_pool("arc_monitor_decision")},
            mapping=DECISION,
        ),
        Panel(
            "Overflow and load shedding",
            "Standbys that are open next to the active member, and active members that are closed to shed load.",
            "state-timeline",
            {"{{pool}}@{{cluster}}: {{role}}": f"{_in_role('overflow')} or {_in_role('shed')}"},
            mapping=RUNNING,
            width=24,
        ),
    ]


def _in_role(role: str) -> str:
    members = f'max by (pool, cluster) (arc_monitor_{role}{{pool=~"$pool"}})'
    return f'label_replace({members}, "role", "{role}", "", "")'


def _done() -> list[Panel]:
    return [
        Panel(
            "Switches by outcome",
            "Ended switches in the range of the dashboard.",
            "stat",
            {"{{kind}} {{outcome}}": "max by (kind, outcome) (increase(arc_monitor_switches_total[$__range])) > 0"},
            unit="none",
            options={"colorMode": "none"},
            instant=True,
            decimals=0,
        ),
        Panel(
            "How long switches take",
            "Median and slowest tenth of the remembered switches, from intent to end.",
            "timeseries",
            {
                "median": "histogram_quantile(0.5, max by (le) (arc_monitor_switch_duration_seconds_bucket))",
                "slowest tenth": "histogram_quantile(0.9, max by (le) (arc_monitor_switch_duration_seconds_bucket))",
            },
            unit="s",
        ),
        Panel(
            "Since the last switch",
            "Age of each pool's newest ended switch, by kind and outcome.",
            "timeseries",
            {
                "{{kind}} of {{pool}}: {{outcome}}": "time() - max by (pool, kind, outcome) "
                '(arc_monitor_last_switch_end_timestamp_seconds{pool=~"$pool"})'
            },
            unit="s",
        ),
    ]


def _held() -> list[Panel]:
    return [
        Panel(
            "Blocks",
            "The conditions that are missing while a switch is wanted.",
            "table",
            {"block": 'pool_code:arc_monitor_block:max{pool=~"$pool"}'},
            instant=True,
        ),
        Panel(
            "Pauses",
            "Who froze automation, and for how much longer; pool * is every pool.",
            "timeseries",
            {"{{pool}}": 'max by (pool) (arc_monitor_pause_end_timestamp_seconds{pool=~"$pool|[*]"}) - time()'},
            unit="s",
        ),
        Panel(
            "Cool-down left",
            "For how much longer no automatic switch of the pool begins after the last one.",
            "timeseries",
            {"{{pool}}": f"{pool('arc_monitor_cooldown_end_timestamp_seconds')} - time()"},
            unit="s",
        ),
        Panel(
            "Kill switch",
            "While it is on nothing acts, by itself or by command.",
            "state-timeline",
            {"kill switch": "max(arc_monitor_kill_switch)"},
            mapping=ON_OFF,
        ),
        Panel(
            "Drains and fences end",
            "For how much longer members are kept shut that are let in again by themselves; below zero is overdue.",
            "timeseries",
            {
                "{{kind}} of {{pool}} in {{cluster}}": "max by (pool, cluster, kind) "
                '(arc_monitor_fence_end_timestamp_seconds{pool=~"$pool"}) - time()'
            },
            unit="s",
        ),
        Panel(
            "Scheduled",
            "Time until the next request of an operator that waits for its time, by verb.",
            "timeseries",
            {"{{verb}}": "max by (verb) (arc_monitor_scheduled_request_timestamp_seconds) - time()"},
            unit="s",
        ),
    ]


def _rehearsed() -> list[Panel]:
    return [
        Panel(
            "Since the last drill that succeeded",
            "How long ago each pool's standby was last seen to run a job in a drill.",
            "timeseries",
            {"{{pool}}": f"time() - {pool('arc_monitor_drill_last_success_timestamp_seconds')}"},
            unit="s",
        ),
        Panel(
            "Since the last drill",
            "How long ago a drill last ended, well or not.",
            "timeseries",
            {"{{pool}}": f"time() - {pool('arc_monitor_drill_last_attempt_timestamp_seconds')}"},
            unit="s",
        ),
        Panel(
            "Time since success, of the interval",
            "A drill is due at 100 %; the alert comes at 150 %. Only pools whose drills are scheduled.",
            "timeseries",
            {
                "{{pool}}": f"(time() - {pool('arc_monitor_drill_last_success_timestamp_seconds')}) "
                f"/ on (pool) {pool('arc_monitor_drill_interval_seconds')}"
            },
            unit="percentunit",
            alarm=1.5,
        ),
    ]
