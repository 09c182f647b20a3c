"""Switches: the desired state of pools, the intents that change it, history, and the jobs that a switch leaves behind.

Times are seconds since the epoch by the monitor's steady clock.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from urllib.parse import urlsplit

from monitor.model.fleet import GateRef, Order, Pool
from monitor.model.github import Repository, Variable, Visibility
from monitor.model.text import count, quoted


@dataclass(frozen=True, slots=True)
class StrandedJob:
    """A job that will not run where it is assigned.

    Attributes:
        repository: full name.
        member: the member that it is most likely assigned to; ``why`` is the evidence in one sentence.
        since: when it was queued; ``run_since`` when its run was created.
        begun: whether a job of its run has started.
        rescue: whether its run can be re-run now without loss.
        freed_at: when it was first seen not to be stranded any more; None while it is.
        obstacle: why ``stranded --rescue`` would not re-run it now, as a clause; empty if it would.
        automatic: whether the daemon re-runs it without an operator, now or when the other jobs of its run have ended.
        superseded: whether a newer run has replaced its run, so that it is no longer needed.
        singly: whether it has to be re-run alone, because another job of its run has failed.
        cancel_only: whether its run can't be re-run and has to be started again, as one of the merge queue.
        may_start: whether it is still queued after it was freed, because its member has started other jobs.
        deferred: whether the daemon still plans its re-run, but has waited so long that an operator should decide.
        whole: whether all jobs of its run have to be re-run, because its ``runs-on`` may be an earlier job's output.
        started: whether it had started, which its ``status`` no longer shows once it has ended.
        only_unlisted: whether its obstacle is just that automation.rescue_repositories lacks its repository.
        force_refused: whether GitHub has refused to force-cancel its run.
    """

    id: int
    run_id: int
    repository: str
    name: str
    status: str
    url: str
    member: str
    why: str
    since: float
    run_since: float
    begun: bool
    rescue: bool = False
    freed_at: float | None = None
    obstacle: str = ""
    automatic: bool = False
    superseded: bool = False
    singly: bool = False
    cancel_only: bool = False
    may_start: bool = False
    deferred: bool = False
    whole: bool = False
    started: bool = False
    only_unlisted: bool = False
    force_refused: bool = False

    @property
    def has_obstacle_in_run(self) -> bool:
        """Whether its run, and not only the list of repositories, keeps it from being re-run."""
        return bool(self.obstacle) and not self.only_unlisted

    @property
    def lost(self) -> bool:
        """Whether it had started, so that it does not wait for a runner."""
        return self.status == "in_progress" or self.started

    @property
    def command(self) -> str:
        """Shell command that makes it run elsewhere, or only cancels its run if a re-run would be wrong."""
        ended, refused = self.status == "completed", self.force_refused
        if self.superseded or self.cancel_only:
            return (
                view_line(self.place, self.run_id)
                if ended
                else cancel_line(self.place, self.run_id, force_refused=refused)
            )
        job = self.id if self.singly and not self.whole else 0
        return free_line(self.place, self.run_id, cancelled=ended, job=job, whole=self.whole, force_refused=refused)

    @property
    def place(self) -> str:
        """The repository in the form that GitHub's command line needs: with its host unless that is github.com."""
        return place_of(self.url, self.repository)


def place_of(url: str, repository: str) -> str:
    """Return the repository of the job at ``url`` in the form that GitHub's command line needs."""
    host = urlsplit(url).hostname or ""
    return repository if host in {"", "github.com"} else f"{host}/{repository}"


@dataclass(frozen=True, slots=True)
class LeftBehind:
    """Stranded jobs of a switch, as far as they are known.

    Attributes:
        at: when they were last searched.
        jobs: oldest first, including those that have been freed since.
        more: number of further jobs, which are not stored.
        unknown: what could not be found out, each as a line of text.
        unlisted: how many of the ``more`` jobs are still stranded.
        undecided: number of queued jobs that may be stranded, but may also be assigned to another member.
        partial: whether the search is known to have missed repositories or runs.
        kept_up: by closed member, the time before which it had started every job that it was assigned.
        too_soon: whether the search ran so early that GitHub may still assign jobs to a closed member.
    """

    at: float
    jobs: tuple[StrandedJob, ...] = ()
    more: int = 0
    unknown: tuple[str, ...] = ()
    unlisted: int = 0
    undecided: int = 0
    partial: bool = False
    kept_up: Mapping[str, float] = field(default_factory=dict)
    too_soon: bool = False

    @property
    def standing(self) -> tuple[StrandedJob, ...]:
        """Those that are still stranded."""
        return tuple(job for job in self.jobs if job.freed_at is None)

    @property
    def complete(self) -> bool:
        """Whether the search has covered everything, so that there are no other stranded jobs."""
        return not (self.unknown or self.undecided or self.partial)


def cancel_line(repository: str, run_id: int, *, force_refused: bool = False) -> str:
    """Return a shell command that force-cancels a run; ``repository`` is as for ``free_line``.

    An ordinary cancellation starts the jobs with ``always()``. Only recent releases have ``gh run cancel --force``.
    With ``force_refused`` an ordinary one comes first. The force-cancel then fails if that has ended the run already.
    """
    *host, owner, name = repository.split("/")
    elsewhere = f" --hostname {quoted(host[0])}" if host else ""
    force = f"gh api -X POST {quoted(f'repos/{owner}/{name}/actions/runs/{run_id}/force-cancel')}{elsewhere}"
    return f"gh run cancel {run_id} -R {quoted(repository)} && ({force} || true)" if force_refused else force


def view_line(repository: str, run_id: int) -> str:
    """Return a shell command that shows a run and its jobs."""
    return f"gh run view {run_id} -R {quoted(repository)}"


def free_line(
    repository: str,
    run_id: int,
    *,
    cancelled: bool = False,
    job: int = 0,
    whole: bool = False,
    force_refused: bool = False,
) -> str:
    """Return a shell line that cancels a run, waits for its end, and re-runs its jobs that did not succeed.

    GitHub refuses to re-run an unfinished run. Cancelled jobs count as failed. A failed cancellation ends the line.

    Args:
        repository: full name, with the host before it unless that is github.com.
        run_id: of the run.
        cancelled: whether it was cancelled already.
        job: id of the only job to re-run; 0 for all that did not succeed.
        whole: whether to re-run every job, also those that succeeded.
        force_refused: as for ``cancel_line``.
    """
    place = f"-R {quoted(repository)}"
    rerun = f"--job {job} {place}" if job else f"{run_id} {place}{'' if whole else ' --failed'}"
    again = f"gh run watch {run_id} {place} && gh run rerun {rerun}"
    return again if cancelled else f"{cancel_line(repository, run_id, force_refused=force_refused)} && {again}"


class SwitchKind(StrEnum):
    """Kind of a switch."""

    FAILOVER = "failover"
    SWITCHOVER = "switchover"
    FAILBACK = "failback"
    DRAIN = "drain"
    RESUME = "resume"
    UNDO = "undo"
    DRILL = "drill"
    OVERFLOW = "overflow"
    OVERFLOW_END = "overflow-end"
    SHED = "shed"
    SHED_END = "shed-end"

    @property
    def routine(self) -> bool:
        """Whether it only adapts a pool to its load: nothing is fenced, and the active member stays the same."""
        return self in _ROUTINE_KINDS


class Routine(StrEnum):
    """Code of a routine switch and of the decision that leads to it."""

    OVERFLOW = "Overflow"
    OVERFLOW_END = "OverflowEnd"
    OVERFLOW_FAILED = "OverflowFailed"
    SHED = "Shed"
    SHED_END = "ShedEnd"

    @property
    def kind(self) -> SwitchKind:
        """The kind of its switch."""
        return SwitchKind.OVERFLOW_END if self is Routine.OVERFLOW_FAILED else SwitchKind[self.name]


_ROUTINE_KINDS = frozenset(routine.kind for routine in Routine)


class Course(StrEnum):
    """Order in which a switch changes its gates; it follows from its kind and the pools' ``order``.

    MAKE_BEFORE_BREAK and FENCE_FIRST open some gates and close others. SHUT_ONLY opens none (drain, a failed member of
    an active/active pool), OPEN_ONLY closes none (resume). VISIT opens a gate, waits for a job to start there, and
    closes it again (drill).
    """

    MAKE_BEFORE_BREAK = "make-before-break"
    FENCE_FIRST = "fence-first"
    SHUT_ONLY = "shut-only"
    OPEN_ONLY = "open-only"
    VISIT = "visit"


class Phase(StrEnum):
    """Phase of a pool during a switch; ``decide.phases`` has the transitions."""

    STABLE = "stable"
    SUSPECT = "suspect"
    CONFIRMED = "confirmed"
    PROPOSED = "proposed"
    OPENING = "opening"
    SHUTTING = "shutting"
    VERIFYING = "verifying"
    ROLLING_BACK = "rolling-back"
    NEEDS_HUMAN = "needs-human"


class Outcome(StrEnum):
    """Result of a switch. INCOMPLETE: the gates are as desired, but no job start was seen at the target."""

    DONE = "done"
    INCOMPLETE = "incomplete"
    ROLLED_BACK = "rolled-back"
    ABANDONED = "abandoned"


class StepAction(StrEnum):
    """Action of a step."""

    OPEN = "open"
    SHUT = "shut"
    VERIFY = "verify"


@dataclass(frozen=True, slots=True)
class Placement:
    """Location of a scale set as returned by the Actions service, and its possible locations.

    Attributes:
        scale_set_id: the scale set's id; 0 if it is gone, which counts as parked: no job reaches it.
        home_id: id of the home runner group; ``parking_id`` of the parking group.
        parked: whether it is in the parking group instead of its home group.
        parking_visibility: of the parking group; ``parking_repositories`` is its access list, () unless ``selected``.
        twin: id of another scale set with the same name in the parking group while this one is at home.
    """

    scale_set_id: int
    home_id: int
    parking_id: int
    parked: bool
    parking_visibility: Visibility = Visibility.SELECTED
    parking_repositories: tuple[Repository, ...] = ()
    twin: int | None = None

    @property
    def gone(self) -> bool:
        """Whether there is no such scale set at GitHub."""
        return self.scale_set_id == 0


@dataclass(frozen=True, slots=True)
class GateImage:
    """State of a gate at GitHub: everything that a write could change, so that it can be restored.

    Attributes:
        group_id: of its runner group; 0 if the gate is not a group, and then the group's settings have no meaning.
        repositories: the group's access list (an enterprise's group lists organisations, by login).
        placement: only for ``scale-set-group``.
        variable: only for ``runs-on-variable``.
        workflow_restrictions_read_only: whether ``restricted_to_workflows`` and ``selected_workflows`` are read-only.
        partial_view: the credentials may not see every entry of the list, so only single entries are changed.
        unlisted_canaries: the configured canaries that exist and are not on the list; closing the gate adds them.
    """

    gate: GateRef
    group_id: int
    visibility: Visibility
    allows_public_repositories: bool
    restricted_to_workflows: bool
    selected_workflows: tuple[str, ...]
    repositories: tuple[Repository, ...]
    at: float
    placement: Placement | None = None
    variable: Variable | None = None
    workflow_restrictions_read_only: bool = field(default=False, compare=False)
    partial_view: bool = field(default=False, compare=False)
    unlisted_canaries: tuple[Repository, ...] = field(default=(), compare=False)

    @property
    def setting(self) -> str:
        """Current setting of the gate's control in a few words."""
        if self.placement is not None and self.placement.gone:
            return "no scale set"
        if self.placement is not None:
            there = self.gate.parking_group if self.placement.parked else self.gate.group
            return f"scale set {self.placement.scale_set_id} in {there}"
        if self.variable is not None:
            return self.variable.value
        number = len(self.repositories)
        who = count(number, "organization") if self.gate.enterprise else count(number, "repository", "repositories")
        return who if self.visibility is Visibility.SELECTED else str(self.visibility)


@dataclass(frozen=True, slots=True)
class Access:
    """Repositories that a pool serves, copied from the gate that closes to the gate that opens.

    It is empty for gates without a list (see ``GateRef.carries_access``).
    """

    visibility: Visibility
    repositories: tuple[Repository, ...] = ()


@dataclass(frozen=True, slots=True)
class Step:
    """One step of an intent: change one gate, or prove that jobs start there.

    Attributes:
        name: unique within the intent.
        members: the affected members.
    """

    name: str
    action: StepAction
    gate: GateRef
    members: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class StepRecord:
    """Result of a step.

    Attributes:
        calls: the requests that were sent, each with GitHub's request id.
        proven: False for a proof that timed out before a job start was seen.
    """

    step: str
    at: float
    text: str
    calls: tuple[str, ...] = ()
    proven: bool = True


@dataclass(frozen=True, slots=True)
class Intent:
    """A stored switch.

    Attributes:
        id: unique; sorts by time.
        epochs: the new epoch of each pool that is switched.
        source: clusters to close and fence.
        target: clusters to open.
        automatic: started by the policy; False if an operator requested it.
        by: the requester (``arc-monitor`` for automatic switches).
        access: the access that the targets get.
        before: every affected gate before the first write.
        phase: its progress.
        records: the finished steps, oldest first.
        outcome: None while it is running.
        undoes: id of the intent that this one reverses; empty otherwise.
        course: order in which it changes its gates.
        goal: exact states for gates to reach; the others are opened or closed for ``access``.
        after: every gate as it was read back after its step.
        states: each pool's previous desired state.
        until: when its fences expire, or when the daemon may reverse an operator's overflow or its end; else None.
        overrides: objections that the operator has overridden, one sentence each.
        request: id of the operator's request; empty for an automatic switch.
        unanswered: gates with a request that got no response and may still take effect.
        canaries: members for which a canary workflow was dispatched, once each.
        canary_runs: web addresses of these runs by member, if GitHub returned them.
        stranded: its stranded jobs, searched once it has closed a gate; None while they are unknown.
        tried_at: when a request for it was last sent or refused; None before the first, and in older stores.
    """

    id: str
    kind: SwitchKind
    pools: tuple[str, ...]
    epochs: Mapping[str, int]
    source: tuple[str, ...]
    target: tuple[str, ...]
    automatic: bool
    by: str
    reason: str
    code: str
    order: Order
    steps: tuple[Step, ...]
    access: Access
    before: tuple[GateImage, ...]
    created_at: float
    phase: Phase
    records: tuple[StepRecord, ...] = ()
    outcome: Outcome | None = None
    finished_at: float | None = None
    undoes: str = ""
    note: str = ""
    course: Course = Course.MAKE_BEFORE_BREAK
    goal: tuple[GateImage, ...] = ()
    after: tuple[GateImage, ...] = ()
    states: tuple["PoolState", ...] = ()
    until: float | None = None
    overrides: tuple[str, ...] = ()
    request: str = ""
    unanswered: tuple[GateRef, ...] = ()
    canaries: tuple[str, ...] = ()
    stranded: LeftBehind | None = None
    canary_runs: Mapping[str, str] = field(default_factory=dict)
    tried_at: float | None = None

    @property
    def finished(self) -> frozenset[str]:
        """Names of the finished steps."""
        return frozenset(record.step for record in self.records)

    @property
    def running(self) -> bool:
        """Whether it has not ended yet."""
        return self.outcome is None

    @property
    def awaits_proof(self) -> bool:
        """Whether it has changed its gates for good, and only waits for a job to start. A drill has one to close."""
        return self.running and self.phase is Phase.VERIFYING and self.course is not Course.VISIT

    @property
    def swallowed(self) -> bool:
        """Whether it closed an overflow that failed, so that jobs may be stranded there."""
        return self.code == Routine.OVERFLOW_FAILED

    @property
    def may_miss_repositories(self) -> bool:
        """Whether it closes a runner group whose list may have entries that the credentials can't see or move."""
        closed = {step.gate for step in self.steps if step.action is StepAction.SHUT}
        listed = (image for image in self.before if image.visibility is Visibility.SELECTED)
        return any(image.partial_view and image.gate in closed for image in listed)

    def canary_run(self, step: Step) -> str:
        """Return the web address of the canary run for a step; empty if there is none."""
        if step.action is not StepAction.VERIFY:
            return ""
        return next((self.canary_runs[name] for name in step.members if name in self.canary_runs), "")


DAEMON = "arc-monitor"
"""The requester of automatic switches."""

FORCED = "Forced"
"""Code of a failover that an operator has forced."""


@dataclass(frozen=True, slots=True)
class Fence:
    """A member that a switch has closed. It is not active again until an operator or the policy lifts the fence.

    Attributes:
        kind: of the switch that closed it.
        by: the requester of the switch.
        until: when the fence expires, for a drain with an end; None if it does not.
        code: of the finding that led to the switch; empty if there was none.
        failed_return: whether the pool had switched to it shortly before, so that only an operator may try that again.
        reimposed_at: when the gate was last closed again after another process had opened it; 0.0 if never.
    """

    cluster: str
    intent: str
    since: float
    reason: str
    kind: SwitchKind = SwitchKind.FAILOVER
    by: str = ""
    until: float | None = None
    code: str = ""
    failed_return: bool = False
    reimposed_at: float = field(default=0.0, compare=False)

    def keeps_closed(self, pool: Pool) -> bool:
        """Return whether the member stays closed whatever happens. After the daemon's own failover it is a standby."""
        own = self.kind is SwitchKind.FAILOVER and self.by == DAEMON and self.code != FORCED
        return not (own and pool.reopens)


@dataclass(frozen=True, slots=True)
class Unanswered:
    """A request that restores a fence, sent to ``gate`` without a response: it may still take effect.

    Attributes:
        at: when it was sent.
    """

    gate: GateRef
    at: float


CANARIES_KEPT = 6
"""Canary jobs that are stored for a member, and so the most that it gets in an hour."""


@dataclass(frozen=True, slots=True)
class SentCanary:
    """A canary job that was sent outside a switch; ``accepted`` once GitHub has confirmed the request."""

    cluster: str
    at: float
    accepted: bool = False


@dataclass(frozen=True, slots=True)
class PoolState:
    """Desired state of a pool. Every switch changes it.

    Attributes:
        epoch: incremented with every change of the desired state; starts at 0.
        open: clusters whose gates should be open.
        fences: clusters that a switch has closed and fenced.
        intent: id of the running intent; empty if there is none.
        reverts: how often a fenced gate was opened outside arc-monitor since the last switch.
        drilled_at: when the last drill ended, whatever its result; None before the first.
        drill_passed_at: when the last successful drill ended; None before the first.
        unanswered: requests that restore a fence and may still take effect, even after the fence is gone.
        switched_at: when the last switch ended; None before the first, and in older stores. A reading of the gates from
            before then can't be compared with the desired state.
        overflow: those of ``open`` that are standbys, open next to the active member for as long as it needs them.
        shed: active clusters that are not in ``open`` while they work off their backlog. They are not fenced.
        suspended: the fences of members in ``overflow``. Each applies again when its overflow ends.
        canaries: the newest ones of each member, oldest first.
    """

    pool: str
    epoch: int
    open: tuple[str, ...]
    fences: tuple[Fence, ...] = ()
    phase: Phase = Phase.STABLE
    intent: str = ""
    reverts: int = 0
    drilled_at: float | None = None
    drill_passed_at: float | None = None
    unanswered: tuple[Unanswered, ...] = ()
    switched_at: float | None = field(default=None, compare=False)
    overflow: tuple[str, ...] = ()
    shed: tuple[str, ...] = ()
    suspended: tuple[Fence, ...] = ()
    canaries: tuple[SentCanary, ...] = ()

    def with_canary(self, canary: SentCanary) -> "PoolState":
        """Return the state with one more canary job."""
        own = [sent for sent in self.canaries if sent.cluster == canary.cluster]
        others = (sent for sent in self.canaries if sent.cluster != canary.cluster)
        return replace(self, canaries=(*others, *own[1 - CANARIES_KEPT :], canary))

    def canary_waits(self, cluster: str, last_job_at: float | None, now: float) -> list[float]:
        """Return the ages of a member's canary jobs since its last job start. GitHub cancels a job after a day."""
        since = max(last_job_at or 0.0, now - 86_400.0)
        return [
            now - sent.at for sent in self.canaries if sent.cluster == cluster and sent.accepted and sent.at > since
        ]

    def missed_canary(self, cluster: str, last_job_at: float | None, now: float, patience: float) -> bool:
        """Return whether a canary job of the last hour has waited for ``patience`` seconds without any job start."""
        return any(patience <= waited < 3600.0 for waited in self.canary_waits(cluster, last_job_at, now))

    @property
    def active(self) -> tuple[str, ...]:
        """The pool's active clusters when there is no overflow and no load is shed."""
        if not self.overflow and not self.shed:
            return self.open
        return tuple(sorted({*self.open, *self.shed} - {*self.overflow}))

    def with_roles(self, overflow: Iterable[str], shed: Iterable[str]) -> "PoolState":
        """Return the state with these roles, as far as they fit its open and fenced clusters.

        If no active member is left, the first overflow becomes the active one. The fence of an overflow is suspended.
        """
        standbys = sorted({*overflow} & {*self.open})
        fences = tuple(fence for fence in self.all_fences if fence.cluster not in self.open)
        closed = tuple(sorted({*shed} - {*self.open} - {fence.cluster for fence in fences}))
        promoted = not closed and len(standbys) == len(self.open)
        overflow = tuple(standbys[promoted:])
        suspended = tuple(fence for fence in self.all_fences if fence.cluster in overflow)
        return replace(self, fences=fences, overflow=overflow, shed=closed, suspended=suspended)

    @property
    def all_fences(self) -> tuple[Fence, ...]:
        """The fences, including suspended ones."""
        return self.fences + self.suspended

    @property
    def fenced(self) -> frozenset[str]:
        """Names of the fenced clusters."""
        return frozenset(fence.cluster for fence in self.fences)

    def fence(self, cluster: str) -> Fence | None:
        """Return the fence of a cluster's member; None if there is none."""
        return next((fence for fence in self.fences if fence.cluster == cluster), None)

    def any_fence(self, cluster: str) -> Fence | None:
        """Return the fence of a cluster's member, even if it is suspended; None if there is none."""
        return next((fence for fence in self.all_fences if fence.cluster == cluster), None)

    def disabled(self, pool: Pool, cluster: str) -> bool:
        """Return whether a fence keeps a cluster's member closed whatever happens."""
        return (fence := self.fence(cluster)) is not None and fence.keeps_closed(pool)

    def closed_by_daemon(self, pool: Pool, cluster: str) -> bool:
        """Return whether the member is closed only because the daemon shed its load or failed over."""
        return cluster in self.shed or (cluster in self.fenced and not self.disabled(pool, cluster))


class IncidentEvent(StrEnum):
    """Kind of an incident's history entry. CHANGED: another cause; EASED: jobs are running; WAITS: a relapse."""

    BEGAN = "incident began"
    CHANGED = "incident changed"
    WAITS = "jobs wait"
    EASED = "jobs run again"
    OVER = "incident over"


_INCIDENT = re.compile(r"i-(\d{10,12})-[0-9a-f]{4}")


def incident_id(onset: float, mark: str) -> str:
    """Return the id of an incident, which sorts by time; ``mark`` is four hexadecimal digits."""
    return f"i-{int(onset):010d}-{mark}"


def onset_of(incident: str) -> float | None:
    """Return when an incident began, from its id; None if it is no such id."""
    found = _INCIDENT.fullmatch(incident)
    return float(found[1]) if found else None


@dataclass(frozen=True, slots=True)
class HistoryEntry:
    """One history entry; never changed after it was written.

    Attributes:
        pool: names of the affected pools, separated by ", "; empty for all pools.
        intent: id of the switch; empty if there is none.
        incident: id of the incident, if ``what`` is an ``IncidentEvent``; empty otherwise.
        code: of the finding behind a change of health or of a decision; empty otherwise.
    """

    at: float
    pool: str
    what: str
    sentence: str
    intent: str = ""
    by: str = ""
    incident: str = ""
    code: str = ""

    @property
    def pools(self) -> tuple[str, ...]:
        """Names of the affected pools; () for all pools."""
        return tuple(self.pool.split(", ")) if self.pool else ()


@dataclass(frozen=True, slots=True)
class Pause:
    """A pause of automation by an operator, with a reason and an end. An empty ``pool`` means all pools."""

    pool: str
    owner: str
    reason: str
    since: float
    until: float


@dataclass(frozen=True, slots=True)
class Proposal:
    """A switch that waits for an operator's approval."""

    id: str
    pool: str
    source: tuple[str, ...]
    target: tuple[str, ...]
    code: str
    sentence: str
    created_at: float
    expires_at: float
    denied_by: str = ""

    @property
    def denied(self) -> bool:
        """Whether an operator denied it, which blocks the same proposal until it expires."""
        return bool(self.denied_by)
