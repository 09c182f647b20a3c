"""Reports are cached, don't delay charts, and are refused when too many wait."""

import asyncio

import httpx
import pytest
from support import samples
from support.clock import FakeClock

from monitor.metrics import render
from monitor.status.build import packed
from monitor.store.sqlite import SqliteStore
from monitor.web import records
from monitor.web.app import app
from monitor.web.publisher import Publisher

pytestmark = pytest.mark.anyio


class Site:
    """A status page whose reports wait for ``finish``."""

    def __init__(self, folder, monkeypatch):
        status, publisher = samples.all_healthy(), Publisher()
        publisher.publish(status, packed(status), render(status), status.at)
        self.pool, self.clock, self.finish, self.made = (
            next(iter(status.fleet.pools)),
            FakeClock(samples.NOW),
            asyncio.Event(),
            0,
        )
        self.store = SqliteStore.open(str(folder / "state.db"), self.clock)
        transport = httpx.ASGITransport(app(publisher, self.clock, store=self.store))
        self.http = httpx.AsyncClient(transport=transport, base_url="http://localhost/api/v1")
        review = records.review

        async def slow_review(*arguments, **options):
            self.made += 1
            await self.finish.wait()
            return await review(*arguments, **options)

        monkeypatch.setattr(records, "review", slow_review)


@pytest.fixture
async def site(tmp_path, monkeypatch):
    site = Site(tmp_path, monkeypatch)
    yield site
    await site.store.close()


async def test_report_is_made_once_a_minute_for_each_period(site, monkeypatch):
    site.finish.set()
    first, second, _ = [await site.http.get(f"/report?since={since}") for since in ("1d", "24h", "2d")]
    assert (first.json(), site.made) == (second.json(), 2)
    later = site.clock.now() + records.REPORT_CACHED_FOR
    monkeypatch.setattr(site.clock, "now", lambda: later)
    assert ((await site.http.get("/report?since=1d")).status_code, site.made) == (200, 3)


async def test_excess_report_gets_429_while_a_chart_is_served(site):
    reports = [asyncio.create_task(site.http.get("/report")) for _ in range(records.MOST_REPORTS + 1)]
    refused = await next(asyncio.as_completed(reports))
    assert (refused.status_code, refused.headers["retry-after"]) == (429, "5")
    assert (await site.http.get(f"/series?pool={site.pool}")).status_code == 200
    site.finish.set()
    statuses = [response.status_code for response in await asyncio.gather(*reports)]
    assert (statuses.count(200), site.made) == (records.MOST_REPORTS, 1)
