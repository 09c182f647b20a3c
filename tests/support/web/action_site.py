"""The action pages on top of a real store and leader."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from support.act.requests import serve
from support.act.stage import Process, SwitchRig
from support.web.phone import PAGE, Phone
from support.web.tokens import TOKEN

from monitor.model.request import Request
from monitor.status.actions import Links
from monitor.web.actions import Actions
from monitor.web.app import app
from monitor.web.auth import AccessRules
from monitor.web.publisher import Publisher


@dataclass
class ActionPageRig:
    """The page beside a leader, which takes its turn whenever the page waits.

    Attributes:
        turn: called for each turn; a test may replace it.
        good: the page's valid tokens.
    """

    stage: SwitchRig
    process: Process
    good: tuple[bytes, ...] = (TOKEN.encode(),)
    publisher: Publisher = field(default_factory=Publisher)
    turn: Callable[[], Any] | None = None

    def __post_init__(self) -> None:
        self.links = Links(lambda: self.good, PAGE, self.stage.clock)
        self.commands = self.stage.commands(self.process)
        self.actions = Actions(self.links, self.process.store, self.publisher, self.stage.clock, self.sleep)
        self.app = app(
            self.publisher, self.stage.clock, access=AccessRules(lambda: self.good, actions=True), actions=self.actions
        )

    async def sleep(self, _: float) -> None:
        self.stage.clock.advance(10)
        if self.turn is None:
            await serve(self.stage, self.process, self.commands)
        else:
            await self.turn()

    async def link(self, command: str = "") -> str:
        """A link as it is in a message; to the approval of the waiting proposal if no command is given."""
        if not command:
            (proposal,) = await self.process.store.proposals()
            command = f"approve {proposal.id}"
        return f"{PAGE}/act?token={self.links.sign(command)}"

    async def asked(self) -> list[Request]:
        """The requests that wait for the leader."""
        return list(await self.process.store.open_requests())

    async def ended(self, phone: Phone) -> str:
        """Let the leader take another turn, and load the page again."""
        await self.sleep(0)
        return await phone.open(phone.url)

    @property
    def moved(self) -> bool:
        return bool(self.stage.groups.landed)
