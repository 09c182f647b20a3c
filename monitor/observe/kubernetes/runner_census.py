"""Follow each runner of a cluster through the steps of the pipeline, by its EphemeralRunner and its pod.

The watches deliver both, so counting needs no request. What is not watched is listed, at most once a minute. All times
are by the cluster's clock.
"""

import math
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace

from monitor.model.kubernetes import RUNNER_SELECTOR
from monitor.model.losses import LossCause
from monitor.model.pipeline import MOST_WAITING, RunnerCensus, Step, VanishedRunner, WaitingRunner
from monitor.observe.kubernetes import list_reader
from monitor.observe.kubernetes.ephemeral_runners import EPHEMERAL_RUNNERS, EphemeralRunner
from monitor.observe.kubernetes.list_reader import Query, Reader
from monitor.observe.kubernetes.runner_pods import JOB_ENDS_AFTER, RUNNER_PODS, RunnerPod
from monitor.observe.kubernetes.runners import EVERY, MOST_PAGES, PAGE, Key

SECONDS_PER_POLLED_RUNNER = 0.05
"""A list has 8 kB for each runner, so 5,000 runners are polled only every 250 s."""

VANISHED_FOR = 600.0
"""Seconds for which a runner that ended without a job is remembered."""

_MOST_VANISHED = 20
_MOST_CREATED = 50
_ONE_EVENT = 20.0
"""Runners that end within so many seconds count once: a scale-down removes many at a time."""

_NAMED_WITHIN = 10.0
"""Seconds after a runner's end in which its listener may still name its job."""

_RUNNERS = Query("runner_census", list_reader.RUNNERS, EPHEMERAL_RUNNERS, {}, PAGE, MOST_PAGES)
_PODS = Query("runner_census", list_reader.PODS, RUNNER_PODS, {"labelSelector": RUNNER_SELECTOR}, PAGE, MOST_PAGES)


class RunnerTracker:
    """The newest state of every runner in some namespaces (empty: in all).

    Attributes:
        on_jobless_exit: gets each pod whose runner has just exited without a job. ARC deletes it within seconds.
    """

    def __init__(self, namespaces: Sequence[str], now: Callable[[], float]) -> None:
        self.on_jobless_exit: Callable[[RunnerPod], None] = lambda _: None
        self._namespaces = namespaces
        self._now = now
        self._runners: dict[Key, EphemeralRunner] = {}
        self._pods: dict[Key, RunnerPod] = {}
        self._podless_since: dict[Key, float] = {}
        self._vanished: dict[Key, deque[VanishedRunner]] = {}  # by scale set
        self._created: dict[Key, deque[float]] = {}  # likewise
        self._listed_at = -math.inf
        self._listed: tuple[RunnerCensus, ...] | None = None
        self._sees_jobs = False

    def see_runner(self, runner: EphemeralRunner, *, deleted: bool) -> None:
        """Add a state of an EphemeralRunner."""
        key, owner = (runner.namespace, runner.name), (runner.namespace, runner.scale_set)
        before = self._runners.pop(key, None)
        if not deleted:
            self._runners[key] = runner
        if before is None and not deleted:
            self._created.setdefault(owner, deque(maxlen=_MOST_CREATED)).append(runner.created_at)
        if runner.has_job and not (before and before.has_job) and owner in self._vanished:
            # Jobs do start, so the runners that exited normally may have had short ones.
            kept = (end for end in self._vanished[owner] if end.failed and end.name != runner.name)
            self._vanished[owner] = deque(kept, _MOST_VANISHED)

    def see_pod(self, pod: RunnerPod, *, deleted: bool) -> None:
        """Add a state of a pod."""
        key = pod.namespace, pod.name
        before, runner = self._pods.pop(key, None), self._runners.get(key)
        if not deleted:
            self._pods[key] = pod
        if deleted and runner is not None:
            self._podless_since[key] = self._now()
        just_ended = before is not None and not _has_exited(before) and pod.started and (deleted or _has_exited(pod))
        # ARC marks a runner that it no longer needs before its pod ends, and a drain is no fault of the runner.
        unasked = runner is not None and runner.deleted_at is None and pod.cause in {None, LossCause.OUT_OF_MEMORY}
        if just_ended and unasked and self._sees_jobs and not (runner and runner.has_job):
            self._add_vanished(pod)

    def replace_runners(self, namespace: str, runners: Iterable[EphemeralRunner]) -> None:
        """Take the complete list of a namespace's EphemeralRunners."""
        self._runners = {key: runner for key, runner in self._runners.items() if namespace not in {"", key[0]}}
        self._runners.update(((runner.namespace, runner.name), runner) for runner in runners)

    def replace_pods(self, namespace: str, pods: Iterable[RunnerPod]) -> None:
        """Take the complete list of a namespace's runner pods."""
        self._pods = {key: pod for key, pod in self._pods.items() if namespace not in {"", key[0]}}
        self._pods.update(((pod.namespace, pod.name), pod) for pod in pods)

    async def census(
        self, reader: Reader, *, runners_watched: bool, pods_watched: bool
    ) -> tuple[RunnerCensus, ...] | None:
        """Return the census of each scale set that has runners; None if they can't be read. Never raises."""
        now, self._sees_jobs = self._now(), runners_watched
        if runners_watched and pods_watched:
            self._listed = None
            return self._count(now)
        if now - self._listed_at >= max(EVERY, len(self._runners) * SECONDS_PER_POLLED_RUNNER):
            self._listed_at, self._listed = now, None
            runners = () if runners_watched else (await reader.part(_RUNNERS, self._namespaces)).items
            pods = () if pods_watched else (await reader.part(_PODS, self._namespaces)).items
            if runners is None or pods is None:
                return None
            if not runners_watched:
                self.replace_runners("", runners)
            if not pods_watched:
                self.replace_pods("", pods)
            self._listed = self._count(now)
        return self._listed and tuple(replace(census, age=now - self._listed_at) for census in self._listed)

    def _add_vanished(self, pod: RunnerPod) -> None:
        ends = self._vanished.setdefault((pod.namespace, pod.scale_set), deque(maxlen=_MOST_VANISHED))
        if not ends or self._now() - ends[-1].at >= _ONE_EVENT:
            failed = _has_exited(pod) and not pod.clean_exit and not pod.deleting
            ends.append(VanishedRunner(pod.name, self._now(), failed))
            self.on_jobless_exit(pod)

    def _count(self, now: float) -> tuple[RunnerCensus, ...]:
        self._vanished = {
            key: ends for key, ends in self._vanished.items() if ends and now - ends[-1].at < VANISHED_FOR
        }
        self._podless_since = {key: at for key, at in self._podless_since.items() if key in self._runners}
        by_scale_set: dict[Key, list[EphemeralRunner]] = defaultdict(list, {key: [] for key in self._vanished})
        for runner in self._runners.values():
            by_scale_set[runner.namespace, runner.scale_set].append(runner)
        self._created = {key: times for key, times in self._created.items() if key in by_scale_set}
        return tuple(self._census_of(key, by_scale_set[key], now) for key in sorted(by_scale_set))

    def _census_of(self, owner: Key, runners: Iterable[EphemeralRunner], now: float) -> RunnerCensus:
        busy, nodes, waiting = 0, list[str](), list[WaitingRunner]()
        for runner in runners:
            pod = self._pods.get((runner.namespace, runner.name))
            if pod is not None and pod.silent_since is not None:
                if runner.deleted_at is None:
                    nodes.append(pod.node)
            elif runner.has_job and pod is not None and pod.runs:
                busy += 1
            elif not runner.done and runner.deleted_at is None:
                waiting.append(WaitingRunner(runner.name, *self._next_step(runner, pod, now), runner.id))
        at_step, named = Counter[Step](), []
        for entry in sorted(waiting, key=lambda entry: (entry.since, entry.name)):
            at_step[entry.awaits] += 1
            if at_step[entry.awaits] <= MOST_WAITING:
                named.append(entry)
        running = busy + at_step[Step.ONLINE]
        scheduled = running + at_step[Step.RUNNING] + len(nodes)
        newest_first = sorted(self._created.get(owner, ()), reverse=True)[: at_step[Step.ONLINE]]
        return RunnerCensus(
            *owner,
            created=scheduled + at_step[Step.SCHEDULED],
            scheduled=scheduled,
            running=running,
            busy=busy,
            waiting=tuple(named),
            vanished=tuple(
                end for end in self._vanished.get(owner, ()) if _NAMED_WITHIN <= now - end.at < VANISHED_FOR
            ),
            newest=tuple(reversed(newest_first)),
            unready_nodes=tuple(sorted(nodes)),
        )

    def _next_step(self, runner: EphemeralRunner, pod: RunnerPod | None, now: float) -> tuple[Step, float]:
        """Return the step that a runner is waiting for, and since when."""
        key = runner.namespace, runner.name
        if pod is not None and pod.runs:
            return Step.ONLINE, pod.container_at or now
        if runner.has_job:
            # Its slot is not missed until GitHub has ended its job, which a runner that exits normally has reported.
            stopped_at = (pod.exited_at if pod else None) or self._podless_since.setdefault(key, now)
            grace = 0.0 if pod is not None and pod.clean_exit else JOB_ENDS_AFTER
            return Step.RUNNING if pod else Step.CREATED, stopped_at + grace
        if pod is None:
            # Between two attempts of a runner that crashes there is no pod, although the controller does its work.
            return Step.RUNNING if runner.pod_failed else Step.CREATED, self._podless_since.get(key, runner.created_at)
        if not pod.node:
            return Step.SCHEDULED, pod.created_at or now
        # In a crash loop, each exit is recent.
        exited_at = pod.exited_at if pod.waiting is None else None
        return Step.RUNNING, exited_at or pod.scheduled_at or pod.created_at or now


def _has_exited(pod: RunnerPod) -> bool:
    return pod.ended or pod.exited_at is not None
