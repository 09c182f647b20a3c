"""One denial covers every pool that the proposed switch would move."""

import pytest
from support.act.stage import SwitchRig
from support.decide.scene import EU, NOW, Scene, pool

from monitor.act.command_plans import CycleResult
from monitor.decide import decide
from monitor.model.fleet import Mode, Policy
from monitor.model.request import Request, Verb
from monitor.model.switch import Proposal

pytestmark = pytest.mark.anyio


async def test_denial_covers_the_pools_behind_the_same_gate_and_no_others(tmp_path):
    asking = Policy(mode=Mode.PROPOSE)
    scene = Scene((pool("linux", asking), pool("gpu", asking), pool("macos", asking, groups=("mac-eu", "mac-us"))))
    for name in scene.states:
        scene.fail(f"{name}@{EU}")
    stage = SwitchRig(tmp_path / "state.db", scene)
    await stage.adopt()
    process = stage.process()
    decisions = decide(stage.fleet, scene.assessment, scene.with_states(), NOW)
    for one in decisions.values():
        await process.store.save_proposal(
            Proposal(one.proposal, one.pool, one.source, one.target, one.code, one.sentence, NOW, NOW + 600)
        )
    await process.store.submit(Request("r-1", Verb.DENY, "ann", NOW, decisions["linux"].proposal))
    await stage.commands(process).serve(CycleResult(scene.assessment, decisions))
    assert {proposal.pool for proposal in await process.store.proposals() if proposal.denied} == {"linux", "gpu"}
