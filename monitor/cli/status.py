"""Read-only commands: status, explanations, history and reports."""

import os
import re
import time
from collections.abc import Mapping
from decimal import Decimal
from enum import StrEnum
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, NoReturn

import typer

from monitor import __version__
from monitor.cli.options import (
    CA_VARIABLE,
    TOKEN_VARIABLE,
    AllContextsOption,
    CaFileOption,
    ConfigOption,
    ContextsOption,
    Exit,
    GitHubTokenOption,
    JobTokenOption,
    KubeconfigOption,
    Output,
    OutputOption,
    TokenFileOption,
    TokenForOption,
    UrlOption,
    UsageError,
    print_data,
    print_lines,
    print_table,
    refuse_options,
    warn_ignored,
    warn_with_config,
)
from monitor.model.errors import MonitorError, Permanent
from monitor.model.text import duration

if TYPE_CHECKING:
    from rich.console import RenderableType

    from monitor.cli.status_source import Remote
    from monitor.model.settings import Settings
    from monitor.model.switch import HistoryEntry, Intent, PoolState
    from monitor.reports import RecordedTimeline
    from monitor.status.schema import StatusDocument

WATCH_EVERY = 1.0
STALE_AFTER = 60.0

_WHOLE_HISTORY = 10_000
_FULL_HISTORY = 2_000
"""Maximum number of entries that a store keeps: the first in SQLite, the second in Kubernetes."""


def status(
    config: ConfigOption = None,
    url: UrlOption = "",
    token_file: TokenFileOption = None,
    ca_file: CaFileOption = None,
    long: Annotated[
        bool, typer.Option("--long", "-l", help="Show each pool's state in every cluster, and what happens next.")
    ] = False,
    every: Annotated[
        bool, typer.Option("--all", "-a", help="List all pools, even if they don't fit on one screen.")
    ] = False,
    watch: Annotated[bool, typer.Option("--watch", "-w", help="Keep refreshing until interrupted.")] = False,
    output: OutputOption = Output.TABLE,
) -> None:
    """Show open incidents, the checklist and the state of each pool.

    Exits with code 5 if the data is more than a minute old.
    """
    from monitor.cli.status_source import Remote, newest

    _check_remote(url, token_file, ca_file)
    remote = Remote(url, token_file, ca_file)
    if watch:
        _watch(config, remote, output, long=long, every=every)
    document = newest(config, remote)
    if output is Output.TABLE:
        print_table(_table(document, _staleness(document), long=long, every=every), crop=False)
    else:
        import msgspec

        print_data(msgspec.to_builtins(document), output)
    if _warn_if_stale(document):
        raise typer.Exit(Exit.NO_ANSWER)


def _watch(config: Path | None, remote: "Remote", output: Output, *, long: bool, every: bool) -> NoReturn:
    """Show the newest status every second, also while the daemon restarts."""
    from rich.console import Console
    from rich.live import Live

    from monitor.cli.status_source import age, newest

    console = Console()
    if output is not Output.TABLE or not console.is_terminal:
        raise UsageError("--watch requires a terminal and table output. In scripts, poll with -o json instead")
    document, read_error = newest(config, remote), ""
    with Live(console=console, screen=True, auto_refresh=False) as live:
        while True:
            live.update(_table(document, read_error or _staleness(document), long=long, every=every), refresh=True)
            time.sleep(WATCH_EVERY)
            try:
                document, read_error = newest(config, remote), ""
            except MonitorError as error:
                read_error = f"last updated {duration(age(document))} ago: {error}"


def explain(
    subject: Annotated[
        str,
        typer.Argument(
            help="What to explain: a job or run (its URL, or OWNER/REPOSITORY#NUMBER), a pool, POOL@CLUSTER, a"
            " cluster, a region, a GitHub connection or arc-monitor. A finding code or alert name, such as"
            " RunnersPending or ArcMonitorDown, prints its runbook."
        ),
    ] = "",
    config: ConfigOption = None,
    url: UrlOption = "",
    token_file: TokenFileOption = None,
    ca_file: CaFileOption = None,
    imagined: Annotated[
        list[str] | None,
        typer.Option(
            "--if",
            metavar="FAILURE",
            help="Simulate a failure, such as cluster=east:overloaded, and show how the daemon would respond.",
        ),
    ] = None,
    contexts: ContextsOption = None,
    every: AllContextsOption = False,
    kubeconfig: KubeconfigOption = None,
    github_token_file: JobTokenOption = None,
    output: OutputOption = Output.TABLE,
) -> None:
    """Explain why a job is queued, or why a pool or cluster is unhealthy.

    Shows the evidence, next steps, standby readiness and configuration drift.

    You can explain a job without a daemon or a configuration file; its runners are then looked up through your
    kubeconfig. With --url, the daemon does the lookup, so you don't need access to GitHub or the clusters.

    Exits with code 6 if the subject is unhealthy or the job is stuck. Exits with 9 if a drift check failed, or 5 if the
    data is more than a minute old.
    """
    from monitor.model.urls import JobAddress

    for_job = {
        "context": contexts,
        "all_contexts": every,
        "kubeconfig": kubeconfig,
        "github_token_file": github_token_file,
    }
    _check_remote(url, token_file, ca_file, ". To pass a GitHub token, use --github-token-file")
    if imagined and url:
        raise UsageError("--if uses the local recording, so it can't be combined with --url")
    if imagined:
        from monitor.cli.replay import what_if
        from monitor.cli.status_source import monitored_settings

        warn_ignored("--if only reads the recording", **for_job)
        what_if(monitored_settings(config), imagined, subject, output)
        return
    if not subject:
        raise UsageError(
            "specify what to explain: a job URL, pool, POOL@CLUSTER, cluster, region, GitHub connection or"
            " arc-monitor. To simulate a failure, use --if"
        )
    if subject[:1].isupper() and (guide := _runbook(subject)):
        warn_ignored("runbooks are built into arc-monitor", url=url, **for_job)
        _print_runbook(subject, guide, output)
        return
    from monitor.cli.status_source import Remote, newest

    remote = Remote(url, token_file, ca_file)
    if JobAddress.parse(subject):
        from monitor.cli.job import explain_job

        if not (contexts or every or url):
            warn_with_config(config, kubeconfig=kubeconfig)
        explain_job(subject, config, remote, contexts or (), every, kubeconfig, github_token_file, output)
        warn_ignored(f"{subject} is not a job URL", **for_job)  # a pool or cluster whose name is a number
    else:
        refuse_options(f"{subject} is not a job URL", **for_job)
    _explain_verdict(newest(config, remote), subject, output)


def _explain_verdict(document: "StatusDocument", subject: str, output: Output) -> None:
    """Print the daemon's verdict on a subject, and exit with the result."""
    from monitor.terminal.explain import answer, data, text

    found = answer(document, subject)
    if output is Output.TABLE:
        print_lines(text(found))
    else:
        print_data(data(found), output)
    if _warn_if_stale(document):
        raise typer.Exit(Exit.NO_ANSWER)
    if not found.healthy:
        raise typer.Exit(Exit.UNHEALTHY)
    if found.drifted:
        raise typer.Exit(Exit.DRIFTED)


def _check_remote(url: str, token_file: Path | None, ca_file: Path | None, advice: str = "") -> None:
    """Warn about a token or CA that would not be used. Values from the environment are only defaults."""
    token, authority = (
        None if file == Path(os.environ.get(variable, "")) else file
        for file, variable in ((token_file, TOKEN_VARIABLE), (ca_file, CA_VARIABLE))
    )
    if not url:
        warn_ignored(f"--url is not set{advice if token else ''}", token_file=token, ca_file=authority)
    elif url.startswith("http://"):
        warn_ignored("--url is not an https:// URL", ca_file=authority)


def _print_runbook(code: str, guide: str, output: Output) -> None:
    if output is Output.TABLE:
        print(guide, end="")
    else:
        print_data({"code": code, "runbook": guide}, output)


def _runbook(code: str) -> str:
    """Return the runbook for a finding's code; empty if there is none."""
    from monitor.records.alert_names import runbook_of

    return runbook_of(code)


class HistoryOutput(StrEnum):
    """Output format of the history; CSV is only for jobs."""

    TABLE = "table"
    JSON = "json"
    YAML = "yaml"
    CSV = "csv"


def history(
    pool: Annotated[str, typer.Argument(help="Pool name. Default: all pools.")] = "",
    config: ConfigOption = None,
    limit: Annotated[
        int | None,
        typer.Option(
            "--limit",
            "-n",
            metavar="N",
            min=1,
            help="Show at most this many recent entries. Default: 50, or all with --since.",
        ),
    ] = None,
    since: Annotated[
        str, typer.Option("--since", metavar="DURATION", help="Only show entries newer than this, such as 12h or 7d.")
    ] = "",
    jobs: Annotated[bool, typer.Option("--jobs", help="List finished jobs from the job log instead.")] = False,
    until: Annotated[
        str,
        typer.Option(
            "--until", metavar="TIME", help="With --jobs, only jobs that ended before this, such as 12h or 2026-09-21."
        ),
    ] = "",
    repository: Annotated[
        str, typer.Option("--repository", metavar="OWNER/NAME", help="With --jobs, only this repository.")
    ] = "",
    outcome: Annotated[
        str,
        typer.Option(
            "--outcome", metavar="OUTCOME", help="With --jobs, only success, failure, cancelled, lost or unknown."
        ),
    ] = "",
    cursor: Annotated[
        str, typer.Option("--cursor", metavar="CURSOR", help="With --jobs, continue after the page that printed this.")
    ] = "",
    output: Annotated[
        HistoryOutput, typer.Option("--output", "-o", "--format", help="Output format. csv requires --jobs.")
    ] = HistoryOutput.TABLE,
) -> None:
    """Show past health changes, decisions, switches and operator commands, or finished jobs.

    With --jobs, --since also takes a timestamp such as 2026-09-21T14:00:00Z.
    """
    if jobs:
        from monitor.cli.history_jobs import Selection, print_jobs

        most = limit or (None if since else 50)
        print_jobs(config, Selection(pool, repository, outcome, since, until, most, cursor), output)
        return
    refuse_options("--jobs is not set", until=until, repository=repository, outcome=outcome, cursor=cursor)
    if output is HistoryOutput.CSV:
        raise UsageError("--output csv requires --jobs")
    _print_history(config, pool, limit, since, Output(output))


def _print_history(config: Path | None, pool: str, limit: int | None, since: str, output: Output) -> None:
    import asyncio

    import msgspec

    from monitor.cli.status_source import monitored_settings
    from monitor.status.switches import history_doc
    from monitor.terminal.status import history_table

    begin = time.time() - _seconds(since) if since else 0.0
    entries = asyncio.run(_history(monitored_settings(config), pool, _WHOLE_HISTORY if since else limit or 50))
    if since and entries and entries[-1].at > begin and len(entries) >= _FULL_HISTORY:
        typer.echo(
            "arc-monitor: older entries are no longer stored; use 'report --since' to see older incidents", err=True
        )
    entries = tuple(entry for entry in entries if entry.at >= begin)[:limit]
    if output is Output.TABLE:
        print_table(history_table([history_doc(entry) for entry in reversed(entries)]))
    else:
        print_data(msgspec.to_builtins(entries), output)


def _seconds(since: str) -> float:
    from monitor.cli import submit

    return submit.duration(since, "--since")


class ReportForm(StrEnum):
    """Format of a report."""

    MARKDOWN = "markdown"
    HTML = "html"
    JSON = "json"


def report(
    switch: Annotated[
        str,
        typer.Argument(help="ID of a switch or incident, as shown by history and status, or a pool's name."),
    ] = "",
    config: ConfigOption = None,
    since: Annotated[
        str, typer.Option("--since", metavar="DURATION", help="Review this period. Default: 7d. Data is kept for 35d.")
    ] = "",
    capacity: Annotated[
        bool,
        typer.Option("--capacity", help="Replay the period's jobs against other limits. Without --since, covers 14d."),
    ] = False,
    price: Annotated[
        str, typer.Option("--price", metavar="NUMBER", help="Cost of one runner hour, instead of runner_hour_price.")
    ] = "",
    form: Annotated[
        ReportForm,
        typer.Option(
            "--output", "-o", "--format", help="Report format. html is a single file with charts; json matches the API."
        ),
    ] = ReportForm.MARKDOWN,
    file: Annotated[Path | None, typer.Option("--file", help="Output file. Default: standard output.")] = None,
    contexts: ContextsOption = None,
    every: AllContextsOption = False,
    kubeconfig: KubeconfigOption = None,
    token_file: GitHubTokenOption = None,
    github: TokenForOption = "",
) -> None:
    """Generate a report on a switch, an incident or a period.

    A switch report covers the reason, evidence, timeline, API requests and follow-up tasks. Without an ID, the report
    covers each pool's objective, incidents, runner hours and cost by region, repository and workflow, and where the
    queue time went. With --capacity, it shows which minRunners and maxRunners each pool needs.

    With --context or --all-contexts, it needs no daemon, and reads the period's jobs from GitHub's history.
    """
    import asyncio

    import msgspec

    from monitor.model.switch import onset_of
    from monitor.reports import incident, page
    from monitor.status.switches import switch_doc

    seconds, hourly = _seconds(since or ("14d" if capacity else "7d")), _price(price)
    if contexts or every:
        from monitor.cli.check import select_targets
        from monitor.cli.first_report import first_report

        refuse_options("with --context or --all-contexts, the report doesn't use a daemon", config=config)
        wanted = select_targets(contexts, kubeconfig, token_file, every=every, token_for=github)
        _write_report(first_report(wanted, seconds, switch, form, of_capacity=capacity, price=hourly), file)
        return
    refuse_options(
        "neither --context nor --all-contexts is set",
        kubeconfig=kubeconfig,
        github_token_file=token_file,
        github=github,
    )
    from monitor.cli.status_source import monitored_settings

    settings = monitored_settings(config)
    if since or capacity or not switch or switch in settings.fleet.pools:
        from monitor.cli.review import period_report

        _write_report(period_report(settings, seconds, switch, form, of_capacity=capacity, price=hourly), file)
        return
    refuse_options("the report on a switch or an incident has no costs", price=price)
    if onset_of(switch) is not None:
        _write_report(asyncio.run(_incident(settings, switch, form)), file)
        return
    intent, entries, pools, later = asyncio.run(_switch(settings, switch))
    if form is ReportForm.JSON:
        text = msgspec.json.format(msgspec.json.encode(switch_doc(intent))).decode()
    else:
        course = _course(settings, intent)
        text = incident(intent, entries, course, pools, later)
        text = page(intent, text, course) if form is ReportForm.HTML else text
    _write_report(text, file)


def _price(text: str) -> Decimal | None:
    if text and not re.fullmatch(r"[0-9]{1,6}|[0-9]{0,6}\.[0-9]+", text):
        raise UsageError(f"--price: expected the cost of one runner hour as a number, such as 0.25, found {text!r}")
    return Decimal(text) if text else None


async def _incident(settings: "Settings", incident: str, form: ReportForm) -> str:
    """Return the report of a whole incident."""
    from monitor.cli.status_source import open_store
    from monitor.model.switch import onset_of
    from monitor.records.archive import Archive
    from monitor.reports import alone, outage, rendered
    from monitor.system.clock import SystemClock

    if form is ReportForm.JSON:
        raise Permanent(
            "JSON format isn't available for incidents. Use it with one of the switch IDs listed in the incident report"
        )
    store = open_store(settings)
    try:
        history, switches = (
            await store.history(limit=_WHOLE_HISTORY),
            await store.intents(since=onset_of(incident) or 0.0),
        )
        recorded = await Archive(store).incidents()
        text = outage(incident, history, switches, await store.pools(), SystemClock().now(), recorded)
    finally:
        await store.close()
    if not text:
        raise Permanent(f"incident {incident!r} not found; see arc-monitor history")
    return alone(f"Incident {incident}", rendered(text)) if form is ReportForm.HTML else text


def _write_report(text: str, file: Path | None) -> None:
    """Print a report, or write it to a file."""
    if file is None:
        print(text)
        return
    try:
        file.write_text(text, encoding="utf-8")
    except OSError as error:
        raise Permanent(f"can't write {file}: {error.strerror}") from None


def _course(settings: "Settings", intent: "Intent") -> "RecordedTimeline":
    """Return the recorded timeline around the switch; empty if there is no recording."""
    from monitor.reports.timeline import RecordedTimeline, course, span_of
    from monitor.store.recording import frames

    if not settings.recording.path:
        return RecordedTimeline()
    begin, end = span_of(intent)
    try:
        return course(frames(settings.recording.path, since=begin, until=end), settings.fleet, intent)
    except Permanent as error:
        typer.echo(f"arc-monitor: {error}; the report won't include the recorded timeline", err=True)
        return RecordedTimeline()


def _table(document: "StatusDocument", warning: str, *, long: bool, every: bool) -> "RenderableType":
    from monitor.terminal.status import overview, status_table

    return status_table(document, warning) if long else overview(document, warning, every=every)


def _warn_if_stale(document: "StatusDocument") -> bool:
    if document.version != __version__:
        typer.echo(
            f"arc-monitor: the daemon is version {document.version}, but this CLI is version {__version__}; some"
            " fields may be missing",
            err=True,
        )
    stale = _staleness(document)
    if stale:
        typer.echo(f"arc-monitor: {stale}", err=True)
    return bool(stale)


def _staleness(document: "StatusDocument") -> str:
    """Return a warning if a document is outdated; empty if it is not."""
    from monitor.cli.status_source import age

    seconds = age(document)
    return f"the data is {duration(seconds)} old; is the daemon running?" if seconds > STALE_AFTER else ""


async def _history(settings: "Settings", pool: str, limit: int) -> "tuple[HistoryEntry, ...]":
    if pool and pool not in settings.fleet.pools:
        raise Permanent(f"unknown pool {pool!r}. Configured pools: {', '.join(settings.fleet.pools)}")
    from monitor.cli.status_source import open_store

    store = open_store(settings)
    try:
        return await store.history(pool=pool, limit=limit)
    finally:
        await store.close()


async def _switch(
    settings: "Settings", switch: str
) -> "tuple[Intent, tuple[HistoryEntry, ...], Mapping[str, PoolState], tuple[Intent, ...]]":
    from monitor.cli.status_source import open_store

    store = open_store(settings)
    try:
        intent = await store.intent(switch)
        if intent is None:
            raise Permanent(f"switch {switch!r} not found; see arc-monitor history for switch IDs")
        later = await store.intents(since=intent.created_at)
        return intent, await store.history(limit=1000), await store.pools(), later
    finally:
        await store.close()
