"""Stand in for an Alertmanager with the shipped example configuration, in simulated time.

It routes and inhibits as https://prometheus.io/docs/alerting/latest/configuration/ describes. It does not hold an alert
back until its group's next ``group_interval``. ``tests/real/alerting`` uses the real one.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from pathlib import Path
from typing import Any

import yaml
from support.truth.said import ALERTMANAGER, Message, Page

from monitor.config.units import parse_duration

EXAMPLE = Path(__file__).parents[3] / "alerts" / "alertmanager.example.yaml"
ON_CALL = "on-call"

_MATCHER = re.compile(r'(\w+)\s*(=~|!~|!=|=)\s*"(.*)"')

Labels = Mapping[str, str]


@dataclass
class _Alert:
    labels: Labels
    receiver: str
    due_at: float
    ends_at: float = 0.0
    text: str = ""
    delivered: Page | None = None


class Alertmanager:
    """Takes pushed alerts, and keeps the ``messages`` that it delivers and the ``pages`` among its alerts."""

    def __init__(self) -> None:
        self.messages: list[Message] = []
        self.pages: list[Page] = []
        self._alerts: dict[frozenset[tuple[str, str]], _Alert] = {}

    def take(self, pushed: Iterable[Mapping[str, Any]], now: float) -> None:
        """Take the body of a request to ``/api/v2/alerts``."""
        for item in pushed:
            labels, annotations = item["labels"], item["annotations"]
            key = frozenset(labels.items())
            if key not in self._alerts:
                route = _route(_example()["route"], labels)
                self._alerts[key] = _Alert(labels, route["receiver"], now + parse_duration(route["group_wait"]))
            self._alerts[key].ends_at = datetime.fromisoformat(item["endsAt"]).timestamp()
            self._alerts[key].text = f"{annotations.get('summary', '')}\n{annotations.get('description', '')}"

    def deliver(self, now: float) -> None:
        """Resolve the alerts that have ended, and send one message to each receiver that has new ones."""
        for key, alert in tuple(self._alerts.items()):
            if alert.ends_at <= now:
                del self._alerts[key]
                if alert.delivered:
                    alert.delivered.resolved_at = now
        active = [alert.labels for alert in self._alerts.values()]
        new: dict[str, list[str]] = {}
        for alert in self._alerts.values():
            if alert.delivered is None and alert.due_at <= now and not _inhibited(alert.labels, active):
                alert.delivered = Page(f"{alert.labels['alertname']}: {alert.text.splitlines()[0]}", now)
                new.setdefault(alert.receiver, []).append(alert.text)
                if alert.receiver == ON_CALL:
                    self.pages.append(alert.delivered)
        for receiver, texts in new.items():
            self.messages.append(Message(ALERTMANAGER, now, "\n\n".join(texts), urgent=receiver == ON_CALL))


@cache
def _example() -> Mapping[str, Any]:
    return yaml.safe_load(EXAMPLE.read_text())


def _route(route: Mapping[str, Any], labels: Labels) -> Mapping[str, Any]:
    """Return the first and deepest route that matches, with the settings that it inherits."""
    for child in route.get("routes", ()):
        if _matches(child["matchers"], labels):
            return _route({**route, "routes": (), **child}, labels)
    return route


def _inhibited(target: Labels, active: Iterable[Labels]) -> bool:
    for rule in (rule for rule in _example()["inhibit_rules"] if _matches(rule["target_matchers"], target)):
        # An alert that matches both sides of a rule is not inhibited by another one that does.
        on_both_sides = _matches(rule["source_matchers"], target)
        for source in (source for source in active if _matches(rule["source_matchers"], source)):
            equal = all(source.get(name, "") == target.get(name, "") for name in rule.get("equal", ()))
            if equal and not (on_both_sides and _matches(rule["target_matchers"], source)):
                return True
    return False


def _matches(matchers: Iterable[str], labels: Labels) -> bool:
    for name, operator, wanted in map(_parsed, matchers):
        value = labels.get(name, "")
        same = bool(re.fullmatch(wanted, value)) if "~" in operator else value == wanted
        if same == operator.startswith("!"):
            return False
    return True


@cache
def _parsed(matcher: str) -> tuple[str, ...]:
    return _MATCHER.fullmatch(matcher).groups()
