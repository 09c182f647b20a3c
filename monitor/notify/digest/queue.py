"""Decide which messages go to Slack at once, and keep the other tickets for the digest. No IO happens here."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from msgspec import Struct, structs

from monitor.model.status import Status
from monitor.model.switch import SwitchKind
from monitor.model.text import DAY, MINUTE
from monitor.model.verdict import Severity, Subject, SubjectKind
from monitor.notify.alert import Alert, AlertUpdate, identity_of
from monitor.notify.chores import CHECKLIST
from monitor.records.alert_names import SWITCH_PROPOSED

CANT_WAIT_AFTER = 30 * MINUTE
"""Seconds for which a ticket's jobs may be unable to start before it is sent at once."""

MOST_TICKETS = 5000
"""Tickets that are kept, one for each cause and subject. More would not fit into a ConfigMap."""


class Ticket(Struct, frozen=True):
    """One cause in one place. Field names are stored.

    Attributes:
        alert: the identity of its alert.
        subject: a pool, a cluster, a connection or ``pool@cluster``.
        day: the last day on which it was active, counted from 1970.
        ended: whether its alert was resolved.
        reported: whether a digest has had it.
    """

    alert: str
    code: str
    subject: str
    title: str
    step: str
    link: str
    day: int
    ended: bool = False
    reported: bool = False


class Backlog(Struct):
    """What the next digest needs to know. Field names are stored.

    Attributes:
        sent_at: when the last digest was due and done, or else when digests were turned on.
        announced: the problems that were sent at once, each with the last day on which it was active.
    """

    sent_at: float
    tickets: dict[str, Ticket] = {}
    announced: dict[str, int] = {}


class TicketQueue:
    """Holds back the tickets that can wait. Once a problem has been sent, so is everything up to its resolution."""

    def __init__(self, now: float) -> None:
        self.backlog = Backlog(now)
        self._held: dict[str, AlertUpdate] = {}

    def restore(self, stored: Backlog, *, keep_own: bool) -> None:
        """Continue with an earlier leader's backlog. A follower's own tickets are in it, or were reported already."""
        own = self.backlog
        tickets = (own.tickets if keep_own else {}) | stored.tickets
        self.backlog = Backlog(stored.sent_at, tickets, own.announced | stored.announced)

    def sort(self, updates: Sequence[AlertUpdate], status: Status) -> tuple[AlertUpdate, ...]:
        """Return the updates to send now, with the held tickets that can't wait any longer."""
        announced, today = self.backlog.announced, int(status.at // DAY)
        newest = self._held | {_identity(update.alert): update for update in updates}
        for update in newest.values():
            if not update.over and (self._is_announced(update.alert) or _cannot_wait(update.alert, status)):
                announced.update(dict.fromkeys(_problems(update.alert), today))
        passed = [sent for update in updates if (sent := self._pass_or_hold(update, status))]
        return (*passed, *self._released(status))

    def _pass_or_hold(self, update: AlertUpdate, status: Status) -> AlertUpdate | None:
        alert, identity = update.alert, _identity(update.alert)
        if self._is_announced(alert) and identity not in self._held:
            if update.over:
                self.backlog.announced.pop(identity, None)
            return update
        if alert.severity is Severity.INFO:
            # Information is no ticket. The receiver's own lowest severity decides whether it is sent.
            if identity in self._held:
                self._end(identity)
            return replace(update, was=None)
        if update.over:
            self._end(identity)
        elif alert.ends:
            self._held[identity] = update
            self._note(alert, status)
        return None

    def mark_reported(self, reported: Iterable[str], now: float) -> None:
        """Begin the next period. Lasting tickets are remembered, so that they aren't new again tomorrow."""
        tickets, yesterday = self.backlog.tickets, now // DAY - 1
        tickets |= {key: structs.replace(tickets[key], reported=True) for key in reported if key in tickets}
        done = {key for key, ticket in tickets.items() if ticket.reported and (ticket.ended or ticket.day < yesterday)}
        self.backlog = Backlog(
            now,
            {key: ticket for key, ticket in tickets.items() if key not in done},
            {problem: day for problem, day in self.backlog.announced.items() if day >= yesterday},
        )

    def _is_announced(self, alert: Alert) -> bool:
        return any(problem in self.backlog.announced for problem in _problems(alert))

    def _released(self, status: Status) -> Iterator[AlertUpdate]:
        """Yield the held alerts of announced problems as new ones, because Slack has not seen them yet."""
        for identity in [identity for identity, held in self._held.items() if self._is_announced(held.alert)]:
            held = self._held.pop(identity)
            self.backlog.tickets = {key: kept for key, kept in self.backlog.tickets.items() if kept.alert != identity}
            current = (incident for incident in status.records.incidents if incident.id == held.alert.incident)
            yield AlertUpdate(held.alert, status.at, record=held.record and next(current, None))

    def _end(self, identity: str) -> None:
        self._held.pop(identity, None)
        tickets = self.backlog.tickets
        tickets |= {key: structs.replace(kept, ended=True) for key, kept in tickets.items() if kept.alert == identity}

    def _note(self, alert: Alert, status: Status) -> None:
        tickets = self.backlog.tickets
        for ticket in _tickets(alert, status):
            key = f"{ticket.code} {ticket.subject}"
            known = tickets.get(key)
            if known is not None and not known.ended:
                # Its text is kept, so that changing numbers don't cause a write in each cycle.
                tickets[key] = structs.replace(known, day=ticket.day)
            elif known is not None or len(tickets) < MOST_TICKETS:
                tickets[key] = ticket


def _cannot_wait(alert: Alert, status: Status) -> bool:
    """Return whether an alert is sent at once."""
    labels = alert.labels
    if alert.severity is Severity.PAGE or labels["alertname"] == SWITCH_PROPOSED:
        return True
    if "switch" in labels or labels.get("kind") == SwitchKind.FAILOVER:
        return True
    if not status.leader and not status.follows:
        return True  # without a leader, no digest would come
    return _longest_wait(alert, status) >= CANT_WAIT_AFTER


def _longest_wait(alert: Alert, status: Status) -> float:
    """Return for how many seconds the jobs of an alert have been unable to start."""
    if alert.incident:
        pools = (pool for found in status.records.incidents if found.id == alert.incident for pool in found.open_pools)
        return max((status.records.of(pool).oldest(status.at) or 0.0 for pool in pools), default=0.0)
    # Jobs that no scale set can take are in no pool's queue, so only their finding knows of them.
    subject = Subject(SubjectKind(alert.labels["kind"]), alert.labels["subject"]) if "subject" in alert.labels else None
    verdict = status.assessment.verdicts.get(subject) if subject else None
    finding = verdict.finding if verdict else None
    return status.at - finding.since if finding and finding.impact and finding.since else 0.0


def _identity(alert: Alert) -> str:
    return ",".join(f"{name}={value}" for name, value in identity_of(alert.key))


def _problems(alert: Alert) -> list[str]:
    """Return the names under which an alert counts as announced: its own, and its incident's."""
    return [_identity(alert), alert.incident] if alert.incident else [_identity(alert)]


def _tickets(alert: Alert, status: Status) -> list[Ticket]:
    """Return a ticket for each subject of an alert. One for a checklist item stands for several."""
    labels = alert.labels
    title, subjects = alert.title or alert.annotations["summary"], [labels.get("subject") or labels.get("pool", "")]
    if CHECKLIST in labels:
        chore = next((chore for chore in status.records.checklist if chore.code == labels[CHECKLIST]), None)
        if chore is None:
            return []  # the ticket only stays open in case its problem returns
        title, subjects = chore.title, chore.unmuted
    commands = (line for line in alert.brief if line.startswith("`"))
    step = alert.annotations.get("remedy") or alert.step or next(commands, "")
    link = alert.annotations.get("incident") or alert.annotations.get("runbook_url", "")
    code, today = labels.get("code") or labels["alertname"], int(status.at // DAY)
    return [Ticket(_identity(alert), code, subject, title, step, link, today) for subject in subjects]
