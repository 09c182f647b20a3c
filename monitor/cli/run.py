"""The commands that run a program until it ends: ``arc-monitor run``, the daemon, and ``arc-monitor demo``."""

import os
import sys
from typing import Annotated

import typer

from monitor.cli.options import ConfigOption, Exit, UsageError, load_settings, need_unix, refuse_options

SPEED = 20.0


def register(app: typer.Typer) -> None:
    """Add the command ``run`` to the root."""
    app.command()(run)


def run(config: ConfigOption = None) -> None:
    """Run the daemon until it receives SIGTERM or SIGINT."""
    need_unix("run")
    import asyncio

    from monitor.process import serve

    if asyncio.run(serve(load_settings(config))):
        os.execv(sys.executable, sys.orig_argv)  # noqa: S606 - no shell is wanted


def demo(
    serve: Annotated[
        bool, typer.Option("--serve", help="keep the simulation and the status page running afterwards")
    ] = False,
    speed: Annotated[float, typer.Option("--speed", min=1.0, max=60.0, help="divide all durations by this")] = SPEED,
    port: Annotated[
        int, typer.Option("--port", min=0, max=65535, help="port of the status page; 0 uses a free one")
    ] = 0,
    scenario: Annotated[str, typer.Option("--scenario", metavar="FILE|ID", help="play this scenario instead")] = "",
    report: Annotated[bool, typer.Option("--report", help="print the incident report at the end")] = False,
    listed: Annotated[bool, typer.Option("--list", help="list the available scenarios and exit")] = False,
) -> None:
    """Play a failover on a simulation: a session conflict, a failed region, failover, recovery, failback.

    With --scenario, play one failure instead; the exit status is 0 only if all findings and decisions were as expected,
    and nothing forbidden happened.
    """
    from monitor.demo import play, show_scenarios

    if scenario and (serve or report):
        raise UsageError("--serve and --report can't be combined with --scenario")
    if listed:
        chosen = {"serve": serve, "speed": speed != SPEED, "port": port, "scenario": scenario, "report": report}
        refuse_options("--list plays nothing", **chosen)
        show_scenarios()
        return
    need_unix("demo")
    seen = play(speed=speed, serve=serve, port=port, scenario=scenario, report=report)
    raise typer.Exit(Exit.OK if seen else Exit.ERROR)
