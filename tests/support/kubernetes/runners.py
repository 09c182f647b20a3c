"""A scripted cluster whose runners a test sets, and the probe that polls or watches it."""

import asyncio
import json
from datetime import UTC, datetime
from itertools import count

from support.clock import FakeClock
from support.kubernetes import objects
from support.kubernetes.objects import listing
from support.kubernetes.scripted import EPHEMERAL_RUNNERS, PODS, POLLED_AT, RUNNER_PODS, RUNNER_SETS, Feed, healthy

from monitor.model.fleet import Timing
from monitor.model.kubernetes import GitHubRunners
from monitor.model.settings import ClusterAccess
from monitor.observe.kubernetes.probe import KubernetesProbe

EVENTS = f"/api/v1/namespaces/{objects.RUNNERS}/events"
JOB = {"jobId": "8f2c", "jobRepositoryName": "acme/web", "workflowRunId": 42}
FULL = "0/3 nodes are available: 3 Insufficient cpu."


def stamp(at):
    return datetime.fromtimestamp(at, UTC).isoformat()


def created(source, at):
    """Return an object with another time of creation."""
    return source | {"metadata": source["metadata"] | {"creationTimestamp": stamp(at)}}


def waiting(reason, message=""):
    return {"waiting": {"reason": reason, "message": message}}


def exited(code, at=objects.CREATED_AT):
    return {"terminated": {"exitCode": code, "startedAt": stamp(at - 10), "finishedAt": stamp(at)}}


def unschedulable(name):
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": FULL}
    return objects.runner_pod(name, {}, phase="Pending", conditions=[condition]) | {"spec": {}}


class Runners:
    """The scale set ``dev``, which wants ``wanted`` runners. Each poll is 15 seconds after the last."""

    def __init__(self, *objects_shown, wanted=3, watch=False):
        self.clock, self.cluster = FakeClock(POLLED_AT), healthy()
        self.cluster.feeds = {EPHEMERAL_RUNNERS: Feed(), PODS: Feed()}
        self.probe = KubernetesProbe(ClusterAccess("west"), self.cluster, self.clock, Timing(), watch=watch)
        self._versions = count(2)
        self.want(wanted)
        self.show(*objects_shown)

    def want(self, wanted, *, counted=True):
        runner_set = objects.runner_set() | {"spec": {"replicas": wanted}}
        status = runner_set["status"] if counted else {"phase": "Running"}  # ARC 0.15.0 has no counts
        self.cluster.replies[RUNNER_SETS] = listing("EphemeralRunnerSetList", runner_set | {"status": status})

    def show(self, *shown):
        """Set the EphemeralRunners and pods that a list returns."""
        for path, kind in ((EPHEMERAL_RUNNERS, "EphemeralRunner"), (RUNNER_PODS, "Pod")):
            items = [source for source in shown if source["kind"] == kind]
            page = {"kind": f"{kind}List", "metadata": {"resourceVersion": "1"}, "items": items}
            self.cluster.replies[path] = json.dumps(page).encode()

    async def send(self, *changed, deleted=False):
        """Let the watches report these objects, one after the other."""
        for source in changed:
            metadata = source["metadata"] | {"resourceVersion": str(next(self._versions))}
            event = {"type": "DELETED" if deleted else "MODIFIED", "object": source | {"metadata": metadata}}
            self.cluster.feeds[PODS if source["kind"] == "Pod" else EPHEMERAL_RUNNERS].say(json.dumps(event).encode())
            for _ in range(3):
                await asyncio.sleep(0)

    async def poll(self, polls=1, **at_github):
        for _ in range(polls):
            self.clock.at += 15.0
            self.cluster.calls.clear()
            seen = await self.probe.poll(github=GitHubRunners(**at_github))
        return seen
