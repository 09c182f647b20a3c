"""A pool without jobs is proven by a canary workflow that is pinned to the member's runner group."""

import json
from pathlib import Path

import pytest
from support.e2e.operator import ask
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.model.request import Verb
from monitor.reports.report import incident
from monitor.sim.build import CANARY
from monitor.status.switches import switch_doc

pytestmark = [pytest.mark.anyio, pytest.mark.full]


class WithWorkflow(Rig):
    """A pool with a canary workflow and no other jobs."""

    def document(self) -> dict[str, object]:
        config = json.loads(json.dumps(super().document()))
        config["github"]["acme"]["url"] = "https://github.com/acme"  # GHES does not return the ID of the run
        config["pools"]["linux"]["canary_workflow"] = "canary/try-runner.yaml@main"
        return dict(config)


async def test_idle_pool_is_verified_by_one_canary_run(tmp_path: Path) -> None:
    rig = WithWorkflow(tmp_path, interval=0)
    await rig.run(SETTLED)
    answer = await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY)
    assert (answer.code, rig.serving()) == ("ok", {AWAY}), answer.answer
    (switch,) = rig.switches()
    assert switch.canaries == (f"linux@{AWAY}",)
    runs = [one for one in rig.world.jobs.all() if one.repository.name == "canary"]
    assert [(one.pinned, one.group_name) for one in runs] == [(f"arc-{AWAY}", f"arc-{AWAY}")]
    (url,) = switch.canary_runs.values()
    assert url.endswith(f"/acme/canary/actions/runs/{runs[0].run_id}")
    assert [step.canary_run for step in switch_doc(switch).steps] == ["", "", url]
    assert f"Canary run: <{url}>" in incident(switch)
    await rig.run(rig.settings.fleet.pools["linux"].policy.clear_after)  # a drill needs every member to be healthy
    drill = await ask(rig, Verb.DRILL, "linux")
    assert drill.code == "ok", drill.answer
    assert [one.group_name for one in rig.world.jobs.all()][-1] == f"arc-{HOME}"


async def test_switch_is_incomplete_if_the_canary_cannot_run(tmp_path: Path) -> None:
    rig = WithWorkflow(tmp_path, interval=0)
    await rig.run(SETTLED)
    canary = rig.world.github.repository(CANARY)
    assert canary is not None
    del rig.world.github.repositories[canary.id]
    answer = await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY)
    assert answer.code == "incomplete", answer.answer
    (switch,) = rig.switches()
    assert switch.canaries == (f"linux@{AWAY}",)


async def test_nothing_is_dispatched_without_a_canary_workflow(tmp_path: Path) -> None:
    rig = Rig(tmp_path, interval=0)
    await rig.run(SETTLED)
    answer = await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY)
    assert (answer.code, rig.world.jobs.all()) == ("incomplete", ())
