"""Workflow runs with their jobs, as a search for stranded jobs reads them."""

import math
from collections.abc import Mapping
from dataclasses import dataclass

from monitor.model.github import Job, Run

RunsAtWork = Mapping[tuple[str, str], frozenset[Run]]
"""The runs that have a job on a cluster's runners, by namespace and name of the AutoscalingRunnerSet."""

_HARMLESS = frozenset({"success", "skipped", "neutral"})
_UNSUCCESSFUL = frozenset({"cancelled", "failure", "timed_out"})


def never_ran(job: Job) -> bool:
    """Return whether a job was cancelled or failed without having had a runner."""
    return job.status == "completed" and job.started_at is None and job.conclusion in _UNSUCCESSFUL


@dataclass(frozen=True, slots=True)
class RunJobs:
    """A workflow run, and the newest execution of each of its jobs.

    Attributes:
        repository: full name.
        conclusion: empty until the run has ended.
        attempt: starts at 1, and grows with each re-run.
        superseded: whether a newer run of its workflow, event and branch was seen for another commit.
        on_runner: whether a cluster shows one of its jobs on a runner, although GitHub lists none as running.
    """

    repository: str
    id: int
    jobs: tuple[Job, ...]
    conclusion: str = ""
    attempt: int = 1
    superseded: bool = False
    on_runner: bool = False

    @property
    def key(self) -> Run:
        """Its repository and id."""
        return self.repository, self.id

    @property
    def running(self) -> int:
        """Number of its jobs that have a runner now."""
        return sum(job.status == "in_progress" for job in self.jobs)

    @property
    def started_job_failed(self) -> bool:
        """Whether a job started and did not succeed. "Re-run failed jobs" would run that job a second time."""
        return any(
            job.status == "completed" and job.started_at is not None and job.conclusion not in _HARMLESS
            for job in self.jobs
        )


@dataclass(frozen=True, slots=True)
class RunQuery:
    """What a search reads.

    Attributes:
        repositories: full names of the repositories whose runs are listed.
        runs: runs to read in any case.
        since: runs that ended without success are read if they ended after this time.
        until: of the runs that were created later, only a few are read, to see where new jobs start.
        most: most runs whose jobs are read, as each takes a request.
    """

    repositories: tuple[str, ...] = ()
    runs: tuple[Run, ...] = ()
    since: float = 0.0
    until: float = math.inf
    most: int = 300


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
