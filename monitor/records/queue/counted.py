"""Count the jobs of which it is only known that a cluster lacks their runners, or that GitHub lists them as queued.

They are rebuilt from the readings, and keep their age from cycle to cycle on the assumption that the oldest job starts
first.
"""

import math
from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import zip_longest

from monitor.assess.flow import SEVERAL_JOBS
from monitor.decide.reruns.search import LONGEST_INTERVAL, shut_members
from monitor.model.fleet import Member
from monitor.model.flow import RECENT, Flow, FlowState
from monitor.model.job_place import JobState
from monitor.model.member_name import member_name
from monitor.model.pipeline import UNKNOWN_PIPELINE
from monitor.model.records import DELAYED_AFTER, PoolJobs, UnfinishedJob
from monitor.model.service import KEEPS_UP, Service
from monitor.model.verdict import GateState, Health
from monitor.records.queue.readings import BEHIND, STOPPED, PoolReadings, queued_since

MOST_JOBS = 10_000
"""Most jobs without a name that the record holds for one member. The count is a lower bound anyway."""

RUNNER_REMOVED_WITHIN = 90.0
"""Seconds for which ARC may go on asking for the runner of a job that has left the queue."""

_HARMED = frozenset({FlowState.PARTLY, FlowState.STOPPED})


def counted_jobs(
    readings: PoolReadings, left_behind: Sequence[UnfinishedJob], before: PoolJobs
) -> Iterator[UnfinishedJob]:
    """Yield the jobs that only the readings of the clusters and of GitHub show."""
    for members in _by_queue(readings):
        yield from _unnamed_in_queue(readings, members, left_behind, before)


def _by_queue(readings: PoolReadings) -> Iterable[list[Member]]:
    """Return the members that may have queued jobs, grouped by the list in which GitHub shows those jobs."""
    closed = {name for switch in readings.switches for name in shut_members(switch)}
    if readings.state is not None:
        closed.update(
            member_name(readings.pool.name, cluster) for cluster in (*readings.state.shed, *readings.state.fenced)
        )
    by_queue: dict[str, list[Member]] = defaultdict(list)
    for member in readings.pool.members:
        flow = readings.flow(member)
        is_open = member.cluster in readings.open or readings.assessment.gates.get(member.name) is GateState.OPEN
        # When an overflow ends, the standby keeps the jobs for which it is still starting runners.
        lacks_runners = flow.backlog is not None and flow.backlog.missing > 0
        has_jobs = is_open or lacks_runners or member.name in closed or member.gate.variable
        if has_jobs and (flow.backlog or flow.queued):
            by_queue[member.queue_name].append(member)
    return by_queue.values()


def _unnamed_in_queue(
    readings: PoolReadings, members: Sequence[Member], left_behind: Sequence[UnfinishedJob], before: PoolJobs
) -> Iterator[UnfinishedJob]:
    """Yield the jobs without a name of members that share one of GitHub's lists.

    The search, the clusters and GitHub's list show the same jobs, and each job must be counted once. If 2 jobs have
    a name, the clusters lack 3 further runners and GitHub lists 9 jobs, then 4 jobs are known only from the list.
    """
    named = Counter(job.member for job in left_behind)
    in_cluster = _without_runner(readings, named, members)
    # GitHub does not show which scale set has a queued job, so all members that can take it report it. What only
    # the list shows is booked to the member that reports the most.
    longest = max(members, key=partial(_listed, readings))
    flow, listed = readings.flow(longest), _listed(readings, longest)
    accounted_for = sum(_may_be_listed(readings, job, longest) for job in left_behind) + sum(in_cluster.values())
    for member in members:
        own = named[member.name] + in_cluster[member.name]
        if member is longest:
            # The oldest jobs of the list are taken to be those of the other members, which keeps the ages low.
            times = _queue_times(flow.queued_at, flow.queued or 0)[accounted_for - own : listed]
            ages = _ages(readings, member, own, max(0, listed - accounted_for), times, before)
        else:
            ages = _ages(readings, member, own, 0, (), before)
        # The oldest ones are those with a name, which are in the record already.
        for since in ages[named[member.name] :]:
            yield UnfinishedJob(member.name, JobState.QUEUED, since)


def completed_from_list(readings: PoolReadings, recorded: list[UnfinishedJob]) -> list[UnfinishedJob]:
    """Return the recorded jobs, with the number and the ages that GitHub's list shows for the whole pool.

    Each member leaves out the listed jobs that may be a peer's, so together they can miss some. Which job is which
    is unknown, but the third-oldest job of the pool has waited at least as long as the third-oldest listed one.
    """
    behind = [
        member
        for member in readings.pool.members
        if readings.flow(member).shared_queue and _is_behind(readings, member)
    ]
    if not recorded or not behind:
        return recorded
    member = max(behind, key=lambda one: (one.cluster in readings.open, readings.flow(one).shared_count))
    began_at = min((recorded[0].since, *(at for peer in behind for at in readings.flow(peer).queued_at[:1])))
    times = _listed_in_backlog(readings, member, began_at)
    jobs = recorded + [UnfinishedJob(member.name, JobState.QUEUED, since) for since in times[len(recorded) :]]
    for index, (job, since) in enumerate(zip(recorded, times, strict=False)):
        if job.member == member.name and job.found is None:
            jobs[index] = job._replace(since=min(job.since, since))
    return sorted(jobs, key=queued_since)


def _listed_in_backlog(readings: PoolReadings, member: Member, began_at: float) -> list[float]:
    """Return since when the jobs in GitHub's list have waited in a backlog that began at this time, oldest first."""
    flow, delays = readings.flow(member), readings.fleet.delays
    listed = _queue_times(flow.shared_queue, flow.shared_count)[_started_since_list(readings, member) :]
    # Jobs from before the backlog may never run, and the newest ones may be starting.
    first, last = began_at - delays.overtaken_by, readings.assessment.at - delays.demand_lag
    return [max(at, began_at) for at in listed if first <= at <= last]


def blocked_jobs(readings: PoolReadings, recorded: Sequence[UnfinishedJob]) -> list[UnfinishedJob]:
    """Return the jobs that GitHub assigns to no open member. They may include those that are recorded for it."""
    member = max(readings.pool.members, key=lambda member: len(readings.flow(member).blocked))
    times = readings.flow(member).blocked
    known = sum(job.member == member.name for job in recorded) if times else 0
    return [UnfinishedJob(member.name, JobState.QUEUED, since) for since in times[known:]]


def behind_stuck_runners(readings: PoolReadings, recorded: Sequence[UnfinishedJob]) -> list[UnfinishedJob]:
    """Return the further jobs that wait although a runner is running for them, as the pipeline's gap shows."""
    jobs = []
    for member in readings.pool.members:
        if gap := readings.assessment.pipelines.get(member.name, UNKNOWN_PIPELINE).gap:
            jobs += [UnfinishedJob(member.name, JobState.QUEUED, since) for since in gap.queued_at]
    # The recorded jobs may be the same ones. The flow notices the newest, whose runners are still starting.
    return sorted(jobs, key=queued_since)[: max(0, len(jobs) - len(recorded))]


def _without_runner(readings: PoolReadings, named: Counter[str], members: Sequence[Member]) -> dict[str, int]:
    """Return for each member how many runners it lacks beyond those of the jobs that have a name.

    If several members have stopped, the search can't tell which of them has a job. Say it has booked 5 jobs to a
    member that lacks 3 runners. Then 2 of them are on another stopped member, and must not be counted there again.
    """
    missing = {member.name: _missing(readings, member) for member in members}
    # A listed job confirms only one missing runner, although all members have it in their lists.
    for member in members:
        if _needs_confirming(flow := readings.flow(member)):
            elsewhere = sum(missing.values()) - missing[member.name]
            missing[member.name] = min(missing[member.name], max(0, flow.shared_count - elsewhere))
    # A member that lacks no runner at all may be unreadable, so it says nothing about the jobs booked to it.
    misplaced = sum(max(0, named[name] - lacking) for name, lacking in missing.items() if lacking)
    counts = {}
    for member in members:
        unnamed = max(0, missing[member.name] - named[member.name])
        named_elsewhere = min(misplaced, unnamed) if readings.flow(member).service in STOPPED else 0
        misplaced -= named_elsewhere
        if _has_no_others(readings, member):
            counts[member.name] = min(unnamed, _missed_by_search(readings, member, named.total()))
        else:
            counts[member.name] = unnamed - named_elsewhere
    return counts


def _missing(readings: PoolReadings, member: Member) -> int:
    """Return the users' jobs for which a member's cluster lacks a runner, without lost and cancelled ones."""
    flow, now = readings.flow(member), readings.assessment.at
    if flow.backlog is None or (flow.service is Service.DOWN and member.cluster not in readings.open):
        return 0  # without a listener and a controller, the number of runners is never corrected
    if _needs_confirming(flow):
        return min(flow.backlog.missing, flow.queued or 0)
    freed = (
        job.freed_at for job in readings.found() if job.member == member.name and job.freed_at and not job.may_start
    )
    cancelled = sum(now - at < RUNNER_REMOVED_WITHIN for at in freed)
    jobs = max(0, flow.backlog.missing - cancelled - flow.surplus - readings.canaries[member.name])
    # For a moment after an outage, ARC still asks for the runners of jobs that were lost or re-run long ago.
    if flow.queued is not None and _just_recovered(readings, member):
        return min(jobs, max(flow.queued, flow.shared_count))
    return jobs


def _just_recovered(readings: PoolReadings, member: Member) -> bool:
    verdict = readings.assessment.member(member.name)
    recovering = verdict.health is Health.FAILED and verdict.seen is not Health.FAILED
    return recovering and readings.assessment.at - verdict.seen_since < readings.fleet.delays.demand_lag


def _has_no_others(readings: PoolReadings, member: Member) -> bool:
    """Return whether an idle runner or a complete search shows that a closed member's demand is outdated."""
    if member.cluster in readings.open:
        return False
    runners = readings.runners.get(member.name)
    left = next((one.stranded for one in reversed(readings.switches) if member.name in shut_members(one)), None)
    return (runners is not None and runners.idle > 0) or (left is not None and left.complete)


def _missed_by_search(readings: PoolReadings, member: Member, named: int) -> int:
    """Return how many jobs are seen to wait for a closed member, beyond the ``named`` ones that a search found."""
    flow = readings.flow(member)
    # A job that is overdue while all open members keep up is not waiting for one of them.
    keep_up = all(
        readings.flow(one).service in KEEPS_UP for one in readings.pool.members if one.cluster in readings.open
    )
    overdue_before = readings.assessment.at - readings.thresholds(member).queue_age
    overdue = _queued_by(flow, overdue_before) if keep_up and flow.queued_at else 0
    # GitHub shows a job that waits for its own pod as running, so no search for queued jobs finds it.
    return flow.held + max(0, overdue - named)


def _listed(readings: PoolReadings, member: Member) -> int:
    """Return the jobs that GitHub lists for a member. Some will never run, so they count only if it is behind."""
    # A job that was queued a moment ago may be starting on any member, and the list is some seconds old.
    listed = _queued_by(readings.flow(member), readings.assessment.at - readings.fleet.delays.demand_lag)
    return max(0, listed - _started_since_list(readings, member)) if listed and _is_behind(readings, member) else 0


def _started_since_list(readings: PoolReadings, member: Member) -> int:
    """Return how many of the listed jobs may be running by now."""
    own, now = readings.flow(member), readings.assessment.at
    # Below its limit, a cluster that is starting runners knows its queue sooner than GitHub's list, which lags.
    has_room = own.demand is not None and not own.demand.full and own.service is not Service.DOWN
    if has_room and own.backlog and own.backlog.progressing and now - (own.started_at or 0.0) < RECENT:
        return max(0, own.shared_count - own.backlog.missing)
    # The jobs beyond a limit go to whichever member has a free slot first.
    sharing = (readings.flow(other) for other in readings.pool.members if other.queue_name == member.queue_name)
    full = [flow for flow in sharing if flow.service is Service.FULL] if own.service is Service.FULL else []
    return sum(flow.started_since_list for flow in full)


def _is_behind(readings: PoolReadings, member: Member) -> bool:
    """Return whether a member may have jobs that it does not start in time."""
    flow = readings.flow(member)
    # After a variable has moved, a working member keeps the jobs that name its scale set (scenario J2b).
    if member.cluster in readings.open or (member.gate.variable and flow.service is Service.FULL):
        return flow.service in BEHIND or flow.state in _HARMED or _gets_no_jobs(readings)
    return flow.service in STOPPED and member.name in readings.searching()


def _gets_no_jobs(readings: PoolReadings) -> bool:
    """Return whether several listed jobs are delayed, and no open member has started one since they were queued."""
    flows = (readings.flow(member) for member in readings.pool.members if member.cluster in readings.open)
    delayed_before = readings.assessment.at - readings.fleet.thresholds.pending_after
    return all(
        sum((flow.started_at or 0.0) < at <= delayed_before for at in flow.queued_at) >= SEVERAL_JOBS for flow in flows
    )


def _may_be_listed(readings: PoolReadings, job: UnfinishedJob, member: Member) -> bool:
    """Return whether a job with a name may be in a member's list. Another's is not if it is older than them all."""
    oldest = min(readings.flow(member).queued_at, default=0.0)
    return (
        job.member == member.name or job.found is None or job.found.since >= oldest - readings.fleet.delays.demand_lag
    )


def _ages(
    readings: PoolReadings, member: Member, in_cluster: int, only_listed: int, times: Sequence[float], before: PoolJobs
) -> list[float]:
    """Return since when each of a member's jobs has waited at the latest, oldest first.

    Args:
        readings: of this cycle.
        member: whose jobs they are.
        in_cluster: number of the jobs that have a name, or whose runner its cluster lacks.
        only_listed: number of the further jobs that GitHub lists.
        times: when the jobs in GitHub's list were queued, as far as that is known.
        before: the record of the previous cycle.
    """
    count = min(in_cluster + only_listed, MOST_JOBS)
    # GitHub's list can keep its length while its jobs change, so an age is carried over only if the list has none.
    carried = _carried_ages(readings, member, min(in_cluster, count) if len(times) >= count else count, before)
    return [min(pair) for pair in zip_longest(carried, times[:count], fillvalue=readings.assessment.at)]


def _carried_ages(readings: PoolReadings, member: Member, count: int, before: PoolJobs) -> list[float]:
    """Return since when a member's ``count`` jobs have waited, going by the previous cycle; oldest first.

    The oldest job is assumed to start first. If jobs had waited since 10:00, 10:01 and 10:02 and two are left,
    these have waited since 10:01 and 10:02. If there are four, the last one is new.
    """
    if not count:
        return []
    backlog, now = readings.flow(member).backlog, readings.assessment.at
    oldest = now - backlog.waited if backlog else now
    earlier = [max(job.since, oldest) for job in before.by_member if job.member == member.name]
    still_waiting = earlier[-count:]
    new = [now] * (count - len(still_waiting))
    # What was measured replaces the assumption: the wait of the oldest job, and the ages of the missing runners.
    assumed = [oldest, *[*still_waiting, *new][1:]]
    measured = backlog.arrived_at[-count:] if backlog else ()
    return [max(oldest, min(pair)) for pair in zip_longest(assumed, measured, fillvalue=now)]


def with_stranded(readings: PoolReadings, jobs: list[UnfinishedJob]) -> list[UnfinishedJob]:
    """Return the jobs with one marked as stranded for each runner that a closed, stalled member still lacks.

    The search usually names them first, but not while a peer that is behind may have them instead.
    """
    marked, named = list(jobs), Counter(job.member for job in jobs if job.state is JobState.STRANDED)
    for member in readings.pool.members:
        flow = readings.flow(member)
        if member.cluster in readings.open or flow.service is not Service.STALLED or flow.backlog is None:
            continue
        own = [index for index, job in enumerate(jobs) if job.member == member.name and job.found is None]
        limits = readings.thresholds(member)
        overdue = own and readings.assessment.at - jobs[own[0]].since >= limits.queue_age
        if overdue or flow.backlog.stalled_for >= limits.pending_after + LONGEST_INTERVAL:
            unnamed = _missing(readings, member) - named[member.name]
            for index in own[: max(0, unnamed)]:
                marked[index] = jobs[index]._replace(state=JobState.STRANDED)
    return marked


def _needs_confirming(flow: Flow) -> bool:
    """Return whether missing runners count only if GitHub lists jobs for them.

    In a working scale set, some are always missing for a moment, because ARC still wants those of the ended jobs.
    """
    waited = flow.backlog.waited if flow.backlog else 0.0
    return (flow.service in KEEPS_UP and waited < DELAYED_AFTER) or (flow.service is Service.FULL and not waited)


def _queued_by(flow: Flow, time: float) -> int:
    """Return how many of the jobs that GitHub lists were queued by a time; all if their times are unknown."""
    queued, times = flow.queued or 0, flow.queued_at
    return queued * bisect_right(times, time) // len(times) if times else queued


def _queue_times(sample: Sequence[float], count: int) -> list[float]:
    """Return since when each of the ``count`` jobs in one of GitHub's lists has waited at the latest.

    Of a long list only every n-th time is kept. A job between two samples gets the later one.
    """
    if not sample:
        return []
    step = math.ceil(count / len(sample))
    indexes = (math.ceil(number / step) for number in range(min(count, MOST_JOBS)))
    return [sample[index] for index in indexes if index < len(sample)]
