"""Play one scenario with commentary, with the daemon as a separate process."""

import asyncio
import json
import time
from collections import deque

from rich.console import Console
from rich.table import Table

from monitor.config.units import format_duration, parse_duration
from monitor.demo.environment import BLIND, REQUEST_TIMEOUT, TOO_BUSY, Stage, set_stage
from monitor.demo.narrator import LOOK_EVERY, Narrator, NotSeen
from monitor.demo.scenario.expectations import Judge, Sight, findings, speaks
from monitor.demo.scenario.schema import Event, Scenario, library, read
from monitor.model.errors import ConfigError
from monitor.report.document.schema import StatusDocument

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
        return "the configuration is refused"
    if scenario.expect.switches:
        return ", ".join(one.kind for one in scenario.expect.switches)
    if scenario.allow.switches:
        return "judged by its effects on users"
    blocks = sorted({block for one in scenario.expect.decided for block in one.blocks})
    if blocks:
        return f"no switch: {', '.join(blocks)}"
    return "no switch" if scenario.expect.found else "nothing at all"


async def play(scenario: Scenario, console: Console, *, speed: float, port: int) -> bool:
    """Play a scenario, and return whether all expectations were met and nothing forbidden happened."""
    try:
        async with set_stage(speed, port, scenario.fleet) as stage:
            performance = Performance(scenario, stage, console, speed)
            try:
                played = await performance.play()
            except NotSeen as error:
                console.print(f"\n{error}", style="red", markup=False, soft_wrap=True)
                played = False
            finally:
                await performance.end()
            if not played and stage.busy and BLIND not in {one.code for one in scenario.expect.found}:
                console.print(f"\n{TOO_BUSY}", markup=False, soft_wrap=True)
            return played
    except ConfigError as error:
        console.print(f"the configuration is refused: {error}", markup=False, soft_wrap=True)
        return bool(scenario.expect.refused) and scenario.expect.refused in str(error)


class Performance:
    """Runs one scenario on a ``Stage``."""

    def __init__(self, scenario: Scenario, stage: Stage, console: Console, speed: float) -> None:
        self._scenario = scenario
        self._stage = stage
        self._console = console
        self._speed = speed
        self._narrator = Narrator(stage, console, speed)
        # The time of real requests is not divided by the speed, so each limit is extended by a few timeouts.
        self._judge = Judge(scenario, scale=speed, slack=4 * REQUEST_TIMEOUT * speed)
        self._answers: dict[str, str] = {}
        self._asking: set[asyncio.Task[None]] = set()

    async def play(self) -> bool:
        """Let the world settle, run the timeline, and print the differences from the expectations."""
        scenario, narrator = self._scenario, self._narrator
        narrator.act(f"{scenario.id}: {scenario.title}")
        narrator.note(scenario.why)
        narrator.note(f"status page {self._stage.url}/")
        if scenario.never.paged or scenario.expect.helped_within:
            narrator.note("the demo has no receiver of notifications, so it does not check which pages are sent")
        if scenario.expect.refused:
            self._console.print("the configuration was accepted", style="red")
            return False
        settle = parse_duration(scenario.settle) / self._speed
        await asyncio.sleep(settle)
        status = await narrator.until("the world has settled", self._settled, within=TIMEOUT)
        self._judge.begin(status, self._stage.world)
        await self._course()
        wrong = self._judge.verdict(self._stage.world, self._answers)
        if wrong:
            self._console.print("\n[bold red]Not as expected:[/]")
            for one in wrong:
                self._console.print(f"  {one}", markup=False, soft_wrap=True)
            return False
        said = "and nothing that must not be" if scenario.never.switch or scenario.never.codes else "in its order"
        self._console.print(f"\n[bold green]Everything that was expected was seen[/], {said}.")
        return True

    async def end(self) -> None:
        """Cancel the operators' commands that are still running."""
        for task in self._asking:
            task.cancel()
        await asyncio.gather(*self._asking, return_exceptions=True)

    def _settled(self, status: StatusDocument) -> StatusDocument | None:
        known = status.leader and all(pool.epoch is not None for pool in status.pools)
        early = [one for one in findings(status) if speaks(one) and one.code not in self._scenario.settled]
        gates = [member.actual for pool in status.pools for member in pool.members]
        return status if known and not early and "unknown" not in gates else None

    async def _course(self) -> None:
        events, began = deque(self._scenario.events), time.monotonic()
        lasts = parse_duration(self._scenario.lasts)
        while (elapsed := (time.monotonic() - began) * self._speed) < lasts:
            while events and events[0].at <= elapsed:
                await self._happen(events.popleft())
            status = await self._stage.status()
            for sight in self._judge.see(status) if status is not None else ():
                self._tell(sight)
            await asyncio.sleep(LOOK_EVERY)
        if self._scenario.expect.switches and self._judge.waits_for():
            await self._last_words()
        if self._asking:
            await asyncio.wait(self._asking, timeout=4 * REQUEST_TIMEOUT)

    async def _last_words(self) -> None:
        """Wait a few request timeouts longer for expectations that are not met yet."""
        try:
            await self._narrator.until("what was still awaited", self._done, within=4 * REQUEST_TIMEOUT, quiet=True)
        except NotSeen:
            return

    def _done(self, status: StatusDocument) -> bool | None:
        for sight in self._judge.see(status):
            self._tell(sight)
        return not self._judge.waits_for() or None

    async def _happen(self, event: Event) -> None:
        self._narrator.does(f"{format_duration(event.at)}: {event.text}")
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

    def _tell(self, sight: Sight) -> None:
        if sight.finding is not None:
            self._narrator.saw(sight.text)
            self._narrator.finding(sight.finding)
            return
        self._narrator.saw(sight.text)
        for block in sight.decision.blocks if sight.decision else ():
            self._narrator.note(f"block {block.code}: {block.sentence}")
        if sight.switch is not None:
            self._narrator.says(f"{sight.switch.id}: {sight.switch.reason}")
