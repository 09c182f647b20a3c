"""One cluster is a complete setup: no channel speaks of failover, and an outage pages with its cause."""

import io
import json
from dataclasses import dataclass, field, replace

import pytest
from rich.console import Console
from support.alerting.receivers import Peer
from support.e2e.rig import AWAY, HOME, SETTLED, Rig
from support.wording.failover import about_failover

from monitor.demo.installations import token_of
from monitor.model.verdict import GateState, Severity
from monitor.notify.collect import alerts_of
from monitor.records.incidents.paging import needs_operator_now, severity_of
from monitor.sim.build import Layout, group_name
from monitor.status.build import document
from monitor.system.terminal import page
from monitor.terminal.explain.text import answer, text
from monitor.terminal.status import overview, status_table

pytestmark = pytest.mark.anyio

RECEIVERS = "https://receivers.example"


@dataclass
class OneCluster(Rig):
    """A daemon with one cluster, which sends its messages for Slack, PagerDuty and Alertmanager to ``inbox``."""

    regions: dict = field(default_factory=lambda: {"eu": (HOME,)})
    interval: float = 30.0
    inbox: Peer = field(default_factory=Peer)

    def document(self):
        (self.folder / "slack").write_text(f"{RECEIVERS}/slack")
        (self.folder / "key").write_text("routing-key")
        notify = {"slack": {"url_file": "slack"}, "pagerduty": {"key_file": "key", "url": RECEIVERS}}
        return {**super().document(), "notify": notify, "alertmanager": {"urls": [RECEIVERS]}}

    def seams(self, proxy=None):
        real = super().seams(proxy)
        return replace(real, http=lambda url, *more: self.inbox if url.startswith(RECEIVERS) else real.http(url, *more))

    async def cycle(self):
        status = await super().cycle()
        await self.daemon._components.notifier.settle()
        return status


def explained(status, name):
    return page(text(answer(document(status), name)), None).plain


def everything_said(rig):
    """Return what all screens show now, and all messages that were sent."""
    shown, console = document(rig.status), Console(file=io.StringIO(), width=200)
    console.print(overview(shown, every=True), status_table(shown))
    explanations = [explained(rig.status, name) for name in ("linux", f"linux@{HOME}", HOME, "acme", "arc-monitor")]
    chores = [f"{chore.title} {chore.detail} {chore.next_step}" for chore in shown.overview.checklist]
    events = [entry.sentence for entry in shown.history]
    return "\n".join(
        [console.file.getvalue(), *explanations, *chores, *events, json.dumps(rig.inbox.received, indent=1)]
    )


def pages(status):
    return {
        alert.labels.get("code") for alert in alerts_of(status, {}, status.at) if alert.labels["severity"] == "page"
    }


@pytest.mark.parametrize(
    ("fault", "cause", "pages_within"),
    [("runners_pending", "RunnersPending", 255), ("region_dark", "RegionDark", 120)],
)
async def test_no_channel_speaks_of_failover_and_an_outage_pages_with_its_cause(tmp_path, fault, cause, pages_within):
    rig = OneCluster(tmp_path)
    await rig.run(30)
    assert about_failover(everything_said(rig)) == []
    await rig.run(SETTLED - 30)
    assert about_failover(everything_said(rig)) == []

    rig.world.faults.start(fault, cluster=HOME)
    began = rig.clock.now()
    for _ in range(7):
        await rig.run(60)
        assert about_failover(everything_said(rig)) == []
        decision = rig.status.decisions["linux"]
        assert (decision.wanted, decision.blocks) == (False, ())
        if rig.status.at - began >= pages_within:
            assert pages(rig.status) == {cause}
    assert any(message.get("event_action") == "trigger" for message in rig.inbox.received)


@pytest.mark.parametrize("regions", [{"eu": (HOME,)}, {"eu": (HOME,), "us": (AWAY,)}], ids=["one", "two"])
async def test_explain_shows_the_state_that_status_shows_before_a_cause_is_confirmed(tmp_path, regions):
    rig = Rig(tmp_path, regions=regions, changes={"defaults": {"mode": "observe"}})
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=HOME)
    status = await rig.run(180, until=lambda status: status.records.of("linux").service == "stalled")

    said = explained(status, "linux")
    assert said.startswith("Pool linux  stalled")
    assert "No action needed" not in said
    assert "all clusters healthy" not in said
    assert not answer(document(status), "linux").healthy


async def test_lost_cluster_pages_for_its_lone_pool_although_its_other_pool_moves(tmp_path):
    lone = {"members": [{"cluster": HOME, "runner_group": group_name(HOME, Layout.GROUP_PER_CLUSTER)}]}
    rig = Rig(tmp_path, pools=("linux", "gpu"), changes={"pools": {"gpu": lone}})
    await rig.run(SETTLED)
    rig.world.faults.start("region_dark", cluster=HOME)
    status = await rig.run(180, until=rig.found("RegionDark"))
    assert severity_of(rig.found("RegionDark")(status), status) is Severity.PAGE


async def test_runner_group_that_admits_no_repository_pages_in_plain_words(tmp_path):
    rig = OneCluster(tmp_path)
    await rig.run(SETTLED)
    github = rig.world.github
    group = github.groups.named(group_name(HOME, rig.layout))
    github.change_group(replace(group, repositories=frozenset()))
    status = await rig.run(60, until=rig.found("GateNotAsDesired"))
    finding = rig.found("GateNotAsDesired")(status)
    assert finding.severity is Severity.PAGE
    assert finding.sentence == f"New linux jobs can't start, because runner group {group.name} admits no jobs."
    assert about_failover("\n".join(finding.hints)) == []


@pytest.mark.parametrize("replaces_a_token", [False, True])
async def test_token_that_sees_no_repository_does_not_make_the_runner_group_look_empty(tmp_path, replaces_a_token):
    rig = OneCluster(tmp_path, installation="" if replaces_a_token else "token")
    if replaces_a_token:
        await rig.run(SETTLED)
        del rig.world.github.tokens[rig.world.github.token]
    (tmp_path / "token").write_text(token_of("token", rig.world))
    rig.world.github.select_repositories()
    status = await rig.run(SETTLED)
    assert not needs_operator_now(status)
    assert status.assessment.gates[f"linux@{HOME}"] is GateState.OPEN


async def test_limited_token_still_reports_a_runner_group_that_it_saw_being_emptied(tmp_path):
    rig = OneCluster(tmp_path, installation="token")
    await rig.run(SETTLED)
    github = rig.world.github
    github.change_group(replace(github.groups.named(group_name(HOME, rig.layout)), repositories=frozenset()))
    status = await rig.run(120, until=rig.found("GateNotAsDesired"))
    assert rig.found("GateNotAsDesired")(status).severity is Severity.PAGE
