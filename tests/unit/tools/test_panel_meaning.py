"""Rules for panels that no schema checks, because they follow from how Grafana draws them.

Each test cites the code in github.com/grafana/grafana that it follows from.
"""

import json
import re

import pytest
from support.alerting.queries import FILES, panels

from tools.dashboards.words import GREY

PANELS = dict(panels())


def of_type(*types):
    return {name: panel for name, panel in PANELS.items() if panel["type"] in types}


def defaults(panel):
    return panel["fieldConfig"]["defaults"]


def mappings(panel, kind):
    return [mapping["options"] for mapping in defaults(panel).get("mappings", ()) if mapping["type"] == kind]


def overrides(panel):
    """Return the overridden properties by the name or pattern of their field."""
    return {
        override["matcher"]["options"]: {setting["id"]: setting["value"] for setting in override["properties"]}
        for override in panel["fieldConfig"]["overrides"]
    }


def organized(table):
    (options,) = (step["options"] for step in table["transformations"] if step["id"] == "organize")
    return options


def test_every_type_of_panel_has_rules_here():
    assert {panel["type"] for panel in PANELS.values()} == {"state-timeline", "stat", "table", "timeseries", "heatmap"}


def test_timelines_keep_the_names_and_colours_of_their_states():
    """With merged values and colours by thresholds, each value is replaced by its threshold, and mappings are lost.

    Source: ``prepareTimelineFields`` in public/app/core/components/TimelineChart/utils.ts.
    """
    for name, panel in of_type("state-timeline").items():
        assert defaults(panel)["color"] == {"mode": "fixed", "fixedColor": GREY}, name
        (states,) = mappings(panel, "value")
        assert len({state["color"] for state in states.values()}) > 1, name
        # A short state has no room for its name.
        assert panel["options"]["legend"]["showLegend"], name


def test_tiles_and_tables_show_the_present():
    """A tile reduces all points of a range query, so a series that has ended keeps its last value. A table lists them.

    Source: ``getFieldDisplayValues`` in packages/grafana-data/src/field/fieldDisplay.ts, and ``transformDFToTable`` in
    packages/grafana-prometheus/src/result_transformer.ts.
    """
    for name, panel in of_type("stat", "table").items():
        assert all(target["instant"] and not target["range"] for target in panel["targets"]), name


def test_tiles_without_data_are_grey_and_say_so():
    """Without series, a tile displays null. Unless that is mapped, it gets the colour of the lowest threshold.

    Source: ``createNoValuesFieldDisplay`` in packages/grafana-data/src/field/fieldDisplay.ts, and
    ``getDisplayProcessor`` in displayProcessor.ts beside it.
    """
    for name, panel in of_type("stat").items():
        (special,) = mappings(panel, "special")
        assert (special["match"], special["result"]["color"]) == ("null+nan", GREY), name
        assert re.match(r"No data|No .* reported$", special["result"]["text"]), name
        assert panel["options"]["colorMode"] != "none", name


def test_tiles_name_their_series_even_if_there_is_only_one():
    """The text mode ``auto`` hides the name of a single series.

    Source: ``getTextValues`` in packages/grafana-ui/src/components/BigValue/BigValueLayout.tsx.
    """
    for name, panel in of_type("stat").items():
        if len(panel["targets"]) > 1 or "{{" in panel["targets"][0]["legendFormat"]:
            assert panel["options"]["textMode"] == "value_and_name", name


def test_tables_keep_their_numbers_and_labels():
    """A query's labels become columns, and its number the column ``Value``. A second query would be a second table.

    Source: ``transformDFToTable`` in packages/grafana-prometheus/src/result_transformer.ts.
    """
    counted = set()
    for name, panel in of_type("table").items():
        (target,) = panel["targets"]
        assert target["format"] == "table", name
        hidden = {column for column, excluded in organized(panel)["excludeByName"].items() if excluded}
        assert hidden <= {"Time", "Value"}, name
        if "Value" not in hidden:
            assert overrides(panel)[organized(panel)["renameByName"]["Value"]]["unit"] != "string", name
            counted.add(name)
    assert counted >= {"fleet-overview: Jobs delayed by open incidents", "fleet-overview: Checklist"}


def test_tables_show_labels_as_text():
    """Any unit but ``string`` formats a label that looks like a number, and an empty label shows ``noValue``.

    Source: ``getDisplayProcessor`` in packages/grafana-data/src/field/displayProcessor.ts.
    """
    for name, panel in of_type("table").items():
        assert defaults(panel)["unit"] == "string", name
        assert [special["match"] for special in mappings(panel, "special")] == ["empty"], name


def test_time_series_show_a_sample_that_has_no_neighbours():
    """No line leads to such a sample, and newer releases draw it as a point only if ``showPoints`` is ``auto``.

    Source: ``pointsFilter`` in public/app/core/components/TimeSeries/utils.ts.
    """
    for name, panel in of_type("timeseries").items():
        assert defaults(panel)["custom"]["showPoints"] == "auto", name


@pytest.mark.parametrize(
    ("name", "series", "colour"),
    [
        ("fleet-overview: Open incidents by severity", "page", "red"),
        ("fleet-overview: Queued and running jobs", "queued", "orange"),
        ("pool-detail: Queued and running jobs", "linux queued", "orange"),
        ("pool-detail: Ephemeral runners", "linux in eu-west failed", "red"),
        ("cluster-detail: Ephemeral runners by state", "eu-west failed", "red"),
        ("github: Runners", "default offline", "red"),
        ("github: Webhook deliveries", "acme refused", "red"),
    ],
)
def test_lines_of_bad_states_are_not_coloured_by_their_position(name, series, colour):
    """The classic palette goes by the order of the series, and begins with green.

    Source: ``setClassicPaletteIdxs`` in public/app/plugins/panel/timeseries/utils.ts.
    """
    matching = [found for pattern, found in overrides(PANELS[name]).items() if re.search(pattern.strip("/"), series)]
    assert matching == [{"color": {"mode": "fixed", "fixedColor": colour}}]


def test_gaps_are_not_filled_with_a_number():
    """A ``noValue`` that converts to a number, as an empty text does, replaces each missing sample.

    Source: ``nullToValue`` in packages/grafana-data/src/transformations/transformers/nulls/nullToValue.ts.
    """
    for name, panel in PANELS.items():
        assert defaults(panel)["noValue"].startswith("No "), name


def test_heatmaps_get_cumulative_buckets_and_show_counts_as_counts():
    """Only the format ``heatmap`` sorts buckets by their names and subtracts them. Cells have a unit of their own.

    Source: ``transformV2`` in packages/grafana-prometheus/src/result_transformer.ts, and ``prepareHeatmapData`` in
    public/app/plugins/panel/heatmap/fields.ts.
    """
    for name, panel in of_type("heatmap").items():
        (target,), options = panel["targets"], panel["options"]
        assert (target["format"], target["legendFormat"], options["calculate"]) == ("heatmap", "{{le}}", False), name
        # The windows of neighbouring cells overlap, so an increase would count a job several times.
        assert "sum by (le) (rate(" in target["expr"], name
        assert (options["yAxis"]["unit"], options["cellValues"]["unit"]) == ("s", "short"), name


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_row_names_the_needs_of_panels_that_cannot_show_them(path):
    """A heatmap has no option ``noValue``, and an empty timeline of older releases shows "No data in response".

    Source: ``disableStandardOptions`` in public/app/plugins/panel/heatmap/module.tsx, and ``prepareTimelineFields``.
    """
    row = ""
    for panel in json.loads(path.read_text())["panels"]:
        if panel["type"] == "row":
            row = panel["title"]
        elif panel["type"] in {"heatmap", "state-timeline"} and "(needs " in defaults(panel)["noValue"]:
            assert row.endswith(defaults(panel)["noValue"].removeprefix("No data")), panel["title"]
