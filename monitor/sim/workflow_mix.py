"""Draw the workflows of a team that tests pull requests, deploys its default branch and publishes tags.

The shares are an assumption, not a measurement: the recorded traffic does not show events or dependencies.
"""

from collections.abc import Callable
from random import Random

from monitor.sim.workflows import Workflow, WorkflowJob

SHARES = {
    "pull_request": 55, "push": 20, "merge_group": 8, "schedule": 5, "workflow_dispatch": 4, "tag": 3,
    "issue_comment": 3, "dynamic": 2,
}  # fmt: skip
"""Percent of the runs, by event."""

_FOLLOW_UP = 0.25
"""Share of pull request runs that are for a new commit on a recent pull request."""

_SHORT = (15.0,)


def draw_workflow(random: Random, number: int, tests: WorkflowJob, duration: Callable[[], float]) -> Workflow:
    """Return the workflow of a run.

    Args:
        random: source of all choices.
        number: of the run; it names new branches and tags.
        tests: the matrix of test jobs, for the workflows that have one.
        duration: returns the seconds that another job runs.
    """
    (event,) = random.choices(tuple(SHARES), tuple(SHARES.values()))
    lasts = (duration(),)
    match event:
        case "pull_request":
            branch = f"change-{number - random.randint(1, 5) if random.random() < _FOLLOW_UP else number}"
            report = WorkflowJob(needs=("test",), lasts=_SHORT, when=("always()",), effect=f"status of {branch}")
            jobs = {"test": tests, "report": report}
            return Workflow(jobs=jobs, event=event, ref=branch, concurrency=branch, cancel_in_progress=True)
        case "push":
            undo = WorkflowJob(needs=("smoke",), lasts=_SHORT, when=("failure()", "cancelled()"), effect="rollback")
            jobs = {
                "test": tests,
                "deploy": WorkflowJob(needs=("test",), lasts=lasts, effect="production"),
                "smoke": WorkflowJob(needs=("deploy",), lasts=_SHORT),
                "rollback": undo,
            }
            return Workflow(jobs=jobs, file="deploy.yml", concurrency="production")
        case "merge_group":
            return Workflow(jobs={"test": tests}, event=event, ref=f"gh-readonly-queue/main/pr-{number}")
        case "schedule":
            publish = WorkflowJob(needs=("test",), lasts=lasts, when=("success()", "cancelled()"), effect="nightly")
            jobs = {"test": tests, "publish": publish}
            return Workflow(jobs=jobs, file="nightly.yml", event=event, concurrency="nightly")
        case "workflow_dispatch":
            wait = random.uniform(30.0, 600.0)
            deploy = WorkflowJob(lasts=lasts, environment="production", approved_after=wait, effect="production")
            jobs = {"plan": WorkflowJob(lasts=_SHORT), "deploy": deploy}
            return Workflow(jobs=jobs, file="manual.yml", event=event, concurrency="production")
        case "tag":
            jobs = {"build": WorkflowJob(lasts=lasts), "publish": WorkflowJob(needs=("build",), effect="release")}
            return Workflow(jobs=jobs, file="release.yml", ref=f"v1.0.{number}", tag=True)
    return Workflow(jobs={"run": WorkflowJob(lasts=lasts, effect=f"reply {number}")}, file=f"{event}.yml", event=event)
