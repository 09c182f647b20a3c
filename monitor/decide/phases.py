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
class Transition:
    """One row: in ``phase``, on ``event``, if the switch has the course ``guard`` (None: any), go to ``next``."""

    phase: Phase
    event: Event
    guard: Course | None
    next: Phase
    why: str


_MAKE, _FENCE = Course.MAKE_BEFORE_BREAK, Course.FENCE_FIRST
_SHUT, _OPEN, _VISIT = Course.SHUT_ONLY, Course.OPEN_ONLY, Course.VISIT
_RUNNING = (Phase.OPENING, Phase.SHUTTING, Phase.VERIFYING, Phase.ROLLING_BACK, Phase.NEEDS_HUMAN)


def _beginnings() -> tuple[Transition, ...]:
    """Return the rows that start a switch; the course decides the first phase."""
    first = {
        _MAKE: (Phase.OPENING, "both clusters may be open at once"),
        _FENCE: (Phase.SHUTTING, "jobs must never run in two clusters"),
        _SHUT: (Phase.SHUTTING, "no gate needs to open"),
        _OPEN: (Phase.OPENING, "no gate needs to close"),
        _VISIT: (Phase.OPENING, "the source stays open"),
    }
    starting = (
        Phase.STABLE,  # requested by an operator or the schedule
        Phase.SUSPECT,  # an operator can skip the confirmation
        Phase.CONFIRMED,  # nothing blocks it
        Phase.PROPOSED,  # approved
        Phase.NEEDS_HUMAN,  # an operator takes over
    )
    return tuple(
        Transition(phase, Event.BEGUN, course, following, why)
        for phase in starting
        for course, (following, why) in first.items()
    )


TABLE: tuple[Transition, ...] = (
    Transition(
        Phase.STABLE, Event.FAULT_SEEN, None, Phase.SUSPECT, "one check is not enough; the problem must persist"
    ),
    Transition(
        Phase.SUSPECT,
        Event.FAULT_CONFIRMED,
        None,
        Phase.CONFIRMED,
        "it persisted for confirm_after and confirm_readings",
    ),
    Transition(Phase.CONFIRMED, Event.PROPOSED, None, Phase.PROPOSED, "the policy requires approval"),
    *_beginnings(),
    Transition(
        Phase.OPENING, Event.OPENED, _MAKE, Phase.SHUTTING, "the target is confirmed open; the source can close"
    ),
    Transition(
        Phase.OPENING, Event.OPENED, _FENCE, Phase.VERIFYING, "the source is closed and the target is confirmed open"
    ),
    Transition(Phase.OPENING, Event.OPENED, _OPEN, Phase.VERIFYING, "the gate is confirmed open"),
    Transition(
        Phase.OPENING,
        Event.RESTORED,
        _OPEN,
        Phase.STABLE,
        "done: the gate is confirmed open, and no job start is required",
    ),
    Transition(
        Phase.OPENING, Event.OPENED, _VISIT, Phase.VERIFYING, "the standby is confirmed open alongside the source"
    ),
    Transition(Phase.OPENING, Event.TARGET_LOST, None, Phase.ROLLING_BACK, "the target can no longer run jobs"),
    Transition(
        Phase.OPENING, Event.SOURCE_BACK, None, Phase.ROLLING_BACK, "the source recovered before anything was opened"
    ),
    Transition(
        Phase.OPENING, Event.REFUSED, None, Phase.ROLLING_BACK, "GitHub rejected the request to open the target"
    ),
    Transition(Phase.SHUTTING, Event.SHUT, _MAKE, Phase.VERIFYING, "the source is confirmed closed"),
    *(
        Transition(phase, Event.UNPROVABLE, _MAKE, Phase.STABLE, "done: job starts can't be observed on the target")
        for phase in (Phase.SHUTTING, Phase.NEEDS_HUMAN)
    ),
    Transition(
        Phase.SHUTTING, Event.SHUT, _FENCE, Phase.OPENING, "the source is confirmed closed; the target can open"
    ),
    Transition(Phase.SHUTTING, Event.SHUT, _SHUT, Phase.STABLE, "done: the gate is confirmed closed"),
    Transition(Phase.SHUTTING, Event.SHUT, _VISIT, Phase.STABLE, "the standby is closed again, which ends the drill"),
    *(
        Transition(
            phase, Event.SHUT_AGAIN, _MAKE, Phase.OPENING, "another process closed the target; the source stays open"
        )
        for phase in (Phase.SHUTTING, Phase.NEEDS_HUMAN)
    ),
    Transition(
        Phase.SHUTTING, Event.REFUSED, _MAKE, Phase.NEEDS_HUMAN, "the target is open, but the source can't be closed"
    ),
    Transition(
        Phase.SHUTTING, Event.REFUSED, _FENCE, Phase.ROLLING_BACK, "nothing was opened yet; the source stays active"
    ),
    Transition(Phase.SHUTTING, Event.REFUSED, _SHUT, Phase.ROLLING_BACK, "gates that were already closed are reopened"),
    Transition(Phase.SHUTTING, Event.REFUSED, _VISIT, Phase.NEEDS_HUMAN, "the standby can't be closed"),
    Transition(Phase.NEEDS_HUMAN, Event.SHUT, _MAKE, Phase.VERIFYING, "a retry of the rejected request succeeded"),
    Transition(Phase.NEEDS_HUMAN, Event.SHUT, _VISIT, Phase.STABLE, "a retry of the rejected request succeeded"),
    Transition(Phase.VERIFYING, Event.JOB_STARTED, _MAKE, Phase.STABLE, "done: a job started on each target"),
    Transition(Phase.VERIFYING, Event.JOB_STARTED, _FENCE, Phase.STABLE, "done: a job started on each target"),
    Transition(Phase.VERIFYING, Event.JOB_STARTED, _OPEN, Phase.STABLE, "done: a job started on the target"),
    Transition(
        Phase.VERIFYING, Event.JOB_STARTED, _VISIT, Phase.SHUTTING, "the standby passed and can be closed again"
    ),
    Transition(Phase.VERIFYING, Event.VERIFY_EXPIRED, _MAKE, Phase.STABLE, "incomplete: no job started in time"),
    Transition(Phase.VERIFYING, Event.VERIFY_EXPIRED, _FENCE, Phase.STABLE, "incomplete: no job started in time"),
    Transition(Phase.VERIFYING, Event.VERIFY_EXPIRED, _OPEN, Phase.STABLE, "incomplete: no job started in time"),
    Transition(
        Phase.VERIFYING, Event.VERIFY_EXPIRED, _VISIT, Phase.SHUTTING, "inconclusive; the standby is closed again"
    ),
    *(
        Transition(
            Phase.VERIFYING,
            Event.TARGET_LOST,
            course,
            Phase.STABLE,
            "incomplete: the target failed; another switch can start",
        )
        for course in (_MAKE, _FENCE, _OPEN)
    ),
    Transition(Phase.VERIFYING, Event.TARGET_LOST, _VISIT, Phase.ROLLING_BACK, "the standby failed its drill"),
    Transition(
        Phase.VERIFYING, Event.SOURCE_LOST, _VISIT, Phase.ROLLING_BACK, "the source failed, which ends the drill"
    ),
    *(
        Transition(
            Phase.VERIFYING,
            Event.SHUT_AGAIN,
            course,
            Phase.OPENING,
            "another process closed the target, so it is reopened",
        )
        for course in (_MAKE, _FENCE, _OPEN)
    ),
    *(
        Transition(phase, Event.TAKEN_BACK, None, Phase.ROLLING_BACK, "an operator undid it while it was running")
        for phase in _RUNNING
        if phase is not Phase.ROLLING_BACK
    ),
    Transition(
        Phase.ROLLING_BACK, Event.REFUSED, None, Phase.ROLLING_BACK, "GitHub rejected the request; retried every minute"
    ),
    Transition(Phase.ROLLING_BACK, Event.RESTORED, None, Phase.STABLE, "the gates are restored"),
    *(
        Transition(phase, Event.SUPERSEDED, None, Phase.STABLE, "abandoned: its epoch or pool is out of date")
        for phase in _RUNNING
    ),
    Transition(Phase.STABLE, Event.REVERTED, None, Phase.NEEDS_HUMAN, "another process keeps changing a gate"),
    Transition(
        Phase.NEEDS_HUMAN, Event.CLEARED, None, Phase.STABLE, "an operator lifted the fence or resumed the pool"
    ),
)
"""All transitions.

SUSPECT, CONFIRMED and PROPOSED are computed from the decision in each cycle and never stored, so BEGUN is their only
exit: when a problem is resolved, the pool is in its stored phase.
"""

_INDEX = {(row.phase, row.event, row.guard): row for row in TABLE}


def course_of(order: Order) -> Course:
    """Return the course of a switch that opens and closes gates."""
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
        phases, courses = grouped.setdefault((row.event, row.next, row.why), ([], []))
        phases.append(row.phase)
        courses.append(row.guard or "any")
    lines = ["| in phase | when | course | next | why |", "|---|---|---|---|---|"]
    for (event, following, why), (phases, courses) in grouped.items():
        lines.append(f"| {_listed(phases)} | {event} | {_listed(courses)} | {following} | {why} |")
    return "\n".join(lines)


def _listed(names: list[str]) -> str:
    return ", ".join(dict.fromkeys(names))
