"""Read the evidence of a gap in the runner pipeline from whatever is responsible for that step.

The listener requests runners, and the controller creates them. After that, the pod's status, its Events and the
runner's own log have the reason. The log of a runner with a job is never read, as it may contain that job's data.
"""

import asyncio
import math
import re
from collections.abc import Collection, Iterator
from dataclasses import replace
from urllib.parse import quote

from monitor.model.errors import MonitorError
from monitor.model.kubernetes import LISTENER_CONTAINER, RUNNER_CONTAINER, ClusterObservation
from monitor.model.pipeline import GapQuotes, Inquiry, Quote, Step
from monitor.model.ports import Clock
from monitor.observe.kubernetes import api_types, controller_log, decode, events, list_reader
from monitor.observe.kubernetes.ephemeral_runners import EPHEMERAL_RUNNERS, Key
from monitor.observe.kubernetes.failures import Failure, of_error, of_status
from monitor.observe.kubernetes.list_reader import Query, Reader
from monitor.observe.kubernetes.log_excerpt import MOST_LINES, excerpt, quotable
from monitor.observe.kubernetes.runner_pods import RunnerPod
from monitor.observe.kubernetes.transport import MEBIBYTE, KubeTransport

EVERY = 60.0
"""Seconds between two reads for the same gap."""

MOST_GAPS = 5
"""Most gaps whose evidence is read in one poll, least recently read first."""

TIME_LIMIT = 2.0
"""Seconds that the reads of one poll may take. A log comes from the pod's node, which may be gone."""

TAIL = 200

_PART = "quotes"
_RECENT = 600
"""Seconds of a listener's log that are read; it writes about once a minute."""

_HAS_JOB = re.compile(r"Running job:|^\[WORKER |Job request \S+ for plan", re.MULTILINE)
"""What the runner logs when it gets a job, some seconds before the listener writes that into its status."""
_JOB_COUNTS = re.compile(r"assigned ?job", re.IGNORECASE)
_EXCEPTION = re.compile(r"Exception: |[Ee]rror occurred")
_DECISION = re.compile(r"\w\. [A-Z]")
"""The controller logs routine steps as phrases, and a decision as its reason followed by a second sentence."""

_Gap = tuple[str, str, Step]


class GapEvidenceReader:
    """Answers the inquiries about one cluster, and remembers the answers for as long as they are asked for."""

    def __init__(self, transport: KubeTransport, clock: Clock) -> None:
        self._transport = transport
        self._clock = clock
        self._answers: dict[_Gap, tuple[float, tuple[Quote, ...]]] = {}
        self._last_lines: dict[Key, list[Quote]] = {}  # of the newest runner that exited, if logs may be read
        self._catching: asyncio.Task[None] | None = None

    async def poll(
        self, reader: Reader, seen: ClusterObservation, inquiries: Collection[Inquiry]
    ) -> tuple[GapQuotes, ...]:
        """Return the evidence for each inquiry that has been read so far. Never raises."""
        now = reader.clock.now()
        asked = {(inquiry.namespace, inquiry.scale_set, inquiry.step): inquiry for inquiry in sorted(inquiries)}
        self._answers = {gap: self._answers.get(gap, (-math.inf, ())) for gap in asked}
        self._last_lines = {gap[:2]: self._last_lines.get(gap[:2], []) for gap in asked if asked[gap].jobless}
        oldest_first = sorted(asked, key=lambda gap: self._answers[gap][0])
        if due := [gap for gap in oldest_first if now - self._answers[gap][0] >= EVERY][:MOST_GAPS]:
            brief = replace(reader, limit=min(reader.limit, asyncio.get_running_loop().time() + TIME_LIMIT))
            answers = await asyncio.gather(*(_read(brief, seen, asked[gap]) for gap in due))
            self._answers.update((gap, (now, tuple(lines))) for gap, lines in zip(due, answers, strict=True))
        return tuple(
            GapQuotes(*gap, tuple(dict.fromkeys((*self._last_lines.get(gap[:2], ()), *lines))))
            for gap, (_, lines) in self._answers.items()
        )

    def catch_exit(self, pod: RunnerPod) -> None:
        """Read the evidence of a runner that has just exited, if its scale set has a gap. A poll would be too late."""
        if (pod.namespace, pod.scale_set) in self._last_lines and (self._catching is None or self._catching.done()):
            self._catching = asyncio.create_task(self._catch(pod))

    async def close(self) -> None:
        """Stop a read that is in progress."""
        if self._catching is not None and not self._catching.done():
            self._catching.cancel()
            await asyncio.wait([self._catching])

    async def _catch(self, pod: RunnerPod) -> None:
        reader = Reader(self._transport, self._clock, asyncio.get_running_loop().time() + TIME_LIMIT)
        owner = pod.namespace, pod.scale_set
        # The watch has just shown that it had no job, and its EphemeralRunner may be gone by now.
        log, status = await asyncio.gather(
            _jobless_log(reader, pod.namespace, pod.name), _pod_status(reader, pod.namespace, pod.name)
        )
        if owner in self._last_lines and (lines := [line for line in (*log, *status) if not line.unread]):
            self._last_lines[owner] = lines


async def _read(reader: Reader, seen: ClusterObservation, inquiry: Inquiry) -> list[Quote]:
    if inquiry.step is Step.REQUESTED:
        return await _listener_log(reader, seen, inquiry)
    if inquiry.step is Step.CREATED or not inquiry.runner:
        return await _controller_log(reader, seen, inquiry)
    namespace, runner = inquiry.namespace, inquiry.runner
    status = await _pod_status(reader, namespace, runner)
    may_have_log = inquiry.jobless and inquiry.step is not Step.SCHEDULED
    log = await _runner_log(reader, namespace, runner) if may_have_log else []
    started = inquiry.step in {Step.ONLINE, Step.BUSY}
    return [*status, *log, *await events.quotes(reader, namespace, runner, started=started)]


async def _listener_log(reader: Reader, seen: ClusterObservation, inquiry: Inquiry) -> list[Quote]:
    for pod in seen.listener_pods or ():
        if (pod.scale_set_namespace, pod.scale_set_name) == (inquiry.namespace, inquiry.scale_set):
            log = await _tail(reader, pod.namespace, pod.name, LISTENER_CONTAINER, sinceSeconds=str(_RECENT))
            return _quotes("listener log", log, _JOB_COUNTS)
    return await _controller_log(reader, seen, inquiry)  # which should have created a listener


async def _controller_log(reader: Reader, seen: ClusterObservation, inquiry: Inquiry) -> list[Quote]:
    namespaces = sorted({controller.namespace for controller in seen.controllers or ()})
    pods = (await reader.part(controller_log.PODS, namespaces)).items or () if namespaces else ()
    tail = str(controller_log.TAIL)
    reads = (_tail(reader, *pod, "manager", tailLines=tail) for pod in pods[: controller_log.MOST_PODS])
    logs = await asyncio.gather(*reads)
    lines = (line for log in logs if isinstance(log, str) for line in log.splitlines())
    own = "\n".join(controller_log.lines_about(lines, inquiry.namespace, inquiry.scale_set))
    return _quotes("controller log", own or next((log for log in logs if isinstance(log, Failure)), ""), _DECISION)


async def _runner_log(reader: Reader, namespace: str, runner: str) -> list[Quote]:
    """Return the last lines of a runner, if it has no job at this moment."""
    query = Query(_PART, list_reader.RUNNERS, EPHEMERAL_RUNNERS, {"fieldSelector": f"metadata.name={runner}"})
    current = (await reader.part(query, (namespace,))).items
    if not current or current[0].has_job:
        return []
    return await _jobless_log(reader, namespace, runner)


async def _jobless_log(reader: Reader, namespace: str, runner: str) -> list[Quote]:
    log = await _tail(reader, namespace, runner, RUNNER_CONTAINER)
    if isinstance(log, str) and _HAS_JOB.search(log):
        return []
    return _quotes("runner log", log, _EXCEPTION)


def _quotes(source: str, log: str | Failure, prefer: re.Pattern[str]) -> list[Quote]:
    if isinstance(log, Failure):
        return [Quote(source, log.reason, unread=True)]
    return [Quote(source, line) for line in excerpt(log.splitlines(), prefer)]


async def _tail(reader: Reader, namespace: str, pod: str, container: str, **more: str) -> str | Failure:
    path = f"{list_reader.PODS.path(namespace)}/{quote(pod, safe='')}/log"
    try:
        answer = await reader.get(path, {"container": container, "tailLines": str(TAIL), **more}, limit_bytes=MEBIBYTE)
    except MonitorError as error:
        return of_error(error)
    if answer.status in {400, 404}:  # the container has not started, or the pod is gone
        return ""
    if answer.status != 200:
        return of_status(answer, f"get pods/log in namespace {namespace}")
    return answer.body.decode(errors="replace")


async def _pod_status(reader: Reader, namespace: str, pod: str) -> list[Quote]:
    query = Query(_PART, list_reader.PODS, _UNUSUAL, {"fieldSelector": f"metadata.name={pod}"})
    part = await reader.part(query, (namespace,))
    if part.failure is not None:
        return [Quote("pod status", part.failure.reason, unread=True)]
    return [Quote("pod status", quotable(text)) for texts in part.items or () for text in texts[:MOST_LINES]]


def unusual_in(status: api_types.PodStatus) -> Iterator[str]:
    """Yield what is unusual in a pod's conditions and in any of its containers."""
    for condition in status.conditions or ():
        if (condition.type, condition.status) in {("PodScheduled", "False"), ("DisruptionTarget", "True")}:
            yield _joined(condition.reason or condition.type, condition.message)
    for container in (*(status.init_container_statuses or ()), *(status.container_statuses or ())):
        for state in filter(None, (container.last_state, container.state)):
            if (end := state.terminated) is not None and end.exit_code:
                yield _joined(f"container {container.name} exited with code {end.exit_code}", end.reason, end.message)
            elif (wait := state.waiting) is not None and wait.reason not in {"ContainerCreating", "PodInitializing"}:
                yield _joined(f"container {container.name} is waiting", wait.reason, wait.message)
    # Sidecars keep running, so the last one that has started is what the pod waits for.
    running = [init.name for init in status.init_container_statuses or () if init.state and init.state.running]
    if running and any((one.type, one.status) == ("Initialized", "False") for one in status.conditions or ()):
        yield f"waiting for init container {running[-1]}"


def _joined(*parts: str | None) -> str:
    return ": ".join(filter(None, parts))


_UNUSUAL = decode.decoder(api_types.Pod, lambda pod, _: tuple(unusual_in(pod.status or api_types.PodStatus())))
