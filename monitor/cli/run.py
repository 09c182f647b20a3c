"""The commands that run a program until it ends: ``arc-monitor run``, the daemon, and ``arc-monitor demo``."""

import os
import sys
from typing import Annotated

import typer

from monitor.cli.options import ConfigOption, Exit, UsageError, load_settings, need_unix, warn_ignored


def run(config: ConfigOption = None) -> None:
    """Run the daemon.

    Send SIGTERM or SIGINT to stop it.
    """
    need_unix("run")
    import asyncio

    from monitor.daemon.process import serve

    if asyncio.run(serve(load_settings(config))):
        os.execv(sys.executable, sys.orig_argv)  # noqa: S606 - no shell is wanted


def demo(
    serve: Annotated[
        bool, typer.Option("--serve", help="Keep the simulation and status page running after the demo ends.")
    ] = False,
    speed: Annotated[
        float | None,
        typer.Option(
            "--speed",
            metavar="FACTOR",
            min=1.0,
            max=60.0,
            help="Run this many times faster than real time. Default: 20, or less on a busy machine.",
        ),
    ] = None,
    port: Annotated[
        int,
        typer.Option("--port", metavar="PORT", min=0, max=65535, help="Port for the status page; 0 picks a free port."),
    ] = 0,
    scenario: Annotated[
        str, typer.Option("--scenario", metavar="FILE|ID", help="Run this scenario instead of the default demo.")
    ] = "",
    one_cluster: Annotated[
        bool, typer.Option("--one-cluster", help="Show an ordinary day with one cluster instead of a failover.")
    ] = False,
    report: Annotated[bool, typer.Option("--report", help="Print the incident report at the end.")] = False,
    listed: Annotated[bool, typer.Option("--list", help="List the available scenarios and exit.")] = False,
) -> None:
    """Demonstrate a failover on simulated clusters.

    The demo shows a session conflict, a region outage, failover, recovery and failback. With --one-cluster, it shows a
    broken commit, evicted runners, why a job is queued, and the weekly report.

    With --scenario, it runs a single failure scenario instead, and only exits with code 0 if all of the scenario's
    expectations were met.
    """
    from monitor.demo import play, show_scenarios

    if scenario and (serve or report):
        raise UsageError("--serve and --report can't be combined with --scenario")
    if one_cluster and (scenario or report):
        raise UsageError("--scenario and --report can't be combined with --one-cluster")
    if listed:
        chosen = {"serve": serve, "speed": speed, "port": port, "scenario": scenario, "report": report}
        warn_ignored("--list doesn't run a scenario", **chosen, one_cluster=one_cluster)
        show_scenarios()
        return
    need_unix("demo")
    seen = play(speed=speed, serve=serve, port=port, scenario=scenario, report=report, day=one_cluster)
    raise typer.Exit(Exit.OK if seen else Exit.ERROR)
