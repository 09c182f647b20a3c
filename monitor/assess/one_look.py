"""Assess the clusters from a single reading, without a period of observation.

The rules need to know how long a condition has lasted. The daemon has that in its memory. A one-shot command takes it
from the timestamps of the objects, where they have any.
"""

from dataclasses import replace

from monitor.assess.assess import assess, view_of
from monitor.assess.memory import MemberMemory, Memory, Period
from monitor.assess.view import MemberView
from monitor.model.board import Snapshot
from monitor.model.fleet import Fleet
from monitor.model.verdict import Assessment


def assess_once(memory: Memory, snapshot: Snapshot, fleet: Fleet) -> tuple[Memory, Assessment]:
    """Assess a snapshot as ``assess`` does, with the ages that its objects show."""
    view = view_of(memory, snapshot, fleet, {}, snapshot.at)
    members = {member.name: _backdated(member) for member in view.members if member.name in view.memory.members}
    return assess(replace(view.memory, members={**view.memory.members, **members}), snapshot, fleet, {}, snapshot.at)


def _backdated(member: MemberView) -> MemberMemory:
    memory, scale_set = member.memory, member.scale_set
    starts = [runners.busy_since for runners in member.runner_sets or () if runners.busy_since is not None]
    # A job that still waits for its own pod has a running runner, but has not started.
    if starts and not member.held:
        memory = replace(memory, started_at=max(memory.started_at or 0.0, *starts))
    # Runners start in any order, so the newest ones stand for the jobs that still wait.
    queued = [runners.queued_since for runners in member.runner_sets or () if runners.queued_since is not None]
    if memory.stuck is not None and queued:
        memory = replace(memory, stuck=_since(memory.stuck, max(queued)))
    # A scale set that was never registered has never had a listener.
    if memory.unlistened is not None and scale_set is not None and scale_set.scale_set_id is None:
        memory = replace(memory, unlistened=_since(memory.unlistened, scale_set.created_at))
    return memory


def _since(period: Period, since: float) -> Period:
    return Period(min(period.since, since), period.last)
