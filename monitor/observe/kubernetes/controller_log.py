"""Read from the ARC controller's log why it doesn't register a scale set, create runners, or create their pods.

ARC writes none of these errors into a status or an Event. The log is read only while a scale set waits for the
controller. It only adds a reason to what is already known, so a log that can't be read is no gap in the observation.
"""

import asyncio
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import quote

import msgspec

from monitor.model.errors import MonitorError
from monitor.model.kubernetes import (
    CONTROLLER_SELECTOR,
    CONTROLLER_SLOW,
    NO_POD,
    ClusterObservation,
    RunnerTrouble,
    ScaleSet,
    owners_of,
)
from monitor.observe.kubernetes import api_types, decode, list_reader
from monitor.observe.kubernetes.ephemeral_runners import Key, owner_key
from monitor.observe.kubernetes.list_reader import Query, Reader
from monitor.observe.kubernetes.log_excerpt import quotable
from monitor.observe.kubernetes.runner_state import SHORT
from monitor.observe.kubernetes.transport import MEBIBYTE

EVERY = 60.0
"""Seconds between two reads for the same scale sets."""

TIME_LIMIT = 2.0
"""Seconds that a read may take. A log comes from the pod's node, which may be gone."""

TAIL = 500
MOST_PODS = 4

RETRIED_WITHIN = 1020.0
"""Seconds within which an error that persists is logged again: controller-runtime backs off for up to 1,000 s."""

_KINDS = ("autoscalingrunnerset", "ephemeralrunnerset", "ephemeralrunner")
"""The fields in which the controller names the object of a line."""

_POD_CREATED = "Created ephemeral runner pod"
_CANT_LIST = re.compile(r"failed to list \*v1.*", re.IGNORECASE)
"""The controller's cache can't be filled, so it works on nothing. client-go logs this in several formats."""
_ROUTINE = re.compile(r'the object has been modified|actions\.github\.com "[^"]*" not found|already exists')
"""Errors of a healthy controller, whose cache lags behind its own writes."""
_ABOUT_CREATION = re.compile(r"creat|\bjit", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Entry:
    """An error in the log, or the creation of a runner's pod if ``error`` is empty.

    ``kind`` is one of ``_KINDS``, with the object's namespace and name in ``key``; empty if it concerns all objects.
    """

    at: float
    error: str
    kind: str = ""
    key: Key = ("", "")


def entries_of(log: str) -> Iterator[Entry]:
    """Yield the relevant entries of a log with the API server's timestamps, in ARC's text or JSON format."""
    for line in log.splitlines():
        stamp, _, text = line.partition(" ")
        at = api_types.epoch(stamp)
        if at is not None and (entry := _entry(at, text)) is not None:
            yield entry


def _entry(at: float, text: str) -> Entry | None:
    fields = _fields(text)
    error = str(fields.get("error") or "")
    if cant_list := _CANT_LIST.search(error or text):
        return Entry(at, quotable(cant_list[0].partition('" logger=')[0]))
    kind, key = _subject(fields)
    if not kind:
        return None
    if _POD_CREATED in text:
        return Entry(at, "", kind, key)
    if not error or _ROUTINE.search(error):
        return None
    # Other errors about a runner, such as a failed cleanup, don't keep it from getting a pod.
    if kind == "ephemeralrunner" and not _ABOUT_CREATION.search(text):
        return None
    return Entry(at, quotable(error), kind, key)


def _fields(text: str) -> Mapping[str, Any]:
    """Return the fields of a line: all of a JSON line, or the last column of a text line."""
    try:
        return msgspec.json.decode(text.rpartition("\t")[2], type=dict[str, Any])
    except (msgspec.DecodeError, RecursionError):
        return {}


def _subject(fields: Mapping[str, Any]) -> tuple[str, Key]:
    """Return the kind and key of the object that a line is about. Older releases write ``NAMESPACE/NAME``."""
    for kind in _KINDS:
        match fields.get(kind):
            case {"namespace": str(namespace), "name": str(name)}:
                return kind, (namespace, name)
            case str(path):
                namespace, _, name = path.partition("/")
                return kind, (namespace, name)
    return "", ("", "")


def lines_about(lines: Iterable[str], namespace: str, scale_set: str) -> Iterator[str]:
    """Yield the lines about a scale set or its runners, without routine errors. An empty namespace matches any."""
    for line in lines:
        if scale_set not in line or _ROUTINE.search(line):
            continue
        kind, key = _subject(_fields(line))
        name = owner_key(*key)[1] if kind == "ephemeralrunner" else key[1]
        if namespace in {"", key[0]} and scale_set.casefold() in owners_of(name):
            yield line


def _pod_name(source: api_types.Pod, _: float) -> Key:
    return source.metadata.namespace, source.metadata.name


PODS = Query(
    "controllers",
    list_reader.PODS,
    decode.decoder(api_types.Pod, _pod_name),
    {"labelSelector": CONTROLLER_SELECTOR, "resourceVersion": "0"},
    most_pages=1,
)


class ControllerLogReader:
    """Remembers which scale sets wait for the controller, and what its log last showed."""

    def __init__(self) -> None:
        self._lacked_runners: frozenset[Key] | None = None
        self._read_for: frozenset[Key] = frozenset()
        self._read_at = 0.0
        self._entries: Sequence[Entry] = ()

    async def explain(self, reader: Reader, seen: ClusterObservation, now: float) -> ClusterObservation:
        """Return the observation with the reasons from the log; ``now`` is by the cluster's clock. Never raises."""
        idle = self._without_progress(seen, now)
        troubles = seen.runner_troubles or ()
        waiting = idle | {(trouble.namespace, trouble.scale_set) for trouble in troubles if trouble.reason == NO_POD}
        if not waiting or not seen.controllers:
            return seen
        if not waiting <= self._read_for or now - self._read_at >= EVERY:
            self._entries = await _read(reader, sorted({controller.namespace for controller in seen.controllers}))
            self._read_for, self._read_at = waiting, now
        log = _Log(self._entries, seen, self._read_at)
        return replace(
            seen,
            scale_sets=seen.scale_sets
            and tuple(log.with_error(own) if (own.namespace, own.name) in idle else own for own in seen.scale_sets),
            runner_troubles=seen.runner_troubles and tuple(map(log.with_reason, troubles)),
        )

    def _without_progress(self, seen: ClusterObservation, now: float) -> frozenset[Key]:
        """Return the scale sets that aren't registered, or whose wanted runners weren't created since the last poll."""
        lacking = frozenset(
            (own.namespace, own.scale_set) for own in seen.runner_sets or () if own.desired > own.current
        )
        # At the first poll, they may have been lacking for a long time.
        lasting = lacking if self._lacked_runners is None else lacking & self._lacked_runners
        self._lacked_runners = lacking
        unregistered = (own for own in seen.scale_sets or () if own.scale_set_id is None)
        return lasting | {(own.namespace, own.name) for own in unregistered if now - own.created_at >= SHORT}


class _Log:
    """The entries of one read, by the scale set that they concern."""

    def __init__(self, entries: Sequence[Entry], seen: ClusterObservation, read_at: float) -> None:
        self._entries = entries
        self._read_at = read_at
        self._scale_sets = {(own.namespace, own.name): own.scale_set for own in seen.runner_sets or ()}
        # With several controllers, an error that names no object may be that of another team's.
        self._one_controller = len(seen.controllers or ()) == 1

    def with_error(self, scale_set: ScaleSet) -> ScaleSet:
        """Return a scale set with the newest error about it or its runner set."""
        entries = self._about(scale_set.namespace, scale_set.name, self._read_at - RETRIED_WITHIN)
        errors = [entry.error for entry in entries if entry.kind != "ephemeralrunner" and entry.error]
        return replace(scale_set, controller_error=errors[-1]) if errors else scale_set

    def with_reason(self, trouble: RunnerTrouble) -> RunnerTrouble:
        """Return runners without a pod with the newest error, or as waiting for a controller that is slow."""
        if trouble.reason != NO_POD:
            return trouble
        entries = self._about(trouble.namespace, trouble.scale_set, trouble.since)
        about_pods = [entry for entry in entries if entry.kind in {"", "ephemeralrunner"}]
        if errors := [entry.error for entry in about_pods if entry.error]:
            return replace(trouble, message=errors[-1])
        if about_pods and self._read_at - about_pods[-1].at < EVERY:
            message = "it is creating pods without errors, but not as fast as jobs arrive"
            return replace(trouble, reason=CONTROLLER_SLOW, message=message)
        return trouble

    def _about(self, namespace: str, scale_set: str, since: float) -> list[Entry]:
        return [entry for entry in self._entries if entry.at >= since and self._concerns(entry, namespace, scale_set)]

    def _concerns(self, entry: Entry, namespace: str, scale_set: str) -> bool:
        if not entry.kind:
            return self._one_controller
        if entry.kind == "autoscalingrunnerset":
            return entry.key == (namespace, scale_set)
        runner_set = owner_key(*entry.key) if entry.kind == "ephemeralrunner" else entry.key
        return runner_set[0] == namespace and self._scale_sets.get(runner_set) == scale_set


async def _read(reader: Reader, namespaces: Sequence[str]) -> list[Entry]:
    """Return the newest entries of the controllers in these namespaces, oldest first. Only the leader logs any."""
    brief = replace(reader, limit=min(reader.limit, asyncio.get_running_loop().time() + TIME_LIMIT))
    pods = (await brief.part(PODS, namespaces)).items or ()
    logs = await asyncio.gather(*(_tail(brief, *pod) for pod in pods[:MOST_PODS]))
    return sorted((entry for log in logs for entry in entries_of(log)), key=lambda entry: entry.at)


async def _tail(reader: Reader, namespace: str, pod: str) -> str:
    path = f"{list_reader.PODS.path(namespace)}/{quote(pod, safe='')}/log"
    params = {"container": "manager", "tailLines": str(TAIL), "timestamps": "true"}
    try:
        answer = await reader.get(path, params, limit_bytes=MEBIBYTE)
    except MonitorError:
        return ""
    return answer.body.decode(errors="replace") if answer.status == 200 else ""
