"""Build the JSON of one panel.

Valid JSON can still show the wrong thing. ``tests/unit/tools/test_panel_meaning.py`` has the rules that Grafana's
source implies for each type of panel, and cites it.
"""

import re
import zlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from monitor.records import alert_names as alerts
from tools.dashboards.words import GREY, SEVERITY

FOLDER = f"{alerts.LOCAL_PAGE}/{alerts.FOLDER}/"
RUNBOOKS = f"{FOLDER}README.md"
SOURCE = {"type": "prometheus", "uid": "${datasource}"}
NO_DATA = "No data"
_VARIABLES = "${installation:queryparam}&${pool:queryparam}&${cluster:queryparam}"
_SELECTOR = re.compile(r"(?<![\w:\"])([a-z_]*:?arc_monitor_[\w:]+)(\{?)")


def of_installation(expr: str) -> str:
    """Return the query with each of arc-monitor's series limited to the chosen installations."""
    return _SELECTOR.sub(lambda found: f'{found[1]}{{installation=~"$installation"{"," if found[2] else "}"}', expr)


def id_of(title: str) -> int:
    """Return the id of a panel. It follows from the title, so that adding a panel does not change the others."""
    return zlib.crc32(title.encode()) % 1_000_000 + 1


@dataclass(frozen=True)
class Panel:
    """A panel with its queries and display options. Tiles (``stat``) and tables show the end of the time range.

    Attributes:
        queries: PromQL by legend; a legend may contain labels as ``{{pool}}``.
        mapping: words and colours of enum values.
        steps: thresholds of a tile as (from, colour); the first ``from`` is None.
        alarm: threshold of an alert, shown as a dashed line.
        colours: colours of lines whose name ends with a word, by that word.
        number: heading of a table's column of values; empty if only the labels matter.
        leads_to: uid of a dashboard with details, which is opened with the same variables.
        needs: what has to be configured for it to have data; shown while there is none.
        empty: shown instead of "No data" by a panel that is normally empty. It must also be true without a daemon.
    """

    title: str
    text: str
    kind: str
    queries: Mapping[str, str]
    unit: str = "short"
    width: int = 8
    height: int = 8
    mapping: Mapping[int, tuple[str, str]] = field(default_factory=dict)
    steps: Sequence[tuple[float | None, str]] = ()
    alarm: float | None = None
    colours: Mapping[str, str] = field(default_factory=dict)
    number: str = ""
    decimals: int | None = None
    leads_to: str = ""
    needs: str = ""
    empty: str = ""

    def json(self, x: int, y: int) -> dict[str, Any]:
        """Return the panel in Grafana's format; ``x`` and ``y`` are its position in the grid."""
        common = {
            "id": id_of(self.title),
            "type": self.kind,
            "title": self.title,
            "description": f"{self.text} Needs {self.needs}." if self.needs else self.text,
            "datasource": SOURCE,
            "gridPos": {"x": x, "y": y, "w": self.width, "h": self.height},
            "targets": [
                self._target(number, legend, expr) for number, (legend, expr) in enumerate(self.queries.items())
            ],
            "links": self._links(),
        }
        return common | _DISPLAYS[self.kind](self)

    @property
    def without_data(self) -> str:
        """The text that the panel shows if its queries find nothing."""
        return f"{NO_DATA} (needs {self.needs})" if self.needs else self.empty or NO_DATA

    def _links(self) -> list[dict[str, Any]]:
        runbooks = {"title": "Runbooks", "url": RUNBOOKS, "targetBlank": True}
        if not self.leads_to:
            return [runbooks]
        more = f"/d/{self.leads_to}?${{__url_time_range}}&{_VARIABLES}"
        return [{"title": "Details", "url": more, "targetBlank": False}, runbooks]

    def _target(self, number: int, legend: str, expr: str) -> dict[str, Any]:
        instant = self.kind in {"stat", "table"}
        return {
            "refId": chr(ord("A") + number),
            "datasource": SOURCE,
            "expr": of_installation(expr),
            "legendFormat": legend,
            "instant": instant,
            "range": not instant,
            "format": self.kind if self.kind in {"table", "heatmap"} else "time_series",
        }


def _tile(panel: Panel) -> dict[str, Any]:
    """Return the display of a tile. Only one that judges its value has a coloured background."""
    no_data = _special("null+nan", text=panel.without_data, color=GREY)
    named = len(panel.queries) > 1 or any("{{" in legend for legend in panel.queries)
    return {
        "fieldConfig": _fields(
            panel,
            color={"mode": "thresholds"},
            thresholds=_thresholds(panel.steps or [(None, GREY if panel.mapping else "text")]),
            mappings=[*_words(panel.mapping), no_data],
        ),
        "options": {
            "colorMode": "background" if panel.mapping or panel.steps else "value",
            "graphMode": "none",
            "textMode": "value_and_name" if named else "value",
            "reduceOptions": {"calcs": ["last"], "fields": "", "values": False},
        },
    }


def _timeline(panel: Panel) -> dict[str, Any]:
    return {
        "fieldConfig": _fields(
            panel,
            color={"mode": "fixed", "fixedColor": GREY},
            mappings=_words(panel.mapping),
            custom={"fillOpacity": 80, "lineWidth": 0},
        ),
        "options": {"mergeValues": True, "showValue": "auto", "rowHeight": 0.85, "legend": _LEGEND},
    }


def _lines(panel: Panel) -> dict[str, Any]:
    custom: dict[str, Any] = {"fillOpacity": 8, "lineWidth": 1, "showPoints": "auto", "axisSoftMin": 0}
    custom["thresholdsStyle"] = {"mode": "off" if panel.alarm is None else "dashed"}
    alarm = [] if panel.alarm is None else [(panel.alarm, "red")]
    coloured = [
        _override("byRegexp", f"/(^| ){word}$/", {"color": {"mode": "fixed", "fixedColor": colour}})
        for word, colour in panel.colours.items()
    ]
    return {
        "fieldConfig": _fields(
            panel,
            coloured,
            color={"mode": "palette-classic"},
            thresholds=_thresholds([(None, "transparent"), *alarm]),
            custom=custom,
        ),
        "options": {"legend": _LEGEND, "tooltip": {"mode": "multi", "sort": "desc"}},
    }


def _table(panel: Panel) -> dict[str, Any]:
    """Return the display of a table. Labels are text, even if they look like numbers."""
    organize = {
        "excludeByName": {"Time": True, "Value": not panel.number},
        "indexByName": {name: index for index, name in enumerate(_FIRST_COLUMNS)},
        "renameByName": {"Value": panel.number} if panel.number else {},
    }
    columns = [_override("byName", panel.number, {"unit": panel.unit})] if panel.number else []
    if any("arc_monitor_finding_text" in expr for expr in panel.queries.values()):
        columns += _FINDING_COLUMNS
    return {
        "fieldConfig": _fields(
            panel, [_SEVERITY_COLUMN, *columns], unit="string", mappings=[_special("empty", text="-")]
        ),
        "options": {"cellHeight": "sm", "showHeader": True},
        "transformations": [{"id": "organize", "options": organize}],
    }


def _heatmap(panel: Panel) -> dict[str, Any]:
    """Return the display of a histogram's rates per minute. The panel's unit is that of the buckets."""
    return {
        "fieldConfig": _fields(panel, unit="short"),
        "options": {
            "calculate": False,
            "cellGap": 1,
            "cellValues": {"unit": "short"},
            "color": {"mode": "scheme", "scheme": "Oranges", "scale": "exponential", "exponent": 0.5, "steps": 64},
            "filterValues": {"le": 1e-9},
            "legend": {"show": True},
            "rowsFrame": {"layout": "le", "value": "Per minute"},
            "yAxis": {"axisPlacement": "left", "unit": panel.unit},
        },
    }


def _fields(panel: Panel, overrides: Sequence[Mapping[str, Any]] = (), **own: object) -> dict[str, Any]:
    defaults: dict[str, Any] = {"unit": panel.unit, "noValue": panel.without_data}
    defaults["thresholds"] = _thresholds([(None, GREY)])  # instead of Grafana's own, which are green and red
    if panel.decimals is not None or panel.unit == "none":
        defaults["decimals"] = panel.decimals or 0
    return {"defaults": defaults | own, "overrides": list(overrides)}


def _thresholds(steps: Sequence[tuple[float | None, str]]) -> dict[str, Any]:
    return {"mode": "absolute", "steps": [{"value": value, "color": colour} for value, colour in steps]}


def _words(mapping: Mapping[Any, tuple[str, str]]) -> list[dict[str, Any]]:
    words = {
        str(value): {"text": word, "color": colour, "index": index}
        for index, (value, (word, colour)) in enumerate(mapping.items())
    }
    return [{"type": "value", "options": words}] if words else []


def _special(match: str, **result: str) -> dict[str, Any]:
    return {"type": "special", "options": {"match": match, "result": result}}


def _override(matcher: str, name: str, properties: Mapping[str, object]) -> dict[str, Any]:
    return {
        "matcher": {"id": matcher, "options": name},
        "properties": [{"id": key, "value": value} for key, value in properties.items()],
    }


_DISPLAYS = {"stat": _tile, "state-timeline": _timeline, "timeseries": _lines, "table": _table, "heatmap": _heatmap}
_LEGEND = {"displayMode": "list", "placement": "bottom", "showLegend": True}
_FIRST_COLUMNS = ("instance", "severity", "incident", "pool", "cluster", "subject", "code", "sentence", "repository")
"""Labels that lead a table, in this order. The others follow by name."""
_SEVERITY_COLUMN = _override(
    "byName",
    "severity",
    {
        "mappings": _words({name: (name, colour) for name, colour in SEVERITY.items()}),
        "custom.cellOptions": {"type": "color-text"},
    },
)
_FINDING_COLUMNS = [
    _override(
        "byName",
        "code",
        {"links": [{"title": "Runbook", "url": f"{FOLDER}${{__data.fields.runbook}}.md", "targetBlank": True}]},
    ),
    _override("byName", "runbook", {"custom.hidden": True}),
]
