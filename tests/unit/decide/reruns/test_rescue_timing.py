"""When it is worth interrupting the running jobs of a repeatable run."""

import pytest

from monitor.decide.reruns.timing import worth_interrupting
from monitor.model.github import Job
from monitor.model.runs import RunJobs

NOW = 1_000_000.0


def job(name, elapsed=None):
    started_at = None if elapsed is None else NOW - 60 * elapsed
    return Job(1, 1, "acme/web", name, "in_progress" if started_at else "queued", (), 0.0, 0.0, started_at=started_at)


@pytest.mark.parametrize(
    ("stranded", "running", "worth"),
    [
        pytest.param(10, [(2, 20)], True, id="just started"),
        pytest.param(10, [(15, 20)], False, id="result would come later"),
        pytest.param(30, [(19, 20)], False, id="nearly done, though the result would come a minute sooner"),
        pytest.param(30, [(10, 20)], True, id="half done, but the stranded job is longer"),
        pytest.param(10, [(19, 20), (1, 60)], False, id="one is nearly done and the other can wait a minute"),
        pytest.param(10, [(3, 9), (3, 60)], True, id="waiting for a short one delays a long one"),
        pytest.param(60, [(8, 2)], True, id="far beyond its usual time"),
        pytest.param(None, [(3, None)], True, id="no history, just started"),
        pytest.param(None, [(25, None)], False, id="no history, has run for long"),
    ],
)
def test_jobs_are_interrupted_only_if_the_result_comes_sooner(stranded, running, worth):
    """Times are minutes; a running job is its elapsed and its usual time."""
    minutes = {"stranded": stranded} | {f"job {number}": usual for number, (_, usual) in enumerate(running)}
    run = RunJobs("acme/web", 1, (), usual={name: 60.0 * usual for name, usual in minutes.items() if usual})
    jobs = [job(f"job {number}", elapsed) for number, (elapsed, _) in enumerate(running)]
    assert worth_interrupting(run, jobs, [job("stranded")], [], NOW) is worth


def test_long_failed_job_that_an_interruption_would_repeat_counts():
    run = RunJobs("acme/web", 1, (), usual={"stranded": 300.0, "build": 600.0, "failed": 3600.0})
    running, needed = [job("build", 1)], [job("stranded")]
    assert worth_interrupting(run, running, needed, [], NOW)
    assert not worth_interrupting(run, running, needed, [job("failed")], NOW)
