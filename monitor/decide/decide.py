"""One decision per pool.

Findings request a reaction; blocks are conditions that prevent it. There are no weights or scores: a decision consists
of the leading finding, the move that it requests, and the list of blocks, so it is easy to explain.
"""

from collections.abc import Collection, Mapping
from dataclasses import replace

from monitor.decide import returns
from monitor.decide.blocks import SOFT, Case, blocks
from monitor.decide.manual import with_remedy
from monitor.decide.moves import Effect, Move, choose_target, effect_of, last_resort, plan_move, survivors
from monitor.decide.overflow import PoolLoad
from monitor.decide.overflow_blocks import can_overflow, relief_decisions
from monitor.decide.pace import SwitchPace, taken_back, traffic
from monitor.decide.phases import Event, move
from monitor.decide.situation import Situation, proposal_id
from monitor.decide.unused import with_unused
from monitor.decide.wording import ActionWords, decision_sentence
from monitor.model.fleet import Fleet, Member, Mode, Pool, Serve
from monitor.model.switch import Phase, PoolState, SwitchKind
from monitor.model.text import full_stop, quoted, span
from monitor.model.verdict import (
    FAILBACK,
    OBSERVER,
    Assessment,
    Block,
    BlockCode,
    Decision,
    DecisionKind,
    Finding,
    Health,
    Reaction,
    Subject,
    SubjectKind,
    Verdict,
)


def decide(
    fleet: Fleet, assessment: Assessment, situation: Situation, now: float, assumed: Collection[str] = ()
) -> Mapping[str, Decision]:
    """Return the decision for each pool, by name; equal inputs give equal results.

    Pools are processed by name, because each decided switch counts towards the limits for the next one.
    For the pools in ``assumed``, a standby is assumed to start its jobs. That is for replays, which can't open one.
    """
    pace = traffic(fleet, situation, now)
    decisions: dict[str, Decision] = {}
    for name in sorted(fleet.pools):
        decision = _decide_pool(fleet, fleet.pools[name], assessment, situation, pace, now, assumed=name in assumed)
        if decision.kind is DecisionKind.SWITCH:
            pace = pace.joined(fleet, (name, *decision.scope), decision.source, now)
        decisions[name] = decision
    for name, relief in relief_decisions(fleet, assessment, situation, decisions, now).items():
        decisions[name] = replace(decisions[name], relief=relief)
    decisions |= with_unused(fleet, assessment, situation, decisions)
    return {name: with_remedy(fleet, decisions[name], assessment, situation) for name in fleet.pools}


def phase_of(state: PoolState, decision: Decision) -> Phase:
    """Return the pool's phase, from its stored state and the current decision."""
    if state.phase is not Phase.STABLE or not decision.wanted:
        return state.phase
    if decision.back:
        return state.phase  # a failback is not caused by a problem
    phase = move(Phase.STABLE, Event.FAULT_SEEN)
    if any(block.code is BlockCode.NOT_CONFIRMED for block in decision.blocks):
        return phase
    phase = move(phase, Event.FAULT_CONFIRMED)
    return move(phase, Event.PROPOSED) if decision.kind is DecisionKind.PROPOSE else phase


def _decide_pool(
    fleet: Fleet,
    pool: Pool,
    assessment: Assessment,
    situation: Situation,
    pace: SwitchPace,
    now: float,
    *,
    assumed: bool,
) -> Decision:
    if not pool.can_fail_over:
        return _without_switch(pool, assessment, now)
    state = situation.pools.get(pool.name) or PoolState(pool.name, 0, ())
    failed = _failed_members(pool, state, assessment)
    load = PoolLoad(fleet, pool, state, assessment, situation, now)
    needed = returns.variable_case(load, pace) if state.fences else None
    if needed is not None and needed.target is not None:
        reopening = _with_failback(needed, needed.target)
        # If the variable can't go back now, a standby that has failed still needs its failover.
        if reopening.kind is DecisionKind.SWITCH or not failed:
            return reopening
    if failed:
        cases = (_case(fleet, pool, state, one, assessment, situation, now) for one in failed)
        # A block on one member must not affect another one: the first that can fail over is chosen.
        complete = (replace(case, traffic=pace, testable=not assumed and _testable(case)) for case in cases)
        return min(map(_with_switch, complete), key=_blocked_rank)
    back = returns.case(fleet, pool, assessment, situation, pace, now)
    if back is None or back.target is None:
        return _without_switch(pool, assessment, now)
    return _with_failback(back, back.target)


def _testable(case: Case) -> bool:
    """Return whether jobs can test the members that would take over. No test is needed if an operator decides."""
    if case.to_last_resort or any(case.fleet.pools[name].policy.mode is not Mode.AUTO for name in case.moves):
        return False
    if case.target is None or case.target.cluster in case.state.open:
        return True
    load = PoolLoad(case.fleet, case.pool, case.state, case.assessment, case.situation, case.now)
    return can_overflow(load, case.target)


def _blocked_rank(decision: Decision) -> int:
    """Return a sort key: switches first, then proposals, then blocked switches."""
    return {DecisionKind.SWITCH: 0, DecisionKind.PROPOSE: 1}.get(decision.kind, 2)


def _failed_members(pool: Pool, state: PoolState, assessment: Assessment) -> list[tuple[Member, Verdict]]:
    """Return the active members to fail over from; an overflow that fails is only closed again.

    Confirmed ones before suspected ones, then in order of preference.
    """
    failed = [
        (member, verdict)
        for member in pool.members
        if member.cluster in state.active and _asking(verdict := assessment.member(member.name))
    ]
    return sorted(failed, key=lambda pair: pair[1].health is not Health.FAILED)


def _asking(verdict: Verdict) -> tuple[Finding, ...]:
    """Return the findings that request a switch, those that need approval last.

    They count only while the newest reading is failed.
    """
    if verdict.seen is not Health.FAILED:
        return ()
    asking = [finding for finding in verdict.findings if finding.reaction.switches]
    return tuple(sorted(asking, key=lambda finding: finding.reaction is Reaction.PROPOSE))


def _case(
    fleet: Fleet,
    pool: Pool,
    state: PoolState,
    failed: tuple[Member, Verdict],
    assessment: Assessment,
    situation: Situation,
    now: float,
) -> Case:
    member, verdict = failed
    both = pool.policy.serve is Serve.ALL
    target = None
    if not both:
        target = choose_target(pool, state, member.cluster, assessment)
        if target is None and (hosted := last_resort(pool, member.cluster, assessment)) is not None:
            target = returns.recovered(pool, state, assessment, now) or hosted
    wanted: Move | None = None
    if both or target:
        wanted = plan_move(fleet, situation.pools, pool, member.cluster, target.cluster if target else "", assessment)
    asks = _asking(verdict)[0].reaction is Reaction.PROPOSE
    undone = taken_back(situation, pool.name, member.cluster, target.cluster if target else "", now)
    return Case(
        fleet=fleet,
        pool=pool,
        state=state,
        member=member,
        verdict=verdict,
        findings=tuple(item for item in verdict.findings if item.health is Health.FAILED),
        target=target,
        survivors=survivors(pool, state, member.cluster, assessment) if both else (),
        moving=wanted,
        assessment=assessment,
        situation=situation,
        proposal=proposal_id(pool.name, member.cluster, target.cluster if target else "", asks=asks),
        now=now,
        effect=effect_of(fleet, wanted, assessment).without((pool.name,)) if wanted else Effect(),
        undoes=undone.id if undone else "",
    )


def _with_switch(case: Case) -> Decision:
    finding = _asking(case.verdict)[0]
    found = blocks(case)
    kind = _kind(case, found)
    target = (case.target.cluster,) if case.target else ()
    return Decision(
        pool=case.pool.name,
        kind=kind,
        code=finding.code,
        sentence=decision_sentence(_action(case), kind, finding.sentence, found),
        reason=full_stop(finding.sentence),
        at=case.now,
        source=(case.member.cluster,),
        target=target,
        scope=case.moves[1:],
        blocks=found,
        evidence=finding.evidence,
        hints=(*finding.hints, *_override_hints(case)),
        proposal=case.proposal if kind is DecisionKind.PROPOSE else "",
        undoes=case.undoes,
        loses=(*case.effect.loses, *case.effect.unmanaged),
        gets=case.effect.gets,
        cut_off=(*case.effect.cut_off, *case.effect.unmanaged),
    )


def _with_failback(case: Case, target: Member) -> Decision:
    """Return the decision on failing back to the source of a failover."""
    fence = case.state.any_fence(target.cluster)
    found = blocks(case, returns.guards(case))
    kind = _kind(case, found)
    route = f"{case.pool.name} from {case.pool.called(case.member.cluster)} to {target.cluster}"
    action = ActionWords(f"Failback of {route}", f"Failing back {route}")
    proposal = proposal_id(case.pool.name, case.member.cluster, target.cluster, SwitchKind.FAILBACK)
    why = f"{target.cluster} has been healthy for {span(case.pool.policy.failback_after)}."
    if case.member == case.pool.last_resort:
        why = f"{target.cluster} can run jobs again."
    elif case.reopens:
        why = f"{case.member.cluster} isn't keeping up with demand, and {target.cluster} looks healthy again."
    return Decision(
        pool=case.pool.name,
        kind=kind,
        code=FAILBACK,
        sentence=decision_sentence(action, kind, why, found),
        reason=why,
        at=case.now,
        source=(case.member.cluster,),
        target=(target.cluster,),
        scope=case.moves[1:],
        blocks=found,
        hints=(f"arc-monitor switchover {quoted(case.pool.name)} --to {quoted(target.cluster)}",)
        if kind is DecisionKind.ALERT
        else (),
        proposal=proposal if kind is DecisionKind.PROPOSE else "",
        returns=fence.intent if fence else "",
        loses=(*case.effect.loses, *case.effect.unmanaged),
        gets=case.effect.gets,
        cut_off=(*case.effect.cut_off, *case.effect.unmanaged),
    )


def _override_hints(case: Case) -> tuple[str, ...]:
    """Return hints on how an operator can force a switch that would cut off other pools."""
    if not case.effect.cut_off:
        return ()
    to = f" --to {case.target.cluster}" if case.target else ""
    return (
        (
            f"To close {case.member.cluster} and cut off the other pools anyway, review this plan, then run it"
            " without --dry-run:"
        ),
        f"arc-monitor failover {case.pool.name}{to} --force --dry-run"
        if case.target
        else f"arc-monitor drain {case.member.name} --force --dry-run --reason REASON",
    )


def _kind(case: Case, found: tuple[Block, ...]) -> DecisionKind:
    codes = {block.code for block in found}
    modes = {case.fleet.pools[name].policy.mode for name in case.moves}
    if not codes and modes == {Mode.AUTO}:
        return DecisionKind.SWITCH
    if codes <= SOFT and Mode.OBSERVE not in modes and not case.effect.cut_off:
        return DecisionKind.PROPOSE
    if codes - {BlockCode.ASK_FIRST} == {BlockCode.MODE_OBSERVE}:
        return DecisionKind.ALERT
    return DecisionKind.HOLD


def _action(case: Case) -> ActionWords:
    route = f"{case.pool.name} from {case.member.cluster}"
    if case.target:
        route += f" to {case.pool.called(case.target.cluster)}"
    elif case.pool.policy.serve is Serve.ALL:
        closing = f"Closing {case.pool.name} in {case.member.cluster}"
        return ActionWords(closing, closing)
    return ActionWords(f"Failover of {route}", f"Failing over {route}")


def _without_switch(pool: Pool, assessment: Assessment, now: float) -> Decision:
    """Return the decision if no open member needs a failover, based on the most important finding about the pool."""
    subjects = [
        Subject(SubjectKind.POOL, pool.name),
        *(Subject(SubjectKind.MEMBER, member.name) for member in pool.members),
        Subject(SubjectKind.GITHUB, pool.connection),
        OBSERVER,
    ]
    findings = [item for one in subjects if one in assessment.verdicts for item in assessment.verdicts[one].findings]
    ranked = sorted(findings, key=lambda item: _WEIGHT[item.reaction])
    if not ranked or ranked[0].reaction is Reaction.NONE:
        return Decision(pool.name, DecisionKind.NONE, "Steady", "Nothing to do.", now)
    finding = ranked[0]
    holds = finding.reaction is Reaction.HOLD and pool.can_fail_over
    kind = DecisionKind.HOLD if holds else DecisionKind.ALERT
    return Decision(
        pool.name, kind, finding.code, finding.sentence, now, evidence=finding.evidence, hints=finding.hints
    )


_WEIGHT = {
    Reaction.HOLD: 0,
    Reaction.SWITCH_CLUSTER: 1,
    Reaction.SWITCH_MEMBER: 1,
    Reaction.PROPOSE: 1,
    Reaction.ALERT: 2,
    Reaction.NONE: 3,
}
