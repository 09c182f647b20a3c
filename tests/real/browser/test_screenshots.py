"""Outages of a whole daemon: their headline, and a picture of the overview in ``build/screenshots``."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect
from support.web.browser import SCREENSHOTS, SIZES, browser, visit
from support.web.outage_states import NIGHTS
from support.web.site import serving

from monitor.status.build import document

__all__ = ["browser"]
pytestmark = [pytest.mark.real("chromium"), pytest.mark.slow]

TRUTH = {
    "paused": ("Cluster is down: linux, gpu in eu-west; new jobs are queuing", "arc-monitor failover linux", "now"),
    "observe": (
        "Runners aren't starting: linux, gpu in eu-west; new jobs are queuing",
        "arc-monitor failover linux",
        "now",
    ),
    "second-region": ("linux, gpu in us-east; new jobs are queuing", "arc-monitor switchover --back s-", "now"),
    "both-regions": ("No cluster can run jobs for linux, gpu", "Fix us-east first: `kubectl", "now"),
    "github-down": ("GitHub is having problems", "", "working hours"),
    "dark-standby": (
        "No data from the standby: gpu, linux in us-east; jobs are running in eu-west",
        "",
        "working hours",
    ),
    "after-github": ("Recovering: eu-west, us-east; jobs are running", "", "none"),
}
"""What a reader must understand within five seconds: title, command, and when to act."""


@pytest.mark.full
@pytest.mark.parametrize("night", NIGHTS)
def test_outage_has_the_expected_headline_and_fits_the_screen(browser: Browser, tmp_path: Path, night: str) -> None:
    with ThreadPoolExecutor(1) as apart:  # the browser has a loop of its own here
        rig, status = apart.submit(asyncio.run, NIGHTS[night](tmp_path)).result()  # type: ignore[arg-type]
    headline = document(status).headline
    title, remedy, attention = TRUTH[night]
    assert title in headline.title
    assert remedy in headline.remedy
    assert bool(remedy) == bool(headline.remedy)
    assert headline.attention == attention
    SCREENSHOTS.mkdir(parents=True, exist_ok=True)
    with serving(clock=rig.clock) as site:
        site.show(status)
        for scheme in ("light", "dark"):
            for size, viewport in SIZES.items():
                page = visit(browser, site, color_scheme=scheme, viewport=viewport)
                expect(page.get_by_role("heading", level=1)).to_be_in_viewport()
                page.screenshot(path=SCREENSHOTS / f"night-{night}-{scheme}-{size}.png")
                assert page.evaluate("document.documentElement.scrollWidth") <= viewport["width"]
                page.close()
