"""The daemon serves the runbooks that its alerts link to."""

import re

import httpx
import pytest
from support import samples
from support.clock import FakeClock

from monitor.notify.collect import alerts_of
from monitor.records.alert_names import LOCAL_PAGE, runbook_of, shipped
from monitor.web.app import app
from monitor.web.publisher import Publisher

pytestmark = pytest.mark.anyio


@pytest.fixture
def http():
    return httpx.AsyncClient(
        transport=httpx.ASGITransport(app(Publisher(), FakeClock(samples.NOW))), base_url=LOCAL_PAGE
    )


async def test_every_link_of_the_rules_and_of_the_index_leads_to_a_page(http):
    rules = (shipped("alerts") / "arc-monitor.rules.yaml").read_text("utf-8")
    index = await http.get("/docs/runbooks/README.md")
    links = {index.url.join(name) for name in re.findall(r'href="([a-z-]+\.md)"', index.text)}
    assert {*map(httpx.URL, re.findall(r"runbook_url: (http\S+)", rules))} <= links
    for link in links:
        page = await http.get(link)
        assert (page.status_code, "<h1>" in page.text, 'href="../' in page.text) == (200, True, False), link


@pytest.mark.parametrize("name", ["unknown.md", "..%2Findex.md", "%00"])
async def test_other_file_is_not_found(http, name):
    assert (await http.get(f"/docs/runbooks/{name}")).status_code == 404


def test_pushed_alert_links_to_the_public_page():
    status = samples.switching()
    links = {
        alert.annotations["runbook_url"] for alert in alerts_of(status, {}, status.at, page_url="https://m.example")
    }
    assert {link.rpartition("/")[0] for link in links} == {"https://m.example/docs/runbooks"}


def test_runbook_of_an_alert_is_available_without_the_daemon():
    assert runbook_of("ArcMonitorDown").startswith("# arc-monitor is down")
    assert runbook_of("ArcMonitorUnknown") == ""
