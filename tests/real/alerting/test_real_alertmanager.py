"""A real Alertmanager accepts the notifier's alerts, and treats a pushed alert and a scraped one as the same."""

import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from support import samples
from support.alerting import servers
from support.alerting.inbox import inbox
from support.alerting.receivers import Sender, without_grouping_delay
from support.clock import FakeClock
from support.paths import ROOT

from monitor.model.settings import AlertmanagerAccess, NotifySettings
from monitor.notify.collect import alerts_of
from monitor.notify.notifier import Notifications
from monitor.notify.receiver import Receiver
from monitor.notify.receivers import RESEND, Alertmanager
from monitor.records.alert_names import INCIDENT
from monitor.store.sqlite import SqliteStore
from monitor.system.http import HttpClient

pytestmark = [pytest.mark.real("alertmanager"), pytest.mark.anyio]
EXAMPLE = (ROOT / "alerts/alertmanager.example.yaml").read_text()
CONFIG = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"


@pytest.fixture
def peer(tmp_path: Path) -> Iterator[servers.Alertmanager]:
    with servers.alertmanager(tmp_path, CONFIG) as found:
        yield found


def pushing(*urls: str) -> Sender:
    return Sender(
        tuple(Receiver(Alertmanager(AlertmanagerAccess(), url, HttpClient(url, timeout=5.0))) for url in urls)
    )


async def test_alertmanager_accepts_and_resolves_pushed_alerts(peer: servers.Alertmanager) -> None:
    sender = pushing(peer.url)
    now = time.time()
    await sender.cycle(samples.conflict(now), now)
    (alert,) = peer.alerts()
    assert alert["status"]["state"] == "active"
    assert alert["labels"]["alertname"] == "ArcMonitorSessionConflict"
    await scraped(peer.url, alert["labels"])
    (same,) = peer.alerts()
    assert same["fingerprint"] == alert["fingerprint"]
    await sender.cycle(samples.all_healthy(now), now)
    assert peer.alerts() == []
    await sender.close()


async def test_restarted_alertmanager_gets_active_alerts_again(peer: servers.Alertmanager) -> None:
    """Alertmanager loses its alerts on restart. Active alerts are resent within a minute, and so are resolutions."""
    sender = pushing(peer.url)
    # Alertmanager keeps the later of two end times, unless the new one is in the past.
    now = time.time() - RESEND - 5.0
    await sender.cycle(samples.conflict(now), now)
    (alert,) = peer.alerts()
    peer.stop()
    peer.start()
    assert peer.alerts() == []
    await sender.cycle(samples.conflict(now + RESEND), now + RESEND)
    (again,) = peer.alerts()
    assert (again["fingerprint"], again["startsAt"]) == (alert["fingerprint"], alert["startsAt"])
    await sender.cycle(samples.all_healthy(now + RESEND + 5.0), now + RESEND + 5.0)
    assert peer.alerts() == []
    await sender.close()


async def test_incident_replaces_the_alerts_that_rules_fire(tmp_path: Path) -> None:
    access = AlertmanagerAccess(incidents=True)
    with servers.alertmanager(tmp_path, EXAMPLE.replace("https://hooks.example.com", "http://127.0.0.1:9")) as peer:
        settings: Any = SimpleNamespace(alertmanager=replace(access, urls=(peer.url,)), notify=NotifySettings())
        store = SqliteStore.in_memory(FakeClock())
        sender = Notifications(settings, lambda url, _: HttpClient(url, timeout=5.0), store)
        status = without_grouping_delay(samples.conflict(time.time()))
        await sender.notify(status)
        await sender.settle()
        (incident,) = peer.alerts()
        assert incident["labels"]["alertname"] == INCIDENT
        assert "linux-x64" in incident["annotations"]["summary"]
        for alert in alerts_of(status, {}, status.at):
            await scraped(peer.url, {**alert.labels})
        states = {one["labels"]["alertname"]: one["status"]["state"] for one in peer.alerts()}
        assert states == {INCIDENT: "active", "ArcMonitorSessionConflict": "suppressed"}
        await sender.close()


ONE_INCIDENT = {
    "MemberFailed": {"pool": "linux", "cluster": "eu-west"},
    "RegionFailed": {"cluster": "us-east"},
    "SameFaultEverywhere": {"pool": "gpu"},
    "JobsStranded": {"pool": "linux", "cluster": "eu-west"},
    "SwitchIncomplete": {"pool": "linux"},
    "UrgentIncident": {"incident": "i-1"},
}


@pytest.mark.parametrize(("pushed", "pages"), [([], 1), (["i-1"], 1), (["i-1", "i-2"], 2)])
async def test_example_routing_makes_one_page_of_each_incident(tmp_path: Path, pushed: list[str], pages: int) -> None:
    alerts = [*(("Incident", {"incident": name}) for name in pushed), *ONE_INCIDENT.items()]
    with inbox() as box, servers.alertmanager(tmp_path, EXAMPLE.replace("https://hooks.example.com", box.url)) as peer:
        for name, labels in alerts:
            await scraped(peer.url, {"alertname": f"ArcMonitor{name}", "severity": "page", **labels})
        groups = f"{peer.url}/api/v2/alerts/groups?receiver=on-call"
        servers.until(lambda: sum(len(one["alerts"]) for one in servers.get(groups)) == len(alerts), "all are routed")
        assert len(servers.get(f"{groups}&inhibited=false")) == pages


async def scraped(url: str, labels: dict[str, str]) -> None:
    """Send the same alert as Prometheus would: with the labels that the rule's ``max by`` leaves."""
    by = {"alertname", "code", "kind", "subject", "pool", "cluster", "severity", "reaction", "incident"}
    http = HttpClient(url, timeout=5.0)
    try:
        body = [{"labels": {name: value for name, value in labels.items() if name in by}}]
        assert (await http.request("POST", "/api/v2/alerts", json=body)).status == 200
    finally:
        await http.close()
