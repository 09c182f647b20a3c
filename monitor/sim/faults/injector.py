"""Start and clear faults of the simulated world by name."""

import inspect
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from enum import StrEnum
from typing import TYPE_CHECKING, Any

from monitor.sim.faults.capacity import CapacityFaults
from monitor.sim.faults.clusters import ClusterFaults
from monitor.sim.faults.controller import ControllerFaults
from monitor.sim.faults.github import GitHubFaults
from monitor.sim.faults.group import Lasting
from monitor.sim.faults.jobs import JobFaults
from monitor.sim.faults.mistakes import Mistakes
from monitor.sim.faults.runners import RunnerFaults

if TYPE_CHECKING:
    from monitor.sim.world import World

GROUPS = ClusterFaults, CapacityFaults, ControllerFaults, RunnerFaults, GitHubFaults, JobFaults, Mistakes


class FaultName(StrEnum):
    """Names of the faults. Faults of clusters take ``cluster``; those of one scale set also take ``scale_set``.

    For faults without ``scale_set``, ``cluster`` may also be a region or ``all``.
    """

    REGION_DARK = "region_dark"
    API_UNREACHABLE = "api_unreachable"
    API_SLOW = "api_slow"
    API_FLAKY = "api_flaky"
    API_FORBIDDEN = "api_forbidden"
    API_UNAUTHORISED = "api_unauthorised"
    RUNNERS_PENDING = "runners_pending"
    RUNNERS_FAILING = "runners_failing"
    RUNNERS_OUTDATED = "runners_outdated"
    RUNNER_VERSION_ENDED = "runner_version_ended"
    RUNNERS_LEFT_OVER = "runners_left_over"
    RUNNERS_EVICTED = "runners_evicted"
    RUNNER_QUOTA = "runner_quota"
    NODES_FULL = "nodes_full"
    JOBS_NOT_OFFERED = "jobs_not_offered"
    JOBS_FAILING = "jobs_failing"
    CONTROLLER_DOWN = "controller_down"
    LISTENER_PENDING = "listener_pending"
    LISTENER_MISSING = "listener_missing"
    LISTENER_FLAPPING = "listener_flapping"
    LISTENER_OOM = "listener_oom"
    LISTENER_HANG = "listener_hang"
    LISTENER_EVICTED = "listener_evicted"
    LISTENER_NODE_LOST = "listener_node_lost"
    MANY_JOB_NAMES = "many_job_names"
    SESSION_CONFLICT = "session_conflict"
    SESSION_STUCK = "session_stuck"
    ORPHAN_LISTENER = "orphan_listener"
    SCALE_SET_DELETED = "scale_set_deleted"
    BAD_CREDENTIALS = "bad_credentials"
    API_PROXIED = "api_proxied"
    EGRESS_LOST = "egress_lost"
    GITHUB_UNREACHABLE = "github_unreachable"
    GITHUB_ERRORS = "github_errors"
    GITHUB_SLOW = "github_slow"
    GITHUB_DIFFERS = "github_differs"
    GITHUB_RATE_LIMITED = "github_rate_limited"
    GITHUB_TRUNCATED_JSON = "github_truncated_json"
    GITHUB_PACKET_LOSS = "github_packet_loss"
    GITHUB_PAGES_FAIL = "github_pages_fail"
    GITHUB_LAG = "github_lag"
    GITHUB_UNAUTHORISED = "github_unauthorised"
    JOB_HELD = "job_held"
    STATUS_INCIDENT = "status_incident"
    STATUS_UNREACHABLE = "status_unreachable"
    CONFLICT_EVERYWHERE = "conflict_everywhere"
    RUNNERS_IDLE = "runners_idle"
    JOBS_MISCOUNTED = "jobs_miscounted"
    RUNNERS_SLOW = "runners_slow"
    SCALE_BLOCKED = "scale_blocked"
    RUNNER_IMAGE = "runner_image"
    MAX_RUNNERS_ZERO = "max_runners_zero"
    LISTENER_ROLLOUT = "listener_rollout"
    GITOPS_LOOP = "gitops_loop"
    QUEUE_URL_EMPTY = "queue_url_empty"
    SCALE_SET_ID_COPIED = "scale_set_id_copied"
    RUNNER_GROUP_PATCHED = "runner_group_patched"
    DELETION_WEDGED = "deletion_wedged"
    NAME_CLASH = "name_clash"
    CLUSTER_REBUILT = "cluster_rebuilt"
    GROUP_RENAMED = "group_renamed"
    GROUP_ACCESS_CHANGED = "group_access_changed"
    GROUP_RESTRICTED = "group_restricted"
    REPOSITORIES_SELECTED = "repositories_selected"
    FALSE_COMPLETIONS = "false_completions"
    ASSIGNMENT_RACE = "assignment_race"
    NODE_SHORTAGE = "node_shortage"
    IMAGE_PULL_SLOW = "image_pull_slow"
    JOBS_SLOW = "jobs_slow"
    NODES_CORDONED = "nodes_cordoned"
    RUNNER_PODS_DELETED = "runner_pods_deleted"
    NODE_LOST = "node_lost"
    SECOND_CONTROLLER = "second_controller"
    CONTROLLER_SLOW = "controller_slow"
    CONTROLLER_CANT_LIST = "controller_cant_list"
    GITHUB_SECRET_MISSING = "github_secret_missing"  # noqa: S105 - no password
    PODS_REFUSED = "pods_refused"
    INIT_CONTAINER_FAILS = "init_container_fails"
    RUNNERS_EXIT = "runners_exit"
    BURST = "burst"
    WORKFLOW_RUN = "workflow_run"
    RUN_WRITES_FAIL = "run_writes_fail"
    RERUNS_ASLEEP = "reruns_asleep"
    WORKFLOW_BROKEN = "workflow_broken"
    GHOST_JOBS = "ghost_jobs"
    JOB_LISTS_LAG = "job_lists_lag"
    ROUTING_LAG = "routing_lag"
    DEAD_RUNNERS_ONLINE = "dead_runners_online"
    STRANDED_JOBS_ENDED = "stranded_jobs_ended"
    RUNNERS_OUT_OF_MEMORY = "runners_out_of_memory"
    NODES_RECLAIMED = "nodes_reclaimed"
    JOB_PODS_PENDING = "job_pods_pending"
    JOB_STREAM = "job_stream"
    LABEL_ADDED = "label_added"
    WORKER_LOST = "worker_lost"
    JOB_MESSAGES_LATE = "job_messages_late"
    REQUEST_IDS_ZERO = "request_ids_zero"
    NODES_CONSOLIDATED = "nodes_consolidated"
    RUNNER_CONTAINERS_KILLED = "runner_containers_killed"
    RUNNERS_EXIT_WITH_ERROR = "runners_exit_with_error"
    RUNNERS_CANT_CONNECT = "runners_cant_connect"
    START_SCRIPT_HANGS = "start_script_hangs"
    SIDECAR_EXITS = "sidecar_exits"
    CONFIG_MAP_MISSING = "config_map_missing"
    RUNNER_IMAGE_MISSING = "runner_image_missing"
    PODS_REJECTED = "pods_rejected"
    IDLE_RUNNERS_FAILED = "idle_runners_failed"
    CANCELLATIONS_HANG = "cancellations_hang"
    RUNNERS_STUCK_AFTER_JOB = "runners_stuck_after_job"
    SECRETS_REFUSED = "secrets_refused"
    LISTENER_HELD_BY_FINALIZER = "listener_held_by_finalizer"


@dataclass(frozen=True, slots=True)
class ActiveFault:
    """A fault that was started and not cleared."""

    name: FaultName
    args: Mapping[str, Any]
    since: float


class Faults:
    """Starts and clears faults. Their methods are in the classes of ``GROUPS``."""

    def __init__(self, world: "World") -> None:
        self._world = world
        self._groups = tuple(group(world) for group in GROUPS)
        self._active: list[tuple[ActiveFault, Lasting]] = []

    @staticmethod
    def arguments(name: str) -> Mapping[str, bool]:
        """Return the arguments of a fault, and whether each is required.

        Raises:
            ValueError: there is no fault of that name.
        """
        taken = inspect.signature(_method(FaultName(name), GROUPS)).parameters
        return {key: one.default is one.empty for key, one in taken.items() if key != "self"}

    @property
    def active(self) -> tuple[ActiveFault, ...]:
        """The active faults, oldest first."""
        return tuple(active for active, _ in self._active)

    def start(self, name: str, **args: Any) -> None:
        """Start a fault.

        Raises:
            ValueError: there is no fault of that name.
            TypeError: the fault does not take these arguments.
            KeyError: there is no such cluster, scale set, component or state.
        """
        fault = FaultName(name)
        self._world.step()
        lasting = _method(fault, self._groups)(**args)
        next(lasting)
        self._active.append((ActiveFault(fault, dict(args), self._world.now), lasting))

    def clear(self, name: str, **args: Any) -> None:
        """Clear the active faults of this name that have these arguments; do nothing if there are none."""
        fault = FaultName(name)
        self._world.step()
        for active, lasting in tuple(self._active):
            if active.name is fault and all(active.args.get(key) == value for key, value in args.items()):
                self._active.remove((active, lasting))
                next(lasting, None)

    def clear_all(self) -> None:
        """Clear all faults, newest first."""
        for active in reversed(self.active):
            self.clear(active.name, **active.args)

    def during(self, name: str, at: float, until: float | None = None, **args: Any) -> None:
        """Start a fault in ``at`` simulated seconds, and clear it in ``until`` seconds."""
        self._world.timeline.after(at, lambda: self.start(name, **args))
        if until is not None:
            self._world.timeline.after(until, lambda: self.clear(name, **args))


def _method(name: FaultName, groups: Iterable[object]) -> Callable[..., Lasting]:
    found: Callable[..., Lasting] = next(getattr(group, name) for group in groups if hasattr(group, name))
    return found
