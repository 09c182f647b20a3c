"""Whether a job is stranded, from the evidence on its pool's members."""

from dataclasses import replace

import pytest
from support.decide.scene import EU, NOW, US, Scene, hold, intent, verdict

from monitor.assess.stranding import Alternative, Holding, QueuePosition, StrandingState, stranding
from monitor.decide.reruns.demand import with_reading
from monitor.decide.reruns.evidence import StrandingEvidence
from monitor.decide.reruns.rules import Routing
from monitor.decide.reruns.stranded_runs import PastRescues, decide_runs
from monitor.model.fleet import DELAYS, Thresholds, Timing
from monitor.model.flow import Demand
from monitor.model.github import Job
from monitor.model.runs import RunJobs
from monitor.model.settings import RescueSettings
from monitor.model.switch import Fence, LeftBehind, Outcome, PoolState, Step, StepAction, StepRecord
from monitor.model.verdict import GateState, Health, SubjectKind

YES, NO, UNDECIDED, PROBABLY, GHOST, ENDED = (
    StrandingState[name] for name in ("YES", "NO", "UNDECIDED", "PROBABLY", "GHOST", "ENDED")
)
QUEUED = NOW - 200
JOB = Job(1, 10, "acme/web", "build", "queued", ("linux",), QUEUED, QUEUED)
CLOSED = Holding("linux@eu", "arc-eu", serves=False, failed=True, closed_at=NOW - 10)
BUSY = Alternative("linux@us", opened_at=NOW - 70, demand=Demand(NOW, waiting=3))
CLEAR = replace(BUSY, demand=Demand(NOW, waiting=0))
WANTS_TWO = {"demand": Demand(NOW, waiting=2), "assigned_at": NOW - 100}


@pytest.mark.parametrize(
    ("holder", "other", "peers", "state"),
    [
        pytest.param({}, CLEAR, (), YES, id="the open member lacks no runner"),
        pytest.param({}, BUSY, (), UNDECIDED, id="the open member is starting runners"),
        pytest.param({}, replace(CLEAR, demand=Demand(NOW, 0, 5, full=True)), (), UNDECIDED, id="it is full"),
        pytest.param({}, replace(CLEAR, opened_at=NOW - 10), (), UNDECIDED, id="it has only just opened"),
        pytest.param({}, replace(BUSY, overtaken=QUEUED + 60), (), YES, id="a newer job has started there"),
        pytest.param({}, replace(BUSY, overtaken=QUEUED + 2), (), UNDECIDED, id="one of the same age has"),
        pytest.param({}, BUSY, (QUEUED + 1,) * 3, YES, id="newer jobs explain its demand"),
        pytest.param({}, BUSY, (NOW - 30,) * 3, UNDECIDED, id="but they may be on either member"),
        pytest.param({}, replace(BUSY, has_labels=False), (), YES, id="it has other labels"),
        pytest.param(WANTS_TWO, BUSY, (QUEUED - 1, QUEUED), YES, id="the closed member wants a runner for it"),
        pytest.param(WANTS_TWO, BUSY, (QUEUED - 2, QUEUED - 1, QUEUED), UNDECIDED, id="only for older jobs"),
        pytest.param(WANTS_TWO | {"assigned_at": QUEUED - 5}, BUSY, (), UNDECIDED, id="its listener died before"),
        pytest.param(WANTS_TWO, replace(BUSY, opened_at=None), (), UNDECIDED, id="both were open"),
        pytest.param({"started_at": NOW - 20}, CLEAR, (), UNDECIDED, id="the closed member still starts jobs"),
        pytest.param({"failed": False}, CLEAR, (), UNDECIDED, id="the closed member is healthy"),
        pytest.param({"kept_up": QUEUED + 1}, CLEAR, (), GHOST, id="it had kept up after the job was queued"),
        pytest.param({"closed_at": QUEUED - 90}, CLEAR, (), YES, id="queued shortly after the close"),
        pytest.param({"closed_at": QUEUED - 200}, CLEAR, (), NO, id="queued long after the close"),
        pytest.param({"closed_at": QUEUED - 200, "assigned_at": QUEUED + 5}, CLEAR, (), YES, id="and still assigned"),
        pytest.param({"closed_at": QUEUED - 1000, "assigned_at": NOW}, CLEAR, (), NO, id="a canary runs there later"),
        pytest.param({"serves": True}, CLEAR, (), NO, id="the member is open"),
    ],
)
def test_recent_job_is_stranded_only_with_evidence(holder, other, peers, state) -> None:
    found = stranding(JOB, replace(CLOSED, **holder), [other], 300.0, NOW, QueuePosition(QUEUED, peers))
    assert found.state is state


OLD = replace(JOB, created_at=NOW - 2000, run_created_at=NOW - 2000)
UNREAD = Alternative("linux@us")


@pytest.mark.parametrize(
    ("job", "holder", "other", "state"),
    [
        (OLD, {}, UNREAD, PROBABLY),
        (OLD, {}, BUSY, UNDECIDED),
        (OLD, {"failed": False}, CLEAR, YES),
        (OLD, {"failed": False, "demand": Demand(NOW, waiting=4, busy=2)}, CLEAR, UNDECIDED),
        (OLD, {"serves": True}, CLEAR, PROBABLY),
        (OLD, {"serves": True, "failed": False}, CLEAR, NO),
        (replace(OLD, run_changed_at=NOW - 60), {}, UNREAD, UNDECIDED),
        (replace(OLD, created_at=NOW - 90_000), {}, CLEAR, GHOST),
        (replace(OLD, status="waiting"), {}, CLEAR, NO),
        (replace(OLD, status="in_progress", group="arc-eu", started_at=NOW - 1900), {}, CLEAR, NO),
        (replace(OLD, status="completed", conclusion="cancelled", completed_at=NOW - 1100), {}, CLEAR, ENDED),
        (replace(OLD, status="completed", conclusion="cancelled", completed_at=NOW - 1900), {}, CLEAR, NO),
        (replace(OLD, status="completed", conclusion="failure", completed_at=NOW, started_at=NOW - 9), {}, CLEAR, NO),
    ],
)
def test_old_job_is_judged_by_its_state_and_age(job, holder, other, state) -> None:
    closed = replace(CLOSED, closed_at=NOW - 1000, **holder)
    assert stranding(job, closed, [other], 300.0, NOW).state is state


@pytest.mark.parametrize(
    ("demand", "healthy", "serves", "started_at", "kept_up"),
    [
        (Demand(NOW, 0), True, True, NOW - 100, NOW - 160),
        (Demand(NOW, 0), True, True, None, NOW - 900),
        (Demand(NOW, 1), True, True, NOW, None),
        (Demand(NOW, 0, full=True), True, True, NOW, None),
        (Demand(NOW, 0), False, True, NOW - 1000, NOW - 1060),
        (Demand(NOW, 0), False, True, None, None),
        (Demand(NOW, 0), True, False, NOW, None),
    ],
)
def test_member_keeps_up_only_while_open_and_without_backlog(demand, healthy, serves, started_at, kept_up) -> None:
    record = with_reading(None, demand, healthy=healthy, serves=serves, started_at=started_at, delays=DELAYS)
    assert record.kept_up == kept_up


@pytest.mark.parametrize(("waiting", "kept_up"), [((1, 0, 1), None), ((1, 0, 0), NOW - 60)])
def test_runner_that_is_seen_only_once_does_not_prove_that_a_member_keeps_up(waiting, kept_up) -> None:
    record = None
    for jobs in waiting:
        record = with_reading(record, Demand(NOW, jobs), healthy=True, serves=True, started_at=NOW, delays=DELAYS)
    assert record.kept_up == kept_up


def failed_over() -> Scene:
    """eu-west was closed 1000 s ago; us-east serves."""
    scene = Scene()
    scene.states["linux"] = PoolState("linux", 1, (US,), (Fence(EU, "s-1", NOW - 1000, "no runner starts"),))
    scene.gates = {f"linux@{EU}": GateState.SHUT, f"linux@{US}": GateState.OPEN}
    step = Step("shut x", StepAction.SHUT, scene.pools[0].member(EU).gate, (f"linux@{EU}",))
    switch = replace(intent(created_at=NOW - 1000), steps=(step,), records=(StepRecord("shut x", NOW - 1000, ""),))
    scene.situation = replace(scene.situation, intents=(replace(switch, outcome=Outcome.DONE),))
    return scene


def listed(scene: Scene, *jobs: Job, conclusion: str = ""):
    assessment = replace(
        scene.assessment, labels={f"linux@{EU}": frozenset({"x64", "in-eu"}), f"linux@{US}": frozenset({"x64"})}
    )
    evidence = StrandingEvidence(scene.fleet, assessment, scene.with_states(), {})
    judged = evidence.judge("acme", [RunJobs("acme/web", 10, jobs, conclusion)])
    runs = decide_runs(judged, evidence, RescueSettings(("acme/*",)), PastRescues(), Routing())
    return [job for run in runs for job in run.jobs]


@pytest.mark.parametrize(
    ("labels", "found"), [(("LINUX",), True), (("X64",), True), (("gpu",), False), (("x64", "gpu"), False)]
)
def test_job_is_stranded_on_the_member_that_has_its_labels(labels, found) -> None:
    jobs = listed(failed_over(), replace(OLD, labels=labels))
    assert [(job.member, job.rescue) for job in jobs] == ([(f"linux@{EU}", True)] if found else [])


def test_job_with_a_label_that_no_open_member_has_is_listed_and_not_re_run() -> None:
    (job,) = listed(failed_over(), replace(OLD, labels=("linux", "in-eu")))
    assert (job.rescue, job.obstacle) == (False, "no open cluster is known to have the label in-eu")


def test_queued_job_of_an_ended_run_is_not_listed() -> None:
    assert listed(failed_over(), OLD, conclusion="success") == []


OTHER = replace(OLD, id=2, name="other", labels=("ubuntu-latest",))
HELD = "cancelling the run would also end a job that is waiting for an approval or a concurrency group"


@pytest.mark.parametrize(
    ("other", "obstacle"),
    [
        ({"status": "completed", "conclusion": "success", "started_at": NOW - 1990}, ""),
        ({"status": "waiting"}, HELD),
        ({"status": "pending"}, HELD),
        ({"status": "in_progress", "started_at": NOW - 1990}, "cancelling the run would also stop 1 running job"),
        ({}, "another job in the run may be about to start"),
    ],
)
def test_other_jobs_of_the_run_can_prevent_a_re_run(other, obstacle) -> None:
    (job,) = listed(failed_over(), OLD, replace(OTHER, **other))
    assert (job.obstacle, job.rescue) == (obstacle, not obstacle)


def test_job_of_a_run_that_waited_for_its_concurrency_group_is_no_ghost() -> None:
    scene = failed_over()
    (switch,) = scene.situation.intents
    kept_up = LeftBehind(NOW, kept_up={f"linux@{EU}": NOW - 1500})
    scene.situation = replace(scene.situation, intents=(replace(switch, stranded=kept_up),))
    other = replace(OTHER, status="completed", conclusion="success", started_at=NOW - 900, completed_at=NOW - 800)
    assert [job.id for job in listed(scene, replace(OLD, run_changed_at=NOW - 800), other)] == [OLD.id]


def test_job_whose_runner_is_lost_is_listed_and_left_to_an_operator() -> None:
    scene = failed_over()
    scene.put(
        verdict(
            SubjectKind.CLUSTER,
            EU,
            Health.FAILED,
            findings=(hold(SubjectKind.CLUSTER, EU, "RegionDark", Health.FAILED),),
        )
    )
    (job,) = listed(scene, replace(OLD, status="in_progress", started_at=NOW - 1990, running=2, group="ARC-EU"))
    run = "10 -R acme/web"
    assert (job.rescue, job.automatic) == (False, False)
    assert job.why.endswith(". Cancelling the run would also stop 2 running jobs.")
    cancel = "gh api -X POST repos/acme/web/actions/runs/10/force-cancel"
    assert job.command == f"{cancel} && gh run watch {run} && gh run rerun {run} --failed"


@pytest.mark.parametrize(
    ("health", "started_at", "rescue"),
    [(Health.DEGRADED, None, False), (Health.DEGRADED, NOW - 30, True), (Health.FAILED, NOW - 30, False)],
)
def test_re_run_needs_another_member_that_starts_jobs(health, started_at, rescue) -> None:
    scene = failed_over()
    scene.put(verdict(SubjectKind.MEMBER, f"linux@{US}", health))
    scene.started[f"linux@{US}"] = started_at
    assert [job.rescue for job in listed(scene, OLD)] == [rescue]


def test_faster_polls_do_not_shorten_the_time_in_which_github_assigns_jobs_late():
    scene = Scene()
    fleet = replace(scene.fleet, timing=Timing(poll=5.0), thresholds=Thresholds(queue_age=100.0))
    evidence = StrandingEvidence(fleet, scene.assessment, scene.with_states(), {})
    holder = Holding("linux@eu-west", "arc-eu", serves=False, failed=True, closed_at=1000.0)
    assert holder.assigned_until(evidence.delays) == 1120.0
