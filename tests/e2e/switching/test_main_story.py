"""The main use case: a session conflict is found, a degraded region fails over, and then fails back."""

from itertools import groupby
from pathlib import Path

import pytest
from support.e2e.operator import ask
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.model.request import Verb
from monitor.model.status import Availability
from monitor.model.switch import Outcome, SwitchKind

pytestmark = pytest.mark.anyio


def started(rig: Rig, cluster: str, since: float) -> int:
    """Return how many jobs GitHub has seen start in a cluster since then."""
    return sum(job.cluster == cluster and (job.started_at or 0.0) > since for job in rig.world.jobs.all())


async def test_conflict_is_found_then_the_region_fails_over_and_back(tmp_path: Path) -> None:
    rig = Rig(tmp_path)
    await rig.run(SETTLED)
    assert (rig.codes(), rig.serving()) == (set(), {HOME}), rig.describe()

    rig.world.faults.start("session_conflict", cluster=AWAY, scale_set="linux", victim=HOME)
    status = await rig.run(60.0, rig.found("DuplicateScaleSet"))
    conflict = rig.found("DuplicateScaleSet")(status)
    assert conflict is not None
    assert HOME in conflict.sentence
    assert AWAY in conflict.sentence
    rig.world.faults.clear("session_conflict")
    await rig.run(600.0)
    assert (rig.codes(), rig.switches(), rig.world.github.landed) == (set(), (), []), rig.describe()

    rig.world.faults.start("runners_pending", cluster=HOME)
    half_dead = rig.clock.now()
    status = await rig.run(100.0, lambda _: rig.serving() == {HOME, AWAY})
    assert ([one.kind for one in status.switches], status.pools["linux"].fences) == ([SwitchKind.OVERFLOW], ())
    await rig.run(600.0, lambda status: bool(rig.switches()) and not status.running)
    (left,) = rig.switches()
    assert (left.kind, left.outcome, left.automatic) == (SwitchKind.FAILOVER, Outcome.DONE, True)
    assert (left.source, left.target, rig.serving()) == ((HOME,), (AWAY,), {AWAY})
    assert started(rig, AWAY, half_dead) > 0

    rig.world.faults.clear("runners_pending")
    await rig.run(900.0, rig.found("ReturnedMember"))
    assert rig.serving() == {AWAY}, "no way back by itself"
    answer = await ask(rig, Verb.FAILBACK, left.id)
    back = rig.clock.now()
    await rig.run(120.0)
    assert (answer.code, rig.serving()) == ("ok", {HOME}), answer.answer
    assert started(rig, HOME, back) > 0
    assert [one.outcome for one in rig.switches()] == [Outcome.DONE, Outcome.DONE]
    stretches = (await rig.run(1.0)).last_day["linux"]
    assert {Availability.DOWN, Availability.IMPAIRED} & {one.state for one in stretches}
    assert [key for key, _ in groupby(one.clusters for one in stretches)] == [(HOME,), (HOME, AWAY), (AWAY,), (HOME,)]
