"""The finding codes that an operator would accept for each fault, because they name its remedy or its effect."""

from collections.abc import Collection, Mapping

_NO_RUNNERS = frozenset({"RunnersPending", "JobsBoundInVain", "SlotsLost"})
_NO_LISTENER = frozenset({"ListenerPodMissing", "ListenerNotStarting", "RunnersPending", "JobsBoundInVain"})
_LEFT_SESSION = frozenset({"StaleSession", "SessionStuck"})
_NO_SESSION = frozenset({"RunnersPending", "JobsBoundInVain"})
"""Without a session, or while it hangs, a listener requests no runners, and the finding reports that."""

_LOOPS = frozenset({"ListenerCrashLoop", "ListenerRestarts"})
_DOUBLE = frozenset({"DuplicateScaleSet", "SharedScaleSetId", "OrphanListener"})
_POOL_WIDE = frozenset({"NoHealthyMember", "SameFaultEverywhere"})
"""Codes that name no cause: they say that every member of a pool has a fault."""

_GITHUB = frozenset({"GitHubUnwell"})

_SILENT = frozenset({"api_unreachable", "api_slow", "api_flaky"})

CAUSES: Mapping[str, frozenset[str]] = {
    "region_dark": frozenset({"RegionDark", "ClusterUnreachable"}) | _LEFT_SESSION | _NO_LISTENER,
    "api_unreachable": frozenset({"ClusterUnreachable", "ControlPlaneOverloaded"}),
    "api_slow": frozenset({"ClusterUnreachable", "ControlPlaneOverloaded"}),
    "api_flaky": frozenset({"ClusterUnreachable", "ControlPlaneOverloaded"}),
    "api_forbidden": frozenset({"ClusterAccessDenied"}),
    "api_unauthorised": frozenset({"ClusterAccessDenied"}),
    "runners_pending": _NO_RUNNERS,
    "runners_failing": _NO_RUNNERS,
    "runner_quota": _NO_RUNNERS,
    "runners_slow": _NO_RUNNERS,
    "runners_evicted": frozenset({"JobsFail", "RunnersLost"}),
    "nodes_full": _NO_RUNNERS,
    "runners_idle": frozenset({"Unexplained"}),
    "runners_left_over": frozenset({"RunnersOffline"}),
    "jobs_failing": frozenset({"JobsFail"}),
    "jobs_not_offered": frozenset({"Unexplained"}),
    "controller_down": frozenset({"ControllerDown"}) | _NO_LISTENER,
    "listener_pending": _NO_LISTENER,
    "listener_missing": _NO_LISTENER,
    "listener_evicted": _NO_LISTENER,
    "listener_node_lost": _LEFT_SESSION | _NO_LISTENER,
    "listener_rollout": frozenset({"ScaleSetRollout"}) | _NO_LISTENER,
    "listener_flapping": _LOOPS | _NO_LISTENER,
    "listener_oom": _LOOPS | _LEFT_SESSION | _NO_LISTENER,
    "listener_hang": frozenset({"ListenerSilent"}) | _NO_SESSION,
    "gitops_loop": _LOOPS | _NO_LISTENER,
    "session_conflict": _DOUBLE | _LEFT_SESSION | _NO_SESSION,
    "orphan_listener": _DOUBLE | _LEFT_SESSION | _NO_SESSION,
    "session_stuck": _LEFT_SESSION | _NO_SESSION,
    "scale_set_deleted": frozenset({"ScaleSetGone"}),
    "scale_blocked": frozenset({"JobsNotScaled", "JobsBoundInVain"}),
    "max_runners_zero": frozenset({"MaxRunnersZero", "JobsNotScaled", "JobsBoundInVain"}),
    "bad_credentials": frozenset({"CredentialsRejected"}),
    "egress_lost": _LOOPS | _LEFT_SESSION | _NO_LISTENER,
    "conflict_everywhere": _GITHUB | _LEFT_SESSION | _NO_SESSION | {"ConflictEverywhere"},
    "queue_url_empty": _GITHUB | _LOOPS | _NO_SESSION,
    "job_held": frozenset(),
    "github_unreachable": _GITHUB | _LOOPS | _LEFT_SESSION | _NO_SESSION,
    "github_errors": _GITHUB | _LOOPS | _LEFT_SESSION | _NO_SESSION,
    "github_slow": _GITHUB,
    "github_packet_loss": _GITHUB,
    "github_pages_fail": _GITHUB,
    "github_truncated_json": _GITHUB,
    "github_rate_limited": frozenset({"GitHubBudget"}),
    "github_unauthorised": frozenset({"GitHubAccessDenied"}),
    "github_lag": frozenset(),
    "status_incident": _GITHUB,
    "status_unreachable": frozenset(),
    "node_shortage": _NO_RUNNERS,
    "nodes_cordoned": _NO_RUNNERS,
    "node_lost": frozenset({"ControllerDown", "RunnersLost", "RunnersOffline"}) | _LEFT_SESSION | _NO_LISTENER,
    "runner_pods_deleted": frozenset({"JobsFail", "RunnersLost", "RunnersOffline", "SlotsLost"}),
    "job_lists_lag": frozenset(),
}
"""By fault, the codes that name it, or what it does to a listener, a session or runners."""


def explains(code: str, faults: Collection[str]) -> bool:
    """Whether a finding of that code names one of the faults, or what any of them does."""
    if code == "RegionDark" and len(faults) > 1 and not _SILENT.isdisjoint(faults):
        return True  # an unreachable API together with runners that don't start looks the same from outside
    return code in _POOL_WIDE or any(code in CAUSES[fault] for fault in faults)
