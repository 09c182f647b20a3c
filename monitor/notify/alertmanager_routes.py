"""Work out from an Alertmanager's configuration which alerts it would drop, without sending them.

Routing follows https://prometheus.io/docs/alerting/latest/configuration/#route. Silences and time intervals are
not considered.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Any

import msgspec

from monitor.system import yaml_text

_MATCHER = re.compile(r'"?(.+?)"?(=~|!~|!=|=)(".*")')
"""One matcher, in the form in which Alertmanager's status API prints it."""


class _Route(msgspec.Struct):
    receiver: str = ""
    match: dict[str, str] = {}
    match_re: dict[str, str] = {}
    matchers: list[str] = []
    goes_on: bool = msgspec.field(default=False, name="continue")
    routes: list["_Route"] = []


class Routing(msgspec.Struct):
    """The routes and receivers of an Alertmanager."""

    route: _Route
    receivers: list[dict[str, Any]]

    def delivers(self, labels: Mapping[str, str]) -> bool:
        """Return whether an alert reaches a receiver that has an integration.

        Raises:
            ValueError: a matcher can't be evaluated.
        """
        names = set(_receivers(self.route, labels, ""))
        chosen = (receiver for receiver in self.receivers if receiver.get("name") in names)
        return any(key.endswith("_configs") and value for receiver in chosen for key, value in receiver.items())


class _Config(msgspec.Struct):
    original: str


class _Status(msgspec.Struct):
    config: _Config


def routing_of(status_body: bytes) -> Routing:
    """Return the routing in a response of ``/api/v2/status``.

    Raises:
        ValueError: it has none.
    """
    text = msgspec.json.decode(status_body, type=_Status).config.original
    return msgspec.convert(yaml_text.load(text), Routing)


def _receivers(route: _Route, labels: Mapping[str, str], inherited: str) -> Iterator[str]:
    """Yield the receivers of the deepest routes that match."""
    own = route.receiver or inherited
    matching = [child for child in route.routes if _matches(child, labels)]
    if not matching:
        yield own
    for child in matching:
        yield from _receivers(child, labels, own)
        if not child.goes_on:
            return


def _matches(route: _Route, labels: Mapping[str, str]) -> bool:
    conditions = [
        *((name, "=", value) for name, value in route.match.items()),
        *((name, "=~", value) for name, value in route.match_re.items()),
        *map(_parsed, route.matchers),
    ]
    return all(_holds(labels.get(name, ""), operator, value) for name, operator, value in conditions)


def _parsed(matcher: str) -> tuple[str, str, str]:
    parts = _MATCHER.fullmatch(matcher)
    if parts is None:
        raise ValueError("unknown form of a matcher")
    return parts[1], parts[2], msgspec.json.decode(parts[3], type=str)


def _holds(actual: str, operator: str, value: str) -> bool:
    try:
        matches = re.fullmatch(value, actual) is not None if "~" in operator else actual == value
    except re.error as error:  # Go accepts some expressions that Python doesn't
        raise ValueError("unsupported regular expression") from error
    return matches != operator.startswith("!")
