"""Delay the beginning and the end of alerts, like ``for`` and ``keep_firing_for`` in a Prometheus rule."""

import math
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace

from monitor.model.verdict import Severity
from monitor.notify.alert import Alert, Key, group_of, problem_of, whole_key
from monitor.records.alert_names import INCIDENT, LOUDNESS


class Debouncer:
    """Keeps the alerts that have lasted for their ``settles``, until they have been gone for their ``lingers``.

    Args:
        identity: returns the part of a key that identifies an alert; by default the whole key.

    Attributes:
        active: the result of the last ``update``, by identity.
    """

    def __init__(self, identity: Callable[[Key], Key] = whole_key) -> None:
        self._identity = identity
        self.active: Mapping[Key, Alert] = {}
        self._began_at: dict[Key, float] = {}
        self._seen_at: dict[Key, float] = {}
        self._waits_since: dict[Key, float] = {}

    def update(self, alerts: Iterable[Alert], now: float, gather: float = 0.0) -> list[Alert]:
        """Take the alerts whose problems are seen now, and return the active ones.

        New alerts wait for ``gather`` seconds, so that related alerts that fire close together are sent together.
        """
        settled = self._gathered(self._settled(self._distinct(alerts), now), now, gather)
        # A changed start would look like a new alert, so the first one is kept.
        self.active = {key: _with_start_of(self.active.get(key, alert), alert) for key, alert in settled.items()}
        return [*self.active.values()]

    def resume(self, alerts: Iterable[Alert], now: float) -> None:
        """Continue with the active alerts of another process, so that they don't wait again."""
        self.active = {self._identity(alert.key): alert for alert in alerts}
        self._seen_at = dict.fromkeys(self.active, now)

    def _distinct(self, alerts: Iterable[Alert]) -> dict[Key, Alert]:
        """Return the alerts by identity; if several share an identity, keep the most severe."""
        found: dict[Key, Alert] = {}
        for alert in alerts:
            key = self._identity(alert.key)
            if key not in found or LOUDNESS.index(alert.severity) > LOUDNESS.index(found[key].severity):
                found[key] = alert
        return found

    def _gathered(self, alerts: dict[Key, Alert], now: float, gather: float) -> dict[Key, Alert]:
        """Return the alerts, without new ones that are still waiting for related alerts."""
        new = {key: group_of(alert.key) for key, alert in alerts.items() if key not in self.active and _gathers(alert)}
        self._waits_since = {group: self._waits_since.get(group, now) for group in new.values()}
        self._waits_since = {group: at for group, at in self._waits_since.items() if now - at < gather}
        early = {key for key, group in new.items() if group in self._waits_since}
        return {key: alert for key, alert in alerts.items() if key not in early}

    def _settled(self, alerts: Mapping[Key, Alert], now: float) -> dict[Key, Alert]:
        """Return alerts that have lasted for long enough, and active ones that have not been gone for long enough.

        The time is that of the problem, so one that gets worse or changes its name does not wait again.
        """
        problems = {key: problem_of(alert) for key, alert in alerts.items()}
        self._began_at = {problem: self._began_at.get(problem, now) for problem in problems.values()}
        settled = {key: alert for key, alert in alerts.items() if now - self._began_at[problems[key]] >= alert.settles}
        self._began_at |= {problems[key]: -math.inf for key in settled}
        self._seen_at = {key: self._seen_at[key] for key in self.active} | dict.fromkeys(alerts, now)
        missing = ((key, alert) for key, alert in self.active.items() if key not in settled)
        return settled | {
            key: replace(alert, gone_at=None if key in alerts else self._seen_at[key])
            for key, alert in missing
            if now - self._seen_at[key] < alert.lingers
        }


def _with_start_of(first: Alert, alert: Alert) -> Alert:
    return alert if alert.since == first.since else replace(alert, since=first.since)


def _gathers(alert: Alert) -> bool:
    """Return whether a new alert waits for related ones. An incident's page has waited, and names all its pools."""
    # A stand-in gives way to an alert that says more.
    of_table = alert.incident and alert.severity is Severity.PAGE and alert.labels["alertname"] != INCIDENT
    return alert.ends and not of_table
