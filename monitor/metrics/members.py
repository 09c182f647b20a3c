"""Metrics of members: wanted and actual gates, fences, listeners, readiness, runners."""

from collections import Counter
from collections.abc import Mapping

from monitor.metrics.exposition import Metric, Samples, counter, gauge
from monitor.model.fleet import Member
from monitor.model.flow import Flow
from monitor.model.kubernetes import CONTROLLER_SLOW, NO_POD, NO_ROOM, POD_FAILED, PULLING, SCALING_UP
from monitor.model.status import Status
from monitor.model.verdict import GateState, Readiness
from monitor.status.pools import Capacity, runner_set, wanted_gate

GATE_WANTED = gauge(
    "gate_wanted",
    "Desired state of the gate (1 open, 0 closed). Absent if there is no desired state.",
    "pool",
    "cluster",
)
GATE_OPEN = gauge(
    "gate_open",
    "Actual state of the gate (1 fully or partly open, 0 closed). Absent if unknown.",
    "pool",
    "cluster",
)
GATE_DIFFERS = gauge(
    "gate_differs",
    "Whether the gate differs from its desired state (1) or not (0). Absent if either state is unknown.",
    "pool",
    "cluster",
)
FENCED = gauge("fenced", "1 for each member that a failover or drain has closed.", "pool", "cluster")
FENCE_START = gauge(
    "fence_start_timestamp_seconds",
    "Unix time at which the member was fenced. The kind label is the type of switch that fenced it.",
    "pool",
    "cluster",
    "kind",
)
FENCE_END = gauge(
    "fence_end_timestamp_seconds",
    "Unix time at which the fence expires. Absent if it has no expiry.",
    "pool",
    "cluster",
    "kind",
)
LISTENER_STARTS = gauge(
    "listener_starts", "Listener starts within the churn window, counted by pod UID.", "pool", "cluster"
)
READY = gauge(
    "member_ready", "Whether the member is ready to take over (1) or not (0). Unknown counts as 0.", "pool", "cluster"
)
READY_CHECK = gauge(
    "member_ready_check",
    "Result of a readiness check (1 passed, 0 failed). Absent if unknown.",
    "pool",
    "cluster",
    "check",
)
READY_AT = gauge(
    "member_ready_timestamp_seconds",
    "Unix time of the oldest evidence used by the readiness checks.",
    "pool",
    "cluster",
)
LAST_JOB = gauge(
    "last_job_timestamp_seconds",
    "Unix time at which a job last started on the member. Absent if none has been observed.",
    "pool",
    "cluster",
)
JOBS = counter(
    "jobs_total",
    "Jobs completed since the daemon started, by result (succeeded, failed). Requires webhooks or listener_metrics.",
    "pool",
    "cluster",
    "result",
)
STARTED = counter(
    "jobs_started_total",
    "Jobs started since the daemon started. Requires webhooks or listener_metrics.",
    "pool",
    "cluster",
)
FLOW = gauge(
    "member_flow",
    "1 for the member's current job flow state (serves, partly, stopped, idle, unknown).",
    "pool",
    "cluster",
    "state",
)
OLDEST = gauge(
    "member_oldest_job_seconds",
    "Age of the oldest job queued for the member. Absent if none is queued or the age is unknown.",
    "pool",
    "cluster",
)
EPHEMERAL = gauge(
    "ephemeral_runners",
    "Ephemeral runners as reported by ARC, by state (desired, pending, running, failed). Absent if unknown.",
    "pool",
    "cluster",
    "state",
)
UNFILLED = gauge(
    "unfilled_runners",
    "Runners requested by the listener minus runners that are running. Absent if unknown.",
    "pool",
    "cluster",
)
SERVICE_JOBS = gauge(
    "service_jobs",
    "Jobs as reported by the Actions service, by state (available, acquired, assigned, running). Absent if unknown.",
    "pool",
    "cluster",
    "state",
)
SERVICE_RUNNERS = gauge(
    "service_runners",
    "Runners as reported by the Actions service, by state (registered, busy, idle). Absent if unknown.",
    "pool",
    "cluster",
    "state",
)
LISTENER_JOBS = gauge(
    "listener_jobs",
    "Jobs as reported by the listener, by state (assigned, running). Absent if unknown.",
    "pool",
    "cluster",
    "state",
)
LISTENER_RUNNERS = gauge(
    "listener_runners",
    "Runners as reported by the listener, by state (registered, busy, idle). Absent if unknown.",
    "pool",
    "cluster",
    "state",
)
TROUBLES = gauge(
    "runner_troubles",
    "Ephemeral runners that are not running, by phase and reason. Uncommon reasons are grouped as other.",
    "pool",
    "cluster",
    "phase",
    "reason",
)
PHASES = frozenset({"Pending", "Failed", "Outdated"})
REASONS = frozenset(
    {
        NO_POD,
        CONTROLLER_SLOW,
        POD_FAILED,
        NO_ROOM,
        SCALING_UP,
        PULLING,
        "ContainerCreating",
        "PodInitializing",
        "ErrImagePull",
        "ImagePullBackOff",
        "InvalidImageName",
        "CreateContainerConfigError",
        "CreateContainerError",
        "RunContainerError",
        "CrashLoopBackOff",
        "OOMKilled",
        "Error",
        "Evicted",
        "TooManyPodFailures",
        "InvalidPod",
    }
)
"""Reasons that get their own label value. Clusters can write any text there; all others count as ``other``."""
OTHER = "other"


def samples(status: Status) -> Samples:
    """Return the samples of every member."""
    assessment = status.assessment
    capacity = Capacity(status)
    for member in status.fleet.members:
        yield from _gate(status, member)
        where = (member.pool, member.cluster)
        if (starts := assessment.listener_starts.get(member.name)) is not None:
            yield LISTENER_STARTS(*where, value=starts)
        if readiness := assessment.readiness.get(member.name):
            yield from _readiness(where, readiness)
        if (last_job := assessment.last_job_at.get(member.name)) is not None:
            yield LAST_JOB(*where, value=last_job)
        if (flow := assessment.flows.get(member.name)) is not None:
            yield from _flow(where, flow)
        yield from _runners(status, member)
        yield from _counted(capacity, member)


def _gate(status: Status, member: Member) -> Samples:
    where = (member.pool, member.cluster)
    state = status.pools.get(member.pool)
    wanted = wanted_gate(member, state)
    actual = status.assessment.gates.get(member.name, GateState.UNKNOWN)
    known = actual is not GateState.UNKNOWN
    if wanted is not None:
        yield GATE_WANTED(*where, value=wanted == GateState.OPEN)
    if known:
        yield GATE_OPEN(*where, value=actual is not GateState.SHUT)
    if known and wanted is not None:
        yield GATE_DIFFERS(*where, value=wanted != actual)
    if state is not None and member.cluster in state.fenced:
        yield FENCED(*where, value=1)
        fence = state.fence(member.cluster)
        if fence is not None:
            yield FENCE_START(*where, fence.kind, value=fence.since)
        if fence is not None and fence.until is not None:
            yield FENCE_END(*where, fence.kind, value=fence.until)


def _readiness(where: tuple[str, str], readiness: Readiness) -> Samples:
    yield READY(*where, value=readiness.ready)
    for check in readiness.checks:
        if check.passed is not None:
            yield READY_CHECK(*where, check.name, value=check.passed)
    times = [check.at for check in readiness.checks if check.at is not None]
    if times:
        yield READY_AT(*where, value=min(times))


def _flow(where: tuple[str, str], flow: Flow) -> Samples:
    yield FLOW(*where, flow.state.name.lower(), value=1)
    if flow.oldest is not None:
        yield OLDEST(*where, value=flow.oldest)
    if flow.jobs.read is not None:
        yield STARTED(*where, value=flow.jobs.total.started)
        yield JOBS(*where, "succeeded", value=flow.jobs.total.succeeded)
        yield JOBS(*where, "failed", value=flow.jobs.total.failed)


def _runners(status: Status, member: Member) -> Samples:
    counters = runner_set(status, member)
    if counters is None:
        return
    where = (member.pool, member.cluster)
    yield EPHEMERAL(*where, "desired", value=counters.desired)
    yield EPHEMERAL(*where, "pending", value=counters.pending)
    yield EPHEMERAL(*where, "running", value=counters.running)
    yield EPHEMERAL(*where, "failed", value=counters.failed)
    yield UNFILLED(*where, value=counters.desired - counters.running)


def _counted(capacity: Capacity, member: Member) -> Samples:
    where = (member.pool, member.cluster)
    if (service := capacity.service(member)) is not None:
        jobs = {"available": service.available, "acquired": service.acquired}
        jobs |= {"assigned": service.assigned, "running": service.running}
        yield from _states(SERVICE_JOBS, where, jobs)
        runners = {"registered": service.registered, "busy": service.busy, "idle": service.idle}
        yield from _states(SERVICE_RUNNERS, where, runners)
    listeners = capacity.gauges(member)
    # Two listeners of one scale set count the same jobs, so only the first one's numbers are used.
    if listeners:
        counted = listeners[0]
        yield from _states(LISTENER_JOBS, where, {"assigned": counted.assigned, "running": counted.running})
        runners = {"registered": counted.registered, "busy": counted.busy, "idle": counted.idle}
        yield from _states(LISTENER_RUNNERS, where, runners)
    counts: Counter[tuple[str, str]] = Counter()
    for trouble in capacity.troubles(member) or ():
        phase = trouble.phase if trouble.phase in PHASES else OTHER
        counts[phase, trouble.reason if trouble.reason in REASONS else OTHER] += trouble.count
    for labels, count in counts.items():
        yield TROUBLES(*where, *labels, value=count)


def _states(metric: Metric, where: tuple[str, str], counts: Mapping[str, int | None]) -> Samples:
    for state, count in counts.items():
        if count is not None:
            yield metric(*where, state, value=count)
