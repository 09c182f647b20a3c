"""Send Slack what became of an incident after its jobs ran again: later switches, re-runs, lost jobs, its end."""

import math
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final

from monitor.model.errors import MonitorError
from monitor.model.ports import Archived
from monitor.model.records import JobIncident
from monitor.model.status import Status
from monitor.model.verdict import Severity
from monitor.notify.alert import Alert, AlertUpdate, Key, Thread, lasts, thread_of
from monitor.records.alert_names import INCIDENT
from monitor.records.archive import packed, unpacked

KEY: Final = "follow-ups"

SETTLED = 120.0
"""Seconds for which the facts must stay the same, so that a series of re-runs is one message."""


@dataclass(frozen=True, slots=True)
class _Facts:
    """What is worth another message when it changes. Field names are stored."""

    jobs_wait: bool
    mitigated: bool
    closed: bool
    failed_over_to: tuple[str, ...]
    reruns: int
    lost: int


@dataclass(frozen=True, slots=True)
class _Stored:
    """What the next leader needs to continue the messages of an incident. Field names are stored."""

    facts: _Facts
    thread: Thread | None
    links: Mapping[str, str]


@dataclass(slots=True)
class _Reported:
    """What Slack knows of one incident.

    Attributes:
        alert: the newest one that was sent for it; notices take their thread and links from it.
        facts: as of that message; ``newest`` are those of the last cycle, which have not changed since ``newest_at``.
    """

    alert: Alert
    facts: _Facts
    newest: _Facts | None = None
    newest_at: float = math.inf


class FollowUps:
    """Remembers what was sent about each incident, until it is closed, also across restarts."""

    def __init__(self, store: Archived) -> None:
        self._store = store
        self._reported: dict[str, _Reported] = {}
        self._saved: dict[str, _Stored] | None = None  # None until the store was read in this term as leader

    async def restore(self, status: Status) -> None:
        """Take over the incidents of the previous leader, once for each term."""
        if not status.leader:
            self._saved = None
        elif self._saved is None:
            with suppress(MonitorError):  # the next cycle tries again
                self._saved = unpacked(KEY, await self._store.archived(KEY), dict[str, _Stored]) or {}
                for incident, stored in self._saved.items():
                    alert = Alert({}, stored.links, status.at, incident=incident, thread=stored.thread)
                    self._reported[incident] = _Reported(alert, stored.facts)

    async def save(self, active: Collection[Alert]) -> None:
        """Store the incidents that have no active alert. For the others, the stored alert brings the resolution."""
        alerting = {alert.incident for alert in active if lasts(alert)}
        wanted = {
            incident: _Stored(reported.facts, reported.alert.thread, _links(reported.alert))
            for incident, reported in self._reported.items()
            if incident not in alerting
        }
        if self._saved is not None and wanted != self._saved:
            with suppress(MonitorError):  # the next cycle tries again
                await self._store.archive(KEY, packed(wanted))
                self._saved = wanted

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


def _facts(incident: JobIncident) -> _Facts:
    impact = incident.impact
    return _Facts(
        incident.jobs_wait,
        incident.mitigated,
        incident.closed,
        incident.failed_over_to,
        impact.reruns,
        impact.lost or 0,
    )


def _links(alert: Alert) -> dict[str, str]:
    return {name: alert.annotations[name] for name in ("incident", "runbook_url") if name in alert.annotations}


def _notice(last: Alert, now: float) -> Alert:
    """Return an alert without a resolution, which only makes Slack show its incident's record."""
    labels = {"alertname": INCIDENT, "incident": last.incident, "severity": Severity.TICKET}
    links = _links(last)
    return replace(last, labels=labels, annotations=links, since=now, ends=False, restates=True, action=None, step="")
