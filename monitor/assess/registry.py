"""All fault rules, in order of rank: if several find something, the first one explains it.

The order is: faults of the daemon and of whole pools, of whole clusters, causes that stop a member from serving, causes
that leave it serving or pass with time, gates, and what is only worth knowing.
"""

from monitor.assess.rule import Rule
from monitor.assess.rules import (
    capacity,
    clusters,
    credentials,
    gates,
    github,
    jobs,
    listener_exits,
    listeners,
    observer,
    pools,
    runners,
    scale_sets,
    sessions,
    versions,
)

RULES: tuple[Rule, ...] = (
    observer.OBSERVER_BLIND,
    observer.STORE_UNWRITABLE,
    github.GITHUB_UNWELL,
    github.GITHUB_ACCESS_DENIED,
    github.GITHUB_BUDGET,
    sessions.CONFLICT_EVERYWHERE,
    credentials.CREDENTIALS_REJECTED_EVERYWHERE,
    pools.SAME_FAULT_EVERYWHERE,
    pools.NO_HEALTHY_MEMBER,
    clusters.REGION_DARK,
    clusters.ONE_CLUSTER_TWICE,
    clusters.CONTROL_PLANE_OVERLOADED,
    clusters.CONTROLLER_DOWN,
    clusters.CLUSTER_ACCESS_DENIED,
    clusters.CLUSTER_UNREACHABLE,
    scale_sets.NAME_TAKEN,
    scale_sets.DELETION_STUCK,
    scale_sets.SCALE_SET_MISSING,
    versions.SCALE_SET_OUTDATED,
    scale_sets.SCALE_SET_ROLLOUT,
    credentials.CREDENTIALS_REJECTED,
    scale_sets.SCALE_SET_GONE,
    sessions.SESSION_STUCK,
    listeners.LISTENER_ASTRAY,
    listeners.LISTENER_NOT_STARTING,
    listeners.LISTENER_POD_MISSING,
    listeners.LISTENER_SILENT,
    capacity.MAX_RUNNERS_ZERO,
    runners.RUNNERS_PENDING,
    runners.RUNNERS_OFFLINE,
    jobs.JOBS_BOUND_IN_VAIN,
    jobs.JOBS_NOT_SCALED,
    jobs.JOBS_FAIL,
    gates.RUNNER_GROUP_MISSING,
    scale_sets.SCALE_SET_MOVED,
    sessions.DUPLICATE_SCALE_SET,
    sessions.SHARED_SCALE_SET_ID,
    sessions.ORPHAN_LISTENER,
    sessions.STALE_SESSION,
    listener_exits.LISTENER_CRASH_LOOP,
    listener_exits.LISTENER_RESTARTS,
    jobs.UNEXPLAINED,
    gates.FENCED_MEMBER_SERVING,
    gates.GATE_OUT_OF_PLACE,
    gates.GATE_NOT_AS_DESIRED,
    gates.BOTH_OPEN,
    runners.SLOTS_LOST,
    capacity.ALL_BUSY,
    pools.RETURNED_MEMBER,
    pools.STANDBY_NOT_READY,
    pools.FLAPPING,
    versions.VERSION_MISMATCH,
    capacity.RUNNERS_UNBOUNDED,
    versions.RUNNER_VERSION_ENDING,
    runners.RUNNERS_IDLE,
    pools.STANDBY_UNTESTED,
    capacity.UNEVEN_LOAD,
    versions.VERSION_SKEW,
    observer.STORE_SLOW,
    versions.UNTESTED_RELEASE,
)

RANK = {rule.code: rank for rank, rule in enumerate(RULES)}

COMMON = frozenset(
    {
        sessions.CONFLICT_EVERYWHERE.code,
        credentials.CREDENTIALS_REJECTED_EVERYWHERE.code,
        pools.SAME_FAULT_EVERYWHERE.code,
    }
)
"""Pool findings that also explain the faults of the pool's members."""
