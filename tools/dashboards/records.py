"""Rows for the fleet and pool dashboards: incidents, queue time with its objective, and runner hours."""

from tools.dashboards.builder import Panel

_POOLS = '{pool=~"$pool"}'


def _of_pool(name: str, by: str = "pool") -> str:
    return f"max by ({by}) (arc_monitor_{name}{_POOLS})"


def _in_range(name: str, by: str) -> str:
    """Return the increase of a counter in the dashboard's time range; every replica counts the same."""
    return f"sum by ({by}) (max by (pool, region) (increase(arc_monitor_{name}{_POOLS}[$__range])))"


def problems() -> list[Panel]:
    """Return the open incidents and the checklist."""
    return [
        Panel(
            "Open incidents",
            "Times in which jobs are held up or fail, over time.",
            "timeseries",
            {"{{severity}}": "max by (severity) (arc_monitor_incidents_open)"},
            unit="none",
            height=6,
            decimals=0,
        ),
        Panel(
            "Jobs delayed by open incidents",
            "A lower bound, by incident and cause.",
            "table",
            {"jobs": "max by (incident, code) (arc_monitor_incident_jobs_delayed)"},
            height=6,
            instant=True,
        ),
        Panel(
            "Checklist",
            "What needs doing while no job waits for it, with the number of pools, clusters or members.",
            "table",
            {"subjects": "max by (code, severity) (arc_monitor_checklist_subjects)"},
            height=6,
            instant=True,
        ),
    ]


def queue_time() -> list[Panel]:
    """Return queue time, the objective, and jobs against the limit."""
    return [
        Panel(
            "Objective achieved, 7 days",
            "Share of the jobs that started within the objective's queue time, next to the target.",
            "stat",
            {"{{pool}}": _of_pool("objective_achieved_ratio"), "{{pool}}, target": _of_pool("objective_target_ratio")},
            unit="percentunit",
            options={"colorMode": "none"},
        ),
        Panel(
            "Queue time",
            "Time from creation within which half and 95 % of the jobs started, hour by hour.",
            "timeseries",
            {"{{pool}} p{{percentile}}": _of_pool("pool_queue_time_seconds", "pool, percentile")},
            unit="s",
        ),
        Panel(
            "Queued and running jobs",
            "Against the sum of maxRunners of the open members. Queued jobs are a lower bound.",
            "timeseries",
            {
                "{{pool}} queued": _of_pool("pool_queued_jobs"),
                "{{pool}} running": _of_pool("pool_running_jobs"),
                "{{pool}} limit": _of_pool("pool_runner_limit"),
            },
            unit="none",
        ),
    ]


def runner_hours() -> list[Panel]:
    """Return runner hours, idle hours, overflow and cost in the selected time range."""
    figures = (
        ("Runner hours", "Hours for which runners were up.", "runner_seconds_total", "region"),
        (
            "Idle runner hours",
            "Hours of runners without a job, such as warm ones.",
            "runner_idle_seconds_total",
            "region",
        ),
        ("Overflow hours", "Hours for which a standby was open as an overflow.", "overflow_seconds_total", "pool"),
    )
    return [
        *(
            _figure(title, text, {f"{{{{{by}}}}}": f"{_in_range(name, by)} / 3600"}, needs="")
            for title, text, name, by in figures
        ),
        _figure(
            "Estimated cost",
            "Runner hours at the configured price.",
            {"{{region}}": _in_range("runner_cost_total", "region")},
            needs="runner_hour_price in the configuration",
        ),
    ]


def _figure(title: str, text: str, queries: dict[str, str], *, needs: str) -> Panel:
    text = f"{text} In the selected time range."
    options = {"colorMode": "none"}
    return Panel(title, text, "stat", queries, unit="none", width=6, height=5, options=options, decimals=1, needs=needs)
