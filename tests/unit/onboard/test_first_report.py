"""``arc-monitor report --since`` without a daemon, from the clusters and GitHub's history."""

import asyncio
import json

import pytest
from typer.testing import CliRunner

from monitor.cli.main import app
from monitor.model.text import DAY, HOUR
from monitor.sim.jobs import JobState

pytestmark = pytest.mark.anyio

WORLD = """
organizations: {northwind: {repositories: [api, shop, docs, empty]}}
clusters:
  eu: {region: eu, scale_sets: {linux: {max_runners: 60}}}
"""


def finished(site, repository, ago, *, label="linux", runner="linux-b7k2p-runner-", group="Default", seconds=600.0):
    """Add a run with one job that was queued ``ago`` seconds before now, and waited for 20 seconds."""
    github, at = site.world.github, site.clock.now() - ago
    job = github.queue_job(github.repository(repository), label, seconds, state=JobState.WAITING)
    job.created_at = job.run_created_at = job.queued_at = at
    job.started_at, job.completed_at = at + 20, at + 20 + seconds
    job.runner_id, job.runner_name, job.group_name = job.id, f"{runner}{job.id}", group
    job.state, job.conclusion = JobState.COMPLETED, "success"
    return job


async def report(site, *options):
    arguments = ["report", "--all-contexts", "--token-file", str(site.folder / "token"), *options]
    return await asyncio.to_thread(CliRunner().invoke, app, arguments)


def rate_limit(site):
    return site.world.github.traffic.bucket(site.world.github.token)


async def test_usage_has_the_periods_jobs_on_own_runners_and_states_its_coverage(open_site):
    site = await open_site(WORLD)
    finished(site, "api", 9 * DAY)
    for hours in range(130, 0, -1):  # more than one page
        finished(site, "api", hours * HOUR, seconds=1800.0)
    finished(site, "shop", HOUR, seconds=900.0)
    finished(site, "docs", HOUR, label="ubuntu-latest", runner="GitHub Actions ", group="GitHub Actions")
    result = await report(site, "--since", "7d", "--format", "json")
    review = json.loads(result.stdout)
    lines = {line["title"]: line["figures"] for line in review["job_usage"]["repositories"]}
    assert {name: (line["jobs"], line["runner_hours"]) for name, line in lines.items()} == {
        "northwind/api": (130, 65.0),
        "northwind/shop": (1, 0.25),
    }
    assert (review["until"] - review["since"], review["pools"][0]["p95"]) == (7 * DAY, 20)
    assert "Reading 132 workflow runs in 3 repositories takes about 133 requests." in result.stderr
    assert "in 4 repositories of northwind" in review["notes"][0]
    assert "Jobs were found in northwind/api, northwind/shop." in review["notes"][0]
    assert not site.world.github.landed


async def test_half_of_the_rate_limit_is_left_and_the_period_is_shortened_for_all_repositories(open_site):
    site = await open_site(WORLD)
    for hours in range(60, 0, -1):
        finished(site, "api", hours * HOUR)
        finished(site, "shop", hours * HOUR)
        finished(site, "docs", hours * HOUR, label="ubuntu-latest", runner="GitHub Actions ", group="GitHub Actions")
    rate_limit(site).used = rate_limit(site).limit - 100
    result = await report(site, "--since", "7d", "--format", "json")
    review = json.loads(result.stdout)
    assert 50 <= rate_limit(site).remaining <= 52
    hours = round((review["until"] - review["since"]) / HOUR)
    assert hours >= 20
    assert [abs(line["figures"]["jobs"] - hours) <= 1 for line in review["job_usage"]["repositories"]] == [True, True]
    notes = " ".join(review["notes"])
    assert "Older runs were not read, because more would take over half" in notes
    assert "were skipped: northwind/docs." in notes


async def test_one_cluster_is_told_how_large_a_second_one_has_to_be(open_site):
    site = await open_site(WORLD)
    for hours in range(84, 0, -3):
        for _ in range(8):  # all in the same second
            finished(site, "api", hours * HOUR)
    text = " ".join((await report(site, "--capacity", "linux")).stdout.split())
    assert "A second cluster would need a maxRunners of 10 " in text, text
    assert "This covers the runs from" in text


async def test_text_claims_nothing_about_incidents_or_causes(open_site):
    site = await open_site(WORLD)
    finished(site, "api", HOUR)
    text = (await report(site, "--since", "1d")).stdout
    assert "northwind/api" in text
    assert "No incidents" not in text
    assert "Waiting for a node" not in text


@pytest.mark.parametrize(
    ("options", "words"),
    [(["gpu", "--since", "1d"], "'gpu' is not a pool"), ([], "specify a period"), (["--config", "x"], "--config")],
)
async def test_wrong_arguments_cost_no_request(open_site, options, words):
    site = await open_site(WORLD)
    result = await report(site, *options)
    assert words in str(result.exception) + result.stderr
    assert rate_limit(site).used == 0
