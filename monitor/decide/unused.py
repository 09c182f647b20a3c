"""Find closed members that look usable while jobs wait, and the command that opens them. Pure."""

from collections.abc import Mapping
from dataclasses import replace

from monitor.assess.checks import fit
from monitor.decide.moves import ABLE, FAILING
from monitor.decide.overflow import PoolLoad
from monitor.decide.overflow_moves import sharing_obstacle
from monitor.decide.situation import Situation
from monitor.model.fleet import Fleet, Member, Serve
from monitor.model.member_name import pool_of
from monitor.model.text import quoted
from monitor.model.verdict import Assessment, Decision, DecisionKind, GateState


def with_unused(
    fleet: Fleet, assessment: Assessment, situation: Situation, decisions: Mapping[str, Decision]
) -> dict[str, Decision]:
    """Return the decisions of pools that have an unused member, with that member added; skip switching pools."""
    steps = (step for decision in decisions.values() for step in (decision, decision.relief) if step)
    moving = {name for step in steps if step.kind is DecisionKind.SWITCH for name in (step.pool, *step.scope)}
    found = {}
    for name in {pool_of(member) for member in assessment.relief} - moving:
        if (state := situation.pools.get(name)) is None or state.intent:
            continue
        load = PoolLoad(fleet, fleet.pools[name], state, assessment, situation, assessment.at)
        member = next((member for member in load.pool.members if _usable(load, member)), None)
        if member is not None and _jobs_wait(load):
            found[name] = replace(decisions[name], unused=member.cluster, opens_with=_command(load, member))
    return found


def _jobs_wait(load: PoolLoad) -> bool:
    """Return whether no open member keeps up, and jobs don't start or have waited for ``queue_age``."""
    opened = load.members(load.state.open)
    flows, limit = map(load.flow, opened), load.fleet.thresholds.queue_age
    waiting = (flow.waiting and (flow.service in FAILING or (flow.oldest or 0.0) >= limit) for flow in flows)
    return all(map(load.behind, opened)) and any(waiting)


def _usable(load: PoolLoad, member: Member) -> bool:
    assessment = load.assessment
    closed = member.cluster not in load.state.open and assessment.gates.get(member.name) is GateState.SHUT
    ready = member.name in assessment.readiness and fit(assessment.readiness[member.name])
    return closed and ready and assessment.member(member.name).seen in ABLE and not load.behind(member)


def _command(load: PoolLoad, member: Member) -> str:
    """Return the command that opens the member, and closes the failing one only if both can't be open."""
    pool, state, cluster = quoted(load.pool.name), load.state, quoted(member.cluster)
    if member.cluster in state.shed:
        return f"switchover {pool} --end-overflow"
    if load.pool.policy.serve is Serve.ALL and member.cluster in state.fenced:
        return f"resume {quoted(member.name)}"
    recovering = load.assessment.member(member.name).health not in ABLE and member.cluster not in state.fenced
    alone = load.pool.policy.serve is Serve.ALL or sharing_obstacle(load.fleet, load.situation, member)
    if state.disabled(load.pool, member.cluster) or alone or recovering:
        source = f" --from {quoted(state.active[0])}" if len(state.active) > 1 else ""
        return f"switchover {pool} --to {cluster}{source}"
    return f"switchover {pool} --overflow --to {cluster}"
