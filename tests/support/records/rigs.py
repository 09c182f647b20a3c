"""A daemon in the simulated world that polls rarely, with everything that it sends to Slack and PagerDuty."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from support.alerting.receivers import Answer
from support.e2e.rig import Rig

from monitor.daemon.components import Seams
from monitor.model.records import JobIncident
from monitor.system.http import AsgiApp

MINUTE = 60.0
SLACK, PAGERDUTY = "https://slack.example", "https://pagerduty.example"
TIMING = {"poll": "30s", "cycle": "30s", "freshness": "90s", "quiet_start": "100s", "lease": "2m"}


@dataclass
class Receiver:
    bodies: list[Any]

    async def request(self, _method: str, _path: str, /, *, headers: Mapping[str, str], json: Any) -> Answer:  # noqa: ARG002
        self.bodies.append(json)
        return Answer()

    async def close(self) -> None:
        """Do nothing; there is no connection to close."""


class RecordingRig(Rig):
    def __post_init__(self) -> None:
        (self.folder / "slack").write_text(f"{SLACK}/services/T0")
        (self.folder / "key").write_text("R0123456789")
        self.sent: dict[str, list[Any]] = {SLACK: [], PAGERDUTY: []}
        self.changes = {
            "timing": TIMING,
            "alertmanager": {"page_url": "https://monitor.example"},
            "notify": {"slack": {"url_file": "slack"}, "pagerduty": {"key_file": "key", "url": PAGERDUTY}},
            **self.changes,
        }
        super().__post_init__()

    def seams(self, proxy: AsgiApp | None = None) -> Seams:
        seams = super().seams(proxy)

        def http(url: str, timeout: float, tls: Any) -> Any:
            return Receiver(self.sent[url]) if url in self.sent else seams.http(url, timeout, tls)

        return replace(seams, http=http)

    @property
    def incidents(self) -> tuple[JobIncident, ...]:
        return self.status.records.incidents

    @property
    def checklist(self) -> dict[str, tuple[str, ...]]:
        return {chore.code: chore.subjects for chore in self.status.records.checklist}

    @property
    def slack(self) -> list[str]:
        return [body["text"] for body in self.sent[SLACK]]

    def queue(self, jobs: int, seconds: float, pool: str = "linux") -> list[Any]:
        """Queue jobs in the sentinel repository and return them."""
        github = self.world.github
        return [github.queue_job(github.repository("web"), pool, seconds) for _ in range(jobs)]
