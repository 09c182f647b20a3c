"""What judging and deciding cost as the fleet grows, well and in an incident, and what a week leaves behind.

``python -m benchmarks.judging walk POOLS DARK`` walks a fleet of pools of three members, ``python -m benchmarks.judging
week`` judges a simulated week of polls of a small one; each prints one line of JSON.
"""

import gc
import json
import os
import pickle
import sys
import time
from dataclasses import replace
from itertools import islice
from typing import Any

from benchmarks.answers import POOLS, cluster_name
from benchmarks.cycle_cost import START, World, fleet, snapshots
from benchmarks.processes import worker
from benchmarks.resources import resident_mebibytes
from benchmarks.tables import middle, show, spread
from monitor.assess import Memory, assess
from monitor.daemon.process import COLLECT_EVERY
from monitor.decide import Situation, decide
from monitor.model.board import ObserverObservation, Snapshot
from monitor.model.fleet import Fleet
from monitor.model.kubernetes import ClusterObservation, ExitCause, ListenerExit, ListenerPod
from monitor.model.signal import Answer, Path, Signal
from monitor.model.switch import PoolState

MEMBERS = 3
SIZES = (250, 500, 1000, 2000)
WALKS = 12
DARK = 0.1
"""Share of the clusters that fall silent, in an incident."""

WEEK_POOLS, DAYS, POLL = 10, 7, 60.0


def _states(watched: Fleet) -> dict[str, PoolState]:
    return {pool.name: PoolState(pool.name, 1, (pool.members[0].cluster,)) for pool in watched.pools.values()}


def _silenced(board: Snapshot, share: float) -> Snapshot:
    """The board with one cluster in so many not answering."""
    if not share:
        return board
    every = round(1 / share)
    clusters = {
        name: ClusterObservation(
            name, one.at, Signal(Path.KUBERNETES, Answer.UNREACHABLE, one.at, "connection refused")
        )
        if number % every == 0
        else one
        for number, (name, one) in enumerate(board.clusters.items())
    }
    return replace(board, clusters=clusters)


def walk(pools: int, share: float) -> list[float]:
    """CPU milliseconds of one walk of assess and decide, for each of some walks after a first one."""
    clusters = pools * MEMBERS // POOLS
    watched = fleet(clusters, MEMBERS)
    states, memory, took = _states(watched), Memory(), []
    for board in islice(snapshots(clusters, MEMBERS), WALKS + 1):
        seen = _silenced(board, share)
        began = time.process_time()
        memory, assessment = assess(memory, seen, watched, states, board.at)
        decide(watched, assessment, Situation(states), board.at)
        took.append((time.process_time() - began) * 1000)
    return took[1:]


def _lived(pod: ListenerPod, at: float, number: int) -> ListenerPod:
    """The pod as it would be: a new one every three hours; in one hour of each day it loops, and dies of a conflict."""
    looping = (at // 3600 + number) % 24 == 0
    life = 60.0 if looping else 3 * 3600.0
    born = at - (at + 600.0 * number) % life
    uid = f"{pod.uid}-{born:.0f}"
    exit_info = ListenerExit(f"{uid}-before", born, ExitCause.CONFLICT, "already has an active session", 1)
    return replace(pod, uid=uid, created_at=born, running_since=born, exits=(exit_info,) if looping else ())


def week() -> list[dict[str, float]]:
    """By day: bytes that are remembered of a member, resident MiB, and CPU milliseconds of a walk."""
    clusters = WEEK_POOLS * MEMBERS // POOLS
    watched = fleet(clusters, MEMBERS)
    watched = replace(watched, timing=replace(watched.timing, poll=POLL, freshness=3 * POLL))
    world, states, memory = World(clusters, MEMBERS), _states(watched), Memory()
    days = []
    for day in range(DAYS):
        began = time.process_time()
        for turn in range(round(86_400 / POLL)):
            at = START + day * 86_400 + turn * POLL
            seen = {}
            for number in range(clusters):
                one = world.cluster(number, at)
                pods = tuple(_lived(pod, at, place) for place, pod in enumerate(one.listener_pods or ()))
                seen[cluster_name(number)] = replace(one, listener_pods=pods)
            github = {name: world.github(name, at) for name in world.organizations}
            board = Snapshot(at, ObserverObservation(START - 600.0, START - 600.0), seen, github)
            memory, assessment = assess(memory, board, watched, states, at)
            decide(watched, assessment, Situation(states), at)
        spent = (time.process_time() - began) * 1000 / (86_400 / POLL)
        gc.collect()
        kept = len(pickle.dumps(replace(memory, matches={}))) / len(watched.members)
        days.append({"day": day + 1, "bytes": kept, "resident": resident_mebibytes(os.getpid()), "ms": spent})
    return days


async def run() -> None:
    """Measure in processes of their own and print two tables."""
    rows = []
    for share in (0.0, DARK):
        for pools in SIZES:
            async with worker("benchmarks.judging", "walk", str(pools), str(share), within=600.0) as walker:
                took = (await walker.answer())["took"]
            incident = f", {share:.0%} of the clusters dark" if share else ""
            name = f"{pools:,} pools, {pools * MEMBERS:,} members{incident}"
            rows.append((name, spread(took, 0), f"{middle(took) * 1000 / (pools * MEMBERS):.0f}"))
    show(
        f"judging: assess and decide, pools of {MEMBERS} members",
        ("fleet", "CPU ms a walk", "us a member"),
        rows,
        (f"median (least-most) of {WALKS} walks after a first one; a third of the fleet brings news in each",),
    )
    async with worker("benchmarks.judging", "week", within=1800.0) as walker:
        days = (await walker.answer())["took"]
    show(
        f"judging: a simulated week, {WEEK_POOLS * MEMBERS} members polled every {POLL:.0f} s",
        ("day", "bytes remembered of a member", "resident MiB", "CPU ms a walk"),
        [(f"{one['day']}", f"{one['bytes']:.0f}", f"{one['resident']:.1f}", f"{one['ms']:.1f}") for one in days],
        ("every listener starts anew every three hours, and loops with a conflict for an hour of each day",),
    )


def main(arguments: list[str]) -> Any:
    """What one of the processes finds."""
    if arguments[0] == "week":
        return week()
    return walk(int(arguments[1]), float(arguments[2]))


if __name__ == "__main__":
    gc.set_threshold(*COLLECT_EVERY)
    print(json.dumps({"took": main(sys.argv[1:])}))
