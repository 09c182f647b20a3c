"""CPU, memory and poll times of the daemon on a large, working fleet that it reaches over HTTPS.

For part of the time, three clusters in ten accept requests and never respond. That should not delay the other polls.
"""

import asyncio
import gzip
import json
import os
import sys
import tempfile
import time
import urllib.request
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from benchmarks.processes import end, worker
from benchmarks.resources import cpu_seconds, machine_cpu_seconds, resident_mebibytes
from benchmarks.tables import middle, show
from benchmarks.working_fleet import POOLS
from monitor.model.coverage import MOST_DISCOVERED
from monitor.status.schema import PollDoc, StatusDocument, decode
from monitor.system.open_files import allow_many

CLUSTERS, QUICK_CLUSTERS = 200, 20
WARM_UP, MEASURED = 150.0, 45.0
QUICK_WARM_UP, QUICK_MEASURED = 45.0, 30.0
HANGING = 0.3
ORDER = (0.0, HANGING, HANGING, 0.0)
"""Share of hanging clusters in each period; symmetric, so that drift affects both rows alike."""
POLL = 15.0
_CHECKOUT = Path(__file__).parent.parent
_WORST = 240.0
"""Seconds to wait for the daemon's first status."""


@dataclass(frozen=True, slots=True)
class Phase:
    """Measurements of one period, or of several of the same kind."""

    cpu: float
    others: float
    resident: float
    took: list[float]
    late: float
    skipped: int
    failures: int

    def row(self, name: str) -> tuple[str, ...]:
        """Return the cells of its row."""
        worst = sorted(self.took)[int(len(self.took) * 0.99)] if self.took else 0.0
        return (
            name,
            f"{self.cpu * 100:.0f} %",
            f"{self.resident:.0f}",
            f"{middle(self.took) * 1000:.0f} / {worst * 1000:.0f}",
            f"{self.late:.1f}",
            f"{self.skipped}",
            f"{self.failures}",
            f"{self.others:.2f}",
        )


def together(phases: Sequence[Phase]) -> Phase:
    """Combine periods of the same kind."""
    return Phase(
        cpu=sum(one.cpu for one in phases) / len(phases),
        others=sum(one.others for one in phases) / len(phases),
        resident=max(one.resident for one in phases),
        took=[took for one in phases for took in one.took],
        late=max(one.late for one in phases),
        skipped=sum(one.skipped for one in phases),
        failures=sum(one.failures for one in phases),
    )


async def run(
    *,
    quick: bool = False,
    size: int = 0,
    cycle: float = 0.0,
    baseline: Path | None = None,
    jobs: int = 1,
    discovery: bool = False,
) -> None:
    """Serve the fleet, watch it, and print a table.

    Args:
        quick: a smaller fleet, for a shorter time.
        size: number of clusters; 0 for the usual one.
        cycle: ``timing.cycle`` in seconds; 0 for the default.
        baseline: checkout of another version, whose daemon is measured next.
        jobs: multiplies the usual number of jobs.
        discovery: also measure a daemon whose file lists no pools.
    """
    allow_many()
    clusters = size or (QUICK_CLUSTERS if quick else CLUSTERS)
    warm_up, measured = (QUICK_WARM_UP, QUICK_MEASURED) if quick else (WARM_UP, MEASURED)
    timing: dict[str, object] = {"timing": {"cycle": f"{cycle:g}s"}} if cycle else {}
    daemons = {"": (_CHECKOUT, timing)}
    if baseline:
        daemons["baseline: "] = baseline, timing
    if discovery and clusters * POOLS // 2 > MOST_DISCOVERED:
        raise SystemExit(f"discovery adds at most {MOST_DISCOVERED} pools; use fewer --clusters")
    if discovery:
        daemons["discovery: "] = _CHECKOUT, timing | {"pools": {}}
    # One after the other: side by side on two cores, the busier daemon gets less CPU than it needs.
    results = [await _measure(*daemon, clusters, jobs, warm_up, measured) for daemon in daemons.values()]
    show(
        f"large_fleet: {clusters:,} clusters, {clusters * POOLS:,} listeners, {clusters * POOLS // 2:,} pools, "
        f"a poll every {POLL:.0f} s over HTTPS",
        ("", "of a core", "RSS MiB", "poll ms, p50 / p99", "late s", "skipped", "failed", "cores taken by others"),
        [
            together(phases).row(prefix + (f"{share:.0%} hang" if share else "all respond"))
            for prefix, by_share in zip(daemons, results, strict=True)
            for share, phases in by_share.items()
        ],
        (
            f"CPU of the daemon alone, user and system, in four periods of {measured:.0f} s after {warm_up:.0f} s",
            "clusters hang in the second and third period, so that drift affects both rows alike",
            "RSS is the highest of one reading per second",
            "poll times, late, skipped and failed are for the clusters that never hang",
            "the fleet is served from the same cores",
        ),
    )


async def _measure(
    checkout: Path, sections: dict[str, object], clusters: int, jobs: int, warm_up: float, measured: float
) -> dict[float, list[Phase]]:
    """Run the daemon of a checkout over a fleet of its own; return the phases by the share of clusters that hang."""
    phases: dict[float, list[Phase]] = {0.0: [], HANGING: []}
    with tempfile.TemporaryDirectory(prefix="arc-monitor-bench-") as name:
        async with worker("benchmarks.working_fleet", name, str(clusters), str(jobs)) as served:
            page = (await served.answer())["page"]
            config = Path(name) / "config.yaml"
            config.write_text(json.dumps(json.loads(config.read_text()) | sections))
            async with _daemon(checkout, Path(name)) as daemon:
                await _shown(page, daemon, clusters * POOLS // 2)
                await asyncio.sleep(warm_up)
                hangs = 0.0
                for share in ORDER:
                    if share != hangs:
                        await served.go(f"hang {share}")
                        await asyncio.sleep(2 * POLL)
                        hangs = share
                    phases[share].append(await _phase(page, (daemon.pid, served.pid), measured))
    return phases


@asynccontextmanager
async def _daemon(checkout: Path, folder: Path) -> AsyncIterator[asyncio.subprocess.Process]:
    """Run the daemon in a checkout: ``python -m`` prefers the package in the working directory."""
    command = (sys.executable, "-m", "monitor", "run", "--config", str(folder / "config.yaml"))
    with (folder / "daemon.log").open("wb") as log:
        process = await asyncio.create_subprocess_exec(*command, stdout=log, stderr=log, cwd=checkout)
        try:
            yield process
        finally:
            await end(process)


async def _shown(page: int, daemon: asyncio.subprocess.Process, pools: int) -> None:
    """Wait until the daemon monitors this many pools."""
    async with asyncio.timeout(_WORST):
        while daemon.returncode is None:
            with suppress(OSError):
                if len((await _status(page)).pools) >= pools:
                    return
            await asyncio.sleep(1.0)
    raise RuntimeError(f"the daemon ended with status {daemon.returncode}")


async def _phase(page: int, ours: tuple[int, int], seconds: float) -> Phase:
    """Measure for ``seconds``; ``ours`` are the process ids of the daemon and of the fleet's server."""
    daemon, fleet = ours
    before, began, all_began = _untroubled(await _status(page)), cpu_seconds(daemon), _all(fleet, daemon)
    late, resident, took = 0.0, 0.0, []
    started_at = time.monotonic()
    for _ in range(round(seconds / POLL)):
        for _ in range(round(POLL)):
            await asyncio.sleep(1.0)
            resident = max(resident, resident_mebibytes(daemon))
        polls = _untroubled(await _status(page))
        late = max(late, *(poll.late for poll in polls.values()))
        took += [poll.last_took for poll in polls.values()]
    elapsed = time.monotonic() - started_at
    busy, own = (now - then for now, then in zip(_all(fleet, daemon), all_began, strict=True))
    return Phase(
        (cpu_seconds(daemon) - began) / elapsed,
        max(0.0, busy - own) / elapsed,
        resident,
        took,
        late,
        sum(poll.skipped - before[target].skipped for target, poll in polls.items()),
        sum(poll.failures - before[target].failures for target, poll in polls.items()),
    )


def _all(*pids: int) -> tuple[float, float]:
    """Return the CPU seconds of the whole machine, and of these processes together with this one."""
    return machine_cpu_seconds(), sum(map(cpu_seconds, (*pids, os.getpid())))


def _untroubled(status: StatusDocument) -> dict[str, PollDoc]:
    """The polls of the clusters that never hang, by target."""
    return {
        poll.target: poll
        for poll in status.polls
        if poll.target.startswith("cluster/") and int(poll.target[-1]) >= HANGING * 10
    }


async def _status(page: int) -> StatusDocument:
    def read() -> bytes:
        request = urllib.request.Request(f"http://127.0.0.1:{page}/api/v1/status", headers={"Accept-Encoding": "gzip"})
        with urllib.request.urlopen(request, timeout=30) as answer:  # noqa: S310
            return gzip.decompress(answer.read())

    return decode(await asyncio.to_thread(read))
