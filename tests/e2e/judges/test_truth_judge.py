"""The limits of the judge's checks, on a made-up outage. ``test_falsified_plays`` tries the whole judge."""

from dataclasses import replace

import pytest
from msgspec import structs
from support.harm.judge import Wait
from support.truth import counts, outages, queue_times
from support.truth.happened import ActualEvents, Fault, Queue
from support.truth.judge import contradictions
from support.truth.said import Page, QueueTimes, Reported, Statement

from monitor.records.schema import ImpactDoc, IncidentDoc, OverviewDoc
from monitor.status.schema import HeadlineDoc

CHECKS = (
    outages.silence,
    outages.early_ends,
    outages.repetitions,
    counts.overstated_queues,
    counts.overstated_impact,
    queue_times.wrong_queue_times,
)
END = 1800.0
WAITS = [*[Wait("linux", 0.0, 1500.0)] * 4, *[Wait("linux", 1600.0, 1610.0)] * 96]
HAPPENED = ActualEvents(WAITS, causes=1)

IMPACT = ImpactDoc("", jobs_delayed=4, longest_wait=1490.0, job_minutes=99.0, jobs_lost=None, queued=4, stranded=0)
INCIDENT = IncidentDoc("i-1", "ongoing", "page", "", 0.0, 1500.0, 1500.0, [], [], IMPACT, "", "", "", "", "", "", [])
URGENT, HEALTHY = HeadlineDoc("bad", "us", "", "", "now"), HeadlineDoc("ok", "nobody", "", "", "none")
PAGE = Page("", 300.0, 1500.0)
TIMES = QueueTimes("linux", 100, 300.0, 96.0, 10, estimated=False)


def said(*, headline=URGENT, incident=INCIDENT, until=1500.0, **changes) -> Reported:
    statements = [
        Statement(at, headline, OverviewDoc([incident])) if at < until else Statement(at, HEALTHY, OverviewDoc())
        for at in map(float, range(0, int(END) + 1, 15))
    ]
    return replace(Reported(statements, [PAGE], [incident], [TIMES], alerts=[PAGE]), **changes)


def with_impact(**changes) -> Reported:
    return said(incident=structs.replace(INCIDENT, impact=structs.replace(IMPACT, **changes)))


@pytest.mark.parametrize(
    ("statements", "kinds"),
    [
        (said(), []),
        (said(headline=HEALTHY), ["calm headline"]),
        (said(until=900.0), ["calm headline", "no incident", "incident ended early"]),
        (said(pages=[]), ["no page"]),
        (said(pages=[], headline=structs.replace(URGENT, whose="github")), ["no page"]),
        (said(pages=[Page("", 300.0, 900.0)]), ["no page", "page ended early"]),
        (said(pages=[Page("", 300.0, 900.0), Page("", 900.0, 1500.0)]), []),
        (said(pages=[PAGE, Page("", 310.0, 1500.0)]), ["too many pages"]),
        (said(incidents=[INCIDENT, INCIDENT]), ["too many incidents"]),
        (with_impact(queued=5), ["too high: queued"]),
        (with_impact(jobs_delayed=5), ["too high: jobs delayed"]),
        (with_impact(longest_wait=1700.0), ["too high: longest wait"]),
        (with_impact(job_minutes=125.0), ["too high: job-minutes"]),
        (said(queue_times=[replace(TIMES, jobs=101)]), ["too high: jobs"]),
        (said(queue_times=[replace(TIMES, on_time=80.0)]), ["wrong share on time"]),
        (said(queue_times=[replace(TIMES, on_time=80.0, estimated=True)]), []),
        (said(queue_times=[replace(TIMES, on_time=60.0, estimated=True)]), ["wrong estimate"]),
    ],
)
def test_each_kind_of_contradiction_is_detected(statements: Reported, kinds: list[str]) -> None:
    assert [text.partition(" after ")[0] for text in contradictions(statements, HAPPENED, CHECKS)] == kinds


def test_true_blame_of_github_needs_no_page() -> None:
    statements = said(pages=[], headline=structs.replace(URGENT, whose="github"))
    assert (
        contradictions(statements, replace(HAPPENED, faults=[Fault("github_errors", frozenset(), 0.0)]), CHECKS) == []
    )


def test_percentile_must_be_within_one_bucket() -> None:
    happened = ActualEvents([Wait("linux", 0.0, 172.0)] * 100, causes=1)
    for p95, count in ((20, 1), (120, 0), (300, 0), (600, 1)):
        statements = said(until=0.0, pages=[], incidents=[], queue_times=[replace(TIMES, on_time=100.0, p95=p95)])
        assert len(contradictions(statements, happened, CHECKS)) == count


def test_healthy_headline_without_data_is_a_contradiction() -> None:
    [found] = contradictions(said(), replace(HAPPENED, faults=[Fault("api_unreachable", frozenset(), 1500.0)]), CHECKS)
    assert found.startswith("healthy without data")


@pytest.mark.parametrize(("cancelled_at", "most"), [(99.9, 1), (100.0, 2)])
def test_job_that_is_cancelled_as_another_arrives_was_queued_with_it(cancelled_at, most):
    queue = Queue([Wait("linux", 0.0, cancelled_at), Wait("linux", 100.0, 200.0)])
    assert (queue.most(50.0, 100.0), queue.most(101.0, 150.0)) == (most, 1)
