"""Compare the notifications for seven faults, in order, with the texts in ``messages``.

A text that differs is written to ``build/messages``. When it reads better, copy it over the old one.
"""

import re
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from support.alerting.receivers import Answer
from support.e2e.rig import AWAY, HOME, Rig
from support.paths import ROOT

from monitor.model.request import Request, Verb
from monitor.model.settings import AlertmanagerAccess, NotifySettings, PagerDutyAccess, SlackAccess, WebhookAccess
from monitor.model.status import Status
from monitor.notify.alert import rfc3339
from monitor.notify.notifier import Notifications
from monitor.sim.build import CANARY

pytestmark = pytest.mark.anyio
MINUTE = 60.0
RANDOM = re.compile(r"(?<=s-)\d{10}-[0-9a-f]{4}|(?<=request )[0-9A-F:]+")
TEXTS = Path(__file__).parent / "messages"
CHANGED = ROOT / "build" / "messages"
TIMING = {"poll": "30s", "cycle": "15s", "freshness": "90s", "quiet_start": "100s"}


@dataclass
class TranscriptRig:
    """A simulated fleet, and every status of its daemon since the fault began."""

    rig: Rig
    seen: list[Status] = field(default_factory=list)

    async def run(self, minutes: float, until: Callable[[Status], object] | None = None) -> None:
        await self.rig.run(minutes * MINUTE, until, watch=self.seen.append)

    def start(self, fault: str, **arguments: Any) -> None:
        self.rig.world.faults.start(fault, **arguments)

    def clear(self) -> None:
        self.rig.world.faults.clear_all()


async def failover(stage: TranscriptRig) -> None:
    """A region stops starting runners. Its pools fail over, and it is repaired later."""
    stage.start("runners_pending", cluster=HOME)
    await stage.run(8.0)
    stage.clear()
    await stage.run(8.0)


async def late_repair(stage: TranscriptRig) -> None:
    """A region is repaired half an hour after its pools moved, and runs the jobs that were assigned to it before."""
    stage.start("runners_pending", cluster=HOME)
    await stage.run(35.0)
    stage.clear()
    await stage.run(40.0)


async def standby_dark(stage: TranscriptRig) -> None:
    """The cluster of the standby can't be reached for 45 minutes."""
    stage.start("region_dark", cluster=AWAY)
    await stage.run(45.0)


async def target_fails(stage: TranscriptRig) -> None:
    """The region that the pools move to starts no runners either."""
    stage.start("runners_pending", cluster=HOME)
    await stage.run(10.0, lambda status: status.running)
    stage.start("runners_pending", cluster=AWAY)
    await stage.run(10.0)
    stage.clear()
    await stage.run(8.0)


async def conflict(stage: TranscriptRig) -> None:
    """A scale set is installed in two clusters with one name and runner group."""
    stage.start("session_conflict", cluster=AWAY, scale_set="linux", victim=HOME)
    await stage.run(4.0)
    stage.clear()
    await stage.run(12.0)


async def github_incident(stage: TranscriptRig) -> None:
    """GitHub answers with errors, says so, and refuses every listener."""
    stage.start("github_errors", status=503)
    stage.start("status_incident")
    stage.start("conflict_everywhere")
    await stage.run(6.0)
    stage.clear()
    await stage.run(10.0)


async def needs_human(stage: TranscriptRig) -> None:
    """Another process opens a drained region again and again."""
    now = stage.rig.clock.now()
    await stage.rig.store.submit(Request("r-1", Verb.DRAIN, "ann", now, AWAY, {"reason": "maintenance"}))
    await stage.run(2.0)
    for _ in range(5):
        stage.start("group_access_changed", group=f"arc-{AWAY}", repositories=["web", CANARY])
        await stage.run(3.0)


STORIES: Mapping[str, Callable[[TranscriptRig], Awaitable[None]]] = {
    "failover": failover,
    "failover-repaired-late": late_repair,
    "failover-target-fails": target_fails,
    "standby-dark": standby_dark,
    "session-conflict": conflict,
    "github-incident": github_incident,
    "needs-human": needs_human,
}


@dataclass
class Transcript:
    """Receivers that record their messages in plain text, as an operator reads them."""

    began: float
    now: float = 0.0
    lines: list[str] = field(default_factory=list)
    pushed: set[str] = field(default_factory=set)
    titles: dict[str, str] = field(default_factory=dict)

    def add(self, receiver: str, text: str) -> None:
        minutes, seconds = divmod(round(self.now - self.began), 60)
        moment = f"## After {minutes}m {seconds}s"
        if moment not in self.lines:
            self.lines += [moment, ""]
        self.lines += [f"{receiver}:", "", *(f"    {line}".rstrip() for line in text.split("\n")), ""]

    def slack(self, body: Any) -> None:
        self.add("Slack", body["text"])

    def pagerduty(self, body: Any) -> None:
        key, payload = body["dedup_key"], body.get("payload")
        if payload:
            self.titles[key] = payload["summary"]
        self.add("PagerDuty", f"{body['event_action']}: {self.titles[key]}")

    def webhook(self, body: Any) -> None:
        alerts = [
            f"- {one['status']}, {one['labels']['severity']}: {one['annotations']['summary']}" for one in body["alerts"]
        ]
        self.add("Webhook", "\n".join([f"{body['groupLabels']['alertname']} {body['status']}", *alerts]))

    def alertmanager(self, body: Any) -> None:
        """Record new and resolved alerts, but not the others, which are resent every minute."""
        news = []
        for one in body:
            labels, over = one["labels"], one["endsAt"] <= rfc3339(self.now)
            key = str(sorted(labels.items()))
            if over or key not in self.pushed:
                text = "" if over else "\n" + one["annotations"]["description"].split("\n")[0]
                state = "resolved" if over else "firing"
                news.append(
                    f"{labels['alertname']} {state}, {labels['severity']}: {one['annotations']['summary']}{text}"
                )
            (self.pushed.discard if over else self.pushed.add)(key)
        if news:
            self.add("Alertmanager", "\n".join(news))


@dataclass
class Receiver:
    """An HTTP client of one receiver."""

    take: Callable[[Any], None]

    async def request(self, _method: str, _path: str, /, *, headers: Mapping[str, str], json: Any) -> Answer:  # noqa: ARG002
        self.take(json)
        return Answer()

    async def close(self) -> None:
        """Do nothing; there is no connection to close."""


@pytest.mark.parametrize("name", STORIES)
async def test_notifications_match_the_transcript(name: str, tmp_path: Path) -> None:
    story = STORIES[name]
    policy = {"mode": "auto", "verify_within": "5m"}
    stage = TranscriptRig(
        Rig(tmp_path, pools=("linux", "gpu"), interval=60.0, changes={"timing": TIMING, "defaults": policy})
    )
    await stage.rig.run(4 * MINUTE)
    transcript = Transcript(stage.rig.clock.now())
    await story(stage)
    await notify(stage, transcript, tmp_path)
    text = RANDOM.sub("ID", "\n".join([f"# {story.__doc__}", "", *transcript.lines]))
    path = TEXTS / f"{name}.md"
    if not path.exists() or path.read_text("utf-8") != text:
        CHANGED.mkdir(parents=True, exist_ok=True)
        (CHANGED / path.name).write_text(text, "utf-8")
    assert text == path.read_text("utf-8"), f"compare {CHANGED / path.name} with {path}"


async def notify(stage: TranscriptRig, transcript: Transcript, folder: Path) -> None:
    """Hand every status to all kinds of receivers."""
    (folder / "slack").write_text("https://slack.example/services/T0")
    (folder / "key").write_text("R0123456789")
    settings: Any = SimpleNamespace(
        alertmanager=AlertmanagerAccess(urls=("https://alertmanager",), page_url="https://monitor.example/"),
        notify=NotifySettings(
            slack=SlackAccess(str(folder / "slack")),
            pagerduty=PagerDutyAccess(str(folder / "key"), url="https://pagerduty"),
            webhook=WebhookAccess("https://webhook/in"),
        ),
    )
    takes = {"slack.example": transcript.slack} | {
        name: getattr(transcript, name) for name in ("alertmanager", "pagerduty", "webhook")
    }
    process = Notifications(settings, lambda url, _: Receiver(takes[url.removeprefix("https://")]), stage.rig.store)
    for status in stage.seen:
        transcript.now = status.at
        await process.notify(status)
        await process.settle()
    await process.close()
