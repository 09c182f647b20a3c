"""Bounded searches through the jobs of many runs, and workflow dispatch."""

import asyncio
from datetime import UTC, datetime, timedelta

import pytest
from starlette.requests import Request
from starlette.responses import Response
from support.github.scripted import Answer, ScriptedClient, bench, paged, reply

from monitor.model.errors import MonitorError
from monitor.model.fleet import CanaryWorkflow
from monitor.model.github import DispatchedRun
from monitor.model.runs import UNKNOWN_PUSH, NewerRun, RunQuery, RunSearch
from monitor.observe.github.runs.control import GitHubJobs
from monitor.observe.github.runs.search import LISTED_AT_MOST, MOST_NEWER

pytestmark = pytest.mark.anyio

RUNS = "/repos/acme/web/actions/runs"
TAGS = "/repos/acme/web/tags"
MOST = 100


async def search(scene: ScriptedClient, repositories: tuple[str, ...] = ("acme/web",), **query) -> RunSearch:
    return await GitHubJobs({"main": scene.client}).search("main", RunQuery(repositories, most=MOST, **query))


async def test_a_poll_does_not_wait_behind_the_jobs_of_a_hundred_runs(scene: ScriptedClient) -> None:
    runs = [{"id": number, "status": "queued", "created_at": "2026-01-01T00:00:00Z"} for number in range(100)]
    scene.github.on(f"GET {RUNS}", reply({"total_count": 100, "workflow_runs": runs}))
    begun = asyncio.Event()

    def no_jobs(request: Request) -> Response:
        begun.set()
        return reply({"total_count": 0, "jobs": []})(request)

    for number in range(100):
        scene.github.on(f"GET {RUNS}/{number}/jobs", no_jobs)
    scene.github.on("GET /meta", reply({}))
    reading = asyncio.create_task(search(scene))
    await begun.wait()
    await scene.client.get("/meta")
    assert sum(one.path.endswith("/jobs") for one in scene.github.seen) < 15
    await reading


async def test_of_very_many_runs_the_oldest_are_read_and_the_rest_is_counted(scene: ScriptedClient) -> None:
    """The newest come first in GitHub's list."""
    runs = [
        {"id": number, "status": "queued", "created_at": f"2026-01-01T{number // 60:02}:{number % 60:02}:00Z"}
        for number in range(MOST + 30, 0, -1)
    ]
    scene.github.on(f"GET {RUNS}", paged("workflow_runs", runs))
    for run in runs:
        scene.github.on(f"GET {RUNS}/{run['id']}/jobs", reply({"total_count": 0, "jobs": []}))
    seen = await search(scene)
    opened = {int(one.path.split("/")[-2]) for one in scene.github.seen if one.path.endswith("/jobs")}
    assert opened == set(range(1, MOST + 1))
    assert "The jobs of 30 more runs were not checked." in seen.unknown


async def test_oldest_runs_are_found_beyond_githubs_list_limit(scene: ScriptedClient) -> None:
    """GitHub lists the newest thousand results of a search, but counts them all."""
    began = datetime(2026, 1, 1, tzinfo=UTC)
    runs = [
        {"id": number, "status": "queued", "created_at": (began + timedelta(seconds=number)).isoformat()}
        for number in range(LISTED_AT_MOST + 200, 0, -1)
    ]

    def listed(request: Request) -> Response:
        until = datetime.fromisoformat(request.query_params.get("created", "<=2027-01-01T00:00:00Z").removeprefix("<="))
        queued = request.query_params.get("status", "queued") == "queued"
        found = [run for run in runs if queued and datetime.fromisoformat(str(run["created_at"])) <= until]
        number = int(request.query_params.get("page", "1"))
        part = found[:LISTED_AT_MOST][(number - 1) * 100 : number * 100]
        return reply({"total_count": len(found), "workflow_runs": part})(request)

    scene.github.on(f"GET {RUNS}", listed)
    for number in range(1, MOST + 1):
        scene.github.on(f"GET {RUNS}/{number}/jobs", reply({"total_count": 0, "jobs": []}))
    seen = await search(scene)
    opened = {int(one.path.split("/")[-2]) for one in scene.github.seen if one.path.endswith("/jobs")}
    assert opened == set(range(1, MOST + 1))
    assert f"The jobs of {LISTED_AT_MOST + 200 - MOST} more runs were not checked." in seen.unknown


async def test_a_repository_that_is_gone_hides_no_other(scene: ScriptedClient) -> None:
    scene.github.on(f"GET {RUNS}", reply({"total_count": 0, "workflow_runs": []}))
    seen = await search(scene, ("acme/web", "acme/gone"))
    assert seen.complete == {"acme/web"}
    assert any("/repos/acme/gone/actions/runs" in line for line in seen.unknown)
    assert len((await search(scene, ("acme/gone",))).unknown) == 1
    scene.github.on("GET /repos/acme/down/actions/runs", reply({}, 502))
    with pytest.raises(MonitorError):
        await search(scene, ("acme/gone", "acme/down"))


RUN = {"workflow_run_id": 7, "run_url": "https://api.github.com/r/7", "html_url": "https://github.com/acme/web/r/7"}


@pytest.mark.parametrize(
    ("url", "answer", "asks", "expected"),
    [
        ("https://github.com/acme", reply(RUN), True, RUN["html_url"]),
        ("https://github.com/acme", reply(RUN | {"html_url": 'https://x"><script>'}), True, ""),
        ("https://github.com/acme", reply(b"", 204), True, ""),
        ("https://ghes.example/acme", reply(b"", 204), False, ""),
    ],
)
async def test_dispatching_a_workflow_returns_its_run(url: str, answer: Answer, asks: bool, expected: str) -> None:
    scene = bench(url=url)
    api = "" if asks else "/api/v3"
    scene.github.on(f"POST {api}/repos/acme/web/actions/workflows/try.yaml/dispatches", answer)
    jobs = GitHubJobs({"main": scene.client})
    run = await jobs.dispatch("main", CanaryWorkflow("acme/web", "try.yaml", "main"), {"runs_on": "linux"})
    assert isinstance(run, DispatchedRun)
    assert run.url == expected
    (sent,) = scene.github.seen
    assert sent.body == {"ref": "main", "inputs": {"runs_on": "linux"}} | ({"return_run_details": True} if asks else {})


def a_job(number: int, status: str, **more: object) -> dict[str, object]:
    return {"id": number, "status": status, "labels": ["linux"], "created_at": "2026-01-01T00:00:00Z"} | more


RUNNER = {"runner_id": 5, "runner_group_name": "arc-eu"}


@pytest.mark.parametrize(
    ("others", "begun", "running"),
    [
        ([], False, 0),
        ([a_job(2, "queued")], False, 0),
        ([a_job(2, "waiting")], False, 0),
        ([a_job(2, "completed", conclusion="skipped")], False, 0),
        ([a_job(2, "completed", conclusion="cancelled", runner_id=0)], False, 0),
        ([a_job(2, "completed", conclusion="failure")], False, 0),
        ([a_job(2, "completed", conclusion="cancelled", **RUNNER)], True, 0),
        ([a_job(2, "completed", conclusion="success", **RUNNER)], True, 0),
        ([a_job(2, "in_progress", **RUNNER), a_job(3, "in_progress", **RUNNER)], True, 2),
    ],
)
@pytest.mark.parametrize("status", ["queued", "waiting", "pending", "in_progress"])
async def test_whether_a_run_has_begun_is_read_from_its_jobs(
    status: str, others: list[dict[str, object]], running: int, *, begun: bool
) -> None:
    """The run's own status is that of its least advanced job."""
    scene = bench()
    run = {"id": 7, "status": status, "created_at": "2026-01-01T00:00:00Z"}

    def listed(request: Request) -> Response:
        found = [run] if request.query_params.get("status", status) == status else []
        return reply({"total_count": len(found), "workflow_runs": found})(request)

    scene.github.on(f"GET {RUNS}", listed)
    jobs = [a_job(1, "queued"), *others]
    scene.github.on(f"GET {RUNS}/7/jobs", reply({"total_count": len(jobs), "jobs": jobs}))
    scene.github.on(f"GET {RUNS}/7", reply(run))
    (found,) = (await search(scene)).runs
    assert (found.jobs[0].begun, found.jobs[0].running, found.running) == (begun, running, running)
    assert await GitHubJobs({"main": scene.client}).run("main", "acme/web", 7) == found


def a_run(number: int, status: str = "queued", **more: object) -> dict[str, object]:
    created = (datetime(2026, 1, 1, tzinfo=UTC) + timedelta(minutes=number)).isoformat()
    common = {"workflow_id": 1, "event": "push", "head_branch": "main", "head_sha": "a", "head_repository": {"id": 1}}
    return {"id": number, "status": status, "created_at": created, "updated_at": created} | common | more


def with_runs(*runs: dict[str, object]) -> ScriptedClient:
    scene = bench()
    scene.github.on(f"GET {TAGS}", reply([]))
    scene.github.on(f"GET {RUNS}", reply({"total_count": len(runs), "workflow_runs": runs}))
    for run in runs:
        scene.github.on(f"GET {RUNS}/{run['id']}", reply(run))
        scene.github.on(f"GET {RUNS}/{run['id']}/jobs", reply({"total_count": 0, "jobs": []}))
    return scene


@pytest.mark.parametrize(
    ("own", "other", "superseded"),
    [
        ({}, a_run(9, head_sha="b"), True),
        ({}, a_run(9, "completed", conclusion="success", head_sha="b"), True),
        ({"event": "schedule"}, a_run(9, event="schedule"), True),
        ({}, a_run(9), False),
        ({}, a_run(1, head_sha="b"), False),
        ({}, a_run(9, "completed", conclusion="skipped", head_sha="b"), False),
        ({}, a_run(9, head_sha="b", head_branch="fix"), False),
        ({}, a_run(9, head_sha="b", workflow_id=2), False),
        ({}, a_run(9, head_sha="b", event="pull_request"), False),
        ({}, a_run(9, head_sha="b", head_repository={"id": 2}), False),
    ],
)
async def test_only_a_later_run_of_the_same_workflow_and_branch_supersedes(own, other, superseded) -> None:
    scene = with_runs(other, a_run(5, **own))
    assert {run.id: run.superseded for run in (await search(scene)).runs}[5] is superseded
    newer = await GitHubJobs({"main": scene.client}).newer_run("main", "acme/web", 5, tag=False)
    assert (newer is NewerRun.SUPERSEDES) is superseded


@pytest.mark.parametrize(
    ("tags", "others", "event"),
    [
        (reply([{"name": "v1"}]), [], "push"),
        (reply([{"name": "main"}]), [], "tag"),
        (reply({"message": "Forbidden"}, 403), [], UNKNOWN_PUSH),
        (reply([{"name": f"v{number}"} for number in range(100)]), [], UNKNOWN_PUSH),
        (reply({"message": "Forbidden"}, 403), [a_run(1, head_sha="b")], "push"),
    ],
)
async def test_push_counts_as_one_to_a_branch_only_with_evidence(tags, others, event) -> None:
    scene = with_runs(a_run(5), *others)
    scene.github.on(f"GET {TAGS}", tags)
    assert {run.id: run.event for run in (await search(scene)).runs}[5] == event


async def test_run_of_a_repository_that_cant_be_listed_stays_unread() -> None:
    """Its newer runs are unknown."""
    scene = with_runs(a_run(5))
    scene.github.on(f"GET {RUNS}", reply({"message": "Server Error"}, 502))
    scene.github.on("GET /repos/acme/api/actions/runs", reply({"total_count": 0, "workflow_runs": []}))
    seen = await search(scene, ("acme/web", "acme/api"), runs=(("acme/web", 5),))
    assert (seen.runs, seen.unread) == ((), {("acme/web", 5)})


async def test_search_skips_successful_old_and_most_new_runs() -> None:
    ended = [a_run(n, "completed", conclusion=how) for n, how in ((1, "failure"), (11, "success"), (12, "cancelled"))]
    newer = [a_run(number, "in_progress") for number in range(30, 60)]
    scene = with_runs(a_run(2), *ended, *newer)
    began = datetime(2026, 1, 1, tzinfo=UTC).timestamp()
    seen = await search(scene, since=began + 600, until=began + 1200)
    assert {run.id for run in seen.runs} == {2, 12, *range(60 - MOST_NEWER, 60)}
    assert (seen.unknown, seen.complete) == ((), {"acme/web"})
    assert sum(one.path == RUNS for one in scene.github.seen) == 1
