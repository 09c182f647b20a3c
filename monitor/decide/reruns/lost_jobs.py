"""Decide whether the daemon re-runs jobs that lost their runner. Pure.

These jobs had started, so only the workflows in ``automation.rescue_lost_jobs`` qualify, and only on evidence from the
cluster that the runner was taken away. The run must also meet the rules for any other re-run, except that the jobs
which depend on a lost one may run again: the operator has declared that safe.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from monitor.decide.guard import Change, guard
from monitor.decide.reruns import rules
from monitor.decide.situation import Situation
from monitor.model.fleet import Fleet, Member, Mode, Pool
from monitor.model.flow import UNKNOWN_FLOW
from monitor.model.github import Job, Run
from monitor.model.losses import LossState, LostJobs, RunnerLoss
from monitor.model.rescue import RescuedRun
from monitor.model.runs import TAG, Cancellation, RunJobs
from monitor.model.settings import RescueSettings
from monitor.model.signal import not_before
from monitor.model.switch import place_of
from monitor.model.verdict import Assessment

MOST_RERUNS = 2
"""A run is not re-run once it has had more attempts than this, including those that users started."""

_ENDS_AFTER = ((0.0, 45.0), (540.0, 700.0))
"""Seconds from a loss to the end of its job: the runner reports within its grace period, or GitHub gives up on it."""

_OPEN = frozenset({LossState.SEEN, LossState.AWAITS_RERUN})


@dataclass(frozen=True, slots=True)
class LostRun:
    """A run with jobs that lost their runner, and the members that these runners belonged to.

    Attributes:
        listed: the member of each runner whose job may be re-run, if the settings also list the run's workflow.
    """

    key: Run
    losses: tuple[RunnerLoss, ...]
    members: tuple[Member, ...]
    listed: Mapping[str, Member]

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


def open_runs(fleet: Fleet, known: LostJobs, settings: RescueSettings) -> list[LostRun]:
    """Return the runs with lost jobs that are still followed, the earliest loss first."""
    found: dict[Run, LostRun] = {}
    for member in fleet.members:
        for loss in (loss for loss in known.losses.get(member.name, ()) if loss.state in _OPEN):
            key = loss.repository, loss.run_id
            run = found.get(key) or LostRun(key, (), (), {})
            allowed = reruns_lost_jobs(fleet.pools[member.pool], settings) and loss.cause.taken_away
            listed = {loss.runner: member} if allowed and settings.lists_repository(loss.repository) else {}
            members = tuple(dict.fromkeys((*run.members, member)))
            found[key] = LostRun(key, (*run.losses, loss), members, {**run.listed, **listed})
    return sorted(found.values(), key=lambda run: min(loss.at for loss in run.losses))


def to_rerun(lost: LostRun) -> LostRun | None:
    """Return a run with only the losses that await their re-run; None if it has none."""
    waiting = tuple(loss for loss in lost.losses if loss.state is LossState.AWAITS_RERUN and loss.runner in lost.listed)
    members = tuple(dict.fromkeys(lost.listed[loss.runner] for loss in waiting))
    return replace(lost, losses=waiting, members=members) if waiting else None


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


def obstacle(
    lost: LostRun, run: RunJobs, on_purpose: Mapping[int, Cancellation], settings: RescueSettings, now: float
) -> str:
    """Return why an ended run with lost jobs is not re-run, as a clause that follows "because"; empty if it is.

    Args:
        lost: the losses that await their re-run.
        run: as it was just read.
        on_purpose: by the id of each lost job that ended as cancelled, what GitHub says about that.
        settings: the limits of re-runs.
        now: current time.
    """
    jobs = lost.jobs_in(run)
    lost_at = {loss.runner: loss.at for loss in lost.losses}
    if Cancellation.ON_PURPOSE in on_purpose.values() or _cancelled(lost, run):
        return "it was cancelled or timed out"
    if Cancellation.UNRECOGNISED in on_purpose.values():
        return "it may have been cancelled on purpose. Check the job's annotations"
    if any(not not_before(_ended(job), lost_at[job.runner]) for job in jobs):
        return "its job had ended before it lost its runner"
    by_fail_fast = _stopped_by(_failed(run.jobs), run)
    unexplained = (job for job in jobs if on_purpose.get(job.id) is Cancellation.UNREADABLE and job not in by_fail_fast)
    if not all(_ends_like_a_loss(_ended(job) - lost_at[job.runner]) for job in unexplained):
        return "it may have been cancelled on purpose. With the permission Checks: read, arc-monitor can tell"
    if run.attempt > MOST_RERUNS:
        return "it has already been re-run twice"
    if now - jobs[0].run_created_at > settings.max_age:
        return "the run is older than automation.rescue_max_age"
    again = _repeated(lost, run)
    if len(again) > 1 and run.other_job_failed(again) and not settings.repeats(run.repository, run.workflow):
        return "another job in the run failed and would be re-run too"
    return rules.excluded(run, settings) or rules.unsafe_event(run, settings) or rules.NEWER_RUN.get(run.newer, "")


def _cancelled(lost: LostRun, run: RunJobs) -> bool:
    """Return whether the jobs show that a run was cancelled or timed out, and did not just lose runners."""
    jobs = lost.jobs_in(run)
    if any(job.conclusion not in {"failure", "cancelled"} for job in jobs):
        return True
    # Only a lost job that ended as cancelled explains that conclusion of its run.
    if run.conclusion != "failure" and not any(job.conclusion == run.conclusion for job in jobs):
        return True
    explained = [*jobs, *_stopped_by(_failed(run.jobs), run)]
    return any(job.conclusion == "cancelled" and job not in explained for job in run.jobs)


def _ends_like_a_loss(seconds: float) -> bool:
    """Return whether a job ended as long after its loss as lost jobs do. GitHub's times have whole seconds."""
    return any(least - 1.0 < seconds <= most for least, most in _ENDS_AFTER)


def _failed(jobs: Sequence[Job]) -> list[Job]:
    return [job for job in jobs if job.conclusion == "failure"]


def _repeated(lost: LostRun, run: RunJobs) -> list[Job]:
    """Return the lost jobs, and the jobs that were cancelled because one of them failed."""
    jobs = lost.jobs_in(run)
    return [*jobs, *(job for job in _stopped_by(_failed(jobs), run) if job not in jobs)]


def _stopped_by(failed: Sequence[Job], run: RunJobs) -> list[Job]:
    """Return the jobs that ``fail-fast`` cancelled after a failed job of their matrix. Its values follow the name."""
    failed_at = {job.name.partition(" (")[0]: _ended(job) for job in sorted(failed, key=_ended, reverse=True)}
    cancelled = (job for job in run.jobs if job.conclusion == "cancelled")
    return [job for job in cancelled if _ended(job) >= failed_at.get(job.name.partition(" (")[0], float("inf"))]


def _ended(job: Job) -> float:
    return job.completed_at or 0.0


def rerun_of(lost: LostRun, run: RunJobs) -> RescuedRun:
    """Return the re-run of a run's lost jobs before its first step."""
    jobs, again = lost.jobs_in(run), _repeated(lost, run)
    return RescuedRun(
        connection=lost.connection,
        repository=run.repository,
        id=run.id,
        place=place_of(jobs[0].url, run.repository),
        attempt=run.attempt,
        jobs=tuple(job.name for job in jobs),
        members=tuple(member.name for member in lost.members),
        ended=True,
        singly=len(again) == 1 and run.other_job_failed(again),
        tag=run.event == TAG,
        lost=True,
    )
