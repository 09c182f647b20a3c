"""Result of a poll of one GitHub connection, and the scale sets that may take a job.

A field that could not be read completely is None and has a ``UnreadPart``; a partial list is never used.

GitHub gives a job to a scale set that has all of the labels in its ``runs-on``, and ignores case. A scale set's
labels are its name and, from ARC 0.14 on, the chart's ``scaleSetLabels``. Several scale sets may match; which one
gets the job is unknown until a runner has it.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from enum import IntEnum, StrEnum
from functools import lru_cache

from monitor.model.fleet import Pool
from monitor.model.flow import JobCounts
from monitor.model.runner_versions import VersionEnd
from monitor.model.signal import Signal, UnreadPart


class Visibility(StrEnum):
    """Which repositories a runner group serves (REST ``visibility``)."""

    SELECTED = "selected"
    ALL = "all"
    PRIVATE = "private"


@dataclass(frozen=True, slots=True, order=True)
class Repository:
    """A repository, with the fields that a runner group's access list needs.

    An enterprise's groups list organisations instead; ``full_name`` is then the organisation's login.
    """

    id: int
    full_name: str


@dataclass(frozen=True, slots=True)
class RunnerGroup:
    """A runner group of an organisation.

    Attributes:
        repositories: the access list, None if it was not read; () for a group that is not ``selected``.
        inherited: whether it belongs to the enterprise and is read-only here.
        workflow_restrictions_read_only: whether the restriction to workflows is read-only here.
    """

    id: int
    name: str
    visibility: Visibility
    default: bool = False
    inherited: bool = False
    allows_public_repositories: bool = False
    restricted_to_workflows: bool = False
    selected_workflows: tuple[str, ...] = ()
    repositories: tuple[Repository, ...] | None = None
    workflow_restrictions_read_only: bool = False


@dataclass(frozen=True, slots=True)
class Variable:
    """An Actions variable, of an organisation or of a repository.

    Attributes:
        visibility: which repositories may read it; None for a repository's variable.
        hidden_in: full names of repositories with a variable of the same name, which overrides it; None if unknown.
    """

    name: str
    value: str
    visibility: Visibility | None = None
    hidden_in: tuple[str, ...] | None = None


@dataclass(frozen=True, slots=True)
class RunnerCounts:
    """Runners of one group as listed by GitHub. Zero is healthy for an idle scale set that scales to zero.

    Attributes:
        busy_ids: ids of the busy runners; an ephemeral runner runs one job, so a new id means that a job has started.
        online_ids: ids of the online runners, busy or not; ``offline_ids`` of the others, including those that never
            started.
        versions: newest version of the online runners, by name of their EphemeralRunnerSet.
        lost: ids of the runners that are offline and still have a job, by name of their EphemeralRunnerSet.
        working_in: number of the online runners that have a job, by name of their EphemeralRunnerSet.
    """

    group: str
    online: int
    busy: int
    offline: int
    busy_ids: frozenset[int] = frozenset()
    online_ids: frozenset[int] = frozenset()
    offline_ids: frozenset[int] = frozenset()
    versions: Mapping[str, str] = field(default_factory=dict)
    lost: Mapping[str, frozenset[int]] = field(default_factory=dict)
    working_in: Mapping[str, int] = field(default_factory=dict)

    @property
    def total(self) -> int:
        """Number of listed runners, including offline ones."""
        return self.online + self.offline

    @property
    def working(self) -> int:
        """Number of busy runners that are online: a lost runner stays busy until GitHub gives up its job."""
        return self.busy - len(self.busy_ids & self.offline_ids)


@dataclass(frozen=True, slots=True)
class QueuedJobs:
    """Queued jobs that a scale set may take, from the repositories that are read and from webhooks.

    Attributes:
        label: the scale set's name.
        contested: label lists of jobs that scale sets of other pools may take too, as they have the same labels.
        own: number of the other jobs, the oldest since ``own_oldest_at``; only set if some are contested.
        created: when they were queued, oldest first; an even sample if there are many, () if unknown.
        partial: more jobs may be queued, as a limit was reached, a source is incomplete, or the chosen repositories
            have only a part of the pool's jobs; ``count`` is a lower bound.
        reused: some are from an earlier reading, because the request budget is spent, and may have started since.
        not_before: none was queued earlier. The other times are later for jobs that were first read after a gap.
    """

    label: str
    count: int
    oldest_at: float | None
    urls: tuple[str, ...] = ()
    contested: tuple[tuple[str, ...], ...] = ()
    own: int = 0
    own_oldest_at: float | None = None
    created: tuple[float, ...] = ()
    partial: bool = False
    reused: bool = False
    not_before: float = 0.0

    def between(self, begin: float, end: float) -> "QueuedJobs":
        """Return the jobs that were queued after ``begin`` and no later than ``end``; all if that is unknown."""
        if not self.created or (begin < self.created[0] and self.created[-1] <= end):
            return self
        return self._only(tuple(at for at in self.created if begin < at <= end))

    def without_oldest(self, jobs: int) -> "QueuedJobs":
        """Return all but so many of the oldest jobs; all if their times are unknown."""
        if not self.created or not jobs:
            return self
        return self._only(self.created[jobs * len(self.created) // self.count :])

    def _only(self, found: tuple[float, ...]) -> "QueuedJobs":
        if not found:
            return QueuedJobs(self.label, 0, None, partial=self.partial)
        share = len(found) / len(self.created)
        own = round(self.own * share)
        return replace(
            self,
            count=max(1, round(self.count * share)),
            oldest_at=found[0],
            own=own,
            own_oldest_at=max(self.own_oldest_at or 0.0, found[0]) if own else None,
            created=found,
        )


MOST_READ = 10
"""No repository is chosen beyond this number, including the listed ones. Each takes about 11 requests a minute."""


@dataclass(frozen=True, slots=True)
class ReadRepositories:
    """The repositories whose queued jobs are read, by full name.

    Attributes:
        listed: the sentinel repositories of the configuration.
        chosen: those that the daemon has added.
        skipped: those that it would add, but can't read.
        share: fraction of the pools' recent jobs that came from the first two; None before a job was seen.
        automatic: whether the daemon adds any.
    """

    listed: tuple[str, ...] = ()
    chosen: tuple[str, ...] = ()
    skipped: tuple[str, ...] = ()
    share: float | None = None
    automatic: bool = False


@dataclass(frozen=True, slots=True)
class PoolTraffic:
    """The jobs that a pool has started, with less weight for older ones. This is also the stored form.

    Attributes:
        at: when the weights were last reduced.
        total: weight of all jobs, including those of repositories that are no longer among ``jobs``.
        jobs: weight by full name of the repository.
    """

    at: float
    total: float
    jobs: Mapping[str, float]


@dataclass(frozen=True, slots=True)
class JobKind:
    """Queued jobs with the same ``runs-on``.

    Attributes:
        labels: case-folded; empty if it names only a runner group.
        members: names of the members that can take them; empty if their runner group is unknown.
        restricted: whether they can't go to every member of their pool.
        untried: those of ``members`` in whose runner group no job with these labels was seen to start.
    """

    labels: tuple[str, ...]
    members: tuple[str, ...]
    jobs: QueuedJobs
    restricted: bool = False
    untried: tuple[str, ...] = ()


def scale_set_key(group: str, name: str) -> str:
    """Return the key of a scale set in a runner group; GitHub ignores case in both names."""
    return f"{group}/{name}".casefold()


@dataclass(frozen=True, slots=True)
class JobFeed:
    """What ``workflow_job`` webhooks have reported about an organisation's jobs since this process started.

    Deliveries may be lost, late or out of order, and earlier jobs are unknown, so a missing delivery proves nothing.

    Attributes:
        since: when the first delivery arrived; None before it.
        heard_at: when the newest one arrived; None before the first.
        whole: whether deliveries have arrived for long enough, and recently, to conclude that a label without a known
            job has no queued jobs.
        waiting: number of queued jobs for watched scale sets that were reported or confirmed recently.
        starts: by runner group, when its newest job started, by our clock.
        created: by runner group, when the newest job that started there was created, without canaries.
        ended: by runner group, its finished jobs; ``by_scale_set`` has the same by ``scale_set_key``.
        deliveries: number of accepted deliveries; ``refused`` of those with an invalid signature or form.
    """

    since: float | None = None
    heard_at: float | None = None
    whole: bool = False
    waiting: int = 0
    starts: Mapping[str, float] = field(default_factory=dict)
    created: Mapping[str, float] = field(default_factory=dict)
    ended: Mapping[str, JobCounts] = field(default_factory=dict)
    deliveries: int = 0
    refused: int = 0
    by_scale_set: Mapping[str, JobCounts] = field(default_factory=dict)


Run = tuple[str, int]
"""A workflow run: full name of its repository, and its id."""


@dataclass(frozen=True, slots=True)
class DispatchedRun:
    """A dispatched workflow run.

    Attributes:
        request: GitHub's request id.
        url: web address of the run; empty if GitHub did not return it.
    """

    request: str
    url: str = ""


@dataclass(frozen=True, slots=True)
class Job:
    """A job of a workflow run.

    Attributes:
        repository: full name.
        status: ``queued``, ``in_progress``, ``completed``, or ``waiting``, ``pending`` or ``requested`` while it can't
            have a runner.
        created_at: when it was created; ``run_created_at`` when its run was.
        run_changed_at: when its run changed last, as it does when the job is approved; 0 if unknown.
        group: name of the runner group that runs it; empty while it has no runner.
        begun: whether a job of its run has ever had a runner, including this job; ``running`` is how many others run
            now.
        runner: name of its runner, which is also the name of ARC's EphemeralRunner and of its pod; empty without one.
        started_at: when a runner started it; None without one.
        conclusion: result of a completed job, such as ``failure``.
    """

    id: int
    run_id: int
    repository: str
    name: str
    status: str
    labels: tuple[str, ...]
    created_at: float
    run_created_at: float
    run_changed_at: float = 0.0
    begun: bool = False
    running: int = 0
    group: str = ""
    url: str = ""
    runner: str = ""
    started_at: float | None = None
    completed_at: float | None = None
    conclusion: str = ""


@dataclass(frozen=True, slots=True)
class RateBudget:
    """GitHub's primary rate limit from the newest response headers; ``reset_at`` in epoch seconds.

    Attributes:
        own: how many of the used requests this process has sent; None in recordings of older versions.
        reserve: below this many remaining requests, only what a switch depends on is read.
    """

    limit: int
    remaining: int
    reset_at: float
    own: int | None = field(default=None, compare=False)
    reserve: int = field(default=0, compare=False)

    @property
    def used_by(self) -> str:
        """The consumers of this hour's requests, as text."""
        used = self.limit - self.remaining
        if self.own is None:
            return f"{used} of {self.limit} requests used"
        return (
            f"{used} of {self.limit} requests used: {self.own} by this process, {used - self.own} by other clients "
            "with the same credentials"
        )


@dataclass(frozen=True, slots=True)
class ServiceGroup:
    """A runner group as returned by the Actions service."""

    id: int
    name: str
    default: bool = False


@dataclass(frozen=True, slots=True)
class ServiceStatistics:
    """The Actions service's counters of one scale set; None for missing ones.

    They can be outdated, and after incidents ``assigned`` has stayed too high indefinitely (ARC#4397), so they are
    never sufficient for a verdict.

    Attributes:
        available: queued jobs that no scale set has acquired.
        acquired: jobs that the listener has acquired.
        assigned: jobs assigned to the scale set, including running ones.
        running: jobs that its runners are running.
        registered: its runners; ``busy`` and ``idle`` are parts of them.
    """

    assigned: int | None = None
    running: int | None = None
    registered: int | None = None
    busy: int | None = None
    idle: int | None = None
    available: int | None = None
    acquired: int | None = None


@dataclass(frozen=True, slots=True)
class ServiceScaleSet:
    """A runner scale set as returned by the Actions service, which may differ from ARC's annotations.

    Attributes:
        group: name of its runner group; empty if the service omits it.
        labels: labels that jobs may use, including its name; None if the service omits them.
    """

    id: int
    name: str
    group_id: int
    group: str = ""
    statistics: ServiceStatistics = field(default_factory=ServiceStatistics)
    labels: tuple[str, ...] | None = None


@dataclass(frozen=True, slots=True)
class ScaleSetReading:
    """The Actions service's response for the scale set that a member needs.

    Attributes:
        group: the runner group that it should be in; ``name`` is its own name.
        found: the scale set, in whatever group it is; None if the service has none.
    """

    group: str
    name: str
    found: ServiceScaleSet | None

    @property
    def elsewhere(self) -> str:
        """The group that it is in, if that is not the right one; empty if it is, or if the group is unknown."""
        there = self.found.group if self.found else ""
        return "" if there.casefold() == self.group.casefold() else there


@dataclass(frozen=True, slots=True)
class GitHubObservation:
    """Result of one poll of one GitHub connection.

    Attributes:
        connection: its name in the configuration.
        groups: runner groups by name.
        runners: counts by group name, for the groups that pools use; each was read completely in this poll. A missing
            group is unknown. It has a gap, or is one of ``runners_skipped``.
        runners_skipped: groups whose runners were left out of this poll to save requests.
        lists_read_at: by group name, when an access list was last read whole. Only for long lists, of which each check
            reads the length and the first page, and for lists that are older than ``freshness`` to save requests.
        queue: queued jobs by scale set, from the sentinel repositories and ``feed``; None if neither is complete. A
            missing scale set is unknown; one without queued jobs has a count of zero.
        variables: the Actions variables that serve as gates, by name; None if one could not be read.
        version: GHES version from ``/meta``; empty otherwise.
        skew: our clock minus GitHub's ``Date`` header, in seconds.
        service: signal of the Actions service; None if the connection does not use it.
        scale_sets: the readable scale sets; None if there are none or the service is not used.
        feed: jobs known from webhooks; None if webhooks are off.
        runner_version_ends: until when GitHub accepts runner versions, by version; None if it has no data. Versions
            that were not looked up are missing.
        waits: by runner group, jobs of the sentinel repositories that were seen to have started since the last poll, by
            queue time, as in ``JobCounts.waits``.
        job_starts: when those jobs were queued and started, by ``scale_set_key`` and by the name of their runner.
            Jobs that several scale sets could have taken are left out.
        unroutable: by scale set, queued jobs of the sentinel repositories that name it among their labels and match no
            scale set; ``contested`` has their label lists.
        overtaken: by runner group, when the newest job of the sentinel repositories that started there was created,
            without canaries; as ``JobFeed.created``.
        outcomes: by ``scale_set_key``, how many ended runs of the sentinel repositories had a job that succeeded there,
            and how many had only failed ones. Runs are only counted while a member is in doubt.
        kinds: the queued jobs that are restricted or untried.
        member_queues: by member name, the jobs that it can take; only for the pools of restricted jobs.
        without_access: by scale set, queued jobs of the sentinel repositories that none of the pools' runner groups
            allows. They are not in ``queue``.
        held_jobs: ids of the jobs that this poll saw waiting for an approval or for their turn, not for a runner.
        listed_after_start: by ``scale_set_key``, for how many seconds in total GitHub went on listing the jobs of
            ``job_starts`` as queued.
        repositories: those whose jobs are read. Above, "sentinel repositories" includes the chosen ones.
        canary_starts: by ``scale_set_key``, when the newest canary job started that this process has read.
        lists_may_hide_everything: these credentials have seen no entry on any access list, and GitHub may leave out
            the repositories to which they have no access.
    """

    connection: str
    at: float
    signal: Signal
    groups: Mapping[str, RunnerGroup] | None = None
    runners: Mapping[str, RunnerCounts] | None = None
    queue: Mapping[str, QueuedJobs] | None = None
    variables: Mapping[str, Variable] | None = None
    budget: RateBudget | None = None
    version: str = ""
    skew: float | None = None
    gaps: tuple[UnreadPart, ...] = ()
    service: Signal | None = None
    scale_sets: tuple[ScaleSetReading, ...] | None = None
    feed: JobFeed | None = None
    runner_version_ends: Mapping[str, VersionEnd | None] = field(default_factory=dict)
    waits: Mapping[str, tuple[int, ...]] = field(default_factory=dict)
    overtaken: Mapping[str, float] = field(default_factory=dict)
    unroutable: Mapping[str, QueuedJobs] = field(default_factory=dict)
    runners_skipped: tuple[str, ...] = ()
    job_starts: Mapping[str, Mapping[str, tuple[float, float]]] = field(default_factory=dict)
    lists_read_at: Mapping[str, float] = field(default_factory=dict)
    outcomes: Mapping[str, JobCounts] = field(default_factory=dict)
    kinds: tuple[JobKind, ...] = ()
    member_queues: Mapping[str, QueuedJobs] = field(default_factory=dict)
    without_access: Mapping[str, QueuedJobs] = field(default_factory=dict)
    held_jobs: tuple[int, ...] = ()
    listed_after_start: Mapping[str, float] = field(default_factory=dict)
    repositories: ReadRepositories | None = None
    canary_starts: Mapping[str, float] = field(default_factory=dict)
    lists_may_hide_everything: bool = False


def pool_queues(pool: Pool, queue: Callable[[str], QueuedJobs | None]) -> list[QueuedJobs]:
    """Return a pool's queues without listing a job twice; ``queue`` returns the one of a scale set."""
    members = (member for member in pool.members if not member.namesake)
    found = [(member.queue_name, jobs) for member in members if (jobs := queue(member.scale_set)) is not None]
    return list(dict(sorted(found, key=lambda pair: pair[1].count)).values())


class ServiceStatus(StrEnum):
    """A component's state on GitHub's status page."""

    OPERATIONAL = "operational"
    DEGRADED = "degraded_performance"
    PARTIAL_OUTAGE = "partial_outage"
    MAJOR_OUTAGE = "major_outage"
    MAINTENANCE = "under_maintenance"


@dataclass(frozen=True, slots=True)
class StatusObservation:
    """Result of one poll of the status page.

    Attributes:
        components: state by name of the watched components, as far as they are known.
        incidents: unresolved incidents that concern a watched component: name, impact, state and components as text.
    """

    at: float
    signal: Signal
    components: Mapping[str, ServiceStatus] = field(default_factory=dict)
    incidents: tuple[str, ...] = ()


FurtherLabels = Mapping[str, frozenset[str] | None]
"""Further labels of scale sets by member name, in lower case; None or missing if they were not read."""


class Need(IntEnum):
    """How much GitHub's list of a member's runners is needed.

    ``LOW``: its cluster is reachable and shows no problem. ``DOUBT``: it has a problem, is an overflow, or a switch
    waits for a job there.
    ``URGENT``: a failover depends on it, because its cluster is unreachable, or it is failing while its gate is open.
    """

    LOW = 0
    DOUBT = 1
    URGENT = 2


Needs = Mapping[str, Need]
"""By name of a cluster or a member; ``LOW`` for all others."""

_KEPT = 4096


def folded(labels: Iterable[str]) -> frozenset[str]:
    """Return case-folded labels. Equal sets are one object: a fleet has thousands, most of them alike."""
    return _folded(tuple(labels))


@lru_cache(maxsize=4096)
def _folded(labels: tuple[str, ...]) -> frozenset[str]:
    return frozenset(label.casefold() for label in labels)


@dataclass(frozen=True, slots=True)
class Candidates:
    """Names of the scale sets that may take a job.

    Attributes:
        fit: scale sets with all labels of the job.
        unread: scale sets with unknown labels, which may match too.
        pools: pools of the scale sets in ``fit``.
    """

    fit: frozenset[str] = frozenset()
    unread: frozenset[str] = frozenset()
    pools: frozenset[str] = frozenset()

    def __bool__(self) -> bool:
        return bool(self.fit or self.unread)


class JobRouting:
    """Finds scale sets of one connection by the labels of a job.

    Args:
        scale_sets: name, pool and further labels of each; None for unknown labels.
        keys: the ``scale_set_key`` of each.
    """

    def __init__(self, scale_sets: Iterable[tuple[str, str, frozenset[str] | None]], keys: Iterable[str] = ()) -> None:
        self._keys = frozenset(keys)
        self._pools: dict[str, set[str]] = defaultdict(set)
        # Most scale sets of a fleet have the same further labels, or none.
        self._by_labels: dict[frozenset[str], dict[str, set[str]]] = defaultdict(lambda: defaultdict(set))
        unread: dict[str, set[str]] = defaultdict(set)
        for name, pool, labels in scale_sets:
            self._pools[name].add(pool)
            (unread if labels is None else self._by_labels[labels])[name.casefold()].add(name)
        read = {name for names in self._by_labels.values() for name in names}
        self._unread = {name: spelt for name, spelt in unread.items() if name not in read}
        self._found: dict[frozenset[str], Candidates] = {}

    @classmethod
    def of(cls, pools: Iterable[Pool], labels: FurtherLabels) -> "JobRouting":
        """Return the routing for pools.

        Unknown labels of a member are assumed to be those of its pool's other members.
        """
        found: list[tuple[str, str, frozenset[str] | None]] = []
        keys: list[str] = []
        for pool in pools:
            keys += (scale_set_key(member.gate.group, member.scale_set) for member in pool.members)
            read = [own for member in pool.members if (own := labels.get(member.name)) is not None]
            for member in pool.members:
                own = labels.get(member.name)
                likely = [own] if own is not None else dict.fromkeys(read) or [None]
                found += [(member.scale_set, pool.name, one) for one in likely]
        return cls(found, keys)

    @property
    def names(self) -> frozenset[str]:
        """Names of all scale sets."""
        return frozenset(self._pools)

    def candidates(self, asked: Iterable[str]) -> Candidates:
        """Return the scale sets that may take a job with these labels; none if it only names a runner group."""
        wanted = folded(asked)
        found = self._found.get(wanted)
        if found is None:
            if len(self._found) >= _KEPT:
                self._found.clear()
            found = self._found[wanted] = self._look(wanted) if wanted else Candidates()
        return found

    def ran_on(self, asked: Iterable[str], group: str) -> str:
        """Return the ``scale_set_key`` of a job with these labels that runs in a group; empty if that is ambiguous."""
        keys = {scale_set_key(group, name) for name in self.candidates(asked).fit}
        keys = keys & self._keys if len(keys) > 1 else keys
        return keys.pop() if len(keys) == 1 else ""

    def misaddressed(self, asked: Iterable[str]) -> frozenset[str]:
        """Return the scale sets that a job names among its labels, if no scale set may take it."""
        wanted = folded(asked)
        if self.candidates(wanted):
            return frozenset()
        return frozenset[str]().union(*(names.get(label, ()) for names in self._by_labels.values() for label in wanted))

    def contested(self, name: str, asked: Iterable[str]) -> bool:
        """Return whether a job with these labels, which the scale set ``name`` may take, may go to another pool too."""
        return len(self.candidates(asked).pools) > len(self._pools[name])

    def _look(self, wanted: frozenset[str]) -> Candidates:
        fit: set[str] = set()
        for labels, names in self._by_labels.items():
            rest = wanted - labels
            if not rest:
                fit.update(*names.values())
            elif len(rest) == 1:
                fit.update(names.get(next(iter(rest)), ()))
        # A job with a scale set's name among its labels is meant for it, whatever the other labels.
        fit.update(*(spelt for name, spelt in self._unread.items() if name in wanted))
        unread = frozenset[str]().union(*self._unread.values())
        return Candidates(frozenset(fit), unread - fit, frozenset[str]().union(*(self._pools[name] for name in fit)))
