"""The daemon sends tickets in a digest, and leaves out those that are muted."""

import gzip

import pytest
from support.alerting.notified import NotifyingRig
from support.e2e.rig import HOME

from monitor.metrics import render
from monitor.model.text import DAY
from monitor.status.build import document

pytestmark = [pytest.mark.anyio, pytest.mark.full]


async def after_fault(folder, fault, *, mute=(), digest=None, **arguments):
    notify = {"slack": {"url_file": "slack", "digest": digest}, "mute": list(mute)}
    rig = NotifyingRig(folder, regions={"eu": (HOME,)}, interval=60.0, duration=200.0, changes={"notify": notify})
    await rig.run(240)
    rig.world.faults.start(fault, cluster=HOME, **arguments)
    return rig, await rig.run(600)


def checklist(status):
    return {item.code: item for item in document(status).overview.checklist}


async def test_lost_jobs_reach_slack_only_in_the_digest_and_alertmanager_at_once(tmp_path):
    rig, _ = await after_fault(tmp_path, "runner_pods_deleted", digest="09:00 UTC", runners=2)
    assert not rig.inbox.slack
    assert "RunnersLost" in str(rig.inbox.alertmanager)
    rig.clock.advance(9 * 3600 - rig.clock.now() % DAY)
    for _ in range(2):
        rig.crash()
        await rig.run(30)
        await rig.daemon._components.notifier.settle()
    [(_, text)] = rig.inbox.slack
    assert "2 jobs lost their runners because nodes were drained (linux)." in text


@pytest.mark.parametrize(
    ("entry", "muted"),
    [({"pool": "linux", "until": "2027-01-15"}, True), ({"until": "2027-01-14"}, False), ({"pool": "gpu"}, False)],
)
async def test_muted_ticket_is_not_sent_and_stays_on_the_checklist(tmp_path, entry, muted):
    mute = {"code": "RunnersLost", "reason": "Spot nodes."} | entry
    rig, status = await after_fault(tmp_path, "runner_pods_deleted", mute=[mute], runners=1)
    assert ("lost" in str(rig.inbox.slack), "RunnersLost" in str(rig.inbox.alertmanager)) == (not muted, not muted)
    item = checklist(status)["RunnersLost"]
    assert item.muted == ({"linux@eu-west": "Muted until 2027-01-15: Spot nodes."} if muted else {})
    assert ("(muted)" in item.summary) is muted
    assert (b"arc_monitor_finding_muted{" in gzip.decompress(render(status).text_gzip)) is muted


async def test_neither_digest_nor_mute_holds_back_a_page_and_a_mistyped_code_is_listed(tmp_path):
    mutes = [{"code": code, "reason": "Known."} for code in ("RunnersPending", "RunnerLost")]
    rig, status = await after_fault(tmp_path, "runners_pending", mute=mutes, digest="09:00 UTC")
    assert ":rotating_light:" in rig.inbox.slack[0][1]
    assert checklist(status)["MuteIgnored"].subjects == ["RunnerLost"]
