"""``arc-monitor history --jobs``: print rows of the job log."""

import asyncio
import math
import os
import sys
import time
from dataclasses import dataclass
from pathlib import Path

import msgspec
import typer
from rich.console import Console

from monitor.cli.options import Output, UsageError, past, print_data, print_lines
from monitor.cli.status_source import monitored_settings, open_store
from monitor.model.errors import Permanent
from monitor.model.job_log import JobFilter, Outcome
from monitor.model.settings import Settings
from monitor.model.text import plain, quoted
from monitor.records.job_list import JobsDoc, list_jobs
from monitor.records.job_log import JobLog
from monitor.terminal.jobs import job_lines, jobs_csv


@dataclass(frozen=True, slots=True)
class Selection:
    """The options that select jobs, as they were typed. ``limit`` is None for all jobs."""

    pool: str
    repository: str
    outcome: str
    since: str
    until: str
    limit: int | None
    cursor: str

    def filter(self, now: float) -> JobFilter:
        """Return the filter for the log; raises UsageError."""
        since = past(self.since, now, "--since") if self.since else 0.0
        until = past(self.until, now, "--until") if self.until else math.inf
        if since >= until:
            raise UsageError("--since must be earlier than --until")
        if self.repository and "/" not in self.repository:
            raise UsageError(f"--repository: expected OWNER/REPOSITORY, found {self.repository!r}")
        if self.outcome and self.outcome not in list(Outcome):
            raise UsageError(f"--outcome: expected one of {', '.join(Outcome)}, found {self.outcome!r}")
        return JobFilter(since, until, self.pool, self.repository, Outcome(self.outcome) if self.outcome else None)


def print_jobs(config: Path | None, selection: Selection, output: str) -> None:
    """Print the selected jobs as ``csv`` or in one of the usual formats. What may be missing goes to standard error."""
    now = time.time()
    wanted = selection.filter(now)
    found = asyncio.run(_read(monitored_settings(config), wanted, selection, now))
    if output == "csv":
        sys.stdout.write(jobs_csv(found.jobs))
    elif output == Output.TABLE:
        screen = Console()
        print_lines(
            job_lines(found.jobs[::-1], screen.width if screen.is_terminal or "COLUMNS" in os.environ else None)
        )
    else:
        print_data(msgspec.to_builtins(found), Output(output))
        return
    more = [f"There are older jobs. To show them, add --cursor {quoted(found.next)}"] if found.next else []
    for note in (*found.notes, *more):
        typer.echo(plain(note), err=True)


async def _read(settings: Settings, wanted: JobFilter, selection: Selection, now: float) -> JobsDoc:
    pools, store = settings.fleet.pools, open_store(settings)
    clusters = [member.cluster for member in pools[wanted.pool].members] if wanted.pool in pools else None
    try:
        log = JobLog(store)
        found = await list_jobs(log, wanted, now, limit=selection.limit, cursor=selection.cursor, clusters=clusters)
    finally:
        await store.close()
    # The log may still have jobs of a pool that was removed from the configuration.
    if wanted.pool and wanted.pool not in pools and not found.jobs:
        raise Permanent(f"unknown pool {wanted.pool!r}. Configured pools: {', '.join(pools)}")
    return found
