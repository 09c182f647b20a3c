"""Conditions that a run must meet before it is cancelled or re-run. Each check returns the reason if it fails.

A re-run must have the same result as if the job had simply started late, unless its workflow is repeatable. The
reasons are clauses that follow "because".
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from monitor.decide.guard import Change, guard
from monitor.decide.reruns.evidence import Judged, StrandingEvidence
from monitor.decide.situation import Situation
from monitor.model.fleet import Fleet, GateStrategy, Member
from monitor.model.github import Job, RunnerGroup, Visibility, folded
from monitor.model.runs import DEFAULT_EVENTS, NewerRun, RunJobs, RunsOn, event_risk, matrix_of
from monitor.model.settings import RescueSettings
from monitor.model.text import count, inline, listed, name_list
from monitor.model.verdict import Assessment, Block, BlockCode, GateState

NOT_ALLOWED = "its repository is not in automation.rescue_repositories"
IN_PROGRESS = "arc-monitor is already re-running it"
ALREADY_STARTED = "it had already started"
JOB_STARTED = "one of its jobs has started"

NEWER_RUN = {
    NewerRun.SUPERSEDES: "a newer run has superseded it",
    NewerRun.SUPERSEDES_AND_WAITS: "a newer run has superseded it",
    NewerRun.MAY_SUPERSEDE: "a newer run may have replaced it, and a re-run could undo that one",
    NewerRun.MAY_WAIT: "a newer run may be waiting for its concurrency group, and would then run before it",
}

BY_OPERATOR = frozenset({BlockCode.KILL_SWITCH, BlockCode.MODE_OBSERVE, BlockCode.PAUSED})
"""Blocks of the guard that last until an operator ends them. The others only delay a re-run."""

_HELD = frozenset({"waiting", "pending", "requested"})


@dataclass(frozen=True, slots=True)
class Routing:
    """What decides, besides its labels, where a job can run.

    Attributes:
        groups: the runner groups of its connection, by case-folded name.
        runs_on: by job id, as far as the workflow files could be read.
    """

    groups: Mapping[str, RunnerGroup] = field(default_factory=dict)
    runs_on: Mapping[int, RunsOn] = field(default_factory=dict)


def blocks(fleet: Fleet, pools: Iterable[str], assessment: Assessment, situation: Situation) -> tuple[Block, ...]:
    """Return what the guard of every automatic change has against cancelling a run of these pools now."""
    return guard(Change(fleet, tuple(pools), assessment, situation, assessment.at, reruns=True))


def unsafe_event(run: RunJobs, settings: RescueSettings) -> str:
    """Check that the run is for a pull request, a branch, a schedule, or an event that the settings add."""
    return "" if run.event in DEFAULT_EVENTS or run.event in settings.events else event_risk(run.event)


def excluded(run: RunJobs, settings: RescueSettings) -> str:
    """Check that the settings allow the run's repository and workflow."""
    if not settings.allows(run.repository):
        return NOT_ALLOWED
    if settings.excludes(run.repository, run.workflow):
        return "its workflow is in automation.rescue_exclude_workflows"
    return ""


def held_job(run: RunJobs, *, repeatable: bool = False) -> str:
    """Check that no job waits for an approval or a concurrency group; a cancellation would end that job too."""
    held = [job for job in run.jobs if job.status in _HELD]
    if repeatable:
        # A job that ``max-parallel`` holds back looks like one that waits for a concurrency group.
        begun = {matrix_of(job) for job in run.jobs if job.status not in _HELD}
        held = [job for job in held if job.status == "waiting" or matrix_of(job) not in begun]
    if held and not run.conclusion:
        return "cancelling the run would also end a job that is waiting for an approval or a concurrency group"
    return ""


def active_job(run: RunJobs, stranded: Collection[Job]) -> str:
    """Check that no job is running or about to start."""
    if running := max(run.running, run.on_runner):
        return f"cancelling the run would also stop {count(running, 'running job')}"
    if not run.conclusion and any(job.status == "queued" and job not in stranded for job in run.jobs):
        return "another job in the run may be about to start"
    return ""


def waits_for(jobs: Sequence[Job], what: str) -> str:
    """Return that a run waits for these jobs; ``what`` describes them, such as ``still running``."""
    names = name_list([inline(job.name) for job in jobs])
    return f"its run is waiting for {count(len(jobs), 'job that is', 'jobs that are')} {what} ({names})"


def repeats_job(run: RunJobs, stranded: Collection[Job]) -> str:
    """Check that a re-run repeats no job.

    "Re-run failed jobs" repeats a job that has failed, so only a single job can be re-run next to one. Every re-run
    repeats the dependent jobs, which may have run after GitHub gave up on the stranded one.
    """
    if len(stranded) > 1 and run.other_job_failed(stranded):
        return "another job in the run failed and would be re-run too"
    ended_at = min((job.completed_at for job in stranded if job.completed_at is not None), default=None)
    if ended_at is not None and any(job.started_at is not None and job.started_at >= ended_at for job in run.jobs):
        return "a job that may depend on it has run since, and would run again"
    return ""


def misfit(one: Judged, evidence: StrandingEvidence, routing: Routing) -> str:
    """Check that an open member fits this job."""
    reasons = [_refusal(one, other, evidence, routing) for other in evidence.replacements(one.member)]
    return "" if "" in reasons else next(iter(reasons), "no other cluster can run it")


def may_read_output(one: Judged, evidence: StrandingEvidence, routing: Routing) -> bool:
    """Return whether a job may have got its label from an earlier job, which only a re-run of all jobs runs again."""
    if one.member.gate.strategy is not GateStrategy.RUNS_ON_VARIABLE or not one.job.begun:
        return False
    runs_on = routing.runs_on.get(one.job.id)
    literal = runs_on is not None and not runs_on.computed
    by_name = one.member.scale_set.casefold() in folded(one.job.labels)
    return by_name and not literal and not _follows_variable(one, runs_on, evidence)


def needs_runs_on(one: Judged, settings: RescueSettings) -> bool:
    """Return whether a job's workflow file, which may be from a fork, decides on its re-run or its command."""
    if one.member.gate.strategy is GateStrategy.RUNS_ON_VARIABLE and one.job.begun:
        return True
    return not (unsafe_event(one.run, settings) or excluded(one.run, settings))


def _refusal(one: Judged, other: Member, evidence: StrandingEvidence, routing: Routing) -> str:
    """Return why a re-run would not reach an open member."""
    job, runs_on = one.job, routing.runs_on.get(one.job.id)
    wanted, own_name = folded(job.labels), one.member.scale_set.casefold()
    if other.gate.strategy is GateStrategy.RUNS_ON_VARIABLE and own_name in wanted:
        if not _follows_variable(one, runs_on, evidence):
            return f"its runs-on may not follow the variable {other.gate.variable}, so a re-run could be stranded again"
        wanted -= {own_name}
    if lacking := wanted - folded((other.scale_set, *(evidence.assessment.labels.get(other.name) or ()))):
        return f"no open cluster is known to have the label {listed(sorted(lacking))}"
    if runs_on and runs_on.group and runs_on.group.casefold() != other.gate.group.casefold():
        return f"its runs-on requires the runner group {runs_on.group}"
    # A group that was last read as closed has not been read since it opened.
    group = routing.groups.get(other.gate.group.casefold())
    if group and evidence.assessment.gates.get(other.name) is GateState.OPEN and not _admits(group, job.repository):
        return "no open runner group allows its repository"
    return ""


def _follows_variable(one: Judged, runs_on: RunsOn | None, evidence: StrandingEvidence) -> bool:
    """Return whether a re-run reads the gate's variable again. A partial re-run keeps the outputs of earlier jobs."""
    if runs_on and one.member.gate.variable.casefold() in runs_on.variables:
        return True
    closed_at = evidence.holding(one.member).closed_at or evidence.now
    kept_its_label = one.run.attempt > 1 and one.job.created_at > closed_at
    return not (one.job.begun or kept_its_label or (runs_on and not runs_on.computed))


def _admits(group: RunnerGroup, repository: str) -> bool:
    if group.visibility is not Visibility.SELECTED or group.repositories is None:
        return True
    # An enterprise's groups list organisations.
    names = {repository.casefold(), repository.casefold().partition("/")[0]}
    return any(allowed.full_name.casefold() in names for allowed in group.repositories)
