"""Choose when a ``runs-on`` variable that the daemon has moved goes back, because jobs wait on the standby. Pure.

A runner group reopens next to the standby, as an overflow. A variable names one scale set, so its member reopens by a
failback. The pool then stays there, as it would have without the daemon, and only a new outage moves it again.
"""

from monitor.decide.blocks import Case
from monitor.decide.moves import ABLE, FAILING, objections
from monitor.decide.overflow import FAILED_HOLD, HOLD, RETRY, PoolLoad
from monitor.model.fleet import Member
from monitor.model.switch import SwitchKind
from monitor.model.verdict import Block, BlockCode, Health


def target(load: PoolLoad) -> Member | None:
    """Return the most preferred member that the daemon has fenced and that would serve the waiting jobs, or None."""
    active = load.members(load.state.active)
    if not load.pool.exclusive or len(active) != 1:
        return None
    fenced = (member for member in load.pool.members if load.state.closed_by_daemon(load.pool, member.cluster))
    return next((member for member in fenced if _usable(load, member) and _does_better(load, member, active[0])), None)


def _started_since_fence(load: PoolLoad, member: Member) -> bool:
    """Return whether a fenced member has started a job, which can only be one that was queued for it before."""
    fence = load.state.fence(member.cluster)
    return fence is not None and (load.flow(member).started_at or 0.0) > fence.since


def _usable(load: PoolLoad, member: Member) -> bool:
    """Return whether a fenced member shows no problem.

    It would get all jobs, also if it is down. So one that can't be read needs a job start that GitHub has shown.
    """
    flow, seen = load.flow(member), load.assessment.member(member.name).seen
    if member.name not in load.assessment.readiness or flow.service in FAILING or flow.failing:
        return False
    if objections(member.name, load.assessment, load.state, reopens=True):
        return False
    return seen in ABLE or (seen is Health.BLIND and _started_since_fence(load, member))


def _does_better(load: PoolLoad, member: Member, standby: Member) -> bool:
    """Return whether new jobs are likely to start sooner on a usable member than on the open standby."""
    flow = load.flow(standby)
    if flow.service in FAILING or flow.failing:
        return True
    waited = flow.oldest or 0.0
    if waited < load.seconds(RETRY) or waited <= (load.flow(member).oldest or 0.0):
        return False
    if _started_since_fence(load, member):
        return True
    # Nothing shows that the member has recovered, or that it would get nodes sooner than the standby.
    if load.warming_up(standby) or load.now < load.doubtful_until(member):
        return False
    # A standby that is as large only has a burst to work off, such as the re-runs of the stranded jobs.
    return load.depends_on(member) or waited >= load.fleet.thresholds.queue_age


def too_soon(case: Case) -> Block | None:
    """Block another return shortly after one that did not last, so that the variable does not flap.

    The wait is 10 minutes by default, and doubles with each further attempt. It begins at 2 minutes if the member has
    started jobs since, or if the standby starts none.
    """
    load = PoolLoad(case.fleet, case.pool, case.state, case.assessment, case.situation, case.now)
    fence = case.state.fence(case.target.cluster) if case.target else None
    if case.target is None or fence is None:
        return None
    attempts = [switch for switch in load.switches(SwitchKind.FAILBACK, case.target) if switch.automatic]
    if not attempts:
        return None
    # A failback that was rolled back is newer than the fence. After any other, a new failover has fenced the member.
    ended = max(fence.since, attempts[-1].finished_at or 0.0)
    if ended == fence.since and not fence.failed_return:
        return None
    promising = _started_since_fence(load, case.target) or load.flow(case.member).service in FAILING
    until = ended + load.backoff(HOLD if promising else FAILED_HOLD, attempts)
    if case.now >= until:
        return None
    return Block(BlockCode.COOL_DOWN, f"The last failback to {case.target.cluster} failed.", until)
