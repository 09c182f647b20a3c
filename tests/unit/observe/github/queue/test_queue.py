"""Reading queued jobs in a busy repository, within the request budget."""

import json
from collections.abc import Collection
from datetime import UTC, datetime

import pytest
from starlette.requests import Request
from starlette.responses import Response
from support.clock import FakeClock
from support.github.scripted import GROUPS, START, Answer, ScriptedClient, bench, group, groups, pool, reply, tagged

from monitor.model.fleet import Timing
from monitor.model.signal import Answer as Answered
from monitor.model.signal import UnknownCause
from monitor.observe.github.api.budget import MONITORING
from monitor.observe.github.queue.polled import HELD_FOR, HELD_RUNS_PER_POLL, RUNS_PER_POLL, RUNS_PER_STATUS, SAVED

pytestmark = pytest.mark.anyio

POLL = 15.0
RUNS = "/repos/acme/web/actions/runs"


class Repository:
    """Runs in progress, numbered from the oldest, whose steps keep advancing, so every response about them differs.

    Args:
        running: how many runs.
        waiting: numbers of the runs that have a second job, queued since ``START``.
        limit: requests an hour, None for no limit.
    """

    def __init__(self, running: int, waiting: Collection[int] = (), limit: int | None = None) -> None:
        self.scene: ScriptedClient = bench(sentinels=("web",))
        self.running, self.waiting = running, set(waiting)
        self.limit, self.left, self.reset_at = limit, limit or 0, START + 3600
        on = self.scene.github.on
        on(f"GET {GROUPS}", self.counted(tagged(groups(group(2, "eu", "all")))))
        on(f"GET {GROUPS}/2/runners", self.counted(tagged({"total_count": 0, "runners": []})))
        on(f"GET {RUNS}", self.counted(lambda request: tagged(self.listed(request))(request)))
        for number in range(1, running + 1):
            on(f"GET {RUNS}/{number}/jobs", self.counted(self.jobs(number)))

    @property
    def clock(self) -> FakeClock:
        return self.scene.clock

    def listed(self, request: Request) -> dict[str, object]:
        count = self.running if request.query_params["status"] == "in_progress" else 0
        runs = [{"id": n, "created_at": f"2026-01-01T{n // 60:02d}:{n % 60:02d}:00Z"} for n in range(count, 0, -1)]
        return {"total_count": count, "workflow_runs": runs}

    def jobs(self, number: int) -> Answer:
        def answer(_: Request) -> Response:
            step = {"id": number, "status": "in_progress", "labels": ["arc-linux"], "steps": [self.clock.at]}
            second = {"id": 1000 + number, "status": "queued", "labels": ["arc-linux"], "created_at": stamp(START)}
            payload = [step, second] if number in self.waiting else [step]
            return Response(json.dumps({"total_count": len(payload), "jobs": payload}))

        return answer

    def counted(self, answer: Answer) -> Answer:
        def payload(request: Request) -> Response:
            response = answer(request)
            if self.limit is None:
                return response
            if self.clock.at >= self.reset_at:
                self.left, self.reset_at = self.limit, self.reset_at + 3600
            self.left -= response.status_code != 304
            response.headers["x-ratelimit-limit"] = str(self.limit)
            response.headers["x-ratelimit-remaining"] = str(self.left)
            response.headers["x-ratelimit-reset"] = str(int(self.reset_at))
            return response

        return payload

    @property
    def opened(self) -> int:
        """Return how often a run's jobs were requested."""
        return sum(one.path.endswith("/jobs") for one in self.scene.github.seen)


def stamp(at: float) -> str:
    return datetime.fromtimestamp(int(at), UTC).isoformat().replace("+00:00", "Z")


async def test_a_job_that_waits_in_one_of_the_newer_runs_is_found() -> None:
    busy = Repository(running=45, waiting=range(31, 46))
    seen = await busy.scene.probe(pool("eu")).poll()
    assert seen.queue is not None
    assert (seen.queue["arc-linux"].count, seen.gaps) == (15, ())
    assert busy.opened == RUNS_PER_STATUS


async def test_the_queue_is_empty_only_if_every_run_was_read() -> None:
    busy = Repository(running=45, waiting=[3])
    probe = busy.scene.probe(pool("eu"))
    seen = await probe.poll()
    (gap,) = seen.gaps
    assert (seen.queue, gap.part, gap.cause) == (None, "queue", UnknownCause.STALE)
    assert "queue length unknown for arc-linux: 15 active runs" in gap.reason
    busy.clock.at += POLL
    seen = await probe.poll()
    assert seen.queue is not None
    assert (seen.queue["arc-linux"].count, seen.gaps) == (1, ())
    busy.waiting.clear()
    busy.clock.at += POLL
    seen = await probe.poll()
    assert seen.queue is not None
    assert (seen.queue["arc-linux"].count, seen.gaps) == (0, ())


async def test_label_without_jobs_in_a_partly_read_queue_is_unknown() -> None:
    busy = Repository(running=45, waiting=[45])
    seen = await busy.scene.probe(pool("eu"), pool("eu", name="big", scale_set="arc-big")).poll()
    assert seen.queue is not None
    assert set(seen.queue) == {"arc-linux"}
    assert "queue length unknown for arc-big" in seen.gaps[0].reason


@pytest.mark.parametrize(("skew", "by"), [(1.0, 0.0), (360.0, 360.0)])
async def test_queue_time_is_measured_by_our_clock(skew: float, by: float) -> None:
    busy = Repository(running=1, waiting=[1])
    busy.scene.github.skew = skew
    seen = await busy.scene.probe(pool("eu")).poll()
    assert seen.queue is not None
    assert seen.queue["arc-linux"].oldest_at == pytest.approx(START + by, abs=1.0)


@pytest.mark.parametrize("status", ["waiting", "pending", "requested"])
async def test_queued_job_next_to_one_that_awaits_approval_is_found(status: str) -> None:
    """Its run has the status of the other one."""
    busy = Repository(running=0)
    job = {"id": 1, "status": "queued", "labels": ["arc-linux"], "created_at": stamp(START - 7200)}
    held = job | {"id": 2, "status": status}

    def listed(request: Request) -> Response:
        found = [{"id": 7, "created_at": stamp(START - 7200)}] if request.query_params["status"] == status else []
        return reply({"total_count": len(found), "workflow_runs": found})(request)

    busy.scene.github.on(f"GET {RUNS}", listed)
    busy.scene.github.on(f"GET {RUNS}/7/jobs", reply({"total_count": 2, "jobs": [job, held]}))
    probe = busy.scene.probe(pool("eu"))
    for _ in range(3):
        seen = await probe.poll()
        assert seen.queue is not None
        assert (seen.queue["arc-linux"].count, seen.queue["arc-linux"].oldest_at) == (1, START)
        busy.clock.at += POLL
    # It may have been approved just now. Once it is seen queued, its queue time keeps counting.


@pytest.mark.parametrize(
    ("created", "changed", "running", "since"),
    [
        (-7200, -7200, 0, -7200),
        (-7200, -30, 0, -30),
        (-7200, -9000, 0, -7200),
        (-7200, None, 0, 0),
        pytest.param(-50, -10, 0, -10, id="a quick approval"),
        pytest.param(-50, -10, 1, -50, id="another job has changed the run"),
        (-50, None, 0, -50),
    ],
)
async def test_queue_time_counts_from_the_last_change_of_the_run(created, changed, running, since) -> None:
    """After a two-hour wait for approval its run has just changed; after a daemon restart it has not."""
    busy = Repository(running=0)
    run = {"id": 7, "created_at": stamp(START - 9000)}
    run |= {} if changed is None else {"updated_at": stamp(START + changed)}

    def listed(request: Request) -> Response:
        found = [run] if request.query_params["status"] == "queued" else []
        return reply({"total_count": len(found), "workflow_runs": found})(request)

    busy.scene.github.on(f"GET {RUNS}", listed)
    job = {"id": 1, "status": "queued", "labels": ["arc-linux"], "created_at": stamp(START + created)}
    jobs = [job, *[{"id": 2, "status": "in_progress", "runner_group_name": "eu"}] * running]
    busy.scene.github.on(f"GET {RUNS}/7/jobs", reply({"total_count": len(jobs), "jobs": jobs}))
    seen = await busy.scene.probe(pool("eu")).poll()
    assert seen.queue is not None
    assert seen.queue["arc-linux"].oldest_at == pytest.approx(START + since, abs=1)


async def test_many_runs_without_approval_cost_little_and_hide_nothing() -> None:
    busy = Repository(running=45, waiting=[31])

    def listed(request: Request) -> Response:
        found = busy.listed(request)
        if request.query_params["status"] == "waiting":
            runs = [{"id": 1000 + number, "created_at": stamp(START)} for number in range(100)]
            found = {"total_count": 900, "workflow_runs": runs}
        return tagged(found)(request)

    busy.scene.github.on(f"GET {RUNS}", listed)
    for number in range(100):
        held = {"id": number, "status": "waiting", "labels": ["arc-linux"], "created_at": stamp(START)}
        busy.scene.github.on(f"GET {RUNS}/{1000 + number}/jobs", tagged({"total_count": 1, "jobs": [held]}))
    probe = busy.scene.probe(pool("eu"))
    for _ in range(12):
        before = busy.opened
        seen = await probe.poll()
        assert seen.queue is not None
        assert seen.queue["arc-linux"].count == 1
        assert busy.opened - before <= RUNS_PER_STATUS + HELD_RUNS_PER_POLL
        busy.clock.at += POLL
    busy.waiting.clear()
    seen = await probe.poll()
    assert seen.queue is not None
    assert (seen.queue["arc-linux"].count, seen.gaps) == (0, ())


async def test_repositories_share_the_runs_per_poll() -> None:
    scene = bench(sentinels=("a", "b", "c", "d"))
    scene.github.on(f"GET {GROUPS}", tagged(groups()))
    runs = [{"id": n, "created_at": stamp(START + n)} for n in range(25)]
    for name in scene.access.sentinel_repositories:
        path = f"GET /repos/acme/{name}/actions/runs"
        scene.github.on(path, reply({"total_count": 25, "workflow_runs": runs}))
        for number in range(25):
            scene.github.on(f"{path}/{number}/jobs", reply({"total_count": 0, "jobs": []}))
    await scene.probe(pool("eu")).poll()
    opened = [one.path.split("/")[3] for one in scene.github.seen if one.path.endswith("/jobs")]
    assert {name: opened.count(name) for name in "abcd"} == dict.fromkeys("abcd", RUNS_PER_POLL // 4)


@pytest.mark.full
async def test_a_busy_repository_leaves_the_hourly_limit_to_everything_else() -> None:
    limit, timing = 1000, Timing(poll=30, freshness=90)
    busy = Repository(running=10, waiting=[1], limit=limit)
    probe = busy.scene.probe(pool("eu"), timing=timing)
    for _ in range(119):
        seen = await probe.poll()
        assert (seen.signal.answer, seen.gaps) == (Answered.OK, ())
        assert seen.queue is not None
        busy.clock.at += timing.poll
    assert 0.7 * MONITORING * limit < limit - busy.left <= MONITORING * limit + SAVED


async def test_queue_is_dropped_first_when_the_budget_is_low() -> None:
    busy = Repository(running=20, waiting=[1], limit=1000)
    probe = busy.scene.probe(pool("eu"))
    first = await probe.poll()
    assert first.queue is not None
    oldest = first.queue["arc-linux"].oldest_at
    assert oldest is not None
    busy.left = 130  # Another process has used the rest.
    busy.clock.at += POLL
    await probe.poll()
    opened = busy.opened
    busy.clock.at += POLL
    held = await probe.poll()
    assert (busy.opened, held.gaps) == (opened, ())
    assert held.queue is not None
    assert held.queue["arc-linux"].oldest_at == oldest + 2 * POLL  # Queue time that was not observed is not counted.
    busy.clock.at += HELD_FOR  # Then a few runs are opened, the one with the waiting job first.
    some = await probe.poll()
    assert (busy.opened - opened, some.queue is not None) == (15, True)
    busy.left = 100
    busy.clock.at += HELD_FOR + POLL
    seen = await probe.poll()
    (gap,) = seen.gaps
    assert (seen.queue, gap.part, gap.cause) == (None, "queue", UnknownCause.STALE)
    assert "requests left this hour" in gap.reason
    assert seen.runners is not None
    busy.clock.at = busy.reset_at
    seen = await probe.poll()
    assert seen.queue is not None


async def test_queued_job_of_a_run_that_is_not_read_again_may_still_be_queued() -> None:
    busy = Repository(running=20, waiting=range(1, 21), limit=1000)
    probe = busy.scene.probe(pool("eu"), pool("eu", name="big", scale_set="arc-big"))
    for number in busy.waiting:  # Nothing changes any more, so that looking again costs nothing; one job is for "big".
        payload = {"id": number, "status": "queued", "labels": ["arc-big" if number == 1 else "arc-linux"]}
        jobs = {"total_count": 1, "jobs": [payload | {"created_at": stamp(START)}]}
        busy.scene.github.on(f"GET {RUNS}/{number}/jobs", busy.counted(tagged(jobs)))
    for _ in range(2):
        seen = await probe.poll()
        assert seen.queue is not None
        assert {label: jobs.count for label, jobs in seen.queue.items()} == {"arc-linux": 19, "arc-big": 1}
        busy.clock.at += POLL
    busy.left = 120  # Another process has used the rest: the budget covers only some of the runs.
    await probe.poll()
    busy.clock.at += POLL
    seen = await probe.poll()
    assert seen.queue is not None
    assert set(seen.queue) == {"arc-linux"}
    assert "queue length unknown for arc-big" in seen.gaps[0].reason
