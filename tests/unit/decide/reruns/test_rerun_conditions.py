"""Single conditions of a re-run, each on both sides of its limit."""

from dataclasses import replace

import pytest
from support.decide.scene import NOW, pool

from monitor.decide.reruns.evidence import Judged
from monitor.decide.reruns.loss_states import after_reading
from monitor.decide.reruns.lost_jobs import LostRun
from monitor.decide.reruns.rules import held_job, needs_runs_on, repeats_job
from monitor.decide.reruns.steps import Write, awaits_rerun, before_write
from monitor.model.fleet import GateStrategy
from monitor.model.github import Job
from monitor.model.losses import LossCause, LossState, RunnerLoss
from monitor.model.rescue import RescuedRun
from monitor.model.runs import RunJobs
from monitor.model.settings import RescueSettings

MEMBER = pool().members[0]
RESCUED = RescuedRun("acme", "acme/web", 1, repeatable=True)


def job(name, status, **fields):
    return Job(1, 1, "acme/web", name, status, (), 0.0, 0.0, **fields)


def run_of(*jobs):
    return RunJobs("acme/web", 1, jobs, workflow=".github/workflows/ci.yml")


@pytest.mark.parametrize(
    ("status", "conclusion", "cause", "listed", "state", "counts"),
    [
        ("completed", "success", LossCause.DRAINED, True, LossState.WITHDRAWN, False),
        ("completed", "failure", LossCause.DRAINED, True, LossState.AWAITS_RERUN, True),
        ("completed", "failure", LossCause.DRAINED, False, LossState.LEFT, True),
        ("in_progress", "", LossCause.DRAINED, False, LossState.SEEN, True),
        ("in_progress", "", LossCause.NODE_GONE, False, LossState.SEEN, False),
    ],
)
def test_conclusion_at_github_decides_whether_a_job_is_lost(status, conclusion, cause, listed, state, counts):
    seen = RunnerLoss("r-1", NOW - 60, cause, "acme/web", run_id=1, ordinal=1)
    lost = LostRun(("acme/web", 1), (seen,), (MEMBER,), {"r-1": MEMBER})
    settings = RescueSettings(lost_jobs=("acme/web/ci.yml",) * listed)
    [loss] = after_reading(lost, run_of(job("test", status, runner="r-1", conclusion=conclusion)), settings, NOW)
    assert (loss.state, bool(loss.counted_at)) == (state, counts)


@pytest.mark.parametrize(
    ("held", "repeatable", "forbids"),
    [
        pytest.param(job("test (2)", "pending"), True, False, id="max-parallel"),
        pytest.param(job("test (2)", "pending"), False, True, id="max-parallel, not repeatable"),
        pytest.param(job("test (2)", "waiting"), True, True, id="approval"),
        pytest.param(job("deploy", "pending"), True, True, id="concurrency group"),
    ],
)
def test_held_job_forbids_the_cancellation_unless_it_waits_for_its_own_matrix(held, repeatable, forbids):
    assert bool(held_job(run_of(job("test (1)", "queued"), held), repeatable=repeatable)) == forbids


@pytest.mark.parametrize(
    ("strategy", "begun", "read"),
    [
        (GateStrategy.RUNS_ON_VARIABLE, True, True),
        (GateStrategy.RUNS_ON_VARIABLE, False, False),
        (GateStrategy.RUNNER_GROUP_ACCESS, True, False),
    ],
)
def test_workflow_of_an_excluded_run_is_read_only_if_its_label_may_be_an_output(strategy, begun, read):
    member, queued = replace(MEMBER, gate=replace(MEMBER.gate, strategy=strategy)), job("test", "queued", begun=begun)
    judged = Judged(queued, run_of(queued), member, None)
    assert needs_runs_on(judged, RescueSettings(repositories=("acme/other",))) == read


@pytest.mark.parametrize(
    ("accepted", "first_ago", "last_ago", "awaited"),
    [
        (True, 359, 91, True),
        (True, 360, 91, False),
        (True, 900, 90, True),
        (False, 9, 9, True),
        (False, 10, 10, False),
    ],
)
def test_run_that_ignores_its_cancellation_holds_up_others_only_for_a_while(accepted, first_ago, last_ago, awaited):
    run = before_write(replace(RESCUED, since=NOW - first_ago), Write.CANCEL, run_of(), NOW - last_ago)
    assert awaits_rerun(replace(run, accepted=accepted), NOW) == awaited


def test_cancellation_records_interrupted_jobs_and_the_rerun_adds_repeated_ones():
    failed = job("lint", "completed", started_at=1.0, completed_at=2.0, conclusion="failure")
    running = job("build", "in_progress", started_at=1.0)
    cancelled = before_write(RESCUED, Write.CANCEL, run_of(failed, running), NOW)
    assert (cancelled.interrupted, cancelled.repeated) == (("build",), ())
    ended = replace(running, status="completed", conclusion="cancelled", completed_at=NOW + 5)
    rerun = before_write(cancelled, Write.RERUN, run_of(failed, ended), NOW + 10)
    assert (rerun.interrupted, rerun.repeated) == (("build",), ("lint",))


@pytest.mark.parametrize(("started_at", "repeats"), [(None, False), (NOW - 1, False), (NOW, True)])
def test_job_that_ran_after_github_gave_up_the_stranded_one_forbids_the_rerun(started_at, repeats):
    given_up = job("test", "completed", completed_at=NOW, conclusion="cancelled")
    other = job("report", "completed", started_at=started_at, conclusion="success" if started_at else "skipped")
    assert bool(repeats_job(run_of(given_up, other), [given_up])) == repeats
