"""Decide whether the daemon re-runs jobs that lost their runner. Pure.

These jobs had started, so only the workflows in ``automation.rescue_lost_jobs`` qualify, and only on evidence from the
cluster that the runner was taken away. The run must also meet the rules for any other re-run, except that the jobs
which depend on a lost one may run again: the operator has declared that safe.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from monitor.decide import rescue_rules as rules
from monitor.decide.guard import Change, guard
from monitor.decide.situation import Situation
from monitor.model.fleet import Fleet, Member, Mode, Pool
from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.github import Job, Run
from monitor.model.losses import RunnerLoss
from monitor.model.rescue import RescuedRun
from monitor.model.runs import TAG, RunJobs
from monitor.model.settings import RescueSettings
from monitor.model.signal import not_before
from monitor.model.switch import place_of
from monitor.model.verdict import Assessment

MOST_RERUNS = 2
"""A run is not re-run once it has had more attempts than this, including those that users started."""


@dataclass(frozen=True, slots=True)
class LostRun:
    """A run with jobs whose runners were taken away, and the members that these runners belonged to."""

    key: Run
    losses: tuple[RunnerLoss, ...]
    members: tuple[Member, ...]

    @property
    def connection(self) -> str:
        """Name of its GitHub connection."""
        return self.members[0].gate.connection

    @property
    def pools(self) -> tuple[str, ...]:
        """Names of the pools of its members."""
        return tuple(sorted({member.pool for member in self.members}))

    def jobs_in(self, run: RunJobs) -> list[Job]:
        """Return the jobs of the run's newest attempt that were on these runners, and have not succeeded anyway."""
        runners = {loss.runner for loss in self.losses}
        return [job for job in run.jobs if job.runner in runners and job.conclusion != "success"]


def reruns_lost_jobs(pool: Pool, settings: RescueSettings) -> bool:
    """Return whether the daemon may re-run a pool's lost jobs."""
    return bool(settings.lost_jobs) and pool.policy.mode is not Mode.OBSERVE


def lost_runs(fleet: Fleet, assessment: Assessment, settings: RescueSettings) -> list[LostRun]:
    """Return the runs of the listed repositories whose runners were taken away, the earliest loss first."""
    found: dict[Run, LostRun] = {}
    for member in (one for pool in fleet.pools.values() if reruns_lost_jobs(pool, settings) for one in pool.members):
        for loss in assessment.flows.get(member.name, UNKNOWN_FLOW).losses:
            if loss.cause.taken_away and settings.lists_repository(loss.repository):
                key = loss.repository, loss.run_id
                known = found.get(key) or LostRun(key, (), ())
                found[key] = LostRun(key, (*known.losses, loss), tuple(dict.fromkeys((*known.members, member))))
    return sorted(found.values(), key=lambda run: min(loss.at for loss in run.losses))


def may_start(lost: LostRun, fleet: Fleet, assessment: Assessment, situation: Situation) -> bool:
    """Return whether the guard of every automatic change allows a re-run now."""
    return not guard(Change(fleet, lost.pools, assessment, situation, assessment.at))


def losing_pool(lost: LostRun, fleet: Fleet, assessment: Assessment, situation: Situation) -> str:
    """Return a pool of the run that keeps losing runners where it is open, so that a re-run may be lost too."""
    for name in lost.pools:
        state = situation.pools.get(name)
        opened = (member for member in fleet.pools[name].members if state is None or member.cluster in state.open)
        if any(assessment.flows.get(member.name, UNKNOWN_FLOW).losing for member in opened):
            return name
    return ""


def obstacle(lost: LostRun, run: RunJobs, settings: RescueSettings, now: float) -> str:
    """Return why an ended run with lost jobs is not re-run, as a clause that follows "because"; empty if it is."""
    jobs = lost.jobs_in(run)
    lost_at = {loss.runner: loss.at for loss in lost.losses}
    again = _to_rerun(lost, run)
    if run.conclusion != "failure" or any(job not in again for job in jobs):
        return "it was cancelled or timed out"
    if any(not not_before(_ended(job), lost_at[job.runner]) for job in jobs):
        return "its job had failed before it lost its runner"
    if run.attempt > MOST_RERUNS:
        return "it has already been re-run twice"
    if now - jobs[0].run_created_at > settings.max_age:
        return "the run is older than automation.rescue_max_age"
    if len(again) > 1 and run.other_job_failed(again):
        return "another job in the run failed and would be re-run too"
    return rules.excluded(run, settings) or rules.unsafe_event(run, settings) or rules.NEWER_RUN.get(run.newer, "")


def _to_rerun(lost: LostRun, run: RunJobs) -> list[Job]:
    """Return the lost jobs that failed, and the jobs that were cancelled because of that."""
    failed = [job for job in lost.jobs_in(run) if job.conclusion == "failure"]
    return [*failed, *_stopped_by(failed, run)]


def _stopped_by(lost: Sequence[Job], run: RunJobs) -> list[Job]:
    """Return the jobs that ``fail-fast`` cancelled after a lost job of their matrix. Its values follow the name."""
    failed_at = {job.name.partition(" (")[0]: job.completed_at or 0.0 for job in sorted(lost, key=_ended, reverse=True)}
    cancelled = (job for job in run.jobs if job.conclusion == "cancelled")
    return [job for job in cancelled if _ended(job) >= failed_at.get(job.name.partition(" (")[0], float("inf"))]


def _ended(job: Job) -> float:
    return job.completed_at or 0.0


def rerun_of(lost: LostRun, run: RunJobs) -> RescuedRun:
    """Return the re-run of a run's lost jobs before its first step."""
    jobs = lost.jobs_in(run)
    return RescuedRun(
        connection=lost.connection,
        repository=run.repository,
        id=run.id,
        place=place_of(jobs[0].url, run.repository),
        attempt=run.attempt,
        jobs=tuple(job.name for job in jobs),
        members=tuple(member.name for member in lost.members),
        ended=True,
        singly=run.other_job_failed(_to_rerun(lost, run)),
        tag=run.event == TAG,
        lost=True,
    )
