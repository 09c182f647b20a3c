"""The capacity of pools as Markdown."""

from collections.abc import Iterator, Sequence

from monitor.model.capacity import CapacityDoc, PredictionDoc
from monitor.model.text import plain, span
from monitor.reports.markdown import minute, money, table, wrapped
from monitor.reports.report import prose


def capacity_text(pools: Sequence[CapacityDoc]) -> str:
    """Return the answers, those with advice first."""
    ordered = sorted(pools, key=lambda pool: bool(pool.declined))
    return "\n\n".join(["# Runner capacity", *(block for pool in ordered for block in _pool(pool))]) + "\n"


def _pool(pool: CapacityDoc) -> Iterator[str]:
    yield f"## {prose(pool.pool)}"
    if measured := _measured(pool):
        yield wrapped(measured)
    yield wrapped(prose(pool.check))
    if pool.declined:
        return
    for loss in pool.losses:
        yield wrapped(prose(loss.sentence))
        if loss.options:
            yield _limits_table(loss.options)
    yield "### A higher limit"
    yield wrapped(pool.limits_sentence)
    if len(pool.limits) > 1:
        yield _limits_table(pool.limits)
    yield "### Warm runners"
    yield wrapped(pool.warm_sentence)
    yield _warm_table(pool.warm)
    yield "### Helm values"
    for value in pool.values:
        comment = plain(f"{pool.pool} in {value.cluster}, {value.reason}")
        yield f"```yaml\n# {comment}\n{value.key}: {value.value}\n```"
    if not pool.values:
        yield wrapped("No change is suggested. To use a row above, set `minRunners` or `maxRunners` to its value.")
    yield wrapped(prose(pool.warning))


def _measured(pool: CapacityDoc) -> str:
    if pool.since is None or pool.until is None:
        return ""
    text = f"Jobs from {minute(pool.since)} to {minute(pool.until)} UTC: {pool.jobs:,}, at most {pool.peak:,} at once."
    if (waiting := pool.measured) is None:
        return text
    return (
        f"{text} With today's settings, {waiting.on_time:g}% started within {span(pool.within)} (objective: "
        f"{pool.percent:g}%). The mean queue time was {span(waiting.mean)}, and the p95 {span(waiting.p95)}."
    )


def _label(value: int | None, option: PredictionDoc) -> str:
    return ("no limit" if value is None else str(value)) + (" (now)" if option.current else "")


def _on_time(option: PredictionDoc) -> str:
    return f"{'' if option.met else '(too low) '}{int(option.waiting.on_time)}%"


def _limits_table(options: Sequence[PredictionDoc]) -> str:
    rows = [
        (
            _label(option.max_runners, option),
            _on_time(option),
            "-" if option.worst_day is None else f"{int(option.worst_day)}%",
            f"~{span(option.waiting.p95)}",
            f"{option.waiting.job_minutes:,.0f}",
            f"{option.runner_hours:,.0f}",
        )
        for option in options
    ]
    return table(("maxRunners", "On time", "Worst day", "p95", "Job-minutes", "Runner hours"), rows, figures=True)


def _warm_table(options: Sequence[PredictionDoc]) -> str:
    rows = [
        (
            _label(option.min_runners, option),
            _on_time(option),
            f"~{span(option.waiting.mean)}",
            f"{option.waiting.job_minutes:,.0f}",
            f"{option.runner_hours:,.0f}",
            money(option.cost),
        )
        for option in options
    ]
    columns = ("minRunners", "On time", "Mean wait", "Job-minutes", "Runner hours", "Cost")
    shown = len(columns) - (options[0].cost is None)
    return table(columns[:shown], [row[:shown] for row in rows], figures=True)
