"""Record the pages that a receiver such as PagerDuty would get from a daemon in simulated time."""

from dataclasses import dataclass

from monitor.model.settings import AlertmanagerAccess
from monitor.model.status import Status
from monitor.model.verdict import Severity
from monitor.notify.alert import Alert, Key, identity_of
from monitor.notify.audiences import ForPagerDuty
from monitor.notify.present import OpenAlerts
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
        self._alerts = OpenAlerts(AlertmanagerAccess())
        self._audience = ForPagerDuty(Severity.PAGE)
        self._open: dict[Key, Alert] = {}

    def see(self, status: Status, now: float) -> list[Page]:
        """Return the pages that this cycle sends."""
        before, paged = self._open, {alert.incident for alert in self._open.values()}
        wanted = self._audience.wanted(self._alerts.update(status), before, status)
        self._open = {identity_of(alert.key): alert for alert in wanted if alert.severity is Severity.PAGE}
        pages = [
            Page(now, alert)
            for key, alert in self._open.items()
            if key not in before and not (alert.labels["alertname"] == INCIDENT and alert.incident in paged)
        ]
        self.sent += pages
        return pages
