"""A daemon that sends notifications with links to its actions."""

import re
from dataclasses import dataclass, field, replace
from typing import Any

from support.alerting.receivers import Peer
from support.e2e.rig import Rig
from support.web.client import publish
from support.web.phone import PAGE, Phone
from support.web.tokens import TOKEN

from monitor.daemon.components import Seams
from monitor.status.actions import Links
from monitor.system.http import AsgiApp
from monitor.web.actions import Actions
from monitor.web.app import app
from monitor.web.auth import AccessRules
from monitor.web.publisher import Publisher

RECEIVER = "https://pager.example"
FACING = AccessRules(lambda: (TOKEN.encode(),), actions=True)


@dataclass
class PagerRig(Rig):
    """A rig whose daemon sends its alerts to ``pager``, with links to actions."""

    pager: Peer = field(default_factory=Peer)

    def __post_init__(self) -> None:
        (self.folder / "web-token").write_text(TOKEN)
        self.changes = {
            **self.changes,
            "web": {"token_file": "web-token", "actions": True},
            "alertmanager": {"page_url": PAGE},
            "notify": {"webhook": {"url": f"{RECEIVER}/"}},
        }
        super().__post_init__()

    def seams(self, proxy: AsgiApp | None = None) -> Seams:
        """Return the world's clients, and the client for the pager."""
        seams = super().seams(proxy)
        pager: Any = self.pager
        return replace(seams, http=lambda url, *more: pager if url == RECEIVER else seams.http(url, *more))

    def phone(self) -> Phone:
        """Return a phone for the daemon's page. The daemon runs while the phone waits."""
        publisher, clock = Publisher(), self.clock
        if self.status is not None:
            publish(publisher, self.status)

        async def cycle(_: float) -> None:
            publish(publisher, await self.run(self.settings.fleet.timing.cycle))

        links = Links(lambda: (TOKEN.encode(),), PAGE, clock)
        actions = Actions(links, self.store, publisher, clock, cycle)
        return Phone(app(publisher, clock, access=FACING, actions=actions))

    @property
    def link(self) -> str:
        """The newest link that was sent; empty if there is none."""
        found = re.findall(rf"{re.escape(PAGE)}/act\?token=[\w.-]+", str(self.pager.received))
        return found[-1] if found else ""
