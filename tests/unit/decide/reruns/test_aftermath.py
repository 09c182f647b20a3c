"""When a switch's stranded jobs are searched for, and what is stored about them, as tables."""

from dataclasses import replace
from typing import Any

import pytest
from support.decide.scene import EU, NOW, Scene, intent

from monitor.decide.reruns.evidence import StrandingEvidence
from monitor.decide.reruns.search import MOST_JOBS, MOST_LINES, after_search, search_due, unsettled
from monitor.model.switch import Course, Intent, LeftBehind, Outcome, Step, StepAction, StepRecord, StrandedJob

MEMBER = f"linux@{EU}"
AGE = Scene().fleet.thresholds.queue_age
JOB = StrandedJob(1, 10, "acme/web", "build", "queued", "", MEMBER, "it waits", NOW - 900, NOW - 900, begun=False)


def ended(closed: float = 30.0, **changes: Any) -> Intent:
    """A failover that closed its source ``closed`` seconds ago."""
    step = Step("shut x", StepAction.SHUT, Scene().pools[0].member(EU).gate, (MEMBER,))
    records = (StepRecord("shut x", NOW - closed, ""),)
    done = replace(intent(created_at=NOW - closed - 30), steps=(step,), records=records, outcome=Outcome.DONE)
    return replace(done, **({"finished_at": NOW - closed + 20} | changes))


def seen(ago: float, *jobs: StrandedJob, closed: float = 30.0, **more: Any) -> dict[str, Any]:
    """A switch whose jobs were searched ``ago`` seconds ago."""
    return {"stranded": LeftBehind(NOW - ago, jobs, **more), "closed": closed}


@pytest.mark.parametrize(
    ("changes", "due"),
    [
        ({}, True),
        ({"outcome": Outcome.INCOMPLETE}, True),
        ({"outcome": None, "finished_at": None}, True),
        ({"outcome": Outcome.ROLLED_BACK}, False),
        ({"outcome": Outcome.ABANDONED}, False),
        ({"course": Course.VISIT}, False),
        ({"course": Course.VISIT, "outcome": Outcome.INCOMPLETE}, True),
        ({"records": ()}, False),
        (seen(5), False),
        (seen(10), True),
        (seen(AGE, closed=AGE + 100), True),
        (seen(AGE, closed=3 * AGE), False),
        (seen(AGE, closed=3 * AGE, undecided=1), True),
        (seen(AGE, closed=3 * AGE, partial=True), True),
        (seen(AGE, closed=7200, partial=True), False),
        (seen(60, JOB, closed=36_000), True),
        (seen(59, JOB, closed=36_000), False),
        (seen(15, replace(JOB, automatic=True), closed=7200), True),
        (seen(AGE, replace(JOB, freed_at=NOW - AGE), closed=3 * AGE), False),
    ],
)
def test_switch_is_searched_from_its_closed_gate_until_no_job_is_stranded(changes: dict[str, Any], due: bool) -> None:
    scene, switch = Scene(), ended(**changes)
    evidence = StrandingEvidence(scene.fleet, scene.assessment, replace(scene.with_states(), intents=(switch,)), {})
    assert (unsettled(switch, evidence) and search_due(switch, evidence, None)) is due


def test_a_job_is_kept_until_it_is_seen_to_be_free() -> None:
    hidden, gone = replace(JOB, id=2, run_id=20), replace(JOB, id=3, run_id=30)
    switch = ended(stranded=LeftBehind(NOW - AGE, (JOB, hidden, gone)))
    behind = after_search(switch, [JOB], {("acme/web", 20)}, ["a run that could not be read"], NOW)
    assert behind == LeftBehind(NOW, (JOB, hidden, replace(gone, freed_at=NOW)), 0, ("a run that could not be read",))
    assert behind.standing == (JOB, hidden)
    later = after_search(replace(switch, stranded=behind), [], (), [], NOW + AGE)
    assert [job.freed_at for job in later.jobs] == [NOW + AGE, NOW + AGE, NOW]


def test_jobs_beyond_the_limit_are_only_counted() -> None:
    jobs = [replace(JOB, id=number, since=NOW - 900 + number) for number in range(MOST_JOBS + 7)]
    behind = after_search(ended(), jobs, (), [], NOW)
    assert (behind.jobs, behind.more, behind.unlisted) == (tuple(jobs[:MOST_JOBS]), 7, 7)
    silent = after_search(ended(), [], (), [f"repository {number}" for number in range(MOST_LINES + 3)], NOW)
    assert (len(silent.unknown), silent.unknown[-1]) == (MOST_LINES + 1, "3 more not shown.")
    later = after_search(ended(stranded=behind), jobs[MOST_JOBS:], (), [], NOW + AGE)
    assert (later.standing, later.more, later.unlisted) == (tuple(jobs[MOST_JOBS:]), 7, 0)


def test_job_that_may_start_after_all_is_followed_until_it_leaves_the_queue() -> None:
    left = after_search(ended(), [JOB], (), [], NOW)
    seen = []
    for seconds, undecided in ((10, [JOB.id]), (20, [JOB.id]), (30, []), (40, [])):
        left = after_search(ended(stranded=left), [], (), [], NOW + seconds, undecided)
        seen += [(job.freed_at - NOW, job.may_start) for job in left.jobs]
    assert seen == [(10, True), (10, True), (30, False), (30, False)]
