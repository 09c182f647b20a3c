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
class _Reported:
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
        self._reported: dict[str, _Reported] = {}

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
                earlier = None if update.alert.ends else self._reported.get(update.record.id)
                self._reported[update.record.id] = _Reported(
                    earlier.alert if earlier else update.alert, _facts(update.record)
                )
        incidents = [one for one in status.records.incidents if one.id in self._reported] if self._reported else []
        self._reported = {incident.id: self._reported[incident.id] for incident in incidents}
        notices = []
        for incident in incidents:
            reported, facts = self._reported[incident.id], _facts(incident)
            if incident.closed and _is_continued(incident, status):
                continue
            if facts != reported.newest:
                reported.newest, reported.newest_at = facts, status.at
            # Once the cause is gone, the resolution of the last alert gives the totals.
            needs_notice = incident.mitigated or not (incident.jobs_wait or incident.id in alerting)
            if (
                needs_notice
                and facts != reported.facts
                and (incident.closed or status.at - reported.newest_at >= SETTLED)
            ):
                reported.facts = facts
                notices.append(_notice(reported.alert, status.at))
            if incident.closed and (facts == reported.facts or incident.id in alerting):
                del self._reported[incident.id]
        return notices


def _is_continued(incident: JobIncident, status: Status) -> bool:
    """Return whether a newer incident has taken over its scale sets. "Resolved" then waits for the end of that one."""
    newer = (other for other in status.records.incidents if not other.closed and {*other.pools} & {*incident.pools})
    return any(other.jobs_wait or {*other.clusters} & {*incident.clusters} for other in newer)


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
