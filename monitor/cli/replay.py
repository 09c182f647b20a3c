"""``arc-monitor replay`` and ``explain --if``: show the decisions for recorded or simulated cycles."""

import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from monitor.cli.options import (
    ConfigOption,
    Output,
    OutputOption,
    UsageError,
    past,
    print_data,
    print_table,
)
from monitor.model.errors import Permanent, Refused
from monitor.model.text import duration

if TYPE_CHECKING:
    from monitor.model.board import Frame
    from monitor.model.fleet import Fleet
    from monitor.model.settings import Settings
    from monitor.replay import DecisionChange


PAST = 1800.0
"""Seconds of the recording to replay before the fault, so that verdicts have their history."""

STALE_AFTER = 60.0


def what_if(settings: "Settings", faults: Sequence[str], subject: str, output: Output) -> None:
    """Print the decisions, poll by poll, if these faults existed from the next poll on.

    ``subject`` is a pool, or a member, cluster or region for the pools there; empty for all.

    Raises:
        UsageError: a fault or the subject is unknown.
        Permanent: there is no recent recording.
    """
    from monitor.replay import horizon_of, imagine, parse
    from monitor.store.recording import frames
    from monitor.terminal.replay import imagined_data, imagined_text, steps

    fleet = settings.fleet
    try:
        imagined = [parse(text, fleet) for text in faults]
    except ValueError as error:
        raise UsageError(f"--if: {error}") from None
    pools = _pools(fleet, subject)
    if not settings.recording.path:
        raise Permanent("--if requires a recording, but recording is turned off in the configuration")
    past = list(frames(settings.recording.path, since=time.time() - PAST))
    if not past:
        raise Permanent(f"nothing was recorded in the last {duration(PAST)}; is the daemon running?")
    horizon = horizon_of(fleet)
    simulated = steps(imagine(past, fleet, imagined, horizon), past[-1].at, pools)
    old = time.time() - past[-1].at
    if old > STALE_AFTER:
        typer.echo(f"arc-monitor: the recording was last updated {duration(old)} ago; is the daemon running?", err=True)
    if past[-1].snapshot.status is None and any(fault.kind == "status-page" for fault in imagined):
        typer.echo(
            "arc-monitor: the recording has no data from GitHub's status page, so a simulated incident there has no"
            " effect",
            err=True,
        )
    if output is Output.TABLE:
        print_table(imagined_text(simulated, [str(fault) for fault in imagined], past[-1].at, time.time(), horizon))
    else:
        print_data(imagined_data(simulated), output)


def _pools(fleet: "Fleet", subject: str) -> tuple[str, ...]:
    """Return the pools that a name refers to, in configuration order."""
    from monitor.decide.manual import members_named

    if not subject:
        return tuple(fleet.pools)
    try:
        named = {member.pool for member in members_named(fleet, subject)}
    except Refused:
        names = [*fleet.pools, *fleet.clusters, *sorted({one.region for one in fleet.clusters.values()})]
        known = ", ".join(dict.fromkeys(names))
        raise UsageError(f"no pool, member, cluster or region named {subject!r}. Valid names: {known}") from None
    return tuple(pool for pool in fleet.pools if pool in named)


RecordingOption = Annotated[
    Path | None,
    typer.Option("--recording", readable=False, help="Recording file to use instead of the configured one."),
]
SinceOption = Annotated[
    str,
    typer.Option(
        "--since",
        metavar="TIME",
        help="Start time: a duration such as 24h or 7d, or a timestamp such as 2026-09-21T14:00:00Z.",
    ),
]
UntilOption = Annotated[
    str,
    typer.Option(
        "--until", metavar="TIME", help="End time, in the same format as --since. Default: the end of the recording."
    ),
]


def replay(
    config: ConfigOption = None,
    policy: Annotated[
        Path | None,
        typer.Option(
            "--policy",
            readable=False,
            help="Configuration file with the policies, timing and thresholds to test. Default: --config.",
        ),
    ] = None,
    recording: RecordingOption = None,
    since: SinceOption = "",
    until: UntilOption = "",
    different: Annotated[
        bool, typer.Option("--different", help="Only show decisions that differ from the recorded ones.")
    ] = False,
    output: OutputOption = Output.TABLE,
) -> None:
    """Replay the recording to see what a policy would have done.

    Compares the resulting decisions with the recorded ones. Nothing is changed.
    """
    from monitor.cli.status_source import monitored_settings
    from monitor.replay import changes, replay_changing_frames
    from monitor.terminal.replay import replay_data, replay_table

    settings = monitored_settings(config)
    fleet = monitored_settings(policy).fleet if policy else settings.fleet
    path = str(recording) if recording else settings.recording.path
    if not path:
        raise Permanent(f"recording is turned off in {settings.source}; pass --recording FILE")
    span = _Span()
    found = [
        change
        for change in changes(replay_changing_frames(span.over(_frames(path, since, until)), fleet))
        if change.differs or not different
    ]
    if span.first is None:
        raise Permanent(f"recording {path} has no data for that period")
    eventful = {change.pool for change in found if not _idle(change)}
    found = [change for change in found if change.pool in eventful]
    if output is Output.TABLE:
        print_table(replay_table(found, seconds=span.last - span.first, cycles=span.cycles))
    else:
        print_data(replay_data(found), output)
    if missing := span.missing(fleet):
        typer.echo(f"arc-monitor: the recording has no data for {', '.join(missing)}", err=True)


@dataclass(slots=True)
class _Span:
    """Time and clusters that the replayed frames cover."""

    first: float | None = None
    last: float = 0.0
    cycles: int = 0
    clusters: set[str] = field(default_factory=set)

    def over(self, recorded: "Iterator[Frame]") -> "Iterator[Frame]":
        """Yield the frames unchanged, with a progress bar on a terminal, as a week takes minutes."""
        from rich.console import Console
        from rich.progress import Progress

        console = Console(stderr=True)
        with Progress(console=console, transient=True, disable=not console.is_terminal) as progress:
            task = progress.add_task("Replaying", total=None)
            for frame in recorded:
                if self.first is None:
                    self.first = frame.at
                    progress.update(task, total=time.time() - frame.at)
                self.last, self.cycles = frame.at, self.cycles + 1
                self.clusters.update(frame.snapshot.clusters)
                yield frame
                progress.update(task, completed=frame.at - self.first)

    def missing(self, fleet: "Fleet") -> list[str]:
        """Return the clusters of the fleet that the recording lacks."""
        return [f"cluster {name}" for name in fleet.clusters if name not in self.clusters]


def _frames(path: str, since: str, until: str) -> "Iterator[Frame]":
    from monitor.store.recording import frames

    now = time.time()
    begin = past(since, now, "--since") if since else 0.0
    end = past(until, now, "--until") if until else float("inf")
    return frames(path, since=begin, until=end)


def _idle(change: "DecisionChange") -> bool:
    from monitor.model.verdict import DecisionKind

    kinds = {change.decided.kind, change.recorded.kind if change.recorded else DecisionKind.NONE}
    return kinds == {DecisionKind.NONE}
