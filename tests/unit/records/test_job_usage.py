"""Where runner hours and queue time went, from stored rows, daily totals and samples."""

import pytest
from support import samples
from support.clock import FakeClock
from support.web.sample_jobs import row, rows_of, store_rows, store_samples

from monitor.model.records import Cause, IncidentState, JobIncident, Usage
from monitor.model.text import DAY, HOUR
from monitor.records.archive import Archive
from monitor.records.job_log import JobLog
from monitor.records.job_usage import Period, job_usage
from monitor.records.review import review
from monitor.store.sqlite import SqliteStore

pytestmark = pytest.mark.anyio

NOW = 20_000 * DAY + 15 * HOUR


async def reviewed(rows, days, *, incidents=(), sampled=None, **log):
    store = SqliteStore.in_memory(FakeClock(NOW))
    await store_rows(store, rows, NOW, **log)
    await store_samples(store, sampled or rows, step=3 * HOUR)
    found = await review(Archive(store), incidents, samples.all_healthy().fleet, NOW - days * DAY, NOW, JobLog(store))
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
    period = Period(Period.of_rows(rows).shares, {"linux": [Usage("eu", 2 * HOUR, HOUR)]})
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
