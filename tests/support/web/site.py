"""The web application on a port of its own, in a thread, showing whatever status a test hands to it."""

import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

import uvicorn

from monitor.metrics import render
from monitor.model.ports import Clock, Store
from monitor.model.status import Status
from monitor.status.actions import Links
from monitor.status.build import packed
from monitor.system.clock import SystemClock
from monitor.web.actions import Actions
from monitor.web.app import app
from monitor.web.auth import AccessRules
from monitor.web.jobs import Lookup
from monitor.web.publisher import Publisher


class LastShown(SystemClock):
    """A clock fixed at the time of the newest status, so that the status does not age on a slow machine."""

    def __init__(self) -> None:
        super().__init__()
        self.at = super().now()

    def now(self) -> float:
        return self.at


@dataclass
class WebServer:
    publisher: Publisher
    url: str
    clock: Clock
    complaints: list[str] = field(default_factory=list)

    def show(self, status: Status) -> None:
        if isinstance(self.clock, LastShown):
            self.clock.at = SystemClock().now()
        self.publisher.publish(status, packed(status), render(status), status.at)


@contextmanager
def serving(
    access: AccessRules | None = None,
    clock: Clock | None = None,
    lookup: Lookup | None = None,
    store: Store | None = None,
) -> Iterator[WebServer]:
    publisher, clock = Publisher(), clock or LastShown()
    access = access or AccessRules()
    links = Links(access.tokens, "", clock) if access.actions and access.tokens else None
    actions = Actions(links, store, publisher, clock) if links and store else None
    listener = socket.create_server(("127.0.0.1", 0))
    server = uvicorn.Server(
        uvicorn.Config(
            app(publisher, clock, access=access, lookup=lookup, store=store, actions=actions),
            log_config=None,
            lifespan="off",
            timeout_graceful_shutdown=1,
        )
    )
    thread = threading.Thread(target=server.run, kwargs={"sockets": [listener]})
    thread.start()
    try:
        yield WebServer(publisher, f"http://127.0.0.1:{listener.getsockname()[1]}/", clock)
    finally:
        publisher.close()
        server.should_exit = True
        thread.join()
        listener.close()
