"""``make chaos``: run random stories for a given time, and print a table of what an outside observer saw.

``CHAOS_SEED`` selects the stories and ``CHAOS_MINUTES`` the duration. ``CHAOS_STORIES`` runs a fixed number, however
long it takes, and gives the same report anywhere. A started story always runs to its end: a minute on one core,
or many minutes on a busy machine. ``CHAOS_STORE=kubernetes`` keeps the state in ConfigMaps and a
Lease of a simulated management cluster instead of one file. The exit status is 1 after any violation.
"""

import asyncio
import os
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import structlog
from rich.box import MARKDOWN
from rich.console import Console
from rich.progress import BarColumn, Progress, ProgressColumn, Task, TimeElapsedColumn
from rich.table import Table
from rich.text import Text
from support.chaos.observer import Figures
from support.chaos.story import Story
from support.proof.memory import ConfigMaps, OneFile, SharedState

from monitor.sim.timeline import SimClock

SEED = os.environ.get("CHAOS_SEED", "1")
MINUTES = float(os.environ.get("CHAOS_MINUTES", "2"))
STORIES = int(os.environ.get("CHAOS_STORIES", "0"))
STORES: dict[str, Callable[[SimClock, float], SharedState]] = {"sqlite": OneFile, "kubernetes": ConfigMaps}
STORE = os.environ.get("CHAOS_STORE", "sqlite")


class StoryProgress(ProgressColumn):
    """Shows progress within a story too, so that a long story does not seem to hang."""

    def __init__(self, figures: Figures) -> None:
        super().__init__()
        self._figures = figures

    def render(self, task: Task) -> Text:  # noqa: ARG002 - it reads the figures themselves
        """Show the number of finished stories, and the total number of samples of GitHub."""
        return Text(f"chaos: {self._figures.stories} stories, {self._figures.samples} looks at GitHub")


def main() -> int:
    if STORE not in STORES:
        sys.exit(f"CHAOS_STORE={STORE}: choose one of {', '.join(STORES)}")
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(50))
    figures, console = Figures(), Console(width=110, highlight=False)
    began = time.monotonic()
    with Progress(
        StoryProgress(figures), BarColumn(), TimeElapsedColumn(), console=Console(stderr=True), transient=True
    ) as bar:
        task = bar.add_task("chaos", total=STORIES or MINUTES * 60)
        while (done := figures.stories if STORIES else time.monotonic() - began) < (STORIES or MINUTES * 60):
            bar.update(task, completed=done)
            seed = f"{SEED}-{figures.stories}"
            with tempfile.TemporaryDirectory() as folder:
                asyncio.run(Story(Path(folder), seed, figures, remembers=STORES[STORE]).play())
    show(console, figures)
    return int(figures.failed)


def show(console: Console, figures: Figures) -> None:
    """Print the report: events, violations and other statistics."""
    console.print(
        f"seed {SEED}, store {STORE}: {figures.stories} stories, {figures.seconds / 3600:.1f} hours of simulated time\n"
    )
    table = Table("what an outside observer saw", "count", "must be", box=MARKDOWN)
    ours = ", ".join(f"{count} {what}" for what, count in figures.outcomes.most_common())
    for what, count in (
        ("gates both shut by our hand", figures.broken["S4"]),
        ("edits lost", figures.edits_lost),
        ("wrong switches", figures.wrong),
        ("missed switches past the bound", figures.missed),
        ("other rules of the judge broken", figures.other),
        ("not as desired an hour after healing", figures.unconverged),
        ("work by hand undone by an old switch", figures.overruled),
    ):
        table.add_row(what, str(count), "0")
    longest = f"{max(figures.converged, default=0.0):.0f}s"
    for what, value in (
        ("longest time to converge after healing", longest),
        ("healings that converged", str(len(figures.converged))),
        ("both shut by a request that landed late", str(figures.shut_late)),
        ("edits lost to a request that landed late", str(figures.edits_lost_late)),
        ("healings that left something for a person", str(figures.for_people)),
        ("requests of ours that landed", str(figures.landed)),
        ("edits of other people", str(figures.edits)),
        ("looks at GitHub", str(figures.samples)),
    ):
        table.add_row(what, value, "")
    console.print(table)
    console.print(f"\nswitches: {ours or 'none'}")
    console.print("gates: " + ", ".join(f"{count} stories of {what}" for what, count in figures.gates.most_common()))
    console.print("events: " + ", ".join(f"{what} {count}" for what, count in figures.events.most_common()))
    for line in figures.violations:
        console.print(f"- {line}", markup=False)


if __name__ == "__main__":
    sys.exit(main())
