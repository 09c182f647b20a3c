"""Watch a cluster's runner pods, to see which jobs lose their runner, and why.

Polls would miss this: a drained pod is gone within seconds, and Events name neither its job nor every cause. The pod
has the cause, and its EphemeralRunner the job. If that was not seen yet, it is read as soon as the pod is disturbed.
"""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace
from functools import partial

from monitor.model.github import Run
from monitor.model.kubernetes import RUNNER_SELECTOR, RunnerSet, RunnerTrouble
from monitor.model.losses import KEPT_FOR, LossCause, RunnerEnds, RunnerLoss
from monitor.model.ports import Clock
from monitor.model.signal import Gap, UnknownCause
from monitor.observe.kubernetes import list_reader
from monitor.observe.kubernetes.ephemeral_runners import EPHEMERAL_RUNNERS
from monitor.observe.kubernetes.job_watch import JobWatch
from monitor.observe.kubernetes.list_reader import Query, Reader
from monitor.observe.kubernetes.runner_census import RunnerTracker
from monitor.observe.kubernetes.runner_lives import RunnerLives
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
from monitor.observe.kubernetes.watch import MOST_NAMESPACES, Watch

PART = "runner_ends"

NOT_WATCHED = "jobs that lose their runner may not be noticed"

MOST_KEPT = 500
"""Most losses that are kept per scale set."""

_FIRST_WAIT = 2.0
"""Seconds that the first poll waits for the list, for commands that poll only once."""

_PODS = Query(PART, list_reader.PODS, RUNNER_PODS, {"labelSelector": RUNNER_SELECTOR}, PAGE, MOST_PAGES)


class _Pods:
    """The runner pods of one namespace; implements ``watch.Receiver``.

    Attributes:
        waiting: the pods that are Running while their runner container is not.
    """

    def __init__(
        self,
        transport: KubeTransport,
        clock: Clock,
        namespace: str,
        lives: RunnerLives | None,
        count: Callable[[RunnerPod, Run | None, RunnerLives | None], None],
        tracker: RunnerTracker | None,
    ) -> None:
        self._tracker = tracker
        self.watch = Watch(transport, clock, _PODS, namespace, self)
        self.namespace = namespace
        self.waiting: dict[Key, RunnerPod] = {}
        self._lives = lives
        self._count = count
        self._runs: dict[Key, Run] = {}  # of each disturbed runner that had a job
        self._counted: set[Key] = set()  # runners whose end was counted, while their pods exist
        self._removed: set[Key] = set()  # runners that were deleted while they ran, as ARC does with idle ones
        if lives is not None:
            lives.pods_watched = lambda: self.watch.failure is None and bool(self.watch.version)

    async def listed(self, items: Sequence[RunnerPod]) -> None:
        present = {(pod.namespace, pod.name) for pod in items}
        self._runs = {key: run for key, run in self._runs.items() if key in present}
        self._counted &= present
        self._removed &= present
        self.waiting.clear()
        if self._tracker is not None:
            self._tracker.replace_pods(self.namespace, items)
        for pod in items:
            await self.changed(pod, deleted=False, prompt=False)
        if self._lives is not None:
            self._lives.keep_pods(present)

    async def changed(self, item: RunnerPod, *, deleted: bool, prompt: bool) -> None:
        key = item.namespace, item.name
        if self._lives is not None:
            self._lives.see_pod(item, deleted=deleted, prompt=prompt)
        if self._tracker is not None:
            self._tracker.see_pod(item, deleted=deleted)
        self.waiting.pop(key, None)
        if (item.waiting or item.crashed) and not deleted:
            self.waiting[key] = item
        if item.started and key not in self._counted:
            if (item.cause or item.crashed) and key not in self._runs and (run := await self._run_of(item)):
                self._runs[key] = run
            if item.deleting and item.exited_at is None:
                self._removed.add(key)
            if item.ended or deleted:
                self._counted.add(key)
                # The end of an idle runner is no sign that jobs end normally.
                if item.cause is not None or key not in self._removed:
                    self._count(item, self._runs.get(key), self._lives)
        if deleted:
            self._counted.discard(key)
            self._removed.discard(key)
            self._runs.pop(key, None)

    def missing(self, now: float, working: Collection[str]) -> Iterator[tuple[Key, Runner]]:
        """Yield the runners that ARC counts as running and that can't take a job; ``now`` is by the cluster's clock.

        Until GitHub ends the job of a dead runner, ARC wants a runner for that job, and no other job lacks one. That
        takes ten minutes, or longer for the runners in ``working``.
        """
        for key, pod in self.waiting.items() if self.watch.version else ():
            died_in_job = pod.crashed is not None and key in self._runs
            dead = died_in_job or pod.silent_since is not None
            if dead and (now < pod.job_ends_at or pod.name in working):
                continue
            if (runner := pod.crashed if died_in_job else pod.waiting) is not None:
                yield key, runner

    async def _run_of(self, pod: RunnerPod) -> Run | None:
        """Return the run of a runner's job; None if it has none, or is gone."""
        if self._lives is not None and (run := self._lives.run_of((pod.namespace, pod.name))):
            return run
        query = Query(PART, list_reader.RUNNERS, EPHEMERAL_RUNNERS, {"fieldSelector": f"metadata.name={pod.name}"})
        found = (await self.watch.reader().part(query, (pod.namespace,))).items
        return found[0].run if found else None


class RunnerWatch:
    """Watches the runner pods in some namespaces (empty: in all) for as long as polls find runners.

    With ``jobs``, which gets the pods too, it always watches: a short job can come and go between two polls.

    Attributes:
        working: names of the runners on lost nodes whose job GitHub still shows as running.
    """

    def __init__(
        self,
        transport: KubeTransport,
        clock: Clock,
        namespaces: Sequence[str],
        jobs: JobWatch | None = None,
        tracker: RunnerTracker | None = None,
    ) -> None:
        self._namespaces = [
            _Pods(transport, clock, name, jobs.lives_in(name) if jobs else None, self._count, tracker)
            for name in namespaces[:MOST_NAMESPACES] or ("",)
        ]
        if jobs is not None:
            for pods in self._namespaces:
                pods.watch.deleted_earlier = partial(self._count_earlier, jobs.lives_in(pods.namespace))
        self._jobs = jobs
        self._unwatched = len(namespaces) - MOST_NAMESPACES
        self._ends: dict[Key, RunnerEnds] = {}
        self.working: Collection[str] = ()

    @property
    def current(self) -> bool:
        """Whether the pods of all namespaces are being followed."""
        return self._unwatched <= 0 and all(pods.watch.live for pods in self._namespaces)

    async def poll(self, reader: Reader, sets: tuple[RunnerSet, ...], cluster_now: float) -> Recount:
        """Keep the watches running, and count a runner as pending while its container does not run. Never raises."""
        now = reader.clock.now()
        installed = {(one.namespace, one.scale_set) for one in sets}
        self._ends = {key: ends for key, ends in self._ends.items() if ends.losses or key in installed}
        has_runners = any(one.desired or one.running for one in sets)
        for pods in self._namespaces:
            if (has_runners or self._jobs is not None) and not pods.watch.pausing:
                pods.watch.keep_running()
        if not has_runners:
            return Recount(sets)
        await self._first_lists()
        waiting: dict[Key, list[Runner]] = defaultdict(list)
        for pods in self._namespaces:
            for key, runner in pods.missing(cluster_now, self.working):
                waiting[owner_key(*key)].append(runner)
        if not waiting:
            return Recount(sets, (), self._gaps())
        troubles: list[RunnerTrouble] = []
        for one in sets:
            troubles += RunnerTally(waiting[one.namespace, one.name]).troubles(one.namespace, one.scale_set)
        corrected = (not_running(one, waiting[one.namespace, one.name], now) for one in sets)
        return Recount(tuple(corrected), tuple(troubles), self._gaps())

    def ends(self, now: float) -> tuple[RunnerEnds, ...]:
        """Return the scale sets that have recently lost a runner or had a large run; ``now`` is the cluster's time."""
        for key, ends in self._ends.items():
            if ends.losses and now - ends.losses[0].at > KEPT_FOR:
                self._ends[key] = replace(ends, losses=tuple(loss for loss in ends.losses if now - loss.at <= KEPT_FOR))
        reported = {key: ends for key, ends in self._ends.items() if ends.losses}
        for key, runs in self._jobs.largest_runs().items() if self._jobs else ():
            reported[key] = replace(reported.get(key) or RunnerEnds(*key), runs=runs)
        return tuple(reported.values())

    async def close(self) -> None:
        """Stop the watches."""
        for pods in self._namespaces:
            await pods.watch.close()

    async def _first_lists(self) -> None:
        try:
            async with asyncio.timeout(_FIRST_WAIT):
                for pods in self._namespaces:
                    await pods.watch.tried.wait()
        except TimeoutError:
            for pods in self._namespaces:
                pods.watch.tried.set()

    def _gaps(self) -> tuple[Gap, ...]:
        """Return what is not watched. Roles of older versions may lack the permission, which is not an error."""
        reasons = [pods.watch.failure.reason for pods in self._namespaces if pods.watch.failure is not None]
        if self._unwatched > 0:
            reasons.append(f"only the first {MOST_NAMESPACES} runner_namespaces are watched")
        return tuple(Gap(PART, f"{NOT_WATCHED}: {reason}", UnknownCause.STALE) for reason in reasons[:1])

    def _count_earlier(self, lives: RunnerLives, pod: RunnerPod) -> None:
        """Count the end of a pod that was deleted before the first list."""
        if not lives.see_earlier_pod(pod):
            return
        # If an older pod of this runner was evicted, that was before the runner got its job.
        key = pod.namespace, pod.scale_set
        if (ends := self._ends.get(key)) is not None:
            self._ends[key] = replace(ends, losses=tuple(loss for loss in ends.losses if loss.runner != pod.name))
        if pod.started:
            self._count(pod, lives.run_of((pod.namespace, pod.name)), lives)

    def _count(self, pod: RunnerPod, run: Run | None, lives: RunnerLives | None) -> None:
        key = pod.namespace, pod.scale_set
        ends = self._ends.get(key) or RunnerEnds(*key)
        self._ends[key] = replace(ends, total=ends.total + 1)
        if pod.cause is None or pod.finished:
            return
        if run is not None:
            self._add_loss(pod, pod.cause, ends.total + 1, run)
        # The listener names a runner's job some seconds after its start, and the pod may be gone by then.
        elif lives is not None:
            lives.await_run((pod.namespace, pod.name), partial(self._add_loss, pod, pod.cause, ends.total + 1))

    def _add_loss(self, pod: RunnerPod, cause: LossCause, ordinal: int, run: Run) -> None:
        key = pod.namespace, pod.scale_set
        ends = self._ends.get(key) or RunnerEnds(*key, ordinal)
        new = RunnerLoss(pod.name, pod.since, cause, *run, ordinal, clean_exit=pod.clean_exit)
        losses = (*ends.losses[1 - MOST_KEPT :], new)
        self._ends[key] = replace(ends, losses=tuple(sorted(losses, key=lambda loss: loss.ordinal)))
