"""Find out which runners have a job, and what a cluster still has of one runner.

ARC writes this into an EphemeralRunner's status once its runner has started the job (``jobId``, ``jobRepositoryName``,
``workflowRunId``). The cluster has no information on a job that is assigned to the scale set but has no runner yet.

An EphemeralRunner has a job if and only if its status names one (ARC's ``EphemeralRunner.HasJob``: ``status.jobId``; up
to 0.12 only ``status.jobRequestId``). The start time is not recorded, so a job counts as started no earlier than its
runner was created, and no earlier than the last poll in which the runner had none.

A runner's EphemeralRunner and pod have the name that GitHub shows. ARC deletes a runner when its job has ended. Its
Events stay for about an hour, and name the node and the image.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from monitor.model.errors import Transient
from monitor.model.job_place import RunnerTrace
from monitor.model.kubernetes import RunnerJobs, ScaleSet
from monitor.model.signal import Gap
from monitor.observe.kubernetes import api_types, decode, list_reader
from monitor.observe.kubernetes.api_types import Wire
from monitor.observe.kubernetes.failures import Failure
from monitor.observe.kubernetes.list_reader import Part, Query, Reader
from monitor.observe.kubernetes.runners import MOST_PAGES, PAGE
from monitor.observe.log import clean


def _busy(status: api_types.EphemeralRunnerStatus) -> bool:
    return bool(status.job_id or status.job_request_id)


PART = "runner_jobs"

MOST_SETS = 10
"""Most scale sets read in one poll, the longest unread first."""


@dataclass(frozen=True, slots=True)
class _Runner:
    name: str
    created_at: float
    busy: bool


def _runner(source: api_types.EphemeralRunner, _: float) -> _Runner:
    status = source.status or api_types.EphemeralRunnerStatus()
    return _Runner(clean(source.metadata.name), decode.created(source.metadata), _busy(status))


RUNNERS = decode.decoder(api_types.EphemeralRunner, _runner)


def runners_of(one: ScaleSet) -> Query[_Runner]:
    """Return the query for all EphemeralRunners of a scale set."""
    params = {"labelSelector": f"{decode.SCALE_SET_LABEL}={one.name}"}
    return Query(PART, list_reader.RUNNERS, RUNNERS, params, PAGE, MOST_PAGES)


class _Busy:
    """Keeps name and creation time of runners that have a job; implements ``list_reader.Sink``."""

    def __init__(self) -> None:
        self.made_at: dict[str, float] = {}

    def take(self, page: decode.Page[_Runner]) -> None:
        self.made_at.update((runner.name, runner.created_at) for runner in page.items if runner.busy)


@dataclass(frozen=True, slots=True)
class _Sample:
    """Last reading of one scale set, and when it started."""

    at: float
    busy: frozenset[str]
    newest: tuple[float, str] | None


Key = tuple[str, str]


class RunnerJobReader:
    """Remembers which runners had a job."""

    def __init__(self) -> None:
        self._samples: dict[Key, _Sample] = {}

    async def poll(
        self, reader: Reader, sets: Sequence[ScaleSet], wanted: frozenset[str], now: float
    ) -> tuple[tuple[RunnerJobs, ...] | None, tuple[Gap, ...]]:
        """Return the runners' jobs of the scale sets with these names; None if none were read. Never raises."""
        names = {name.casefold() for name in wanted}
        asked = {(one.namespace, one.name): one for one in sets if one.scale_set_name.casefold() in names}
        self._samples = {key: sample for key, sample in self._samples.items() if key in asked}
        never = _Sample(0.0, frozenset(), None)
        due = sorted(asked, key=lambda key: (self._samples.get(key, never).at, key))[:MOST_SETS]
        jobs: list[RunnerJobs] = []
        gaps: dict[str, Gap] = {}
        for one in map(asked.__getitem__, due):
            found = await reader.fold(runners_of(one), one.namespace, _Busy)
            if isinstance(found, Failure):
                gap = found.gap(PART)
                gaps.setdefault(gap.reason, gap)
                continue
            key = one.namespace, one.name
            self._samples[key] = sample = _after(self._samples.get(key), found.made_at, now)
            at, runner = sample.newest or (None, "")
            jobs.append(RunnerJobs(one.namespace, one.name, len(sample.busy), at, runner))
        return tuple(jobs) or None, tuple(gaps.values())


def _after(before: _Sample | None, made_at: dict[str, float], now: float) -> _Sample:
    """Return the next reading, with the earliest possible start of the newest job."""
    known = before.busy if before else frozenset()
    earliest = before.at if before else 0.0
    # The cluster's clock may be ahead of ours.
    fresh = [(min(max(made, earliest), now), name) for name, made in made_at.items() if name not in known]
    newest = max([*fresh, *([before.newest] if before and before.newest else [])], default=None)
    return _Sample(now, frozenset(made_at), newest)


TRACE = "runner_trace"

MOST_EVENTS = 3

_ASSIGNED = re.compile(r"Successfully assigned \S+ to (\S+)")
_IMAGE = re.compile(r"[Ii]mage \"([^\"]+)\"")
_RUNNER = "runner"
"""Name of the container that runs jobs."""


class _PodSpec(Wire, frozen=True):
    node_name: str | None = None
    containers: list[api_types.TemplateContainer] | None = None


class _Pod(Wire, frozen=True):
    metadata: api_types.Metadata
    spec: _PodSpec | None = None
    status: api_types.PodStatus | None = None


class _Event(Wire, frozen=True):
    involved_object: api_types.ObjectReference
    type: str | None = None
    reason: str | None = None
    message: str | None = None
    last_timestamp: str | None = None


@dataclass(frozen=True, slots=True)
class _Found:
    """One object that belongs to the runner."""

    namespace: str
    node: str = ""
    image: str = ""
    end: str = ""
    warning: str = ""
    at: float = 0.0


def _of_runner(source: api_types.EphemeralRunner, _: float) -> _Found:
    status = source.status or api_types.EphemeralRunnerStatus()
    ended = status.phase in {"Failed", "Outdated"}
    return _Found(clean(source.metadata.namespace), end=clean(status.reason or status.phase or "") if ended else "")


def _of_pod(source: _Pod, _: float) -> _Found:
    spec, status = source.spec or _PodSpec(), source.status or api_types.PodStatus()
    image = next((one.image or "" for one in spec.containers or () if one.name == _RUNNER), "")
    end = clean(status.reason or "", 80) if status.phase == "Failed" else ""
    for one in status.container_statuses or ():
        last = one.state.terminated if one.state else None
        if one.name == _RUNNER and last is not None and last.exit_code:
            end = end or f"{clean(last.reason or 'Error', 80)}, exit code {last.exit_code}"
    if not end and status.phase == "Running" and decode._node_lost(status):  # noqa: SLF001
        end = "its node is not responding"
    return _Found(clean(source.metadata.namespace), clean(spec.node_name or ""), clean(image), end)


def _of_event(source: _Event, _: float) -> _Found:
    message = source.message or ""
    node = _ASSIGNED.search(message) if source.reason == "Scheduled" else None
    image = _IMAGE.search(message) if source.reason == "Pulled" and _of_container(source) else None
    odd = source.type == "Warning"
    return _Found(
        clean(source.involved_object.namespace),
        clean(node[1]) if node else "",
        clean(image[1]) if image else "",
        warning=clean(f"{source.reason}: {message}") if odd else "",
        at=api_types.epoch(source.last_timestamp) or 0.0,
    )


def _of_container(source: _Event) -> bool:
    """Return whether an Event is about the container that runs jobs."""
    return source.involved_object.field_path in {None, "", f"spec.containers{{{_RUNNER}}}"}


_RUNNERS = decode.decoder(api_types.EphemeralRunner, _of_runner)
_PODS = decode.decoder(_Pod, _of_pod)
_EVENTS = decode.decoder(_Event, _of_event)


async def trace(reader: Reader, cluster: str, namespaces: tuple[str, ...], name: str) -> RunnerTrace | None:
    """Return what a cluster has of the runner ``name``; None if it has nothing.

    Raises:
        Transient: can't list EphemeralRunners.
    """
    named = {"fieldSelector": f"metadata.name={name}"}
    runners = await reader.part(Query(TRACE, list_reader.RUNNERS, _RUNNERS, named), namespaces)
    if runners.items is None:
        raise Transient(runners.failure.reason if runners.failure else "can't list EphemeralRunners")
    about = {"fieldSelector": f"involvedObject.kind=Pod,involvedObject.name={name}"}
    pods = await reader.part(Query(TRACE, list_reader.PODS, _PODS, named), namespaces)
    events = await reader.part(Query(TRACE, list_reader.EVENTS, _EVENTS, about), namespaces)
    found = (*runners.items, *_items(pods), *_items(events))
    if not found:
        return None
    warnings = (one.warning for one in sorted(_items(events), key=lambda one: one.at) if one.warning)
    # ARC keeps the EphemeralRunner of a job for minutes after its pod was evicted or deleted.
    podless = "its pod was deleted" if runners.items and pods.items == () else ""
    return RunnerTrace(
        cluster,
        found[0].namespace,
        name,
        exists=bool(runners.items),
        node=next((one.node for one in found if one.node), ""),
        image=next((one.image for one in found if one.image), ""),
        end=next((one.end for one in (*_items(pods), *runners.items) if one.end), podless),
        events=tuple(dict.fromkeys(warnings))[-MOST_EVENTS:],
    )


def _items(part: Part[_Found]) -> tuple[_Found, ...]:
    return part.items or ()
