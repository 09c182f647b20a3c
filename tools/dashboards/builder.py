"""Build the JSON of Grafana dashboards.

A panel's id is computed from its title, so that adding a panel does not change the others.
"""

import re
import zlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from monitor.records import alert_names as alerts
from tools.dashboards.words import SEVERITY

FOLDER = f"{alerts.LOCAL_PAGE}/{alerts.FOLDER}/"
RUNBOOKS = f"{FOLDER}README.md"
SCHEMA_VERSION = 39
COLUMNS = 24
_LABEL_VALUES = 1
"""Type of a variable's query, with which Grafana selects its editor."""
_SOURCE = {"type": "prometheus", "uid": "${datasource}"}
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
RECORDED = re.compile(r"\b(pool|pool_cluster|pool_code|subject):arc_monitor_")
"""Series of the recording rules without which a panel has no data."""
NEEDS_RULES = "Needs the recording rules in alerts/arc-monitor.rules.yaml."
_VARIABLES = "${installation:queryparam}&${pool:queryparam}&${cluster:queryparam}"
_SELECTOR = re.compile(r"(?<![\w:\"])([a-z_]*:?arc_monitor_[\w:]+)(\{?)")


def _of_installation(expr: str) -> str:
    """Return the query with each of arc-monitor's series limited to the chosen installations."""
    return _SELECTOR.sub(lambda found: f'{found[1]}{{installation=~"$installation"{"," if found[2] else "}"}', expr)


@dataclass(frozen=True)
class Panel:
    """A panel with its queries and display options.

    Attributes:
        queries: PromQL by legend; a legend may contain labels as ``{{pool}}``.
        mapping: words and colours of enum values.
        steps: thresholds as (from, colour); the first ``from`` is None.
        alarm: threshold of an alert, shown as a dashed line.
        instant: query only the newest value.
        leads_to: uid of a dashboard with details, which is opened with the same variables.
        needs: what has to be configured for it to have data; shown while there is none.
    """

    title: str
    text: str
    kind: str
    queries: Mapping[str, str]
    unit: str = "short"
    width: int = 8
    height: int = 8
    mapping: Mapping[int, tuple[str, str]] = field(default_factory=dict)
    steps: Sequence[tuple[float | None, str]] = ((None, "green"),)
    alarm: float | None = None
    instant: bool = False
    options: Mapping[str, Any] = field(default_factory=dict)
    decimals: int | None = None
    leads_to: str = ""
    needs: str = ""

    def json(self, x: int, y: int) -> dict[str, Any]:
        """Return the panel in Grafana's format; ``x`` and ``y`` are its position in the grid."""
        return {
            "id": _id(self.title),
            "type": self.kind,
            "title": self.title,
            "description": self.text,
            "datasource": _SOURCE,
            "gridPos": {"x": x, "y": y, "w": self.width, "h": self.height},
            "targets": [
                self._target(number, legend, expr) for number, (legend, expr) in enumerate(self.queries.items())
            ],
            "fieldConfig": {"defaults": self._defaults(), "overrides": self._columns()},
            "options": {**_OPTIONS.get(self.kind, {}), **self.options},
            "links": self._links(),
            **({"transformations": _TABLE} if self.kind == "table" else {}),
        }

    def _columns(self) -> Sequence[Mapping[str, Any]]:
        """Return overrides for tables of findings: colours of severities, and links from codes to runbooks."""
        return _COLUMNS if any("arc_monitor_finding_text" in expr for expr in self.queries.values()) else []

    def _links(self) -> list[dict[str, Any]]:
        runbooks = {"title": "Runbooks", "url": RUNBOOKS, "targetBlank": True}
        if not self.leads_to:
            return [runbooks]
        more = f"/d/{self.leads_to}?${{__url_time_range}}&{_VARIABLES}"
        return [{"title": "Details", "url": more, "targetBlank": False}, runbooks]

    def _target(self, number: int, legend: str, expr: str) -> dict[str, Any]:
        return {
            "refId": chr(ord("A") + number),
            "datasource": _SOURCE,
            "expr": _of_installation(expr),
            "legendFormat": legend,
            "instant": self.instant,
            "range": not self.instant,
            "format": _FORMATS.get(self.kind, "time_series"),
        }

    def _defaults(self) -> dict[str, Any]:
        steps = self.steps if self.alarm is None else ((None, "transparent"), (self.alarm, "red"))
        defaults: dict[str, Any] = {
            "unit": self.unit,
            "thresholds": {
                "mode": "absolute",
                "steps": [{"value": value, "color": colour} for value, colour in steps],
            },
            "color": {"mode": "palette-classic" if self.kind == "timeseries" else "thresholds"},
            "mappings": [],
        }
        if self.needs:
            defaults["noValue"] = f"Needs {self.needs}"
        if self.decimals is not None or self.unit == "none":
            defaults["decimals"] = self.decimals or 0
        if self.kind == "timeseries":
            line = {"mode": "off" if self.alarm is None else "dashed"}
            defaults["custom"] = {"fillOpacity": 8, "lineWidth": 1, "showPoints": "never", "axisSoftMin": 0}
            defaults["custom"]["thresholdsStyle"] = line
        if self.kind == "state-timeline":
            defaults["custom"] = {"fillOpacity": 80, "lineWidth": 0}
        if self.mapping:
            words = {
                str(value): {"text": word, "color": colour, "index": index}
                for index, (value, (word, colour)) in enumerate(self.mapping.items())
            }
            defaults["mappings"] = [{"type": "value", "options": words}]
        return defaults


_FORMATS = {"table": "table", "heatmap": "heatmap"}
_OPTIONS: dict[str, dict[str, Any]] = {
    "stat": {
        "colorMode": "background",
        "graphMode": "none",
        "textMode": "auto",
        "reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": False},
    },
    "timeseries": {
        "legend": {"displayMode": "list", "placement": "bottom", "showLegend": True},
        "tooltip": {"mode": "multi", "sort": "desc"},
    },
    "state-timeline": {"mergeValues": True, "showValue": "auto", "rowHeight": 0.85, "legend": {"showLegend": False}},
    "table": {"cellHeight": "sm", "showHeader": True},
    "heatmap": {
        "calculate": False,
        "cellGap": 1,
        "color": {"mode": "scheme", "scheme": "Oranges", "scale": "exponential", "exponent": 0.5, "steps": 64},
        "filterValues": {"le": 1e-9},
        "legend": {"show": False},
        "yAxis": {"axisPlacement": "left", "unit": "s"},
    },
}
_SEVERITIES = {
    name: {"text": name, "color": colour, "index": index} for index, (name, colour) in enumerate(SEVERITY.items())
}
_COLUMNS: Sequence[Mapping[str, Any]] = [
    {
        "matcher": {"id": "byName", "options": "severity"},
        "properties": [
            {"id": "mappings", "value": [{"type": "value", "options": _SEVERITIES}]},
            {"id": "custom.cellOptions", "value": {"type": "color-text"}},
        ],
    },
    {
        "matcher": {"id": "byName", "options": "code"},
        "properties": [
            {
                "id": "links",
                "value": [{"title": "Runbook", "url": f"{FOLDER}${{__data.fields.runbook}}.md", "targetBlank": True}],
            }
        ],
    },
    {"matcher": {"id": "byName", "options": "runbook"}, "properties": [{"id": "custom.hidden", "value": True}]},
]
_TABLE = [
    {"id": "labelsToFields", "options": {"mode": "columns"}},
    {
        "id": "organize",
        "options": {"excludeByName": {"Time": True, "__name__": True, "instance": True, "job": True, "Value": True}},
    },
]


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
    members_of = _of_installation("arc_monitor_member_health")
    choices += [_variable(name, members_of, visible=name in variables) for name in ("pool", "cluster")]
    panels: list[dict[str, Any]] = []
    y = 0
    for name, members in rows.items():
        place = {"x": 0, "y": y, "w": COLUMNS, "h": 1}
        panels.append({"id": _id(f"row {name}"), "type": "row", "title": name, "collapsed": False, "gridPos": place})
        y += 1
        x = tallest = 0
        for panel in members:
            if x + panel.width > COLUMNS:
                x, y, tallest = 0, y + tallest, 0
            panels.append(panel.json(x, y))
            x += panel.width
            tallest = max(tallest, panel.height)
        y += tallest
    queries = [expr for members in rows.values() for panel in members for expr in panel.queries.values()]
    if any(RECORDED.search(expr) for expr in queries):
        text = f"{text} {NEEDS_RULES}"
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
        "datasource": _SOURCE,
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
        "datasource": _SOURCE,
        "enable": True,
        "iconColor": "purple",
        "expr": _of_installation("1000 * max by (pool, kind, outcome) (arc_monitor_last_switch_end_timestamp_seconds)"),
        "useValueForTime": True,
        "titleFormat": "{{kind}} of {{pool}}: {{outcome}}",
        "step": "30s",
    }


def _id(name: str) -> int:
    return zlib.crc32(name.encode()) % 1_000_000 + 1
