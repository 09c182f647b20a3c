"""Dashboards round-trip through Grafana's own types, which drop any field that Grafana does not know."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.cog.plugins import register_default_plugins
from grafana_foundation_sdk.models.dashboard import Dashboard
from support.alerting.queries import FILES

OF_PROMETHEUS = {f".annotations.list[].{key}" for key in ("titleFormat", "step", "useValueForTime")}
"""Keys of an annotation that belong to its data source."""
OF_IMPORT = {".__inputs", ".__requires"}
"""Keys that the import of a file reads and does not keep."""


def lost(ours: Any, theirs: Any, where: str = "") -> Iterator[str]:
    """Return every key and value that did not survive the round trip."""
    if isinstance(ours, dict) and isinstance(theirs, dict):
        for key, value in ours.items():
            if key in theirs:
                yield from lost(value, theirs[key], f"{where}.{key}")
            else:
                yield f"{where}.{key}"
    elif isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        for one, other in zip(ours, theirs, strict=True):
            yield from lost(one, other, f"{where}[]")
    elif ours != theirs:
        yield f"{where}: {ours} became {theirs}"


def through_grafana(dashboard: dict[str, Any]) -> Any:
    register_default_plugins()
    return json.loads(JSONEncoder().encode(Dashboard.from_json(dashboard)))


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_dashboards_match_the_grafana_schema(path: Path) -> None:
    dashboard = json.loads(path.read_text())
    assert set(lost(dashboard, through_grafana(dashboard))) <= OF_PROMETHEUS | OF_IMPORT


def test_unknown_dashboard_fields_are_detected() -> None:
    dashboard = json.loads(FILES[0].read_text())
    dashboard["panels"][1]["titel"] = "misspelt"
    assert ".panels[].titel" in set(lost(dashboard, through_grafana(dashboard)))
