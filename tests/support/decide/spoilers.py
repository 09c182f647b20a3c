"""Conditions that block a switch, one at a time. Each modifies a scene in which a member has failed."""

from collections.abc import Callable
from dataclasses import replace

from support.decide.scene import AP, EU, NOW, US, Scene, fault, hold, intent, pool, verdict

from monitor.decide import Situation
from monitor.decide.situation import proposal_id
from monitor.model.fleet import Mode, Order, Policy, Serve
from monitor.model.service import Service
from monitor.model.signal import Path
from monitor.model.switch import Fence, Pause, Phase, PoolState, Proposal
from monitor.model.verdict import BlockCode, GateState, Health, Reaction, SubjectKind

FAILING = f"linux@{EU}"
SPARE = f"linux@{US}"


def with_policy(**changes: object) -> Callable[[Scene], Scene]:
    def change(scene: Scene) -> Scene:
        policy = replace(scene.pools[0].policy, **changes)  # type: ignore[arg-type]
        scene.pools = (replace(scene.pools[0], policy=policy), *scene.pools[1:])
        return scene

    return change


def observe(scene: Scene) -> Scene:
    return with_policy(mode=Mode.OBSERVE)(scene)


def paused_pool(scene: Scene) -> Scene:
    scene.situation = replace(scene.situation, pauses=(Pause("linux", "ann", "upgrade", NOW - 1, NOW + 60),))
    return scene


def paused_fleet(scene: Scene) -> Scene:
    scene.situation = replace(scene.situation, pauses=(Pause("", "ann", "upgrade", NOW - 1, NOW + 60),))
    return scene


def blind(scene: Scene) -> Scene:
    scene.put(verdict(SubjectKind.OBSERVER, "arc-monitor", Health.BLIND))
    return scene


def quiet(scene: Scene) -> Scene:
    scene.quiet_until = NOW + 1
    return scene


def github_failing(scene: Scene) -> Scene:
    scene.put(verdict(SubjectKind.GITHUB, "acme", Health.FAILED))
    return scene


def github_recovering(scene: Scene) -> Scene:
    """GitHub's incident was resolved only recently."""
    found = verdict(SubjectKind.GITHUB, "acme", Health.FAILED)
    scene.put(replace(found, seen=Health.HEALTHY, seen_since=NOW - 5.0))
    return scene


def github_holding(scene: Scene) -> Scene:
    finding = hold(SubjectKind.GITHUB, "acme", "GitHubBudget", Health.HEALTHY)
    scene.put(verdict(SubjectKind.GITHUB, "acme", findings=(finding,)))
    return scene


def same_everywhere(scene: Scene) -> Scene:
    finding = hold(SubjectKind.POOL, "linux", "SameFaultEverywhere")
    scene.put(verdict(SubjectKind.POOL, "linux", Health.DEGRADED, findings=(finding,)))
    return scene


def only_suspected(scene: Scene) -> Scene:
    held = scene.verdicts[scene.assessment.member(FAILING).subject]
    scene.put(replace(held, health=Health.HEALTHY, seen_since=NOW - 47, readings=3))
    return scene


def one_path(scene: Scene) -> Scene:
    return scene.fail(paths=(Path.KUBERNETES,))


def no_impact(scene: Scene) -> Scene:
    return scene.fail(impact=False)


def source_gate_unread(scene: Scene) -> Scene:
    scene.gates[FAILING] = GateState.UNKNOWN
    return scene


def target_gate_unread(scene: Scene) -> Scene:
    scene.gates[SPARE] = GateState.UNKNOWN
    return scene


def target_not_ready(scene: Scene) -> Scene:
    scene.ready[SPARE] = False
    return scene


def target_not_known(scene: Scene) -> Scene:
    scene.ready[SPARE] = None
    return scene


def target_fenced(scene: Scene) -> Scene:
    scene.states["linux"] = PoolState("linux", 1, (EU,), (Fence(US, "s-1", NOW - 9000, "failed"),))
    return scene


def target_failed(scene: Scene) -> Scene:
    scene.put(verdict(SubjectKind.MEMBER, SPARE, Health.FAILED))
    return scene


def running(scene: Scene) -> Scene:
    scene.situation = replace(
        scene.situation, intents=(intent(created_at=NOW - 90_000, outcome=None, automatic=False),)
    )
    return scene


def unwritable(scene: Scene) -> Scene:
    scene.situation = replace(scene.situation, store_writable=False, store_reason="disk full")
    return scene


def denied(scene: Scene) -> Scene:
    name = proposal_id("linux", EU, US)
    proposal = Proposal(name, "linux", (EU,), (US,), "RunnersPending", "", NOW - 5, NOW + 60, "ann")
    scene.situation = replace(scene.situation, proposals=(proposal,))
    return scene


def cooling(scene: Scene) -> Scene:
    scene.situation = replace(scene.situation, intents=(intent(created_at=NOW - 3599),))
    return scene


def spent(scene: Scene) -> Scene:
    scene.situation = replace(
        scene.situation, intents=(intent(created_at=NOW - 80_000), intent(created_at=NOW - 40_000))
    )
    return scene


def shared_and_healthy(scene: Scene) -> Scene:
    other = Scene(pools=(*scene.pools, pool("windows")))
    return other.fail()


def shared_and_just_failed(scene: Scene) -> Scene:
    """The other pool also looks failed, but not for long enough to justify a failover."""
    other = Scene(pools=(*scene.pools, pool("windows"))).fail().fail(f"windows@{EU}")
    held = other.assessment.member(f"windows@{EU}")
    other.put(replace(held, health=Health.HEALTHY, seen_since=NOW - 15, readings=1))
    return other


def shared_and_observed(scene: Scene) -> Scene:
    """The other pool also fails, but its mode forbids all writes."""
    return Scene(pools=(*scene.pools, pool("windows", Policy(mode=Mode.OBSERVE)))).fail().fail(f"windows@{EU}")


def shared_and_paused(scene: Scene) -> Scene:
    other = Scene(pools=(*scene.pools, pool("windows"))).fail().fail(f"windows@{EU}")
    other.situation = Situation({}, pauses=(Pause("windows", "ann", "upgrade", NOW - 1, NOW + 60),))
    return other


def opened_twice(scene: Scene) -> Scene:
    """The target's gate also admits a pool that is active in a third cluster and must never run in two."""
    policy = Policy(mode=Mode.AUTO, order=Order.FENCE_FIRST)
    elsewhere = pool("windows", policy, groups=("arc-ap", "arc-us"), clusters=(AP, US))
    other = Scene(pools=(*scene.pools, elsewhere), states={"windows": PoolState("windows", 0, (AP,))})
    return other.fail()


def last_gate(scene: Scene) -> Scene:
    with_policy(serve=Serve.ALL)(scene)
    scene.states["linux"] = PoolState("linux", 0, (EU, US))
    scene.gates[SPARE] = GateState.OPEN
    scene.put(verdict(SubjectKind.MEMBER, SPARE, Health.FAILED))
    return scene


def survivor_in_doubt(scene: Scene) -> Scene:
    """The other open member still counts as healthy, but its listener has just disappeared."""
    with_policy(serve=Serve.ALL)(scene)
    scene.states["linux"] = PoolState("linux", 0, (EU, US))
    scene.gates[SPARE] = GateState.OPEN
    scene.ready[SPARE] = False
    return scene


def survivor_not_known(scene: Scene) -> Scene:
    survivor_in_doubt(scene).ready[SPARE] = None
    return scene


def stopped(scene: Scene) -> Scene:
    scene.situation = replace(scene.situation, stopped="the power is off")
    return scene


def busy(scene: Scene) -> Scene:
    """The maximum number of other pools' switches are changing gates."""
    others = tuple(
        replace(intent(created_at=NOW - 5, outcome=None), pools=(f"other-{number}",), phase=Phase.OPENING)
        for number in range(scene.fleet.pace.max_at_once)
    )
    scene.situation = replace(scene.situation, intents=others)
    return scene


def another_region_left(scene: Scene) -> Scene:
    other = replace(intent(created_at=NOW - 599), pools=("other",), source=(US,))
    scene.situation = replace(scene.situation, intents=(other,))
    return scene


def asks_first(scene: Scene) -> Scene:
    return scene.fail(reaction=Reaction.PROPOSE)


def new_cause(scene: Scene) -> Scene:
    """The member failed long ago, for a cause that triggers no failover. A cause that does has only just appeared."""
    held = scene.assessment.member(FAILING)
    scene.put(replace(held, findings=tuple(replace(one, since=NOW - 15) for one in held.findings)))
    return scene


def new_cause_while_asked(scene: Scene) -> Scene:
    """Like ``new_cause``, but the operator has already been asked about the original cause."""
    held = new_cause(scene).assessment.member(FAILING)
    scene.put(replace(held, findings=(*held.findings, fault(FAILING, reaction=Reaction.PROPOSE))))
    return scene


def only_new_causes(scene: Scene) -> Scene:
    held = scene.assessment.member(FAILING)
    scene.put(replace(held, findings=tuple(replace(one, since=NOW) for one in held.findings)))
    return scene


def small_standby(scene: Scene) -> Scene:
    return scene.flow(FAILING, Service.STALLED, running=6, started_at=NOW - 100).flow(SPARE, Service.IDLE, limit=1)


def untested_standby(scene: Scene) -> Scene:
    scene.justified = False
    return scene


def untested_overflow(scene: Scene) -> Scene:
    scene.states["linux"] = PoolState("linux", 1, (EU, US), overflow=(US,))
    scene.gates[SPARE] = GateState.OPEN
    return untested_standby(scene)


def untested_overflow_and_overdue_jobs(scene: Scene) -> Scene:
    return untested_overflow(scene).flow(FAILING, Service.STALLED, waiting=3, oldest=300.0)


SPOILERS: tuple[tuple[Callable[[Scene], Scene], BlockCode], ...] = (
    (observe, BlockCode.MODE_OBSERVE),
    (paused_pool, BlockCode.PAUSED),
    (paused_fleet, BlockCode.PAUSED),
    (blind, BlockCode.OBSERVER_BLIND),
    (quiet, BlockCode.QUIET_START),
    (github_failing, BlockCode.GITHUB_UNWELL),
    (github_recovering, BlockCode.GITHUB_UNWELL),
    (github_holding, BlockCode.GITHUB_UNWELL),
    (same_everywhere, BlockCode.CORRELATED),
    (only_suspected, BlockCode.NOT_CONFIRMED),
    (one_path, BlockCode.ONE_PATH_ONLY),
    (no_impact, BlockCode.NO_USER_IMPACT),
    (source_gate_unread, BlockCode.GATE_UNKNOWN),
    (target_gate_unread, BlockCode.GATE_UNKNOWN),
    (target_not_ready, BlockCode.NO_READY_TARGET),
    (target_not_known, BlockCode.NO_READY_TARGET),
    (target_fenced, BlockCode.NO_READY_TARGET),
    (target_failed, BlockCode.NO_READY_TARGET),
    (last_gate, BlockCode.LAST_OPEN_GATE),
    (survivor_in_doubt, BlockCode.LAST_OPEN_GATE),
    (survivor_not_known, BlockCode.LAST_OPEN_GATE),
    (untested_standby, BlockCode.TARGET_UNTESTED),
    (untested_overflow, BlockCode.TARGET_UNTESTED),
    (small_standby, BlockCode.LESS_CAPACITY),
    (running, BlockCode.SWITCH_RUNNING),
    (unwritable, BlockCode.STORE_UNWRITABLE),
    (denied, BlockCode.DENIED),
    (shared_and_healthy, BlockCode.SHARED_GATE),
    (shared_and_just_failed, BlockCode.NOT_CONFIRMED),
    (shared_and_observed, BlockCode.MODE_OBSERVE),
    (shared_and_paused, BlockCode.PAUSED),
    (opened_twice, BlockCode.SHARED_GATE),
    (cooling, BlockCode.COOL_DOWN),
    (spent, BlockCode.BUDGET_SPENT),
    (stopped, BlockCode.KILL_SWITCH),
    (busy, BlockCode.MANY_AT_ONCE),
    (another_region_left, BlockCode.OTHER_REGION),
    (asks_first, BlockCode.ASK_FIRST),
    (untested_overflow_and_overdue_jobs, BlockCode.ASK_FIRST),
    (new_cause, BlockCode.NOT_CONFIRMED),
    (new_cause_while_asked, BlockCode.ASK_FIRST),
    (only_new_causes, BlockCode.NOT_CONFIRMED),
)
