"""Why runners do not run: what is requested, when, and how little of it is kept."""

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

import pytest
from support.clock import FakeClock
from support.kubernetes import objects, scripted
from support.kubernetes.objects import listing
from support.kubernetes.scripted import ARC, POLLED_AT, Cluster, healthy, refusal

from monitor.model.fleet import Timing
from monitor.model.kubernetes import NO_POD, NO_ROOM, POD_FAILED, PULLING, SCALING_UP, ClusterObservation, RunnerTrouble
from monitor.model.settings import ClusterAccess
from monitor.model.signal import Answer, UnknownCause
from monitor.observe.kubernetes.events import SCALE_UP, PodEvents
from monitor.observe.kubernetes.list_reader import Part
from monitor.observe.kubernetes.probe import KubernetesProbe
from monitor.observe.kubernetes.runners import EVERY, EXAMPLES, MOST_SETS, PAGE, SHORT
from monitor.observe.kubernetes.runners import RUNNERS as RUNNERS_DECODER
from monitor.observe.kubernetes.transport import KubeAnswer

pytestmark = pytest.mark.anyio

RUNNERS = f"{ARC}/namespaces/{objects.RUNNERS}/ephemeralrunners"
RUNNER_PODS = f"/api/v1/namespaces/{objects.RUNNERS}/pods"
EVENTS = f"/api/v1/namespaces/{objects.RUNNERS}/events"
FULL = "0/3 nodes are available: 3 Insufficient cpu."


def runner(name: str, phase: str | None = "Pending", **status: Any) -> objects.Json:
    return {"metadata": objects.metadata(name, objects.RUNNERS), "status": {"phase": phase, **status}}


def pod(name: str, *, waiting: str = "", message: str = "", **status: Any) -> objects.Json:
    state = {"waiting": {"reason": waiting, "message": message}} if waiting else {}
    container = {"name": "runner", "state": state}
    return {"metadata": objects.metadata(name, objects.RUNNERS), "status": {"containerStatuses": [container], **status}}


def unschedulable(name: str) -> objects.Json:
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": FULL}
    return pod(name, conditions=[condition])


def counters(name: str = "dev-x7k2p", **changes: Any) -> objects.Json:
    made = objects.runner_set(name)
    made["spec"]["replicas"] = changes.pop("desired", 3)
    made["status"] |= changes
    return made


class World:
    """A cluster whose runners do not start, and the probe that polls it."""

    def __init__(self, *sets: objects.Json, **replies: Any) -> None:
        self.clock = FakeClock(POLLED_AT)
        self.cluster: Cluster = healthy(runner_sets=listing("EphemeralRunnerSetList", *sets), **replies)
        self.cluster.replies |= {
            RUNNERS: listing("EphemeralRunnerList", runner("a"), runner("b"), runner("c", "Running")),
            RUNNER_PODS: listing("PodList", unschedulable("a"), unschedulable("b")),
        }
        self.probe = KubernetesProbe(ClusterAccess("west"), self.cluster, self.clock, Timing())

    async def poll(self, later: float = 15.0, *doubted: str) -> ClusterObservation:
        self.clock.at += later
        self.cluster.calls.clear()
        return await self.probe.poll(doubted=frozenset(doubted))

    async def after(self, seconds: float) -> ClusterObservation:
        seen = await self.poll()
        for _ in range(int(seconds // 15)):
            seen = await self.poll()
        return seen

    @property
    def looked(self) -> int:
        return len(self.cluster.asked(RUNNERS))


def reported(seen: ClusterObservation) -> dict[tuple[str, str], int]:
    assert seen.runner_troubles is not None
    return {(each.phase, each.reason): each.count for each in seen.runner_troubles}


async def test_running_runners_are_not_listed() -> None:
    world = World(counters(runningEphemeralRunners=3, pendingEphemeralRunners=0))
    assert (await world.after(120)).runner_troubles is None
    assert world.looked == 0


JUST_NOW = "2030-01-01T00:00:00Z"
RUNNER_STATES = [
    # The runner's status, its pod's phase, and whether that pod has failed.
    ({}, "Pending", False),
    ({"phase": "Pending", "ready": False}, "Pending", False),
    ({"phase": "Pending", "ready": True}, "Running", False),  # idle since ARC 0.15.0
    ({"phase": "Running", "ready": True, "jobId": "1"}, "Running", False),
    ({"phase": "Running", "ready": True}, "Running", False),  # idle up to 0.14.2
    ({"phase": "Running"}, "Running", False),
    ({"phase": "Running", "ready": False}, "Running", False),  # a sidecar is not ready
    ({"phase": "Running", "ready": False, "failures": {"uid": JUST_NOW}}, "Pending", True),  # 0.12 to 0.14.2
    ({"phase": "Running", "ready": False, "failures": {"uid": True}}, "Pending", True),  # up to 0.11
    ({"phase": "Pending", "ready": False, "failures": {"uid": JUST_NOW}}, "Pending", True),  # since 0.15.0
    ({"phase": "Running", "ready": True, "failures": {"uid": JUST_NOW}}, "Running", False),
    ({"phase": "Failed", "ready": False, "failures": {"uid": True}}, "Failed", False),
    ({"phase": "Succeeded", "ready": False}, "Succeeded", False),
]


@pytest.mark.parametrize(("status", "phase", "crashed"), RUNNER_STATES)
def test_a_runner_is_running_when_its_pod_is(status: objects.Json, phase: str, crashed: bool) -> None:
    source = {"metadata": objects.metadata("a", objects.RUNNERS), "status": status}
    (found,) = RUNNERS_DECODER.page(listing("EphemeralRunnerList", source), objects.CREATED_AT).items
    assert (found.phase, found.crashed) == (phase, crashed)
    assert (found.reason == POD_FAILED) == crashed


async def test_idle_runners_count_as_running_although_arc_reports_them_pending() -> None:
    """ARC 0.15.0 has no counts, and its idle runners are Pending."""
    bare = objects.runner_set()
    bare["status"] = {"phase": "Running"}
    world = World(bare)
    world.cluster.replies[RUNNERS] = listing(
        "EphemeralRunnerList", runner("a", ready=True), runner("b", ready=True), runner("c", "Running", ready=True)
    )
    seen = await world.after(120)
    (one,) = seen.runner_sets or ()
    assert (one.desired, one.running, one.pending, seen.runner_troubles) == (3, 3, 0, None)


async def test_runners_that_crash_do_not_count_as_running() -> None:
    """ARC's own counts go by the phase, which stays Running between the attempts."""
    full, short = counters(runningEphemeralRunners=3, pendingEphemeralRunners=0), counters()
    world = World(full)
    crashed = [runner(name, "Running", ready=False, failures={"uid": JUST_NOW}) for name in "ab"]
    world.cluster.replies |= {RUNNERS: listing("EphemeralRunnerList", *crashed, runner("c", "Running", ready=True))}
    assert [one.running for one in (await world.after(30)).runner_sets or ()] == [3]
    world.cluster.replies[scripted.RUNNER_SETS] = listing("EphemeralRunnerSetList", short)
    await world.poll()
    world.cluster.replies[scripted.RUNNER_SETS] = listing("EphemeralRunnerSetList", full)
    seen = await world.after(SHORT + 30)
    (one,) = seen.runner_sets or ()
    assert (one.running, one.pending) == (1, 2)
    assert reported(seen) == {("Pending", POD_FAILED): 2}


async def test_runners_that_crash_are_found_at_once_where_github_lacks_them() -> None:
    """A few runners may crash for minutes without a poll in which the set's own counts show it."""
    world = World(counters(runningEphemeralRunners=3, pendingEphemeralRunners=0))
    crashed = [runner(name, "Running", ready=False, failures={"uid": JUST_NOW}) for name in "abc"]
    world.cluster.replies[RUNNERS] = listing("EphemeralRunnerList", *crashed)
    assert [one.running for one in (await world.after(300)).runner_sets or ()] == [3]
    assert [one.running for one in (await world.poll(15.0, "other")).runner_sets or ()] == [3]
    assert [one.running for one in (await world.poll(15.0, "DEV")).runner_sets or ()] == [0]


async def test_crashing_runners_are_one_problem_although_arc_replaces_them() -> None:
    """After its sixth failure ARC deletes a runner, and the next one has not failed yet."""
    world = World(counters())
    failures = {"ready": False, "failures": {"uid": JUST_NOW}}

    def show(*runners: objects.Json) -> None:
        world.cluster.replies[RUNNERS] = listing("EphemeralRunnerList", *runners)

    def young(name: str, **status: Any) -> objects.Json:
        made = runner(name, "Running", **status)
        made["metadata"]["creationTimestamp"] = datetime.fromtimestamp(world.clock.at, UTC).isoformat()
        return made

    show(*(runner(name, "Running", **failures) for name in "abc"))
    [before] = (await world.after(60)).runner_troubles or ()
    assert (before.count, before.since) == (3, objects.CREATED_AT)
    show(runner("a", "Running", **failures), young("d", ready=True), young("e", ready=True))
    assert (await world.after(60)).runner_troubles == (before,)
    show(*(young(name, **failures) for name in "def"))
    [after] = (await world.after(60)).runner_troubles or ()
    assert (after.count, after.since) == (3, objects.CREATED_AT)


async def test_starting_runners_are_not_listed() -> None:
    world = World(counters(runningEphemeralRunners=3))
    await world.poll()
    world.cluster.replies[scripted.RUNNER_SETS] = listing("EphemeralRunnerSetList", counters())
    assert (await world.after(SHORT - 15)).runner_troubles is None
    assert world.looked == 0
    world.cluster.replies[scripted.RUNNER_SETS] = listing("EphemeralRunnerSetList", counters(runningEphemeralRunners=3))
    await world.poll()
    world.cluster.replies[scripted.RUNNER_SETS] = listing("EphemeralRunnerSetList", counters())
    assert (await world.poll()).runner_troubles is None, "those that come now are others"


async def test_pending_runners_are_reported_with_the_errors_of_their_pods() -> None:
    world = World(counters())
    seen = await world.poll()
    assert seen.runner_troubles == (
        RunnerTrouble(objects.RUNNERS, "dev", "Pending", "Unschedulable", FULL, 2, ("a", "b"), objects.CREATED_AT),
    )
    assert seen.complete
    (runners,) = world.cluster.asked(RUNNERS)
    assert runners == {"limit": str(PAGE), "labelSelector": "actions.github.com/scale-set-name=dev"}
    (pods,) = world.cluster.asked(RUNNER_PODS)
    assert pods["fieldSelector"] == "status.phase=Pending"
    assert pods["labelSelector"] == "actions-ephemeral-runner=True,actions.github.com/scale-set-name=dev"


POD_REASONS = [
    (pod("a", waiting="ImagePullBackOff", message="no such tag"), "ImagePullBackOff", "no such tag"),
    (pod("a", waiting="PodInitializing"), "", ""),
    (pod("a", reason="NodeLost"), "NodeLost", ""),
    (
        pod("a", initContainerStatuses=[{"name": "dind", "state": {"waiting": {"reason": "ErrImagePull"}}}]),
        "ErrImagePull",
        "",
    ),
    (pod("a", containerStatuses=None), "", ""),
]


@pytest.mark.parametrize(("source", "reason", "message"), POD_REASONS)
async def test_reason_that_a_pod_cannot_start_is_reported(source: objects.Json, reason: str, message: str) -> None:
    world = World(counters())
    world.cluster.replies |= {
        RUNNERS: listing("EphemeralRunnerList", runner("a")),
        RUNNER_PODS: listing("PodList", source),
    }
    (trouble,) = (await world.after(SHORT)).runner_troubles or ()
    assert (trouble.reason, trouble.message) == (reason, message)


def triggered(name: str) -> objects.Json:
    """An Event of Cluster Autoscaler."""
    about = {"kind": "Pod", "name": name, "uid": f"uid-{name}"}
    return {"metadata": objects.metadata(f"{name}.1", objects.RUNNERS), "involvedObject": about}


async def test_pods_for_which_nodes_are_added_are_counted_apart_until_they_run() -> None:
    world = World(counters(runningEphemeralRunners=1, pendingEphemeralRunners=2))
    world.cluster.replies[EVENTS] = listing("EventList", triggered("b"), triggered("of-another-set"))
    assert reported(await world.after(60)) == {("Pending", NO_ROOM): 1, ("Pending", SCALING_UP): 1}
    reasons = {query["fieldSelector"] for query in world.cluster.asked(EVENTS)}
    selectors = (*(f"reason={one}" for one in SCALE_UP), "involvedObject.name=a")
    assert reasons == {f"{selector},involvedObject.kind=Pod" for selector in selectors}
    # The node is there and pulls the image.
    images = listing("PodList", pod("a", waiting="ImagePullBackOff"), pod("b", waiting="ContainerCreating"))
    world.cluster.replies[RUNNER_PODS] = images
    assert reported(await world.after(60)) == {("Pending", "ImagePullBackOff"): 1, ("Pending", PULLING): 1}


async def test_events_are_read_only_where_no_node_has_room() -> None:
    world = World(counters(runningEphemeralRunners=1, pendingEphemeralRunners=2))
    world.cluster.replies[RUNNER_PODS] = listing("PodList", pod("a", waiting="ErrImagePull"))
    for _ in range(5):
        await world.poll()
        assert not world.cluster.asked(EVENTS)


async def test_pending_runners_without_pods_have_their_own_reason() -> None:
    world = World(counters())
    world.cluster.replies |= {
        RUNNERS: listing("EphemeralRunnerList", *(runner(f"r{n}", None) for n in range(5))),
        RUNNER_PODS: listing("PodList", unschedulable("r0")),
    }
    assert reported(await world.after(SHORT)) == {("Pending", NO_POD): 4, ("Pending", "Unschedulable"): 1}


async def test_runner_whose_pod_has_just_started_is_not_missing_its_pod() -> None:
    world = World(counters())
    pods = {"status.phase=Pending": unschedulable("a"), "status.phase=Running": pod("b")}
    world.cluster.replies[RUNNER_PODS] = lambda params: listing("PodList", pods[params["fieldSelector"]])
    assert reported(await world.after(SHORT)) == {("Pending", "Unschedulable"): 1}


async def test_new_runners_without_pods_are_not_a_problem() -> None:
    world = World(counters())
    now = datetime.fromtimestamp(world.clock.at, UTC).isoformat()
    young = runner("new", None)
    young["metadata"]["creationTimestamp"] = now
    world.cluster.replies |= {
        RUNNERS: listing("EphemeralRunnerList", runner("a"), young),
        RUNNER_PODS: listing("PodList", unschedulable("a")),
    }
    assert reported(await world.poll()) == {("Pending", "Unschedulable"): 1}


async def test_reasons_are_read_again_when_many_more_runners_are_missing() -> None:
    world = World(counters())
    assert reported(await world.poll()) == {("Pending", "Unschedulable"): 2}
    world.cluster.replies |= {
        scripted.RUNNER_SETS: listing("EphemeralRunnerSetList", counters(desired=9)),
        RUNNERS: listing("EphemeralRunnerList", *(runner(f"r{number}") for number in range(7))),
        RUNNER_PODS: listing("PodList", *(unschedulable(f"r{number}") for number in range(7))),
    }
    assert reported(await world.poll()) == {("Pending", "Unschedulable"): 7}


async def test_failed_runners_are_listed_immediately_without_their_pods() -> None:
    world = World(counters(failedEphemeralRunners=2))
    failed = {"reason": "TooManyPodFailures", "message": "Pod has failed to start more than 5 times"}
    world.cluster.replies[RUNNERS] = listing(
        "EphemeralRunnerList", runner("a", "Failed", **failed), runner("b", "Failed")
    )
    seen = await world.poll()
    assert reported(seen) == {("Failed", "TooManyPodFailures"): 1, ("Failed", ""): 1}
    assert world.cluster.asked(RUNNER_PODS) == []


async def test_failed_runners_are_read_rarely_and_kept_in_between() -> None:
    world = World(counters(failedEphemeralRunners=1))
    looks = 0
    for _ in range(9):
        assert (await world.poll()).runner_troubles
        looks += world.looked
    assert looks == 1 + 120 // (EVERY / 2)


async def test_thousands_are_counted_and_a_few_are_named() -> None:
    pages = [
        listing("EphemeralRunnerList", *(runner(f"r{n}", "Failed") for n in range(page, page + PAGE)), more=f"{page}")
        for page in range(0, 4 * PAGE, PAGE)
    ]
    last = listing("EphemeralRunnerList", runner("last", "Failed"))
    replies = iter([*pages, last])
    world = World(counters(failedEphemeralRunners=1001))
    world.cluster.replies[RUNNERS] = lambda _: next(replies)
    (trouble,) = (await world.poll()).runner_troubles or ()
    assert (trouble.count, len(trouble.examples)) == (4 * PAGE + 1, EXAMPLES)


async def test_an_expired_page_counts_no_runner_twice() -> None:
    first = listing("EphemeralRunnerList", runner("a", "Failed"), more="1")
    last = listing("EphemeralRunnerList", runner("b", "Failed"))
    replies: Iterator[bytes | KubeAnswer] = iter([first, refusal(410), first, last])
    world = World(counters(failedEphemeralRunners=2))
    world.cluster.replies[RUNNERS] = lambda _: next(replies)
    assert reported(await world.poll()) == {("Failed", ""): 2}


async def test_excess_reasons_are_grouped_as_other_reasons() -> None:
    world = World(counters(failedEphemeralRunners=40))
    world.cluster.replies[RUNNERS] = listing(
        "EphemeralRunnerList", *(runner(f"r{n}", "Failed", reason=f"reason {n}") for n in range(40))
    )
    seen = reported(await world.poll())
    assert (len(seen), sum(seen.values()), seen["Failed", "other reasons"]) == (11, 40, 30)


async def test_runner_sets_are_read_in_rotation() -> None:
    sets = []
    for number in range(MOST_SETS + 2):
        one = counters(f"s{number}-x", failedEphemeralRunners=1)
        one["metadata"]["labels"]["actions.github.com/scale-set-name"] = f"s{number}"
        sets.append(one)
    world = World(*sets)
    world.cluster.replies[RUNNERS] = listing("EphemeralRunnerList", runner("a", "Failed"))
    first = await world.poll()
    assert (world.looked, len(first.runner_troubles or ())) == (MOST_SETS, MOST_SETS)
    second = await world.poll()
    assert (world.looked, len(second.runner_troubles or ())) == (2, MOST_SETS + 2)


@pytest.mark.parametrize("path", [RUNNERS, RUNNER_PODS])
async def test_missing_permission_is_named_and_affects_nothing_else(path: str) -> None:
    world = World(counters())
    world.cluster.replies[path] = refusal(403)
    seen = await world.after(SHORT)
    assert (seen.signal.answer, seen.runner_troubles) == (Answer.OK, None)
    assert len(seen.runner_sets or ()) == 1
    (gap,) = seen.gaps
    assert (gap.part, gap.cause) == ("runner_troubles", UnknownCause.UNAUTHORISED)
    assert f"in namespace {objects.RUNNERS}" in gap.reason


async def test_runner_message_is_sanitised() -> None:
    world = World(counters(failedEphemeralRunners=1))
    message = "denied\x1b[31m by\nhook token ghp_abcdefghijklmnop"
    world.cluster.replies[RUNNERS] = listing("EphemeralRunnerList", runner("a", "Failed", message=message))
    (trouble,) = (await world.poll()).runner_troubles or ()
    assert trouble.message == "denied by hook token [redacted]"


@pytest.mark.parametrize(("refused_at", "coming"), [(100.0, True), (300.0, False)])
async def test_newest_event_of_the_autoscaler_decides_whether_a_node_is_coming(refused_at, coming) -> None:
    class Events:
        async def part(self, query, _namespaces):
            times = {"reason=TriggeredScaleUp": 200.0, "reason=NotTriggerScaleUp": refused_at}
            at = times.get(query.params["fieldSelector"].partition(",")[0])
            return Part((("a", at),) if at else ())

    assert await PodEvents(Events()).on_their_way("runners", {"a", "b"}, SCALE_UP) == ({"a"} if coming else set())
