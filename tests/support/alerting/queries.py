"""The queries of every dashboard panel, with the variables filled in."""

import json
from collections.abc import Iterator
from typing import Any

from support.paths import ROOT

FILES = sorted((ROOT / "dashboards").glob("*.json"))
VARIABLES = {"$__rate_interval": "5m", "$__range": "6h", "$installation": ".*", "$pool": ".*", "$cluster": ".*"}


def panels() -> Iterator[tuple[str, dict[str, Any]]]:
    """Every panel but the rows, by dashboard and title."""
    for path in FILES:
        for panel in json.loads(path.read_text())["panels"]:
            if panel["type"] != "row":
                yield f"{path.stem}: {panel['title']}", panel


def substituted(expr: str, **variables: str) -> str:
    """Return a query as Grafana would send it. ``variables`` are its built-in time variables, without ``$__``."""
    for name, value in (VARIABLES | {f"$__{name}": value for name, value in variables.items()}).items():
        expr = expr.replace(name, value)
    return expr
