"""The API of the job log and of a pool's capacity."""

import asyncio
import threading
from dataclasses import replace

import httpx
import pytest
from support import samples
from support.clock import FakeClock
from support.web.client import publish
from support.web.sample_jobs import row, rows_of, store_rows

from monitor.model.text import HOUR
from monitor.store.sqlite import SqliteStore
from monitor.web.app import app
from monitor.web.background import in_background
from monitor.web.publisher import Publisher

pytestmark = pytest.mark.anyio

NOW, POOL = samples.NOW, "linux-x64"
ROWS = [*rows_of(POOL, "east-1", NOW, days=5, limit=40), row(NOW - HOUR, pool="removed", queued_at=int(NOW) - 2 * HOUR)]


@pytest.fixture
async def http():
    store, publisher = SqliteStore.in_memory(FakeClock(NOW)), Publisher()
    publish(publisher, samples.all_healthy())
    await store_rows(store, ROWS, NOW)
    transport = httpx.ASGITransport(app(publisher, FakeClock(NOW), store=store))
    async with httpx.AsyncClient(transport=transport, base_url="http://localhost/api/v1") as client:
        client.publisher = publisher
        yield client
    await store.close()


async def test_pages_have_each_selected_job_once(http):
    query, runners = (
        {"pool": POOL, "repository": "acme/web", "since": "4d", "until": int(NOW) - 9 * HOUR, "limit": 30},
        [],
    )
    while query.get("cursor", "") is not None:
        page = (await http.get("/jobs", params=query)).json()
        runners += [job["runner"] for job in page["jobs"]]
        query["cursor"] = page["next"]
    wanted = [one.runner for one in ROWS if one.repository == "acme/web" and 9 < (NOW - one.at) / HOUR <= 96]
    assert (sorted(runners), len(wanted) > 60) == (sorted(wanted), True)


async def test_longest_wait_comes_first_with_its_parts_and_link(http):
    first, second = (await http.get("/jobs?order=longest-wait&limit=2")).json()["jobs"]
    assert (first["pool"], first["queue_seconds"], sum(first["waited"].values())) == ("removed", 3000, 3000)
    assert first["url"].startswith("https://github.com/acme/web/actions/runs/7/job/")
    assert second["queue_seconds"] == max(one.wait for one in ROWS[:-1])


@pytest.mark.parametrize(
    ("path", "status"),
    [
        *(
            (f"/jobs?{query}", 400)
            for query in ("limit=0", "limit=1001", "limit=²", "outcome=x", "order=x", "cursor=x")
        ),
        *((f"/jobs?{query}", 400) for query in ("since=soon", "since=1h&until=2h", "repository=web")),
        ("/jobs?since=2020-01-01T00:00Z&pool=removed", 200),
        ("/jobs?pool=never", 404),
        ("/capacity", 404),
        (f"/capacity?pool={POOL}&since=x", 400),
        ("/report?top=-1", 400),
    ],
)
async def test_parameters_are_checked(http, path, status):
    assert (await http.get(path)).status_code == status


async def test_capacity_follows_a_changed_limit_at_once(http):
    status = samples.all_healthy()
    west = status.snapshot.clusters["west-1"]
    small = replace(west, scale_sets=tuple(replace(one, max_runners=2) for one in west.scale_sets))
    verdicts = []
    for seen in (west, small):
        clusters = {**status.snapshot.clusters, "west-1": seen}
        publish(http.publisher, replace(status, snapshot=replace(status.snapshot, clusters=clusters)))
        verdicts.append((await http.get(f"/capacity?pool={POOL}")).json()["losses"][0]["verdict"])
    assert verdicts == ["enough", "too-small"]


async def test_fleet_capacity_has_each_pools_answer_and_the_requests_of_its_pods(http):
    status = samples.all_healthy()
    west = status.snapshot.clusters["west-1"]
    west = replace(west, scale_sets=tuple(replace(one, runner_cpu=2.0) for one in west.scale_sets))
    clusters = {**status.snapshot.clusters, "west-1": west}
    publish(http.publisher, replace(status, snapshot=replace(status.snapshot, clusters=clusters)))
    fleet, pool = [(await http.get(path)).json() for path in ("/capacity/fleet", f"/capacity?pool={POOL}")]
    assert fleet["pools"][0] == pool
    assert fleet["regions"][0]["cpu"] == 2 * pool["losses"][0]["needed"]


async def test_calculation_ends_when_its_request_is_cancelled():
    began, ended = threading.Event(), threading.Event()

    def endless(pause):
        began.set()
        try:
            while True:
                pause()
        finally:
            ended.set()

    request = asyncio.create_task(in_background(endless))
    await asyncio.to_thread(began.wait)
    request.cancel()
    assert await asyncio.to_thread(ended.wait, 60)
