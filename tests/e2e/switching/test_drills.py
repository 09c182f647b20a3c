"""A drill of a busy and an idle pool behind one gate."""

import pytest
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.model.request import Request, RequestState, Verb

pytestmark = [pytest.mark.anyio, pytest.mark.full]


class BusyAndIdle(Rig):
    """Only ``linux`` gets jobs, and only it may have a canary workflow."""

    workflow = False

    def document(self):
        document = dict(super().document())
        if self.workflow:
            document["pools"]["linux"]["canary_workflow"] = "canary/canary.yaml@main"
        return document

    async def drill(self, *, dry_run=False):
        """Return the request's answers in order, and its last state."""
        name, answers = f"drill-{dry_run}", []
        await self.store.submit(Request(name, Verb.DRILL, "ann", self.clock.now(), "linux", {}, dry_run))
        for _ in range(100):
            await self.run(self.settings.fleet.timing.cycle)
            request = await self.store.request(name)
            answers.append(request.answer)
            if request.state in {RequestState.DONE, RequestState.REFUSED}:
                return answers, request
        raise AssertionError(answers[-1])


async def settled(folder, monkeypatch, *, workflow):
    monkeypatch.setattr(BusyAndIdle, "workflow", workflow)
    rig = BusyAndIdle(folder, pools=("gpu", "linux"), changes={"defaults": {"verify_within": "3m"}})
    rig.world.workloads["gpu"].stop()
    await rig.clock.sleep(10.0)  # the scale sets are registered before the daemon first looks
    await rig.run(SETTLED)
    return rig


async def test_every_pool_gets_a_canary_job_and_passes_within_two_minutes(tmp_path, monkeypatch):
    rig = await settled(tmp_path, monkeypatch, workflow=True)
    answers, request = await rig.drill()
    [drill] = rig.switches()
    assert (request.code, rig.serving()) == ("ok", {HOME})
    assert drill.finished_at - drill.created_at < 120.0
    canaries = {job.labels: job.created_at for job in rig.world.jobs.all() if job.repository.name == "canary"}
    assert canaries.keys() == {("gpu",), ("linux",)}
    assert max(canaries.values()) - drill.created_at < 30.0
    assert any(f"gpu@{AWAY}: waiting for the canary job" in answer for answer in answers)
    assert sorted(request.answer.splitlines()[1:]) == [f"  {pool}@{AWAY}: passed, a job started" for pool in rig.pools]


async def test_idle_pool_without_a_canary_is_announced_and_does_not_spoil_the_other(tmp_path, monkeypatch):
    rig = await settled(tmp_path, monkeypatch, workflow=False)
    _, plan = await rig.drill(dry_run=True)
    assert "No canary_workflow is set for" in plan.answer
    assert "If no job arrives, the drill is inconclusive." in plan.answer
    _, request = await rig.drill()
    assert request.code == "incomplete"
    assert f"gpu@{AWAY}: inconclusive, no job started" in request.answer
    assert f"linux@{AWAY}: passed" in request.answer
    states = await rig.store.pools()
    assert [states[pool].drill_passed_at is not None for pool in rig.pools] == [False, True]
