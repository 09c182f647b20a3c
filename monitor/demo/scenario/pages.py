"""Record the pages that a receiver such as PagerDuty would get from a daemon in simulated time."""

import math
from dataclasses import dataclass

from monitor.model.status import Status
from monitor.model.verdict import Severity
from monitor.report.notify.alert import Alert, Key, thread_of, unexplained
from monitor.report.notify.collect import alerts_of
from monitor.report.notify.notifier import Ledger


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
    """Follows the alerts of each cycle. An update of an open page is no new page.

    Attributes:
        sent: all pages, oldest first.
    """

    def __init__(self) -> None:
        self.sent: list[Page] = []
        self._ledger = Ledger(math.inf)
        self._open: set[Key] = set()

    def see(self, status: Status, now: float) -> list[Page]:
        """Return the pages that this cycle sends."""
        alerts = alerts_of(status, {}, now)
        self._ledger.update(alerts, now)
        active = self._ledger.active.values()
        self._open &= {thread_of(alert.key) for alert in active}
        before = len(self.sent)
        for alert in unexplained(active, alerts):
            if alert.severity is Severity.PAGE and thread_of(alert.key) not in self._open:
                self._open.add(thread_of(alert.key))
                self.sent.append(Page(now, alert))
        return self.sent[before:]
