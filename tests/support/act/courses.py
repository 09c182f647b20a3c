"""Every kind of switch, prepared and run up to a given phase."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from pathlib import Path

from support.act.stage import API, CANARY, SOURCE, TARGET, WEB, Groups, PhaseTransitions, Process, SwitchRig, image
from support.decide.scene import EU, US, Scene, pool, verdict

from monitor.act.plan import Cause
from monitor.decide.drains import draining, drilling, resuming, undoing
from monitor.decide.moves import Move, plan_move
from monitor.model.fleet import GateRef, Mode, Order, Policy, Serve
from monitor.model.switch import Course, Intent, Phase, PoolState, SwitchKind
from monitor.model.verdict import Assessment, GateState, SubjectKind

Planned = Callable[[SwitchRig, Process], Awaitable[Move]]


def cause(kind: SwitchKind) -> Cause:
    return Cause(kind, "ann", "a test", "Planned", automatic=False)


async def to_us(stage: SwitchRig, process: Process) -> Move:
    return plan_move(stage.fleet, dict(await process.store.pools()), stage.fleet.pools["linux"], EU, US)


def out_of(cluster: str) -> Planned:
    async def wanted(stage: SwitchRig, process: Process) -> Move:
        member = stage.fleet.pools["linux"].member(cluster)
        situation = replace(stage.scene.with_states(), pools=await process.store.pools())
        (plan_move,) = draining(stage.fleet, (member,), stage.scene.assessment, situation, force=False)
        return plan_move

    return wanted


def back_into(cluster: str) -> Planned:
    async def wanted(stage: SwitchRig, process: Process) -> Move:
        situation = replace(stage.scene.with_states(), pools=await process.store.pools())
        member = stage.fleet.pools["linux"].member(cluster)
        (origin,) = await process.store.intents(since=0.0)
        return resuming(stage.fleet, ("linux",), member, origin, {}, stage.scene.assessment, situation, force=False)

    return wanted


async def undone(stage: SwitchRig, process: Process) -> Move:
    situation = replace(stage.scene.with_states(), pools=await process.store.pools())
    (origin,) = await process.store.intents(since=0.0)
    return undoing(origin, {}, stage.scene.assessment, situation, force=False)


async def a_visit(stage: SwitchRig, process: Process) -> Move:
    situation = replace(stage.scene.with_states(), pools=await process.store.pools())
    return drilling(stage.fleet, stage.fleet.pools["linux"], "", stage.scene.assessment, situation, stage.clock.now())


def standby() -> SwitchRig:
    return SwitchRig(Path())


def standby_with_extra_repository() -> SwitchRig:
    """Return a stage in which a user has added a repository to the standby's group."""
    return SwitchRig(Path(), groups=Groups({SOURCE: image(SOURCE, WEB, CANARY), TARGET: image(TARGET, API, CANARY)}))


def active_active() -> SwitchRig:
    scene = Scene(pools=(pool(policy=Policy(mode=Mode.AUTO, serve=Serve.ALL)),))
    scene.states["linux"] = PoolState("linux", 0, (EU, US))
    scene.gates[f"linux@{US}"] = GateState.OPEN
    both = Groups({SOURCE: image(SOURCE, WEB, CANARY), TARGET: image(TARGET, WEB, CANARY)})
    return SwitchRig(Path(), scene, both)


def fence_first() -> SwitchRig:
    scene = Scene(pools=(pool(policy=Policy(mode=Mode.AUTO, order=Order.FENCE_FIRST)),))
    return SwitchRig(Path(), scene)


@dataclass(frozen=True)
class Case:
    """A kind of switch, and the switch that precedes it, if any."""

    kind: SwitchKind
    course: Course
    made: Callable[[], SwitchRig]
    wanted: Planned
    first: tuple[SwitchKind, Planned] | None = None
    both_shut: bool = False


CASES = {
    "failover": Case(SwitchKind.FAILOVER, Course.MAKE_BEFORE_BREAK, standby, to_us),
    "switchover": Case(SwitchKind.SWITCHOVER, Course.MAKE_BEFORE_BREAK, standby, to_us),
    "fence-first": Case(SwitchKind.SWITCHOVER, Course.FENCE_FIRST, fence_first, to_us, both_shut=True),
    "drain": Case(SwitchKind.DRAIN, Course.SHUT_ONLY, active_active, out_of(EU)),
    "resume": Case(SwitchKind.RESUME, Course.OPEN_ONLY, active_active, back_into(EU), (SwitchKind.DRAIN, out_of(EU))),
    "standby": Case(
        SwitchKind.RESUME,
        Course.OPEN_ONLY,
        standby_with_extra_repository,
        back_into(US),
        (SwitchKind.DRAIN, out_of(US)),
    ),
    "undo": Case(SwitchKind.UNDO, Course.MAKE_BEFORE_BREAK, standby, undone, (SwitchKind.FAILOVER, to_us)),
    "undo-drain": Case(SwitchKind.UNDO, Course.OPEN_ONLY, active_active, undone, (SwitchKind.DRAIN, out_of(EU))),
    "drill": Case(SwitchKind.DRILL, Course.VISIT, standby, a_visit),
}


async def prepared(case: Case, path: Path, moves: PhaseTransitions | None = None) -> SwitchRig:
    """A stage on which the case can begin."""
    stage = case.made()
    stage.path = path
    stage.scene.verdicts = {subject: replace(item, findings=()) for subject, item in stage.scene.verdicts.items()}
    for member in stage.fleet.members:
        stage.scene.put(verdict(SubjectKind.MEMBER, member.name))
    stage.moves = moves or stage.moves
    await stage.adopt()
    if case.first is not None:
        process = stage.process()
        kind, wanted = case.first
        intent = await process.starter.begin(await wanted(stage, process), cause(kind))
        await stage.carry_on(process, intent, jobs(stage))
        await process.store.close()
        stage.groups.landed.clear()
        stage.clock.advance(60)
    return stage


def jobs(stage: SwitchRig) -> Assessment:
    """An assessment in which a job has just started everywhere."""
    at = stage.clock.now() + 1
    return replace(stage.scene.assessment, last_job_at={f"linux@{US}": at, f"linux@{EU}": at})


async def stopped_in(case: Case, stage: SwitchRig, phase: Phase) -> Intent:
    """Start the case's switch, and advance it until it reaches a phase."""
    process = stage.process()
    intent = await process.starter.begin(await case.wanted(stage, process), cause(case.kind))
    while intent.phase is not phase:
        after = await process.executor.advance(intent, stage.scene.assessment)
        assert after is not intent
        intent = after
    await process.store.close()
    return intent


async def carry(stage: SwitchRig, intent: Intent, *, proven: bool = True) -> Intent:
    process = stage.process()
    after = await stage.carry_on(process, intent, jobs(stage) if proven else stage.scene.assessment)
    await process.store.close()
    return after


def shut(stage: SwitchRig, ref: GateRef) -> None:
    """Remove all repositories but the canary from a gate, as Terraform or an operator might."""
    stage.groups.images[ref] = image(ref, CANARY)


def serving(stage: SwitchRig) -> set[GateRef]:
    return {ref for ref, one in stage.groups.images.items() if WEB in one.repositories}


def seen(stage: SwitchRig, *, proven: bool = False) -> Assessment:
    """The gates as they were read a moment ago."""
    base = jobs(stage) if proven else stage.scene.assessment
    gates = {
        f"linux@{cluster}": GateState.OPEN if ref in serving(stage) else GateState.SHUT
        for cluster, ref in ((EU, SOURCE), (US, TARGET))
    }
    return replace(base, at=stage.clock.now(), gates=gates)
