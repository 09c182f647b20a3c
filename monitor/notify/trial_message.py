"""Send a message to each receiver that shows whether it works, in the form that is least likely to page.

PagerDuty gets a change event, for which it never notifies
(https://developer.pagerduty.com/docs/events-api-v2/send-change-events). A webhook may lead to a pager, so it gets an
alert that is already resolved. Alertmanager would not pass that on, so it gets an alert of the lowest severity.
Its routes decide where that goes.
"""

from collections.abc import Awaitable, Callable, Iterator, Mapping
from dataclasses import dataclass
from functools import partial
from urllib.parse import urlencode

import msgspec

from monitor.model.errors import Permanent
from monitor.model.settings import (
    AlertmanagerAccess,
    PagerDutyAccess,
    Settings,
    SlackAccess,
    SlackBot,
    TlsFiles,
    WebhookAccess,
)
from monitor.model.text import listed
from monitor.model.verdict import Severity
from monitor.notify.alert import Alert, AlertUpdate, rfc3339
from monitor.notify.alertmanager_routes import routing_of
from monitor.notify.delivery import OpenHttp, authorization, credentials, judge, secret
from monitor.notify.receivers import ALERTS_PATH, Webhook, alertmanager_payload
from monitor.notify.slack import Slack
from monitor.records.alert_names import INCIDENT, alert_of_finding

NAME = "ArcMonitorTest"
STATUS_PATH = "/api/v2/status"
CHANGES_PATH = "/v2/change/enqueue"

_SUMMARY = "Test message from arc-monitor"
_DESCRIPTION = "An operator ran arc-monitor check --send-test. No action needed."
_SLACK_TEXT = f":information_source: *{_SUMMARY}*\n{_DESCRIPTION}"


class NotRoutedError(Permanent):
    """Alertmanager accepts alerts, but would pass some of them to no integration."""


@dataclass(frozen=True, slots=True)
class TrialMessage:
    """The test message for one receiver.

    Attributes:
        receiver: its name for people; no secret.
        key: where the configuration describes it.
        send: returns what became of the message, or raises a ``MonitorError``.
    """

    receiver: str
    key: str
    send: Callable[[], Awaitable[str]]


def trial_messages(settings: Settings, http: OpenHttp, now: float) -> Iterator[TrialMessage]:
    """Yield a message for each configured receiver, whatever its lowest severity."""
    access, notify = settings.alertmanager, settings.notify
    labels = {**access.labels, "alertname": NAME, "severity": Severity.INFO}
    alert = Alert(labels, {"summary": _SUMMARY, "description": _DESCRIPTION}, now)
    if notify.slack is not None:
        yield TrialMessage("Slack", "notify.slack.url_file", partial(_to_slack_webhook, notify.slack, http))
    # The daemon falls back to the webhook if Slack refuses the bot, which would hide that here.
    if notify.slack is not None and notify.slack.bot is not None:
        send_as_bot = partial(_to_slack_bot, notify.slack, notify.slack.bot, http)
        yield TrialMessage("Slack bot", "notify.slack.bot", send_as_bot)
    if notify.pagerduty is not None:
        yield TrialMessage("PagerDuty", "notify.pagerduty", partial(_to_pagerduty, notify.pagerduty, http, now))
    if notify.webhook is not None:
        send = partial(_to_webhook, notify.webhook, access.page_url, http, alert)
        yield TrialMessage("webhook", "notify.webhook", send)
    for url in access.urls:
        send = partial(_to_alertmanager, access, url, http, alert, _usual_labels(settings))
        yield TrialMessage(f"Alertmanager {url}", "alertmanager", send)


def _usual_labels(settings: Settings) -> dict[str, str]:
    """Return the labels of an alert about an outage of the first scale set, without its severity."""
    access, members = settings.alertmanager, settings.fleet.members
    if access.incidents:
        return {**access.labels, "alertname": INCIDENT, "incident": "test"}
    place = {"pool": members[0].pool, "cluster": members[0].cluster} if members else {}
    return {**access.labels, "alertname": alert_of_finding("RunnersPending"), **place}


async def _to_slack_webhook(access: SlackAccess, http: OpenHttp) -> str:
    slack = Slack(access, "", http)
    try:
        await slack.post_to_webhook(_SLACK_TEXT)
    finally:
        await slack.close()
    return "the message was posted"


async def _to_slack_bot(access: SlackAccess, bot: SlackBot, http: OpenHttp) -> str:
    slack = Slack(access, "", http)
    try:
        await slack.post_to_channel(bot, _SLACK_TEXT)
    finally:
        await slack.close()
    return f"the message was posted in {bot.channel}"


async def _to_pagerduty(access: PagerDutyAccess, http: OpenHttp, now: float) -> str:
    key = secret(access.key_file)
    payload = {"summary": _SUMMARY, "source": "arc-monitor", "timestamp": rfc3339(now)}
    client = http(access.url, TlsFiles())
    try:
        answer = await client.request("POST", CHANGES_PATH, headers={}, json={"routing_key": key, "payload": payload})
    finally:
        await client.close()
    judge("pagerduty", answer, hide=[key])
    return "a change event was accepted; look for it under the service's recent changes"


async def _to_webhook(access: WebhookAccess, page_url: str, http: OpenHttp, alert: Alert) -> str:
    webhook = Webhook(access, page_url, http)
    try:
        await webhook.deliver([AlertUpdate(alert, alert.since, over=True)], {})
    finally:
        await webhook.close()
    return f"the resolved alert {NAME} was accepted"


class _Receiver(msgspec.Struct):
    name: str


class _State(msgspec.Struct):
    state: str


class _Routed(msgspec.Struct):
    """The part of an alert in Alertmanager's API that shows where it goes."""

    receivers: list[_Receiver]
    status: _State


async def _to_alertmanager(
    access: AlertmanagerAccess, url: str, http: OpenHttp, alert: Alert, usual: Mapping[str, str]
) -> str:
    headers = authorization(access.token_file, access.basic_auth)
    payload = alertmanager_payload(AlertUpdate(alert, alert.since), access.page_url)
    query = urlencode({"filter": f'alertname="{NAME}"'})
    client = http(url, access.tls)
    try:
        judge(
            url, await client.request("POST", ALERTS_PATH, headers=headers, json=[payload]), hide=credentials(headers)
        )
        answer = await client.request("GET", f"{ALERTS_PATH}?{query}", headers=headers, json=None)
        status = await client.request("GET", STATUS_PATH, headers=headers, json=None)
    finally:
        await client.close()
    result = _fate_of_test_alert(answer.body)
    try:
        routing = routing_of(status.body)
        severities = (Severity.PAGE, Severity.TICKET)
        dropped = [f"{severity}s" for severity in severities if not routing.delivers({**usual, "severity": severity})]
    except ValueError:
        return f"{result}; the routes for pages and tickets could not be checked"
    if dropped:
        raise NotRoutedError(
            f"{listed(dropped)} such as {usual['alertname']} would be dropped: their receiver has no integration"
        )
    return result


def _fate_of_test_alert(listed_alerts: bytes) -> str:
    try:
        routed = msgspec.json.decode(listed_alerts, type=list[_Routed])
    except msgspec.DecodeError:
        routed = []  # the credentials may allow only pushing
    if not routed:
        return f"the info alert {NAME} was accepted"
    if all(one.status.state == "suppressed" for one in routed):
        raise Permanent(f"the info alert {NAME} was accepted, but a silence or another alert suppresses it")
    receivers = sorted({receiver.name for one in routed for receiver in one.receivers})
    return f"the info alert {NAME} was accepted and routed to {listed(receivers)}"
