"""The daemon with webhooks: deliveries about started and queued jobs count as evidence."""

import gzip
from pathlib import Path

import pytest
from support.e2e.rig import AWAY, HOME, Rig
from support.github.deliveries import delivery, job, started

from monitor.observe.github.queue.webhooks import WARM_AFTER

pytestmark = [pytest.mark.anyio, pytest.mark.full]


def receiving(folder: Path) -> Rig:
    """A daemon that receives webhooks and watches no sentinel repository, over a world without jobs."""
    (folder / "hook").write_text("planted0secret\n")
    return Rig(folder, interval=0, sentinels=(), changes={"webhook": {"secret_file": "hook"}}, whole=True)


async def test_a_job_start_from_a_webhook_is_the_members_last_job(tmp_path: Path) -> None:
    rig = receiving(tmp_path)
    await rig.run(60)
    assert rig.status is not None
    assert rig.status.assessment.last_job_at.get(f"linux@{AWAY}") is None
    at = rig.clock.now()
    group = rig.world.github.groups.named(f"arc-{AWAY}")
    assert group is not None
    about = started(1, at - 9, at - 2, group=group.id, labels=["linux"])
    rig.daemon.webhooks["acme"].take("one", delivery("in_progress", about))
    await rig.run(30)
    seen = rig.status.assessment.last_job_at
    assert seen[f"linux@{AWAY}"] == pytest.approx(at - 2, abs=2)
    assert seen[f"linux@{HOME}"] is None


async def test_jobs_that_wait_anywhere_are_seen_without_sentinels(tmp_path: Path) -> None:
    rig = receiving(tmp_path)
    await rig.run(30)
    hook = rig.daemon.webhooks["acme"]
    hook.take("one", delivery("queued", job(1, "queued", rig.clock.now(), labels=["linux"]), "acme/api"))
    await rig.run(WARM_AFTER + 30)
    hook.take("two", delivery("queued", job(2, "queued", rig.clock.now() - 100, labels=["linux"]), "acme/api"))
    await rig.run(30)
    assert rig.status is not None
    queue = rig.status.snapshot.github["acme"].queue
    assert queue is not None
    assert queue["linux"].count == 1
    assert "webhook_deliveries_total" in gzip.decompress(rig.daemon.publisher.newest.metrics.text_gzip).decode()  # type: ignore[union-attr]
    await rig.daemon.stop()
