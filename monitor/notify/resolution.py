"""Decide when a problem is resolved. An alert that disappears is no evidence of that.

Its finding may have a new name, its cluster may be unreadable, or the problem may be back in a minute. So what was sent
stays open until its incident's jobs run, or until its subject has been seen to be healthy.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace

from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.records import JobIncident
from monitor.model.status import Status
from monitor.model.verdict import Health, Severity, Subject, SubjectKind
from monitor.notify.alert import Alert, Key, as_ticket, identity_of, lasts, thread_of, urgency
from monitor.notify.chores import CHECKLIST
from monitor.records.alert_names import EXPLAINS_OTHERS
from monitor.records.incidents.mitigation import awaits_first_job

QUIET_PERIODS = 2
"""For how many times ``clear_after`` a ticket's problem must be gone. If it returns before that, the ticket goes on."""


class Resolutions:
    """Remembers since when the problem of each open ticket has been gone."""

    def __init__(self) -> None:
        self._gone_since: dict[Key, float] = {}

    def unresolved(self, active: Collection[Alert], sent: Sequence[Alert], status: Status) -> list[Alert]:
        """Return the ``sent`` alerts that are no longer ``active``, and must not end yet. All have their threads."""
        present, urgent = {identity_of(alert.key) for alert in active}, still_urgent(status)
        kept = [*_last_of_their_incidents(present, (alert for alert in sent if alert.incident in urgent))]
        present |= {identity_of(alert.key) for alert in kept}
        # A page takes the place of the tickets before it.
        paging = {thread_of(alert) for alert in (*active, *kept) if alert.severity is Severity.PAGE}
        gone = (
            one for one in filter(lasts, sent) if identity_of(one.key) not in present and thread_of(one) not in paging
        )
        since, self._gone_since = self._gone_since, {}
        kept += [as_ticket(one) for one in gone if self._continues(one, since.get(one.key, status.at), status)]
        return [replace(alert, settles=0.0, lingers=0.0) for alert in kept]

    def _continues(self, alert: Alert, gone_since: float, status: Status) -> bool:
        """Return whether an alert that has disappeared stays open as a ticket."""
        # A switch is blocked or it is not. Only findings come and go with the readings.
        if "subject" not in alert.labels:
            return False
        if alert.incident:
            # A page ends when the jobs run. Slack gets the end of its incident from ``follow_ups``.
            is_open = any(one.id == alert.incident and not one.resolved for one in status.records.incidents)
            return is_open and alert.severity is Severity.TICKET
        if may_remain(alert, status):
            return True
        self._gone_since[alert.key] = gone_since
        # An alert that explains others has already lingered.
        if alert.severity is Severity.PAGE or alert.labels["alertname"] in EXPLAINS_OTHERS:
            return False
        clear_after = max((pool.policy.clear_after for pool in status.fleet.pools.values()), default=0.0)
        return status.at - gone_since < QUIET_PERIODS * clear_after


def may_remain(alert: Alert, status: Status) -> bool:
    """Return whether nothing shows that the finding of an alert is gone."""
    labels = alert.labels
    if CHECKLIST in labels:
        return any(chore.code == labels[CHECKLIST] for chore in status.records.checklist)
    if "subject" not in labels:
        return False
    verdict = status.assessment.verdicts.get(Subject(SubjectKind(labels["kind"]), labels["subject"]))
    if verdict is None:  # it is no longer monitored
        return False
    if verdict.seen in {Health.BLIND, Health.FAILED} or awaits_first_job(labels["subject"], status):
        return True
    # Only a subject's first finding has an alert, so another one may just hide it.
    return any(finding.code == labels["code"] for finding in verdict.findings)


def _last_of_their_incidents(present: set[Key], sent: Iterable[Alert]) -> Iterator[Alert]:
    """Yield each incident's most urgent alerts if they have all disappeared, until an equally urgent one was sent."""
    by_incident: dict[str, list[Alert]] = {}
    for alert in filter(lasts, sent):
        by_incident.setdefault(alert.incident, []).append(alert)
    for alerts in by_incident.values():
        first = min(alerts, key=urgency)
        most_urgent = [alert for alert in alerts if alert.severity is first.severity]
        if present.isdisjoint(identity_of(alert.key) for alert in most_urgent):
            yield from (alert for alert in most_urgent if alert.title == first.title)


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
