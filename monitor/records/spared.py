"""Decide whether a pool's jobs are spared by a problem in one of its clusters, which then pages nobody."""

from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.member_name import MemberName, member_name
from monitor.model.records import DELAYED_AFTER, JOBS_FAIL, PoolJobs
from monitor.model.service import KEEPS_UP, Service
from monitor.model.status import Status
from monitor.model.verdict import Finding, GateState, Health, SubjectKind

_STARTS_JOBS = KEEPS_UP | {Service.FULL, Service.SLOW}


def is_spared(status: Status, pool: str, jobs: PoolJobs | None = None) -> bool:
    """Return whether an open member of a pool works, and no job is delayed or fails.

    Only GitHub's queue shows the jobs that wait for a cluster which is down, so without it no pool counts as spared.

    Args:
        status: of this cycle.
        pool: name of the pool.
        jobs: the pool's record, for a ``status`` that does not have it yet.
    """
    jobs, assessment, state = jobs or status.records.of(pool), status.assessment, status.pools.get(pool)
    if state is None or pool not in status.fleet.pools or jobs.older_than(DELAYED_AFTER, status.at):
        return False
    # A page lasts as long as its incident, and does not end whenever the last delayed job starts.
    paging = (one for one in status.records.incidents if one.is_paging)
    if any(pool in incident.open_pools for incident in paging):
        return False
    opened = [member_name(pool, cluster) for cluster in state.open]
    if any(finding.code == JOBS_FAIL for name in opened for finding in assessment.member(name).findings):
        return False
    return any(_starts_jobs(status, name) for name in opened)


def _starts_jobs(status: Status, member: str) -> bool:
    assessment = status.assessment
    flow, healthy = assessment.flows.get(member, UNKNOWN_FLOW), assessment.member(member).seen is Health.HEALTHY
    is_open = assessment.gates.get(member) is GateState.OPEN
    return healthy and is_open and flow.service in _STARTS_JOBS and not flow.failing and flow.queued is not None


def spares_its_pools(finding: Finding, status: Status) -> bool:
    """Return whether a finding is about a member or cluster, and all pools that run there are spared."""
    kind, name = finding.subject
    if kind is SubjectKind.MEMBER:
        return is_spared(status, MemberName.parse(name).pool)
    members = status.fleet.members_of(name) if kind is SubjectKind.CLUSTER else ()
    return bool(members) and all(is_spared(status, member.pool) for member in members)
