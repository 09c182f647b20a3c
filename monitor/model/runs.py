"""Workflow runs with their jobs, as a search for stranded jobs reads them."""

import math
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from enum import Enum, auto

from monitor.model.github import Job, Run

RunsAtWork = Mapping[tuple[str, str], frozenset[Run]]
"""The runs that have a job on a cluster's runners, by namespace and name of the AutoscalingRunnerSet."""

DEFAULT_EVENTS = frozenset({"pull_request", "push", "schedule"})
"""Events whose runs may be re-run without a setting; ``push`` stands for a push to a branch."""

TAG = "tag"
UNKNOWN_PUSH = "unknown push"
"""In place of the event: the push of a tag, and one that may be of a tag or a branch."""

CANT_BE_RERUN = {
    "merge_group": "cancelling it removes its pull request from the merge queue, and a re-run does not put it back",
    "dynamic": "GitHub manages it and does not allow a re-run",
}
"""Events whose runs have to be started again, each with the reason."""

_RISKS = CANT_BE_RERUN | {
    TAG: "it is for a tag, and a re-run could publish an old version over a newer one",
    UNKNOWN_PUSH: "it may be for a tag, as not all of the repository's tags could be read",
}
_HARMLESS = frozenset({"success", "skipped", "neutral"})
_UNSUCCESSFUL = frozenset({"cancelled", "failure", "timed_out"})


def never_ran(job: Job) -> bool:
    """Return whether a job was cancelled or failed without having had a runner."""
    return job.status == "completed" and job.started_at is None and job.conclusion in _UNSUCCESSFUL


def matrix_of(job: Job) -> str:
    """Return the name of a job without the values of its matrix."""
    return job.name.partition(" (")[0]


def event_risk(event: str) -> str:
    """Return why a run of an event outside of ``DEFAULT_EVENTS`` is not re-run, as a clause."""
    return _RISKS.get(event) or f"its event is {event or 'unknown'}, and a re-run could repeat or undo newer work"


class Cancellation(Enum):
    """Why a job was cancelled, according to its annotations.

    ON_PURPOSE: by a user, a newer run or a timeout. INCIDENTAL: by its runner's end, or a failed job of its matrix.
    UNRECOGNISED: they say something else, or nothing. UNREADABLE: the credentials may not read them.
    """

    ON_PURPOSE = auto()
    INCIDENTAL = auto()
    UNRECOGNISED = auto()
    UNREADABLE = auto()


class NewerRun(Enum):
    """What a newer run means for a run: it does or may replace it, and does or may wait for its concurrency group."""

    NONE = auto()
    SUPERSEDES = auto()
    SUPERSEDES_AND_WAITS = auto()
    MAY_SUPERSEDE = auto()
    MAY_WAIT = auto()


@dataclass(frozen=True, slots=True)
class RunsOn:
    """A job's ``runs-on`` in its workflow file.

    Attributes:
        group: the runner group that it names; empty for none, None if an expression may name one.
        computed: whether it has an expression; ``variables`` are the case-folded names of those that it reads.
    """

    group: str | None = ""
    computed: bool = False
    variables: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class RunJobs:
    """A workflow run, and the newest execution of each of its jobs.

    Attributes:
        repository: full name.
        conclusion: empty until the run has ended.
        attempt: starts at 1, and grows with each re-run.
        newer: what the newer runs that were seen mean for it.
        on_runner: whether a cluster shows one of its jobs on a runner, although GitHub lists none as running.
        event: what started it; also ``TAG`` or ``UNKNOWN_PUSH``.
        workflow: path of its workflow file; ``commit`` is its SHA.
        usual: seconds that each job took in earlier runs of its workflow, by name; empty if they were not read.
    """

    repository: str
    id: int
    jobs: tuple[Job, ...]
    conclusion: str = ""
    attempt: int = 1
    newer: NewerRun = NewerRun.NONE
    on_runner: bool = False
    event: str = "push"
    workflow: str = ""
    commit: str = ""
    usual: Mapping[str, float] = field(default_factory=dict, compare=False)

    @property
    def key(self) -> Run:
        """Its repository and id."""
        return self.repository, self.id

    @property
    def running(self) -> int:
        """Number of its jobs that have a runner now."""
        return sum(job.status == "in_progress" for job in self.jobs)

    @property
    def superseded(self) -> bool:
        """Whether a newer run of its workflow, event and branch was seen for another commit."""
        return self.newer in {NewerRun.SUPERSEDES, NewerRun.SUPERSEDES_AND_WAITS}

    @property
    def cut_short(self) -> bool:
        """Whether it has ended by a cancellation. Its conclusion may not show that if a job had failed before."""
        return self.conclusion == "cancelled" or (
            bool(self.conclusion) and any(job.conclusion == "cancelled" for job in self.jobs)
        )

    def failed_besides(self, stranded: Collection[Job]) -> list[Job]:
        """Return the other jobs that ended without success. "Re-run failed jobs" would run them too."""
        ended = (job for job in self.jobs if job.status == "completed")
        return [job for job in ended if job.conclusion not in _HARMLESS and job not in stranded]

    def other_job_failed(self, stranded: Collection[Job]) -> bool:
        """Return whether another job ended without success."""
        return bool(self.failed_besides(stranded))


@dataclass(frozen=True, slots=True)
class RunQuery:
    """What a search reads.

    Attributes:
        repositories: full names of the repositories whose runs are listed.
        runs: runs to read in any case.
        since: runs that ended without success are read if they ended after this time.
        until: of the runs that were created later, only a few are read, to see where new jobs start.
        most: most runs whose jobs are read, as each takes a request.
        timed: whether to read the usual durations of the jobs, given a repository and the path of a workflow file.
    """

    repositories: tuple[str, ...] = ()
    runs: tuple[Run, ...] = ()
    since: float = 0.0
    until: float = math.inf
    most: int = 300
    timed: Callable[[str, str], bool] | None = None


@dataclass(frozen=True, slots=True)
class RunSearch:
    """The runs that a search has read.

    Attributes:
        unknown: what could not be read, each as a line of text.
        unread: requested or listed runs whose jobs could not be read.
        complete: the repositories whose runs were all read.
        requests: how many of its requests GitHub counted against the rate limit, at most.
    """

    runs: tuple[RunJobs, ...] = ()
    unknown: tuple[str, ...] = ()
    unread: frozenset[Run] = frozenset()
    complete: frozenset[str] = frozenset()
    requests: int = 0
