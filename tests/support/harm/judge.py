"""Compare what happened to the same jobs with and without the daemon. It reads only the simulator's job log."""

import math
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass

from monitor.sim.jobs import HELD, Job
from monitor.sim.world import World

WAIT_FACTOR, WAIT_MARGIN = 1.25, 30.0
"""With the daemon, jobs may wait a quarter longer plus 30 job-minutes: room for bad luck and for the time to react."""

FAILURE_MARGIN, FAILURE_SHARE = 3, 0.1
"""More failures are harm if they exceed both margins. The share matters because more jobs end when more can run."""

LOST_AFTER = 600.0
"""Seconds after which a cancelled job without another attempt is lost."""

JobKey = tuple[str, float, str, int]
"""Identifies a job in both plays: labels, creation time, name, and a number among equal ones."""


@dataclass(frozen=True)
class Totals:
    """What users got.

    Attributes:
        minutes: job-minutes waited, each job from its first attempt.
        ended: jobs that ran to an end, of which ``failed`` failed.
        twice: jobs that started in more than one attempt.
        lost: jobs that were cancelled, not by their author, and never re-run.
    """

    minutes: float
    ended: int
    failed: int
    twice: int
    lost: int


@dataclass(frozen=True)
class Wait:
    """The time from a job's first attempt until it started or its author withdrew it; infinite if neither happened.

    Attributes:
        routable: False for a canary, and for a job whose labels no scale set has, which is its author's problem.
    """

    pool: str
    since: float
    until: float
    routable: bool = True


class JobLog:
    """Every attempt of every user's job.

    Args:
        same_as: the log of the other play. Its durations are copied, because the daemon changes the random draws.
    """

    def __init__(self, world: World, same_as: "JobLog | None" = None) -> None:
        self._world = world
        self._attempts: dict[tuple[int, str], dict[int, Job]] = defaultdict(dict)
        self._canaries: dict[int, Job] = {}
        self._planned = same_as.durations if same_as else {}
        self.durations: dict[JobKey, float] = {}
        for job in world.jobs.live():
            self._see(job)
        world.github.watchers.append(self._see)

    def _see(self, job: Job) -> None:
        if job.canary:
            self._canaries[job.id] = job
        if job.ghost or job.canary or job.state in HELD:
            return
        attempts = self._attempts[job.run_id, job.name]
        if not attempts:
            key = (",".join((*job.runs_on, job.pinned)), round(job.created_at, 3), job.name, 0)
            while key in self.durations:
                key = (*key[:3], key[3] + 1)
            job.duration = self.durations[key] = self._planned.get(key, job.duration)
        attempts[job.attempt] = job

    def totals(self, *, reruns_lost: bool = False) -> Totals:
        """Return the totals until now. With ``reruns_lost``, the operator wants interrupted jobs to run again."""
        jobs = [[attempts[number] for number in sorted(attempts)] for attempts in self._attempts.values()]
        ran = [last for *_, last in jobs if last.started_at is not None and last.completed_at is not None]
        return Totals(
            minutes=sum(map(self._waited, jobs)) / 60,
            ended=len(ran),
            failed=sum(job.conclusion == "failure" for job in ran),
            twice=sum(_starts(attempts, reruns_lost) > 1 for attempts in jobs),
            lost=sum(self._lost(last) for *_, last in jobs),
        )

    def waits(self, pools: Sequence[str]) -> list[Wait]:
        """Return the wait of each job. One that asks for further labels belongs to the first pool."""
        jobs = [[attempts[number] for number in sorted(attempts)] for attempts in self._attempts.values()]
        # The attempts after an interrupted one wait again.
        jobs += [own[number + 1 :] for own in jobs for number, job in enumerate(own[:-1]) if job.interrupted]
        jobs += [[canary] for canary in self._canaries.values()]
        return [_wait(attempts, pools) for attempts in jobs]

    def _waited(self, attempts: list[Job]) -> float:
        return min(_end_of_wait(attempts), self._world.now) - attempts[0].queued_at

    def _lost(self, job: Job) -> bool:
        cancelled = job.conclusion == "cancelled" and job.withdrawn_at is None
        by_itself = job.outcome == "cancelled" and job.started_at is not None
        return cancelled and not by_itself and self._world.now - job.completed_at > LOST_AFTER


def _starts(attempts: list[Job], reruns_lost: bool) -> int:
    return sum(job.started_at is not None and not (reruns_lost and job.interrupted) for job in attempts)


def _end_of_wait(attempts: list[Job]) -> float:
    ends = (at for job in attempts for at in (job.waited_until, job.withdrawn_at) if at is not None)
    return min(ends, default=math.inf)


def _wait(attempts: list[Job], pools: Sequence[str]) -> Wait:
    job = attempts[0]
    pool = next((pool for pool in pools if any(label.startswith(pool) for label in job.labels)), pools[0])
    return Wait(pool, job.queued_at, _end_of_wait(attempts), not job.canary and "self-hosted" not in job.labels)


def harm(ours: Totals, alone: Totals, *, restricted: bool = False) -> list[str]:
    """Return how users are worse off with the daemon (``ours``) than without it; empty if they are not.

    Args:
        restricted: an operator's command or setting forbids a remedy, so longer waits are not the daemon's doing.
    """
    found = []
    if not restricted and ours.minutes > alone.minutes * WAIT_FACTOR + WAIT_MARGIN:
        found.append(f"jobs waited {ours.minutes:.0f} minutes, and {alone.minutes:.0f} without the daemon")
    share, usual = (totals.failed / max(1, totals.ended) for totals in (ours, alone))
    if ours.failed > alone.failed + FAILURE_MARGIN and share > usual + FAILURE_SHARE:
        found.append(f"{ours.failed} jobs failed, and {alone.failed} without the daemon")
    if ours.twice > alone.twice:
        found.append(f"{ours.twice} jobs ran twice, and {alone.twice} without the daemon")
    if ours.lost > alone.lost:
        found.append(f"{ours.lost} jobs were lost, and {alone.lost} without the daemon")
    return found
