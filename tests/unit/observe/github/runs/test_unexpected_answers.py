"""Large runs, stale lists and unknown annotations neither hide the queue nor permit a re-run."""

import httpx
import pytest
from support.github.scripted import paged, pool, reply

from monitor.model.errors import Conflict, MonitorError
from monitor.model.github import JobRouting
from monitor.model.runs import Cancellation, NewerRun, RunQuery
from monitor.model.urls import GitHubUrl
from monitor.observe.github.api.run_jobs import read_latest_jobs
from monitor.observe.github.queue.polled import QueueReader
from monitor.observe.github.runs.annotations import cancelled_on_purpose
from monitor.observe.github.runs.ended_jobs import EndedJobs
from monitor.observe.github.runs.search import read_newer_run, search_runs

pytestmark = pytest.mark.anyio

RUNS = "/repos/acme/web/actions/runs"
JOBS = f"{RUNS}/1/jobs"
AT = "2030-01-01T00:00:00Z"
BAD_GATEWAY = reply({"message": "Server Error"}, 502)
JOB = {"status": "queued", "labels": ["arc-linux"], "created_at": AT, "started_at": AT, "runner_name": "runner"}


def run(number, branch="main"):
    return {
        "id": number,
        "status": "queued",
        "created_at": AT,
        "event": "push",
        "head_branch": branch,
        "head_sha": str(number),
    }


def serve_pages_of(scene, largest):
    jobs = paged("jobs", [JOB | {"id": number} for number in range(45)])
    scene.github.on(
        f"GET {JOBS}", lambda ask: (jobs if int(ask.query_params["per_page"]) <= largest else BAD_GATEWAY)(ask)
    )


@pytest.mark.parametrize(("largest", "errors", "pages"), [(100, 0, 1), (80, 1, 2), (10, 2, 5)])
async def test_page_size_that_works_is_found_and_kept(scene, largest, errors, pages):
    serve_pages_of(scene, largest)
    assert [len(await read_latest_jobs(scene.client, JOBS)) for _ in range(2)] == [45, 45]
    assert len(scene.github.seen) == errors + 2 * pages


async def test_job_log_gets_all_jobs_of_a_large_run(scene):
    serve_pages_of(scene, 30)
    reader = EndedJobs(GitHubUrl.parse("https://github.com/acme"), scene.client, scene.clock)
    assert len(await reader.read(("acme/web", 1))) == 45


@pytest.mark.parametrize(
    ("answer", "fresh", "requests"),
    [
        (BAD_GATEWAY, True, 3),
        (httpx.ReadTimeout(""), False, 3),
        (httpx.ReadTimeout(""), True, 1),
        (reply({}, 429), False, 1),
        (reply({}, 404), False, 1),
    ],
)
async def test_smaller_pages_are_only_tried_where_they_may_help(scene, answer, fresh, requests):
    scene.github.on(f"GET {JOBS}", answer)
    with pytest.raises(MonitorError):
        await read_latest_jobs(scene.client, JOBS, fresh=fresh)
    assert (len(scene.github.seen), scene.client.job_page_sizes) == (requests, {})


async def test_unreadable_run_does_not_hide_the_queue(scene):
    scene.github.on(f"GET {RUNS}", paged("workflow_runs", [run(2), run(1)]))
    scene.github.on(f"GET {JOBS}", BAD_GATEWAY)
    scene.github.on(f"GET {RUNS}/2/jobs", paged("jobs", [JOB | {"id": 7}]))
    waiting = await QueueReader(scene.client, ("acme/web",), scene.clock).read(JobRouting.of([pool("eu")], {}))
    assert ([job.id for job in waiting.jobs], waiting.unopened) == ([7], 1)


def list_runs(scene, of_branch, unfiltered):
    scene.github.on(f"GET {RUNS}/1", reply(run(1)))
    scene.github.on(
        f"GET {RUNS}",
        lambda ask: paged("workflow_runs", of_branch if "branch" in ask.query_params else unfiltered)(ask),
    )


@pytest.mark.parametrize(
    ("of_branch", "unfiltered", "newer"),
    [
        ([], [run(1)], NewerRun.NONE),
        ([run(1)], [run(2), run(1)], NewerRun.SUPERSEDES),
        ([], [*(run(number, "other") for number in range(150, 2, -1)), run(2), run(1)], NewerRun.SUPERSEDES),
    ],
)
async def test_stale_list_of_a_branch_is_completed(scene, of_branch, unfiltered, newer):
    list_runs(scene, of_branch, unfiltered)
    assert await read_newer_run(scene.client, ("acme/web", 1), tag=False) is newer


async def test_run_that_no_list_has_is_neither_cancelled_nor_rerun(scene):
    list_runs(scene, [], [])
    serve_pages_of(scene, 100)
    found = await search_runs(scene.client, RunQuery(("acme/web",), (("acme/web", 1),)))
    assert (found.runs, found.unread) == ((), {("acme/web", 1)})
    with pytest.raises(Conflict, match="a newer run can't be ruled out"):
        await read_newer_run(scene.client, ("acme/web", 1), tag=False)


@pytest.mark.parametrize(
    ("level", "message", "reason"),
    [
        ("failure", "The run was canceled forcefully by @ann.", Cancellation.ON_PURPOSE),
        ("failure", "An administrator stopped this run.", Cancellation.UNRECOGNISED),
        ("notice", "Cancelled by a policy.", Cancellation.UNRECOGNISED),
        ("failure", None, Cancellation.UNRECOGNISED),
        ("warning", "This action is deprecated.", Cancellation.INCIDENTAL),
        ("failure", "The runner has received a shutdown signal.", Cancellation.INCIDENTAL),
    ],
)
async def test_only_known_annotations_show_that_nobody_cancelled_a_job(scene, level, message, reason):
    notes = [{"annotation_level": level, "message": message}, {"message": "The operation was canceled."}]
    scene.github.on("GET /repos/acme/web/check-runs/7/annotations", reply(notes))
    assert await cancelled_on_purpose({"main": scene.client}, "main", "acme/web", 7) is reason
