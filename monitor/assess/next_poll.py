"""What the next poll of each cluster should read in addition, because the cheap readings leave a question open."""

from collections import defaultdict
from collections.abc import Callable

from monitor.assess.conflict import duplicates, same_id
from monitor.assess.contenders import listeners_of
from monitor.assess.runner_facts import few_online, idle_for
from monitor.assess.service import usual_wait
from monitor.assess.view import MemberView, View
from monitor.model.flow import QUICKEST
from monitor.model.signal import Path


def suspect_listeners(view: View) -> dict[str, frozenset[str]]:
    """Return the listeners whose log should be read, by cluster.

    They are new, restart often, lose the session, or their jobs have been queued too long. A second installation
    of a member's scale set counts too, although it may be in no pool.
    """
    found: dict[str, set[str]] = defaultdict(set)
    for member in view.members:
        waits = _queued_for(view, member) >= member.starts_within
        for listener in member.listeners or ():
            if listener.pods and (waits or not listener.steady or listener.conflicted):
                found[member.member.cluster].add(listener.listener.name)
        for other in (*duplicates(view, member), *same_id(view, member)):
            for listener in listeners_of(view, other):
                if listener.pods and (not listener.steady or listener.conflicted):
                    found[other.cluster].add(listener.listener.name)
    return {cluster: frozenset(names) for cluster, names in found.items()}


def unclear_starts(view: View) -> dict[str, frozenset[str]]:
    """Return the scale sets whose runners should be read to find out whether jobs start there, by cluster.

    One job may begin where another has ended, so that the number of runners stays the same, while GitHub can't be read,
    reports jobs late, or reports those of other scale sets in the runner group.
    """
    return _scale_sets(view, _unclear)


def doubted_counts(view: View) -> dict[str, frozenset[str]]:
    """Return the scale sets whose own count of running runners may be wrong, by cluster.

    ARC counts a runner that crashes as running between its attempts. GitHub then lists fewer than half of the running
    runners as online, or a job stays queued although every wanted runner is running. In scenario D2a this starts the
    overflow earlier.
    """
    return _scale_sets(view, _doubted)


def _scale_sets(view: View, chosen: Callable[[View, MemberView], bool]) -> dict[str, frozenset[str]]:
    found: dict[str, set[str]] = defaultdict(set)
    for member in view.members:
        if member.running and chosen(view, member):
            found[member.member.cluster].add(member.member.scale_set)
    return {cluster: frozenset(names) for cluster, names in found.items()}


def _unclear(view: View, member: MemberView) -> bool:
    memory, soon = member.memory, usual_wait(member.learned) / 4
    quiet_for = member.at - max(memory.job_at or 0.0, member.group_started_at or 0.0)
    backlog = view.flows[member.name].backlog
    missing_for = backlog.stalled_for if backlog and backlog.source is Path.KUBERNETES else 0.0
    if quiet_for >= soon and max(missing_for, _queued_for(view, member) / 2, idle_for(member) / 2) >= soon:
        return True
    # In a shared runner group, a constant number of runners never shows a first start.
    unseen = member.shared and memory.started_at is None and member.group_memory.started_at is not None
    return (
        unseen and memory.jobless_at is None and memory.no_new_job is not None and memory.no_new_job.lasted >= QUICKEST
    )


def _doubted(view: View, member: MemberView) -> bool:
    waits = _queued_for(view, member) >= member.learned.pending_after
    return few_online(member) or (waits and member.memory.stuck is None and not view.flows[member.name].at_limit)


def _queued_for(view: View, member: MemberView) -> float:
    queue = view.queues.get(member.name)
    return view.now - queue.oldest_at if member.expected and queue is not None and queue.oldest_at else 0.0
