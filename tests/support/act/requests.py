"""Send operators' requests to the leader on a stage."""

from dataclasses import replace
from pathlib import Path

from support.act.stage import Process, SwitchRig
from support.decide.scene import NOW, Scene, pool

from monitor.act.command_plans import CycleResult
from monitor.act.commands import Commands
from monitor.decide import decide
from monitor.model.fleet import Mode, Policy
from monitor.model.request import Request, RequestState, Verb
from monitor.model.switch import Proposal


async def ask(
    stage: SwitchRig,
    verb: Verb,
    target: str = "",
    arguments: dict[str, str] | None = None,
    *,
    dry_run: bool = False,
    name: str = "r-1",
) -> Request:
    """Submit a request, and run the leader and any switch that it starts until the request is answered."""
    process = stage.process()
    try:
        request = Request(name, verb, "ann", NOW, target, arguments or {}, dry_run)
        await process.store.submit(request)
        answered, commands = (
            request,
            stage.commands(process),
        )
        for _ in range(6):
            stage.clock.advance(10)
            await serve(stage, process, commands)
            answered = await process.store.request(name) or request
            if answered.state in {RequestState.DONE, RequestState.REFUSED}:
                break
        return answered
    finally:
        await process.store.close()


async def serve(stage: SwitchRig, process: Process, commands: Commands | None = None) -> None:
    """Run one turn of the leader. Without ``commands``, the leader has just started."""
    assessment = stage.assessment(job_at=stage.clock.now())
    situation = replace(stage.scene.with_states(), proposals=await process.store.proposals())
    decisions = decide(stage.fleet, assessment, situation, NOW)
    commands = commands or stage.commands(process)
    await commands.serve(CycleResult(assessment, decisions))
    for intent in await process.store.running():
        await stage.carry_on(process, intent, assessment)


async def proposed(tmp_path: Path) -> SwitchRig:
    scene = Scene(pools=(pool(policy=Policy(mode=Mode.PROPOSE)),)).fail()
    stage = SwitchRig(tmp_path / "state.db", scene)
    await stage.adopt()
    wish = decide(stage.fleet, stage.assessment(), scene.with_states(), NOW)["linux"]
    process = stage.process()
    await process.store.save_proposal(
        Proposal(wish.proposal, "linux", wish.source, wish.target, wish.code, wish.sentence, NOW, NOW + 900)
    )
    await process.store.close()
    return stage
