"""Send one ticket for each kind of chore, and resolve it only when the chore is known to be done."""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from monitor.assess.rules.losses import RUNNERS_LOST
from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.records import Chore
from monitor.model.status import Status
from monitor.model.text import DAY, inline
from monitor.model.verdict import Severity
from monitor.notify.alert import Alert
from monitor.records.alert_names import OTHER, is_chore
from monitor.records.muting import is_muted
from monitor.records.views.overview import chore_doc

CHECKLIST = "checklist"
"""Label of such a ticket, with the code of its findings."""

LOSSES_RETURN_WITHIN = DAY
"""Seconds for which a ticket about lost jobs stays open after the last one. Spot nodes take a job every few hours."""

_MOST_SCALE_SETS = 3
"""Most scale sets whose lost jobs one ticket lists, as many as its title names."""


def of_chore(alert: Alert) -> bool:
    """Return whether an alert is a maintenance ticket, which belongs to no incident."""
    return alert.severity is Severity.TICKET and is_chore(alert.labels.get("code", ""))


class ChoreTickets:
    """Keeps the ticket of each kind of chore. Chores with their own alert name are left unchanged.

    Args:
        labels: configured for every alert.
    """

    def __init__(self, labels: Mapping[str, str]) -> None:
        self._labels = labels
        self._tickets: dict[str, Alert] = {}

    def merged(self, alerts: Iterable[Alert], status: Status) -> list[Alert]:
        """Return the alerts with one ticket in place of those of each kind of chore."""
        others, first = [], dict[str, Alert]()
        for alert in alerts:
            if alert.labels["alertname"] == OTHER and of_chore(alert):
                # The ticket has no pool, so it stands for the subjects that are not muted.
                if not is_muted(status, alert.labels["code"], [alert.labels.get("pool", "")]):
                    first.setdefault(alert.labels["code"], alert)
            else:
                others.append(alert)
        listed = {chore.code: chore for chore in status.records.checklist}
        for code, alert in first.items():
            chore = listed.get(code)
            own = {"alertname": OTHER, CHECKLIST: code, "code": code, "severity": alert.severity}
            self._tickets[code] = Alert(
                {**self._labels, **own},
                {**alert.annotations, "summary": chore_doc(chore).summary if chore else alert.annotations["summary"]},
                alert.since,
                brief=_details(chore, status) if chore else alert.brief,
                step=chore.next_step if chore else "",
            )
            if chore and code == RUNNERS_LOST.code:
                self._tickets[code] = _of_losses(self._tickets[code], chore, status)
        self._tickets = {code: ticket for code, ticket in self._tickets.items() if code in listed or code in first}
        return [*others, *self._tickets.values()]


def _of_losses(ticket: Alert, chore: Chore, status: Status) -> Alert:
    """Return the ticket for the cause of the newest lost job. Each cause has its own remedy."""
    losses = (loss for name in chore.unmuted for loss in status.assessment.flows.get(name, UNKNOWN_FLOW).losses)
    newest = max(losses, key=lambda loss: loss.at, default=None)
    if newest is None:
        return ticket
    summary = f"{ticket.annotations['summary']} ({newest.cause})"
    labels, annotations = {**ticket.labels, "cause": newest.cause}, {**ticket.annotations, "summary": summary}
    return replace(ticket, labels=labels, annotations=annotations, lingers=LOSSES_RETURN_WITHIN)


def _details(chore: Chore, status: Status) -> tuple[str, ...]:
    """Return what was seen. For lost jobs, that is the count and the newest addresses of each scale set."""
    verdicts = map(
        status.assessment.member, chore.unmuted[:_MOST_SCALE_SETS] if chore.code == RUNNERS_LOST.code else ()
    )
    findings = [finding for verdict in verdicts for finding in verdict.findings if finding.code == chore.code]
    lines = [line for finding in findings for line in (finding.sentence, *(fact.text for fact in finding.evidence))]
    return tuple(map(inline, lines or [chore.detail]))
