"""Five outages, each played by the whole daemon with its own notifier. The operator must get one incident for each.

If jobs are affected, its messages lead to one page, which shows the stages from the first symptom on and also
works after the end.
"""

import re
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

import pytest
from support.alerting.notified import PAGE, PEER, NotifyingRig
from support.e2e.rig import AWAY, HOME, Rig

from monitor.model.request import Request, Verb
from monitor.model.switch import SwitchKind
from monitor.records.alert_names import INCIDENT
from monitor.system.http import HttpClient
from monitor.web.app import app
from monitor.web.publisher import Publisher

pytestmark = pytest.mark.anyio
MINUTE = 60.0


async def region_dark(rig: NotifyingRig) -> None:
    """A region goes down and its pools fail over. It is repaired, and an operator fails back."""
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(10 * MINUTE)
    rig.world.faults.clear_all()
    await rig.run(10 * MINUTE)
    [switch] = (one for one in rig.switches() if one.kind is SwitchKind.FAILOVER)
    asked = Request("r-1", Verb.FAILBACK, "ann", rig.clock.now(), switch.id, {"reason": "repaired"})
    await rig.store.submit(asked)
    await rig.run(10 * MINUTE, lambda status: status.switches[-1].kind is SwitchKind.FAILBACK and not status.running)
    await rig.run(2 * MINUTE)


async def half_dead(rig: NotifyingRig) -> None:
    """A region starts no runners, its pools fail over, and it is repaired more than 15 minutes later."""
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(25 * MINUTE)
    rig.world.faults.clear_all()
    await rig.run(10 * MINUTE)


async def duplicate(rig: NotifyingRig) -> None:
    """A scale set is installed a second time; its jobs run."""
    rig.world.faults.start("session_conflict", cluster=AWAY, scale_set="linux", victim=HOME)
    await rig.run(8 * MINUTE)
    rig.world.faults.clear_all()
    await rig.run(15 * MINUTE)


async def github(rig: NotifyingRig) -> None:
    """GitHub fails, and every listener with it."""
    rig.world.faults.start("github_errors", status=503)
    rig.world.faults.start("status_incident")
    rig.world.faults.start("conflict_everywhere")
    await rig.run(12 * MINUTE)
    rig.world.faults.clear_all()
    await rig.run(15 * MINUTE)


async def standby_dark(rig: NotifyingRig) -> None:
    """The standby is unreachable when the active region fails; once it is back, the pools fail over to it.

    The stranded jobs run when their region is repaired.
    """
    rig.world.faults.start("region_dark", cluster=AWAY)
    await rig.run(10 * MINUTE)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(15 * MINUTE)
    rig.world.faults.clear("region_dark", cluster=AWAY)
    await rig.run(10 * MINUTE)
    assert "resolve" not in [event["event_action"] for _, event in rig.inbox.pagerduty]
    rig.world.faults.clear_all()
    await rig.run(10 * MINUTE)


@dataclass(frozen=True)
class Outage:
    """What is expected of one outage.

    Attributes:
        says: parts of the messages, in their order.
        stages: those on the page, in their order; none if no job is affected, so that there is no page.
        pages: whether it may page the on-call engineer.
    """

    play: Callable[[NotifyingRig], Awaitable[None]]
    says: tuple[str, ...]
    stages: tuple[str, ...]
    pages: bool = False


SWITCHED = ("Onset", "Detection", "Decision", "Switch")
OUTAGES = {
    "region dark": Outage(
        region_dark,
        (
            "failed over from eu-west to us-east; jobs are running there",
            "(gpu and linux). Cluster is down",
            "arc-monitor stranded eu-west",
            "Resolved: At least",
        ),
        (*SWITCHED, "Repair", "Failback"),
    ),
    "half-dead": Outage(
        half_dead,
        (
            "jobs are running there",
            "arc-monitor stranded eu-west",
            "jobs stranded in eu-west (gpu and linux). Runners aren't starting (pods can't be scheduled)",
            "Resolved: At least",
        ),
        (*SWITCHED, "Repair", "End"),
        pages=True,
    ),
    "duplicate": Outage(
        duplicate,
        (
            "installed twice (409 Conflict): linux in eu-west and us-east",
            "Do not just uninstall",
            "`arc-monitor explain linux`",
            "Resolved: The same scale set",
        ),
        (),
    ),
    "GitHub": Outage(
        github, ("GitHub is degraded", "Resolved: At least", "GitHub was degraded"), ("Onset", "Detection", "End")
    ),
    "standby dark, then the other fails": Outage(
        standby_dark,
        (
            "Cluster is unreachable: us-east",
            "Needs attention now",
            "To investigate eu-west, run: `kubectl",
            "jobs are running there",
            "Resolved: ",
        ),
        SWITCHED,
        pages=True,
    ),
}


@pytest.mark.sweep
@pytest.mark.parametrize("name", OUTAGES)
async def test_outage_is_one_incident_until_resolved(name: str, tmp_path: Path) -> None:
    outage = OUTAGES[name]
    merged = {"alertmanager": {"page_url": PAGE, "urls": [PEER], "incidents": True}}
    rig = NotifyingRig(tmp_path, pools=("linux", "gpu"), interval=60.0, changes=merged)
    await rig.run(5 * MINUTE)
    assert (rig.inbox.slack, rig.inbox.pagerduty) == ([], [])
    await outage.play(rig)
    messages = "\n\n".join(text for _, text in rig.inbox.slack)
    assert in_order(outage.says, messages), messages
    assert ("needs attention now" in messages.lower()) == outage.pages
    incidents = set(re.findall(rf"<{PAGE}/incidents/([^|>]+)\|Incident>", messages))
    assert incidents == {incident.id for incident in rig.status.records.incidents}
    assert len(incidents) == bool(outage.stages), messages
    for incident in incidents:
        text = await page_of(rig, incident)
        assert in_order([f"<td>{stage}</td>" for stage in outage.stages], text), text

    pushed = [(at, one) for at, one in rig.inbox.alertmanager if one["labels"]["alertname"] == INCIDENT]
    assert len({one["labels"]["incident"] for _, one in pushed}) == 1
    assert {one["generatorURL"] for _, one in pushed} - {PAGE} == {f"{PAGE}/incidents/{one}" for one in incidents}
    assert {at for at, one in rig.inbox.alertmanager if one["labels"]["severity"] != "info"} == {at for at, _ in pushed}
    assert {one["labels"]["severity"] for _, one in pushed} == {"ticket", *(["page"] if outage.pages else [])}
    over = {one["labels"]["severity"]: datetime.fromisoformat(one["endsAt"]).timestamp() <= at for at, one in pushed}
    assert all(over.values())

    events = [event["event_action"] for _, event in rig.inbox.pagerduty]
    assert bool(events) == outage.pages
    if events:
        assert len({event["dedup_key"] for _, event in rig.inbox.pagerduty}) == 1
        assert (events[0], events.count("resolve"), events[-1]) == ("trigger", 1, "resolve")
        [switch] = [one for one in rig.switches() if one.kind is SwitchKind.FAILOVER]
        assert switch.finished_at is not None
        assert switch.finished_at <= rig.inbox.pagerduty[-1][0], "no job ran yet"


def in_order(parts: tuple[str, ...] | list[str], text: str) -> bool:
    """Whether a text has all parts, one after the other."""
    return re.search(".*?".join(map(re.escape, parts)), text, re.DOTALL) is not None


async def page_of(rig: Rig, incident: str) -> str:
    """The incident's page as the daemon's site serves it."""
    http = HttpClient(PAGE, timeout=5.0, app=app(Publisher(), rig.clock, store=rig.store))
    try:
        answer = await http.request("GET", f"/incidents/{incident}")
    finally:
        await http.close()
    assert answer.status == 200
    return answer.body.decode()
