"""Detecting runners with a job: only where proof is needed, and never underestimating a job's age."""

from typing import Any

import pytest
from support.clock import FakeClock
from support.kubernetes import objects
from support.kubernetes.objects import listing
from support.kubernetes.scripted import ARC, POLLED_AT, Cluster, healthy, refusal

from monitor.model.fleet import Timing
from monitor.model.kubernetes import ClusterObservation, RunnerJobs
from monitor.model.settings import ClusterAccess
from monitor.model.signal import UnknownCause
from monitor.observe.kubernetes.api_types import epoch
from monitor.observe.kubernetes.probe import KubernetesProbe
from monitor.observe.kubernetes.runners import PAGE

pytestmark = pytest.mark.anyio

PATH = f"{ARC}/namespaces/{objects.RUNNERS}/ephemeralrunners"
MADE = "2026-01-05T08:00:00Z"
MADE_AT = epoch(MADE) or 0.0


def runner(name: str, made: str = MADE, **status: Any) -> objects.Json:
    metadata = objects.metadata(name, objects.RUNNERS) | {"creationTimestamp": made}
    return {"metadata": metadata, "status": {"phase": "Running", **status}}


def busy(name: str, made: str = MADE) -> objects.Json:
    return runner(name, made, jobId="8f2c", jobRequestId=7)


class World:
    """A cluster whose scale set ``dev`` is a switch's target, and the probe that polls it."""

    def __init__(self, *runners: objects.Json) -> None:
        self.clock = FakeClock(POLLED_AT)
        self.cluster: Cluster = healthy()
        self.probe = KubernetesProbe(ClusterAccess("west"), self.cluster, self.clock, Timing())
        self.show(*runners)

    def show(self, *runners: objects.Json) -> None:
        self.cluster.replies[PATH] = listing("EphemeralRunnerList", *runners)

    async def poll(self, *proving: str) -> ClusterObservation:
        self.clock.at += 15.0
        self.cluster.calls.clear()
        return await self.probe.poll(proving=frozenset(proving))

    async def jobs(self) -> RunnerJobs:
        (jobs,) = (await self.poll("dev")).runner_jobs or ()
        return jobs


async def test_no_request_is_sent_if_nothing_has_to_be_verified() -> None:
    world = World(busy("a"))
    for seen in (await world.poll(), await world.poll("another")):
        assert (seen.runner_jobs, seen.complete) == (None, True)
    assert world.cluster.asked(PATH) == []


async def test_one_scale_set_is_asked_for_page_by_page() -> None:
    world = World(busy("a"))
    seen = await world.poll("DEV")
    assert seen.runner_jobs == (RunnerJobs(objects.RUNNERS, "dev", 1, MADE_AT, "a"),)
    assert world.cluster.asked(PATH) == [
        {"limit": str(PAGE), "labelSelector": "actions.github.com/scale-set-name=dev"},
    ]


@pytest.mark.parametrize(
    "status",
    [{}, {"jobId": ""}, {"jobId": None, "jobRequestId": 0}, {"phase": "Failed"}],
    ids=["bare", "empty", "zero", "failed"],
)
async def test_a_runner_without_a_job_proves_nothing(status: dict[str, Any]) -> None:
    assert await World(runner("a", **status)).jobs() == RunnerJobs(objects.RUNNERS, "dev", 0)


@pytest.mark.parametrize("status", [{"jobId": "8f2c"}, {"jobRequestId": 7}, {"jobId": "8f2c", "phase": "Succeeded"}])
async def test_job_fields_of_every_arc_release_are_recognised(status: dict[str, Any]) -> None:
    assert (await World(runner("a", **status)).jobs()).busy == 1


BEGUN = {"jobRepositoryName": "acme/web", "workflowRunId": 42}


@pytest.mark.parametrize(
    ("status", "at_work"),
    [
        ({"jobId": "8f2c", "jobRequestId": 7}, True),
        ({"jobRequestId": 7}, True),  # up to ARC 0.12
        ({}, True),  # up to ARC 0.12, when GitHub sends the request id 0
        ({"jobId": "8f2c", "phase": "Succeeded"}, False),
        ({"jobId": "8f2c", "phase": "Outdated"}, False),
    ],
)
async def test_run_is_active_while_its_runner_has_a_job_and_has_not_ended(
    status: dict[str, Any], at_work: bool
) -> None:
    world = World()
    world.cluster.replies[f"{ARC}/ephemeralrunners"] = listing("EphemeralRunnerList", runner("a", **BEGUN, **status))
    assert list((await world.probe.runs()).values()) == ([{("acme/web", 42)}] if at_work else [])


async def test_on_the_first_poll_a_job_may_be_as_old_as_its_runner() -> None:
    jobs = await World(busy("old"), busy("new", "2026-01-05T08:10:00Z"), runner("idle")).jobs()
    assert (jobs.busy, jobs.runner, jobs.started_at) == (2, "new", MADE_AT + 600.0)


async def test_job_on_a_warm_runner_started_after_the_previous_poll() -> None:
    world = World(runner("warm"))
    assert (await world.jobs()).started_at is None
    looked_at = world.clock.at
    world.show(busy("warm"))
    assert await world.jobs() == RunnerJobs(objects.RUNNERS, "dev", 1, looked_at, "warm")


async def test_running_job_is_not_counted_again_and_an_ended_one_is_remembered() -> None:
    world = World(busy("a"))
    first = await world.jobs()
    assert await world.jobs() == first
    world.show()
    assert await world.jobs() == RunnerJobs(objects.RUNNERS, "dev", 0, first.started_at, "a")


async def test_cluster_clock_that_is_ahead_gives_no_job_start_in_the_future() -> None:
    world = World(busy("a", "2036-01-01T00:00:00Z"))
    assert (await world.jobs()).started_at == world.clock.at


async def test_forbidden_read_is_a_gap_that_names_the_permission() -> None:
    world = World()
    world.cluster.replies[PATH] = refusal(403)
    seen = await world.poll("dev")
    assert seen.runner_jobs is None
    ((part, reason, cause),) = [(gap.part, gap.reason, gap.cause) for gap in seen.gaps]
    assert (part, cause) == ("runner_jobs", UnknownCause.UNAUTHORISED)
    assert f"list ephemeralrunners.actions.github.com in namespace {objects.RUNNERS}" in reason


async def test_malformed_runner_does_not_affect_the_others() -> None:
    jobs = await World({"metadata": {"name": "odd"}, "status": {"jobId": [1]}}, busy("a")).jobs()
    assert (jobs.busy, jobs.runner) == (1, "a")
