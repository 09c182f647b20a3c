"""Find the queued jobs that GitHub assigns to no open member, and the member that they wait for.

Such jobs are in no member's backlog, because no cluster has been asked for their runners.
"""

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from monitor.assess.flow import DISORDER, SEVERAL_JOBS
from monitor.assess.view import MemberView, View
from monitor.model.github import JobKind, QueuedJobs
from monitor.model.service import KEEPS_UP
from monitor.model.verdict import GateState


@dataclass(frozen=True, slots=True)
class BlockedJobs:
    """Jobs that wait for one member.

    Attributes:
        labels: those in their ``runs-on`` that are the cause; empty if a runner group is.
        certain: False if the cause is inferred from other jobs that overtake them.
    """

    jobs: QueuedJobs
    labels: tuple[str, ...] = ()
    certain: bool = False


def kinds_of(member: MemberView) -> Sequence[JobKind]:
    """Return the special kinds of waiting jobs of a member's connection."""
    return member.github.observation.kinds if member.github and member.github.observation else ()


def behind_closed_gate(view: View, member: MemberView) -> list[BlockedJobs]:
    """Return the jobs that no open member of the pool takes, and that this closed one can."""
    if member.gate is not GateState.SHUT:
        return []
    opened = [other for other in view.pools[member.pool.name] if other.gate is not GateState.SHUT]
    names = {other.name for other in opened}
    known = [
        BlockedJobs(kind.jobs, kind.labels, certain=True)
        for kind in kinds_of(member)
        if kind.restricted and member.name in kind.members and names.isdisjoint(kind.members)
    ]
    return known + list(_passed_over(view, member, opened))


def _passed_over(view: View, member: MemberView, opened: Sequence[MemberView]) -> Iterator[BlockedJobs]:
    """Yield the jobs that were queued since a member was taken out of service, and that newer ones have overtaken.

    A runner group in ``runs-on`` beside the labels shows in no other way (scenario K31).
    """
    state, cluster = member.state, member.member.cluster
    if state is None or not opened or not (cluster in state.fenced or cluster in state.shed):
        return
    # After a restart, the time of the closing is unknown. It was no later than the last switch.
    begin = min(view.memory.flows[member.name].moved_at or math.inf, state.switched_at or math.inf)
    if view.service[member.name] not in KEEPS_UP:
        begin += member.learned.queue_age  # GitHub may assign jobs to a closed member for a while
    end = min(view.memory.flows[other.name].overtaken_at for other in opened) - DISORDER
    ungrouped = (kind.jobs for kind in kinds_of(member) if not kind.members)
    for queue in (opened[0].queue, *ungrouped):
        jobs = queue.between(begin, end) if queue is not None and queue.created and not queue.reused else None
        if jobs is not None and jobs.oldest_at is not None:
            overdue = view.now - jobs.oldest_at >= member.learned.queue_age
            if jobs.count >= SEVERAL_JOBS or overdue:
                yield BlockedJobs(jobs)


def with_unregistered_label(view: View, member: MemberView) -> list[BlockedJobs]:
    """Return the jobs that ask for a label which an open member has in its cluster, and GitHub does not know.

    The Actions service lists the registered labels. Without it, a label is suspected if no job with it has ever started
    there while newer jobs without it do, and the jobs can't be stuck in another member.
    """
    registered, written, found = member.served.labels, member.memory.labels or frozenset(), []
    for kind in kinds_of(member) if member.gate is GateState.OPEN else ():
        labels = tuple(label for label in kind.labels if label in written and label not in (registered or ()))
        others = [other for other in view.pools[member.pool.name] if other.name in kind.members]
        proven = any(other.gate is GateState.OPEN and other.name not in kind.untried for other in others)
        if member.name not in kind.untried or not labels or proven:
            continue
        jobs = kind.jobs
        if registered is None:
            begin = max((_may_hold_jobs_until(view, other) for other in others if other is not member), default=0.0)
            jobs = jobs.between(begin, view.memory.flows[member.name].overtaken_at - DISORDER)
        if jobs.oldest_at is not None and view.now - jobs.oldest_at >= member.learned.queue_age:
            found.append(BlockedJobs(jobs, labels, certain=registered is not None))
    return found


def _may_hold_jobs_until(view: View, member: MemberView) -> float:
    """Return up to which time queued jobs may have been assigned to a member that doesn't start them; 0.0 if none."""
    if view.service[member.name] in KEEPS_UP:
        return 0.0
    if member.gate is GateState.SHUT:
        return (view.memory.flows[member.name].moved_at or 0.0) + DISORDER
    return math.inf


def blocked_since(view: View, member: MemberView) -> tuple[float, ...]:
    """Return when each of a member's blocked jobs was queued, oldest first; only some are known if there are many."""
    if member.gate is GateState.SHUT:
        blocked = behind_closed_gate(view, member)
    else:
        blocked = with_unregistered_label(view, member) if kinds_of(member) else []
    return tuple(sorted(at for kind in blocked for at in kind.jobs.created)) if blocked else ()


def with_needs(view: View) -> View:
    """Return the view with the time at which each member was last needed for jobs that no other member can take."""
    flows = view.memory.flows
    needed = {one.name: replace(flows[one.name], needed_at=view.now) for one in view.members if _is_needed(view, one)}
    return replace(view, memory=replace(view.memory, flows={**flows, **needed})) if needed else view


def _is_needed(view: View, member: MemberView) -> bool:
    own = any(kind.restricted and member.name in kind.members for kind in kinds_of(member))
    return own or bool(behind_closed_gate(view, member))
