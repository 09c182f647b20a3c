"""Job counts of a pool from each source, also after a restart."""

from pathlib import Path

import pytest
from support.e2e.rig import AWAY, HOME, REGIONS, SETTLED, START, Rig

from monitor.model.status import Status
from monitor.observe.github.queue.polled import RUNS_PER_STATUS
from monitor.replay import replay_frames
from monitor.status.build import document
from monitor.status.schema import PoolFlowDoc
from monitor.store.recording import frames

pytestmark = [pytest.mark.anyio, pytest.mark.full]


def reading(folder: Path, *, metrics: bool) -> Rig:
    """A daemon that reads the listeners' metrics or not."""
    clusters = {
        name: {"region": region, "context": name, "listener_metrics": metrics}
        for region, names in REGIONS.items()
        for name in names
    }
    return Rig(folder, changes={"clusters": clusters}, interval=30.0)


def jobs(status: Status) -> PoolFlowDoc:
    found = document(status).pools[0].flow
    assert found is not None
    return found


@pytest.mark.slow
async def test_job_counts_survive_a_restart(tmp_path: Path) -> None:
    rig = reading(tmp_path, metrics=True)
    status = await rig.run(1800.0)
    before = jobs(status)
    assert before.sentence.startswith("Queue time: "), before
    assert before.succeeded in range(25, 35)
    rig.world.arcs[HOME].listeners()[0].refresh()  # a new pod, which counts from 0
    rig.crash()
    after = jobs(await rig.run(60.0))
    assert (after.starts, after.usual_within) == (before.starts, before.usual_within)
    assert after.succeeded in range(before.succeeded - 4, before.succeeded + 1)
    assert after.started_at >= before.started_at
    assert jobs(await rig.run(1800.0)).succeeded in range(25, 35)


async def test_job_summary_falls_back_to_github_lists(tmp_path: Path) -> None:
    rig = reading(tmp_path, metrics=False)
    found = jobs(await rig.run(600.0))
    assert (found.starts, found.succeeded, found.failed) == ("jobs", None, None)
    assert found.sentence.endswith(" No jobs queued.")
    rig.world.faults.start("runners_pending", cluster=HOME)
    rig.world.faults.start("runners_pending", cluster=AWAY)
    found = jobs(await rig.run(1200.0))
    assert found.sentence.endswith("No job has started in 20m."), found


async def test_replay_from_a_later_segment_has_the_same_counts(tmp_path: Path) -> None:
    """Replayed from the middle, the jobs are the same as those that the daemon showed."""
    rig = reading(tmp_path, metrics=True)
    rig = Rig(tmp_path, changes=rig.changes, interval=30.0, recorded=True)
    status = await rig.run(1500.0)
    await rig.daemon.stop()
    cycles = [*replay_frames(frames(rig.settings.recording.path, since=START + 1200.0), rig.settings.fleet)]
    assert cycles[0].frame.at == START + 1200.0
    shown, replayed = status.assessment.flows[f"linux@{HOME}"], cycles[-1].assessment.flows[f"linux@{HOME}"]
    assert replayed.jobs.usual.start_within == shown.jobs.usual.start_within
    assert replayed.ended is not None
    assert shown.ended is not None
    assert abs(replayed.ended.succeeded - shown.ended.succeeded) <= 2


async def test_count_keeps_growing_when_there_are_more_queued_runs_than_one_poll_reads(tmp_path):
    rig = Rig(tmp_path, interval=0)
    await rig.run(SETTLED)
    rig.world.faults.start("listener_pending", cluster=HOME)
    rig.world.faults.start("listener_pending", cluster=AWAY)
    github = rig.world.github
    for _ in range(2 * RUNS_PER_STATUS):
        github.queue_job(github.repository("web"), ("linux",), 60.0)
    status = await rig.run(120)
    assert status.records.of("linux").queued == 2 * RUNS_PER_STATUS
