"""Phases of a switch as one table: phase, event, guard, next phase, and reason.

All phase changes use this table. The docs, ``explain`` and the tests are generated from it.
"""

from dataclasses import dataclass
from enum import StrEnum

from monitor.model.fleet import Order
from monitor.model.switch import Course, Phase


class Event(StrEnum):
    """Events that change a pool's phase."""

    FAULT_SEEN = "fault-seen"
    FAULT_CONFIRMED = "fault-confirmed"
    PROPOSED = "proposed"
    BEGUN = "begun"
    OPENED = "opened"
    SHUT = "shut"
    UNPROVABLE = "unprovable"
    JOB_STARTED = "job-started"
    VERIFY_EXPIRED = "verify-expired"
    TARGET_LOST = "target-lost"
    SOURCE_BACK = "source-back"
    SOURCE_LOST = "source-lost"
    REFUSED = "refused"
    TAKEN_BACK = "taken-back"
    RESTORED = "restored"
    SHUT_AGAIN = "shut-again"
    SUPERSEDED = "superseded"
    REVERTED = "reverted"
    CLEARED = "cleared"


@dataclass(frozen=True, slots=True)
class Move:
    """One row: in ``phase``, on ``event``, if the switch has the course ``guard`` (None: any), go to ``next``."""

    phase: Phase
    event: Event
    guard: Course | None
    next: Phase
    why: str


_MAKE, _FENCE = Course.MAKE_BEFORE_BREAK, Course.FENCE_FIRST
_SHUT, _OPEN, _VISIT = Course.SHUT_ONLY, Course.OPEN_ONLY, Course.VISIT
_RUNNING = (Phase.OPENING, Phase.SHUTTING, Phase.VERIFYING, Phase.ROLLING_BACK, Phase.NEEDS_HUMAN)


def _beginnings() -> tuple[Move, ...]:
    """Return the rows that start a switch; the course decides the first phase."""
    first = {
        _MAKE: (Phase.OPENING, "both may be open"),
        _FENCE: (Phase.SHUTTING, "jobs must never run in two clusters"),
        _SHUT: (Phase.SHUTTING, "no gate has to open"),
        _OPEN: (Phase.OPENING, "no gate has to shut"),
        _VISIT: (Phase.OPENING, "the source stays open"),
    }
    asked = {
        Phase.STABLE: "requested by an operator or the schedule",
        Phase.SUSPECT: "an operator need not wait for the confirmation",
        Phase.CONFIRMED: "no block is left",
        Phase.PROPOSED: "approved",
        Phase.NEEDS_HUMAN: "an operator takes over",
    }
    return tuple(
        Move(phase, Event.BEGUN, course, following, f"{who}; {why}")
        for phase, who in asked.items()
        for course, (following, why) in first.items()
    )


TABLE: tuple[Move, ...] = (
    Move(Phase.STABLE, Event.FAULT_SEEN, None, Phase.SUSPECT, "one reading is not enough; the fault must last"),
    Move(Phase.SUSPECT, Event.FAULT_CONFIRMED, None, Phase.CONFIRMED, "it lasted confirm_after and confirm_readings"),
    Move(Phase.CONFIRMED, Event.PROPOSED, None, Phase.PROPOSED, "the policy requires approval"),
    *_beginnings(),
    Move(Phase.OPENING, Event.OPENED, _MAKE, Phase.SHUTTING, "the target was read back open; the source may shut"),
    Move(Phase.OPENING, Event.OPENED, _FENCE, Phase.VERIFYING, "the source is shut, the target was read back open"),
    Move(Phase.OPENING, Event.OPENED, _OPEN, Phase.VERIFYING, "it was read back open"),
    Move(Phase.OPENING, Event.RESTORED, _OPEN, Phase.STABLE, "it was read back open, and no proof is needed: done"),
    Move(Phase.OPENING, Event.OPENED, _VISIT, Phase.VERIFYING, "the standby was read back open, like the source"),
    Move(Phase.OPENING, Event.TARGET_LOST, None, Phase.ROLLING_BACK, "the target can't serve any more"),
    Move(Phase.OPENING, Event.SOURCE_BACK, None, Phase.ROLLING_BACK, "the source serves again before anything opened"),
    Move(Phase.OPENING, Event.REFUSED, None, Phase.ROLLING_BACK, "GitHub refuses to open the target"),
    Move(Phase.SHUTTING, Event.SHUT, _MAKE, Phase.VERIFYING, "the source was read back shut"),
    *(
        Move(phase, Event.UNPROVABLE, _MAKE, Phase.STABLE, "no job start can be seen at the target: done")
        for phase in (Phase.SHUTTING, Phase.NEEDS_HUMAN)
    ),
    Move(Phase.SHUTTING, Event.SHUT, _FENCE, Phase.OPENING, "the source was read back shut; the target may open"),
    Move(Phase.SHUTTING, Event.SHUT, _SHUT, Phase.STABLE, "it was read back shut: done"),
    Move(Phase.SHUTTING, Event.SHUT, _VISIT, Phase.STABLE, "the standby is shut as before: the drill has ended"),
    *(
        Move(phase, Event.SHUT_AGAIN, _MAKE, Phase.OPENING, "others have shut the target; the source has to wait")
        for phase in (Phase.SHUTTING, Phase.NEEDS_HUMAN)
    ),
    Move(Phase.SHUTTING, Event.REFUSED, _MAKE, Phase.NEEDS_HUMAN, "the target serves; the source can't be shut"),
    Move(Phase.SHUTTING, Event.REFUSED, _FENCE, Phase.ROLLING_BACK, "nothing was opened yet; the source is kept"),
    Move(Phase.SHUTTING, Event.REFUSED, _SHUT, Phase.ROLLING_BACK, "gates that were shut are opened again"),
    Move(Phase.SHUTTING, Event.REFUSED, _VISIT, Phase.NEEDS_HUMAN, "the standby stays open and can't be shut"),
    Move(Phase.NEEDS_HUMAN, Event.SHUT, _MAKE, Phase.VERIFYING, "a retry of the refused request succeeded"),
    Move(Phase.NEEDS_HUMAN, Event.SHUT, _VISIT, Phase.STABLE, "a retry of the refused request succeeded"),
    Move(Phase.VERIFYING, Event.JOB_STARTED, _MAKE, Phase.STABLE, "a job started at each target: done"),
    Move(Phase.VERIFYING, Event.JOB_STARTED, _FENCE, Phase.STABLE, "a job started at each target: done"),
    Move(Phase.VERIFYING, Event.JOB_STARTED, _OPEN, Phase.STABLE, "a job started there: done"),
    Move(Phase.VERIFYING, Event.JOB_STARTED, _VISIT, Phase.SHUTTING, "the standby is proven and may be shut again"),
    Move(Phase.VERIFYING, Event.VERIFY_EXPIRED, _MAKE, Phase.STABLE, "no job was seen to start in time: incomplete"),
    Move(Phase.VERIFYING, Event.VERIFY_EXPIRED, _FENCE, Phase.STABLE, "no job was seen to start in time: incomplete"),
    Move(Phase.VERIFYING, Event.VERIFY_EXPIRED, _OPEN, Phase.STABLE, "no job was seen to start in time: incomplete"),
    Move(Phase.VERIFYING, Event.VERIFY_EXPIRED, _VISIT, Phase.SHUTTING, "not proven; the standby is shut again"),
    *(
        Move(
            Phase.VERIFYING, Event.TARGET_LOST, course, Phase.STABLE, "the target fails: incomplete, so it can be left"
        )
        for course in (_MAKE, _FENCE, _OPEN)
    ),
    Move(Phase.VERIFYING, Event.TARGET_LOST, _VISIT, Phase.ROLLING_BACK, "the standby failed its drill"),
    Move(Phase.VERIFYING, Event.SOURCE_LOST, _VISIT, Phase.ROLLING_BACK, "the source fails: the drill ends"),
    *(
        Move(
            Phase.VERIFYING, Event.SHUT_AGAIN, course, Phase.OPENING, "others have shut the target: it is opened again"
        )
        for course in (_MAKE, _FENCE, _OPEN)
    ),
    *(
        Move(phase, Event.TAKEN_BACK, None, Phase.ROLLING_BACK, "an operator took it back while it was running")
        for phase in _RUNNING
        if phase is not Phase.ROLLING_BACK
    ),
    Move(Phase.ROLLING_BACK, Event.REFUSED, None, Phase.ROLLING_BACK, "GitHub refuses; retried every minute"),
    Move(Phase.ROLLING_BACK, Event.RESTORED, None, Phase.STABLE, "the gates are as before"),
    *(
        Move(phase, Event.SUPERSEDED, None, Phase.STABLE, "its epoch or pool is outdated: abandoned")
        for phase in _RUNNING
    ),
    Move(Phase.STABLE, Event.REVERTED, None, Phase.NEEDS_HUMAN, "others keep changing a gate from its desired state"),
    Move(Phase.NEEDS_HUMAN, Event.CLEARED, None, Phase.STABLE, "an operator lifted the fence or resumed the pool"),
)
"""All transitions.

SUSPECT, CONFIRMED and PROPOSED are computed from the decision in each cycle and never stored, so BEGUN is their only
exit: when a fault has ended, the pool is in its stored phase.
"""

_INDEX = {(row.phase, row.event, row.guard): row for row in TABLE}


def course_of(order: Order) -> Course:
    """Return the course of a switch that opens and shuts gates."""
    return Course.FENCE_FIRST if order is Order.FENCE_FIRST else Course.MAKE_BEFORE_BREAK


def move(phase: Phase, event: Event, course: Course | None = None) -> Phase:
    """Return the next phase.

    Raises:
        ValueError: the table has no such row, which is a programming error.
    """
    row = _INDEX.get((phase, event, None)) or _INDEX.get((phase, event, course))
    if row is None:
        raise ValueError(f"no move from {phase} on {event} with {course}")
    return row.next


def markdown() -> str:
    """Return the table for ``docs/development/phases.md``; rows that differ only in phase or course are merged."""
    grouped: dict[tuple[Event, Phase, str], tuple[list[str], list[str]]] = {}
    for row in TABLE:
        why = row.why.partition("; ")[2] if row.event is Event.BEGUN else row.why
        phases, courses = grouped.setdefault((row.event, row.next, why), ([], []))
        phases.append(row.phase)
        courses.append(row.guard or "any")
    lines = ["| in phase | when | course | next | why |", "|---|---|---|---|---|"]
    for (event, following, why), (phases, courses) in grouped.items():
        lines.append(f"| {_listed(phases)} | {event} | {_listed(courses)} | {following} | {why} |")
    return "\n".join(lines)


def _listed(names: list[str]) -> str:
    return ", ".join(dict.fromkeys(names))
