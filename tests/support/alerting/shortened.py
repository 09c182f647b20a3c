"""The shipped rules and the shipped Alertmanager example at the speed of the demo: nothing but durations is changed."""

import re
from typing import Any, Final

import yaml
from support.paths import ROOT

from monitor.config.units import parse_duration

RULES: Final = ROOT / "alerts" / "arc-monitor.rules.yaml"
EXAMPLE: Final = ROOT / "alerts" / "alertmanager.example.yaml"

_WINDOW = re.compile(r"(?<=\[)(\d+[smhd])(?=\])|(?<=offset )(\d+[smhd])")
_PLACE = "https://hooks.example.com"


def rules(speed: float) -> dict[str, Any]:
    """The rules with every ``for``, ``keep_firing_for``, window and offset divided; thresholds stay as they are."""
    document: dict[str, Any] = yaml.safe_load(RULES.read_text("utf-8"))
    for group in document["groups"]:
        for rule in group["rules"]:
            for key in ("for", "keep_firing_for"):
                if key in rule:
                    rule[key] = _divided(rule[key], speed)
            rule["expr"] = _WINDOW.sub(lambda found: _divided(found[0], speed), rule["expr"])
    return document


def example(speed: float, url: str) -> str:
    """The Alertmanager example with every wait and interval divided, and its receivers at ``url``."""
    document = yaml.safe_load(EXAMPLE.read_text("utf-8").replace(_PLACE, url))
    for route in (document["route"], *document["route"]["routes"]):
        for key in ("group_wait", "group_interval", "repeat_interval"):
            if key in route:
                route[key] = _divided(route[key], speed)
    return yaml.safe_dump(document)


def _divided(duration: str, speed: float) -> str:
    # Repeating within a second would flood the receivers.
    milliseconds = round(parse_duration(duration) * 1000 / speed)
    return f"{milliseconds}ms"
