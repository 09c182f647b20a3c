"""Commands that the leader carries out: switches, pauses, approvals, and the search for stranded jobs."""

import re
import time
from datetime import UTC, datetime, timedelta
from typing import Annotated

import typer

from monitor.cli.options import (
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

FromOption = Annotated[
    str, typer.Option("--from", metavar="CLUSTER", help="Cluster to move away from. Required if several are active.")
]
AtOption = Annotated[
    str,
    typer.Option(
        "--at",
        metavar="TIME",
        help="Schedule for later: +2h, 22:00 (next occurrence, UTC) or 2026-03-01T22:00Z. Safety checks run at that"
        " time.",
    ),
]
SWITCHOVER_FORCE = "Skip the target's readiness checks, and proceed even if pools that share the gate are cut off."
DrainOption = Annotated[bool, typer.Option("--wait-drain", help="Wait for running jobs on the source to finish.")]


def switchover(
    target: Annotated[str, typer.Argument(help="Pool, cluster or region to switch over.")] = "",
    to: Annotated[str, typer.Option("--to", metavar="NAME", help="Cluster or region to switch to.")] = "",
    source: FromOption = "",
    back: Annotated[
        str, typer.Option("--back", metavar="ID", help="Fail back by reversing the switch with this ID.")
    ] = "",
    overflow: Annotated[bool, typer.Option("--overflow", help="Open a standby alongside the active cluster.")] = False,
    end_overflow: Annotated[
        bool, typer.Option("--end-overflow", help="Close the standby and stop shedding load.")
    ] = False,
    period: Annotated[
        str,
        typer.Option(
            "--for",
            metavar="DURATION",
            help="How long before the daemon may reverse --overflow or --end-overflow. Default: 1h.",
        ),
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
    """Move a pool, cluster or region as a planned change, or fail back.

    Opens the target, closes the source, and verifies that a job starts on the target. To fail back, use --back ID.
    """
    arguments = _arguments(reason=reason, force=force, at=at, wait=wait_drain)
    if overflow or end_overflow:
        if not target or back or source or (end_overflow and (overflow or to)) or (overflow and force):
            raise UsageError(
                "invalid combination of options. Use switchover POOL --overflow [--to CLUSTER] or switchover POOL"
                " --end-overflow [--force]"
            )
        verb = Verb.OVERFLOW if overflow else Verb.OVERFLOW_END
        arguments["to"] = to
        if period:
            arguments["until"] = str(float(arguments.get("at", time.time())) + duration(period, "--for"))
    elif period:
        raise UsageError("--for requires --overflow or --end-overflow")
    elif back:
        if target or to or source:
            raise UsageError("--back can't be combined with a target, --to or --from")
        verb, target = Verb.FAILBACK, back
    elif not target or not to:
        raise UsageError(
            "specify what to move and where: arc-monitor switchover POOL --to CLUSTER. To fail back, use --back ID"
        )
    else:
        verb = Verb.SWITCHOVER
        arguments |= {"to": to, "from": source}
    act(config, verb, target, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def failover(
    target: Annotated[str, typer.Argument(help="Pool, cluster or region to fail over.")],
    to: Annotated[
        str, typer.Option("--to", metavar="NAME", help="Cluster or region to fail over to. Default: a ready standby.")
    ] = "",
    source: FromOption = "",
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    force: Annotated[
        bool, typer.Option("--force", help="Proceed even if pools that share the gate are cut off.")
    ] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Fail over now, without waiting for an outage to be confirmed.

    The source stays disabled until you fail back or resume it. With --to, the target's readiness checks are skipped
    too.
    """
    arguments = _arguments(reason=reason, force=force) | {"to": to, "from": source}
    act(config, Verb.FAILOVER, target, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def drain(
    target: Annotated[str, typer.Argument(help="Cluster, region or POOL@CLUSTER to drain.")],
    period: Annotated[
        str, typer.Option("--for", metavar="DURATION", help="Resume automatically after this long, such as 4h.")
    ] = "",
    at: AtOption = "",
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    wait: Annotated[bool, typer.Option("--wait", help="Wait for running jobs to finish.")] = False,
    force: Annotated[
        bool, typer.Option("--force", help="Drain even if that leaves a pool with nowhere to run jobs.")
    ] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Stop sending new jobs to a cluster, region or scale set.

    It stays disabled until you resume it or --for expires. Running jobs are not interrupted. Requires --reason.
    """
    if not reason.strip():
        raise UsageError("drain requires --reason, so that the on-call engineer can see why")
    arguments = _arguments(reason=reason, force=force, at=at, wait=wait)
    if period:
        began = float(arguments.get("at", time.time()))
        arguments["until"] = str(began + duration(period, "--for"))
    act(config, Verb.DRAIN, target, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def resume(
    target: Annotated[str, typer.Argument(help="Cluster, region or POOL@CLUSTER to re-enable.")],
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    force: Annotated[
        bool, typer.Option("--force", help="Resume even if it isn't ready or its gate was edited. The edits are kept.")
    ] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Re-enable a cluster, region or scale set after a drain or failover.

    Its gate is restored, unless another cluster has taken over.
    """
    arguments = _arguments(reason=reason, force=force)
    act(config, Verb.RESUME, target, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def undo(
    switch: Annotated[str, typer.Argument(help="Switch ID, as shown by history. A switch in progress is rolled back.")],
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    force: Annotated[
        bool, typer.Option("--force", help="Undo even if a scale set that would reopen isn't ready.")
    ] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Undo a switch by restoring the gates that it changed.

    Fails if another user or program has edited those gates since the switch.
    """
    arguments = _arguments(reason=reason, force=force)
    act(config, Verb.UNDO, switch, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def drill(
    pool: Annotated[str, typer.Argument(help="Pool to test.")],
    to: Annotated[
        str, typer.Option("--to", metavar="NAME", help="Standby cluster to test. Default: the next failover target.")
    ] = "",
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Test a standby with a real job.

    Opens the standby alongside the active cluster, waits for a job to start on it, and then closes it again.
    """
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
        raise UsageError(f"--at: {text} is more than a year from now")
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


PoolArgument = Annotated[str, typer.Argument(help="Pool name. Default: all pools.")]


def pause(
    pool: PoolArgument = "",
    period: Annotated[
        str, typer.Option("--for", metavar="DURATION", help="How long to pause, such as 30m or 2h.")
    ] = "1h",
    reason: ReasonOption = "",
    config: ConfigOption = None,
    by: AsOption = "",
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 60.0,
) -> None:
    """Pause automation for one pool or all pools.

    Monitoring continues. Requires --reason.
    """
    if not reason.strip():
        raise UsageError("pause requires --reason, so that the on-call engineer can see why")
    until = time.time() + duration(period, "--for")
    arguments = {"until": str(until), "reason": reason}
    if not (pool or yes or dry_run):
        # No plan is requested, so that a pause can be stored even while no daemon is running.
        typer.echo("This will pause automation for all pools.", err=True)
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
    """Resume automation after a pause.

    Without a pool, this lifts the pause that applies to all pools.
    """
    act(config, Verb.UNPAUSE, pool, {}, yes=yes or bool(pool), dry_run=dry_run, output=output, timeout=timeout, by=by)


def approve(
    proposal: Annotated[str, typer.Argument(help="Proposal ID, as shown by status.")],
    config: ConfigOption = None,
    by: AsOption = "",
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 1800.0,
) -> None:
    """Approve a proposed switch and start it."""
    act(config, Verb.APPROVE, proposal, {}, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)


def deny(
    proposal: Annotated[str, typer.Argument(help="ID of a proposal or scheduled request, as shown by status.")],
    config: ConfigOption = None,
    by: AsOption = "",
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 60.0,
) -> None:
    """Reject a proposed switch, or cancel a scheduled request.

    A rejected switch is not proposed again until the proposal expires. Scheduled requests are those made with --at.
    """
    ask(config, Verb.DENY, proposal, {}, dry_run=dry_run, output=output, timeout=timeout, by=by)


def stranded(
    target: Annotated[str, typer.Argument(help="Pool, cluster, region or POOL@CLUSTER. Default: all.")] = "",
    config: ConfigOption = None,
    by: AsOption = "",
    rescue: Annotated[
        bool,
        typer.Option(
            "--rescue", help="Cancel and re-run the runs that pass the safety checks and automation.rescue_* limits."
        ),
    ] = False,
    yes: YesOption = False,
    dry_run: DryRunOption = False,
    output: OutputOption = Output.TABLE,
    timeout: WaitOption = 600.0,
) -> None:
    """List stranded jobs and the commands to re-run them.

    A job is stranded when it is assigned to a scale set that won't run it.
    """
    if rescue:
        arguments = {"rescue": "true"}
        act(config, Verb.STRANDED, target, arguments, yes=yes, dry_run=dry_run, output=output, timeout=timeout, by=by)
    ask(config, Verb.STRANDED, target, {}, output=output, timeout=timeout, by=by)
