"""From a confirmed fault to the open gates of the targets: the whole daemon over a simulated world, in virtual time.

A cycle that confirms the fault begins at second 0. Each request to GitHub takes its latency, and those that overlap do.
CPU takes no time here. When a gate opened is GitHub's own record of what landed.
"""

import asyncio
import json
import tempfile
import time
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from benchmarks.tables import show
from benchmarks.virtual_time import VirtualClock, VirtualLoop
from monitor.config import parse
from monitor.daemon.components import Seams
from monitor.daemon.daemon import Daemon
from monitor.daemon.schedule import phase
from monitor.model.settings import Settings
from monitor.model.switch import HistoryEntry
from monitor.onboard.check.time_to_switch import bound
from monitor.sim.build import CANARY
from monitor.sim.in_process import InProcessKube
from monitor.sim.server import github_app, kube_apps, status_app
from monitor.sim.world import World
from monitor.store.sqlite import SqliteStore
from monitor.system.http import AsgiApp, HttpClient

LATENCY = 0.1
REPOSITORY = "web"
STATUS_PAGE = "https://status.example"
TIMEOUT = 1800.0


@dataclass(frozen=True, slots=True)
class Case:
    """A fleet: so many pairs of groups, one in each region, and so many pools behind each pair."""

    name: str
    pairs: int
    pools: int
    at_once: int
    goal: float


CASES = (
    Case("1 pool, 2 groups", 1, 1, 1, 2.0),
    Case("20 pools, 20 groups", 10, 2, 0, 10.0),
    Case("200 pools, 20 groups", 10, 20, 0, 10.0),
    Case("20 pools, 40 groups, max_at_once 20", 20, 1, 20, 20.0),
)


@dataclass(frozen=True, slots=True)
class Result:
    """Seconds after the walk that confirmed the first fault began.

    ``decided`` is when the last switch was; ``longest`` the longest time from the decision to a switch to its open
    gate. ``usual`` and ``worst`` are what ``arc-monitor check`` says of the last open gate, ``cpu`` the real seconds of
    the run.
    """

    first: float
    middle: float
    last: float
    shut: float
    decided: float
    longest: float
    writes: int
    usual: float
    worst: float
    cpu: float


class _Lease:
    """Leadership that nobody contests."""

    async def acquire(self) -> bool:
        return True

    def remaining(self) -> float:
        return 3600.0

    async def release(self) -> None:
        return None


async def run() -> None:
    """Measure each fleet once, virtual time has no spread, and print the table."""
    rows = []
    for case in CASES:
        with tempfile.TemporaryDirectory() as folder:
            done = await asyncio.to_thread(_measured, case, Path(folder))
        figures = (
            done.first, done.middle, done.last, done.shut, done.decided, done.longest, case.goal, done.usual,
            done.worst, done.cpu,
        )  # fmt: skip
        rows.append((case.name, *(f"{value:.1f}" for value in figures), str(done.writes)))
    show(
        f"switch_speed: fault confirmed to gates open, GitHub answers {LATENCY * 1000:.0f} ms late; seconds",
        ("fleet", "first", "half", "all", "shut", "decided", "longest", "goal", "check", "worst", "CPU", "writes"),
        rows,
        (
            "first, half, all: targets open; shut: all sources shut; decided: the last switch",
            "decided: clusters are polled one after the other, so their faults are not confirmed in one instant",
            "a gate that pools share moves by itself when all of them ail",
            "longest: from the walk that decided a switch to its open gate",
            "check: what arc-monitor check says of the last open gate when a whole region is left",
            "worst: check's, when every request takes its whole timeout",
            "CPU: real seconds of the whole run, simulation included; none of them counts in the other columns",
        ),
    )  # fmt: skip


def _measured(case: Case, folder: Path) -> Result:
    loop = VirtualLoop()
    try:
        return loop.run_until_complete(_measure(case, folder, VirtualClock(loop)))
    finally:
        loop.close()


async def _measure(case: Case, folder: Path, clock: VirtualClock) -> Result:
    cpu = time.thread_time()
    world = _world(case, clock)
    settings = _settings(case, world, folder)
    store = SqliteStore.in_memory(clock)
    daemon = Daemon(settings, clock, store, _Lease(), _seams(world))
    polling = [asyncio.ensure_future(_polls(daemon, world, target)) for target in daemon.targets]
    await _until_settled(daemon, world, case, clock)
    for one in polling:
        one.cancel()
    await asyncio.gather(*polling, return_exceptions=True)
    pairs, history = range(case.pairs), await store.history(limit=10_000)
    own = {pair: _decided(history, pair) for pair in pairs}
    started = min(entry.at for entry in history if entry.what.startswith("member ") and entry.what.endswith(" failed"))
    opened = {pair: _first_change(world, f"us-{pair}") for pair in pairs}
    in_order = sorted(at - started for at in opened.values())
    reckoned = bound(settings.fleet)
    assert reckoned is not None, "a fleet in mode auto has a bound"
    await store.close()
    return Result(
        first=in_order[0],
        middle=in_order[len(in_order) // 2],
        last=in_order[-1],
        shut=max(_first_change(world, f"eu-{pair}") - started for pair in pairs),
        decided=max(own.values()) - started,
        longest=max(opened[pair] - own[pair] for pair in pairs),
        writes=len(_group_writes(world)),
        usual=reckoned.usual,
        worst=reckoned.worst,
        cpu=time.thread_time() - cpu,
    )


def _decided(history: Iterable[HistoryEntry], pair: int) -> float:
    """When the switch of a pair of groups was decided."""
    return min(
        entry.at for entry in history if entry.what == "decided switch" and entry.pool.startswith(f"pool-{pair}-")
    )


async def _polls(daemon: Daemon, world: World, target: str) -> None:
    """Poll one target for ever, each with a phase of its own, as the schedule does."""
    interval = daemon.targets[target]
    await asyncio.sleep(phase(target, interval))
    while True:
        began = asyncio.get_running_loop().time()
        world.step()
        await daemon.poll(target)
        await asyncio.sleep(max(0.0, began + interval - asyncio.get_running_loop().time()))


async def _until_settled(daemon: Daemon, world: World, case: Case, clock: VirtualClock) -> None:
    """A region fails when all has been well for a while; walk until every gate was written."""
    fault_at, failing = clock.now() + 400.0, False
    deadline = clock.now() + TIMEOUT
    while clock.now() < deadline:
        began = clock.now()
        if not failing and began >= fault_at:
            world.faults.start("runners_pending", cluster="eu")
            failing = True
        world.step()
        await daemon.cycle()
        if _settled(world, case):
            return
        await asyncio.sleep(max(LATENCY, began + daemon.fleet.timing.cycle - clock.now()))
    raise RuntimeError(f"not seen within {TIMEOUT:.0f} s of virtual time")


def _world(case: Case, clock: VirtualClock) -> World:
    world = World(clock)
    canary, served = world.github.add_repository(CANARY), world.github.add_repository(REPOSITORY)
    for region in ("eu", "us"):
        for pair in range(case.pairs):
            name = f"{region}-{pair}"
            arc = world.add_cluster(name, region)
            world.github.add_group(f"arc-{name}", (canary, served) if region == "eu" else (canary,))
            for pool in range(case.pools):
                arc.install(f"pool-{pair}-{pool}", f"arc-{name}", max_runners=20)
    for pair in range(case.pairs):
        for pool in range(case.pools):
            world.add_workload(f"pool-{pair}-{pool}", (REPOSITORY,), interval=20.0, duration=20.0)
    return world


def _settings(case: Case, world: World, folder: Path) -> Settings:
    (folder / "token").write_text(world.github.token)
    document: dict[str, Any] = {
        "github": {"acme": {"url": world.github.url, "token_file": "token", "sentinel_repositories": [REPOSITORY]}},
        "clusters": {
            f"{region}-{pair}": {"region": region, "context": f"{region}-{pair}"}
            for region in ("eu", "us")
            for pair in range(case.pairs)
        },
        "defaults": {"mode": "auto", "overflow": "never"},  # an overflow would open the gates before the failover
        "pools": {
            f"pool-{pair}-{pool}": {
                "canary_repositories": [f"acme/{CANARY}"],
                "members": [
                    {"cluster": f"{region}-{pair}", "runner_group": f"arc-{region}-{pair}"} for region in ("eu", "us")
                ],
            }
            for pair in range(case.pairs)
            for pool in range(case.pools)
        },
        "status_page": {"url": STATUS_PAGE},
        "store": {"sqlite": "state.db"},
    }
    if case.at_once:
        document["automation"] = {"max_at_once": case.at_once}
    return parse(json.dumps(document), str(folder / "config.yaml"))


def _seams(world: World) -> Seams:
    page, kube = status_app(world), kube_apps(world)
    github = _late(github_app(world), world)
    return Seams(
        kube=lambda access, timing: InProcessKube(kube[access.name], timeout=timing.request_timeout),
        http=lambda url, timeout, _: HttpClient(url, timeout=timeout, app=page if url == STATUS_PAGE else github),
    )


def _late(app: AsgiApp, world: World) -> AsgiApp:
    async def answer(scope: Any, receive: Any, send: Any) -> None:
        await asyncio.sleep(LATENCY)
        world.step()
        await app(scope, receive, send)

    return answer


def _settled(world: World, case: Case) -> bool:
    return len({path for _, path in _group_writes(world)}) >= 2 * case.pairs


def _group_writes(world: World) -> list[tuple[float, str]]:
    return [(one.at, one.path) for one in world.github.landed if "/runner-groups/" in one.path]


def _first_change(world: World, cluster: str) -> float:
    group = world.github.groups.named(f"arc-{cluster}")
    assert group is not None
    return next(at for at, path in _group_writes(world) if f"/runner-groups/{group.id}/" in path)
