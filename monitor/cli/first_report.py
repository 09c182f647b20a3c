"""``arc-monitor report --since`` without a daemon: read the clusters and GitHub's history, and format the answer."""

import asyncio
from collections.abc import Iterator

from msgspec import structs
from rich.console import Console

from monitor.cli.review import formatted_capacity, formatted_review
from monitor.daemon import components
from monitor.model.settings import LogSettings
from monitor.model.text import count, plain
from monitor.onboard.discovery import Wanted
from monitor.onboard.history import PastJobs, read_past_jobs
from monitor.reports import alone, rendered
from monitor.reports.capacity import capacity_text
from monitor.reports.markdown import minute, wrapped
from monitor.reports.report import prose
from monitor.reports.review import objectives_table
from monitor.reports.usage import usage_sections
from monitor.system import clock
from monitor.system.log import configure


def first_report(wanted: Wanted, seconds: float, pool: str, form: str, *, of_capacity: bool) -> str:
    """Return the review or the capacity for the last ``seconds``. Raises as ``read_past_jobs``."""
    past = _read(wanted, seconds, pool)
    if form == "json" and of_capacity:
        # A list of pools has no other place for what was covered.
        pools = [structs.replace(doc, check=" ".join((doc.check, *past.notes))) for doc in past.capacity()]
        return formatted_capacity(pools, form)
    if form == "json":
        return formatted_review(past.review(), form)
    coverage = ["## What was read from GitHub", "\n".join(wrapped(prose(note), "- ") for note in past.notes)]
    blocks = [capacity_text(past.capacity()).rstrip()] if of_capacity else _review(past)
    text = "\n\n".join([*blocks, *coverage]) + "\n"
    return alone("Runner capacity" if of_capacity else "Runner review", rendered(text)) if form == "html" else text


def _review(past: PastJobs) -> Iterator[str]:
    """Yield the parts of a review that GitHub's history can fill. It shows no incidents or causes of waits."""
    whole = past.review()
    review = structs.replace(whole, notes=[], job_usage=whole.job_usage and structs.replace(whole.job_usage, waits=[]))
    yield f"# Runner report: {minute(review.since)} to {minute(review.until)} UTC"
    yield "## Queue time"
    yield objectives_table(review)
    yield from usage_sections(review)


def _read(wanted: Wanted, seconds: float, pool: str) -> PastJobs:
    configure(LogSettings(level="error"))
    screen = Console(stderr=True, markup=False, highlight=False, soft_wrap=True)
    with screen.status(f"Reading {count(len(wanted.contexts), 'cluster')}") as status:
        reading = read_past_jobs(
            wanted,
            seconds,
            pool,
            clock.SystemClock(),
            components.REAL,
            say=lambda text: screen.print(plain(text)),
            on_progress=lambda text: status.update(plain(text)),
        )
        return asyncio.run(reading)
