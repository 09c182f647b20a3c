"""Record the pages that a receiver such as PagerDuty would get from a daemon in simulated time."""

import math
from dataclasses import dataclass

from monitor.model.status import Status
from monitor.model.verdict import Severity
from monitor.notify.alert import Alert, Key, identity_of, unexplained
from monitor.notify.collect import alerts_of, stand_ins
from monitor.notify.notifier import Ledger
from monitor.notify.threads import Threads, with_incidents
from monitor.records.alert_names import INCIDENT


@dataclass(frozen=True, slots=True)
class Page:
    """A page, at the time at which it was sent."""

    at: float
    alert: Alert

    @property
    def code(self) -> str:
        """The code of its finding, or else the name of its alert."""
        return self.alert.labels.get("code") or self.alert.labels["alertname"]

    @property
    def text(self) -> str:
        """Its summary and the first line of its description."""
        notes = self.alert.annotations
        return f"{notes['summary']}: {notes['description'].splitlines()[0]}"


class Pager:
    """Follows the alerts of each cycle. An update to an open page is not a new page.

    Attributes:
        sent: all pages, oldest first.
    """

    def __init__(self) -> None:
        self.sent: list[Page] = []
        self._ledger = Ledger(math.inf)
        self._stand_ins = Ledger(math.inf)
        self._threads = Threads()
        self._alerts: list[Alert] = []
        self._open: set[Key] = set()

    def see(self, status: Status, now: float) -> list[Page]:
        """Return the pages that this cycle sends."""
        alerts = with_incidents(alerts_of(status, {}, now), status)
        self._ledger.update(alerts, now)
        self._stand_ins.update(with_incidents(stand_ins(status, {}), status), now)
        active, spare = self._ledger.active.values(), [*self._stand_ins.active.values()]
        paged = {alert.incident for alert in self._alerts if alert.severity is Severity.PAGE}
        self._alerts = self._threads.attach(unexplained(active, alerts), self._alerts, (), spare, status)
        self._open &= {identity_of(alert.key) for alert in (*active, *self._alerts)}
        before = len(self.sent)
        for alert in self._alerts:
            continues = alert.labels["alertname"] == INCIDENT and alert.incident in paged
            if alert.severity is Severity.PAGE and identity_of(alert.key) not in self._open and not continues:
                self._open.add(identity_of(alert.key))
                self.sent.append(Page(now, alert))
        return self.sent[before:]
