"""Rows of the job log as lines for a terminal, and as CSV for a spreadsheet."""

import csv
import io
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime

from msgspec import structs

from monitor.model.job_log import Outcome
from monitor.model.member_name import member_name
from monitor.model.text import date, plain, span
from monitor.records.views.job_list import JobDoc, WaitPartsDoc
from monitor.system.terminal import GAP, Line

_COLUMNS = ("Ended (UTC)", "Outcome", "Queued", "Ran", "Pool@cluster")
_STYLES: dict[str, str] = {Outcome.FAILURE: "yellow", Outcome.LOST: "bold red"}
_ROOM_FOR_NAMES = 50
"""Columns that a job's names need beside its figures; with fewer they get a line of their own."""


class JobTable:
    """A table of jobs that is printed in pieces. Without a ``width``, each job is one line, so that grep finds it."""

    def __init__(self, width: int | None) -> None:
        self._width = width
        self._sizes = list(map(len, _COLUMNS))

    def fit(self, jobs: Sequence[JobDoc]) -> None:
        """Widen the columns for these jobs. Call it for all of them before the first line is printed."""
        for job in jobs:
            self._sizes = [max(size, len(cell)) for size, cell in zip(self._sizes, _cells(job), strict=True)]

    def header(self) -> Line:
        """Return the titles of the columns."""
        titles = self._padded(_COLUMNS)
        return Line(f"{titles}Job" if self._has_room(titles) else titles.rstrip(), style="dim", whole=True)

    def lines(self, job: JobDoc) -> Iterator[Line]:
        """Yield the lines of a job."""
        lead = self._padded(_cells(job))
        style = _STYLES.get(job.outcome, "")
        if self._width is None:
            yield Line(GAP.join(filter(None, (_names(job), job.url))), lead=lead, lead_style=style)
            return
        if self._has_room(lead):
            yield Line(_names(job), lead=lead, lead_style=style)
        else:
            yield Line(lead.rstrip(), style=style, whole=True)
            yield Line(_names(job), indent=4)
        if job.url:
            yield Line(job.url, indent=4, style="dim", whole=True)

    def _padded(self, cells: Sequence[str]) -> str:
        return "".join(cell.ljust(size) + GAP for cell, size in zip(cells, self._sizes, strict=True))

    def _has_room(self, lead: str) -> bool:
        return self._width is None or self._width - len(lead) >= _ROOM_FOR_NAMES


def _cells(job: JobDoc) -> tuple[str, ...]:
    queued, ran = ("-" if seconds is None else span(seconds) for seconds in (job.queue_seconds, job.runner_seconds))
    if job.estimated_queue_seconds is not None:
        queued = f"~{span(job.estimated_queue_seconds)}"
    return date(job.at).removesuffix("Z"), job.outcome, queued, ran, member_name(job.pool, job.cluster)


def _names(job: JobDoc) -> str:
    source = " ".join(filter(None, (job.repository, job.workflow))) or "(unknown repository)"
    details = [f"attempt {job.attempt}"] if (job.attempt or 1) > 1 else []
    details += [job.cause.replace("-", " ")] if job.cause else []
    return source + (f": {job.name}" if job.name else "") + (f" ({', '.join(details)})" if details else "")


def jobs_csv(jobs: Sequence[JobDoc], *, header: bool = False) -> str:
    """Return jobs as CSV with the fields of the API. Times are in UTC, and unknown values are empty."""
    fields, split = JobDoc.__struct_fields__, JobDoc.__struct_fields__.index("waited")
    parts = WaitPartsDoc.__struct_fields__
    text = io.StringIO()
    # Quotes around all text keep it in one cell, even where a spreadsheet also splits at semicolons.
    writer = csv.writer(text, quoting=csv.QUOTE_NONNUMERIC, lineterminator="\n")
    if header:
        writer.writerow([*fields[:split], *(f"waited_{part}" for part in parts), *fields[split + 1 :]])
    for job in jobs:
        waited = structs.astuple(job.waited) if job.waited else [""] * len(parts)
        cells = [_cell(name, getattr(job, name)) for name in fields if name != "waited"]
        writer.writerow([*cells[:split], *waited, *cells[split:]])
    return text.getvalue()


def _cell(field: str, value: str | int | None) -> str | int:
    if value is None:
        return ""
    if isinstance(value, str):
        return as_text(value)
    if field == "at" or field.endswith("_at"):
        return datetime.fromtimestamp(value, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    return value


def as_text(value: str) -> str:
    """Return a cell that a spreadsheet doesn't run as a formula. Anyone who opens a pull request can name a job.

    The apostrophe is OWASP's advice against CSV injection. Some locales also accept the full-width signs.
    """
    line = plain(value)
    starts_formula = line.lstrip().startswith(("=", "+", "-", "@", "\uff1d", "\uff0b", "\uff0d", "\uff20"))
    return f"'{line}" if starts_formula else line
