"""In a large outage, runner lists use up their share of GitHub's rate limit. A failover must not wait for that."""

import pytest
from support.e2e.rig import AWAY, HOME, ONE_STEP, Rig

from monitor.model.verdict import BlockCode
from monitor.observe.github.api.budget import Share
from monitor.observe.github.groups import runner_lists

pytestmark = pytest.mark.anyio

USED_UP = Share(0.0, 0)
EVERY_SECOND_POLL = Share(120 / 5000, 1)


async def seconds_to_failover(folder):
    rig = Rig(folder, changes=ONE_STEP, sentinels=(), interval=10.0)
    await rig.run(300)
    rig.world.faults.start("runners_pending", cluster=HOME)
    began = rig.clock.now()
    while rig.serving() != {AWAY} and rig.clock.now() - began < 900:
        await rig.run(5)
    return rig.clock.now() - began


@pytest.mark.full
async def test_failover_is_not_delayed_when_other_lists_used_up_their_share(tmp_path_factory, monkeypatch):
    usual = await seconds_to_failover(tmp_path_factory.mktemp("site"))
    monkeypatch.setattr(runner_lists, "RUNNERS", USED_UP)
    seconds = await seconds_to_failover(tmp_path_factory.mktemp("site"))
    assert seconds <= usual + 15 < 900


async def test_evidence_from_github_outlasts_a_skipped_reading(tmp_path, monkeypatch):
    monkeypatch.setattr(runner_lists, "RUNNERS", EVERY_SECOND_POLL)
    monkeypatch.setattr(runner_lists, "URGENT_RUNNERS", EVERY_SECOND_POLL)
    rig = Rig(tmp_path, changes={"defaults": {"mode": "observe"}}, sentinels=(), interval=14.0)
    await rig.run(300)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(240)
    skipped = 0
    for _ in range(8):
        await rig.run(15)
        skipped += bool(rig.status.snapshot.github["acme"].runners_skipped)
        assert BlockCode.ONE_PATH_ONLY not in {block.code for block in rig.status.decisions["linux"].blocks}
    assert skipped
