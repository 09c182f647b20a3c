"""Rows for the fleet and pool dashboards: the present, incidents, queue time with its objective, and runner hours."""

from dataclasses import replace

from monitor.model.fleet import Thresholds
from tools.dashboards.panel import Panel
from tools.dashboards.words import GREY, SERVICE, SERVICES, SEVERITY, leaders, leaders_of_pool, readable

WAIT_STEPS = [(None, "green"), (60.0, "yellow"), (Thresholds().queue_age, "red")]
_JOB_STATES = {"queued": "orange", "running": "green"}
_POOLS = '{pool=~"$pool"}'
_OLDEST = leaders_of_pool("arc_monitor_pool_oldest_job_seconds")
_LOST = f"max by (installation, pool, cause) (increase(arc_monitor_lost_jobs_total{_POOLS}[1h]))"
_CUT_OFF = f"max by (installation, pool) (max_over_time(arc_monitor_pool_cut_off_jobs{_POOLS}[1h]))"


def _of_pool(name: str, by: str = "pool") -> str:
    return f"max by ({by}) (arc_monitor_{name}{_POOLS})"


def _in_range(name: str, by: str) -> str:
    """Return the increase of a counter in the dashboard's time range; every replica counts the same."""
    return f"sum by ({by}) (max by (pool, region) (increase(arc_monitor_{name}{_POOLS}[$__range])))"


def _total(name: str, selector: str = "", by: str = "pool") -> str:
    """Return the query for the sum of a gauge over the selected pools, as their leaders have it."""
    series = f'arc_monitor_{name}{{{selector}pool=~"$pool"}}'
    return f"sum({leaders(series, f'installation, {by}')})"


def _state_numbers() -> str:
    """Return the query for each pool's state as a key of ``SERVICE``; a lower number is worse."""
    numbered = (
        f"{number} * " + leaders(f'arc_monitor_pool_state{{state="{state}", pool=~"$pool"}}', "pool")
        for number, state in enumerate(SERVICES)
    )
    return f"({' or '.join(numbered)})"


def while_running(expr: str) -> str:
    """Limit a query over recent minutes to times at which a daemon is running. Without one, they are incomplete."""
    return f"({expr}) and on () arc_monitor_build_info"


def present() -> list[Panel]:
    """Return the tiles that show what jobs experience now. They need neither a token nor recording rules."""
    lost = f"round(sum({_LOST})) + sum({_CUT_OFF})"
    incidents = f"sum({leaders('arc_monitor_incidents_open', 'installation, severity')})"
    tiles = [
        Panel(
            "Current state",
            "The worst state among the selected pools, in the words of the status page.",
            "stat",
            {"state": f"min({_state_numbers()})"},
            mapping=SERVICE,
        ),
        Panel(
            "Queued jobs",
            "Jobs that are waiting for a runner. The real number may be higher.",
            "stat",
            {"queued": _total("pool_queued_jobs")},
            unit="none",
        ),
        Panel(
            "Longest current wait",
            "Age of the oldest queued job, or 0 if none is queued.",
            "stat",
            {"oldest": f"max({_OLDEST})"},
            unit="s",
            steps=WAIT_STEPS,
        ),
        Panel(
            "Runners",
            "Runners that have a job (busy), all that are up (running), and those that aren't up yet (pending).",
            "stat",
            {"busy": _total("pool_running_jobs")}
            | {
                state: _total("ephemeral_runners", f'state="{state}", ', "pool, cluster")
                for state in ("running", "pending")
            },
            unit="none",
        ),
        Panel(
            "Lost jobs (last hour)",
            "Jobs whose runner pod ended early or whose cluster went down. The real number may be higher.",
            "stat",
            {"lost": while_running(lost)},
            unit="none",
            steps=[(None, "green"), (1.0, "orange")],
        ),
        Panel(
            "Open incidents",
            "Periods in which jobs are delayed or failing, in all pools.",
            "stat",
            {"incidents": incidents},
            unit="none",
            steps=[(None, "green"), (1.0, "red")],
        ),
    ]
    return [replace(tile, width=4, height=5, leads_to="arc-monitor-pool") for tile in tiles]


def queue() -> list[Panel]:
    """Return the queue of the selected pools over time."""
    return [
        Panel(
            "Queued and running jobs",
            "Jobs of the selected pools. The number of queued jobs is a lower bound.",
            "timeseries",
            {"queued": _total("pool_queued_jobs"), "running": _total("pool_running_jobs")},
            unit="none",
            width=12,
            colours=_JOB_STATES,
        ),
        Panel(
            "Oldest queued job",
            "Age of each pool's oldest queued job. This is the delay that users see.",
            "timeseries",
            {"{{pool}}": _OLDEST},
            unit="s",
            width=12,
        ),
    ]


def pool_states() -> Panel:
    """Return the state of each pool, as the status page and ``arc-monitor status`` name it."""
    return Panel(
        "State",
        "What each pool's jobs experience, in the words of the status page.",
        "state-timeline",
        {"{{pool}}": readable(_state_numbers())},
        width=24,
        height=6,
        mapping=SERVICE,
    )


def problems() -> list[Panel]:
    """Return the open incidents and the checklist."""
    return [
        Panel(
            "Open incidents by severity",
            "An incident is a period in which jobs are delayed or failing.",
            "timeseries",
            {"{{severity}}": "max by (severity) (arc_monitor_incidents_open)"},
            unit="none",
            height=6,
            decimals=0,
            colours=SEVERITY,
        ),
        Panel(
            "Jobs delayed by open incidents",
            "Delayed jobs by incident and cause. The real number may be higher.",
            "table",
            {"jobs": "max by (incident, code) (arc_monitor_incident_jobs_delayed)"},
            height=6,
            empty="No open incidents reported",
            number="jobs",
        ),
        Panel(
            "Checklist",
            "Problems that aren't delaying jobs yet, with the number of pools, clusters or scale sets affected.",
            "table",
            {"subjects": "max by (code, severity) (arc_monitor_checklist_subjects)"},
            height=6,
            empty="No checklist items reported",
            number="affected",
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
            colours=_JOB_STATES | {"limit": GREY},
            unit="none",
        ),
    ]


def lost_jobs() -> Panel:
    """Return the jobs that lost their runner."""
    return Panel(
        "Jobs that lost their runner",
        "Jobs in the last hour whose runner pod ended early or whose cluster went down, by cause. "
        "The real number may be higher.",
        "timeseries",
        {"{{cause}}": f"sum by (cause) ({_LOST})", "cluster-down": f"sum({_CUT_OFF})"},
        unit="none",
        decimals=0,
        width=24,
    )


def runner_hours() -> list[Panel]:
    """Return runner hours, idle hours, overflow and cost in the selected time range."""
    cost = f"max by (pool, region) (increase(arc_monitor_runner_cost_total{_POOLS}[$__range]))"
    prices = f"last_over_time(arc_monitor_runner_hour_price{_POOLS}[$__range])"
    with_currency = f"on (pool) group_left (currency) topk by (pool) (1, group by (pool, currency) ({prices}))"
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
            {"{{region}} {{currency}}": f"sum by (region, currency) ({cost} * {with_currency})"},
            needs="runner_hour_price in the configuration",
        ),
    ]


def _figure(title: str, text: str, queries: dict[str, str], *, needs: str) -> Panel:
    text = f"{text} in the selected time range."
    return Panel(title, text, "stat", queries, unit="none", width=6, height=5, decimals=1, needs=needs)
