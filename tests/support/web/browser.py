"""Chromium for the tests of the status page."""

import shutil
from collections.abc import Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, ViewportSize, expect, sync_playwright
from support.paths import ROOT
from support.web.site import WebServer

expect.set_options(timeout=30_000)  # Chromium gets little CPU on a busy machine

CHROMIUM = shutil.which("chromium") or shutil.which("google-chrome")
ARGUMENTS = ["--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking"]
HOSTILE = "<img src=x onerror=\"window.pwned='img'\"><script>window.pwned='script'</script>"
SCREENSHOTS = ROOT / "build" / "screenshots"
SIZES: dict[str, ViewportSize] = {"desktop": {"width": 1280, "height": 800}, "phone": {"width": 390, "height": 844}}


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    with sync_playwright() as playwright:
        opened = playwright.chromium.launch(executable_path=CHROMIUM, args=ARGUMENTS)
        yield opened
        opened.close()


def visit(browser: Browser, site: WebServer, path: str = "", **options: Any) -> Page:
    """Open a view and wait until it is drawn. Errors in the browser's console go to ``site.complaints``."""
    page = browser.new_page(**options)
    page.on("pageerror", lambda error: site.complaints.append(str(error)))
    page.on("console", lambda message: site.complaints.append(message.text) if message.type == "error" else None)
    page.goto(site.url + path)
    expect(page.locator(".view")).to_be_visible()
    return page


def unfold(page: Page, most: int = 100) -> None:
    """Open the first disclosures and wait for their content."""
    page.evaluate(
        "most => [...document.querySelectorAll('details')].slice(0, most).forEach(one => one.open = true)", most
    )
    expect(page.locator("details[open]:not(:has(> .inside))")).to_have_count(0)
