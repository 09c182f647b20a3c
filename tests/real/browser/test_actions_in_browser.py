"""The pages for actions in a real browser on a phone, without scripts: their size, their forms, and axe-core."""

import asyncio
import shutil
import socket
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
import uvicorn
from playwright.async_api import Page, async_playwright
from support.act.requests import proposed
from support.web import axe
from support.web.action_site import ActionPageRig
from support.web.browser import ARGUMENTS, SCREENSHOTS
from support.web.phone import PAGE

pytestmark = [pytest.mark.anyio, pytest.mark.real("chromium")]

PHONE, DESKTOP = 390, 1280


@asynccontextmanager
async def opened(folder: Path, *, scripts: bool, scheme: str = "light", width: int = PHONE) -> AsyncIterator[Page]:
    """A browser at a link to the approval of a proposal."""
    stage = await proposed(folder)
    process = stage.process()
    desk = ActionPageRig(stage, process)
    listener = socket.create_server(("127.0.0.1", 0))
    server = uvicorn.Server(uvicorn.Config(desk.app, log_config=None, lifespan="off", timeout_graceful_shutdown=1))
    serving = asyncio.create_task(server.serve(sockets=[listener]))
    async with async_playwright() as playwright:
        browser = await playwright.chromium.launch(executable_path=shutil.which("chromium"), args=ARGUMENTS)
        size = {"width": width, "height": 844}
        page = await browser.new_page(java_script_enabled=scripts, color_scheme=scheme, viewport=size)  # type: ignore[arg-type]
        await page.goto((await desk.link()).replace(PAGE, f"http://127.0.0.1:{listener.getsockname()[1]}"))
        yield page
        await browser.close()
    server.should_exit = True
    await serving
    await process.store.close()


async def test_a_browser_without_scripts_gets_from_the_link_to_the_switch(tmp_path: Path) -> None:
    async with opened(tmp_path, scripts=False) as page:
        await page.get_by_label("Your name").fill("Ann")
        await page.get_by_role("button", name="Review the plan").click()
        await page.get_by_role("button", name="Approve now").click()
        await page.get_by_role("heading", name="Started").wait_for()
        assert "Confirmed by Ann" in await page.inner_text("main")


@pytest.mark.sweep
@pytest.mark.real("axe-core")
@pytest.mark.parametrize(("scheme", "width"), [("light", PHONE), ("dark", DESKTOP)])
async def test_each_step_fits_and_is_accessible(tmp_path: Path, scheme: str, width: int) -> None:
    async with opened(tmp_path, scripts=True, scheme=scheme, width=width) as page:
        for number, step in enumerate(("Review the plan", "Approve now", ""), 1):
            await page.screenshot(path=SCREENSHOTS / f"approve-{number}-{width}-{scheme}.png")
            assert await page.evaluate("document.documentElement.scrollWidth") <= width
            await page.evaluate(axe.script().read_text())
            found = await page.evaluate("axe.run(document, {resultTypes: ['violations']})")
            assert [(one["id"], one["nodes"][0]["html"]) for one in found["violations"]] == []
            if step:
                if await page.get_by_label("Your name").count():
                    await page.get_by_label("Your name").fill("Ann")
                await page.get_by_role("button", name=step).click()
                await page.get_by_role("button", name=step).wait_for(state="detached")
