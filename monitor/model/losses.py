"""Jobs that lost their runner, and why."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum

KEPT_FOR = 6 * 3600.0
"""Seconds for which a loss is kept."""


class LossCause(StrEnum):
    """Why a job lost its runner. The values are part of the API, and counts are stored in this order."""

    NODE_GONE = "node-gone"
    EVICTED = "evicted"
    DRAINED = "drained"
    OUT_OF_MEMORY = "out-of-memory"
    OUT_OF_DISK = "out-of-disk"

    @property
    def taken_away(self) -> bool:
        """Whether the cluster removed the runner. A job that exceeds its own limits would do so again."""
        return self not in {LossCause.OUT_OF_MEMORY, LossCause.OUT_OF_DISK}


class LossState(StrEnum):
    """What has become of a lost job. The values are stored."""

    SEEN = "seen"
    """A cluster has shown the loss, and GitHub has not shown the end of the job."""
    AWAITS_RERUN = "awaits-rerun"
    """Its workflow is listed. Once its run has ended, it is re-run if the rules allow that."""
    RERUN = "rerun"
    """A stored request re-runs it."""
    LEFT = "left"
    """The daemon does not re-run it."""
    WITHDRAWN = "withdrawn"
    """The job has succeeded, so it was not lost."""


@dataclass(frozen=True, slots=True)
class RunnerLoss:
    """A runner whose pod ended during its job.

    Attributes:
        runner: its name, also at GitHub.
        repository: full name of the job's repository.
        ordinal: the value of ``RunnerEnds.total`` that includes this runner, in the process that saw it.
        counted_at: when it was added to the counters, which can't take it back; None while its job may succeed.
        left_because: why a job of a listed workflow is not re-run, as a clause that follows "because".
        job_id: GitHub's number for its job; 0 until GitHub has been asked.
        clean_exit: whether its runner exited with 0, so that its job may have ended normally.
    """

    runner: str
    at: float
    cause: LossCause
    repository: str
    run_id: int
    ordinal: int
    state: LossState = LossState.SEEN
    counted_at: float | None = None
    left_because: str = ""
    job_id: int = 0
    clean_exit: bool = False

    @property
    def job_may_run(self) -> bool:
        """Whether its job may still be running, because containers outlive a kubelet that has stopped."""
        undecided = self.counted_at is None and self.state is not LossState.WITHDRAWN
        return undecided and self.cause is LossCause.NODE_GONE

    @property
    def path(self) -> str:
        """The page of its job at GitHub, or else that of its run, without the server."""
        run = f"{self.repository}/actions/runs/{self.run_id}"
        return f"{run}/job/{self.job_id}" if self.job_id else run


@dataclass(frozen=True, slots=True)
class LostJobs:
    """The lost jobs of the last hours, as they are stored.

    Attributes:
        losses: by member name, oldest first.
        reruns: when each re-run of lost jobs in the last hour began.
        paused: why re-runs are waiting, by pool, as a clause that follows "because".
    """

    losses: Mapping[str, tuple[RunnerLoss, ...]] = field(default_factory=dict)
    reruns: tuple[float, ...] = ()
    paused: Mapping[str, str] = field(default_factory=dict)

    def changed(self, losses: Iterable[RunnerLoss]) -> "LostJobs":
        """Return a copy in which these losses replace the ones of the same runner."""
        new = {loss.runner: loss for loss in losses}
        by_member = {member: tuple(new.get(loss.runner, loss) for loss in own) for member, own in self.losses.items()}
        return replace(self, losses=by_member)

    def still_working(self) -> frozenset[str]:
        """Return the runners on lost nodes whose job GitHub has not ended."""
        return frozenset(loss.runner for own in self.losses.values() for loss in own if loss.job_may_run)


def confirmed(losses: Iterable[RunnerLoss], followed: LostJobs | None) -> list[RunnerLoss]:
    """Return the losses that may be stated as facts; ``followed`` is None in a command that polls only once.

    A job can finish within an eviction's grace period, so the daemon first asks GitHub about it.
    """
    if followed is None:
        return [loss for loss in losses if not (loss.job_may_run or loss.clean_exit)]
    return [loss for loss in losses if loss.counted_at is not None]


@dataclass(frozen=True, slots=True)
class RunSize:
    """How many jobs of one workflow run have recently started or ended in a scale set, and when the last did."""

    jobs: int
    active_at: float


@dataclass(frozen=True, slots=True)
class RunnerEnds:
    """How the runners of a scale set have ended since they were first watched.

    Attributes:
        scale_set: name of its AutoscalingRunnerSet.
        total: number of runners that have ended, for any reason.
        losses: those of the last hours that were lost with their job, oldest first.
        runs: the largest runs that have recently had jobs on them, largest first.
    """

    namespace: str
    scale_set: str
    total: int = 0
    losses: tuple[RunnerLoss, ...] = ()
    runs: tuple[RunSize, ...] = ()


LossCounts = tuple[int, ...]
"""Number of lost jobs for each ``LossCause``, in its order; empty if there are none."""


def count_losses(losses: Iterable[RunnerLoss]) -> LossCounts:
    """Return the number of losses for each cause."""
    causes = [loss.cause for loss in losses]
    return tuple(map(causes.count, LossCause)) if causes else ()


def by_cause(counts: LossCounts) -> dict[str, int]:
    """Return the counts by the value of their cause, without zeros."""
    return {cause.value: number for cause, number in zip(LossCause, counts, strict=False) if number}


def causes_text(counts: Mapping[str, int]) -> str:
    """Return the result of ``by_cause`` as text, the most frequent first: ``node gone: 3, evicted: 1``."""
    ordered = sorted(counts.items(), key=lambda item: -item[1])
    return ", ".join(f"{cause.replace('-', ' ')}: {number}" for cause, number in ordered)
