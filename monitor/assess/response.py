"""The response table: from the service state of a member to a step and an urgency.

Opening a standby is cheap and reversible, so it needs little evidence. A failover removes capacity, so it needs proof.
The table is the only place that asks for either; ``decide`` then checks whether a switch is safe.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum

from monitor.assess.evidence import describe
from monitor.assess.flow import KEEPS_UP
from monitor.assess.service import JobFlow
from monitor.assess.view import MemberView, View
from monitor.model.fleet import GateStrategy, Order, Overflow, Pool, Thresholds
from monitor.model.service import Relief, Service
from monitor.model.verdict import Evidence, GateState, Severity

_HOUR = 3600.0


@dataclass(frozen=True, slots=True)
class Outlook:
    """What the table looks at: a member's flow, and the other members of its pool.

    Attributes:
        outperformed: another open member has started a job since this one stopped, and still keeps up.
        covered: another open member keeps up, so that new jobs can start there.
        spare: a standby is closed that may be able to help.
        blind: not all queued jobs are known.
    """

    flow: JobFlow
    limits: Thresholds
    outperformed: bool = False
    covered: bool = False
    spare: bool = False
    blind: bool = False


class Failover(StrEnum):
    """Whether a row asks for a failover."""

    NO = "no"
    WITHOUT_OVERFLOW = "only if the pool can't overflow"
    YES = "yes"


@dataclass(frozen=True, slots=True)
class Row:
    """One row of the table.

    Attributes:
        when: ``applies`` in words.
        overflow: the least eager setting of ``overflow`` with which a standby opens; None if none does.
        shed: whether the member's gate is closed for a while, if another open member keeps up.
        urgency: of the finding that explains the state; None leaves it as the rule has it.
    """

    services: tuple[Service, ...]
    when: str
    applies: Callable[[Outlook], bool]
    overflow: Overflow | None = None
    shed: bool = False
    failover: Failover = Failover.NO
    urgency: Severity | None = None


def _stopped(outlook: Outlook) -> bool:
    flow, window = outlook.flow, outlook.limits.pending_after
    return flow.stalled_for >= window or (outlook.outperformed and flow.down_for >= window)


def _unseen(outlook: Outlook) -> bool:
    flow = outlook.flow
    in_use = (flow.since or 0.0) - (flow.started_at or 0.0) < _HOUR
    return outlook.blind and not outlook.covered and flow.down_for >= (outlook.limits.queue_age if in_use else _HOUR)


def _always(_: Outlook) -> bool:
    return True


_DOWN, _STALLED, _SLOW, _FULL = (Service.DOWN,), (Service.STALLED,), (Service.SLOW,), (Service.FULL,)
_ON_FAILURE, _ON_LOAD, _PAGE, _TICKET = Overflow.ON_FAILURE, Overflow.ON_LOAD, Severity.PAGE, Severity.TICKET

TABLE: tuple[Row, ...] = (
    Row(
        _DOWN,
        "for `pending_after`, while jobs are queued or are starting in another cluster",
        _stopped,
        _ON_FAILURE,
        failover=Failover.YES,
        urgency=_PAGE,
    ),
    Row(
        _DOWN,
        "for `queue_age` with the queue length unknown (for an hour if no job ran in the previous hour)",
        _unseen,
        _ON_FAILURE,
        urgency=_PAGE,
    ),
    Row(_DOWN, "otherwise", _always, _ON_FAILURE),
    Row(
        _STALLED,
        "same as the next row, but failover is blocked and a job has been queued for `queue_age`",
        lambda it: _stopped(it) and not it.flow.holding and it.flow.overdue,
        _ON_FAILURE,
        shed=True,
        failover=Failover.YES,
        urgency=_PAGE,
    ),
    Row(
        _STALLED,
        "for `pending_after`, while runners are being lost or half of them are missing",
        lambda it: _stopped(it) and not it.flow.holding,
        _ON_FAILURE,
        failover=Failover.YES,
        urgency=_PAGE,
    ),
    Row(
        _STALLED + _SLOW,
        "a job has been queued for `queue_age` and no pod is making progress",
        lambda it: it.flow.overdue and not it.flow.progressing,
        _ON_FAILURE,
        shed=True,
        failover=Failover.WITHOUT_OVERFLOW,
        urgency=_PAGE,
    ),
    Row(_STALLED, "most runners are still running", lambda it: it.flow.holding, _ON_FAILURE, shed=True),
    Row(_STALLED, "otherwise", _always, _ON_FAILURE),
    Row(_SLOW, "no pod is making progress", lambda it: not it.flow.progressing, _ON_LOAD, shed=True),
    Row(_SLOW, "a job has been queued for `queue_age`", lambda it: it.flow.overdue, _ON_LOAD, urgency=_TICKET),
    Row(
        _FULL,
        "a job has been queued for three times `queue_age` while a standby is closed",
        lambda it: it.spare and it.flow.waited >= 3 * it.limits.queue_age,
        _ON_LOAD,
        urgency=_PAGE,
    ),
    Row(_FULL, "a job has been queued for `queue_age`", lambda it: it.flow.overdue, _ON_LOAD, urgency=_TICKET),
    Row(_FULL, "otherwise", _always, _ON_LOAD),
)
"""The first row that applies decides. Where none does, nothing happens."""


def row_for(state: Service, outlook: Outlook) -> Row | None:
    """Return the row of the table that applies; None if there is nothing to do."""
    return next((row for row in TABLE if state in row.services and row.applies(outlook)), None)


@dataclass(frozen=True, slots=True)
class Response:
    """The row of the table for one member, with its pool's settings applied.

    Attributes:
        comparison: the job start that shows that another member does better; None if there is none.
    """

    relief: Relief
    failover: bool
    urgency: Severity | None
    comparison: Evidence | None = None


def respond(view: View) -> Mapping[str, Response]:
    """Return the responses by member name, without members that need none."""
    responses = {}
    for members in view.pools.values():
        for member in members:
            state = view.service[member.name]
            if state not in KEEPS_UP and (response := _respond(view, member, members, state)) is not None:
                responses[member.name] = response
    return responses


def _respond(view: View, member: MemberView, members: Sequence[MemberView], state: Service) -> Response | None:
    flow, others = view.flows[member.name], [one for one in members if one is not member]
    comparison = _comparison(view, flow, others) if member.expected else None
    feed = member.github.observation.feed if member.github and member.github.observation else None
    outlook = Outlook(
        flow,
        member.thresholds,
        outperformed=comparison is not None,
        covered=any(one.gate is GateState.OPEN and view.service[one.name] in KEEPS_UP for one in others),
        spare=any(not one.expected and one.fence is None and one.member.eligible for one in others),
        blind=feed is None or not feed.whole,
    )
    if (row := row_for(state, outlook)) is None:
        return None
    setting = _overflow_of(member.pool)
    overflow = row.overflow is not None and setting in {row.overflow, Overflow.ON_LOAD}
    failover = row.failover is Failover.YES or (row.failover is Failover.WITHOUT_OVERFLOW and setting is Overflow.NEVER)
    relief = Relief(overflow, row.shed and setting is not Overflow.NEVER, describe(view, member))
    # While another member keeps up, new jobs start there, and only those that are assigned already wait.
    covered = row.shed and not failover and outlook.covered
    urgency = Severity.TICKET if covered and row.urgency is Severity.PAGE else row.urgency
    return Response(relief, failover, urgency, comparison)


def _overflow_of(pool: Pool) -> Overflow:
    """Return the pool's ``overflow`` setting; NEVER if it must not or can't have two members open."""
    one_at_a_time = pool.members[0].gate.strategy is GateStrategy.RUNS_ON_VARIABLE
    return Overflow.NEVER if one_at_a_time or pool.policy.order is Order.FENCE_FIRST else pool.policy.overflow


def _comparison(view: View, flow: JobFlow, others: Sequence[MemberView]) -> Evidence | None:
    """Return evidence that another open member starts jobs, since this one has stopped; None if there is none."""
    for other in others:
        started_at, works = other.last_job_at, view.service[other.name] not in {Service.STALLED, Service.DOWN}
        if flow.since and started_at and started_at > flow.since and works and other.gate is GateState.OPEN:
            text = f"jobs are starting in {other.member.cluster}"
            confirmed = (other.group_memory.started_at or 0.0) > flow.since
            return other.github_fact(text, started_at) if confirmed else other.cluster_fact(text, started_at)
    return None


def markdown() -> str:
    """Return the table for the manual."""
    lines = ["| state | when | open a standby with `overflow:` | shed load | fail over | alert |", "|---|" + "---|" * 5]
    settings = {None: "no", Overflow.ON_FAILURE: "`on-failure`, `on-load`", Overflow.ON_LOAD: "`on-load`"}
    for row in TABLE:
        cells = (", ".join(row.services), row.when, settings[row.overflow], "yes" if row.shed else "no", row.failover)
        lines.append(f"| {' | '.join(cells)} | {row.urgency or '-'} |")
    return "\n".join(lines)
