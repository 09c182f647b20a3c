"""``arc-monitor store``: copy the daemon's stored state."""

import re
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from monitor.cli.options import CommandGroup, UsageError, warn_ignored
from monitor.cli.submit import duration
from monitor.model.text import count

if TYPE_CHECKING:
    from monitor.model.settings import StoreSettings
    from monitor.store.contents import Contents

app = typer.Typer(cls=CommandGroup, help="Manage the daemon's stored state.", no_args_is_help=True)

_PLACE = "a SQLite file or kubernetes:NAMESPACE/NAME"
_KUBERNETES = re.compile(r"kubernetes:([a-z0-9-]{1,63})/([a-z0-9-]{1,63})")


@app.callback()
def _group() -> None:
    """Make this a command group although it has one command."""


@app.command()
def copy(
    source: Annotated[str, typer.Argument(metavar="FROM", help=f"Source store: {_PLACE}.")],
    target: Annotated[str, typer.Argument(metavar="TO", help="Destination store, in the same format. Must be empty.")],
    kubeconfig: Annotated[
        Path | None, typer.Option("--kubeconfig", help="Path to the kubeconfig file. Default: the same as kubectl.")
    ] = None,
    context: Annotated[str, typer.Option("--context", metavar="NAME", help="Kubeconfig context to use.")] = "",
    in_cluster: Annotated[
        bool, typer.Option("--in-cluster", help="Use the pod's service account instead of a kubeconfig.")
    ] = False,
    once: Annotated[
        bool, typer.Option("--once", help="If TO is not empty, skip the copy and exit successfully.")
    ] = False,
    wait: Annotated[
        str,
        typer.Option("--wait", metavar="DURATION", help="How long to wait for a running daemon to stop, such as 5m."),
    ] = "",
) -> None:
    """Copy the daemon's state into an empty store.

    Copies pool state, pauses, switches, history and requests. The source is not modified.
    """
    import asyncio

    from monitor.store.copying import copy_store, is_empty
    from monitor.system.clock import SystemClock

    old, new = (_place(text, kubeconfig, context, in_cluster=in_cluster) for text in (source, target))
    if in_cluster:
        # No warning between two files: the Helm chart passes it for every copy.
        warn_ignored("--in-cluster uses the pod's service account", kubeconfig=kubeconfig, context=context)
    if old.kubernetes is None and new.kubernetes is None:
        warn_ignored("both stores are files", kubeconfig=kubeconfig, context=context)
    if old == new:
        raise UsageError(f"the source and destination are the same store: {source}")
    clock = SystemClock()
    if once and not asyncio.run(is_empty(new, clock)):
        typer.echo(f"{target} is not empty; nothing was copied")
        return
    limit = duration(wait, "--wait") if wait else 0.0
    before, after = asyncio.run(copy_store(old, new, clock, wait=limit))
    typer.echo(f"copied from {source} to {target}: {_summary(after)}")
    if lost := _left_out(before, after):
        typer.echo(f"skipped (too old or too large): {lost}")


def _place(text: str, kubeconfig: Path | None, context: str, *, in_cluster: bool) -> "StoreSettings":
    from monitor.model.settings import ManagementAccess, StoreSettings

    if not text.startswith("kubernetes:"):
        return StoreSettings(sqlite=str(Path(text).expanduser().absolute()))
    found = _KUBERNETES.fullmatch(text)
    if found is None:
        raise UsageError(f"expected kubernetes:NAMESPACE/NAME, found {text}")
    path = str(kubeconfig.expanduser().absolute()) if kubeconfig else ""
    return StoreSettings(kubernetes=ManagementAccess(found[1], found[2], path, context, in_cluster=in_cluster))


def _summary(contents: "Contents") -> str:
    return ", ".join(count(len(values), noun, plural) for noun, plural, values in _parts(contents))


def _left_out(before: "Contents", after: "Contents") -> str:
    lost = [
        count(len(old) - len(new), noun, plural)
        for (noun, plural, old), (_, _, new) in zip(_parts(before), _parts(after), strict=True)
        if len(old) > len(new)
    ]
    return ", ".join(lost)


def _parts(contents: "Contents") -> tuple[tuple[str, str, tuple[object, ...]], ...]:
    return (
        ("pool", "", contents.pools),
        ("switch", "switches", contents.intents),
        ("history entry", "history entries", contents.history),
        ("request", "", contents.requests),
        ("pause", "", contents.pauses),
        ("proposal", "", contents.proposals),
    )
