"""Play one scenario with commentary, with the daemon as a separate process."""

import asyncio
import json
import time
from collections import deque

from rich.console import Console
from rich.table import Table

from monitor.config.units import parse_duration
from monitor.demo.environment import BLIND, REQUEST_TIMEOUT, TOO_BUSY, Stage, set_stage
from monitor.demo.narrator import POLL_EVERY, Narrator, NotSeen
from monitor.demo.scenario.expectations import Judge, Milestone, findings, is_actionable
from monitor.demo.scenario.schema import Event, InstallationKind, Scenario, library, read
from monitor.model.errors import ConfigError
from monitor.status.schema import StatusDocument

TIMEOUT = 60.0
"""Seconds that world and daemon have to settle, in addition to the scenario's ``settle``."""


def listing() -> Table:
    """Return a table of all included scenarios."""
    table = Table(box=None, pad_edge=False)
    for title in ("ID", "TITLE", "EXPECTED"):
        table.add_column(title, overflow="fold")
    for path in library().values():
        scenario = read(path)
        table.add_row(scenario.id, scenario.title, outcome(scenario))
    return table


def outcome(scenario: Scenario) -> str:
    """Return a short description of the expected outcome."""
    if scenario.expect.refused:
        return "configuration rejected"
    if scenario.expect.switches:
        return ", ".join(one.kind for one in scenario.expect.switches)
    if scenario.allow.switches:
        return "any switch (checks job impact)"
    blocks = sorted({block for one in scenario.expect.decided for block in one.blocks})
    if blocks:
        return f"no switch: {', '.join(blocks)}"
    return "no switch" if scenario.expect.found else "no findings, no switch"


async def play(scenario: Scenario, console: Console, *, speed: float, port: int) -> bool:
    """Play a scenario, and return whether all expectations were met and nothing forbidden happened."""
    try:
        async with set_stage(speed, port, scenario.fleet) as stage:
            run = ScenarioRun(scenario, stage, console, speed)
            try:
                played = await run.play()
            except NotSeen as error:
                console.print(f"\n{error}", style="red", markup=False, soft_wrap=True)
                played = False
            finally:
                await run.end()
            if not played and stage.busy and BLIND not in {one.code for one in scenario.expect.found}:
                console.print(f"\n{TOO_BUSY}", markup=False, soft_wrap=True)
            return played
    except ConfigError as error:
        console.print(f"Configuration rejected: {error}", markup=False, soft_wrap=True)
        return bool(scenario.expect.refused) and scenario.expect.refused in str(error)


class ScenarioRun:
    """Runs one scenario on a ``Stage``."""

    def __init__(self, scenario: Scenario, stage: Stage, console: Console, speed: float) -> None:
        self._scenario = scenario
        self._stage = stage
        self._console = console
        self._speed = speed
        self._narrator = Narrator(stage, console)
        # The time of real requests is not divided by the speed, so each limit is extended by a few timeouts.
        self._judge = Judge(scenario, scale=speed, slack=4 * REQUEST_TIMEOUT * speed)
        self._answers: dict[str, str] = {}
        self._asking: set[asyncio.Task[None]] = set()

    async def play(self) -> bool:
        """Let the world settle, run the timeline, and print the differences from the expectations."""
        scenario, narrator = self._scenario, self._narrator
        narrator.act(f"{scenario.id}: {scenario.title}")
        narrator.note(scenario.why)
        narrator.note(f"Status page: {self._stage.url}/")
        if scenario.never.paged or scenario.expect.helped_within:
            narrator.note("The demo has no notification receiver, so it doesn't check paging.")
        if scenario.expect.refused:
            self._console.print("The configuration was accepted, but should have been rejected.", style="red")
            return False
        settle = parse_duration(scenario.settle) / self._speed
        await asyncio.sleep(settle)
        status = await narrator.until("The simulation reached a steady state", self._settled, within=TIMEOUT)
        self._judge.begin(status, self._stage.world)
        await self._run_timeline()
        wrong = self._judge.verdict(self._stage.world, self._answers)
        if wrong:
            self._console.print("\n[bold red]Scenario failed:[/]")
            for one in wrong:
                self._console.print(f"  {one}", markup=False, soft_wrap=True)
            return False
        self._console.print("\n[bold green]Scenario passed.[/] All expectations were met.")
        return True

    async def end(self) -> None:
        """Cancel the operators' commands that are still running."""
        for task in self._asking:
            task.cancel()
        await asyncio.gather(*self._asking, return_exceptions=True)

    def _settled(self, status: StatusDocument) -> StatusDocument | None:
        installation = self._scenario.fleet.installation
        # An installation may discover pools, and those have no stored state.
        adopted = installation is not None or all(pool.epoch is not None for pool in status.pools)
        early = [one for one in findings(status) if is_actionable(one) and one.code not in self._scenario.settled]
        gates = [member.actual for pool in status.pools for member in pool.members]
        gates_read = "unknown" not in gates or installation is InstallationKind.QUICK_START  # it has no token
        return status if status.leader and status.pools and adopted and gates_read and not early else None

    async def _run_timeline(self) -> None:
        events, began = deque(self._scenario.events), time.monotonic()
        lasts = parse_duration(self._scenario.lasts)
        while (elapsed := (time.monotonic() - began) * self._speed) < lasts:
            while events and events[0].at <= elapsed:
                await self._happen(events.popleft())
            status = await self._stage.status()
            for milestone in self._judge.see(status) if status is not None else ():
                self._announce(milestone)
            await asyncio.sleep(POLL_EVERY)
        if self._scenario.expect.switches and self._judge.unmet():
            await self._wait_for_remaining()
        if self._asking:
            await asyncio.wait(self._asking, timeout=4 * REQUEST_TIMEOUT)

    async def _wait_for_remaining(self) -> None:
        """Wait a few request timeouts longer for expectations that are not met yet."""
        try:
            await self._narrator.until("the remaining expectations", self._done, within=4 * REQUEST_TIMEOUT, quiet=True)
        except NotSeen:
            return

    def _done(self, status: StatusDocument) -> bool | None:
        for milestone in self._judge.see(status):
            self._announce(milestone)
        return not self._judge.unmet() or None

    async def _happen(self, event: Event) -> None:
        self._narrator.change(event.text)
        faults = self._stage.world.faults
        match event.does:
            case "fault":
                faults.start(event.what, **event.arguments)
            case "clear":
                faults.clear(event.what, **event.arguments)
            case "ask":
                self._asking.add(asyncio.create_task(self._ask(event)))
            case "daemon" if event.what == "restarted":
                await self._stage.restart()
            case "daemon":
                await self._stage.double()

    async def _ask(self, event: Event) -> None:
        arguments = [str(event.arguments["target"])] if "target" in event.arguments else []
        for key, value in event.arguments.items():
            if key == "for":
                arguments += ["--for", f"{parse_duration(str(value)) / self._speed:g}s"]
            elif key != "target":
                arguments += [f"--{key}", str(value)]
        if event.what in {"switchover", "failover", "drain", "resume", "undo"}:
            arguments.append("--yes")
        _, printed = await self._stage.command(event.what, *arguments, "-o", "json")
        try:
            reply = json.loads(printed[printed.index("{") :])
        except ValueError:
            self._narrator.note(printed)
            return
        self._answers[event.what] = reply["code"]
        self._narrator.note(f"{event.what}: {reply['code']}: {reply['answer']}")

    def _announce(self, milestone: Milestone) -> None:
        if milestone.finding is not None:
            self._narrator.passed(milestone.text)
            self._narrator.finding(milestone.finding)
            return
        self._narrator.passed(milestone.text)
        for block in milestone.decision.blocks if milestone.decision else ():
            self._narrator.note(f"blocked by {block.code}: {block.sentence}")
        if milestone.switch is not None:
            self._narrator.report(f"{milestone.switch.id}: {milestone.switch.reason}")
