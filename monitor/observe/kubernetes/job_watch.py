"""Watch a cluster's EphemeralRunners, to see every job that reaches a runner.

The roles of older releases may list them but not watch them. They are then polled, which misses some short jobs.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Mapping, Sequence

from monitor.model.fleet import Timing
from monitor.model.github import Run
from monitor.model.job_log import EndedJob, GapReason, JobRow, LogGap, StartedRows
from monitor.model.losses import RunSize
from monitor.model.ports import Clock
from monitor.model.runs import RunsAtWork
from monitor.model.settings import ClusterAccess
from monitor.observe.kubernetes import list_reader
from monitor.observe.kubernetes.ephemeral_runners import EPHEMERAL_RUNNERS, EphemeralRunner
from monitor.observe.kubernetes.list_reader import Query
from monitor.observe.kubernetes.run_sizes import RunSizes
from monitor.observe.kubernetes.runner_census import SECONDS_PER_POLLED_RUNNER, RunnerTracker
from monitor.observe.kubernetes.runner_lives import RunnerLives
from monitor.observe.kubernetes.runners import MOST_PAGES, PAGE, SHORT, Key
from monitor.observe.kubernetes.transport import KubeTransport
from monitor.observe.kubernetes.watch import MOST_NAMESPACES, Watch

_SHORTEST_GAP = 5.0
"""Seconds without data in which no runner can start, run a job and go."""

_EXITS_WITHIN = 10.0
"""Seconds from the end of a job until the cluster shows that its runner has exited."""

_MOST_STARTED, _MOST_GAPS = 20_000, 100
"""Most entries that are kept until they are taken."""

_MOST_ENDED = 20_000

_RUNNERS = Query("jobs", list_reader.RUNNERS, EPHEMERAL_RUNNERS, {}, PAGE, MOST_PAGES)


class _Runners:
    """The EphemeralRunners of one namespace; implements ``watch.Receiver``.

    Attributes:
        started: the runners that were seen to get a job, for the search for runs; ``starts`` for the objective.
        missed: the periods between two lists, or between a broken watch and a list.
    """

    def __init__(
        self,
        transport: KubeTransport,
        clock: Clock,
        namespace: str,
        skew: Callable[[], float],
        poll: float,
        tracker: RunnerTracker,
    ) -> None:
        self._namespace = namespace
        self._tracker = tracker
        self._clock = clock
        self._skew = skew
        self._poll = poll
        self.watch = Watch(transport, clock, _RUNNERS, namespace, self)
        self.may_watch = True
        self.lives = RunnerLives(lambda: clock.now() - skew())
        self.watch.deleted_earlier = self.lives.see_earlier_runner
        self.runs = RunSizes()
        self.started = deque[EphemeralRunner](maxlen=_MOST_STARTED)
        self.starts = deque[tuple[EphemeralRunner, float, float | None]](maxlen=_MOST_STARTED)
        self.missed = deque[tuple[float, float, GapReason]](maxlen=_MOST_GAPS)
        self._listed = False

    @property
    def interval(self) -> float:
        """Seconds between two lists while the runners can't be watched."""
        return max(self._poll, len(self.lives) * SECONDS_PER_POLLED_RUNNER)

    @property
    def overdue_after(self) -> float:
        """Seconds without data after which a poll must have failed."""
        return self.interval + 2 * self._poll

    @property
    def current(self) -> bool:
        """Whether the runners are known as of the last poll or later."""
        return self._listed and (self.watch.live or self._clock.now() - self.watch.known_until < 2 * self._poll)

    @property
    def unreadable(self) -> bool:
        return not self.watch.live and self._clock.now() - self.watch.known_until > self.overdue_after

    def poll(self) -> None:
        if self.watch.failure is None and self.may_watch:
            self.watch.keep_running()
        # Half a poll less, so that jitter does not skip a list.
        elif self._clock.now() - self.watch.known_until >= self.interval - self._poll / 2:
            self.watch.version = ""
            self.watch.keep_running(list_only=self.watch.pausing or not self.may_watch)

    async def listed(self, items: Sequence[EphemeralRunner]) -> None:
        now, known_until = self._clock.now(), self.watch.known_until
        recent = self._listed and now - known_until <= self.overdue_after
        # What has changed since a recent list did so at any time in between, so the middle is right on average.
        at = (known_until + now) / 2 - self._skew() if recent else None
        for runner in items:
            self._see(runner, deleted=False, at=at)
        self.lives.keep_runners({(runner.namespace, runner.name) for runner in items}, at)
        self._tracker.replace_runners(self._namespace, items)
        self._listed = True
        if now - known_until > _SHORTEST_GAP:
            polled = recent and (self.watch.failure is not None or not self.may_watch)
            self.missed.append((known_until, now, GapReason.POLLED if polled else GapReason.UNREADABLE))

    async def changed(self, item: EphemeralRunner, *, deleted: bool, prompt: bool) -> None:
        self._see(item, deleted=deleted, at=self._clock.now() - self._skew() if prompt else None)

    def _see(self, runner: EphemeralRunner, *, deleted: bool, at: float | None) -> None:
        self._tracker.see_runner(runner, deleted=deleted)
        new_job = self.lives.see_runner(runner, deleted=deleted, at=at)
        if new_job:
            self.started.append(runner)
            if (started_at := runner.started_at or at) is not None:
                self.starts.append((runner, started_at, self.lives.container_at((runner.namespace, runner.name))))
        if new_job or deleted or runner.done:
            self.runs.see(runner, self._clock.now())


class JobWatch:
    """Follows the jobs of one cluster; implements ``ports.ClusterJobs``.

    Args:
        access: the cluster.
        transport: of the cluster.
        clock: current time.
        timing: for the interval of the polls.
        skew: returns our clock minus the cluster's.
    """

    def __init__(
        self, access: ClusterAccess, transport: KubeTransport, clock: Clock, timing: Timing, skew: Callable[[], float]
    ) -> None:
        self._cluster = access.name
        self._clock = clock
        self._skew = skew
        self._poll = timing.poll
        self.tracker = RunnerTracker(access.runner_namespaces, lambda: clock.now() - skew())
        names = access.runner_namespaces or ("",)
        self._namespaces = {name: _Runners(transport, clock, name, skew, timing.poll, self.tracker) for name in names}
        for name in names[MOST_NAMESPACES:]:
            self._namespaces[name].may_watch = False
        self._ended: list[EndedJob] = []
        self._dropped: LogGap | None = None

    @property
    def current(self) -> bool:
        """Whether ``tracker`` has the present EphemeralRunners of all namespaces."""
        return all(runners.current for runners in self._namespaces.values())

    def lives_in(self, namespace: str) -> RunnerLives:
        """Return where the pods of a configured namespace are reported."""
        return self._namespaces[namespace].lives

    def poll(self, pending_job_pods: Mapping[Key, float]) -> None:
        """Keep the watches running; ``pending_job_pods`` has, by runner, the age of its job's pending pod."""
        # A job that has failed for lack of its pod takes some seconds more to clean up.
        until = self._clock.now() - self._skew() + 2 * self._poll
        for key, age in pending_job_pods.items():
            if (runners := self._namespaces.get(key[0]) or self._namespaces.get("")) is not None:
                # On average, a pod starts half a poll after it was last seen pending.
                runners.lives.see_pending_job_pod(key, age + self._poll / 2, until if age >= SHORT else 0.0)
        for runners in self._namespaces.values():
            runners.poll()
            runners.runs.forget_old(self._clock.now())
        self._collect()  # so that memory stays bounded even if the log is stuck

    def largest_runs(self) -> dict[Key, tuple[RunSize, ...]]:
        """Return the largest runs that have recently had jobs, by namespace and name of their scale set."""
        return {key: runs for runners in self._namespaces.values() for key, runs in runners.runs.largest().items()}

    def take_ended(self) -> list[EndedJob]:
        """Return the jobs that have ended since the last call."""
        self._collect()
        ended, self._ended = self._ended, []
        return ended

    def take_starts(self) -> StartedRows | None:
        """Return the jobs that have got a runner since the last call; None while no runners can be read."""
        if all(runners.unreadable for runners in self._namespaces.values()):
            return None
        rows, skew = defaultdict[Key, list[JobRow]](list), self._skew()
        for runners in self._namespaces.values():
            for runner, started_at, known_then in runners.starts:
                # The pods have their own watch, which may have been behind.
                container_at = known_then or runners.lives.container_at((runner.namespace, runner.name))
                row = JobRow(
                    at=int(started_at + skew),
                    pool="",
                    cluster=self._cluster,
                    runner=runner.name,
                    repository=runner.run[0] if runner.run else "",
                    workflow=runner.workflow,
                    runner_at=int(runner.created_at + skew),
                    container_at=None if container_at is None else int(container_at + skew),
                    started_at=int(started_at + skew),
                )
                rows[runner.namespace, runner.scale_set].append(row)
            runners.starts.clear()
        return rows

    def take_gaps(self) -> list[LogGap]:
        """Return the periods in which jobs were missed since the last call, including one that has not ended."""
        now, gaps = self._clock.now(), [self._dropped] if self._dropped else []
        self._dropped = None
        for runners in self._namespaces.values():
            if runners.unreadable:
                runners.missed.append((runners.watch.known_until, now, GapReason.UNREADABLE))
            for since, until, why in runners.missed:
                # A runner exits some seconds after its job, so an outage also hides the jobs that have just ended.
                began = since - _EXITS_WITHIN if why is GapReason.UNREADABLE else since
                gaps.append(LogGap(int(began), int(until), why, self._cluster))
            runners.missed.clear()
        return gaps

    def take_started(self) -> RunsAtWork:
        """Return the runs that were seen to get a runner since the last call."""
        runs: dict[Key, set[Run]] = defaultdict(set)
        for runners in self._namespaces.values():
            for runner in runners.started:
                runs[runner.namespace, runner.scale_set].update([runner.run] if runner.run else ())
            runners.started.clear()
        return {key: frozenset(found) for key, found in runs.items()}

    def unfinished(self) -> dict[str, Run | None]:
        """Return the run, if there is one, of each runner whose end is still to be reported, by the runner's name."""
        return {name: run for runners in self._namespaces.values() for name, run in runners.lives.unfinished()}

    async def close(self) -> None:
        """Stop the watches."""
        for runners in self._namespaces.values():
            await runners.watch.close()

    def _collect(self) -> None:
        for runners in self._namespaces.values():
            self._ended += runners.lives.take_ended(self._cluster, round(self._skew()))
        if times := [job.row.at for job in self._ended[_MOST_ENDED:]]:
            since = min(*times, self._dropped.since if self._dropped else times[0])
            self._dropped = LogGap(since, int(self._clock.now()), GapReason.DROPPED, self._cluster)
            del self._ended[_MOST_ENDED:]
