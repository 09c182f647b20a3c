"""Read listeners' metrics through the API server's pod proxy.

Off by default: it needs the permission ``get pods/proxy``, and listener metrics turned on in ARC's controller chart.
"""

import asyncio
import math
import re
from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import accumulate, pairwise
from typing import Final
from urllib.parse import quote

from prometheus_client.parser import text_string_to_metric_families

from monitor.model.flow import WAITS, JobCounts
from monitor.model.kubernetes import LISTENER_ENDPOINT, ListenerGauges, ListenerPod
from monitor.model.signal import Gap, UnknownCause
from monitor.observe.kubernetes import list_reader
from monitor.observe.kubernetes.failures import Failure, of_error, of_status, unknown
from monitor.observe.kubernetes.list_reader import Reader
from monitor.observe.kubernetes.transport import MEBIBYTE

PART = "listener_gauges"

MOST = 20
"""Most listeners read in one poll, the longest unread first."""

_GAUGES: Final = {
    "gha_assigned_jobs": "assigned",
    "gha_running_jobs": "running",
    "gha_registered_runners": "registered",
    "gha_busy_runners": "busy",
    "gha_idle_runners": "idle",
}
_COUNTERS: Final = {
    ("gha_started_jobs_total", ""): "started",
    ("gha_completed_jobs_total", "succeeded"): "succeeded",
    ("gha_completed_jobs_total", "failed"): "failed",
    ("gha_job_execution_duration_seconds_sum", "failed"): "failed_seconds",
}
"""By metric and ``job_result``, as ARC's listener writes them (cmd/ghalistener/metrics/metrics.go)."""

_STARTUPS: Final = "gha_job_startup_duration_seconds_bucket"

# Quotes within a label's value are escaped, so that no job's name can look like a label of its own.
_COUNTED: Final = re.compile(r'(gha_\w+)(?:\{(?:.*[{,])?job_result="(\w*)".*\}|\{.*\})? ([0-9.e+]+)')
_BUCKET: Final = re.compile(rf'le="({"|".join(map(str, WAITS[:-1]))}|\+Inf)"\}} ([0-9.e+]+)')
_GAUGE_LINES: Final = re.compile(rf"\n(?:{'|'.join(_GAUGES)})[^\n]*")
_COUNTER_LINES: Final = re.compile(rf"\n(?:{'|'.join(sorted({name for name, _ in _COUNTERS}))})[^\n]*")
_MOST_LINES = 100
_LONGEST_LINE = 4_096
_LARGEST = 4 * MEBIBYTE
"""Longest answer in bytes: the histograms of one job's name take about 25 kB."""

_SETTLED = 30.0
"""Seconds after a listener's start before its metrics are read: they start after its session."""


def parse(text: str) -> dict[str, int]:
    """Return the gauges in use, by their field in ``ListenerGauges``; raise ValueError for text that is no metrics."""
    # Histograms of many jobs make a long text, and parsing all of it would block the event loop.
    lines = [line for line in _GAUGE_LINES.findall(f"\n{text}") if len(line) <= _LONGEST_LINE]
    found: dict[str, int] = {}
    for family in text_string_to_metric_families("".join(lines[:_MOST_LINES]) + "\n"):
        for sample in family.samples:
            name = _GAUGES.get(sample.name)
            if name is not None and math.isfinite(sample.value) and sample.value >= 0:
                found[name] = found.get(name, 0) + int(sample.value)
    return found


def count_jobs(text: str) -> JobCounts | None:
    """Return the jobs that a listener has counted, of all their names together; None where it counts none.

    A busy listener has a line for each job's name, too many for a parser of the whole format.
    """
    found: dict[str, float] = {}
    for line in _COUNTER_LINES.findall(f"\n{text}"):
        if len(line) > _LONGEST_LINE or not (match := _COUNTED.fullmatch(line, 1)):
            continue
        field = _COUNTERS.get((match[1], match[2] or ""))
        if field is not None:
            found[field] = found.get(field, 0.0) + float(match[3])
    if not found:
        return None
    return JobCounts(
        started=int(found.get("started", 0)),
        succeeded=int(found.get("succeeded", 0)),
        failed=int(found.get("failed", 0)),
        failed_seconds=found.get("failed_seconds", 0.0),
        waits=_waits(text),
    )


def _waits(text: str) -> tuple[int, ...]:
    """Return the started jobs by how long they had waited, from the histogram; () if the listener has none.

    A histogram with other buckets than ARC's default makes waits look longer rather than shorter.
    """
    _, _, rest = text.partition(_STARTUPS)
    own, _, last = rest.rpartition(_STARTUPS)
    found: Counter[str] = Counter()
    for bound, jobs in _BUCKET.findall(f"{own}{last.partition(chr(10))[0]}"):
        found[bound] += int(float(jobs))
    within = [*accumulate((found[str(bound)] for bound in WAITS[:-1]), max), found["+Inf"]]
    counts = [jobs - before for before, jobs in pairwise([0, *within])]
    while counts and not counts[-1]:
        counts.pop()
    return tuple(counts)


class ListenerMetricsReader:
    """Reads the metrics of one cluster's listeners, a limited number per poll."""

    def __init__(self) -> None:
        self._asked: dict[str, float] = {}

    async def look(
        self, reader: Reader, pods: Sequence[ListenerPod], endpoints: Mapping[str, str], now: float
    ) -> tuple[tuple[ListenerGauges, ...], tuple[Gap, ...]]:
        """Return the running listeners' gauges, and the gaps; never raises.

        ``endpoints`` are the metrics paths that the controllers configure, by namespace, which listeners share with
        them.
        """
        alive = [pod for pod in pods if _settled(pod, now)]
        self._asked = {pod.uid: self._asked.get(pod.uid, 0.0) for pod in alive}
        chosen = sorted(alive, key=lambda pod: (self._asked[pod.uid], pod.uid))[:MOST]
        self._asked |= {pod.uid: now for pod in chosen}
        gauges: list[ListenerGauges] = []
        gaps: dict[str, Gap] = {}
        # All at once, so that one listener on a hanging node does not use up the poll's time for the others.
        asked = (_ask(reader, pod, endpoints.get(pod.namespace, LISTENER_ENDPOINT)) for pod in chosen)
        for found in await asyncio.gather(*asked):
            if isinstance(found, Failure):
                gap = found.gap(PART)
                gaps.setdefault(gap.reason, gap)
            else:
                gauges.append(found)
        return tuple(gauges), tuple(gaps.values())


def _settled(pod: ListenerPod, now: float) -> bool:
    return pod.runs and pod.running_since is not None and now - pod.running_since >= _SETTLED


async def _ask(reader: Reader, pod: ListenerPod, endpoint: str) -> ListenerGauges | Failure:
    # Without a port the API server uses the first one in the pod's spec, which is ``metrics`` or none.
    path = f"{list_reader.PODS.path(pod.namespace)}/{quote(pod.name, safe='')}/proxy/{quote(endpoint.lstrip('/'))}"
    try:
        answer = await reader.get(path, {}, limit_bytes=_LARGEST)
    except Exception as error:  # noqa: BLE001 - a probe never raises; what is unexpected is logged with its traceback
        return of_error(error)
    if answer.status in {404, 502, 503}:
        return unknown(
            UnknownCause.UNREADABLE,
            f"a listener in namespace {pod.namespace} serves no metrics ({answer.status}): turn them on with "
            "metrics.listenerAddr in the values of ARC's controller chart",
        )
    if answer.status != 200:
        return of_status(answer, f"get pods/proxy in namespace {pod.namespace}")
    try:
        text = answer.body.decode(errors="replace")
        gauges, jobs = parse(text), count_jobs(text)
    except (ValueError, IndexError, KeyError, TypeError) as error:
        return unknown(UnknownCause.UNREADABLE, f"unreadable metrics of a listener: {type(error).__name__}")
    return ListenerGauges(pod.listener, **gauges, jobs=jobs)
