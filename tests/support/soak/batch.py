"""Play a long series of timelines on all cores, and add up the results."""

import gc
import multiprocessing
import os
import signal
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from support.soak.judge import FAILURES, Mistake
from support.soak.play import play, quiet
from support.soak.timelines import numbered

AT_ONCE = 5
"""Timelines that a process plays before it reports them."""


@dataclass
class Figures:
    """The totals of many timelines.

    Attributes:
        seconds: of simulated time; ``cpu`` are those of the processor.
        faults: timelines with each fault; ``moved``: those of them with a failover.
        switches: by kind and outcome.
        mistakes: by the number of the timeline.
        broken: timelines that could not be played, by number.
        silent: seconds of silence, see ``judge``.
    """

    timelines: int = 0
    seconds: float = 0.0
    cpu: float = 0.0
    faults: Counter[str] = field(default_factory=Counter)
    moved: Counter[str] = field(default_factory=Counter)
    switches: Counter[str] = field(default_factory=Counter)
    codes: Counter[str] = field(default_factory=Counter)
    mistakes: dict[int, list[Mistake]] = field(default_factory=dict)
    broken: dict[int, str] = field(default_factory=dict)
    silent: float = 0.0

    def add(self, other: "Figures") -> None:
        """Count what another process found."""
        self.timelines += other.timelines
        self.seconds += other.seconds
        self.cpu += other.cpu
        self.silent += other.silent
        for mine, theirs in (
            (self.faults, other.faults),
            (self.moved, other.moved),
            (self.switches, other.switches),
            (self.codes, other.codes),
        ):
            mine.update(theirs)
        self.mistakes |= other.mistakes
        self.broken |= other.broken

    def of(self, kind: str) -> list[tuple[int, Mistake]]:
        """Every mistake of a kind, with the number of its timeline."""
        return [(number, one) for number in sorted(self.mistakes) for one in self.mistakes[number] if one.kind == kind]

    @property
    def failures(self) -> list[tuple[int, str]]:
        """Return every violation with the number of its timeline."""
        bad = [(number, one) for kind in FAILURES for number, one in self.of(kind)]
        lines = [(number, f"{one.kind} at {one.at:.0f}s: {one.text}") for number, one in bad]
        return lines + [(number, f"crashed: {reason}") for number, reason in self.broken.items()]


def some(seed: int, numbers: range) -> Figures:
    """Play a few timelines in this process."""
    found = Figures()
    began = time.process_time()
    with tempfile.TemporaryDirectory(prefix="arc-monitor-soak-") as folder:
        for number in numbers:
            _one(seed, number, Path(folder), found)
    found.cpu = time.process_time() - began
    return found


def _one(seed: int, number: int, folder: Path, found: Figures) -> None:
    timeline = numbered(seed, number)
    found.timelines += 1
    try:
        played = play(timeline, folder)
    except Exception as error:  # noqa: BLE001 - whatever it is, it is reported with its number and counts as a failure
        found.broken[number] = f"{type(error).__name__}: {error}"
        return
    found.seconds += played.seconds
    found.silent += played.judge.silent
    for fault in {one.fault for one in timeline.troubles}:
        found.faults[fault] += 1
        found.moved[fault] += bool(played.judge.failovers)
    for move in played.judge.switches:
        found.switches[f"{move.kind} {move.outcome or 'running'}"] += 1
        found.codes[move.code] += 1
    if played.judge.mistakes:
        found.mistakes[number] = played.judge.mistakes


def every(seed: int, numbers: range, on_progress: Callable[[Figures, Figures], None]) -> Figures:
    """Play them all, or as many as there were when interrupted.

    ``on_progress`` is called after each batch, with the totals so far and the figures of the batch.
    """
    figures = Figures()
    chunks = [numbers[place : place + AT_ONCE] for place in range(0, len(numbers), AT_ONCE)]
    context = multiprocessing.get_context("fork")
    with ProcessPoolExecutor(_cores(), mp_context=context, initializer=prepare) as pool:
        try:
            for part in pool.map(some, [seed] * len(chunks), chunks):
                figures.add(part)
                on_progress(figures, part)
        except KeyboardInterrupt:
            pool.shutdown(wait=False, cancel_futures=True)
    return figures


def prepare() -> None:
    """Prepare for thousands of timelines: disable logging, and exclude long-lived objects from garbage collection."""
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_IGN)
    quiet()
    gc.collect()
    gc.freeze()
    gc.set_threshold(100_000, 10, 10)


def _cores() -> int:
    wanted = os.environ.get("SOAK_PROCESSES", "")
    return int(wanted) if wanted else len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else 2
