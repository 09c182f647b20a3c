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
    "paused": (
        "queued in eu-west (gpu and linux). Cluster eu-west (region eu) is down",
        "arc-monitor failover linux",
        "now",
    ),
    "observe": (
        "queued in eu-west (gpu and linux). Runners aren't starting",
        "arc-monitor failover linux",
        "now",
    ),
    "second-region": (
        "queued in us-east (gpu and linux). Runners aren't starting",
        "arc-monitor switchover --back s-",
        "now",
    ),
    "both-regions": (
        "us-east (gpu and linux). Runners aren't starting",
        "To investigate us-east, run: `kubectl",
        "now",
    ),
    "github-down": ("GitHub is having problems", "", "working hours"),
    "dark-standby": (
        "No data from the standby: gpu, linux in us-east; jobs are running in eu-west",
        "",
        "working hours",
    ),
    "after-github": ("Recovering: eu-west, us-east; jobs are running", "", "none"),
}
"""What a reader must understand within five seconds: impact and cause, command, and when to act."""


@pytest.mark.full
@pytest.mark.parametrize("night", NIGHTS)
def test_outage_has_the_expected_headline_and_fits_the_screen(browser: Browser, tmp_path: Path, night: str) -> None:
    with ThreadPoolExecutor(1) as apart:  # the browser has a loop of its own here
        rig, status = apart.submit(asyncio.run, NIGHTS[night](tmp_path)).result()  # type: ignore[arg-type]
    headline = document(status).headline
    title, remedy, attention = TRUTH[night]
    assert title in f"{headline.title}. {headline.sentence}"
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
