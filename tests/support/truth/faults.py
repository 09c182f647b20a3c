"""What each of the simulator's faults does, and which causes the daemon may name for it."""

from monitor.sim.faults.injector import FaultName


def _named(names: str) -> frozenset[str]:
    """Return these faults. A name that the simulator lacks is an error."""
    return frozenset(str(FaultName(name)) for name in names.split())


CLUSTER_GONE = _named("region_dark node_lost")
API_DENIED = _named("api_forbidden api_unauthorised")
API_SILENT = _named("api_unreachable api_slow api_flaky")
HIDES_CLUSTER = CLUSTER_GONE | API_DENIED | API_SILENT

GITHUB_DENIED = _named("github_unauthorised repositories_selected")
GITHUB_FAILS = _named(
    "github_unreachable github_errors github_slow github_truncated_json github_packet_loss github_pages_fail"
)
HIDES_GITHUB = GITHUB_DENIED | GITHUB_FAILS | _named("github_rate_limited job_lists_lag")
AT_GITHUB = GITHUB_FAILS | _named("status_incident conflict_everywhere queue_url_empty")

NO_PODS = _named(
    "runners_pending runners_failing nodes_cordoned job_pods_pending runners_exit_with_error sidecar_exits "
    "config_map_missing runner_image_missing secrets_refused"
)
"""No job gets a working pod, and the pods show why."""

COLD_START = _named("runners_slow image_pull_slow")
FEW_PODS = COLD_START | _named("nodes_full node_shortage runner_quota")
DEAD_RUNNERS = _named(
    "runners_left_over worker_lost runner_containers_killed pods_rejected idle_runners_failed cancellations_hang "
    "runners_stuck_after_job"
)
NEVER_ONLINE = _named("runners_cant_connect start_script_hangs")
OUTDATED = _named("runners_outdated runner_version_ended")
SESSION = _named(
    "session_conflict session_stuck orphan_listener scale_set_id_copied conflict_everywhere listener_oom "
    "listener_node_lost runner_group_patched"
)
LISTENER_EXITS = SESSION | _named("listener_flapping egress_lost api_proxied gitops_loop queue_url_empty")
NO_LISTENER = _named(
    "listener_pending listener_missing listener_evicted listener_node_lost listener_rollout listener_held_by_finalizer"
)
SCALE_SET = _named("scale_set_deleted deletion_wedged name_clash runner_group_patched cluster_rebuilt")
ROUTING = _named("group_access_changed group_restricted group_renamed label_added")
NO_DEMAND = _named("listener_hang scale_blocked max_runners_zero jobs_not_offered runners_idle")
CONTROLLER = _named("controller_down")
CREDENTIALS = _named("bad_credentials")

STOPS_JOBS = NEVER_ONLINE.union(
    CLUSTER_GONE, NO_PODS, OUTDATED, LISTENER_EXITS, NO_LISTENER, SCALE_SET, ROUTING, NO_DEMAND, CONTROLLER, CREDENTIALS
)
"""While one of these lasts, a scale set may be unable to start any job."""

KEEPS_FAILING = _named(
    "jobs_failing runners_evicted runners_out_of_memory runner_containers_killed nodes_consolidated job_pods_pending"
)
TAKES_RUNNERS = _named("runner_pods_deleted nodes_reclaimed worker_lost")
"""Each of these ends some running jobs, once."""

_ANY = STOPS_JOBS | FEW_PODS | DEAD_RUNNERS

CAUSES = {
    "GitHubUnwell": AT_GITHUB,
    "ConflictEverywhere": SESSION,
    "CredentialsRejectedEverywhere": CREDENTIALS,
    "SameFaultEverywhere": _ANY | KEEPS_FAILING,
    "NoHealthyMember": _ANY | KEEPS_FAILING,
    "RegionDark": CLUSTER_GONE,
    "ControlPlaneOverloaded": API_SILENT,
    "ControllerDown": CONTROLLER | _named("node_lost"),
    "ClusterAccessDenied": API_DENIED,
    "ClusterUnreachable": CLUSTER_GONE | API_SILENT,
    "NameTaken": _named("name_clash"),
    "DeletionStuck": _named("deletion_wedged"),
    "ScaleSetMissing": SCALE_SET,
    "ScaleSetOutdated": OUTDATED,
    "ScaleSetRollout": _named("listener_rollout"),
    "CredentialsRejected": CREDENTIALS,
    "ScaleSetGone": SCALE_SET,
    "SessionStuck": SESSION,
    # A listener that dies with its node does not close its session, so its successor gets a 409 for a while.
    "StaleSession": SESSION | CLUSTER_GONE,
    "DuplicateScaleSet": _named("session_conflict"),
    "SharedScaleSetId": _named("scale_set_id_copied"),
    "OrphanListener": _named("orphan_listener runner_group_patched"),
    "ListenerNotStarting": _named("listener_pending"),
    "ListenerPodMissing": NO_LISTENER | CONTROLLER | _named("node_lost"),
    "ListenerSilent": _named("listener_hang"),
    "ListenerCrashLoop": LISTENER_EXITS,
    "ListenerRestarts": LISTENER_EXITS,
    "MaxRunnersZero": _named("max_runners_zero"),
    "RunnersPending": NO_PODS | FEW_PODS,
    "RunnersUnbounded": NO_PODS | FEW_PODS,
    "RunnersOffline": DEAD_RUNNERS | NEVER_ONLINE | _named("egress_lost node_lost"),
    "SlotsLost": DEAD_RUNNERS | _named("runner_quota runners_failing"),
    "JobsBoundInVain": NO_DEMAND,
    "JobsNotScaled": NO_DEMAND,
    "JobsFail": KEEPS_FAILING | TAKES_RUNNERS,
    "LabelNotRegistered": _named("label_added"),
    "RunnerGroupMissing": ROUTING,
    "GateNotAsDesired": ROUTING,
    "GateOutOfPlace": ROUTING,
}
"""For each code that an incident can have as its cause, the faults of which one must have been injected."""

SYMPTOMS = {"RunnersPending": STOPS_JOBS}
"""Codes whose title is true for further faults as well, although it doesn't name them."""

NEED_NO_FAULT = frozenset({"", "Unexplained", "AllBusy", "JobsPinned", "JobsUnroutable"})
"""Traffic alone can bring these about."""

PLAIN = CLUSTER_GONE | NO_PODS | OUTDATED | NO_LISTENER | CONTROLLER | CREDENTIALS
"""The cluster or GitHub shows these, so the daemon must name a cause."""
