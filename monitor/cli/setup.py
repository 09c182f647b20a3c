"""``arc-monitor setup``: write a plan that leads to tested failover. It changes nothing in clusters or at GitHub."""

from pathlib import Path
from typing import Annotated

import typer

from monitor.cli.options import LOOK, AllContextsOption, ContextsOption, GitHubTokenOption, KubeconfigOption, UsageError


def register(app: typer.Typer) -> None:
    """Add the command to the root."""
    app.command(rich_help_panel=LOOK)(setup)


def setup(
    contexts: ContextsOption = None,
    every: AllContextsOption = False,
    kubeconfig: KubeconfigOption = None,
    github: Annotated[str, typer.Option("--github", help="include only scale sets registered at this URL")] = "",
    token_file: GitHubTokenOption = None,
    output: Annotated[Path, typer.Option("--output", help="folder for the plan")] = Path("arc-monitor-setup"),
    layout: Annotated[
        str, typer.Option("--layout", help="standby, active-active or variable; default: as installed, or standby")
    ] = "",
    app_id: Annotated[str, typer.Option("--app-id", help="ID of the GitHub App, once it is registered")] = "",
    app_installation: Annotated[
        int, typer.Option("--app-installation", min=0, help="ID of the App's installation", show_default=False)
    ] = 0,
) -> None:
    """Write a numbered plan from your clusters to tested failover, with every file it needs. It changes nothing else.

    Run it again to see which steps are done.
    """
    import asyncio

    from rich.console import Console

    from monitor.cli.check import look_for
    from monitor.cli.setup_plan import write_plan
    from monitor.components import REAL
    from monitor.model.settings import LogSettings
    from monitor.model.text import plain
    from monitor.observe.clock import SystemClock
    from monitor.observe.log import configure
    from monitor.setup.survey import Choices, Layout

    if not contexts and not every:
        raise UsageError("name the clusters: --all-contexts, or --context NAME once for each")
    if layout and layout not in list(Layout):
        raise UsageError(f"--layout expects one of {', '.join(Layout)}")
    if bool(app_id) != bool(app_installation):
        raise UsageError("give --app-id and --app-installation together")
    wanted = look_for(contexts, kubeconfig, token_file, github, every=every)
    asked = Choices(Layout(layout) if layout else None, (), app_id, app_installation)
    configure(LogSettings(level="error"))
    with Console(stderr=True, markup=False, highlight=False).status("reading the clusters") as status:
        lines = asyncio.run(write_plan(wanted, asked, output, SystemClock(), REAL, lambda t: status.update(plain(t))))
    print("\n".join(lines))
