"""What GitHub and the clusters show of one job, and where it is."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from urllib.parse import urlsplit

from monitor.model.github import Job, RunnerGroup
from monitor.model.kubernetes import Controller, Listener, RunnerTrouble, ScaleSet
from monitor.model.pipeline import UNKNOWN_PIPELINE, Pipeline
from monitor.model.text import quoted


class JobState(StrEnum):
    """Where a job is. The values are part of the API.

    HELD: it can't have a runner yet. QUEUED: no scale set is known to have it. UNROUTABLE: no scale set may take it.
    ASSIGNED: a scale set has asked for a runner, or is at its limit. STRANDED: it is assigned to a scale set that will
    not run it. LOST: its runner is gone. GHOST: GitHub lists it as queued, but no scale set requests a runner for it.
    """

    HELD = "held"
    QUEUED = "queued"
    UNROUTABLE = "unroutable"
    ASSIGNED = "assigned"
    RUNNING = "running"
    STRANDED = "stranded"
    LOST = "lost"
    GHOST = "ghost"
    FINISHED = "finished"


class Stage(StrEnum):
    """What a job needs next. The values are part of the API.

    NOT_SERVED: a scale set that may take it. QUEUED: a runner; no fault is known. BLOCKED: a fix of the scale set that
    should run it. STRANDED, LOST: a re-run.
    """

    APPROVAL = "approval"
    CONCURRENCY = "concurrency"
    CREATED = "created"
    NOT_SERVED = "not-served"
    QUEUED = "queued"
    BLOCKED = "blocked"
    STRANDED = "stranded"
    RUNNING = "running"
    LOST = "lost"
    ENDED = "ended"


@dataclass(frozen=True, slots=True)
class WorkflowFile:
    """One version of a workflow file.

    Attributes:
        repository: full name of the repository that has it.
        path: such as ``.github/workflows/ci.yml``.
        refs: names that a runner group may use for this version: branch, tag or commit. Empty if unknown.
        commit: empty if unknown.
    """

    repository: str
    path: str
    refs: frozenset[str] = frozenset()
    commit: str = ""


@dataclass(frozen=True, slots=True)
class WorkflowRun:
    """The run of a job.

    Attributes:
        repository: full name; ``private`` and ``repository_id`` belong to it.
        status: as for a job; ``conclusion`` is empty until it has ended.
        workflow: its own workflow file, None if unknown; ``called`` are the reusable workflows that it calls.
        changed_at: when it last changed.
        event: what started it.
    """

    id: int
    repository: str
    repository_id: int
    private: bool
    url: str
    status: str
    conclusion: str = ""
    workflow: WorkflowFile | None = None
    called: tuple[WorkflowFile, ...] = ()
    changed_at: float = 0.0
    event: str = "push"

    @property
    def host(self) -> str:
        """Host and port of its GitHub."""
        return urlsplit(self.url).netloc

    @property
    def place(self) -> str:
        """Its repository, with the host before it unless that is github.com."""
        return self.repository if self.host in {"", "github.com"} else f"{self.host}/{self.repository}"

    @property
    def gh_repository(self) -> str:
        """Its repository in the form that ``gh -R`` needs, quoted for the shell."""
        return quoted(self.place)

    def files_of(self, job: Job) -> tuple[WorkflowFile, ...]:
        """Return the files that may define a job. GitHub names the job of a called workflow ``CALLER / NAME``."""
        own = (self.workflow,) if self.workflow else ()
        return (*self.called, *own) if " / " in job.name else own


@dataclass(frozen=True, slots=True)
class Approval:
    """A deployment environment whose protection rules a run waits for.

    Attributes:
        reviewers: users and teams who may approve it; one is enough.
        until: when its wait timer ends; None without one.
    """

    environment: str
    reviewers: tuple[str, ...] = ()
    until: float | None = None


@dataclass(frozen=True, slots=True)
class RunAhead:
    """The run that holds the concurrency group that a job is waiting for.

    Attributes:
        job: name of the run's job that holds it; empty if the whole run does.
    """

    run_id: int
    name: str
    url: str
    job: str = ""


@dataclass(frozen=True, slots=True)
class ListedRunner:
    """A self-hosted runner, as GitHub lists it."""

    name: str
    online: bool
    busy: bool


@dataclass(frozen=True, slots=True)
class JobReading:
    """What GitHub shows of a job.

    Attributes:
        job: None if its run has no job yet.
        others: further unfinished jobs of the run.
        approvals: what it waits for in status ``waiting``.
        concurrency: name of the concurrency group that it waits for in status ``pending``; empty if unknown.
        ahead: run that is in this group now; None if unknown.
        groups: the runner groups that the repository's owner has or inherits; None if they could not be read.
        similar: recent jobs of the repository with the same labels that got a runner, newest first.
        newer: jobs of the repository with any labels that were queued after it, and got a runner.
        runners: the self-hosted runners that have its labels; read only if no scale set has them. None if that list
            is unknown, or incomplete and without a match.
        pinned: the runner group in its ``runs-on``; empty if it names none, None if unknown.
        runner_online: whether GitHub is connected to its runner; None if unknown.
        unknown: what could not be read, each as a line of text.
    """

    run: WorkflowRun
    job: Job | None
    others: tuple[Job, ...] = ()
    approvals: tuple[Approval, ...] = ()
    concurrency: str = ""
    ahead: RunAhead | None = None
    groups: tuple[RunnerGroup, ...] | None = None
    similar: tuple[Job, ...] = ()
    newer: tuple[Job, ...] = ()
    runners: tuple[ListedRunner, ...] | None = None
    pinned: str | None = None
    runner_online: bool | None = None
    unknown: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Fault:
    """The finding that holds up a scale set's jobs.

    Attributes:
        remedy: its first hint, with that hint's command.
        stops: whether the scale set has failed, so that it starts no job at all.
        evidence: the facts that it rests on.
    """

    code: str
    sentence: str
    remedy: tuple[str, ...] = ()
    stops: bool = True
    evidence: tuple[str, ...] = ()

    @classmethod
    def of(
        cls, code: str, sentence: str, hints: Sequence[str], evidence: Iterable[str] = (), *, stops: bool = True
    ) -> "Fault":
        """Return the fault of a finding. Hints that lead back to this answer, or need a daemon, are skipped."""
        steps = [hint for hint in hints if not hint.startswith("arc-monitor explain ")]
        return cls(code, sentence, tuple(steps[: 2 if steps and steps[0].endswith(":") else 1]), stops, tuple(evidence))


@dataclass(frozen=True, slots=True)
class MemberRecord:
    """The daemon's state for a member, which a single poll of its cluster can't show.

    Attributes:
        parked: the daemon has moved its scale set to a runner group that serves no job. ARC does not notice.
        closed_at: when a switch last closed its gate, and ``opened_at`` when one last opened it; None if none did in
            the last day.
        stranded: ids of the jobs that the daemon has found stranded on it.
        failed, lost, kept_up, assigned_at: as in ``assess.stranding.Holding``.
    """

    fault: Fault | None = None
    parked: bool = False
    closed_at: float | None = None
    opened_at: float | None = None
    stranded: frozenset[int] = frozenset()
    failed: bool = False
    lost: bool = False
    kept_up: float | None = None
    assigned_at: float | None = None


@dataclass(frozen=True, slots=True)
class InstalledScaleSet:
    """A scale set in a cluster, with the details that matter for a queued job.

    Attributes:
        kubectl: the command ``kubectl`` with the options for this cluster.
        listens: whether its listener runs; None if unknown.
        wanted: runners that its listener asks for, None if unknown; ``running`` of them run.
        pending: runners that ARC has created, and that don't run yet.
        busy: running runners that have a job; None if unknown.
        started_at: earliest possible start of its newest job; None if unknown.
        runner_set: name of its EphemeralRunnerSet; empty if it has none.
        controller: the one that watches its namespace; None if unknown.
        troubles: why runners do not run.
        member: name of its configured member, ``pool@cluster``; empty if it has none.
        silent: its cluster does not respond. If it can't be read, ``scale_set`` has only the configured values.
    """

    cluster: str
    scale_set: ScaleSet
    kubectl: str
    listens: bool | None = None
    wanted: int | None = 0
    running: int = 0
    pending: int = 0
    busy: int | None = None
    started_at: float | None = None
    runner_set: str = ""
    controller: Controller | None = None
    troubles: tuple[RunnerTrouble, ...] = ()
    fault: Fault | None = None
    member: str = ""
    record: MemberRecord = MemberRecord()
    silent: bool = False
    listener: Listener | None = None
    pipeline: Pipeline = UNKNOWN_PIPELINE

    @property
    def title(self) -> str:
        """Its name and cluster, for sentences."""
        return f"{self.scale_set.scale_set_name} in cluster {self.cluster}"


@dataclass(frozen=True, slots=True)
class RunnerTrace:
    """What a cluster still has of a job's runner: its EphemeralRunner, its pod, or only their Events.

    Attributes:
        exists: whether the EphemeralRunner exists.
        node, image: empty if unknown.
        end: why it does not run any more, such as ``OOMKilled``; empty if it runs or nothing is recorded.
        events: warnings that Kubernetes recorded about the pod in the last hour, oldest first.
        job_pod: why the pod that it created for its job has not started; None if there is no such pod.
        out_of_memory: name of another container of its pod that has run out of memory, such as ``dind``.
    """

    cluster: str
    namespace: str
    name: str
    exists: bool
    node: str = ""
    image: str = ""
    end: str = ""
    events: tuple[str, ...] = ()
    job_pod: RunnerTrouble | None = None
    out_of_memory: str = ""


@dataclass(frozen=True, slots=True)
class ClusterReading:
    """What the clusters show of a job.

    Attributes:
        clusters: names of those that were read.
        unread: reason by name of each that could not be read.
        silent: names of those that do not respond at all and whose scale sets are unknown.
        trace: the job's runner; None if no cluster has a trace of it.
        deleting: the scale sets that are being deleted, each with its cluster. They are not in ``scale_sets``.
    """

    clusters: tuple[str, ...] = ()
    scale_sets: tuple[InstalledScaleSet, ...] = ()
    unread: Mapping[str, str] = field(default_factory=dict)
    silent: tuple[str, ...] = ()
    trace: RunnerTrace | None = None
    deleting: tuple[tuple[str, ScaleSet], ...] = ()


@dataclass(frozen=True, slots=True)
class Option:
    """A scale set that has the job's labels, or some of them.

    Attributes:
        refusal: why GitHub never gives it the job; empty if it may.
        trouble: why it can't start a runner now; empty if it can.
        counts: its runner pipeline in one line; empty if that is unknown, or it can't get the job.
    """

    cluster: str
    name: str
    group: str
    refusal: str = ""
    trouble: str = ""
    counts: str = ""


@dataclass(frozen=True, slots=True)
class JobPlace:
    """Where a job is, and why.

    Attributes:
        sentence: the answer in one sentence.
        facts: details, one line each.
        following: what happens next without intervention.
        step: the one thing to do: a command, or a sentence, which may introduce a command; () if there is nothing.
        stuck: whether there is no sign that it will proceed soon without intervention.
        options: the scale sets that could take it, and why others can't.
        unknown: what could not be found out.
        cluster, scale_set: where the job is, or should run; empty if unknown. ``member`` is that place's member.
        cause: why that scale set does not run it, without any detail of the job; ``finding`` is the finding's code.
        certain: False if the place is the most likely one, and not a proven one.
        expected_by: when to stop waiting and ask again; None if ``stuck``, or if it is not waiting.
        waited: where the wait of a job that has ended went, as one of the ``facts``; empty if unknown.
        waited_for: the largest part of that wait, without its length, such as ``for a node``.
        rerun: what has become of the re-run of a job that lost its runner; empty if a person has to start one.
    """

    stage: Stage
    sentence: str
    facts: tuple[str, ...] = ()
    following: str = ""
    step: tuple[str, ...] = ()
    stuck: bool = False
    options: tuple[Option, ...] = ()
    unknown: tuple[str, ...] = ()
    state: JobState = JobState.QUEUED
    cluster: str = ""
    scale_set: str = ""
    member: str = ""
    cause: str = ""
    finding: str = ""
    certain: bool = True
    expected_by: float | None = None
    waited: str = ""
    waited_for: str = ""
    rerun: str = ""

    def expected(self, by: float, now: float) -> "JobPlace":
        """Return the answer with a time limit: waiting is advised until ``by``, and the job is stuck after that."""
        return replace(self, stuck=now >= by, expected_by=by if now < by else None)
