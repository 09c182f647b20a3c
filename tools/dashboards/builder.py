"""Build the JSON of a Grafana dashboard: its rows, variables, annotations and links."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from tools.dashboards.panel import RUNBOOKS, SOURCE, Panel, id_of, of_installation

SCHEMA_VERSION = 39
COLUMNS = 24
_LABEL_VALUES = 1
"""Type of a variable's query, with which Grafana selects its editor."""
GRAFANA = "10.4.0"
"""The oldest release with ``SCHEMA_VERSION``."""
_INPUT = {
    "name": "DS_PROMETHEUS",
    "label": "Prometheus",
    "description": "The Prometheus that scrapes arc-monitor.",
    "type": "datasource",
    "pluginId": "prometheus",
    "pluginName": "Prometheus",
}
_KINDS = {
    "heatmap": "Heatmap",
    "stat": "Stat",
    "state-timeline": "State timeline",
    "table": "Table",
    "timeseries": "Time series",
}


def dashboard(
    title: str,
    uid: str,
    text: str,
    rows: Mapping[str, Sequence[Panel]],
    *,
    variables: Sequence[str] = ("pool", "cluster"),
) -> dict[str, Any]:
    """Return a dashboard with rows of panels, placed from left to right.

    ``variables`` lists those that its panels use. The others are hidden, but passed on to linked dashboards.
    """
    choices = [_variable("installation", "arc_monitor_build_info", visible=True)]
    members_of = of_installation("arc_monitor_member_health")
    choices += [_variable(name, members_of, visible=name in variables) for name in ("pool", "cluster")]
    panels: list[dict[str, Any]] = []
    y = 0
    for name, members in rows.items():
        place = {"x": 0, "y": y, "w": COLUMNS, "h": 1}
        panels.append({"id": id_of(f"row {name}"), "type": "row", "title": name, "collapsed": False, "gridPos": place})
        y += 1
        x = tallest = 0
        for panel in members:
            if x + panel.width > COLUMNS:
                x, y, tallest = 0, y + tallest, 0
            panels.append(panel.json(x, y))
            x += panel.width
            tallest = max(tallest, panel.height)
        y += tallest
    return {
        "__inputs": [_INPUT],
        "__requires": _requires({panel.kind for members in rows.values() for panel in members}),
        "uid": uid,
        "title": title,
        "description": text,
        "tags": ["arc-monitor", "github-actions"],
        "schemaVersion": SCHEMA_VERSION,
        "version": 1,
        "editable": True,
        "graphTooltip": 1,
        "refresh": "30s",
        "time": {"from": "now-6h", "to": "now"},
        "timezone": "",
        "templating": {"list": [_source_variable(), *choices]},
        "annotations": {"list": [_switch_annotation()]},
        "links": [
            {
                "title": "arc-monitor",
                "type": "dashboards",
                "tags": ["arc-monitor"],
                "asDropdown": True,
                "includeVars": True,
                "keepTime": True,
                "targetBlank": False,
            },
            {"title": "Runbooks", "url": RUNBOOKS, "type": "link", "targetBlank": True},
        ],
        "panels": panels,
    }


def _requires(kinds: Iterable[str]) -> list[dict[str, str]]:
    """Return the Grafana, data source and panels that a dashboard needs, as grafana.com lists them."""
    return [
        {"type": "grafana", "id": "grafana", "name": "Grafana", "version": GRAFANA},
        {"type": "datasource", "id": "prometheus", "name": "Prometheus", "version": "1.0.0"},
        *({"type": "panel", "id": kind, "name": _KINDS[kind], "version": ""} for kind in sorted(kinds)),
    ]


def _source_variable() -> dict[str, Any]:
    """Return the variable for the data source.

    An import replaces its value by the chosen data source. Provisioning does not, and then Grafana takes the default.
    """
    chosen = f"${{{_INPUT['name']}}}"
    return {
        "name": "datasource",
        "label": "Data source",
        "type": "datasource",
        "query": "prometheus",
        "hide": 0,
        "current": {"text": chosen, "value": chosen},
    }


def _variable(label: str, series: str, *, visible: bool) -> dict[str, Any]:
    return {
        "name": label,
        "label": label.capitalize(),
        "type": "query",
        "hide": 0 if visible else 2,
        "datasource": SOURCE,
        "query": {
            "query": f"label_values({series}, {label})",
            "refId": label,
            "qryType": _LABEL_VALUES,
        },
        "refresh": 2,
        "sort": 1,
        "multi": True,
        "includeAll": True,
        "allValue": ".*",
        "current": {"text": "All", "value": "$__all"},
    }


def _switch_annotation() -> dict[str, Any]:
    """Mark each switch at its end: this metric stays until the next switch, so that short ones are shown too."""
    return {
        "name": "Switches",
        "datasource": SOURCE,
        "enable": True,
        "iconColor": "purple",
        "expr": of_installation("1000 * max by (pool, kind, outcome) (arc_monitor_last_switch_end_timestamp_seconds)"),
        "useValueForTime": True,
        "titleFormat": "{{kind}} of {{pool}}: {{outcome}}",
        "step": "30s",
    }
