"""``arc-monitor history --jobs``: print rows of the job log, a few at a time, as it may run in the daemon's pod."""

import asyncio
import json
import math
import os
import sys
import time
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import aclosing
from dataclasses import dataclass, replace
from pathlib import Path

import msgspec
import typer
import yaml
from rich.console import Console

from monitor.cli.options import Output, UsageError, past, print_data, print_lines
from monitor.cli.status_source import monitored_settings, open_store
from monitor.model.errors import Permanent
from monitor.model.job_log import JobFilter, JobRow, Outcome
from monitor.model.settings import Settings
from monitor.model.text import plain, quoted
from monitor.records.job_log.reader import JobLog, cursor_after, position
from monitor.records.views.job_list import JobDoc, JobsDoc, job_doc, jobs_doc
from monitor.system.terminal import Line
from monitor.terminal.jobs import JobTable, jobs_csv

_AT_ONCE = 200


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
    asyncio.run(_print(monitored_settings(config), wanted, selection, output, now))


async def _print(settings: Settings, wanted: JobFilter, selection: Selection, output: str, now: float) -> None:
    pools, store = settings.fleet.pools, open_store(settings)
    clusters = [member.cluster for member in pools[wanted.pool].members] if wanted.pool in pools else None
    try:
        log = JobLog(store)
        # This also refuses a wrong cursor before anything is printed.
        found = (await log.page(wanted, 1, selection.cursor)).rows
        # The log may still have jobs of a pool that was removed from the configuration.
        if wanted.pool and wanted.pool not in pools and not found:
            raise Permanent(f"unknown pool {wanted.pool!r}. Configured pools: {', '.join(pools)}")
        jobs = _Jobs(log, wanted, selection)
        await _PRINTERS[output](jobs)
        rest = jobs_doc((), jobs.next, await log.coverage(wanted.since, wanted.until, clusters), wanted, now)
    finally:
        await store.close()
    _print_rest(rest, output)


class _Jobs:
    """The selected jobs. Once they were read, ``next`` is the cursor of the older ones, or empty."""

    def __init__(self, log: JobLog, wanted: JobFilter, selection: Selection) -> None:
        self._log, self._wanted, self._selection = log, wanted, selection
        self._newest: JobRow | None = None
        self.oldest: JobRow | None = None
        self.next = ""

    async def newest_first(self) -> AsyncIterator[list[JobDoc]]:
        left = self._selection.limit or sys.maxsize
        async with aclosing(self._log.ordered(self._wanted, self._selection.cursor)) as batches:
            async for batch in batches:
                if rows := batch[:left]:
                    self._newest, self.oldest = self._newest or rows[0], rows[-1]
                for piece in _pieces(rows):
                    yield piece
                left -= len(batch)
                if left < 0 and self.oldest is not None:
                    self.next = cursor_after(self.oldest)
                    return

    async def reversed(self) -> AsyncIterator[list[JobDoc]]:
        """Yield the jobs of ``newest_first`` again, oldest first."""
        if self.oldest is None or self._newest is None:
            return
        first, last = position(self.oldest), position(self._newest)
        period = replace(self._wanted, since=self.oldest.at, until=self._newest.at + 1)
        async for batch in self._log.ordered(period, oldest_first=True):
            for piece in _pieces([row for row in batch if first <= position(row) <= last]):
                yield piece


def _pieces(rows: Sequence[JobRow]) -> Iterator[list[JobDoc]]:
    for first in range(0, len(rows), _AT_ONCE):
        yield [job_doc(row) for row in rows[first : first + _AT_ONCE]]


async def _print_table(jobs: _Jobs) -> None:
    screen = Console()
    table = JobTable(screen.width if screen.is_terminal or "COLUMNS" in os.environ else None)
    async for piece in jobs.newest_first():
        table.fit(piece)
    print_lines([table.header() if jobs.oldest else Line("No jobs found.")])
    async for piece in jobs.reversed():
        print_lines(line for job in piece for line in table.lines(job))


async def _print_csv(jobs: _Jobs) -> None:
    sys.stdout.write(jobs_csv((), header=True))
    async for piece in jobs.newest_first():
        sys.stdout.write(jobs_csv(piece))


async def _print_json(jobs: _Jobs) -> None:
    sys.stdout.write('{\n  "jobs": [')
    separator = "\n"
    async for piece in jobs.newest_first():
        # The standard encoder escapes all that a terminal could interpret, but is slow at indenting.
        items = msgspec.json.format(json.dumps(msgspec.to_builtins(piece))).removeprefix("[\n").removesuffix("\n]")
        sys.stdout.write(separator + "  " + items.replace("\n", "\n  "))
        separator = ",\n"
    sys.stdout.write("\n  ]," if jobs.oldest else "],")


async def _print_yaml(jobs: _Jobs) -> None:
    dumper, key = getattr(yaml, "CSafeDumper", yaml.SafeDumper), "jobs:\n"
    async for piece in jobs.newest_first():
        sys.stdout.write(
            key + yaml.dump(msgspec.to_builtins(piece), Dumper=dumper, sort_keys=False, allow_unicode=True)
        )
        key = ""
    if jobs.oldest is None:
        print("jobs: []")


_PRINTERS = {"table": _print_table, "csv": _print_csv, "json": _print_json, "yaml": _print_yaml}


def _print_rest(rest: JobsDoc, output: str) -> None:
    """Print what follows the jobs: the other fields of the document, or notes on standard error."""
    fields = {name: value for name, value in msgspec.to_builtins(rest).items() if name != "jobs"}
    if output == Output.JSON:
        print(json.dumps(fields, indent=2).removeprefix("{"))
    elif output == Output.YAML:
        print_data(fields, Output.YAML)
    else:
        more = [f"There are older jobs. To show them, add --cursor {quoted(rest.next)}"] if rest.next else []
        for note in (*rest.notes, *more):
            typer.echo(plain(note), err=True)
