"""``arc-monitor trial``: test what a failover assumes against the operator's own GitHub."""

from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from monitor.cli.options import (
    ConfigOption,
    DryRunOption,
    Exit,
    Output,
    OutputOption,
    UsageError,
    YesOption,
    load_settings,
    print_data,
)
from monitor.model.errors import Refused

if TYPE_CHECKING:
    from monitor.model.fleet import CanaryWorkflow
    from monitor.model.settings import GitHubAccess, Settings
    from monitor.model.trial import TrialResults


def register(app: typer.Typer) -> None:
    """Add the command to the root."""
    app.command()(trial)


def trial(
    connection: Annotated[str, typer.Argument(help="GitHub connection; needed if there are several")] = "",
    config: ConfigOption = None,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
) -> None:
    """Test what a failover assumes against your GitHub, with a scratch runner group. It changes none of your groups.

    Exit status 7 if an assumption is contradicted, 8 if one was not tested, 1 if something could not be removed.
    """
    import asyncio
    import secrets

    from monitor.cli.submit import confirm
    from monitor.model.trial import Result
    from monitor.report.trial import data, markdown

    settings = load_settings(config)
    access, workflow = _subject(settings, connection)
    name = f"arc-monitor-trial-{secrets.token_hex(4)}"
    typer.echo(
        f"The trial creates a runner group and a scale set named {name} at {access.url.url}.\n"
        f"It queues up to 15 runs of {workflow.file} in {workflow.repository}, which get no runner.\n"
        "It takes a few minutes. At the end, or after Ctrl-C, it cancels the runs and deletes both.",
        err=not dry_run,
    )
    if dry_run:
        return
    if not yes:
        confirm()
    results = asyncio.run(_run(name, settings, access, workflow))
    pools = [pool for pool in settings.fleet.pools.values() if pool.connection == access.name]
    if output is Output.TABLE:
        print("\n".join(markdown(results, access.url, pools)))
    else:
        print_data(data(results, access.url, pools), output)
    seen = {observed.result for observed in results.observed}
    if results.leftovers:
        raise typer.Exit(Exit.ERROR)
    if Result.CONTRADICTED in seen:
        raise typer.Exit(Exit.CHECK_FAILED)
    raise typer.Exit(Exit.CHECK_UNKNOWN if Result.NOT_TESTED in seen else Exit.OK)


def _subject(settings: "Settings", connection: str) -> tuple["GitHubAccess", "CanaryWorkflow"]:
    """Return the connection to test, and its canary workflow."""
    from monitor.model.urls import Scope

    names = list(settings.connections)
    name = connection or (names[0] if len(names) == 1 else "")
    if name not in names:
        raise UsageError(f"name one connection: {', '.join(names)}")
    if settings.kill_switch_file and Path(settings.kill_switch_file).exists():
        raise Refused("kill-switch", f"{settings.kill_switch_file} exists, so nothing is written to GitHub")
    access = settings.connections[name]
    if access.url.scope is not Scope.ORGANIZATION:
        raise Refused("no-trial", f"the trial tests an organisation's runner groups, and {name} is no organisation")
    pools = (pool for pool in settings.fleet.pools.values() if pool.connection == name)
    workflow = next((pool.canary_workflow for pool in pools if pool.canary_workflow), None)
    if workflow is None:
        raise Refused("no-trial", f"no pool of {name} has a canary_workflow; arc-monitor setup writes one")
    return access, workflow


async def _run(name: str, settings: "Settings", access: "GitHubAccess", workflow: "CanaryWorkflow") -> "TrialResults":
    import asyncio
    import signal
    from contextlib import suppress
    from dataclasses import replace

    from monitor.act.trial import Trial
    from monitor.components import REAL
    from monitor.model.settings import TlsFiles
    from monitor.observe.clock import ServerTime, SystemClock
    from monitor.observe.github.actions_service import Registration
    from monitor.observe.github.client import GitHubClient
    from monitor.observe.log import configure

    configure(replace(settings.log, level="error"))
    clock = SystemClock()
    http = REAL.http(access.url.api, settings.fleet.timing.request_timeout, TlsFiles(access.ca_file))
    client = GitHubClient(access, http, clock)
    registration = Registration(access, client.mint, http, clock, ServerTime(clock))
    trial = Trial(name, access, workflow, client, registration, clock, lambda text: typer.echo(text, err=True))
    for number in (signal.SIGINT, signal.SIGTERM):
        with suppress(NotImplementedError, RuntimeError):  # on Windows, or outside the main thread
            asyncio.get_running_loop().add_signal_handler(number, trial.interrupt)
    try:
        return await trial.run()
    finally:
        await registration.close()
        await client.close()
