"""The demo's story, a GitHub incident, unreachable clusters and a stopped daemon, monitored by a real Prometheus.

Three Alertmanagers use the shipped example. One gets alerts from Prometheus, one from the daemon, one from both.
The rules and the example run at the speed of the demo.
"""

import asyncio
import functools
import hashlib
import hmac
import io
import time
import urllib.request
import uuid
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final, TypeVar

import yaml
from rich.console import Console
from support.alerting.inbox import Inbox, ResponseMode, inbox
from support.alerting.servers import TIMEOUT, Alertmanager, Prometheus, alertmanager, held_address, prometheus, until
from support.alerting.shortened import example, rules
from support.github.deliveries import delivery, job

from monitor.demo.environment import POOLS, Stage, set_stage
from monitor.demo.narrator import Narrator
from monitor.demo.play import AWAY, HOME, play_story
from monitor.demo.scenario.schema import FleetPart
from monitor.records.incidents.tracker import RESOLVED_AFTER
from monitor.status.schema import StatusDocument
from tools.dashboards.moments import BLIND, FAILBACK, GITHUB, REST

T = TypeVar("T")

SPEED: Final = 20.0
SCRAPE: Final = "500ms"
RECEIVERS: Final = ("/slack", "/v2/enqueue", "/webhook")
CONNECTION: Final = "acme"
LEFT_OUT: Final = f'increase(arc_monitor_poll_skipped_total{{target="cluster/{HOME}"}}[5s]) > 0'
NO_BACKLOG: Final = "max(arc_monitor_oldest_queued_job_age_seconds) < 2"
SECRET: Final = "planted0hook0secret"
EXTERNAL: Final = {"prometheus": "monitoring/main"}
"""What Prometheus adds to its alerts, as the Prometheus operator configures it, and the daemon to those it pushes."""
GONE: Final = "The daemon is gone"
END: Final = "The end"


@dataclass
class MonitoringStack:
    """The monitoring servers, and what they reported.

    Attributes:
        ruled: gets alerts from Prometheus only.
        pushed: gets alerts from the daemon only.
        both: gets alerts from both.
        box: the receivers of all of them, and the daemon's direct receivers.
        address: of the daemon's page.
        hooks: where the daemon takes GitHub's webhooks.
        moments: when each act began and ended.
        seen: what was observed at a step, by name.
        narration: the demo's output.
        log: of the daemon.
    """

    folder: Path
    prometheus: Prometheus
    ruled: Alertmanager
    pushed: Alertmanager
    both: Alertmanager
    box: Inbox
    address: str
    hooks: str = field(default_factory=held_address)
    moments: dict[str, tuple[float, float]] = field(default_factory=dict)
    seen: dict[str, Any] = field(default_factory=dict)
    narration: io.StringIO = field(default_factory=io.StringIO)
    log: Path | None = None

    @property
    def all(self) -> dict[str, Prometheus | Alertmanager]:
        """The running servers that hold alerts."""
        found: dict[str, Prometheus | Alertmanager] = {
            "prometheus": self.prometheus,
            "ruled": self.ruled,
            "pushed": self.pushed,
            "both": self.both,
        }
        return {who: server for who, server in found.items() if server.runs}

    def fires(self, name: str) -> None:
        """Wait until every server has the alert, by either path."""
        for who, server in self.all.items():
            until(lambda server=server: name in server.firing(), f"{who} has {name}", self.diagnostics)  # type: ignore[misc]
        alerts = [one for one in self.both.alerts() if one["labels"]["alertname"] == name]
        self.seen[name] = alerts

    def over(self, *names: str) -> None:
        """Wait until no server has any of these alerts."""
        for who, server in self.all.items():
            until(lambda server=server: not server.firing() & set(names), f"{who} is rid of {names}", self.diagnostics)  # type: ignore[misc]

    def diagnostics(self) -> str:
        """Return the current alerts and recent logs, for a failure message."""
        alerts = [f"{who}: {sorted(server.firing())}" for who, server in self.all.items()]
        log = self.log.read_text("utf-8")[-3000:] if self.log else ""
        return "\n".join([*alerts, self.narration.getvalue()[-3000:], log])

    def notified(self, path: str) -> list[tuple[str, str]]:
        """Alerts by name and state that were delivered to a receiver of an Alertmanager, in order."""
        found = [(one["labels"]["alertname"], one["status"]) for body in self.box.came[path] for one in body["alerts"]]
        return list(dict.fromkeys(found))


class StoryObserver(Narrator):
    """Narrates the story, and waits for the expected alerts at some of its steps."""

    def __init__(self, stage: Stage, monitoring: MonitoringStack) -> None:
        super().__init__(stage, Console(file=monitoring.narration, width=160))
        self._theatre = monitoring
        self._title = ""

    def act(self, title: str) -> None:
        super().act(title)
        now = time.time()
        moments = self._theatre.moments
        if self._title:
            moments[self._title] = (moments[self._title][0], now)
        moments[title] = (now, now)
        self._title = title
        if title == FAILBACK:  # a switch must last long enough for Prometheus to scrape it half done
            self._stage.world.faults.start("github_slow", seconds=0.15)

    async def until(
        self, what: str, look: Callable[[StatusDocument], T | None], *, within: float = 60.0, quiet: bool = False
    ) -> T:
        found = await super().until(what, look, within=within, quiet=quiet)
        await self._listen(what)
        return found

    async def check(self, what: str, *, holds: bool) -> None:
        await super().check(what, holds=holds)
        self._stage.world.faults.clear("github_slow")
        await self._listen(what)

    async def _listen(self, what: str) -> None:
        if step := STEPS.get(what):
            await asyncio.to_thread(step, self._theatre)


def conflict_named(monitoring: MonitoringStack) -> None:
    """Wait for the conflict alert from the rules and the daemon. The stopped peer gets it after it starts again."""
    until(lambda: "ArcMonitorSessionConflict" in monitoring.both.firing(), "a push", monitoring.diagnostics)
    monitoring.pushed.start()
    monitoring.fires("ArcMonitorSessionConflict")


def failed_over(monitoring: MonitoringStack) -> None:
    """Wait for the alert and runner diagnosis of the failed region, then let the broken receivers recover."""
    monitoring.fires("ArcMonitorMemberFailed")
    # The daemon diagnoses runners after a shortage of half a minute, whatever the speed.
    until(
        lambda: monitoring.prometheus.query("arc_monitor_runner_troubles"),
        "why runners do not come",
        monitoring.diagnostics,
    )
    for path in RECEIVERS:
        until(lambda path=path: monitoring.box.asked[path], f"{path} is asked")  # type: ignore[misc]
        monitoring.seen[path] = len(monitoring.box.came[path])
        monitoring.box.mood(path, ResponseMode.HEALTHY)
    for path in RECEIVERS:
        until(lambda path=path: "Runners aren't starting" in str(monitoring.box.came[path]), f"{path} is notified")  # type: ignore[misc]


def returned(monitoring: MonitoringStack) -> None:
    """Wait for the failed region to recover, and for the notice that it can be failed back."""
    monitoring.over("ArcMonitorMemberFailed")
    monitoring.fires("ArcMonitorFinding")


OF_THE_INCIDENT: Final = (
    "ArcMonitorGitHubUnwell",
    "ArcMonitorSameFaultEverywhere",
    "ArcMonitorListenerCrashLoop",
    "ArcMonitorSwitchBlocked",
)
STEPS: Mapping[str, Callable[[MonitoringStack], None]] = {
    "Connected to both clusters and GitHub; all pools are healthy": lambda monitoring: monitoring.over(
        "ArcMonitorDown"
    ),
    "No failover, because jobs are still running": conflict_named,
    "The conflict is resolved": lambda monitoring: monitoring.over("ArcMonitorSessionConflict"),
    f"Jobs are running in {AWAY}": failed_over,
    f"{HOME} is a standby until an operator fails back": returned,
    "All pools are healthy": lambda monitoring: monitoring.over("ArcMonitorFinding", "ArcMonitorSwitchRunning"),
}
"""What to wait for at steps of the demo's story, by the step's text."""


async def incident(stage: Stage, narrator: Narrator, monitoring: MonitoringStack) -> None:
    """Make GitHub return errors, declare an incident and drop every listener's session. Expect one ticket."""
    faults = stage.world.faults
    narrator.act(GITHUB)
    before = len(monitoring.box.came["/both/page"])
    faults.start("github_errors", status=503)
    faults.start("status_incident")
    faults.start("conflict_everywhere")
    await asyncio.to_thread(monitoring.fires, "ArcMonitorSameFaultEverywhere")
    await asyncio.to_thread(monitoring.fires, "ArcMonitorGitHubUnwell")
    monitoring.seen[GITHUB] = (
        monitoring.both.heard(),
        monitoring.both.heard(severity="ticket"),
        monitoring.both.inhibited(),
    )
    faults.clear_all()
    await asyncio.to_thread(monitoring.over, *OF_THE_INCIDENT)
    # ObserverBlind inhibits the other alerts, and Alertmanager does not send the resolution of an inhibited alert.
    ended = ("ArcMonitorGitHubUnwell", "resolved")
    await asyncio.to_thread(
        until, lambda: ended in monitoring.notified("/both/ticket"), "the end is sent", monitoring.diagnostics
    )
    monitoring.seen["pages until its end"] = monitoring.box.came["/both/page"][before:]


async def blind(stage: Stage, narrator: Narrator, monitoring: MonitoringStack) -> None:
    """Make all clusters unreachable. Jobs still run, so expect one ticket that points at the monitor itself."""
    # At this speed the daemon runs out of requests for GitHub's queue, and then keeps its last reading for a while.
    # If that has the backlog of the incident before, jobs seem to be late, which would be a reason to page.
    no_backlog = functools.partial(monitoring.prometheus.query, NO_BACKLOG)
    await asyncio.to_thread(until, no_backlog, "the backlog is gone", monitoring.diagnostics, 2 * TIMEOUT)
    narrator.act(BLIND)
    before = len(monitoring.box.came["/both/page"])
    stage.world.faults.start("api_slow", cluster=HOME, seconds=2.5)
    await asyncio.to_thread(
        until, lambda: monitoring.prometheus.query(LEFT_OUT), "a poll is left out", monitoring.diagnostics
    )
    stage.world.faults.start("api_unreachable", cluster="all")
    await asyncio.to_thread(monitoring.fires, "ArcMonitorObserverBlind")
    await asyncio.to_thread(monitoring.fires, "ArcMonitorClusterUnreachable")
    monitoring.seen[BLIND] = (monitoring.both.heard(severity="ticket"), monitoring.both.inhibited())
    monitoring.seen["pages of the blindness"] = monitoring.box.came["/both/page"][before:]
    stage.world.faults.clear_all()
    await asyncio.to_thread(monitoring.over, "ArcMonitorObserverBlind", "ArcMonitorClusterUnreachable")
    # A ticket of the failover stays open until its incident is resolved, and the demo's speed doesn't shorten that.
    ended = functools.partial(_all_resolved, monitoring.box.came)
    await asyncio.to_thread(until, ended, "the receivers get the end", monitoring.diagnostics, RESOLVED_AFTER + TIMEOUT)


def is_resolution(slack_text: str) -> bool:
    """Return whether a message resolves an alert, or an incident, whose heading is bold."""
    ends = ":white_check_mark: Resolved: ", ":white_check_mark: *Resolved: ", ":grey_question: *Not tested: "
    return slack_text.startswith(ends)


def _all_resolved(came: Mapping[str, list[Any]]) -> bool:
    """Return whether Slack's newest message is a resolution, and the webhook has got one for every alert."""
    alerts = (alert for body in came["/webhook"] for alert in body["alerts"])
    # One peer hangs for the whole story, so the ticket about it never ends.
    ending = (alert for alert in alerts if alert["labels"]["alertname"] != "ArcMonitorNotifyFailing")
    newest = {alert["fingerprint"]: alert["status"] for alert in ending}
    return is_resolution(came["/slack"][-1]["text"]) and "firing" not in newest.values()


async def asked(stage: Stage, narrator: Narrator, monitoring: MonitoringStack) -> None:
    """On a healthy fleet, pause, schedule, drill and drain; GitHub reports a cancelled job."""
    narrator.act(REST)
    created = time.time()
    await asyncio.to_thread(_deliver, monitoring, "queued", created)
    wishes: tuple[tuple[str, ...], ...] = (
        ("drill", "linux", "--yes"),
        ("switchover", "gpu", "--to", AWAY, "--at", "+2h", "--yes"),
        ("pause", "gpu", "--for", "10m"),
        ("drain", f"linux@{AWAY}", "--for", "10m", "--yes"),
    )
    for arguments in wishes:
        await _granted(stage, *arguments, "--reason", "maintenance")
    await asyncio.to_thread(until, lambda: monitoring.prometheus.query("arc_monitor_fence_end_timestamp_seconds"), "it")
    wishes = (("resume", f"linux@{AWAY}", "--yes"), ("unpause", "gpu"))
    for arguments in wishes:
        await _granted(stage, *arguments)
    await asyncio.to_thread(_deliver, monitoring, "completed", created, conclusion="cancelled")


async def _granted(stage: Stage, *arguments: str) -> None:
    """Retry a refused command. On a slow machine verdicts take longer to clear, and a drill waits for all of them."""
    deadline = time.monotonic() + TIMEOUT
    code, printed = await stage.command(*arguments)
    while code and time.monotonic() < deadline:
        code, printed = await stage.command(*arguments)
    assert code == 0, printed


def _deliver(monitoring: MonitoringStack, status: str, created: float, **more: object) -> None:
    body = delivery(status, job(1, status, created, labels=["linux"], **more))
    headers = {
        "Content-Type": "application/json",
        "X-GitHub-Event": "workflow_job",
        "X-GitHub-Delivery": str(uuid.uuid4()),
        "X-Hub-Signature-256": "sha256=" + hmac.new(SECRET.encode(), body, hashlib.sha256).hexdigest(),
    }
    request = urllib.request.Request(f"http://{monitoring.hooks}/webhooks/{CONNECTION}", body, headers)
    with urllib.request.urlopen(request, timeout=10) as answer:  # noqa: S310 - loopback
        assert answer.status == 202
    newest = "arc_monitor_webhook_last_delivery_timestamp_seconds"
    until(lambda: monitoring.prometheus.query(newest), "the delivery is counted", monitoring.diagnostics)


async def _play(monitoring: MonitoringStack) -> None:
    fleet = FleetPart(pools=list(POOLS), config=_configuration(monitoring))
    async with set_stage(SPEED, int(monitoring.address.rsplit(":", 1)[1]), fleet) as stage:
        monitoring.log = stage.log
        narrator = StoryObserver(stage, monitoring)
        await play_story(stage, narrator, full=False)
        await asked(stage, narrator, monitoring)
        await incident(stage, narrator, monitoring)
        await blind(stage, narrator, monitoring)
        narrator.act(GONE)
    until(lambda: "ArcMonitorDown" in monitoring.both.firing(), "ArcMonitorDown fires", monitoring.diagnostics)
    narrator.act(END)


def _configuration(monitoring: MonitoringStack) -> dict[str, Any]:
    """Return a configuration with every source and every receiver; one peer hangs forever."""
    # Scheduled drills are due at another time of day, so this one is requested.
    later = (time.gmtime(time.time() + 12 * 3600).tm_hour, time.gmtime(time.time() + 13 * 3600).tm_hour)
    (monitoring.folder / "hook").write_text(SECRET)
    (monitoring.folder / "slack").write_text(f"{monitoring.box.url}/slack")
    (monitoring.folder / "key").write_text("R0123456789ABCDEF0123456789ABCDE")
    for path, mood in zip(RECEIVERS, (ResponseMode.HANGS, ResponseMode.FAILS, ResponseMode.HANGS_UP), strict=True):
        monitoring.box.mood(path, mood)
    monitoring.box.mood("/dead/api/v2/alerts", ResponseMode.HANGS)
    return {
        "github": {CONNECTION: {"actions_service": True}},
        "clusters": {name: {"listener_metrics": True} for name in (HOME, AWAY)},
        "defaults": {"drill_every": "7d", "drill_window": "{:02}:00-{:02}:00".format(*later), "runner_hour_price": 1},
        "webhook": {"secret_file": str(monitoring.folder / "hook"), "listen": monitoring.hooks},
        "alertmanager": {
            "urls": [monitoring.pushed.url, monitoring.both.url, f"{monitoring.box.url}/dead"],
            "labels": EXTERNAL,
        },
        "notify": {
            "slack": {"url_file": str(monitoring.folder / "slack"), "severity": "info"},
            "pagerduty": {"key_file": str(monitoring.folder / "key"), "url": monitoring.box.url, "severity": "info"},
            "webhook": {"url": f"{monitoring.box.url}/webhook", "severity": "info"},
        },
    }


@contextmanager
def played(folder: Path) -> Iterator[MonitoringStack]:
    """Play everything, and keep Prometheus and the Alertmanagers running for queries."""
    (folder / "rules.yaml").write_text(yaml.safe_dump(rules(SPEED)))
    with ExitStack() as stack:
        box = stack.enter_context(inbox())
        ruled, pushed, both = (
            stack.enter_context(alertmanager(folder / name, example(SPEED, f"{box.url}/{name}")))
            for name in ("ruled", "pushed", "both")
        )
        address = held_address()
        config = {
            "global": {"scrape_interval": SCRAPE, "evaluation_interval": SCRAPE, "external_labels": EXTERNAL},
            "rule_files": [str(folder / "rules.yaml")],
            "alerting": {"alertmanagers": [{"static_configs": [{"targets": [ruled.address, both.address]}]}]},
            "scrape_configs": [{"job_name": "arc-monitor", "static_configs": [{"targets": [address]}]}],
        }
        watcher = stack.enter_context(prometheus(folder / "prometheus", config))
        monitoring = MonitoringStack(folder, watcher, ruled, pushed, both, box, address)
        pushed.stop()
        asyncio.run(_play(monitoring))
        yield monitoring
