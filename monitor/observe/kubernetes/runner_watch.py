"""Watch a cluster's runner pods, to see which jobs lose their runner, and why.

Polls would miss this: a drained pod is gone within seconds, and Events name neither its job nor every cause. The pod
has the cause, and its EphemeralRunner the job, so that is read as soon as the pod is disturbed.
"""

import asyncio
import math
import sys
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from monitor.model.github import Run
from monitor.model.kubernetes import RUNNER_SELECTOR, RunnerSet, RunnerTrouble
from monitor.model.losses import RunnerEnds, RunnerLoss
from monitor.model.ports import Clock
from monitor.model.signal import Answer, Gap, UnknownCause
from monitor.observe.kubernetes import api_types, decode, list_reader
from monitor.observe.kubernetes.failures import Failure, of_error, of_status, unknown
from monitor.observe.kubernetes.list_reader import Query, Reader
from monitor.observe.kubernetes.runner_pods import RUNNER_PODS, RunnerPod
from monitor.observe.kubernetes.runners import (
    MOST_PAGES,
    PAGE,
    Key,
    Recount,
    Runner,
    RunnerTally,
    not_running,
    owner_key,
)
from monitor.observe.kubernetes.transport import KubeTransport
from monitor.system.log import clean

PART = "runner_ends"

NOT_WATCHED = "jobs that lose their runner may not be noticed"

KEPT_FOR, MOST_KEPT = 6 * 3600.0, 500
"""Seconds for which a loss is kept, and the most losses per scale set."""

MOST_NAMESPACES = 20
"""Most namespaces that are watched; each needs a connection."""

WATCH_TIME = 300.0
"""Seconds after which the API server ends a watch. It is continued from the same version."""

RETRY_AFTER = 60.0
"""Seconds before the pods are listed again after an error."""

_READ_WITHIN = 60.0
_FIRST_WAIT = 2.0
"""Seconds that the first poll waits for the list, for commands that poll only once."""

_PODS = Query(PART, list_reader.PODS, RUNNER_PODS, {"labelSelector": RUNNER_SELECTOR}, PAGE, MOST_PAGES)


def _run(source: api_types.EphemeralRunner, _: float) -> Run | None:
    status = source.status or api_types.EphemeralRunnerStatus()
    if not status.job_repository_name or not status.workflow_run_id:
        return None
    return clean(status.job_repository_name), status.workflow_run_id


_RUNS = decode.decoder(api_types.EphemeralRunner, _run)


class _Listed:
    """Keeps the pods and the version of a list; implements ``list_reader.Sink``."""

    def __init__(self) -> None:
        self.pods: list[RunnerPod] = []
        self.version = ""

    def take(self, page: decode.Page[RunnerPod]) -> None:
        self.pods += page.items
        self.version = page.version


@dataclass(slots=True)
class _Namespace:
    """The watch on one namespace.

    Attributes:
        version: resource version up to which all changes are known; empty if the pods have to be listed.
        runs: the run of each disturbed runner that had a job.
        counted: the runners whose end was counted, while their pods exist.
        waiting: the pods that are Running while their runner container is not.
    """

    name: str
    task: asyncio.Task[None] | None = None
    listed: asyncio.Event = field(default_factory=asyncio.Event)
    version: str = ""
    failure: Failure | None = None
    failed_at: float = -math.inf
    runs: dict[Key, Run] = field(default_factory=dict)
    counted: set[Key] = field(default_factory=set)
    waiting: dict[Key, Runner] = field(default_factory=dict)


class RunnerWatch:
    """Watches the runner pods in some namespaces (empty: in all) for as long as polls find runners."""

    def __init__(self, transport: KubeTransport, clock: Clock, namespaces: Sequence[str]) -> None:
        self._transport = transport
        self._clock = clock
        self._namespaces = [_Namespace(name) for name in namespaces[:MOST_NAMESPACES] or ("",)]
        self._unwatched = len(namespaces) - MOST_NAMESPACES
        self._ends: dict[Key, RunnerEnds] = {}
        self._needed_at = -math.inf

    async def poll(self, reader: Reader, sets: tuple[RunnerSet, ...], _: float) -> Recount:
        """Keep the watches running, and count a runner as pending while its container does not run. Never raises."""
        now = reader.clock.now()
        installed = {(one.namespace, one.scale_set) for one in sets}
        self._ends = {key: ends for key, ends in self._ends.items() if ends.losses or key in installed}
        if not any(one.desired or one.running for one in sets):
            return Recount(sets)
        self._needed_at = now
        for namespace in self._namespaces:
            if (namespace.task is None or namespace.task.done()) and now - namespace.failed_at >= RETRY_AFTER:
                namespace.task = asyncio.create_task(self._follow(namespace))
        await self._first_lists()
        waiting: dict[Key, list[Runner]] = defaultdict(list)
        for namespace in self._namespaces:
            for key, pod in namespace.waiting.items() if namespace.version else ():
                waiting[owner_key(*key)].append(pod)
        if not waiting:
            return Recount(sets, (), self._gaps())
        troubles: list[RunnerTrouble] = []
        for one in sets:
            troubles += RunnerTally(waiting[one.namespace, one.name]).troubles(one.namespace, one.scale_set)
        corrected = (not_running(one, waiting[one.namespace, one.name], now) for one in sets)
        return Recount(tuple(corrected), tuple(troubles), self._gaps())

    def ends(self, now: float) -> tuple[RunnerEnds, ...]:
        """Return the scale sets that have recently lost a runner; ``now`` is by the cluster's clock."""
        for key, ends in self._ends.items():
            if ends.losses and now - ends.losses[0].at > KEPT_FOR:
                self._ends[key] = replace(ends, losses=tuple(loss for loss in ends.losses if now - loss.at <= KEPT_FOR))
        return tuple(ends for ends in self._ends.values() if ends.losses)

    async def close(self) -> None:
        """Stop the watches."""
        if running := [one.task for one in self._namespaces if one.task is not None and not one.task.done()]:
            for task in running:
                task.cancel()
            await asyncio.wait(running)

    async def _first_lists(self) -> None:
        try:
            async with asyncio.timeout(_FIRST_WAIT):
                for namespace in self._namespaces:
                    await namespace.listed.wait()
        except TimeoutError:
            for namespace in self._namespaces:
                namespace.listed.set()

    def _gaps(self) -> tuple[Gap, ...]:
        """Return what is not watched. Roles of older versions may lack the permission, which is not an error."""
        reasons = [one.failure.reason for one in self._namespaces if one.failure is not None]
        if self._unwatched > 0:
            reasons.append(f"only the first {MOST_NAMESPACES} runner_namespaces are watched")
        return tuple(Gap(PART, f"{NOT_WATCHED}: {reason}", UnknownCause.STALE) for reason in reasons[:1])

    async def _follow(self, namespace: _Namespace) -> None:
        try:
            failure = None if namespace.version else await self._list(namespace)
            while failure is None and namespace.version and self._clock.now() - self._needed_at < WATCH_TIME:
                began = self._clock.now()
                failure = await self._watch(namespace)
                if self._clock.now() - began < RETRY_AFTER:
                    break  # a proxy may end every watch at once; the next poll continues
        except Exception as error:  # noqa: BLE001 - a probe never raises; what is unexpected is logged with its traceback
            failure = of_error(error)
        namespace.listed.set()
        # The polls report whether the API server responds. After that, the watch can continue where it was.
        if failure is not None and failure.answer is not Answer.UNREACHABLE:
            namespace.failure, namespace.failed_at, namespace.version = failure, self._clock.now(), ""

    def _reader(self) -> Reader:
        return Reader(self._transport, self._clock, asyncio.get_running_loop().time() + _READ_WITHIN)

    async def _list(self, namespace: _Namespace) -> Failure | None:
        listed = await self._reader().fold(_PODS, namespace.name, _Listed)
        if isinstance(listed, Failure):
            return listed
        present = {(pod.namespace, pod.name) for pod in listed.pods}
        namespace.runs = {key: run for key, run in namespace.runs.items() if key in present}
        namespace.counted &= present
        namespace.waiting.clear()
        for pod in listed.pods:
            await self._take(namespace, pod, deleted=False)
        namespace.version = listed.version
        return None

    async def _watch(self, namespace: _Namespace) -> Failure | None:
        """Process changes until the API server ends the watch."""
        params = {
            "watch": "true",
            "labelSelector": RUNNER_SELECTOR,
            "resourceVersion": namespace.version,
            "timeoutSeconds": str(round(WATCH_TIME)),
        }
        path = list_reader.PODS.path(namespace.name)
        try:
            # The server never closes a connection that was silently dropped.
            async with (
                asyncio.timeout(WATCH_TIME + RETRY_AFTER),
                self._transport.stream(path, params, limit_bytes=sys.maxsize) as stream,
            ):
                if stream.status != 200:
                    return of_status(stream.answer, list_reader.PODS.right(namespace.name, "watch"))
                namespace.failure = None
                namespace.listed.set()
                async for line in stream.lines:
                    change = decode.change(line, self._clock.now(), RUNNER_PODS)
                    if change.kind == "ERROR":  # the version is too old
                        namespace.version = ""
                        break
                    if change.pod is not None:
                        await self._take(namespace, change.pod, deleted=change.kind == "DELETED")
                        namespace.version = change.pod.version
        except decode.Unreadable as error:
            return unknown(UnknownCause.UNREADABLE, str(error))
        except TimeoutError:
            pass
        return None

    async def _take(self, namespace: _Namespace, pod: RunnerPod, *, deleted: bool) -> None:
        """Process one state of a pod."""
        key = pod.namespace, pod.name
        namespace.waiting.pop(key, None)
        if pod.waiting is not None and not deleted:
            namespace.waiting[key] = pod.waiting
        if pod.started and key not in namespace.counted:
            if pod.cause is not None and key not in namespace.runs and (run := await self._run_of(pod)):
                namespace.runs[key] = run
            if pod.ended or deleted:
                namespace.counted.add(key)
                self._count(pod, namespace.runs.get(key))
        if deleted:
            namespace.counted.discard(key)
            namespace.runs.pop(key, None)

    async def _run_of(self, pod: RunnerPod) -> Run | None:
        """Return the run of a runner's job; None if it has none, or is gone."""
        query = Query(PART, list_reader.RUNNERS, _RUNS, {"fieldSelector": f"metadata.name={pod.name}"})
        return next(iter((await self._reader().part(query, (pod.namespace,))).items or ()), None)

    def _count(self, pod: RunnerPod, run: Run | None) -> None:
        key = pod.namespace, pod.scale_set
        ends = self._ends.get(key) or RunnerEnds(*key)
        total, losses = ends.total + 1, ends.losses
        if pod.cause is not None and run is not None and not pod.finished:
            losses = (*losses[1 - MOST_KEPT :], RunnerLoss(pod.name, pod.since, pod.cause, *run, total))
        self._ends[key] = RunnerEnds(*key, total, losses)
