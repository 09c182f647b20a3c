"""The metrics name the job of each busy runner only if that is asked for, and only up to a limit."""

import gzip
import re

import pytest
from support.e2e.installations import QUICK_START
from support.e2e.rig import HOME, Rig

from monitor.metrics import jobs

pytestmark = [pytest.mark.anyio, pytest.mark.full]


async def scraped(folder, web):
    changes, regions = {"web": web}, {"eu": (HOME,)}
    rig = Rig(folder, installation=QUICK_START, regions=regions, changes=changes, whole=True, interval=10.0)
    status = await rig.run(90)
    return status.records.of("linux").running, gzip.decompress(rig.daemon.publisher.newest.metrics.text_gzip).decode()


async def test_no_repository_is_named_by_default(tmp_path):
    _, text = await scraped(tmp_path, {})
    assert "runner_job" not in text
    assert "acme/" not in text


@pytest.mark.parametrize("limit", [jobs.MOST_JOBS, 2])
async def test_each_busy_runner_has_a_series_up_to_the_limit(tmp_path, monkeypatch, limit):
    monkeypatch.setattr(jobs, "MOST_JOBS", limit)
    running, text = await scraped(tmp_path, {"job_metrics": True})
    labels = r'cluster="eu-west",job_name=".+",namespace="arc-runners",pod="(.+)",pool="linux",repository="acme/.+"'
    pods = set(re.findall(rf'^arc_monitor_runner_job_info{{{labels},workflow=".+"}} 1', text, re.MULTILINE))
    assert running > 2
    assert len(pods) == min(running, limit)
    assert f"arc_monitor_runner_jobs_omitted {running - len(pods)}.0" in text
