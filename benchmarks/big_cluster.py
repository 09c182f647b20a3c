"""What it costs to learn why the runners of a large scale set do not run, and how the size of a page counts."""

import asyncio
import gc
import json
import time
import tracemalloc
from collections.abc import Mapping
from contextlib import AbstractAsyncContextManager

from benchmarks.tables import show
from monitor.model.kubernetes import RunnerSet
from monitor.observe.kubernetes.failures import Failure
from monitor.observe.kubernetes.list_reader import Reader
from monitor.observe.kubernetes.runners import PAGE, RunnerTally, runners_of
from monitor.observe.kubernetes.transport import DEFAULT_LIMIT, STREAM_LIMIT, KubeAnswer, KubeStream
from monitor.system.clock import SystemClock

RUNNERS = 5_000
OBJECT_BYTES = 8_000
"""An EphemeralRunner holds its whole pod template."""

PAGES = (125, PAGE, 1_000, RUNNERS)
SIZES = (250, 1_000, RUNNERS, 10_000)


class Cluster:
    """Answers with as many failed runners as it has, page by page, each page made when it is asked for."""

    def __init__(self, runners: int) -> None:
        self._runners = runners
        self.requests = 0

    async def get(self, path: str, params: Mapping[str, str], *, limit_bytes: int = DEFAULT_LIMIT) -> KubeAnswer:
        """One page."""
        del path, limit_bytes
        self.requests += 1
        begin = int(params.get("continue", "0"))
        end = min(begin + int(params["limit"]), self._runners)
        more = f'"continue":"{end}"' if end < self._runners else ""
        body = bytearray(f'{{"kind":"EphemeralRunnerList","metadata":{{{more}}},"items":['.encode())
        for number in range(begin, end):
            body += (b"," if number > begin else b"") + _runner(number)
        return KubeAnswer(200, bytes(body + b"]}"))

    def stream(
        self, path: str, params: Mapping[str, str], *, limit_bytes: int = STREAM_LIMIT
    ) -> AbstractAsyncContextManager[KubeStream]:
        """None: the look asks for lists alone."""
        raise NotImplementedError(f"{path} {params} {limit_bytes}: nothing here goes on")

    async def close(self) -> None:
        """Nothing to let go of."""


def _runner(number: int) -> bytes:
    filling = "x" * (OBJECT_BYTES - 400)
    about = {"name": f"linux-{number:05}", "namespace": "arc-runners", "creationTimestamp": "2026-01-05T07:30:00Z"}
    reason = "TooManyPodFailures" if number % 2 else "InvalidPod"
    status = {"phase": "Failed", "reason": reason, "message": "Pod has failed to start more than 5 times"}
    template = {"template": {"spec": {"containers": [{"name": "runner", "command": [filling]}]}}}
    return json.dumps({"metadata": about, "spec": template, "status": status}).encode()


async def _measure(runners: int, page: int) -> tuple[int, float, float]:
    """Requests, milliseconds of CPU and MiB at the peak, of one look."""
    cluster = Cluster(runners)
    one = RunnerSet("linux-abcde", "arc-runners", "linux", runners, runners, 0, 0, runners)
    reader = Reader(cluster, SystemClock(), asyncio.get_running_loop().time() + 300.0)
    gc.collect()
    tracemalloc.start()
    tally = await reader.fold(runners_of(one, page), one.namespace, RunnerTally)
    peak = tracemalloc.get_traced_memory()[1] / 2**20
    tracemalloc.stop()
    if isinstance(tally, Failure) or sum(each.count for each in tally.counts.values()) != runners:
        raise RuntimeError(f"not everybody was counted: {tally}")
    began = time.process_time()
    await reader.fold(runners_of(one, page), one.namespace, RunnerTally)
    return cluster.requests // 2, (time.process_time() - began) * 1000, peak


async def run() -> None:
    """Look at the runners of one scale set, with pages and with sets of several sizes."""
    columns = ("", "requests", "ms of CPU", "MiB at the peak")
    rows = [(f"{RUNNERS:,} runners, {page:,} at a time", await _measure(RUNNERS, page)) for page in PAGES]
    rows += [(f"{count:,} runners, {PAGE:,} at a time", await _measure(count, PAGE)) for count in SIZES]
    show(
        f"big_cluster: why runners do not run, {OBJECT_BYTES / 1000:g} KB each",
        columns,
        [(name, f"{asked}", f"{spent:,.0f}", f"{peak:,.1f}") for name, (asked, spent, peak) in rows],
        (
            f"a poll asks for {PAGE} at a time; runners are counted by reason, three of each are named, none is kept",
            (
                "the peak (tracemalloc) holds one page twice: the stand-in for the API server makes it in the same "
                "process; CPU includes making it"
            ),
        ),
    )
