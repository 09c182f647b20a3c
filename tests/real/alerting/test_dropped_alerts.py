"""``check --send-test`` predicts which alerts a real Alertmanager drops."""

import json
import time
from types import SimpleNamespace

import httpx
import pytest
from support.alerting.servers import alertmanager, get

from monitor.model.fleet import Fleet
from monitor.model.settings import AlertmanagerAccess, NotifySettings
from monitor.onboard.check_receivers import send_test_messages
from monitor.system.http import HttpClient

pytestmark = [pytest.mark.anyio, pytest.mark.real("alertmanager")]

ROUTES = {
    "no route": ([], ["page", "ticket"]),
    "only pages": ([{"match": {"severity": "page"}, "receiver": "team"}], ["ticket"]),
    "only the test alert": ([{"matchers": ["severity !~ page|ticket"], "receiver": "team"}], ["page", "ticket"]),
    "all but the test alert": ([{"match_re": {"severity": "page|ticket"}, "receiver": "team"}], []),
    "continued": ([{"continue": True}, {"matchers": [r'{alertname=~"Arc\\w+", x!="y"}'], "receiver": "team"}], []),
    "nested": ([{"receiver": "team", "routes": [{"matchers": ["severity=page"], "receiver": "null"}, {}]}], ["page"]),
}


@pytest.mark.parametrize(("routes", "dropped"), ROUTES.values(), ids=ROUTES)
async def test_check_warns_of_exactly_the_severities_that_are_dropped(tmp_path, routes, dropped):
    receivers = [{"name": "null"}, {"name": "team", "webhook_configs": [{"url": "https://hooks.example/never"}]}]
    config = {"route": {"receiver": "null", "group_wait": "1h", "routes": routes}, "receivers": receivers}
    with alertmanager(tmp_path, json.dumps(config)) as server:
        access = AlertmanagerAccess(urls=(server.url,), incidents=True)
        settings = SimpleNamespace(alertmanager=access, notify=NotifySettings(), fleet=Fleet({}, {}, ()))
        [row] = await send_test_messages(settings, lambda url, _: HttpClient(url, timeout=30.0), time.time())
        assert really_dropped(server) == dropped
    assert row.result == ("warn" if dropped else "pass")
    assert [severity for severity in ("page", "ticket") if f"{severity}s" in row.text] == dropped


def really_dropped(server):
    alerts = [{"labels": {"alertname": "ArcMonitorIncident", "severity": severity}} for severity in ("page", "ticket")]
    httpx.post(f"{server.url}/api/v2/alerts", json=alerts, trust_env=False).raise_for_status()
    routed = get(f"{server.url}/api/v2/alerts?filter=alertname=ArcMonitorIncident")
    return sorted(alert["labels"]["severity"] for alert in routed if {"name": "team"} not in alert["receivers"])
