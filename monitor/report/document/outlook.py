"""What happens next for a pool, and when at the earliest."""

from collections.abc import Sequence

from monitor.decide.drains import next_drill
from monitor.model.fleet import HOSTED, Mode, Pool
from monitor.model.status import Status
from monitor.model.switch import Intent, Phase, PoolState, SwitchKind
from monitor.model.text import name_list, quoted
from monitor.model.verdict import BlockCode, Decision, DecisionKind, GateState, Health
from monitor.report.document.schema import MemberDoc, OutlookDoc


def outlook(status: Status, pool: Pool, members: Sequence[MemberDoc]) -> OutlookDoc:
    """Return what happens next for a pool, and when at the earliest."""
    intent = next((item for item in status.running if pool.name in item.pools), None)
    if intent is not None:
        return _of_switch(intent)
    state = status.pools.get(pool.name)
    if state is not None and state.phase is Phase.NEEDS_HUMAN:
        closed = _of_closed(pool, members)
        return OutlookDoc(f"{stopped_because(state)} {closed.sentence}" if closed else stopped_because(state), None)
    decision = status.decisions.get(pool.name)
    if decision is not None and decision.kind is DecisionKind.PROPOSE and decision.proposal:
        return _of_proposal(status, decision)
    if decision is not None and decision.relief is not None and decision.relief.proposal:
        return _of_proposal(status, decision.relief)
    if decision is not None and decision.wanted:
        found = _of_wanted(decision)
        opened = f"{name_list(state.overflow)} is open as an overflow. " if state and state.overflow else ""
        return OutlookDoc(opened + found.sentence, found.at)
    return (
        _of_closed(pool, members)
        or _of_relief(pool, state, decision)
        or _on_last_resort(pool, state)
        or _of_readings(pool, members)
        or _planned(status, pool, members)
        or _after_failover(members)
        or OutlookDoc(_at_rest(status, pool, decision), None)
    )


def _of_closed(pool: Pool, members: Sequence[MemberDoc]) -> OutlookDoc | None:
    """Return how to restore an active member that another process has closed; None if there is none."""
    closed = next((one for one in members if one.role == "active" and one.actual == GateState.SHUT), None)
    if closed is None:
        return None
    command = f"`arc-monitor switchover {quoted(pool.name)} --to {quoted(closed.cluster)}`"
    return OutlookDoc(f"{closed.cluster} should be open, but is closed at GitHub. To restore it: {command}.", None)


def _of_relief(pool: Pool, state: PoolState | None, decision: Decision | None) -> OutlookDoc | None:
    """Return the state of an overflow or of load shedding, or what blocks one; None if there is neither."""
    relief = decision.relief if decision else None
    if relief is not None and relief.blocks and pool.policy.mode is not Mode.OBSERVE:
        times = [block.clears_at for block in relief.blocks if block.clears_at is not None]
        sentence = f"{relief.sentence[0].upper()}{relief.sentence[1:].rstrip('.')}."
        return OutlookDoc(sentence, max(times) if len(times) == len(relief.blocks) else None)
    if state is None or not (state.shed or state.overflow):
        return None
    if state.shed:
        sentence = f"{name_list(state.shed)} is closed to shed load, and reopens once its backlog is gone."
    else:
        active = name_list(state.active)
        sentence = f"{name_list(state.overflow)} is open as an overflow until {active} has kept up for a while."
    if pool.policy.mode is Mode.OBSERVE:
        sentence += (
            f" In mode observe an operator ends it: `arc-monitor switchover {quoted(pool.name)} --end-overflow`."
        )
    return OutlookDoc(sentence, None)


def _on_last_resort(pool: Pool, state: PoolState | None) -> OutlookDoc | None:
    """Return when a pool leaves GitHub-hosted runners; None if it is not there."""
    if state is None or HOSTED not in state.open:
        return None
    how = {
        Mode.AUTO: "They return by themselves once a cluster can run them",
        Mode.PROPOSE: "The return is proposed once a cluster can run them",
        Mode.OBSERVE: "An operator has to move them back once a cluster can run them",
    }
    return OutlookDoc(f"New jobs go to {pool.hosted}. {how[pool.policy.mode]}.", None)


def _after_failover(members: Sequence[MemberDoc]) -> OutlookDoc | None:
    """Return how to switch back, if jobs run elsewhere after a failover; else None."""
    left = next((one for one in members if one.fence is not None and one.fence.kind == SwitchKind.FAILOVER), None)
    if left is None or left.fence is None or not any(_serves(one) for one in members):
        return None
    back = f"`arc-monitor switchover --back {left.fence.intent}`"
    return OutlookDoc(f"Nothing urgent: jobs run elsewhere. Once {left.cluster} is well: {back}.", None)


def _serves(member: MemberDoc) -> bool:
    return member.role == "active" and member.verdict.health != Health.FAILED.word


def stopped_because(state: PoolState) -> str:
    """Return why automation has stopped for a pool."""
    if state.reverts:
        return "Needs an operator: another process keeps changing its gate. See history."
    return "Needs an operator: the last switch could not be finished. See its steps and history."


def _of_switch(intent: Intent) -> OutlookDoc:
    move = route(intent.source, intent.target)
    return OutlookDoc(f"{intent.kind.capitalize()} {move} is running; {current_step(intent)}.", None)


def current_step(intent: Intent) -> str:
    """Return the step that a running switch is at."""
    step = next((item for item in intent.steps if item.name not in intent.finished), None)
    return f"now: {step.name}" if step else "the end is being recorded"


def _of_proposal(status: Status, decision: Decision) -> OutlookDoc:
    proposal = next((item for item in status.proposals if item.id == decision.proposal), None)
    until = proposal.expires_at if proposal else None
    approve, deny = (f"`arc-monitor {verb} {decision.proposal}`" for verb in ("approve", "deny"))
    step = f"Switches {_of(decision)}" if decision.source else f"Opens {name_list(decision.target)} as an overflow"
    return OutlookDoc(f"{step} after approval: {approve} or {deny}. The proposal expires.", until)


def _of_wanted(decision: Decision) -> OutlookDoc:
    move = _of(decision)
    if not decision.blocks:
        return OutlookDoc(f"Switches {move} now.", None)
    if decision.kind is DecisionKind.ALERT and decision.back:
        return OutlookDoc(f"Waits for an operator: `{decision.hints[0]}`.", None)
    timed = [block.clears_at for block in decision.blocks if block.clears_at is not None]
    if len(timed) == len(decision.blocks):
        alone = "Without a command it switches" if decision.remedy else "Switches"
        return OutlookDoc(f"{alone} {move} if this lasts.", max(timed))
    codes = {block.code for block in decision.blocks}
    if BlockCode.GITHUB_UNWELL in codes:
        return OutlookDoc(f"Switches {move} once GitHub is healthy and the fault is still there.", None)
    lasting = [block.sentence for block in decision.blocks if block.clears_at is None]
    if BlockCode.CORRELATED in codes:
        if BlockCode.NO_READY_TARGET in codes:
            return OutlookDoc("No cluster can run the jobs, so there is none to switch to.", None)
        return OutlookDoc(f"No switch {move} while other clusters have the same fault.", None)
    if decision.remedy:
        return OutlookDoc(f"Waits for an operator: {'; '.join(lasting[:2])}.", None)
    return OutlookDoc(f"Can't switch {move}: {'; '.join(lasting[:2])}. That does not clear by itself.", None)


def _of(decision: Decision) -> str:
    """Return the move of a decision, as the words after "switches"."""
    return route(decision.source, decision.target) if decision.target else f"away from {name_list(decision.source)}"


def _of_readings(pool: Pool, members: Sequence[MemberDoc]) -> OutlookDoc | None:
    for member in members:
        run = member.verdict.run
        if run is None:
            continue
        progress = f"reading {min(run.readings, run.needed)} of {run.needed}"
        if run.towards == Health.HEALTHY.word:
            return OutlookDoc(f"{member.cluster} counts as healthy again if this lasts ({progress}).", run.due_at)
        mode = pool.policy.mode
        then = "" if mode is Mode.AUTO else f"In mode {mode} an operator has to start a switch. "
        return OutlookDoc(f"{then}{member.cluster} counts as {run.towards} if this lasts ({progress}).", run.due_at)
    return None


def _planned(status: Status, pool: Pool, members: Sequence[MemberDoc]) -> OutlookDoc | None:
    """Return the next scheduled event, such as a scheduled request, the end of a fence, or a drill; else None."""
    named = {pool.name, *(item.cluster for item in members), *(item.region for item in members), ""}
    coming = [
        OutlookDoc(f"{item.verb.capitalize()} of {item.target or 'the fleet'} is scheduled by {item.by}.", item.due_at)
        for item in status.scheduled
        if item.target in named or item.target in {member.name for member in members}
    ]
    coming += [
        OutlookDoc(f"The {item.fence.kind} of {item.cluster} ends by itself.", item.fence.until)
        for item in members
        if item.fence is not None and item.fence.until is not None
    ]
    state = status.pools.get(pool.name)
    if pool.policy.rehearses and state is not None and state.drilled_at is not None:
        window = f" ({pool.policy.drill_window} UTC)" if pool.policy.drill_window else ""
        due_at = next_drill(pool.policy, state.drilled_at)
        coming.append(OutlookDoc(f"A drill of its standby is due{window}.", max(due_at, status.at)))
    return min(coming, key=lambda item: item.at or 0.0, default=None)


def _at_rest(status: Status, pool: Pool, decision: Decision | None) -> str:
    if decision is None or decision.kind is DecisionKind.NONE:
        takeover = status.takeovers.get(pool.name)
        return takeover.sentence if takeover and takeover.barred else "Nothing to do."
    if decision.kind is DecisionKind.HOLD:
        return "No switch begins while this lasts."
    return "No switch is made for this; an operator has to repair it."


def route(source: Sequence[str], target: Sequence[str]) -> str:
    """Return the clusters that a switch leaves and opens, as part of a sentence."""
    if not target:
        return f"shuts {name_list(source)}"
    return f"from {name_list(source)} to {name_list(target)}" if source else f"to {name_list(target)}"
