"""Metrics are rendered by the first scrape of a cycle, and a long rendering lets a running cycle go first."""

import asyncio
import gzip
import threading

import pytest
from support import samples
from support.clock import FakeClock
from support.e2e.rig import HOME, Rig

from monitor.metrics import METRICS, exposition, on_scrape, render
from monitor.metrics import samples as samples_of
from monitor.metrics.on_scrape import PATIENCE, MetricsOnScrape
from monitor.system.http import HttpClient
from monitor.web.app import OPENMETRICS, app
from monitor.web.publisher import Publisher

pytestmark = pytest.mark.anyio


class Cycles(threading.Event):
    """Records the waits for the end of a cycle, which never comes."""

    def __init__(self):
        super().__init__()
        self.waits = []

    def wait(self, timeout=None):
        self.waits.append(timeout)
        return False


@pytest.fixture
def renderings(monkeypatch):
    """The times of the cycles that were rendered."""
    times = []

    def counted(status, pause):
        times.append(status.at)
        return render(status, pause)

    monkeypatch.setattr(on_scrape, "render", counted)
    return times


def client(publisher, clock):
    return HttpClient("http://monitor.example.com", timeout=5.0, app=app(publisher, clock))


async def test_only_cycles_that_are_scraped_are_rendered_and_each_once(tmp_path, renderings):
    rig = Rig(tmp_path, whole=True)
    status = await rig.run(15)
    assert renderings == []
    http = client(rig.daemon.publisher, rig.clock)
    scrapes = (http.request("GET", "/metrics", headers={"Accept": kind}) for kind in ("text/plain", OPENMETRICS) * 3)
    assert all(b"arc_monitor_pool_state" in answer.body for answer in await asyncio.gather(*scrapes))
    assert renderings == [status.at]
    later = await rig.run(15)
    await http.request("GET", "/metrics")
    await http.close()
    assert renderings == [status.at, later.at]


async def test_stale_metrics_are_not_rendered(renderings):
    status, publisher = samples.all_healthy(), Publisher()
    publisher.publish(status, b"", MetricsOnScrape(status, Cycles()), status.at)
    http = client(publisher, FakeClock(status.at + 60))
    assert (await http.request("GET", "/metrics")).status == 503
    await http.close()
    assert renderings == []


@pytest.mark.parametrize(
    ("batch", "cycle_runs", "waits"),
    [(10, True, [PATIENCE]), (10, False, []), (exposition.BATCH, True, [])],
    ids=["large fleet during a cycle", "large fleet between cycles", "small fleet"],
)
def test_long_rendering_waits_once_for_a_running_cycle(monkeypatch, batch, cycle_runs, waits):
    monkeypatch.setattr(exposition, "BATCH", batch)
    cycles = Cycles()
    if not cycle_runs:
        cycles.set()
    assert b"arc_monitor_leader 1" in gzip.decompress(MetricsOnScrape(samples.all_healthy(), cycles).text_gzip)
    assert cycles.waits == waits


@pytest.mark.full
async def test_later_cycles_do_not_change_what_an_earlier_one_would_render(tmp_path):
    rig, seen = Rig(tmp_path), []
    await rig.run(120)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(400, watch=lambda status: seen.append((status, exposition.expose(METRICS, samples_of(status)))))
    assert all(exposition.expose(METRICS, samples_of(status)) == at_once for status, at_once in seen)
