"""Local clients may use the machine's own names; metrics and probes are answered under any name."""

import socket
from pathlib import Path

import pytest
from support import samples
from support.clock import FakeClock
from support.web.client import publish

from monitor.system.http import HttpClient
from monitor.web.app import app, metrics_app
from monitor.web.auth import PROBED, AccessRules
from monitor.web.host_names import machine_names
from monitor.web.publisher import Publisher

HOSTS = """\
127.0.0.1 localhost
127.0.1.1\tMonitor.Example.com. monitor  # comment.example.com
::1 six.example.com
#127.0.0.1 old.example.com
192.0.2.7 other.example.com
no-address odd.example.com
"""


@pytest.fixture(autouse=True)
def machine(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(socket, "gethostname", lambda: "box.corp")
    monkeypatch.setattr(socket, "getfqdn", lambda: "box.corp.example.com")


@pytest.mark.anyio
@pytest.mark.parametrize(
    ("name", "status"),
    [
        ("box.corp", 200),
        ("box.corp.example.com", 200),
        ("monitor.example.com", 200),
        ("MONITOR.example.com.", 200),
        ("six.example.com", 200),
        ("listen.example.com", 200),
        ("comment.example.com", 421),
        ("old.example.com", 421),
        ("other.example.com", 421),
        ("odd.example.com", 421),
        ("monitor.example.com.evil.example", 421),
    ],
)
async def test_api_needs_an_own_name_and_probes_do_not(tmp_path: Path, name: str, status: int) -> None:
    (tmp_path / "hosts").write_text(HOSTS)
    access = AccessRules(listen_host="listen.example.com", own_names=lambda: machine_names(tmp_path / "hosts"))
    publisher, probes = Publisher(), dict.fromkeys(PROBED, 200)
    publish(publisher, samples.all_healthy())
    for served, expected in (
        (app(publisher, FakeClock(samples.NOW), access=access), probes | {"/": status, "/api/v1/status": status}),
        (metrics_app(publisher, FakeClock(samples.NOW), access), probes),
    ):
        http = HttpClient(f"http://{name}:9630", timeout=5.0, app=served)
        try:
            assert {path: (await http.request("GET", path)).status for path in expected} == expected
        finally:
            await http.close()


def test_missing_hosts_file_leaves_the_host_name(tmp_path: Path) -> None:
    assert machine_names(tmp_path / "missing") == {"box.corp", "box.corp.example.com"}
