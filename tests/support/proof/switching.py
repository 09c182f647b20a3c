"""An exhaustive model of one switch of two members, made from the code's own plan and table of phases.

A process keeps nothing that the store does not hold, so a crash between two calls is the same as going on: every action
here may be a process's last. A request may be lost, and one that was sent may land at any time until the next is sent.
Between any two requests, a user may close the target once.
"""

from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass, replace

from support.act.stage import AUTOMATIC, CANARY, SOURCE, TARGET, WEB, image
from support.decide.scene import EU, US, fleet, pool

from monitor.act import plan, transitions
from monitor.decide.moves import Move
from monitor.decide.phases import Event, move
from monitor.model.fleet import GateRef, Mode, Order, Policy
from monitor.model.github import Visibility
from monitor.model.switch import Access, Course, Intent, Phase, PoolState, Step, StepAction, StepRecord, SwitchKind

Edge = tuple[Phase, Event, Course]
BEGIN_IN = (Phase.STABLE, Phase.SUSPECT, Phase.CONFIRMED, Phase.PROPOSED, Phase.NEEDS_HUMAN)


@dataclass(frozen=True)
class State:
    """``open`` are the open gates, ``late`` a request that is under way: its gate, and whether it opens it.

    ``put_back`` is true if a user has closed the target.
    """

    phase: Phase
    done: tuple[tuple[str, bool], ...]
    open: frozenset[GateRef]
    late: tuple[GateRef, bool] | None = None
    ended: bool = False
    put_back: bool = False


@dataclass
class Walk:
    """The search result: the states, the phase transitions, and the states in which we closed the last open gate.

    ``stuck`` are the states that never end unless an operator undoes the switch or a newer epoch supersedes it.
    """

    states: set[State]
    edges: set[Edge]
    dark: set[State]
    stuck: set[State]


def intent_of(course: Course, phase: Phase = Phase.STABLE, *, standby: bool = False) -> Intent:
    """Return a switch of this course as the code plans it. With ``standby``, its target stays a standby afterwards."""
    order = Order.FENCE_FIRST if course is Course.FENCE_FIRST else Order.MAKE_BEFORE_BREAK
    opens = () if course is Course.SHUT_ONLY else (TARGET,)
    shuts = () if course in {Course.OPEN_ONLY, Course.VISIT} else (SOURCE,)
    cause = replace(AUTOMATIC, kind=SwitchKind.DRILL) if course is Course.VISIT else AUTOMATIC
    here = fleet(pool(policy=Policy(mode=Mode.AUTO, order=order)))
    state = {"linux": PoolState("linux", 0, (EU,), phase=phase)}
    back_to = (state["linux"],) if standby else ()
    wanted = Move(("linux",), (EU,) if shuts else (), (US,) if opens else (), opens, shuts, back_to=back_to)
    before = (image(SOURCE, WEB, CANARY), image(TARGET, CANARY))
    return plan.build("s-1", here, state, wanted, cause, Access(Visibility.SELECTED, (WEB,)), before, 0.0)


def walk(course: Course, *, both_open: bool = False, standby: bool = False) -> Walk:
    """Explore every state that one switch of this course can reach.

    Args:
        course: of the switch.
        both_open: another member is open too.
        standby: see ``intent_of``.
    """
    found = Walk(set(), set(), set(), set())
    came_from: dict[State, set[State]] = {}
    waiting: deque[State] = deque()
    for phase in BEGIN_IN:
        intent = intent_of(course, phase, standby=standby)
        found.edges.add((phase, Event.BEGUN, course))
        waiting.append(State(intent.phase, (), frozenset({SOURCE, TARGET} if both_open else {SOURCE})))
    while waiting:
        state = waiting.popleft()
        if state in found.states:
            continue
        found.states.add(state)
        for event, following in successors(intent_of(course, standby=standby), state):
            if state.late is not None and state.open and not following.open:
                found.dark.add(following)
            if event is not None:
                found.edges.add((state.phase, event, course))
            if event not in {Event.SUPERSEDED, Event.TAKEN_BACK}:
                came_from.setdefault(following, set()).add(state)
            waiting.append(following)
    ends = deque(one for one in found.states if one.ended)
    lead_there = set(ends)
    while ends:
        for before in came_from.get(ends.popleft(), set()) - lead_there:
            lead_there.add(before)
            ends.append(before)
    found.stuck = found.states - lead_there
    return found


def successors(base: Intent, state: State) -> Iterator[tuple[Event | None, State]]:
    """Everything that can happen next, and the event of the table by which the phase changed, if it did."""
    if state.late is not None:
        gate, opens = state.late
        yield None, replace(state, open=state.open | {gate} if opens else state.open - {gate}, late=None)
        yield None, replace(state, late=None)
        return
    if state.ended:
        return
    if TARGET in state.open and not state.put_back:
        yield None, replace(state, open=state.open - {TARGET}, put_back=True)
    records = tuple(StepRecord(name, 0.0, "", (), proven) for name, proven in state.done)
    intent = replace(base, phase=state.phase, records=records)
    yield from _turned(intent, state)
    if state.phase is Phase.ROLLING_BACK:
        wrong = next((one for one in plan.rollback(intent) if (one.gate in state.open) != (one.gate == SOURCE)), None)
        if wrong is None:
            yield Event.RESTORED, replace(state, phase=_next(state, Event.RESTORED, intent), ended=True)
        else:
            yield None, replace(state, late=(wrong.gate, wrong.gate == SOURCE))
        return
    yield from _forward(intent, state)


def _forward(intent: Intent, state: State) -> Iterator[tuple[Event | None, State]]:
    """The next step, or one that has to be done again."""
    step = plan.current_step(intent)
    undone = _undone(intent, state)
    opening = transitions.again(intent, undone) if step is not None and step.action is not StepAction.OPEN else None
    if opening is not None:
        done = tuple((record.step, record.proven) for record in opening.records)
        yield Event.SHUT_AGAIN, replace(state, phase=_next(state, Event.SHUT_AGAIN, intent), done=done)
    if step is None:
        yield None, replace(state, ended=True)
    elif _last_open(intent, step, state) or (undone and step.action is StepAction.SHUT and step.gate in state.open):
        return
    elif step.action is not StepAction.VERIFY and (step.gate in state.open) != (step.action is StepAction.OPEN):
        yield None, replace(state, late=(step.gate, step.action is StepAction.OPEN))
    else:
        for proven in (True, False) if step.action is StepAction.VERIFY else (True,):
            after = plan.recorded(intent, step, "", (), 0.0, proven=proven)
            event = None if after.phase is state.phase else plan._event(after, step)
            yield event, replace(state, phase=after.phase, done=(*state.done, (step.name, proven)))


def _last_open(intent: Intent, step: Step, state: State) -> bool:
    """Return whether the step would close the last open gate, which is refused except with fence first."""
    last = step.action is StepAction.SHUT and state.open == {step.gate}
    return last and intent.course is not Course.FENCE_FIRST


def _undone(intent: Intent, state: State) -> tuple[Step, ...]:
    """Return the steps whose gates should stay open, but which a user has closed again."""
    if intent.course is Course.VISIT:
        return ()
    opened = (one for one in intent.steps if one.action is StepAction.OPEN and one.name in intent.finished)
    return tuple(one for one in opened if one.gate not in state.open)


def _turned(intent: Intent, state: State) -> Iterator[tuple[Event, State]]:
    """Yield the external events that roll a switch back or end it."""
    events = [Event.SUPERSEDED]
    if state.phase is Phase.ROLLING_BACK:
        events.append(Event.REFUSED)
    else:
        events.append(Event.TAKEN_BACK)
    if state.phase in {Phase.OPENING, Phase.SHUTTING}:
        events.append(Event.REFUSED)
    if state.phase is Phase.OPENING and not state.done:
        events += [Event.TARGET_LOST, Event.SOURCE_BACK]
    if state.phase is Phase.VERIFYING and intent.course is Course.VISIT:
        events += [Event.TARGET_LOST, Event.SOURCE_LOST]
    if state.phase is Phase.VERIFYING and intent.course is not Course.VISIT:
        events.append(Event.TARGET_LOST)
    if state.phase is Phase.STABLE or (state.phase is Phase.SHUTTING and intent.course is Course.OPEN_ONLY):
        return
    for event in events:
        phase = _next(state, event, intent)
        ended = event is Event.SUPERSEDED or (event is Event.TARGET_LOST and phase is Phase.STABLE)
        yield event, replace(state, phase=phase, ended=ended)


def _next(state: State, event: Event, intent: Intent) -> Phase:
    return move(state.phase, event, intent.course)
