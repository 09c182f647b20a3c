"""Rows for the fleet and pool dashboards: incidents, queue time with its objective, and runner hours."""

from tools.dashboards.builder import Panel
from tools.dashboards.words import SERVICE, SERVICES, readable

_POOLS = '{pool=~"$pool"}'


def _of_pool(name: str, by: str = "pool") -> str:
    return f"max by ({by}) (arc_monitor_{name}{_POOLS})"


def _in_range(name: str, by: str) -> str:
    """Return the increase of a counter in the dashboard's time range; every replica counts the same."""
    return f"sum by ({by}) (max by (pool, region) (increase(arc_monitor_{name}{_POOLS}[$__range])))"


def pool_states() -> Panel:
    """Return the state of each pool, as the status page and ``arc-monitor status`` name it."""
    numbered = (
        f'{number} * max by (pool) (arc_monitor_pool_state{{state="{state}", pool=~"$pool"}})'
        for number, state in enumerate(SERVICES)
    )
    return Panel(
        "State",
        "What each pool's jobs experience, in the words of the status page.",
        "state-timeline",
        {"{{pool}}": readable(f"({' or '.join(numbered)})")},
        width=24,
        height=6,
        mapping=SERVICE,
    )


def problems() -> list[Panel]:
    """Return the open incidents and the checklist."""
    return [
        Panel(
            "Open incidents",
            "An incident is a period in which jobs are delayed or failing.",
            "timeseries",
            {"{{severity}}": "max by (severity) (arc_monitor_incidents_open)"},
            unit="none",
            height=6,
            decimals=0,
        ),
        Panel(
            "Jobs delayed by open incidents",
            "Delayed jobs by incident and cause. The real number may be higher.",
            "table",
            {"jobs": "max by (incident, code) (arc_monitor_incident_jobs_delayed)"},
            height=6,
            instant=True,
        ),
        Panel(
            "Checklist",
            "Problems that aren't delaying jobs yet, with the number of pools, clusters or scale sets affected.",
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
            "Queue time objective (7 days)",
            "Percentage of jobs that met the queue time objective, compared with the target.",
            "stat",
            {"{{pool}}": _of_pool("objective_achieved_ratio"), "{{pool}}, target": _of_pool("objective_target_ratio")},
            unit="percentunit",
            options={"colorMode": "none"},
        ),
        Panel(
            "Queue time",
            "Hourly p50 and p95 of the time from job creation to job start.",
            "timeseries",
            {"{{pool}} p{{percentile}}": _of_pool("pool_queue_time_seconds", "pool, percentile")},
            unit="s",
        ),
        Panel(
            "Queued and running jobs",
            "The limit is the sum of maxRunners across open scale sets. The number of queued jobs is a lower bound.",
            "timeseries",
            {
                "{{pool}} queued": _of_pool("pool_queued_jobs"),
                "{{pool}} running": _of_pool("pool_running_jobs"),
                "{{pool}} limit": _of_pool("pool_runner_limit"),
            },
            unit="none",
        ),
    ]


def lost_jobs() -> Panel:
    """Return the jobs that lost their runner."""
    query = f"max by (pool, cause) (increase(arc_monitor_lost_jobs_total{_POOLS}[1h]))"
    cut_off = f"max by (pool) (max_over_time(arc_monitor_pool_cut_off_jobs{_POOLS}[1h]))"
    return Panel(
        "Jobs that lost their runner",
        "Jobs in the last hour whose runner pod ended early or whose cluster went down, by cause. "
        "The real number may be higher.",
        "timeseries",
        {"{{cause}}": f"sum by (cause) ({query})", "cluster-down": f"sum({cut_off})"},
        unit="none",
        decimals=0,
        width=24,
    )


def runner_hours() -> list[Panel]:
    """Return runner hours, idle hours, overflow and cost in the selected time range."""
    figures = (
        ("Runner hours", "Total runner uptime", "runner_seconds_total", "region"),
        (
            "Idle runner hours",
            "Time that runners, such as warm runners, spent idle",
            "runner_idle_seconds_total",
            "region",
        ),
        ("Overflow hours", "Time that a standby was open for overflow", "overflow_seconds_total", "pool"),
    )
    return [
        *(
            _figure(title, text, {f"{{{{{by}}}}}": f"{_in_range(name, by)} / 3600"}, needs="")
            for title, text, name, by in figures
        ),
        _figure(
            "Estimated cost",
            "Runner cost at the configured hourly price",
            {"{{region}}": _in_range("runner_cost_total", "region")},
            needs="runner_hour_price in the configuration",
        ),
    ]


def _figure(title: str, text: str, queries: dict[str, str], *, needs: str) -> Panel:
    text = f"{text} in the selected time range."
    options = {"colorMode": "none"}
    return Panel(title, text, "stat", queries, unit="none", width=6, height=5, options=options, decimals=1, needs=needs)
