"""``make soak``: random timelines of faults through the whole daemon, and a table of what an outside judge saw.

``SOAK_SEED`` selects the series of timelines, ``SOAK_TIMELINES`` their number, ``SOAK_PROCESSES`` the cores, and
``SOAK_ONLY=SEED:NUMBER`` plays and prints a single one. If interrupted, it reports the finished timelines
and the ``SOAK_FIRST`` value for resuming.
The exit status is 1 when a switch was wrong or missed, or a long queue time went unreported.
"""

import os
import signal
import sys
import tempfile
from collections import Counter
from pathlib import Path

from rich.box import MARKDOWN
from rich.console import Console
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeElapsedColumn, TimeRemainingColumn
from rich.table import Table
from support.soak.batch import Figures, every
from support.soak.judge import FAILURES, NO_SWITCH, Mistake
from support.soak.play import play, quiet
from support.soak.timelines import numbered

from monitor.model.status import Status

SEED = int(os.environ.get("SOAK_SEED", "1"))
TIMELINES = int(os.environ.get("SOAK_TIMELINES", "1000"))
FIRST = int(os.environ.get("SOAK_FIRST", "0"))


def main() -> int:
    console = Console(width=120, highlight=False)
    if only := os.environ.get("SOAK_ONLY", ""):
        seed, _, number = only.partition(":")
        return one(console, int(seed), int(number))
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    bar = Progress(
        TextColumn("{task.description}"), BarColumn(), MofNCompleteColumn(), TimeElapsedColumn(), TimeRemainingColumn(),
        console=Console(stderr=True),
    )  # fmt: skip
    with bar:
        task = bar.add_task("soak", total=TIMELINES)

        def on_progress(figures: Figures, new: Figures) -> None:
            failures(bar.console, new)
            counted = ", ".join(f"{len(figures.of(kind))} {kind}" for kind in FAILURES)
            bar.update(task, completed=figures.timelines, description=f"soak: {counted}")

        figures = every(SEED, range(FIRST, FIRST + TIMELINES), on_progress)
    show(console, figures)
    if figures.timelines < TIMELINES:
        played = FIRST + figures.timelines
        console.print(f"\nto resume: SOAK_FIRST={played} SOAK_TIMELINES={TIMELINES - figures.timelines}")
    return int(bool(figures.failures))


def failures(console: Console, figures: Figures) -> None:
    """List every timeline with a violation, and the setting that replays it alone."""
    for number, what in figures.failures:
        console.print(f"- SOAK_ONLY={SEED}:{number}: {what}", markup=False, soft_wrap=True)


def one(console: Console, seed: int, number: int) -> int:
    """Play one timeline and print its events, the decisions and the result."""
    timeline = numbered(seed, number)
    console.print(f"timeline {seed}:{number}\n\n{timeline.written()}\n", markup=False)
    before: dict[str, tuple[object, ...]] = {}
    began: list[float] = []

    def watch(status: Status) -> None:
        began.append(status.at)
        for pool, decision in status.decisions.items():
            blocks = tuple(block.code.value for block in decision.blocks)
            now = decision.kind.word, decision.code, blocks
            if before.get(pool) != now:
                before[pool] = now
                held = f" [{', '.join(blocks)}]" if blocks else ""
                line = f"{status.at - began[0]:5.0f}s  {pool}: {decision.kind.word} {decision.code}{held}"
                console.print(f"{line}\n         {decision.sentence}", markup=False, soft_wrap=True)

    quiet()
    with tempfile.TemporaryDirectory() as folder:
        judge = play(timeline, Path(folder), watch=watch).judge
    console.print()
    for line in judge.report():
        console.print(line, markup=False, soft_wrap=True)
    return int(any(mistake.kind in FAILURES for mistake in judge.mistakes))


def show(console: Console, figures: Figures) -> None:
    """Print the report: violations, other statistics, and how often each fault occurred."""
    hours = figures.seconds / 3600
    console.print(f"seed {SEED}: {figures.timelines:,} timelines, {hours:,.0f} hours of simulated time, "
                  f"{figures.cpu / max(1, figures.timelines):.2f}s of CPU each\n")  # fmt: skip
    table = Table("what the outside judge counted", "count", "must be", box=MARKDOWN)
    table.add_row("wrong switches", str(len(figures.of("wrong"))), "0")
    table.add_row("missed switches", str(len(figures.of("missed"))), "0")
    table.add_row("minutes of long queue times without a finding", f"{figures.silent / 60:.0f}", "0")
    table.add_row("pages with no jobs affected", str(len(figures.of("needless"))), "0")
    table.add_row("pools cut off because they share a runner group", str(len(figures.of("cut off"))), "0")
    table.add_row("timelines that crashed", str(len(figures.broken)), "0")
    table.add_row("verdicts that blame the wrong place", str(len(figures.of("blame"))), "")
    table.add_row("verdicts that blame the right place for another fault", str(len(figures.of("hint"))), "")
    table.add_row("switches to a standby with an undetectable fault", str(len(figures.of("unseen"))), "")
    for switch, count in figures.switches.most_common():
        table.add_row(switch, str(count), "")
    console.print(table)
    for kind, title in (
        ("needless", "unnecessary page"),
        ("blame", "blamed wrongly"),
        ("hint", "named wrongly"),
        ("unseen", "target whose fault could not be seen"),
    ):
        _kinds(console, title, figures.of(kind))
    faults = Table("fault", "timelines with it", "of them with a failover", box=MARKDOWN)
    for fault, count in figures.faults.most_common():
        faults.add_row(fault + (" (no switch is promised)" if fault in NO_SWITCH else ""),
                     str(count), str(figures.moved[fault]))  # fmt: skip
    console.print(faults)
    why = ", ".join(f"{code} {count}" for code, count in figures.codes.most_common())
    console.print(f"\nswitch reasons: {why}", soft_wrap=True)
    failures(console, figures)


def _kinds(console: Console, title: str, found: list[tuple[int, Mistake]]) -> None:
    """One table of mistakes of a kind, the most frequent first, each with one timeline to look at."""
    if not found:
        return
    counted = Counter(mistake.what for _, mistake in found)
    first = {mistake.what: number for number, mistake in reversed(found)}
    table = Table(title, "count", "such as", box=MARKDOWN)
    for what, count in counted.most_common():
        table.add_row(what, str(count), f"{SEED}:{first[what]}")
    console.print(table)


if __name__ == "__main__":
    sys.exit(main())
