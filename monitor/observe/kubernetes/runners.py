"""Read the ephemeral runners of a scale set: how many run, and why the others do not.

They are read only if the counts of their EphemeralRunnerSet are missing (ARC 0.15.0 removed them, ARC#4557) or show
missing runners. A cluster may have thousands of runners, and each object holds a whole pod template, so only one page
of them is in memory at a time.
"""

import asyncio
import math
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace

from monitor.model.fleet import Timing
from monitor.model.kubernetes import (
    CREATING,
    NO_POD,
    NO_ROOM,
    POD_FAILED,
    PULLING,
    RUNNER_CONTAINER,
    RUNNER_SELECTOR,
    SCALING_UP,
    RunnerSet,
    RunnerTrouble,
)
from monitor.model.losses import DEAD_RUNNER
from monitor.model.signal import Gap
from monitor.observe.kubernetes import api_types, decode, events, list_reader
from monitor.observe.kubernetes.failures import Failure
from monitor.observe.kubernetes.list_reader import Part, Query, Reader
from monitor.system.log import clean, clean_name

PART = "runner_troubles"

SHORT = 30.0
"""Seconds before missing runners are examined: a pod takes about ten to start.

Runners that are missing at the first poll may have been missing for a long time, so they are examined immediately.
"""

EVERY = 60.0
"""Seconds between two reads of the runners of one scale set; half of that while some are missing."""

FLICKER = 120.0
"""Seconds between two polls with missing runners that may have the same cause.

Runners that crash are pending for a moment only, at each of their attempts.
"""

BACKOFF = 80.0
"""Longest time in seconds that ARC waits before it replaces a failed pod (``failedRunnerBackoff``)."""

SETTLED = 30.0
"""Seconds for which an idle runner has to run before it counts as running, in a set whose runners crash."""

MOST_SETS = 5
"""Most scale sets whose runners, or whose pods, are read in one poll, least recently read first."""

PAGE = 250
"""With 8 KB per EphemeralRunner, a page has 2 MB."""

MOST_PAGES = 40
EXAMPLES = 3
_MOST_ARRIVALS = 100
"""Most queued jobs of one set whose arrival is kept. These are the newest, so the waits remain lower bounds."""

_MOST_REASONS = 10
_INIT_ERROR = "Init:Error"
"""As ``kubectl get pods`` shows it."""


@dataclass(frozen=True, slots=True)
class Runner:
    """The fields in use of an EphemeralRunner or a runner's pod.

    Attributes:
        phase: ``Running`` if its pod runs, whether it has a job or not, in all releases of ARC.
        crashed: its last pod has failed, and ARC will create another one.
        steady_for: seconds since it was created, or since ARC must have replaced its failed pod; infinite with a job.
        has_job: whether an EphemeralRunner names a job.
    """

    name: str
    created_at: float
    phase: str
    reason: str
    message: str
    crashed: bool = False
    steady_for: float = math.inf
    has_job: bool = False


def _runner(source: api_types.EphemeralRunner, now: float) -> Runner:
    status = source.status or api_types.EphemeralRunnerStatus()
    created_at, failures = decode.created(source.metadata), status.failures or {}
    # ARC sets no phase before it has created the pod.
    phase = clean(status.phase or "Pending")
    if source.metadata.deletion_timestamp is not None:
        phase = "Succeeded"  # ARC has replaced it, but keeps it until GitHub has ended its job
    made = Runner(
        name=clean_name(source.metadata.name),
        created_at=created_at,
        phase=phase,
        reason=clean(status.reason or "", 80),
        message=clean(status.message or ""),
        has_job=status.has_job,
    )
    if phase not in {"Pending", "Running"}:
        return made
    if failures and not status.ready:
        times = "once" if len(failures) == 1 else f"{len(failures)} times"
        detail = f": {made.message}" if made.message else ""
        return replace(made, phase="Pending", reason=POD_FAILED, message=f"pod failed {times}{detail}", crashed=True)
    if not status.has_job:
        # Up to 0.11 the times are not recorded; ARC replaces failed pods at once there, and gives up after the sixth.
        failed = (api_types.epoch(str(at)) or created_at for at in failures.values())
        made = replace(made, steady_for=now - max((created_at, *(at + BACKOFF for at in failed))))
    # Up to 0.14.2 ``status.phase`` is the pod's phase. Since 0.15.0 (ARC#4646) an idle runner stays ``Pending`` until
    # it gets a job, and only ``status.ready`` shows that its pod runs.
    return replace(made, phase="Running") if status.ready else made


def pending_pod(source: api_types.Pod, _: float) -> Runner:
    """Return a pod that does not run, with the reason."""
    status = source.status or api_types.PodStatus()
    reason, message = _why_pending(status)
    return Runner(clean_name(source.metadata.name), decode.created(source.metadata), "Pending", reason, message)


def _why_pending(status: api_types.PodStatus) -> tuple[str, str]:
    if (scheduler_message := decode.unschedulable(status.conditions or [])) != "":
        return NO_ROOM, scheduler_message
    if failure := _failed_init_container(status):
        return _INIT_ERROR, failure
    for container in (*(status.init_container_statuses or ()), *(status.container_statuses or ())):
        waiting = container.state.waiting if container.state else None
        if waiting is not None and waiting.reason and waiting.reason != "PodInitializing":
            return clean(waiting.reason, 80), clean(waiting.message or "")
    return clean(status.reason or "", 80), ""


def _failed_init_container(status: api_types.PodStatus) -> str:
    """Return how an init container that is not running last failed; empty if none did."""
    for container in status.init_container_statuses or ():
        state = container.state or api_types.State()
        # While the kubelet waits to restart a container, its exit is in the last state.
        ended = (container.last_state or state).terminated if state.waiting else state.terminated
        if ended is not None and ended.exit_code:
            detail = ended.message or ended.reason or "no reason given"
            return clean(f"init container {container.name} exited with code {ended.exit_code}: {detail}")
    return ""


def _container_start(source: api_types.Pod, _: float) -> tuple[str, float | None]:
    """Return a pod's name, and when its runner container started."""
    containers = (source.status.container_statuses if source.status else None) or ()
    state = next((container.state for container in containers if container.name == RUNNER_CONTAINER), None)
    started_at = api_types.epoch(state.running.started_at) if state and state.running else None
    return clean_name(source.metadata.name), started_at


_CONTAINER_STARTS = decode.decoder(api_types.Pod, _container_start)
RUNNERS = decode.decoder(api_types.EphemeralRunner, _runner)
RUNNER_PODS = decode.decoder(api_types.Pod, pending_pod)


def runners_of(one: RunnerSet, page: int = PAGE) -> Query[Runner]:
    """Return the query for all EphemeralRunners of a set, ``page`` at a time."""
    params = {"labelSelector": f"{decode.SCALE_SET_LABEL}={one.scale_set}"}
    return Query(PART, list_reader.RUNNERS, RUNNERS, params, page, MOST_PAGES)


def _pods_of(one: RunnerSet, phase: str = "Pending") -> Query[Runner]:
    params = {
        "labelSelector": f"{RUNNER_SELECTOR},{decode.SCALE_SET_LABEL}={one.scale_set}",
        "fieldSelector": f"status.phase={phase}",
    }
    return Query(PART, list_reader.PODS, RUNNER_PODS, params, PAGE, MOST_PAGES)


@dataclass(slots=True)
class _Count:
    """Runners with the same phase and reason."""

    count: int = 0
    message: str = ""
    since: float = float("inf")
    examples: list[str] = field(default_factory=list)
    oldest: str = ""
    autoscaler: str = ""

    def add(self, runner: Runner) -> None:
        self.count += 1
        self.oldest = runner.name if runner.created_at < self.since else self.oldest
        self.since = min(self.since, runner.created_at)
        self.message = self.message or runner.message
        if len(self.examples) < EXAMPLES:
            self.examples.append(runner.name)


class RunnerTally:
    """Counts runners by phase, and those that do not run by reason; implements ``list_reader.Sink``.

    Attributes:
        phases: number of runners by phase.
        counts: runners that neither run nor have finished, by phase and reason.
        crashed: runners whose last pod has failed.
        unsettled: runners that run for less than ``SETTLED`` seconds and have no job.
        waiting: names of the pending ones that are old enough to have a pod; its name is the same.
        starting: reason by name of the pods that wait for a node, or for their images there.
        created: when each runner that has not finished was created.
        busy: names of the running ones that have a job.
    """

    def __init__(self, runners: Iterable[Runner] = ()) -> None:
        self.phases: Counter[str] = Counter()
        self.counts: dict[tuple[str, str], _Count] = {}
        self.crashed = 0
        self.unsettled = 0
        self.waiting: set[str] = set()
        self.starting: dict[str, str] = {}
        self.created: list[float] = []
        self.busy: set[str] = set()
        self.take(decode.Page(tuple(runners)))

    def take(self, page: decode.Page[Runner]) -> None:
        """Count one page."""
        for runner in page.items:
            self.phases[runner.phase] += 1
            if runner.phase != "Succeeded":
                self.created.append(runner.created_at)
            if runner.phase == "Running" and runner.has_job:
                self.busy.add(runner.name)
            self.crashed += runner.crashed
            self.unsettled += runner.phase == "Running" and runner.steady_for < SETTLED
            if runner.phase == "Pending" and not runner.crashed and runner.steady_for >= SHORT:
                self.waiting.add(runner.name)
            if runner.phase in {"Running", "Succeeded"}:
                continue
            if runner.reason in {NO_ROOM, CREATING}:
                self.starting[runner.name] = runner.reason
            key = (runner.phase, runner.reason)
            if key not in self.counts and len(self.counts) >= _MOST_REASONS:
                key = (runner.phase, "other reasons")
            self.counts.setdefault(key, _Count()).add(runner)

    def queued_at(self) -> list[float]:
        """Return when each job without a running runner arrived, oldest first.

        ARC creates a runner for each job, and GitHub gives the oldest job to whichever runner starts first. So the
        queued jobs are the newest ones, whichever runners are stuck.
        """
        return sorted(self.created)[self.phases["Running"] :]

    def on_their_way(self, pods: Collection[str], progress: str) -> None:
        """Count these pods, unless they are already running, under the reason ``progress``."""
        coming = sorted(name for name in self.starting if name in pods)
        found = _Count(examples=coming[:EXAMPLES])
        for reason, number in Counter(self.starting.pop(name) for name in coming).items():
            waiting = self.counts.get(("Pending", reason))
            if waiting is None:  # counted with other reasons
                continue
            found.count += number
            found.since, found.message = min(found.since, waiting.since), found.message or waiting.message
            waiting.count -= number
            waiting.examples = [name for name in waiting.examples if name not in pods]
            if waiting.oldest in pods:
                waiting.oldest = next((name for name, left in self.starting.items() if left == reason), "")
            if not waiting.count:
                del self.counts["Pending", reason]
        if found.count:
            self.counts["Pending", progress] = found

    def troubles(self, namespace: str, scale_set: str) -> list[RunnerTrouble]:
        """Return the counts, largest first."""
        ordered = sorted(self.counts.items(), key=lambda each: (-each[1].count, each[0]))
        return [
            RunnerTrouble(
                namespace,
                scale_set,
                phase,
                reason,
                each.message,
                each.count,
                tuple(each.examples),
                each.since,
                autoscaler=each.autoscaler,
            )
            for (phase, reason), each in ordered
        ]


def _add_pods(runners: RunnerTally, pods: RunnerTally) -> None:
    """Replace the pending runners' reasons by those of their pending pods, or by ``NO_POD``.

    New runners get a pod soon. Runners whose pod has failed keep that reason: they have no pod most of the time.
    """
    pending = [key for key in runners.counts if key[0] == "Pending" and key[1] != POD_FAILED]
    waiting = [runners.counts.pop(key) for key in pending]
    podless = sorted(runners.waiting - pods.waiting)
    if podless:
        alone = _Count(len(podless), since=min(each.since for each in waiting), examples=podless[:EXAMPLES])
        alone.message = next((each.message for each in waiting if each.message), "")
        runners.counts["Pending", NO_POD] = alone
    runners.counts.update(pods.counts)


Key = tuple[str, str]
Troubles = tuple[RunnerTrouble, ...]


@dataclass(frozen=True, slots=True)
class Recount:
    """Sets with corrected counts, the reasons for the corrections, and what could not be read."""

    sets: tuple[RunnerSet, ...]
    troubles: Troubles = ()
    gaps: tuple[Gap, ...] = ()


@dataclass(slots=True)
class _Known:
    """What is remembered of one set.

    Attributes:
        missing_since: first of the successive polls in which runners were missing; None if none is.
        flicker_since: the same, but runners may have been complete in between for up to ``FLICKER`` seconds.
        missing_at: newest poll in which runners were missing.
        read_at: when its runners were last read, even if the read failed.
        tally: its runners then; None if they could not be read. ``queued_at`` follows from them.
        crashed_at: when one of them had crashed; ``crashing_since`` is when the first of those runners was created. ARC
            replaces a runner after its sixth failure, and the new one has none at first.
        explained_at: when ``troubles`` were determined; ``explained`` is how many runners were missing then, and
            ``crashed`` how many had crashed.
        awaiting: names of pods for which an autoscaler has added nodes.
        busy_since: as in ``RunnerSet``.
    """

    missing_since: float | None = None
    flicker_since: float = 0.0
    missing_at: float = -math.inf
    read_at: float = -math.inf
    tally: RunnerTally | None = None
    queued_at: Sequence[float] = ()
    crashed_at: float = -math.inf
    crashing_since: float = math.inf
    explained_at: float = -math.inf
    explained: int = 0
    crashed: int = 0
    troubles: Troubles | None = None
    awaiting: frozenset[str] = frozenset()
    busy_since: float | None = None

    def note(self, one: RunnerSet, now: float, begin: float) -> None:
        """Record whether runners are missing; ``begin`` is when that began at the earliest, if it is new."""
        if one.desired <= one.running:
            self.missing_since = None
            return
        self.missing_since = begin if self.missing_since is None else self.missing_since
        self.flicker_since = begin if now - self.missing_at > FLICKER else self.flicker_since
        self.missing_at = now

    def unhealthy(self, one: RunnerSet, now: float) -> bool:
        """Return whether runners fail, or have been missing for longer than a start takes."""
        lasting = self.missing_since is not None and now - self.missing_since >= SHORT
        return one.failed > 0 or one.phase == "Outdated" or lasting

    def grown(self, one: RunnerSet) -> bool:
        """Return whether far more runners are missing than when the reasons were determined."""
        return 0 < 2 * self.explained < one.desired - one.running

    def counts_unreliable(self, now: float) -> bool:
        """Return whether the set's own counts may include runners that crash."""
        return now - self.missing_at <= FLICKER and now - self.flicker_since >= SHORT

    def crashes(self, now: float) -> bool:
        """Return whether runners have crashed recently."""
        return now - self.crashed_at <= FLICKER

    def count(self, tally: RunnerTally, now: float) -> None:
        """Add a new count of its runners."""
        self.tally, self.queued_at = tally, tally.queued_at()
        if tally.crashed:
            found = tally.counts.get(("Pending", POD_FAILED)) or _Count()  # none if it was counted with other reasons
            found.since = min(found.since, self.crashing_since if self.crashes(now) else math.inf)
            self.crashing_since, self.crashed_at = found.since, now

    def outdated(self, one: RunnerSet, tally: RunnerTally, now: float, every: float) -> bool:
        """Return whether the reasons have to be determined again.

        The reasons from the reading with the most crashed runners stay valid for ``FLICKER`` seconds, because some
        runners may be restarting.
        """
        if self.troubles is None or self.grown(one):
            return True
        return now - self.explained_at >= (every if tally.crashed >= self.crashed else FLICKER)

    def filled(self, one: RunnerSet, now: float) -> RunnerSet:
        """Return the set with the runners that were counted one by one, where its own counts are missing or wrong."""
        if self.tally is None or (one.counted and not self.crashes(now)):
            return one
        phases = self.tally.phases
        fresh = self.tally.unsettled if self.crashes(now) else 0
        pending, running, failed = phases["Pending"] + fresh, phases["Running"] - fresh, phases["Failed"]
        total = pending + running + failed
        return replace(one, current=total, pending=pending, running=running, failed=failed, counted=True)

    def aged(self, one: RunnerSet) -> RunnerSet:
        """Return the set with the arrival of its queued jobs, if it was read after runners went missing."""
        if self.tally is None or self.missing_since is None or self.read_at <= self.missing_since:
            return one
        return replace(
            one,
            queued_since=self.queued_at[0] if self.queued_at else None,
            queued_after=tuple(at - self.queued_at[0] for at in self.queued_at[-_MOST_ARRIVALS:]),
            counted_at=self.read_at,
            busy_since=self.busy_since,
        )


class RunnerReader:
    """Remembers which sets lack runners, and reads their runners periodically."""

    def __init__(self, timing: Timing) -> None:
        # Half a poll less, so that jitter does not turn every second poll into every third.
        self._every = (EVERY - timing.poll) / 2
        self._known: dict[Key, _Known] | None = None

    async def poll(
        self, reader: Reader, sets: Part[RunnerSet], now: float, doubted: frozenset[Key] = frozenset()
    ) -> tuple[Part[RunnerSet], Troubles | None, tuple[Gap, ...]]:
        """Return the sets with their runners counted, the reasons why runners are not running, and any gaps.

        The runners of the scale sets in ``doubted`` (namespace and name) are read regardless of the sets' own counts.

        All sets are unknown if one without counts of its own can't be counted. The reasons are None if there is no sign
        of missing runners. Never raises.
        """
        # What is known outlasts a failed poll. Otherwise a cold start would show no progress for a while after it.
        if (every := sets.items) is None:
            return sets, None, ()
        # Runners missing at the first poll may have been missing for a long time: examine them immediately.
        first_poll = self._known is None
        begin = now - SHORT if first_poll else now
        before = self._known or {}
        self._known = {_key(one): before.get(_key(one)) or _Known() for one in every if _of_interest(one)}
        watched = [(one, self._known[_key(one)]) for one in every if _of_interest(one)]
        for one, known in watched:
            if one.counted and not known.crashes(now):
                known.note(one, now, begin)
        gaps: dict[str, Gap] = {}
        for one, failure in await self._read(reader, watched, now, doubted):
            if not one.counted:
                return Part.missing("runner_sets", failure), None, ()
            gap = failure.gap(PART)
            gaps.setdefault(gap.reason, gap)
        counted = {_key(one): known.filled(one, now) for one, known in watched}
        for one, known in watched:
            if not one.counted or known.crashes(now):
                known.note(counted[_key(one)], now, begin)
        for gap in await self._explain(reader, [(counted[_key(one)], known) for one, known in watched], now):
            gaps.setdefault(gap.reason, gap)
        if first_poll:
            await _read_job_starts(reader, watched)
        found = [known.troubles for _, known in sorted(self._known.items()) if known.troubles is not None]
        troubles = tuple(each for one in found for each in one) if found else None
        counted = {key: self._known[key].aged(one) for key, one in counted.items()}
        items = tuple(counted.get(_key(one), one) for one in every)
        return replace(sets, items=items), troubles, tuple(gaps.values())

    async def _read(
        self, reader: Reader, watched: Sequence[tuple[RunnerSet, _Known]], now: float, doubted: frozenset[Key]
    ) -> list[tuple[RunnerSet, Failure]]:
        """Read the runners of the sets that need it; return those that can't be read."""
        due = [each for each in watched if not each[0].counted and self._uncounted(*each, now)]
        unsure = [
            (one, known)
            for one, known in watched
            if one.counted and ((one.namespace, one.scale_set) in doubted or self._needs_recount(one, known, now))
        ]
        due += sorted(unsure, key=lambda each: each[1].read_at)[:MOST_SETS]
        found = await asyncio.gather(*(reader.fold(runners_of(one), one.namespace, RunnerTally) for one, _ in due))
        failures = []
        for (one, known), tally in zip(due, found, strict=True):
            known.read_at = now
            if isinstance(tally, Failure):
                known.tally, known.troubles = None, None
                failures.append((one, tally))
                continue
            known.count(tally, now)
        return failures

    def _uncounted(self, one: RunnerSet, known: _Known, now: float) -> bool:
        if known.tally is None or now - known.read_at >= EVERY:
            return True
        return known.filled(one, now).running != one.desired

    def _needs_recount(self, one: RunnerSet, known: _Known, now: float) -> bool:
        if known.crashes(now):
            return True
        due = known.tally is None or known.grown(one) or now - known.read_at >= self._every
        return due and (known.unhealthy(one, now) or known.counts_unreliable(now))

    async def _explain(
        self, reader: Reader, watched: Sequence[tuple[RunnerSet, _Known]], now: float
    ) -> tuple[Gap, ...]:
        """Determine why the runners of unhealthy sets are not running; their pods have the details."""
        unhealthy = []
        for one, known in watched:
            if known.tally is None or not known.unhealthy(one, now):
                known.troubles, known.explained = None, 0
            elif known.outdated(one, known.tally, now, self._every):
                unhealthy.append((one, known, known.tally))
        unhealthy.sort(key=lambda each: each[1].explained_at)
        gaps, pod_events = [], events.PodEvents(reader)
        for one, known, tally in unhealthy[:MOST_SETS]:
            known.explained_at, known.explained, known.crashed = now, one.desired - one.running, tally.crashed
            known.troubles = None
            if _unexplained(tally):
                pods = await reader.fold(_pods_of(one), one.namespace, RunnerTally)
                if isinstance(pods, Failure):
                    gaps.append(pods.gap(PART))
                    continue
                known.awaiting = await explain_pods(reader, pod_events, one.namespace, pods, known.awaiting, now)
                tally.waiting -= await _just_started(reader, one, tally.waiting - pods.waiting)
                _add_pods(tally, pods)
            if (crashed := tally.counts.get(("Pending", POD_FAILED))) and crashed.oldest:
                await _add_failed_start(reader, one.namespace, crashed)
            known.troubles = tuple(tally.troubles(one.namespace, one.scale_set))
        return tuple(gaps)


async def explain_pods(
    reader: Reader,
    pod_events: events.PodEvents,
    namespace: str,
    pods: RunnerTally,
    awaiting: frozenset[str],
    now: float,
) -> frozenset[str]:
    """Add what Events show to the reasons of pending pods.

    Return the pods for which an autoscaler has added nodes; ``awaiting`` is the previous result.
    """
    if NO_ROOM in pods.starting.values():
        awaiting = await pod_events.on_their_way(namespace, pods.starting, events.SCALE_UP)
    if creating := {name for name, reason in pods.starting.items() if reason == CREATING}:
        pulling = await pod_events.on_their_way(namespace, creating, events.IMAGE_PULL)
        pods.on_their_way(pulling, PULLING)
        # A pod's status does not show why its network or volumes are not ready.
        if (stuck := pods.counts.get(("Pending", CREATING))) and now - stuck.since >= SHORT:
            stuck.message = await events.newest_warning(reader, namespace, creating - pulling)
    # This comes second, because a pod that pulls its image on the new node has more time.
    pods.on_their_way(awaiting, SCALING_UP)
    if (no_room := pods.counts.get(("Pending", NO_ROOM))) and now - no_room.since >= SHORT:
        no_room.autoscaler = await events.autoscaler_refusal(reader, namespace, no_room.oldest)
    return awaiting


async def _add_failed_start(reader: Reader, namespace: str, crashed: _Count) -> None:
    """Add to the message of runners whose pods fail what the Events of the oldest one show."""
    detail = await events.failed_start(reader, namespace, crashed.oldest)
    # The same count is explained again if its runners were not read in between.
    if detail not in crashed.message:
        crashed.message = f"{crashed.message}; {detail}"


async def _read_job_starts(reader: Reader, watched: Sequence[tuple[RunnerSet, _Known]]) -> None:
    """Read when the newest busy runner started, for the sets that lack runners.

    ARC records no start of a job. A runner's creation is no substitute, since it may have waited minutes for its pod.
    """
    lacking = [(one, known, known.tally.busy) for one, known in watched if known.tally and known.queued_at]
    for one, known, busy in [entry for entry in lacking if entry[2]][:MOST_SETS]:
        query = Query(PART, list_reader.PODS, _CONTAINER_STARTS, _pods_of(one, "Running").params, PAGE, MOST_PAGES)
        pods = (await reader.part(query, (one.namespace,))).items or ()
        known.busy_since = max((at for name, at in pods if name in busy and at is not None), default=None)


async def _just_started(reader: Reader, one: RunnerSet, runners: set[str]) -> set[str]:
    """Return the pending runners whose pod is running. ARC updates a runner a moment after its pod has started."""
    if not runners:
        return set()
    running = await reader.fold(_pods_of(one, "Running"), one.namespace, RunnerTally)
    return set() if isinstance(running, Failure) else runners & running.waiting


def owner_key(namespace: str, runner: str) -> Key:
    """Return namespace and name of a runner's EphemeralRunnerSet; the API server cuts a long name after ``-runner``."""
    return namespace, runner.rpartition("-runner")[0]


def not_running(one: RunnerSet, pods: Sequence[Runner], now: float) -> RunnerSet:
    """Return a set with the runners of these pods counted as pending; ``now`` is the time of the poll."""
    if not (count := min(len(pods), one.running)):
        return one
    corrected = replace(one, running=one.running - count, pending=one.pending + count)
    # A dead runner was created for an earlier job, so its age is no job's queue time.
    if not (created := [pod.created_at for pod in pods if pod.reason not in DEAD_RUNNER]):
        return corrected
    return replace(corrected, queued_since=min(one.queued_since or math.inf, *created), queued_after=(), counted_at=now)


def _key(one: RunnerSet) -> Key:
    return one.namespace, one.name


def _of_interest(one: RunnerSet) -> bool:
    return one.desired > 0 or one.failed > 0 or one.phase == "Outdated"


def _unexplained(tally: RunnerTally) -> bool:
    return any(phase == "Pending" and reason != POD_FAILED for phase, reason in tally.counts)
