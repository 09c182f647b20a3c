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
from monitor.system.paths import daemon_config

if TYPE_CHECKING:
    from monitor.model.fleet import CanaryWorkflow
    from monitor.model.settings import GitHubAccess, Settings
    from monitor.model.trial import TrialResults


def trial(
    connection: Annotated[str, typer.Argument(help="GitHub connection to test. Required if there are several.")] = "",
    config: ConfigOption = None,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
) -> None:
    """Verify that GitHub routes jobs the way failover expects.

    Uses two temporary runner groups. Your existing groups are not changed.

    Exits with code 7 if an assumption is wrong, 8 if one couldn't be tested, or 1 if cleanup failed.
    """
    import asyncio
    import secrets

    from monitor.cli.submit import confirm
    from monitor.model.trial import Result
    from monitor.onboard.trial.report import data, markdown

    settings = load_settings(daemon_config(config))
    access, workflow = _subject(settings, connection)
    name = f"arc-monitor-trial-{secrets.token_hex(4)}"
    typer.echo(
        f"The trial will create two runner groups, each with a scale set named {name}, at {access.url.url}.\n"
        f"It will queue up to 16 runs of {workflow.file} in {workflow.repository}. They won't get a runner.\n"
        "This takes about 10 minutes. At the end, or on Ctrl-C, it cancels the runs and deletes what it created.",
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
    if not names:
        raise Refused("no-trial", "the trial needs a GitHub connection and a canary workflow. Run arc-monitor setup")
    name = connection or (names[0] if len(names) == 1 else "")
    if name not in names:
        raise UsageError(f"specify a connection: {', '.join(names)}")
    if settings.kill_switch_file and Path(settings.kill_switch_file).exists():
        raise Refused("kill-switch", f"writes to GitHub are disabled because {settings.kill_switch_file} exists")
    access = settings.connections[name]
    if access.url.scope is not Scope.ORGANIZATION:
        raise Refused(
            "no-trial", f"the trial only works with an organization's runner groups, and {name} is not an organization"
        )
    pools = (pool for pool in settings.fleet.pools.values() if pool.connection == name)
    workflow = next((pool.canary_workflow for pool in pools if pool.canary_workflow), None)
    if workflow is None:
        raise Refused(
            "no-trial", f"no pool on connection {name} has a canary_workflow; run arc-monitor setup to generate one"
        )
    return access, workflow


async def _run(name: str, settings: "Settings", access: "GitHubAccess", workflow: "CanaryWorkflow") -> "TrialResults":
    import asyncio
    import signal
    from contextlib import suppress
    from dataclasses import replace

    from monitor.daemon.components import REAL
    from monitor.observe.github.api.actions_service import Registration
    from monitor.onboard.trial.run import Trial
    from monitor.onboard.trial.scratch import Scratch
    from monitor.system.clock import ServerTime, SystemClock
    from monitor.system.log import configure

    configure(replace(settings.log, level="error"))
    clock = SystemClock()
    client = REAL.github(access, settings.fleet.timing, clock)
    registration = Registration(access, client.mint, client.http, clock, ServerTime(clock))
    trial = Trial(Scratch(name, access, workflow, client, registration, clock), lambda text: typer.echo(text, err=True))
    for number in (signal.SIGINT, signal.SIGTERM):
        with suppress(NotImplementedError, RuntimeError):  # on Windows, or outside the main thread
            asyncio.get_running_loop().add_signal_handler(number, trial.interrupt)
    try:
        return await trial.run()
    finally:
        await registration.close()
        await client.close()
