"""Commands that the leader carries out: switches, pauses, approvals, and the search for stranded jobs."""

import re
import time
from datetime import UTC, datetime, timedelta
from typing import Annotated

import typer

from monitor.cli.options import (
    ACT,
    LOOK,
    AsOption,
    ConfigOption,
    DryRunOption,
    Output,
    OutputOption,
    ReasonOption,
    UsageError,
    WaitOption,
    YesOption,
)
from monitor.cli.submit import act, ask, confirm, duration
from monitor.model.request import Verb

FromOption = Annotated[str, typer.Option("--from", help="cluster to leave, if several are open")]
AtOption = Annotated[
    str,
    typer.Option("--at", help="start time: +2h, 22:00 (UTC, the next one) or 2026-03-01T22:00Z; checks run then"),
]
SWITCHOVER_FORCE = "skip the readiness checks of the target, and leave pools behind the same gate without one"
DrainOption = Annotated[bool, typer.Option("--wait-drain", help="wait until the running jobs at the source have ended")]


def register(app: typer.Typer) -> None:
    """Add the commands to the root."""
    for command in (switchover, failover, drain, resume, undo, drill, pause, unpause, approve, deny):
        app.command(rich_help_panel=ACT)(command)
    app.command(rich_help_panel=LOOK)(stranded)


def switchover(
    target: Annotated[str, typer.Argument(help="pool, cluster or region to move")] = "",
    to: Annotated[str, typer.Option("--to", help="target cluster or region")] = "",
    source: FromOption = "",
    back: Annotated[str, typer.Option("--back", help="id of the switch to reverse (failback)")] = "",
    overflow: Annotated[
        bool, typer.Option("--overflow", help="open a standby and leave the active member open")
    ] = False,
    end_overflow: Annotated[
        bool, typer.Option("--end-overflow", help="close the standby again, and stop shedding load")
    ] = False,
    lasting: Annotated[
        str, typer.Option("--for", help="time before the daemon may reverse --overflow or --end-overflow; default: 1h")
    ] = "",
    at: AtOption = "",
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    wait_drain: DrainOption = False,
    force: Annotated[bool, typer.Option("--force", help=SWITCHOVER_FORCE)] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Move a pool, a cluster or a region: open the target, shut the source, verify; --back ID fails back."""
    arguments = _arguments(reason=reason, force=force, at=at, wait=wait_drain)
    if overflow or end_overflow:
        if not target or back or source or (end_overflow and (overflow or to)) or (overflow and force):
            raise UsageError(
                "use switchover POOL --overflow [--to CLUSTER] or switchover POOL --end-overflow [--force]"
            )
        verb = Verb.OVERFLOW if overflow else Verb.OVERFLOW_END
        arguments["to"] = to
        if lasting:
            arguments["until"] = str(float(arguments.get("at", time.time())) + duration(lasting, "--for"))
    elif lasting:
        raise UsageError("--for needs --overflow or --end-overflow")
    elif back:
        if target or to or source:
            raise UsageError("--back names the switch to reverse; it can't be combined with a target, --to or --from")
        verb, target = Verb.FAILBACK, back
    elif not target or not to:
        raise UsageError("name what to move and the target: arc-monitor switchover POOL --to CLUSTER, or --back ID")
    else:
        verb = Verb.SWITCHOVER
        arguments |= {"to": to, "from": source}
    act(config, verb, target, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def failover(
    target: Annotated[str, typer.Argument(help="pool, cluster or region to leave at once")],
    to: Annotated[str, typer.Option("--to", help="target cluster or region; default: a ready one")] = "",
    source: FromOption = "",
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    force: Annotated[bool, typer.Option("--force", help="also leave pools behind the same gate without one")] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Force a switch without evidence of a fault, and fence the source; with --to, skip readiness checks too."""
    arguments = _arguments(reason=reason, force=force) | {"to": to, "from": source}
    act(config, Verb.FAILOVER, target, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def drain(
    target: Annotated[str, typer.Argument(help="member (pool@cluster), cluster or region")],
    lasting: Annotated[
        str, typer.Option("--for", help="lift the fence automatically after this time, such as 4h")
    ] = "",
    at: AtOption = "",
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    wait: Annotated[bool, typer.Option("--wait", help="wait until the running jobs have ended")] = False,
    force: Annotated[bool, typer.Option("--force", help="drain even if a pool has no other open gate")] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Shut a member, a cluster or a region and keep it shut until it is resumed or the time is over."""
    if not reason.strip():
        raise UsageError("drain needs --reason, for the operators on call")
    arguments = _arguments(reason=reason, force=force, at=at, wait=wait)
    if lasting:
        began = float(arguments.get("at", time.time()))
        arguments["until"] = str(began + duration(lasting, "--for"))
    act(config, Verb.DRAIN, target, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def resume(
    target: Annotated[str, typer.Argument(help="drained or fenced member (pool@cluster), cluster or region")],
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    force: Annotated[
        bool, typer.Option("--force", help="resume even if it is not ready or its gate was changed (changes are kept)")
    ] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Lift a drain or a fence, and restore the gate unless another member has taken over."""
    arguments = _arguments(reason=reason, force=force)
    act(config, Verb.RESUME, target, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def undo(
    switch: Annotated[str, typer.Argument(help="id of the switch, as shown by history; a running one is rolled back")],
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    force: Annotated[bool, typer.Option("--force", help="undo even if a member that opens again is not ready")] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Restore every gate of a switch to its previous state, unless others have changed it since."""
    arguments = _arguments(reason=reason, force=force)
    act(config, Verb.UNDO, switch, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def drill(
    pool: Annotated[str, typer.Argument(help="pool whose standby to test")],
    to: Annotated[str, typer.Option("--to", help="cluster of the standby; default: the next target")] = "",
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Open the standby in addition to the active member, wait for a job to start there, and shut it again."""
    arguments = _arguments(reason=reason) | {"to": to}
    act(config, Verb.DRILL, pool, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def instant(text: str, now: float) -> float:
    """Return seconds since the epoch for ``+2h``, ``22:00`` (UTC, the next one) or an ISO 8601 time (default UTC).

    Raises:
        UsageError: the text is none of these, in the past, or more than a year ahead.
    """
    at = _instant(text, now)
    if at <= now:
        raise UsageError(f"--at: {text} is in the past")
    if at > now + timedelta(days=365).total_seconds():
        raise UsageError(f"--at: {text} is more than a year ahead")
    return at


def _instant(text: str, now: float) -> float:
    if text.startswith("+"):
        return now + duration(text[1:], "--at")
    today = datetime.fromtimestamp(now, UTC)
    try:
        if re.fullmatch(r"\d{1,2}:\d{2}", text):
            hours, minutes = map(int, text.split(":"))
            found = today.replace(hour=hours, minute=minutes, second=0, microsecond=0)
            return (found if found > today else found + timedelta(days=1)).timestamp()
        parsed = datetime.fromisoformat(text)
    except ValueError:
        raise UsageError(f"--at: expected +2h, 22:00 or 2026-03-01T22:00Z, found {text!r}") from None
    return (parsed if parsed.tzinfo else parsed.replace(tzinfo=UTC)).timestamp()


def _arguments(*, reason: str = "", force: bool = False, at: str = "", wait: bool = False) -> dict[str, str]:
    found = {"reason": reason, "force": str(force).lower()}
    if at:
        found["at"] = str(instant(at, time.time()))
    if wait:
        found["wait"] = "true"
    return found


PoolArgument = Annotated[str, typer.Argument(help="pool; default: all pools")]


def pause(
    pool: PoolArgument = "",
    lasting: Annotated[str, typer.Option("--for", help="duration of the pause, such as 30m or 2h")] = "1h",
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 60.0,
) -> None:
    """Pause automation of one or all pools; monitoring continues."""
    if not reason.strip():
        raise UsageError("pause needs --reason, for the operators on call")
    until = time.time() + duration(lasting, "--for")
    arguments = {"until": str(until), "reason": reason}
    if not (pool or yes or dry_run):
        # No plan is requested, so that a pause can be stored even while no daemon is running.
        typer.echo("This pauses the automation of all pools.", err=True)
        confirm()
    ask(config, Verb.PAUSE, pool, arguments, dry_run=dry_run, output=output, timeout=timeout, by=by)


def unpause(
    pool: PoolArgument = "",
    config: ConfigOption = None,
    by: AsOption = "",
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 60.0,
) -> None:
    """End the pause of a pool, or the pause of all pools."""
    act(config, Verb.UNPAUSE, pool, {}, yes=yes or bool(pool), dry_run=dry_run, output=output, timeout=timeout, by=by)


def approve(
    proposal: Annotated[str, typer.Argument(help="id of the proposal, as shown by status")],
    config: ConfigOption = None,
    by: AsOption = "",
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Start a proposed switch."""
    act(config, Verb.APPROVE, proposal, {}, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def deny(
    proposal: Annotated[str, typer.Argument(help="id of the proposal, as shown by status, or of a scheduled request")],
    config: ConfigOption = None,
    by: AsOption = "",
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 60.0,
) -> None:
    """Refuse a proposed switch until its proposal expires, or withdraw a request scheduled with --at."""
    ask(config, Verb.DENY, proposal, {}, dry_run=dry_run, output=output, timeout=timeout, by=by)


def stranded(
    target: Annotated[str, typer.Argument(help="pool, member (pool@cluster), cluster or region; default: all")] = "",
    config: ConfigOption = None,
    by: AsOption = "",
    rescue: Annotated[
        bool,
        typer.Option("--rescue", help="cancel and re-run their workflow runs, within the automation.rescue_* limits"),
    ] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 600.0,
) -> None:
    """List jobs that will not run where they are assigned, with the commands that re-run them."""
    if rescue:
        arguments = {"rescue": "true"}
        act(config, Verb.STRANDED, target, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)
    ask(config, Verb.STRANDED, target, {}, output=output, timeout=timeout, by=by)
