"""``check --send-test`` reaches every receiver and reports on each."""

import json
from types import SimpleNamespace

import pytest
from support.alerting.receivers import NOW, Peer

from monitor.model.fleet import Fleet
from monitor.model.settings import (
    AlertmanagerAccess,
    NotifySettings,
    PagerDutyAccess,
    SlackAccess,
    SlackBot,
    WebhookAccess,
)
from monitor.model.verdict import Severity
from monitor.onboard.check_receivers import send_test_messages

pytestmark = pytest.mark.anyio
SECRET = "planted0secret"
URLS = {
    "Slack": "https://hooks.example",
    "Slack bot": "https://slack.com",
    "PagerDuty": "https://pagerduty.example",
    "webhook": "https://webhook.example",
    "Alertmanager https://alertmanager.example": "https://alertmanager.example",
}


def accepting():
    return {url: Peer(body=b'{"ok": true}') for url in URLS.values()}


async def send(folder, peers):
    """Send to receivers that take only pages, through clients that open no connection; return the rows by receiver."""
    (folder / "url").write_text(f"https://hooks.example/services/{SECRET}")
    (folder / "key").write_text(SECRET)
    key = str(folder / "key")
    notify = NotifySettings(
        SlackAccess(str(folder / "url"), Severity.PAGE, SlackBot(key, "C1")),
        PagerDutyAccess(key, URLS["PagerDuty"]),
        WebhookAccess(URLS["webhook"], severity=Severity.PAGE),
    )
    settings = SimpleNamespace(
        alertmanager=AlertmanagerAccess(urls=("https://alertmanager.example",)), notify=notify, fleet=Fleet({}, {}, ())
    )
    return {row.check: row for row in await send_test_messages(settings, lambda url, _: peers[url], NOW)}


async def test_every_receiver_gets_a_message_that_does_not_page(tmp_path):
    peers = accepting()
    rows = await send(tmp_path, peers)
    assert {name: row.result for name, row in rows.items()} == dict.fromkeys(URLS, "pass")
    assert all("Test message" in json.dumps(peer.received) and peer.closed for peer in peers.values())
    assert peers[URLS["PagerDuty"]].asked == [("POST", "/v2/change/enqueue")]
    assert [body["status"] for body in peers[URLS["webhook"]].received] == ["resolved"]
    assert peers["https://alertmanager.example"].received[0]["labels"]["severity"] == "info"


@pytest.mark.parametrize("name", URLS)
@pytest.mark.parametrize("broken", [{"fail": True}, {"status": 400}, {"status": 503}], ids=str)
async def test_only_the_broken_receiver_fails(tmp_path, name, broken):
    rows = await send(tmp_path, accepting() | {URLS[name]: Peer(**broken)})
    assert [row.check for row in rows.values() if row.result == "fail"] == [name]
    assert SECRET not in str(rows)


async def test_without_a_receiver_the_check_fails():
    settings = SimpleNamespace(alertmanager=AlertmanagerAccess(), notify=NotifySettings())
    [row] = await send_test_messages(settings, lambda *_: Peer(), NOW)
    assert (row.result, row.text) == ("fail", "no receiver is configured")
