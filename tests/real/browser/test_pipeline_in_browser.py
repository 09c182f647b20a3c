"""The runner pipeline on a pool's page, and an overview that doesn't contradict it."""

import time
from dataclasses import replace

import pytest
from playwright.sync_api import expect
from support import samples
from support.web import fleets
from support.web.browser import HOSTILE, browser, visit
from support.web.site import serving

from monitor.model.pipeline import Pipeline, PipelineGap, Quote, Step
from monitor.model.records import IncidentState
from monitor.model.service import Service

__all__ = ["browser"]
pytestmark = pytest.mark.real("chromium")

POOL = "gpu-a100"


@pytest.fixture
def site(browser):
    with serving() as server:
        yield server
        for context in browser.contexts:
            context.close()


def healthy():
    return fleets.loaded(samples.all_healthy(time.time()))


def test_gap_is_drawn_with_its_evidence_as_text_and_its_cluster_is_not_healthy(browser, site):
    status = healthy()
    gap = PipelineGap(Step.ONLINE, status.at, "offline", "3 are offline.", quotes=(Quote("runner log", HOSTILE),))
    pipelines = {status.fleet.pools[POOL].members[0].name: Pipeline(None, 4, 4, 4, 4, 1, 1, gap)}
    site.show(replace(status, assessment=replace(status.assessment, pipelines=pipelines)))
    page = visit(browser, site, f"pools/{POOL}")
    expect(page.locator(".pipeline .gap")).to_contain_text("Online 1")
    expect(page.locator(".pipeline .queued")).to_contain_text("Unknown")
    expect(page.locator(".pipeline code")).to_contain_text(HOSTILE)
    clusters = len(status.fleet.clusters)
    expect(visit(browser, site).locator(".components")).to_contain_text(f"{clusters - 1} of {clusters} healthy")


def test_cause_of_a_recovering_incident_is_in_the_past(browser, site):
    status = fleets.with_incident(healthy(), [POOL], fleets.PENDING, Service.SERVING, 0)
    incidents = tuple(replace(incident, state=IncidentState.RECOVERING) for incident in status.records.incidents)
    site.show(replace(status, records=replace(status.records, incidents=incidents)))
    expect(visit(browser, site).locator(".overall")).to_contain_text("Recovering. Earlier problem: ")
