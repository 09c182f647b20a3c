"""Receivers that take each alert as it is: Alertmanager, webhooks and PagerDuty.

Alertmanager gets active alerts repeatedly, each time with a later end time. So it receives them again after a restart,
and they expire if this process stops. Resolutions are sent until they are accepted. Labels are those of the
Prometheus rules, so Alertmanager treats a pushed and a scraped alert as the same one.

Webhooks get the messages that Alertmanager sends to its own webhook receivers
(https://prometheus.io/docs/alerting/latest/configuration/#webhook_config).

PagerDuty gets a deduplication key from the first alert of the incident: the labels that its problem's alerts share.
PagerDuty adds later events with the same key to the open incident and sends no new notification
(https://developer.pagerduty.com/docs/events-api-v2/trigger-events,
https://support.pagerduty.com/main/docs/event-management). An incident that becomes worse therefore gets a new key, and
the previous one is resolved; see ``escalation``.
"""

import hashlib
from collections.abc import Iterable, Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from monitor.model.errors import MonitorError, Transient
from monitor.model.settings import AlertmanagerAccess, PagerDutyAccess, TlsFiles, WebhookAccess
from monitor.model.verdict import Severity
from monitor.notify import wording
from monitor.notify.alert import (
    AlertUpdate,
    Key,
    fault_of,
    identity_of,
    links,
    place,
    rfc3339,
    thread_of,
    up_to_date,
    urgency,
)
from monitor.notify.delivery import Http, OpenHttp, authorization, credentials, judge, secret, without
from monitor.notify.receiver import Receipt
from monitor.records.alert_names import LOUDNESS

BATCH = 200
ALERTS_PATH = "/api/v2/alerts"
RESEND = 60.0
ENDS_AFTER = 5 * RESEND


class Alertmanager:
    """One Alertmanager; every peer of a cluster gets all alerts, as Alertmanager requires."""

    severity = Severity.INFO
    at_a_time = BATCH
    idempotent = expires = True
    group = staticmethod(fault_of)

    def __init__(self, access: AlertmanagerAccess, url: str, http: Http) -> None:
        self.name = self.address = url
        self._access = access
        self._http = http

    async def close(self) -> None:
        """Close the connection; active alerts expire."""
        await self._http.close()

    async def deliver(self, updates: Sequence[AlertUpdate], _: Mapping[Key, AlertUpdate]) -> Receipt:
        """Send the alerts that are new, due again or resolved."""
        access = self._access
        headers = authorization(access.token_file, access.basic_auth)
        payloads = [alertmanager_payload(one, access.page_url) for one in updates]
        answer = await self._http.request("POST", ALERTS_PATH, headers=headers, json=payloads)
        judge(self.name, answer, hide=credentials(headers))
        return Receipt()


def alertmanager_payload(update: AlertUpdate, page_url: str) -> dict[str, Any]:
    """Return the JSON for one alert; Alertmanager resolves it if its end is not in the future."""
    return {
        "labels": dict(update.alert.labels),
        "annotations": wording.annotations(update),
        "startsAt": rfc3339(update.alert.since),
        "endsAt": rfc3339(update.at if update.over else update.at + ENDS_AFTER),
        "generatorURL": place(update.alert, page_url),
    }


_NEVER = "0001-01-01T00:00:00Z"


class Webhook:
    """One receiver."""

    at_a_time = 0
    idempotent = expires = False
    group = staticmethod(fault_of)

    def __init__(self, access: WebhookAccess, page_url: str, http: OpenHttp) -> None:
        self._access = access
        self._page_url = page_url
        parts = urlsplit(access.url)
        self._path = parts.path + (f"?{parts.query}" if parts.query else "")
        self.name = f"webhook {parts.netloc}"
        self.address = access.url
        self.severity = access.severity
        self._http = http(f"{parts.scheme}://{parts.netloc}", access.tls)

    async def close(self) -> None:
        """Close the connection."""
        await self._http.close()

    async def deliver(self, updates: Sequence[AlertUpdate], begun: Mapping[Key, AlertUpdate]) -> Receipt:
        """Send all alerts of the group, as Alertmanager does, so that the message shows whether any is still active."""
        headers = authorization(self._access.token_file, self._access.basic_auth)
        group = self.group(updates[0].alert)
        alerts = {key: one for key, one in up_to_date(begun, updates).items() if self.group(one.alert) == group}
        alerts |= {identity_of(one.alert.key): one for one in updates}
        message = body(group, alerts.values(), self._page_url)
        # The path or query of a webhook's URL is often its secret, and errors are passed on to other receivers.
        hidden = [part for part in (self._path, *self._path.split("?")) if len(part) > 1]
        try:
            answer = await self._http.request("POST", self._path, headers=headers, json=message)
        except MonitorError as error:
            raise Transient(without(str(error), hidden)) from None
        judge(self.name, answer, hide=[*hidden, *credentials(headers)])
        return Receipt()


def body(group: Key, updates: Iterable[AlertUpdate], page_url: str) -> dict[str, Any]:
    """Return the message for one group: its active alerts, and those that have just ended.

    Only the newest ``BATCH`` are in it, as receivers refuse large messages.
    """
    updates = tuple(updates)
    shown = updates[-BATCH:]
    return {
        "version": "4",
        "groupKey": f"arc-monitor:{{{', '.join(f'{name}={value!r}' for name, value in group)}}}",
        "truncatedAlerts": len(updates) - len(shown),
        "status": "resolved" if all(one.over for one in updates) else "firing",
        "receiver": "arc-monitor",
        "groupLabels": dict(group),
        "commonLabels": _common([one.alert.labels for one in updates]),
        "commonAnnotations": _common([wording.annotations(one) for one in updates]),
        "externalURL": page_url,
        "alerts": [
            {
                "status": "resolved" if one.over else "firing",
                "labels": dict(one.alert.labels),
                "annotations": wording.annotations(one),
                "startsAt": rfc3339(one.alert.since),
                "endsAt": rfc3339(one.at) if one.over else _NEVER,
                "generatorURL": place(one.alert, page_url),
                "fingerprint": hashlib.sha256(repr(identity_of(one.alert.key)).encode()).hexdigest()[:16],
            }
            for one in shown
        ],
    }


def _common(labels: Sequence[Any]) -> dict[str, str]:
    first, *rest = labels
    return {name: value for name, value in first.items() if all(other.get(name) == value for other in rest)}


EVENTS_PATH = "/v2/enqueue"
_LONGEST_SUMMARY = 1024
_SEVERITY = {"page": "critical", "ticket": "warning", "info": "info"}


class PagerDuty:
    """One integration of a PagerDuty service."""

    name = "pagerduty"
    at_a_time = 0
    idempotent = True
    expires = False
    group = staticmethod(thread_of)

    def __init__(self, access: PagerDutyAccess, page_url: str, http: OpenHttp) -> None:
        self.address = f"{access.url} {access.key_file}"
        self.severity = access.severity
        self._access = access
        self._page_url = page_url
        self._http = http(access.url, TlsFiles())

    async def close(self) -> None:
        """Close the connection; open incidents stay open."""
        await self._http.close()

    async def deliver(self, updates: Sequence[AlertUpdate], begun: Mapping[Key, AlertUpdate]) -> Receipt | None:
        """Send an event if the alerts' incident starts, continues or resolves, but not if only some alerts resolve."""
        key, group = secret(self._access.key_file), thread_of(updates[0].alert)
        if not any(one.alert.ends for one in (*updates, *begun.values()) if thread_of(one.alert) == group):
            return None  # a success notice alone would open an incident that never resolves
        ended = {identity_of(one.alert.key) for one in updates if one.over}
        others = (one for identity, one in begun.items() if identity not in ended)
        over = len(ended) == len(updates) and all(thread_of(one.alert) != group for one in others)
        sent = [one for one in updates if one.over == over]
        if not sent:
            return None
        current = max(one.alert.escalation for one in sent)
        known = (one.alert.escalation for one in begun.values() if thread_of(one.alert) == group)
        # If no page was accepted, the previous one may still have arrived.
        last = max(known, default=max(current - 1, 0))
        replaced = (number for number in range(min(last, current), max(last, current) + 1) if number != current)
        for message in (event(sent, key, self._page_url), *(_envelope(key, "resolve", group, one) for one in replaced)):
            judge("pagerduty", await self._http.request("POST", EVENTS_PATH, headers={}, json=message), hide=[key])
        return Receipt()


def _envelope(routing_key: str, action: str, group: Key, escalation: int) -> dict[str, Any]:
    """Return the fields that every event has."""
    identity = repr((group, escalation) if escalation else group)
    dedup_key = hashlib.sha256(identity.encode()).hexdigest()
    return {"routing_key": routing_key, "event_action": action, "dedup_key": dedup_key}


def _precedence(update: AlertUpdate) -> tuple[int, float, tuple[int, bool, bool]]:
    """Return a key that sorts first the alert from which a page is written.

    If incidents share the page, the newest one has caused this event. It leads even if an older one has a remedy.
    """
    paged_at = (update.record.paged_at or 0.0) if update.record else 0.0
    return -LOUDNESS.index(update.alert.severity), -paged_at, urgency(update.alert)


def event(same: Sequence[AlertUpdate], routing_key: str, page_url: str) -> dict[str, Any]:
    """Return the event for alerts of one incident, with the description of the most urgent one."""
    update = min(same, key=_precedence)
    alert = update.alert
    alike = [one.alert for one in same if one.alert.title == alert.title]
    escalation = max(one.alert.escalation for one in same)
    ours = _envelope(routing_key, "resolve" if update.over else "trigger", thread_of(alert), escalation)
    if update.over:
        return ours
    labels = dict(alert.labels)
    step = wording.next_step(alert, update.record).replace("`", "")
    return ours | {
        "client": "arc-monitor",
        **({"client_url": place(alert, page_url)} if page_url else {}),
        "links": [{"href": url, "text": word} for word, url in links(alike, page_url).items()],
        "payload": {
            "summary": ". ".join(filter(None, (wording.summary(alike, update.record), step)))[:_LONGEST_SUMMARY],
            "source": labels.get("cluster") or labels.get("subject") or "arc-monitor",
            "severity": _SEVERITY[alert.severity],
            "timestamp": rfc3339(alert.since),
            "component": labels.get("pool", ""),
            "class": labels.get("code", labels["alertname"]),
            "custom_details": {"description": wording.annotations(update)["description"], "labels": labels},
        },
    }
