"""A standby that is too small is on the checklist and in "if it fails now": by the peak at first, then by a replay."""

import msgspec
import pytest
from support.e2e.play import ScenarioRig

from monitor.demo.scenario.schema import FleetPart
from monitor.model.job_log import JobRow
from monitor.model.shortfall import STANDBY_TOO_SMALL
from monitor.model.text import DAY, HOUR
from monitor.onboard.check_facts.environment import _small_standbys
from monitor.records.archive import packed
from monitor.records.job_log import parts as job_parts
from monitor.status.build import document
from monitor.store.sqlite import SqliteStore

pytestmark = pytest.mark.anyio


def rig_with_standby_of(limit, folder):
    return ScenarioRig(folder, fleet=FleetPart(limits={"eu-west": 60, "us-east": limit}), seed=1)


def chore_of(status):
    return next((chore for chore in status.records.checklist if chore.code == STANDBY_TOO_SMALL), None)


@pytest.mark.full
async def test_limit_is_compared_with_the_peak_on_the_first_day(tmp_path):
    rig = rig_with_standby_of(10, tmp_path)
    await rig.run(60)
    await rig.daemon._cycle._standbys._task
    assert chore_of(rig.status) is None
    for _ in range(12):
        rig.world.github.queue_job(rig.world.github.repository("web"), "linux", 60.0)
    await rig.run(240)
    status = await rig.cycle()
    assert "maxRunners is 10 in us-east, and linux has needed" in chore_of(status).detail
    assert "maxRunners is 10 in us-east, and linux has needed" in status.takeovers["linux"].sentence


async def test_history_in_the_store_is_replayed_after_a_start(tmp_path):
    rig = rig_with_standby_of(4, tmp_path)
    now = int(rig.clock.now())
    rows = [
        JobRow(at + 620, "linux", "eu-west", f"r{at}-{n}", queued_at=at, started_at=at + 20, ended_at=at + 620)
        for at in range(now - 4 * DAY, now - HOUR, 4 * HOUR)
        for n in range(16)
    ]
    await rig.store.archive(job_parts.OPEN, packed(job_parts.OpenPart(since=now - 4 * DAY, until=now, rows=rows)))
    await rig.run(120)
    await rig.daemon._cycle._standbys._task
    chore = chore_of(await rig.cycle())
    assert chore.severity == "ticket"
    assert chore.detail.endswith("maxRunners is 4 in us-east, and a replay of the pool's jobs needs 20.")

    stored = SqliteStore.open(rig.settings.store.sqlite, rig.clock)
    await stored.publish(msgspec.json.encode(document(await rig.cycle())), rig.clock.now())
    await stored.close()
    assert (await _small_standbys(rig.settings, rig.clock))[0].detail == chore.detail, "check shows the daemon's result"
    rig.clock.advance(HOUR)
    assert await _small_standbys(rig.settings, rig.clock) is None, "the daemon has stopped"
