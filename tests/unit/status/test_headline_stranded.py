"""Stranded jobs in the headline."""

from dataclasses import replace

import pytest
from support import samples
from support.samples.healthy import with_job_record

from monitor.decide.reruns.rules import NOT_ALLOWED
from monitor.decide.reruns.search import TOO_SOON
from monitor.model.switch import Fence, LeftBehind, PoolState, StrandedJob, SwitchKind
from monitor.status.headline import headline

NOW = samples.all_healthy().at
JOB = StrandedJob(
    1, 10, "acme/web", "build", "queued", "", "linux-x64@east-1", "why", NOW - 900, NOW - 900, begun=False
)
SECOND = replace(JOB, id=2)
ENDED = replace(JOB, status="completed", obstacle="a user may have cancelled it")


def with_jobs(status, *jobs, **more):
    switch = replace(samples.ended(NOW), kind=SwitchKind.FAILOVER, stranded=LeftBehind(NOW, jobs, **more))
    if more.get("undecided") or more.get("unknown"):
        state = PoolState("linux-x64", 8, ("west-1",), (Fence("east-1", switch.id, NOW, ""),))
        status = replace(status, pools={**status.pools, "linux-x64": state})
    return headline(with_job_record(replace(status, switches=(switch,))))


@pytest.mark.parametrize(
    ("jobs", "more", "title", "attention"),
    [
        ((JOB,), {}, "1 job is stranded in east-1", "working hours"),
        ((JOB, SECOND), {"unlisted": 10}, "12 jobs are stranded in east-1", "working hours"),
        ((JOB, SECOND), {"undecided": 1}, "At least 2 jobs are stranded in east-1", "working hours"),
        ((JOB,), {"unknown": ("jobs of 3 more runs",)}, "At least 1 job is stranded in east-1", "working hours"),
        ((JOB, replace(SECOND, automatic=True)), {}, "1 job is stranded in east-1", "working hours"),
        ((replace(JOB, automatic=True),), {}, "Re-running 1 job stranded in east-1", "none"),
        ((ENDED,), {}, "1 job is stranded in east-1", "working hours"),
        ((replace(ENDED, since=NOW - 7200),), {}, "All healthy", "none"),
        ((replace(ENDED, since=NOW - 7200, obstacle=""),), {}, "1 job is stranded in east-1", "working hours"),
        ((replace(JOB, freed_at=NOW), replace(SECOND, superseded=True)), {}, "All healthy", "none"),
        ((), {"unknown": (TOO_SOON,), "too_soon": True}, "Checking for stranded jobs", "none"),
        ((), {"undecided": 2}, "Checking for stranded jobs", "none"),
    ],
)
def test_stranded_jobs_replace_the_healthy_headline(jobs, more, title, attention) -> None:
    found = with_jobs(samples.all_healthy(), *jobs, **more)
    assert (found.title, found.attention) == (title, attention)


@pytest.mark.parametrize(
    ("obstacle", "remedy"),
    [
        ("", "To re-run the stranded jobs: `arc-monitor stranded east-1 --rescue`"),
        (
            NOT_ALLOWED,
            "not in automation.rescue_repositories. To get a gh command for each: `arc-monitor stranded east-1`",
        ),
        ("it had started", "and their re-run commands: `arc-monitor stranded east-1`"),
    ],
)
def test_remedy_names_a_command_that_works(obstacle, remedy) -> None:
    job = replace(JOB, obstacle=obstacle, only_unlisted=obstacle == NOT_ALLOWED)
    assert remedy in with_jobs(samples.all_healthy(), job).remedy


def test_outage_of_new_jobs_stays_in_the_title() -> None:
    before, after = headline(samples.blocked()), with_jobs(samples.blocked(), JOB)
    assert (before.level, after.title, after.attention) == ("bad", before.title, "now")
    assert after.sentence.endswith("1 job is stranded in east-1.")


def test_jobs_of_a_pool_that_was_removed_are_not_in_the_headline() -> None:
    switch = replace(samples.ended(NOW), pools=("gone",), stranded=LeftBehind(NOW, (JOB,)))
    assert headline(with_job_record(replace(samples.all_healthy(), switches=(switch,)))).title == "All healthy"
