"""Play the demo's story or a scenario, and report whether every step was seen."""

import asyncio
import signal
import sys
from contextlib import suppress

from rich.console import Console

from monitor.assess.checks import FENCE
from monitor.decide.wording import step_label
from monitor.demo import one_cluster, scenario_player
from monitor.demo.environment import POOLS, TOO_BUSY, Stage, set_stage
from monitor.demo.narrator import WIDTH, Narrator, NotSeen, findings, found, pool, serving, switch
from monitor.demo.scenario import Scenario, named
from monitor.demo.speed import cpu_share, speed_for
from monitor.model.errors import MonitorError
from monitor.model.text import listed
from monitor.status.schema import FindingDoc, StatusDocument, SwitchDoc

HOME, AWAY = "eu-west", "us-east"
CONFLICT = ("DuplicateScaleSet", "SharedScaleSetId")


async def play_story(stage: Stage, narrator: Narrator, *, full: bool = True) -> str:
    """Play all acts, and return the id of the failover.

    Without ``full``, leave out the re-runs, which need ``rescue: auto``, and the second outage.

    Raises:
        NotSeen: an expected step did not happen in time.
    """
    await steady_state(stage, narrator)
    await conflict(stage, narrator)
    failover = await runner_outage(stage, narrator)
    if full:
        narrator.note(
            f"GitHub doesn't move jobs already assigned to {HOME}, so arc-monitor re-runs them (rescue: auto)."
        )
        await narrator.until(f"The first stranded job was re-run in {AWAY}", lambda _: _rerun(stage) or None)
    await recovery(stage, narrator)
    if full:
        await second_outage(stage, narrator)
    await failback(stage, narrator, failover)
    return failover.id


async def steady_state(stage: Stage, narrator: Narrator) -> None:
    """Wait until everything is healthy."""
    narrator.act("Normal operation")
    narrator.note(f"Two pools ({', '.join(POOLS)}) in two regions. {HOME} is active and {AWAY} is the standby.")
    narrator.note(f"Status page: {stage.url}/")
    await narrator.until("Connected to both clusters and GitHub; all pools are healthy", _all_healthy)
    await narrator.until(f"Jobs are running in {HOME}", lambda _: _running(stage, HOME) or None)
    await narrator.until("The standby passed its readiness checks", lambda status: _ready(status, AWAY) or None)


async def conflict(stage: Stage, narrator: Narrator) -> None:
    """Start a session conflict, which the daemon must explain without a switch, and clear it."""
    narrator.act("Session conflict")
    narrator.change(f"A duplicate of the linux scale set is installed in {AWAY}, in the same runner group as {HOME}")
    stage.world.faults.start("session_conflict", cluster=AWAY, scale_set="linux", victim=HOME)
    await narrator.until("Detected the conflict and its cause", lambda status: found(status, *CONFLICT))
    finding = await narrator.until("Found the 409 error in the crashing listener's log", _conflict_with_log)
    narrator.finding(finding)
    status = await narrator.now()
    decision = pool(status, "linux").decision
    epochs = [item.epoch for item in status.pools]
    await narrator.check("No failover, because jobs are still running", holds=not status.running and set(epochs) == {0})
    if decision:
        narrator.report(f"Decision ({decision.kind}): {decision.sentence}")
    narrator.change("The duplicate scale set is uninstalled")
    stage.world.faults.clear("session_conflict")
    await narrator.until("The conflict is resolved", lambda status: not found(status, *CONFLICT) or None)


async def runner_outage(stage: Stage, narrator: Narrator) -> SwitchDoc:
    """Make a region accept jobs that it can't run, and wait for the failover."""
    narrator.act("Runner outage")
    narrator.change(f"Runner pods in {HOME} become unschedulable, but its listeners keep accepting jobs")
    stage.world.faults.start("runners_pending", cluster=HOME)
    overflow = await narrator.until(
        "Opened the standby for overflow while the outage is being confirmed",
        lambda status: _ended(status, "overflow", len(POOLS)),
    )
    narrator.report(f"Overflow to {', '.join(overflow.target)} ({overflow.id}): {overflow.reason}")
    finding = await narrator.until("Diagnosed the outage", _runners_pending)
    narrator.finding(finding)
    status = await narrator.until("Failover is pending until its safety checks pass", _blocked)
    decision = pool(status, "linux").decision
    for block in decision.blocks if decision else []:
        narrator.note(f"blocked by {block.code}: {block.sentence}")
    begun = await narrator.until("Failover started", lambda status: switch(status, "failover"))
    narrator.report(f"Moving {listed(begun.pools)} from {listed(begun.source)} to {listed(begun.target)} ({begun.id})")
    done = await narrator.until("Failover complete", lambda status: _ended(status, "failover", len(POOLS)))
    _steps(narrator, done)
    await narrator.until(
        f"GitHub now routes new jobs to {AWAY} only",
        lambda status: all(serving(status, name) == {AWAY} for name in POOLS) or None,
    )
    await narrator.until(f"Jobs are running in {AWAY}", lambda _: _running(stage, AWAY) or None)
    return done


async def recovery(stage: Stage, narrator: Narrator) -> None:
    """Repair the region, which becomes a standby."""
    narrator.act("Recovery")
    narrator.change(f"Runner pods in {HOME} become schedulable again")
    stage.world.faults.clear("runners_pending")
    status = await narrator.until(f"{HOME} is healthy again", lambda status: _healthy(status, HOME))
    fenced = all(member.role == "fenced" for item in status.pools for member in item.members if member.cluster == HOME)
    await narrator.check(f"{HOME} is a standby until an operator fails back", holds=fenced)
    finding = found(status, "ReturnedMember", "FencedMemberReturned")
    if finding:
        narrator.finding(finding)


async def second_outage(stage: Stage, narrator: Narrator) -> None:
    """Make the region that took over fail too; the recovered region must reopen without an operator."""
    narrator.act("Second outage")
    narrator.change(f"Now runner pods in {AWAY} become unschedulable")
    stage.world.faults.start("runners_pending", cluster=AWAY)
    await narrator.until(
        f"Reopened {HOME} without waiting for an operator or the cool-down",
        lambda status: all(HOME in serving(status, name) for name in POOLS) or None,
    )
    began = stage.world.now
    await narrator.until(f"Jobs are starting in {HOME}", lambda _: _started_since(stage, HOME, began) or None)
    narrator.change(f"Runner pods in {AWAY} become schedulable again")
    stage.world.faults.clear("runners_pending")
    await narrator.until("no switch is running", lambda status: not status.running or None, quiet=True)


async def failback(stage: Stage, narrator: Narrator, failover: SwitchDoc) -> None:
    """Request the failback by command, as an operator does."""
    narrator.act("Planned failback")
    await narrator.until(
        f"{HOME} passed its readiness checks", lambda status: _ready(status, HOME, fenced=True) or None
    )
    narrator.change(f"$ arc-monitor switchover --back {failover.id} --yes")
    command = ("switchover", "--back", failover.id, "--yes", "--reason", "region has recovered")
    code, printed = await stage.command(*command)
    # While its first runners start, a reopened cluster can be unready for one poll, and the command is then refused.
    if code != 0:
        await narrator.until("ready again", lambda status: _ready(status, HOME, fenced=True) or None, quiet=True)
        code, printed = await stage.command(*command)
    for line in printed.splitlines():
        narrator.note(line)
    await narrator.check("The command succeeded", holds=code == 0)
    await narrator.until(
        f"{HOME} is active again and {AWAY} is back on standby",
        lambda status: all(serving(status, name) == {HOME} for name in POOLS) or None,
    )
    await narrator.until(f"Jobs are running in {HOME} again", lambda _: _running(stage, HOME) or None)
    await narrator.until("All pools are healthy", _all_healthy)


def _all_healthy(status: StatusDocument) -> StatusDocument | None:
    members = [member for item in status.pools for member in item.members]
    known = all(member.actual in {"open", "shut"} and member.verdict.health == "healthy" for member in members)
    judged = all(item.verdict is not None and item.verdict.health == "healthy" for item in status.pools)
    adopted = all(item.epoch is not None for item in status.pools)
    return status if known and judged and adopted and status.leader and not actionable_findings(status) else None


def actionable_findings(status: StatusDocument) -> list[str]:
    """Return the codes of the findings that require a reaction."""
    return [item.code for item in findings(status) if item.reaction != "none" and item.severity != "info"]


def _conflict_with_log(status: StatusDocument) -> FindingDoc | None:
    """Return the conflict's finding once its evidence contains the listener's last log line with the 409."""
    finding = found(status, *CONFLICT)
    return finding if finding and any("409" in item.text for item in finding.evidence) else None


def _runners_pending(status: StatusDocument) -> FindingDoc | None:
    finding = found(status, "RunnersPending")
    return finding if finding and finding.reaction.startswith("switch") else None


def _blocked(status: StatusDocument) -> StatusDocument | None:
    decision = pool(status, "linux").decision
    return status if status.running or (decision and decision.source and decision.blocks) else None


def _ended(status: StatusDocument, kind: str, pools: int) -> SwitchDoc | None:
    """Return the newest completed switch of this kind once such switches have covered all pools."""
    done = [item for item in status.switches if item.kind == kind and item.outcome == "done"]
    moved = {name for item in done for name in item.pools}
    return max(done, key=lambda item: item.created_at) if len(moved) >= pools else None


def _healthy(status: StatusDocument, cluster: str) -> StatusDocument | None:
    members = [member for item in status.pools for member in item.members if member.cluster == cluster]
    return status if all(member.verdict.seen == "healthy" for member in members) else None


def _ready(status: StatusDocument, cluster: str, *, fenced: bool = False) -> bool:
    members = [member for item in status.pools for member in item.members if member.cluster == cluster]
    return all(
        all(check.passed or (fenced and check.name == FENCE) for check in member.checks) and member.checks
        for member in members
    )


def _running(stage: Stage, cluster: str) -> bool:
    return stage.world.jobs.counts(cluster).running > 0


def _started_since(stage: Stage, cluster: str, at: float) -> bool:
    return any(job.cluster == cluster and (job.started_at or 0.0) >= at for job in stage.world.jobs.all())


def _rerun(stage: Stage) -> bool:
    """Return whether a re-run has started in the standby."""
    return any(job.attempt > 1 and job.cluster == AWAY and job.started_at for job in stage.world.github.jobs.all())


def _steps(narrator: Narrator, done: SwitchDoc) -> None:
    for step in done.steps:
        narrator.note(f"{step_label(step.name)}: {step.text}")
        for call in step.calls:
            narrator.note(f"  {call}")


def show_scenarios() -> None:
    """Print the scenarios that are included in the program."""
    _console().print(scenario_player.listing())


def play(
    *, speed: float | None, serve: bool, port: int, scenario: str = "", report: bool = False, day: bool = False
) -> bool:
    """Play the story or a scenario, and return whether every step was seen.

    Args:
        speed: all durations of the world and of the configuration are divided by this; None to choose it.
        serve: keep the world and the status page up afterwards, until SIGINT or SIGTERM.
        port: of the status page; 0 for a free one.
        scenario: id or file of a scenario; empty for the story.
        report: print the incident report of the failover at the end.
        day: play an ordinary day with one cluster instead of the story.

    Raises:
        BadScenario: the scenario does not exist or is invalid.
        SystemExit: a signal ended it early; the status is 128 plus the signal's number, as in shells.
    """
    chosen = named(scenario) if scenario else None
    speed = speed or speed_for(cpu_share())
    ended_by = [signal.SIGINT]
    try:
        return asyncio.run(_play(speed, chosen, ended_by, serve=serve, port=port, report=report, day=day))
    except (KeyboardInterrupt, asyncio.CancelledError):
        _console().print(f"\nDemo interrupted by {ended_by[-1].name}.")
        raise SystemExit(128 + ended_by[-1]) from None


async def _play(
    speed: float,
    scenario: Scenario | None,
    ended_by: list[signal.Signals],
    *,
    serve: bool,
    port: int,
    report: bool,
    day: bool,
) -> bool:
    """Play the story or scenario; a signal that ends it is appended to ``ended_by``."""
    playing = asyncio.current_task()

    def end(number: signal.Signals) -> None:
        ended_by.append(number)
        if playing is not None:
            playing.cancel()

    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, end, number)
    console = _console()
    console.print(f"[bold]arc-monitor demo[/]: simulated clusters and GitHub, running at {speed:g}x speed")
    console.print(f"[dim]All times are the demo's own. In production, each takes {speed:g} times as long.[/]")
    if scenario is not None:
        return await _scenario(scenario, console, speed, port)
    async with set_stage(speed, port, one_cluster.FLEET if day else None, history=serve or day) as stage:
        narrator = Narrator(stage, console)
        try:
            if day:
                await one_cluster.play_day(stage, narrator)
            else:
                failover = await play_story(stage, narrator)
                await _report(stage, narrator, console, failover, whole=report)
        except NotSeen as error:
            console.print("\n[bold red]The demo failed.[/]")
            if stage.busy:
                console.print(TOO_BUSY, markup=False, soft_wrap=True)
            console.print(f"{error}\n\nLast lines of the daemon's log:\n{_tail(stage)}", markup=False, soft_wrap=True)
            return False
        except MonitorError as error:
            console.print(f"\n{error}", style="red", markup=False)
            return False
        console.print(f"\n[bold green]Demo complete.[/] All {len(narrator.seen)} steps passed.")
        if serve:
            console.print(f"The status page is still running at {stage.url}/ (press Ctrl+C to stop).")
            console.print("Its usage and capacity include two weeks of made-up jobs.")
            with suppress(asyncio.CancelledError):  # the normal end, by a signal
                await _forever()
    return True


async def _scenario(scenario: Scenario, console: Console, speed: float, port: int) -> bool:
    try:
        return await scenario_player.play(scenario, console, speed=speed, port=port)
    except MonitorError as error:
        console.print(f"\n{error}", style="red", markup=False, soft_wrap=True)
        return False


class _Console(Console):
    """A console that treats a closed pipe like other errors, so that world and daemon are stopped."""

    def on_broken_pipe(self) -> None:
        """Raise an error instead of exiting."""
        raise BrokenPipeError


def _console() -> Console:
    return _Console(highlight=False, width=min(Console().width, WIDTH) if sys.stdout.isatty() else WIDTH)


async def _report(stage: Stage, narrator: Narrator, console: Console, switch: str, *, whole: bool) -> None:
    narrator.act("Incident report")
    narrator.change(f"$ arc-monitor report {switch}")
    code, printed = await stage.command("report", switch)
    if whole:
        console.print(printed, markup=False, soft_wrap=True)
    else:
        narrator.note(f"The report has {len(printed.splitlines())} lines. To see it, run: arc-monitor demo --report")
    await narrator.check("Generated the incident report", holds=code == 0 and switch in printed)


def _tail(stage: Stage) -> str:
    return "\n".join(stage.log.read_text(encoding="utf-8").splitlines()[-25:])


async def _forever() -> None:
    await asyncio.Event().wait()
