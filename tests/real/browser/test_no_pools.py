"""The page of a daemon that has found no scale set yet."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import pytest
from playwright.sync_api import expect
from support.e2e.rig import Rig
from support.web.browser import browser, visit
from support.web.site import serving

__all__ = ["browser"]

pytestmark = pytest.mark.real("chromium")


def test_page_says_that_there_is_nothing_to_monitor(browser, tmp_path):
    with ThreadPoolExecutor(1) as thread:  # Playwright has this thread's event loop
        status = thread.submit(lambda: asyncio.run(Rig(tmp_path, pools=()).run(30))).result()
    with serving() as site:
        site.show(status)
        page = visit(browser, site)
        expect(page.locator("body")).to_contain_text("No scale sets to monitor")
        page.close()
    assert site.complaints == []
