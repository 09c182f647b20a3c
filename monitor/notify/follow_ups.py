"""Send Slack what became of an incident after its jobs ran again: later switches, re-runs, lost jobs, its end."""

import math
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from monitor.model.records import JobIncident
from monitor.model.status import Status
from monitor.model.verdict import Severity
from monitor.notify.alert import Alert, AlertUpdate, Key, lasts, thread_of
from monitor.records.alert_names import INCIDENT

SETTLED = 120.0
"""Seconds for which the facts must stay the same, so that a series of re-runs is one message."""


@dataclass(slots=True)
class _Told:
    """What Slack knows of one incident.

    Attributes:
        alert: the newest one that was sent for it; notices take their thread and links from it.
        facts: as of that message; ``newest`` are those of the last cycle, which have not changed since ``newest_at``.
    """

    alert: Alert
    facts: object
    newest: object = None
    newest_at: float = math.inf


class FollowUps:
    """Remembers what was sent about each incident, until it is closed."""

    def __init__(self) -> None:
        self._told: dict[str, _Told] = {}

    def update(self, sent: Sequence[AlertUpdate], active: Collection[Alert], status: Status) -> list[Alert]:
        """Return a notice for each incident whose jobs run, and whose record has changed since its last message.

        Args:
            sent: this cycle's updates, with their records.
            active: alerts that have begun and not ended.
            status: result of the cycle.
        """
        alerting = {alert.incident for alert in active if lasts(alert)}
        threads = {thread_of(alert) for alert in active if lasts(alert)}
        for update in sent:
            if update.record and _is_message(update, threads):
                # A finished switch has no runbook, so the earlier alert remains the source of the links.
                earlier = None if update.alert.ends else self._told.get(update.record.id)
                self._told[update.record.id] = _Told(earlier.alert if earlier else update.alert, _facts(update.record))
        incidents = [one for one in status.records.incidents if one.id in self._told] if self._told else []
        self._told = {incident.id: self._told[incident.id] for incident in incidents}
        notices = []
        for incident in incidents:
            told, facts = self._told[incident.id], _facts(incident)
            # A newer incident has taken over its pools. "Resolved" has to wait until their jobs run.
            if any(status.records.of(pool).held_up for pool in incident.pools if incident.closed):
                continue
            if facts != told.newest:
                told.newest, told.newest_at = facts, status.at
            # Once the cause is gone, the resolution of the last alert gives the totals.
            ours_to_tell = incident.mitigated or not (incident.jobs_wait or incident.id in alerting)
            if ours_to_tell and facts != told.facts and (incident.closed or status.at - told.newest_at >= SETTLED):
                told.facts = facts
                notices.append(_notice(told.alert, status.at))
            if incident.closed and (facts == told.facts or incident.id in alerting):
                del self._told[incident.id]
        return notices


def _is_message(update: AlertUpdate, open_threads: Collection[Key]) -> bool:
    """Return whether Slack shows an update. It omits repetitions, and resolutions while other alerts are left."""
    if update.alert.severity is Severity.INFO:
        return False
    if update.over:
        return update.alert.ends and thread_of(update.alert) not in open_threads
    return update.was is not None or not update.again


def _facts(incident: JobIncident) -> object:
    """Return what is worth another message when it changes."""
    impact = incident.impact
    return (
        incident.jobs_wait,
        incident.mitigated,
        incident.closed,
        incident.failed_over_to,
        impact.reruns,
        impact.lost or 0,
    )


def _notice(last: Alert, now: float) -> Alert:
    """Return an alert without a resolution, which only makes Slack show its incident's record."""
    labels = {"alertname": INCIDENT, "incident": last.incident, "severity": Severity.TICKET}
    links = {name: last.annotations[name] for name in ("incident", "runbook_url") if name in last.annotations}
    return replace(last, labels=labels, annotations=links, since=now, ends=False, restates=True, action=None, step="")
