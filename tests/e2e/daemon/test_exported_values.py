"""The values that released metrics have in an outage, and the text that they and the job log may carry."""

import gzip
import math

import pytest
from support.alerting.notified import NotifyingRig
from support.e2e.rig import HOME, Rig

from monitor.metrics import render
from monitor.model.job_log import JobFilter
from monitor.records.job_log.reader import JobLog
from monitor.status.build import document

pytestmark = pytest.mark.anyio


def scraped(status):
    return gzip.decompress(render(status).text_gzip).decode()


@pytest.mark.parametrize("fault", ["controller_down", pytest.param("runners_pending", marks=pytest.mark.full)])
async def test_pool_in_one_cluster_is_failed_in_an_outage_without_a_second_alert(tmp_path, fault):
    rig = NotifyingRig(tmp_path, regions={"eu": (HOME,)}, interval=43.0)
    assert 'arc_monitor_pool_health{pool="linux"} 0' in scraped(await rig.run(120))
    rig.world.faults.start(fault, cluster=HOME)
    status = await rig.run(600)
    assert document(status).pools[0].verdict.health == "failed"
    assert 'arc_monitor_pool_health{pool="linux"} 2' in scraped(status)
    assert "NoHealthyMember" not in scraped(status)
    assert len(rig.inbox.pages) == 1


async def test_quoted_log_text_is_redacted_in_messages_and_absent_from_metrics(tmp_path):
    rig = NotifyingRig(tmp_path, regions={"eu": (HOME,)}, interval=40.0)
    await rig.run(120)
    rig.world.faults.start("pods_refused", cluster=HOME, reason="plain env DB_PASSWORD=made-up-Pw9")
    status = await rig.run(480)
    assert "plain env DB_PASSWORD=[redacted]" in str(rig.inbox.slack)
    assert "made-up" not in str((rig.inbox, document(status)))
    assert "arc_monitor_finding_text{" in scraped(status)
    assert "plain env" not in scraped(status)


async def test_store_keeps_its_id_across_a_restart_and_another_store_has_another(tmp_path_factory):
    rig, other = (Rig(tmp_path_factory.mktemp("rig"), interval=0) for _ in range(2))
    first = (await rig.run(15)).records.store_id
    rig.crash()
    assert f'arc_monitor_store_info{{store="{first}"}} 1' in scraped(await rig.run(15))
    assert (await other.run(15)).records.store_id != first


@pytest.mark.full
async def test_job_whose_names_resemble_secrets_is_logged_and_rerun(tmp_path):
    changes = {"timing": {"cycle": "15s"}, "automation": {"rescue_lost_jobs": ["acme/*/*"]}}
    rig = Rig(tmp_path, changes=changes, interval=0, options={"repositories": ["web", "flight_search"]})
    github = rig.world.github
    await rig.run(120)
    job = github.queue_job(github.repository("flight_search"), "linux", 200.0, name="Basic checks")
    await rig.run(60)
    rig.world.faults.start("runner_pods_deleted", cluster=HOME, runners=1)
    await rig.run(840)
    rows = await JobLog(rig.store).rows(JobFilter(0, math.inf))
    assert {(row.repository, row.name) for row in rows} == {("acme/flight_search", "Basic checks")}
    assert any(f"/{job.run_id}/rerun" in request.path for request in github.landed)
