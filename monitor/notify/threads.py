"""Sort alerts into threads. A thread is one incident at PagerDuty, one message at Slack, or one merged alert.

All alerts of an incident share a thread, regardless of their names. A problem that affects no job has a thread of
its own, which its incident takes over if one opens. When and why an incident begins and ends is decided in
``records.incidents``.
"""

import hashlib
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.records import JobIncident
from monitor.model.status import Status
from monitor.model.switch import incident_id
from monitor.model.verdict import Severity, SubjectKind
from monitor.notify.alert import Alert, Key, Thread, fault_of, identity_of, summary_of, urgency
from monitor.notify.chores import of_chore
from monitor.records.alert_names import INCIDENT, OBSERVER_BLIND
from monitor.records.overview import open_incidents

_DELIVERED_WITHIN = 20.0
"""Seconds for which an incident's page stays at least. Receivers wait for related alerts, and drop a shorter one."""


def with_incidents(alerts: Sequence[Alert], status: Status, page_url: str = "") -> list[Alert]:
    """Return the alerts with the incidents that they are about, and the addresses of their pages."""
    if not alerts:
        return []
    current = {incident.id: incident for incident in status.records.incidents if not incident.closed}
    if not current:
        return list(alerts)
    places = _Places(open_incidents(current.values()), status)
    linked = []
    for alert in alerts:
        incident = None if of_chore(alert) else current.get(places.incident(alert.labels))
        # After it is resolved, an incident keeps only the alerts for its cause.
        incident = incident or next((one for one in reversed(current.values()) if _is_cause(alert, one)), None)
        linked.append(_with_incident(alert, incident, page_url) if incident else alert)
    return linked


def _with_incident(alert: Alert, incident: JobIncident, page_url: str) -> Alert:
    link = {"incident": f"{page_url.rstrip('/')}/incidents/{incident.id}"} if page_url else {}
    same_step = bool(alert.step) and alert.step == incident.next_step
    restates = alert.restates or same_step or _is_cause(alert, incident)
    # The incident has already waited to see whether a person is needed.
    confirmed = incident.is_urgent and alert.severity is Severity.PAGE and _is_cause(alert, incident)
    undelivered_for = (incident.paged_at or 0.0) + _DELIVERED_WITHIN - incident.updated_at if confirmed else 0.0
    return replace(
        alert,
        incident=incident.id,
        restates=restates,
        settles=0.0 if confirmed else alert.settles,
        lingers=max(alert.lingers, undelivered_for),
        annotations={**alert.annotations, **link},
    )


def _is_cause(alert: Alert, incident: JobIncident) -> bool:
    """Return whether an alert is for the finding that explains an incident."""
    pool, cluster = alert.labels.get("pool"), alert.labels.get("cluster")
    in_place = (not pool or pool in incident.pools) and (not cluster or cluster in incident.clusters)
    return in_place and alert.labels.get("code") == incident.cause.code


def still_urgent(status: Status) -> set[str]:
    """Return the ids of the incidents whose pages must not end yet."""
    return {one.id for one in status.records.incidents if one.jobs_wait or _may_relapse(one, status)}


def _may_relapse(incident: JobIncident, status: Status) -> bool:
    """Return whether an incident's scale set is being tried again, and has not started a job since its problem.

    A scale set that was closed for a while looks healthy for lack of work. If the page ended then, each failed retry
    would page again.
    """
    # The problem may come back in another pool of the cluster, which then joins the incident.
    for cluster in incident.clusters if incident.open_pools else ():
        for member in status.fleet.members_of(cluster):
            state, flow = status.pools.get(member.pool), status.assessment.flows.get(member.name, UNKNOWN_FLOW)
            if state and flow.untested and state.fence(cluster) is None:
                return True
    return False


def _relieved(alert: Alert, mitigated: Collection[str]) -> Alert:
    """Return the page for a cause as a ticket if jobs run in spite of it."""
    if alert.incident in mitigated and alert.restates and "code" in alert.labels and alert.severity is Severity.PAGE:
        return _as_ticket(alert)
    return alert


def _as_ticket(alert: Alert) -> Alert:
    return replace(alert, labels={**alert.labels, "severity": Severity.TICKET})


def _without_second_pages(
    alerts: Iterable[Alert], sent: Iterable[Alert], of_incident: Mapping[str, Thread]
) -> Iterator[Alert]:
    """Yield the alerts. A ticket in a thread of its own stays one when it joins an incident that already pages."""
    paging = {alert.thread.group: alert.incident for alert in sent if alert.thread and alert.severity is Severity.PAGE}
    for alert in alerts:
        if alert.incident and alert.thread and alert.severity is Severity.PAGE and alert.thread.group not in paging:
            if alert.thread.group != of_incident[alert.incident].group and alert.incident in paging.values():
                yield _as_ticket(alert)
                continue
            paging[alert.thread.group] = alert.incident
        yield alert


class _Places:
    """Finds the incident of an alert. If several match, it picks the worst."""

    def __init__(self, incidents: Sequence[JobIncident], status: Status) -> None:
        self._status = status
        self._open = {incident.id for incident in incidents}
        self._by_pool = {name: incident.id for incident in incidents for name in incident.open_pools}
        self._at_github = next((incident.id for incident in incidents if not incident.clusters), "")
        self._with_queue = next((incident.id for incident in incidents if incident.impact.queued), "")
        pools = status.fleet.pools
        standbys = {
            member.cluster: incident.id
            for incident in reversed(incidents)
            for name in incident.open_pools
            for member in (pools[name].members if name in pools else ())
        }
        self._by_cluster = standbys | {name: one.id for one in reversed(incidents) for name in one.clusters}

    def incident(self, labels: Mapping[str, str]) -> str:
        if labels["alertname"] == INCIDENT:
            return labels["incident"] if labels["incident"] in self._open else ""
        if "switch" in labels:
            pools = (name for one in self._status.switches if one.id == labels["switch"] for name in one.pools)
            return next(filter(None, map(self._by_pool.get, pools)), "")
        if "pool" in labels:
            return self._by_pool.get(labels["pool"], "")
        # That alert inhibits all others, so it must report what GitHub still shows of the jobs.
        if labels["alertname"] == OBSERVER_BLIND:
            return self._with_queue
        if labels.get("kind") == SubjectKind.GITHUB:
            return self._at_github
        return self._by_cluster.get(labels.get("cluster", ""), "")


class Threads:
    """Remembers the thread of each open incident, and the messages at Slack."""

    def __init__(self) -> None:
        self._of_incident: dict[str, Thread] = {}
        self.messages: Mapping[str, str] = {}
        """Slack's message by thread id."""

    def attach(
        self,
        alerts: Iterable[Alert],
        sent: Collection[Alert],
        inherited: Collection[Alert],
        stand_ins: Sequence[Alert],
        status: Status,
    ) -> list[Alert]:
        """Return the alerts with their threads, plus any additional alerts that their incidents need.

        While an incident's jobs are queued, its most urgent alert stays until an equally urgent alert has been sent.
        Once they run again, its cause no longer pages.

        Args:
            alerts: the active alerts that no other alert explains, with their incidents.
            sent: the alerts that this process has sent.
            inherited: an earlier process's alerts, which stay open long enough to detect their problems again.
            stand_ins: a page for each incident that needs a person. It is sent if no alert of the incident pages.
            status: result of the cycle.
        """
        of_fault = {fault_of(alert): alert.thread for alert in (*sent, *inherited) if alert.thread and alert.ends}
        known = {incident.id for incident in status.records.incidents if not incident.resolved}
        self._of_incident = {name: thread for name, thread in self._of_incident.items() if name in known}
        for alert in sorted(sent, key=urgency):
            if alert.incident in known and alert.thread:
                self._of_incident.setdefault(alert.incident, alert.thread)
        # As a follower, this process may have chosen different threads from the leader's.
        for alert in sorted(inherited, key=urgency, reverse=True):
            if alert.incident in known and alert.thread:
                self._of_incident[alert.incident] = alert.thread
        urgent = still_urgent(status)
        mitigated = {incident.id for incident in status.records.incidents if incident.mitigated} - urgent
        ordered = sorted(
            (_relieved(alert, mitigated) for alert in alerts),
            key=lambda alert: (not alert.incident, fault_of(alert) not in of_fault, urgency(alert)),
        )
        of_incident = dict(self._of_incident)
        attached = [self._with_thread(alert, of_fault, of_incident) for alert in ordered]
        attached = [*_without_second_pages(attached, [*sent, *inherited], of_incident)]
        kept = _kept(attached, [alert for alert in sent if alert.incident in urgent])
        paged = {alert.incident for alert in (*attached, *kept) if alert.severity is Severity.PAGE}
        needed = (self._with_thread(one, of_fault, of_incident) for one in stand_ins if one.incident not in paged)
        return sorted((*attached, *kept, *needed), key=urgency)

    def _with_thread(self, alert: Alert, of_fault: dict[Key, Thread], of_incident: dict[str, Thread]) -> Alert:
        """Return the alert with its thread. That never changes once the alert was sent."""
        if of_chore(alert):
            return alert
        fault = fault_of(alert)
        thread = of_fault.get(fault) or of_incident.get(alert.incident)
        if thread is None and not (alert.incident or _lasts(alert)):
            return alert
        if thread is None:
            # The id is derived from the alert, so that all replicas compute the same id.
            own_id = incident_id(alert.since, hashlib.sha256(repr(fault).encode()).hexdigest()[:4])
            thread = Thread(alert.incident or own_id, fault)
        of_fault[fault] = thread
        if alert.incident:
            of_incident.setdefault(alert.incident, thread)
        return replace(alert, thread=replace(thread, message=self.messages.get(thread.id, thread.message)))


def _kept(active: Iterable[Alert], sent: Iterable[Alert]) -> list[Alert]:
    """Return the sent alerts that must not end yet, because their incident would become less urgent."""
    still_active = {identity_of(alert.key) for alert in active}
    by_incident: dict[str, list[Alert]] = {}
    for alert in filter(_lasts, sent):
        by_incident.setdefault(alert.incident, []).append(alert)
    kept = []
    for alerts in by_incident.values():
        first = min(alerts, key=urgency)
        most_urgent = [alert for alert in alerts if alert.severity is first.severity]
        if still_active.isdisjoint(identity_of(alert.key) for alert in most_urgent):
            kept += [alert for alert in most_urgent if alert.title == first.title]
    return kept


def merged(alerts: Iterable[Alert], labels: Mapping[str, str]) -> list[Alert]:
    """Return one alert for each incident or thread, with the text of its most urgent problem, and the other alerts.

    Its labels change only with its severity, because Alertmanager treats different labels as a different alert.

    Args:
        alerts: what is active; events, which have no end, are left out.
        labels: configured for every alert.
    """
    active = [alert for alert in alerts if alert.ends]
    incidents = {alert.thread.id: alert.incident for alert in active if alert.thread and alert.incident}
    found: dict[str, list[Alert]] = {}
    alone = [alert for alert in active if alert.thread is None]
    for alert in active:
        if alert.thread is not None:
            found.setdefault(alert.incident or incidents.get(alert.thread.id, alert.thread.id), []).append(alert)
    for same in found.values():
        first = min(same, key=urgency)
        if first.severity is Severity.INFO:
            alone += same
            continue
        summary = summary_of([first, *(one for one in same if one.title == first.title and one is not first)])
        oldest = min(one.thread.id for one in same if one.thread)
        own = {"alertname": INCIDENT, "incident": oldest, "severity": first.severity}
        since = min(one.since for one in same)
        annotations = {**first.annotations, "summary": summary}
        alone.append(replace(first, labels={**labels, **own}, annotations=annotations, since=since))
    return alone


def _lasts(alert: Alert) -> bool:
    return alert.ends and alert.severity is not Severity.INFO
