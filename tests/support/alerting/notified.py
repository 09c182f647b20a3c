"""A daemon in simulated time that sends to Slack, PagerDuty and an Alertmanager, and what these receive."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from support.alerting.receivers import Answer
from support.e2e.parts import NoForecasts
from support.e2e.rig import Rig

from monitor.daemon.components import Seams
from monitor.system.http import AsgiApp

PAGE = "https://monitor.example"
PEER = "https://alertmanager.example"
TIMING = {"poll": "30s", "cycle": "15s", "freshness": "90s", "quiet_start": "100s"}


@dataclass
class Inbox:
    """The messages that Slack, PagerDuty and Alertmanager received, with their times."""

    now: Callable[[], float]
    slack: list[tuple[float, str]] = field(default_factory=list)
    pagerduty: list[tuple[float, Any]] = field(default_factory=list)
    alertmanager: list[tuple[float, Any]] = field(default_factory=list)

    @property
    def pages(self) -> list[str]:
        """The summaries of the events that notified the on-call engineer."""
        summaries, open_keys = [], set()
        for _, event in self.pagerduty:
            if event["event_action"] == "resolve":
                open_keys.discard(event["dedup_key"])
            elif event["dedup_key"] not in open_keys:
                open_keys.add(event["dedup_key"])
                summaries.append(event["payload"]["summary"])
        return summaries


@dataclass
class Client:
    """The HTTP client of one receiver."""

    take: Callable[[Any], None]

    async def request(self, _method: str, _path: str, /, *, headers: Mapping[str, str], json: Any) -> Answer:  # noqa: ARG002
        self.take(json)
        return Answer()

    async def close(self) -> None:
        """Do nothing; there is no connection to close."""


class NotifyingRig(Rig):
    """A rig whose daemon sends to Slack, PagerDuty and an Alertmanager."""

    def __post_init__(self) -> None:
        (self.folder / "slack").write_text("https://slack.example/services/T0")
        (self.folder / "key").write_text("R0123456789")
        self.changes = {
            "timing": TIMING,
            "alertmanager": {"page_url": PAGE, "urls": [PEER]},
            "notify": {
                "slack": {"url_file": "slack"},
                "pagerduty": {"key_file": "key", "url": "https://pagerduty.example"},
            },
            **self.changes,
        }
        self.inbox = Inbox(lambda: self.clock.now())  # noqa: PLW0108 - there is no clock yet
        super().__post_init__()

    def make_daemon(self, *parts, **more):
        return NoForecasts.given_to(super().make_daemon(*parts, **more))

    def seams(self, proxy: AsgiApp | None = None) -> Seams:
        seams, inbox = super().seams(proxy), self.inbox
        takes: dict[str, Callable[[Any], None]] = {
            "https://slack.example": lambda body: inbox.slack.append((inbox.now(), body["text"])),
            "https://pagerduty.example": lambda body: inbox.pagerduty.append((inbox.now(), body)),
            PEER: lambda body: inbox.alertmanager.extend((inbox.now(), one) for one in body),
        }

        def http(url: str, timeout: float, tls: Any) -> Any:
            return Client(takes[url]) if url in takes else seams.http(url, timeout, tls)

        return replace(seams, http=http)
