"""Render the chart with values into objects, as users do."""

from collections.abc import Iterable
from pathlib import Path
from typing import Any, Final

import yaml
from support.helm.build import NEWEST, helm
from support.paths import ROOT

CHART: Final = ROOT / "deploy" / "chart"
VALUES: Final = {path.name.removesuffix("-values.yaml"): path for path in sorted((CHART / "ci").glob("*-values.yaml"))}
"""Sets of values by name; chart-testing looks for them there too."""

NAMESPACE: Final = "arc-monitor"
RELEASE: Final = "arc-monitor"

Object = dict[str, Any]


class RefusedValues(Exception):  # noqa: N818 - an answer, not a bug
    """Helm did not render; the message is its error output."""


def template(*values: Path, options: Iterable[str] = (), chart: Path = CHART, major: int = NEWEST) -> str:
    """Render the chart; the text that ``helm template`` prints.

    Raises:
        RefusedValues: the chart or its schema refuses the values.
    """
    files = [part for path in values for part in ("--values", str(path))]
    done = helm("template", RELEASE, str(chart), "--namespace", NAMESPACE, *files, *options, major=major)
    if done.returncode:
        raise RefusedValues(done.stderr)
    return done.stdout


def objects(text: str) -> list[Object]:
    """The objects of a rendered text, by libyaml: the dashboards have thousands of lines."""
    return [one for one in yaml.load_all(text, Loader=yaml.CSafeLoader) if one]


def of_kind(found: Iterable[Object], kind: str) -> list[Object]:
    """Those of one kind."""
    return [one for one in found if one["kind"] == kind]


def workload(found: Iterable[Object]) -> Object:
    """The Deployment or StatefulSet."""
    [one] = [one for one in found if one["kind"] in {"Deployment", "StatefulSet"}]
    return one


def config_text(found: Iterable[Object]) -> str:
    """The configuration that the daemon is given."""
    [one] = [one for one in of_kind(found, "ConfigMap") if "config.yaml" in one["data"]]
    return str(one["data"]["config.yaml"])
