"""Queue times across a crash or a change of leader, and in a report that ends now."""

from dataclasses import replace

import pytest
from support import samples
from support.clock import FakeClock
from support.e2e.rig import HOME, Rig

from monitor.model.github import QueuedJobs
from monitor.model.records import NO_SAMPLE
from monitor.records.archive import DAYS, Archive
from monitor.records.keeper import Keeper
from monitor.status.build import document
from monitor.store.sqlite import SqliteStore

pytestmark = pytest.mark.anyio


async def stored(store, now, pool):
    found = []
    await Archive(store).fold(DAYS, now - 7200, now, lambda part: found.extend(part.rows(pool).values()))
    return sum(found, NO_SAMPLE)


async def test_late_jobs_are_in_the_report_at_once_and_after_a_crash_which_marks_it(tmp_path):
    changes = {"defaults": {"mode": "observe", "objective_within": "1m"}}
    rig = Rig(tmp_path, regions={"eu": (HOME,)}, changes=changes, interval=1e6, options={"max_runners": 1})
    await rig.run(45)
    for _ in range(3):
        rig.world.github.queue_job(rig.world.github.repository("web"), "linux", 70.0)
    await rig.run(200)  # all within the first slot
    total = await stored(rig.store, rig.clock.now(), "linux")
    assert (total.jobs, total.on_time, total.approximate) == (3, 1, False)
    rig.crash()
    status = await rig.run(60)
    total = await stored(rig.store, rig.clock.now(), "linux")
    assert (total.jobs, total.on_time, total.approximate) == (3, 1, True)
    objective = document(status).overview.pools[0].objective
    assert (objective.jobs, objective.achieved, objective.estimated) == (3, 33.33, True)


@pytest.mark.parametrize(("pause", "followed"), [(30, False), (600, False), (60, True), (-2, True)])
async def test_next_leader_counts_no_second_twice_and_marks_the_time_without_one(pause, followed):
    healthy = samples.all_healthy()
    store, pool, begin = SqliteStore.in_memory(FakeClock()), next(iter(healthy.fleet.pools)), healthy.at // 300 * 300
    first, second = Keeper(store), Keeper(store)
    for at in range(0, 121, 15):
        await first.update(replace(healthy, at=begin + at))
    for at in range(pause % 5, 121 + pause, 5) if followed else ():
        await second.update(replace(healthy, at=begin + at, leader=False, follows=True))
    for at in range(15 * followed, 301, 15):
        await second.update(replace(healthy, at=begin + 120 + pause + at))
    await second.flush()
    total = await stored(store, begin + 2000, pool)
    assert (total.seconds, total.unseen) == (420, max(0, pause))
    assert total.approximate is (pause == 600)
    await store.close()


async def test_queue_that_was_read_in_part_makes_queue_times_approximate(tmp_path):
    rig = Rig(tmp_path, regions={"eu": (HOME,)}, changes={"defaults": {"mode": "observe"}})
    keeper, statuses = Keeper(SqliteStore.in_memory(rig.clock)), []
    status = await rig.run(240, watch=statuses.append)
    for seen in statuses:
        github = replace(seen.snapshot.github["acme"], queue={"gpu": QueuedJobs("gpu", 100, None, partial=True)})
        records = await keeper.update(replace(seen, snapshot=replace(seen.snapshot, github={"acme": github})))
    assert (status.records.slot["linux"].unseen, records.slot["linux"].unseen >= 120) == (0, True)
