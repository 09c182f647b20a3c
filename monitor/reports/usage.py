"""The sections of a review that come from the job log: where runner hours and queue time went."""

from collections.abc import Iterator, Sequence

from monitor.model.text import span
from monitor.records.schema import FiguresDoc, JobUsageDoc, ReviewDoc, UsageLineDoc, WaitShareDoc
from monitor.reports.markdown import WIDTH, money, table, wrapped
from monitor.reports.report import prose

MOST_LINES = 15
"""Repositories, and workflows, that the text names. JSON has all of them."""

_SHORTEST_NAME = 20
_BAR = 25


def usage_sections(review: ReviewDoc) -> Iterator[str]:
    """Yield the blocks of Markdown."""
    usage = review.job_usage
    if usage is not None and (usage.total.jobs or usage.total.runner_hours):
        yield from _waits(usage)
        yield from _times("Repository", usage.repositories)
        yield from _times("Workflow", usage.workflows)
        yield "## Usage by repository"
        yield _usage_table("Repository", usage, usage.repositories)
        if usage.before:
            yield wrapped(_compared(usage.before, usage.currency))
        yield "## Usage by workflow"
        yield _usage_table("Workflow", usage, usage.workflows)
        yield from _pools(review)
    if notes := [*review.notes, *(usage.notes if usage else ())]:
        yield "## What the job log lacks"
        yield "\n".join(wrapped(prose(note), "- ") for note in notes)


def _waits(usage: JobUsageDoc) -> Iterator[str]:
    if not usage.waits:
        return
    rows = [
        (share.title, f"{share.job_minutes:,.0f}", f"{share.percent:3.0f}% {'=' * round(_BAR * share.percent / 100)}")
        for share in usage.waits
    ]
    yield "## Where the queue time went"
    yield table(("Part", "Job-minutes", "Share"), [(title, minutes.rjust(11), bar) for title, minutes, bar in rows])
    if usage.advice:
        yield wrapped(f'The largest part is "{_largest(usage).title}". {usage.advice}')


def _largest(usage: JobUsageDoc) -> WaitShareDoc:
    return max(usage.waits, key=lambda share: share.job_minutes)


def _usage_table(subject: str, usage: JobUsageDoc, lines: Sequence[UsageLineDoc]) -> str:
    of_jobs = [line for line in lines if line.kind in {"jobs", "others"}]
    rows = [(line.title, *_cells(usage, line.figures, line.before)) for line in of_jobs[:MOST_LINES]]
    if rest := of_jobs[MOST_LINES:]:
        before = _sum([line.before for line in rest if line.before])
        rows.append((f"{len(rest):,} more", *_cells(usage, _sum([line.figures for line in rest]), before)))
    # Runners without a known job have hours and a cost, but no counts.
    rows += [(line.title, *_cells(usage, line.figures, line.before)[:-3], "", "", "") for line in lines[len(of_jobs) :]]
    rows.append(("Total", *_cells(usage, usage.total, usage.before)))
    return _fitted((subject, *_columns(usage)), rows)


def _times(subject: str, lines: Sequence[UsageLineDoc]) -> Iterator[str]:
    """Yield the queue time and the duration of the lines whose jobs have waited most."""
    named = [line for line in lines if line.kind == "jobs" and (line.figures.jobs or line.figures.mean_queue_seconds)]
    named.sort(key=lambda line: -max(1, line.figures.jobs) * (line.figures.mean_queue_seconds or 0))
    if named:
        rows = [(line.title, *_time_cells(line.figures)) for line in named[:MOST_LINES]]
        yield f"## Queue time and duration by {subject.lower()}"
        yield _fitted((subject, "Jobs", "Mean queue time", "Mean duration"), rows)
    if len(named) > MOST_LINES:
        yield f"These are the {MOST_LINES} of {len(named):,} with the most queue time in total."


def _time_cells(figures: FiguresDoc) -> tuple[str, ...]:
    queued, ran = (
        "-" if mean is None else span(mean) for mean in (figures.mean_queue_seconds, figures.mean_run_seconds)
    )
    return f"{figures.jobs:,}", f"~{queued}" if figures.queue_estimated else queued, ran


def _fitted(columns: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Return a table of figures whose titles are shortened to the width of a terminal."""
    figures_take = sum(max(map(len, column)) + len(" | ") for column in list(zip(columns, *rows, strict=True))[1:])
    titles = _shortened([row[0] for row in rows], max(_SHORTEST_NAME, WIDTH - figures_take))
    return table(columns, [(prose(title), *row[1:]) for title, row in zip(titles, rows, strict=True)], figures=True)


def _columns(usage: JobUsageDoc) -> tuple[str, ...]:
    before, cost = ["Change"] if usage.before else [], ["Cost"] if usage.total.cost is not None else []
    return "Hours", *before, *cost, "Jobs", "Failed", "Lost"


def _cells(usage: JobUsageDoc, figures: FiguresDoc, before: FiguresDoc | None) -> tuple[str, ...]:
    """Return the cells of one line under the ``_columns`` of this usage."""
    earlier = [_change(figures.runner_hours, before.runner_hours if before else 0.0)] if usage.before else []
    cost = [money(figures.cost, usage.currency)] if usage.total.cost is not None else []
    failed = "-" if figures.failed is None else f"{figures.failed:,}"
    lost = f"{figures.lost:,}" if usage.losses_known else "-"
    return _hours(figures.runner_hours), *earlier, *cost, f"{figures.jobs:,}", failed, lost


def _change(hours: float, before: float) -> str:
    if not before:
        return "new" if hours else "-"
    percent = round(100 * (hours / before - 1))
    return f"{percent:+,}%" if percent else "0%"


def _hours(hours: float) -> str:
    return f"{hours:,.0f}" if hours >= 1000 else f"{hours:.1f}"


def _sum(figures: Sequence[FiguresDoc]) -> FiguresDoc:
    failed = [one.failed for one in figures if one.failed is not None]
    costs = [one.cost for one in figures if one.cost is not None]
    return FiguresDoc(
        jobs=sum(one.jobs for one in figures),
        failed=sum(failed) if failed else None,
        lost=sum(one.lost for one in figures),
        runner_hours=sum(one.runner_hours for one in figures),
        cost=sum(costs) if costs else None,
    )


def _shortened(titles: list[str], room: int) -> list[str]:
    """Return titles that fit, if necessary without the owner that all repositories share, and without their middle."""
    if max(map(len, titles)) <= room:
        return titles
    owners = {title.partition("/")[0] for title in titles if "/" in title}
    prefix = f"{owners.pop()}/" if len(owners) == 1 else ""
    head, tail = (room - 3) // 2, (room - 2) // 2
    names = (title.removeprefix(prefix) for title in titles)
    return [name if len(name) <= room else f"{name[:head]}...{name[-tail:]}" for name in names]


def _compared(before: FiguresDoc, currency: str) -> str:
    cost = "" if before.cost is None else f" It cost {money(before.cost, currency)}."
    failed = "" if before.failed is None else f"{before.failed:,} failed, "
    jobs = f"Jobs in it: {before.jobs:,} ({failed}{before.lost:,} lost)."
    return f'"Change" compares the hours with the period before. {jobs}{cost}'


def _pools(review: ReviewDoc) -> Iterator[str]:
    pools = [(pool.name, pool.job_usage) for pool in review.pools if pool.job_usage]
    if len(pools) < 2 or (fleet := review.job_usage) is None:
        return
    pools.sort(key=lambda pool: -pool[1].total.runner_hours)
    yield "## Usage by pool"
    rows = [(prose(name), *_cells(fleet, usage.total, usage.before)) for name, usage in pools]
    yield table(("Pool", *_columns(fleet)), rows, figures=True)
    waits = [
        (
            prose(name),
            f"{sum(share.job_minutes for share in usage.waits):11,.0f}",
            f"{largest.title} ({largest.percent:.0f}%)",
        )
        for name, usage in pools
        if usage.waits and (largest := _largest(usage))
    ]
    if waits:
        yield table(("Pool", "Job-minutes", "Largest part of the queue time"), waits)
    yield "For one pool's repositories and workflows, add its name to the command."
