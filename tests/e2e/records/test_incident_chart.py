"""The page of an incident: its chart, the links to its switches, and counts that agree with its lists."""

import re

import msgspec
import pytest
from support.e2e.installations import QUICK_START
from support.e2e.rig import AWAY, HOME, SETTLED, Rig
from support.web.client import publish

from monitor.records.archive import Archive
from monitor.status.build import document
from monitor.system.http import HttpClient
from monitor.web.app import app
from monitor.web.publisher import Publisher

pytestmark = [pytest.mark.anyio, pytest.mark.full]


async def get(rig, path):
    publisher = Publisher()
    publish(publisher, rig.status)
    http = HttpClient("http://monitor.example", timeout=5.0, app=app(publisher, rig.clock, store=rig.store))
    try:
        return await http.request("GET", path)
    finally:
        await http.close()


async def chart_of(rig, incident):
    return msgspec.json.decode((await get(rig, f"/api/v1/incidents/{incident.id}/series")).body)


async def test_chart_shows_the_queue_that_the_page_showed_also_after_a_restart(tmp_path):
    rig, shown = Rig(tmp_path, installation=QUICK_START, regions={"eu": (HOME,)}), {}

    def note(status):
        (pool,) = document(status).pools
        shown[status.at] = status.records.of("linux").queued
        # The pool's figure and the first step of its pipeline stand on one page.
        assert pool.members[0].pipeline is None or pool.members[0].pipeline.queued in {shown[status.at], None}

    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(300, watch=note)
    rig.crash()
    await rig.run(60)
    rig.world.faults.clear_all()
    (incident,) = (await rig.run(600)).records.incidents
    assert incident.resolved
    chart = await chart_of(rig, incident)
    queued = {point["at"]: point["queued"] for point in chart["points"]}
    assert chart["since"] < incident.started_at < incident.affected_at < chart["until"] < rig.clock.now()
    assert len(both := shown.keys() & queued.keys()) > 25
    assert all(queued[at] == shown[at] for at in both if at < max(shown) - 20)
    assert chart["points"][-1]["running"] > 0
    assert (chart["marks"], chart["reruns"]) == ([], [])

    await Archive(rig.store).save_curves({})  # as for an incident from before an upgrade
    coarse = await chart_of(rig, incident)
    assert coarse["step"] == 300
    assert max(point["queued"] for point in coarse["points"]) >= max(filter(None, queued.values()))
    assert (await get(rig, "/api/v1/incidents/i-1/series")).status == 404


async def test_switches_are_links_and_the_count_of_reruns_is_that_of_their_list(tmp_path):
    rig = Rig(tmp_path, changes={"defaults": {"rescue": "auto"}})
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(900, until=lambda status: status.owed)
    # The other jobs start where they are, so their runs are left alone.
    rig.world.faults.clear_all()
    await rig.run(150)
    rig.world.faults.start("runners_pending", cluster=AWAY)
    (incident,) = (await rig.run(240)).records.incidents
    page = (await get(rig, f"/incidents/{incident.id}")).body.decode()
    assert f"Re-ran {page.count('Re-run started.')} workflow run" in page
    assert "Re-running stranded jobs" not in page
    assert f"jobs aren't starting in {AWAY}" in page
    assert "moved back" not in page

    chart, links = await chart_of(rig, incident), re.findall(r'href="(/switches/[^"]+)"', page)
    assert links == [f"/switches/{mark['switch']}" for mark in chart["marks"]]
    assert {"overflow", "failover"} <= {mark["kind"] for mark in chart["marks"]}
    assert len(chart["reruns"]) == page.count("Begun at") > 0
    for link in links:
        assert b"Steps and API calls" in (await get(rig, link)).body
    assert (await get(rig, "/switches/%3Cscript%3E")).status == 404
