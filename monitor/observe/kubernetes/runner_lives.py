"""Join what is seen of each EphemeralRunner and its pod, and make a row of the job log when its job has ended.

The two have the same name but arrive on different watches, in any order. All times are by the cluster's clock.
"""

from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass

from monitor.model.github import Run
from monitor.model.job_log import JOB_POD_NEVER_STARTED, EndedJob, JobRow
from monitor.model.losses import LossCause
from monitor.observe.kubernetes.ephemeral_runners import EphemeralRunner
from monitor.observe.kubernetes.runner_pods import RunnerPod
from monitor.observe.kubernetes.runners import Key

SETTLES_WITHIN = 5.0
"""Seconds after the first sign of a runner's end in which the other watch reports its part."""

NAMED_WITHIN = 60.0
"""Seconds after the end of a pod in which the listener may still name the job that began on it."""


@dataclass(frozen=True, slots=True)
class _Replaced:
    """A pod that was disturbed and replaced before any job of its runner was named, with its part of the ``_Life``."""

    pod: RunnerPod
    container_at: float
    awaits_run: Callable[[Run], None] | None


@dataclass(slots=True)
class _Life:
    """What is known of one runner.

    Attributes:
        runner: the newest state of its EphemeralRunner; ``runner_gone`` if that no longer exists. Likewise ``pod``.
        job_seen_at: when it was seen to get its job; None if it had the job when it was first seen.
        first_seen_busy: whether it had the job when it was first seen.
        container_at: when its container started. The status of a killed container may no longer have that.
        stopped: the first state of its pod in which the runner no longer ran.
        vanished_at: when its pod, or else its EphemeralRunner, was seen to go; None if that was noticed late.
        job_pod_pending_until: until when the pod of its job may have been stuck; ``job_pod_wait`` is for how long.
        awaits_run: is called if it turns out to have had a job when its pod stopped.
        replaced: an earlier pod that may turn out to have had the job.
        logged: whether its end was reported. ARC may keep the objects for long after that.
        from_history: whether its EphemeralRunner was deleted before the first list.
    """

    runner: EphemeralRunner | None = None
    runner_gone: bool = False
    pod: RunnerPod | None = None
    pod_gone: bool = False
    job_seen_at: float | None = None
    first_seen_busy: bool = False
    container_at: float | None = None
    stopped: RunnerPod | None = None
    vanished_at: float | None = None
    job_pod_pending_until: float = 0.0
    job_pod_wait: float = 0.0
    awaits_run: Callable[[Run], None] | None = None
    replaced: _Replaced | None = None
    logged: bool = False
    from_history: bool = False

    @property
    def has_job(self) -> bool:
        return self.runner is not None and self.runner.has_job

    @property
    def runner_ended(self) -> bool:
        runner = self.runner
        return runner is not None and (self.runner_gone or runner.done or runner.deleted_at is not None)

    @property
    def gone(self) -> bool:
        return (self.runner is None or self.runner_gone) and (self.pod is None or self.pod_gone)


class RunnerLives:
    """The runners of one namespace, or of all.

    Attributes:
        pods_watched: returns whether the end of a pod would be reported.
    """

    def __init__(self, now: Callable[[], float]) -> None:
        self.pods_watched: Callable[[], bool] = lambda: False
        self._now = now
        self._lives: dict[Key, _Life] = {}
        self._ending: dict[Key, float] = {}  # when each runner first showed a sign of its end

    def __len__(self) -> int:
        return len(self._lives)

    def see_runner(self, runner: EphemeralRunner, *, deleted: bool, at: float | None) -> bool:
        """Add a state of an EphemeralRunner that began ``at``, if that is known. Return whether its job is new."""
        key = runner.namespace, runner.name
        life = self._lives.get(key) or self._lives.setdefault(key, _Life())
        new_job = runner.has_job and not life.has_job
        if new_job:
            life.job_seen_at, life.first_seen_busy = at, life.runner is None and at is None
            if life.replaced is not None:
                self._ending[key] = self._now()
        if life.awaits_run is not None and runner.run is not None:
            life.awaits_run(runner.run)
            life.awaits_run = None
        life.runner, life.runner_gone = runner, deleted
        if life.runner_ended:
            self._note_end(key, life, at)
        return new_job

    def see_pod(self, pod: RunnerPod, *, deleted: bool, prompt: bool) -> None:
        """Add a state of a pod; ``prompt`` is whether it has just begun."""
        key = pod.namespace, pod.name
        life = self._lives.get(key) or self._lives.setdefault(key, _Life())
        if life.pod is not None and life.pod.uid != pod.uid:
            if life.has_job and life.stopped is not None:
                life.pod_gone = deleted
                return  # older releases of ARC replace the pod of a runner that has lost its job
            if life.stopped is not None and life.stopped.cause is not None and life.container_at is not None:
                life.replaced = _Replaced(life.stopped, life.container_at, life.awaits_run)
            life.stopped = life.vanished_at = life.container_at = life.awaits_run = None
        life.pod, life.pod_gone, life.container_at = pod, deleted, life.container_at or pod.container_at
        if pod.ended or pod.exited_at is not None or deleted:
            if life.stopped is None:
                life.stopped, life.vanished_at = pod, None
                self._note_end(key, life, self._now() if prompt else None)
            self._ending.setdefault(key, self._now())

    def see_earlier_runner(self, runner: EphemeralRunner) -> None:
        """Add the last state of an EphemeralRunner that was deleted before the first list."""
        self.see_runner(runner, deleted=True, at=None)
        self._lives[runner.namespace, runner.name].from_history = True

    def see_earlier_pod(self, pod: RunnerPod) -> bool:
        """Add the last state of a pod that was deleted before the first list. Return whether it is its runner's newest.

        ARC replaces the pod of an idle runner, so the job that a runner names can only be put down to its newest pod.
        """
        life = self._lives.get((pod.namespace, pod.name))
        if life is not None and life.pod is not None:
            if (life.pod.created_at or 0.0) > (pod.created_at or 0.0):
                return False
            life.pod = life.stopped = life.container_at = life.awaits_run = None
        self.see_pod(pod, deleted=True, prompt=False)
        return True

    def keep_runners(self, present: Collection[Key], at: float | None) -> None:
        """Note that all other EphemeralRunners are gone, since ``at`` if that is known."""
        for key, life in self._lives.items():
            if life.runner is not None and not life.runner_gone and key not in present:
                life.runner_gone = True
                self._note_end(key, life, at)

    def keep_pods(self, present: Collection[Key]) -> None:
        """Note that all other pods are gone."""
        for key, life in self._lives.items():
            if life.pod is not None and not life.pod_gone and key not in present:
                life.pod_gone = True
                self._note_end(key, life, None)

    def see_pending_job_pod(self, key: Key, seconds: float, until: float) -> None:
        """Note that the pod of a runner's job is pending for so long. If the job ends by ``until``, it never ran."""
        if (life := self._lives.get(key)) is not None:
            life.job_pod_wait, life.job_pod_pending_until = max(life.job_pod_wait, seconds), until

    def container_at(self, key: Key) -> float | None:
        """Return when a runner's container started; None if that was not seen."""
        return self._lives[key].container_at if key in self._lives else None

    def run_of(self, key: Key) -> Run | None:
        """Return the run of a runner's job; None if none was seen."""
        life = self._lives.get(key)
        return life.runner.run if life is not None and life.runner is not None else None

    def await_run(self, key: Key, report: Callable[[Run], None]) -> None:
        """Report the run of a stopped runner's job, if its listener names one that began on that pod."""
        if (life := self._lives.get(key)) is not None:
            life.awaits_run = report

    def unfinished(self) -> Iterator[tuple[str, Run | None]]:
        """Yield the name and the run of each runner whose end was not reported yet."""
        for (_, name), life in self._lives.items():
            if not life.logged:
                yield name, life.runner.run if life.runner else None

    def take_ended(self, cluster: str, skew: int) -> list[EndedJob]:
        """Return the jobs that have ended since the last call; ``skew`` is our clock minus the cluster's."""
        now, ended = self._now(), []
        for key in [key for key, since in self._ending.items() if not 0 <= now - since < SETTLES_WITHIN]:
            del self._ending[key]
            life = self._lives[key]
            if life.replaced is not None and self.pods_watched() and _had_the_job(life.replaced, life):
                _return_to(life.replaced, life)
            if not life.logged and self._is_over(life):
                life.logged = True
                # The history of pods is the shorter one. A job from before it may have ended days ago.
                too_old = life.from_history and life.pod is None
                if not too_old and (life.has_job or _ran_unnamed_job(life)):
                    ended_at = _ended_at(life, pods_watched=self.pods_watched())
                    ended.append(_ended_job(life, key, cluster, ended_at, now, skew))
            if life.gone:
                del self._lives[key]
            elif not life.logged and life.runner_ended:
                self._ending[key] = now  # its pod decides, for as long as the pods are watched
        return ended

    def _note_end(self, key: Key, life: _Life, at: float | None) -> None:
        if life.vanished_at is None:
            life.vanished_at = at
        self._ending.setdefault(key, self._now())

    def _is_over(self, life: _Life) -> bool:
        if life.gone or (life.has_job and (life.stopped is not None or life.pod_gone)):
            return True
        # Without a job, ARC replaces a pod that has stopped. And the EphemeralRunner of a deleted scale set is marked
        # for deletion at once, but runs its job to the end.
        pod_runs = life.pod is not None and life.stopped is None and not life.pod_gone and self.pods_watched()
        return life.runner_ended and ((life.runner_gone and life.has_job) or not pod_runs)


def _had_the_job(replaced: _Replaced, life: _Life) -> bool:
    """Return whether a runner's job began on its earlier pod.

    ARC replaces an evicted pod after about 5 seconds, and the listener may name the job later than that. But the
    evicted runner may also have been idle, and the job then runs on the new pod.
    """
    named_at = (life.runner.started_at if life.runner else None) or life.job_seen_at
    if named_at is None or (life.stopped is not None and life.stopped.cause is not None):
        return False
    if life.container_at is None or life.container_at > named_at:
        return True
    # A runner that has run its job exits with 0, even if the job has failed.
    failed = life.stopped is not None and life.stopped.exited_at is not None and not life.stopped.clean_exit
    return failed and named_at - (replaced.pod.exited_at or replaced.pod.since) <= NAMED_WITHIN


def _return_to(replaced: _Replaced, life: _Life) -> None:
    """Make an earlier pod that of the runner's job, and report the loss."""
    life.pod = life.stopped = replaced.pod
    life.container_at, life.replaced = replaced.container_at, None
    if replaced.awaits_run is not None and life.runner is not None and life.runner.run is not None:
        replaced.awaits_run(life.runner.run)


def _ran_unnamed_job(life: _Life) -> bool:
    """Return whether a runner ran a job that was over before the listener's message about it.

    After a job, the runner exits by itself and ARC then deletes it. With an idle runner it is the other way round.
    """
    pod = life.stopped
    if pod is None or pod.exited_at is None or not pod.clean_exit or pod.deleting or pod.cause is not None:
        return False
    deleted_at = life.runner.deleted_at if life.runner else None
    return deleted_at is None or deleted_at >= pod.exited_at


def _ended_at(life: _Life, *, pods_watched: bool) -> float | None:
    pod, runner = life.stopped, life.runner
    if pod is not None and pod.exited_at is not None:
        return pod.exited_at
    if pod is not None and pod.cause is not None:
        return pod.since
    if life.pod is not None and life.pod.silent_since is not None:
        return life.pod.silent_since
    if pod is not None and life.vanished_at is not None:
        return life.vanished_at
    # ARC keeps an EphemeralRunner for minutes or for ever after its pod was removed, so its end says nothing then.
    if runner is None or (life.pod is None and life.first_seen_busy and pods_watched):
        return None
    return runner.deleted_at or life.vanished_at


def _cause(life: _Life, ended_at: float | None) -> str:
    pod = life.stopped
    if pod is not None and pod.cause is not None and not pod.finished:
        return pod.cause.value
    if life.pod is not None and life.pod.silent_since is not None:
        return LossCause.NODE_GONE.value
    if ended_at is not None and ended_at <= life.job_pod_pending_until:
        return JOB_POD_NEVER_STARTED
    return ""


def _ended_job(life: _Life, key: Key, cluster: str, ended_at: float | None, now: float, skew: int) -> EndedJob:
    def ours(at: float | None) -> int | None:
        return None if at is None else int(at) + skew

    runner, pod = life.runner, life.pod
    repository, run_id = runner.run if runner and runner.run else ("", 0)
    started_at = (runner.started_at if runner else None) or life.job_seen_at
    if started_at is not None and ended_at is not None:
        started_at = min(started_at, ended_at)  # the listener's message may arrive after the end
    row = JobRow(
        at=int(min(ended_at or now, now)) + skew,
        pool="",
        cluster=cluster,
        runner=key[1],
        repository=repository,
        workflow=runner.workflow if runner else "",
        run_id=run_id,
        name=runner.job_name if runner else "",
        runner_at=ours(runner.created_at if runner else pod.created_at if pod else None),
        pod_at=ours(pod.created_at if pod else None),
        node_at=ours(pod.scheduled_at if pod else None),
        container_at=ours(life.container_at),
        started_at=ours(started_at),
        job_pod_wait=round(life.job_pod_wait),
        ended_at=ours(ended_at),
        cause=_cause(life, ended_at),
        node=pod.node if pod else "",
    )
    return EndedJob(key[0], runner.scale_set if runner else pod.scale_set if pod else "", row)
