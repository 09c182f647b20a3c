"""Print each step of the demo as it happens, and wait for what the daemon should report."""

import asyncio
import time
from collections.abc import Callable
from typing import TypeVar

from rich.console import Console
from rich.markup import escape
from rich.text import Text

from monitor.demo.environment import Stage
from monitor.demo.speed import USUAL
from monitor.model.errors import MonitorError
from monitor.model.text import is_command
from monitor.status.schema import FindingDoc, PoolDoc, StatusDocument, SwitchDoc

POLL_EVERY = 0.1
WIDTH = 100
"""Maximum output width in columns."""

_HEAD = 14
"""Width of the columns before the text: the elapsed time, and the source of the line."""

T = TypeVar("T")


class NotSeen(MonitorError):  # noqa: N818 - the name says what happened
    """An expected step did not happen in time."""


class Narrator:
    """Prints the commentary and records the steps that were seen."""

    def __init__(self, stage: Stage, console: Console) -> None:
        self._stage = stage
        self._console = console
        self._started = time.monotonic()
        self.seen: list[str] = []

    def act(self, title: str) -> None:
        """Print the title of an act."""
        self._console.print()
        self._console.rule(f"[bold]{escape(title)}", align="left")

    def change(self, text: str) -> None:
        """Print a change that the story makes to the world."""
        self._line("[yellow]event[/] ", escape(text))

    def report(self, text: str) -> None:
        """Print something that the daemon reports."""
        self._line("[cyan]daemon[/]", escape(text))

    def note(self, text: str) -> None:
        """Print a side note."""
        self._beside("", f"[dim]{escape(text)}[/]", whole=is_command(text))

    def finding(self, finding: FindingDoc) -> None:
        """Print a finding with its newest evidence and first hint; ``arc-monitor explain`` prints all of them."""
        self.report(f"{finding.code}: {finding.sentence}")
        for item in finding.evidence[-1:]:
            self.note(f"evidence ({item.path}): {item.text}")
        for hint in finding.hints[:1]:
            self.note(hint if is_command(hint) else f"hint: {hint}")

    async def until(
        self, what: str, look: Callable[[StatusDocument], T | None], *, within: float = 60.0, quiet: bool = False
    ) -> T:
        """Poll the daemon's status until ``look`` finds something; record ``what`` as seen unless ``quiet``.

        Raises:
            NotSeen: nothing was found within ``within`` seconds, or longer if the demo runs slower than usual.
        """
        within *= max(1.0, USUAL / self._stage.world.timeline.pace)
        deadline = time.monotonic() + within
        status: StatusDocument | None = None
        while time.monotonic() < deadline:
            status = await self._stage.status() or status
            found = look(status) if status else None
            if found and not quiet:
                self.passed(what)
            if found:
                return found
            await asyncio.sleep(POLL_EVERY)
        raise NotSeen(f"timed out after {within:.0f}s waiting for this step: {what}\n{_snapshot(status)}")

    async def command(self, *arguments: str) -> str:
        """Run an ``arc-monitor`` command, print it with its output, and return the output."""
        self.change(f"$ arc-monitor {' '.join(arguments)}")
        _, printed = await self._stage.command(*arguments)
        self._console.print(f"\n{printed}\n", markup=False, soft_wrap=True)
        return printed

    async def now(self) -> StatusDocument:
        """Return the daemon's current status."""
        return await self.until("the daemon is responding", lambda status: status, quiet=True)

    async def check(self, what: str, *, holds: bool) -> None:
        """Record ``what`` as seen if it holds.

        Raises:
            NotSeen: it does not hold.
        """
        if not holds:
            raise NotSeen(f"check failed: {what}\n{_snapshot(await self._stage.status())}")
        self.passed(what)

    def passed(self, what: str) -> None:
        """Record and print a step that was seen."""
        self.seen.append(what)
        self._line("[green]ok[/]    ", escape(what))

    def _line(self, who: str, text: str) -> None:
        self._beside(f"[dim]{time.monotonic() - self._started:5.1f}s[/]  {who}", text)

    def _beside(self, head: str, text: str, *, whole: bool = False) -> None:
        """Print text in its column; wrap it there unless it must stay ``whole`` for copying."""
        if whole:
            self._console.print(f"  {text}", soft_wrap=True)  # less indented, so that it fits
            return
        for line in Text.from_markup(text).wrap(self._console, self._console.width - _HEAD - 1, overflow="fold"):
            line.rstrip()
            self._console.print(Text.from_markup(head or " " * _HEAD), line, soft_wrap=True)
            head = ""


def pool(status: StatusDocument, name: str) -> PoolDoc:
    """Return the pool with this name."""
    return next(item for item in status.pools if item.name == name)


def findings(status: StatusDocument) -> list[FindingDoc]:
    """Return all findings of pools, members, clusters and connections."""
    verdicts = [member.verdict for item in status.pools for member in item.members]
    verdicts += [item.verdict for item in status.pools if item.verdict]
    verdicts += [cluster.verdict for region in status.regions for cluster in region.clusters]
    verdicts += [connection.verdict for connection in status.github]
    return [finding for verdict in verdicts for finding in verdict.findings]


def found(status: StatusDocument, *codes: str) -> FindingDoc | None:
    """Return the first finding with one of the codes; None if there is none."""
    return next((item for item in findings(status) if item.code in codes), None)


def switch(status: StatusDocument, kind: str) -> SwitchDoc | None:
    """Return the newest running or ended switch of this kind; None if there is none."""
    newest = [item for item in (*status.running, *status.switches) if item.kind == kind]
    return max(newest, key=lambda item: item.created_at, default=None)


def serving(status: StatusDocument, name: str) -> set[str]:
    """Return the clusters whose gates are open for the pool, as read from GitHub."""
    return {member.cluster for member in pool(status, name).members if member.actual == "open"}


def _snapshot(status: StatusDocument | None) -> str:
    if status is None:
        return "no status from the daemon"
    lines = [f"headline: {status.headline.title}: {status.headline.sentence}"]
    for item in status.pools:
        decision = item.decision
        lines.append(f"pool {item.name}: {decision.kind if decision else '-'}: {decision.sentence if decision else ''}")
        lines += [
            f"  {member.name}: {member.verdict.health}, gate {member.actual} (wanted {member.wanted})"
            for member in item.members
        ]
    lines += [f"finding {item.code} on {item.subject}: {item.sentence}" for item in findings(status)]
    return "\n".join(lines)
