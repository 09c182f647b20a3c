"""Read the job pods of ARC's kubernetes container mode that have not started.

In this mode a runner takes a job, creates a second pod for it, and fails the job if that pod isn't running after ten
minutes (``prepare-job.ts`` of the container hooks). ARC and GitHub report the job as running all that time.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from monitor.model.fleet import Timing
from monitor.model.kubernetes import JOB_POD_LABEL, RunnerSet, RunnerTrouble
from monitor.observe.kubernetes import api_types, decode, events, list_reader
from monitor.observe.kubernetes.failures import Failure
from monitor.observe.kubernetes.list_reader import Query, Reader
from monitor.observe.kubernetes.runner_jobs import busy_runners
from monitor.observe.kubernetes.runners import (
    EVERY,
    MOST_PAGES,
    MOST_SETS,
    PAGE,
    SHORT,
    Key,
    Recount,
    Runner,
    RunnerTally,
    Troubles,
    explain_pods,
    not_running,
    owner_key,
    pending_pod,
)

PART = "job_pods"


@dataclass(frozen=True, slots=True)
class _JobPod:
    """A pending job pod, and the name of the runner that created it."""

    namespace: str
    runner: str
    pod: Runner


def _job_pod(source: api_types.Pod, now: float) -> _JobPod:
    return _JobPod(source.metadata.namespace, source.metadata.label(JOB_POD_LABEL), pending_pod(source, now))


_JOB_PODS = decode.decoder(api_types.Pod, _job_pod)


def _pending(selector: str) -> Query[_JobPod]:
    params = {"labelSelector": selector, "fieldSelector": "status.phase=Pending", "resourceVersion": "0"}
    return Query(PART, list_reader.PODS, _JOB_PODS, params, PAGE, MOST_PAGES)


@dataclass(frozen=True, slots=True)
class _Examined:
    """The pending job pods of one set at one time.

    Attributes:
        waiting: the pods whose runner still has its job, by runner name.
        orphans: runners that have ended and left their pod behind.
        awaiting: names of the pods for which an autoscaler has added nodes.
        working: runners with a job and without a pending pod; ``new`` ones may not have created their pod yet.
        started_at: when the steps of a job last began.
    """

    at: float = 0.0
    waiting: frozenset[str] = frozenset()
    orphans: frozenset[str] = frozenset()
    awaiting: frozenset[str] = frozenset()
    troubles: Troubles = ()
    working: frozenset[str] = frozenset()
    new: frozenset[str] = frozenset()
    started_at: float | None = None


_NOT_EXAMINED = _Examined()


class JobPodReader:
    """Lists the pending job pods in every poll, and examines them in every second one.

    Attributes:
        pending: by namespace and name of its runner, the age in seconds of each pending job pod at the last poll.
    """

    def __init__(self, namespaces: Sequence[str], timing: Timing) -> None:
        self._namespaces = namespaces
        self._every = (EVERY - timing.poll) / 2
        self._examined: dict[Key, _Examined] = {}
        self.pending: dict[Key, float] = {}

    async def poll(self, reader: Reader, sets: tuple[RunnerSet, ...], now: float) -> Recount:
        """Count a runner as pending while its job's pod is; ``now`` is by the cluster's clock. Never raises."""
        self.pending = {}
        if not any(one.running for one in sets):
            return Recount(sets)
        listed = await reader.part(_pending(JOB_POD_LABEL), self._namespaces)
        pods: dict[Key, dict[str, Runner]] = defaultdict(dict)
        for found in listed.items or ():
            pods[owner_key(found.namespace, found.runner)][found.runner] = found.pod
            self.pending[found.namespace, found.runner] = now - found.pod.created_at
        late = {key for key, own in pods.items() if any(now - pod.created_at >= SHORT for pod in own.values())}
        affected = {key: one for one in sets if (key := (one.namespace, one.name)) in late}
        self._examined = {key: self._examined.get(key, _NOT_EXAMINED) for key in affected}
        due = [
            key
            for key, known in self._examined.items()
            if now - known.at >= self._every and pods[key].keys() - known.orphans
        ]
        pod_events = events.PodEvents(reader)
        for key in sorted(due, key=lambda key: self._examined[key].at)[:MOST_SETS]:
            self._examined[key] = await _examine(reader, pod_events, affected[key], pods[key], self._examined[key], now)
        troubles: list[RunnerTrouble] = []
        for key, known in self._examined.items():
            waiting = [pod for runner, pod in pods[key].items() if runner in known.waiting]
            corrected = not_running(affected[key], waiting, reader.clock.now())
            held = affected[key].running - corrected.running
            if held and any(now - pod.created_at >= SHORT for pod in waiting):
                since = tuple(pod.created_at + round(reader.clock.now() - now) for pod in waiting)  # by our clock
                affected[key] = replace(corrected, held=held, job_started_at=known.started_at, held_since=since)
                troubles += known.troubles
        corrected_sets = tuple(affected.get((one.namespace, one.name), one) for one in sets) if troubles else sets
        return Recount(corrected_sets, tuple(troubles), listed.gaps)


async def _examine(
    reader: Reader,
    pod_events: events.PodEvents,
    one: RunnerSet,
    pods: Mapping[str, Runner],
    before: _Examined,
    now: float,
) -> _Examined:
    """Find out which of a set's pods a job still waits for, and why they don't start."""
    busy = await busy_runners(reader, one.namespace, one.scale_set)
    if isinstance(busy, Failure):
        return replace(before, at=now)
    waiting = {runner: pod for runner, pod in pods.items() if runner in busy}
    tally = RunnerTally(waiting.values())
    awaiting = await explain_pods(reader, pod_events, one.namespace, tally, before.awaiting, now)
    troubles = tuple(replace(trouble, job_pods=True) for trouble in tally.troubles(one.namespace, one.scale_set))
    working, orphans = frozenset(busy.keys() - pods.keys()), frozenset(pods.keys() - busy.keys())
    if before.started_at is None:
        oldest = min((pod.created_at for pod in waiting.values()), default=now)
        new, started_at = frozenset[str](), max([oldest, *(busy[runner] for runner in working)])
    else:
        new = working - before.working - before.waiting
        started_at = now if working & (before.new | before.waiting) else before.started_at
    return _Examined(now, frozenset(waiting), orphans, awaiting, troubles, working, new, started_at)


async def job_pod_trouble(reader: Reader, namespace: str, runner: str) -> RunnerTrouble | None:
    """Return why the pod of a runner's job has not started; None if it has no pending one, or that can't be read."""
    listed = await reader.part(_pending(f"{JOB_POD_LABEL}={runner}"), (namespace,))
    tally = RunnerTally(found.pod for found in listed.items or () if found.runner == runner)
    await explain_pods(reader, events.PodEvents(reader), namespace, tally, frozenset(), reader.clock.now())
    return next((replace(trouble, job_pods=True) for trouble in tally.troubles(namespace, "")), None)
