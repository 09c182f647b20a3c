"""Where runner hours and queue time went, from stored rows, daily totals and samples."""

import pytest
from support import samples
from support.clock import FakeClock
from support.web.sample_jobs import row, rows_of, store_rows, store_samples

from monitor.model.job_log import GapReason, LogGap
from monitor.model.records import Cause, IncidentState, JobIncident, Usage
from monitor.model.text import DAY, HOUR
from monitor.records.archive import Archive
from monitor.records.job_log.period import Period
from monitor.records.job_log.reader import JobLog
from monitor.records.views.review import review
from monitor.records.views.usage import job_usage
from monitor.store.sqlite import SqliteStore

pytestmark = pytest.mark.anyio

NOW = 20_000 * DAY + 15 * HOUR


async def reviewed(rows, days, *, incidents=(), sampled=None, repository="", **log):
    store = SqliteStore.in_memory(FakeClock(NOW))
    await store_rows(store, rows, NOW, **log)
    await store_samples(store, sampled or rows, step=3 * HOUR)
    found = await review(
        Archive(store),
        incidents,
        samples.all_healthy().fleet,
        NOW - days * DAY,
        NOW,
        JobLog(store),
        repository=repository,
    )
    await store.close()
    return found


@pytest.mark.parametrize("days", [0.5, 1, 3])
async def test_each_job_counts_in_its_own_period(days):
    rows = rows_of("linux", "eu", NOW, days=7)
    usage = (await reviewed(rows, days)).job_usage
    for figures, until in ((usage.total, NOW), (usage.before, NOW - days * DAY)):
        own = [one for one in rows if until - days * DAY <= one.at < until]
        failed = sum(one.conclusion == "failure" and not one.cause for one in own)
        assert (figures.jobs, figures.failed, figures.lost) == (len(own), failed, sum(bool(one.cause) for one in own))
        assert figures.runner_hours == pytest.approx(1.25 * sum(one.runner_seconds for one in own) / HOUR, abs=0.02)
    assert usage.notes == []


async def test_day_whose_rows_are_gone_is_estimated_and_says_so():
    rows = [row(at) for at in range(NOW - 5 * DAY, NOW, HOUR)]
    usage = (await reviewed(rows, 2, rows_since=NOW - HOUR * 3)).job_usage
    assert (usage.total.jobs, usage.before.jobs) == (48, 48)
    assert usage.notes == ["The first day is estimated from its daily total."]


async def test_time_before_the_log_began_is_neither_idle_nor_compared():
    rows = [row(at) for at in range(NOW - 4 * DAY, NOW, HOUR)]
    found = await reviewed(rows[-24:], 2, sampled=rows)
    hours = {line.kind: line.figures.runner_hours for line in found.job_usage.repositories}
    assert (hours, found.job_usage.before) == ({"jobs": 4, "idle": 2, "unlogged": 4}, None)
    assert found.notes[0].startswith("The job log only goes back to")


@pytest.mark.parametrize(
    ("code", "minutes"),
    [
        ("RegionDark", {"arc": 4, "node": 5, "start": 1, "incident": 10}),
        ("AllBusy", {"arc": 14, "node": 5, "start": 1}),
    ],
)
async def test_wait_counts_for_an_incident_as_far_as_it_overlaps(code, minutes):
    at = NOW - 2 * HOUR
    job = row(at + 1800, queued_at=at, runner_at=at + 840, node_at=at + 1140, container_at=at + 1170)
    incident = JobIncident("i", IncidentState.RESOLVED, at - 60, at + 600, at, ("linux",), (), (), Cause(code))
    usage = (await reviewed([job], 1, incidents=[incident])).job_usage
    assert {share.part: share.job_minutes for share in usage.waits if share.job_minutes} == minutes
    assert ("incidents" in usage.advice) == ("incident" in minutes)


def test_small_repositories_share_a_line_and_pools_keep_their_price():
    rows = [row(NOW, repository=f"acme/{name}") for name in "aaabbc"] + [row(NOW, pool="gpu", repository="acme/d")]
    period = Period(Period.of_rows(rows).pools, {"linux": [Usage("eu", 2 * HOUR, HOUR)]})
    lines = job_usage(period, None, {"linux": 6.0}, most_lines=2).repositories
    assert [(line.title, line.figures.jobs, line.figures.cost) for line in lines] == [
        ("acme/a", 3, 3),
        ("acme/b", 2, 2),
        ("Other repositories", 2, 1),
        ("Idle and starting runners", 0, 6),
    ]


@pytest.mark.parametrize(("completed", "failed", "note"), [(0, None, "are unknown"), (1, 0, "only cover the 25%")])
def test_figures_from_a_sample_say_so(completed, failed, note):
    rows = [row(NOW)] * completed + [row(NOW, queued_at=None, conclusion="")] * (4 - completed)
    usage = job_usage(Period.of_rows(rows), None, {})
    assert (usage.total.jobs, usage.total.failed, note in usage.notes[0]) == (4, failed, True)


async def test_repository_has_queue_time_and_duration_by_workflow():
    slow = row(NOW - DAY, workflow="release.yml", queued_at=NOW - DAY - 700, job_pod_wait=20)
    rows = [row(NOW - 2 * DAY), slow, row(NOW - HOUR, repository="acme/api")]
    usage = (await reviewed(rows, 7, repository="ACME/web")).job_usage
    means = [
        (line.workflow, line.figures.mean_queue_seconds, line.figures.mean_run_seconds) for line in usage.workflows
    ]
    assert means == [("ci.yml", 20, 600), ("release.yml", 120, 600)]
    assert (usage.total.jobs, usage.total.mean_queue_seconds, usage.total.queue_estimated) == (2, 70, False)


def test_without_a_token_queue_time_is_a_marked_estimate():
    usage = job_usage(Period.of_rows([row(NOW, queued_at=None, conclusion="")] * 30), None, {})
    assert (usage.total.mean_queue_seconds, usage.total.queue_estimated) == (18, True)
    assert "smaller runner image" in usage.advice
    assert "estimated from the runners' own times" in usage.notes[1]


@pytest.mark.parametrize(("jobs", "queued", "advice"), [(2, 0, ""), (30, 0, "Use"), (30, HOUR, "Run")])
def test_advice_is_about_the_waiting_that_matters(jobs, queued, advice):
    period = Period(Period.of_rows([row(NOW)] * jobs).pools, still_queued={"linux": queued})
    assert job_usage(period, None, {}).advice[:3] == advice


@pytest.mark.parametrize(
    ("seconds", "reason", "notes"), [(47, "not-running", 0), (HOUR, "not-running", 1), (47, "dropped", 1)]
)
async def test_quick_restart_does_not_qualify_a_week(seconds, reason, notes):
    gap = LogGap(NOW - DAY, NOW - DAY + seconds, GapReason(reason))
    assert len((await reviewed([row(NOW - HOUR)], 7, since=NOW - 8 * DAY, gaps=[gap])).notes) == notes
