"""The status page of a large fleet: when it is painted, what an update costs the browser, what open pages cost us."""

import asyncio
import shutil
import time
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any

from benchmarks.page_server import CLUSTERS, POOLS_PER_PAIR
from benchmarks.processes import Worker, worker
from benchmarks.resources import cpu_seconds
from benchmarks.tables import show, spread

if TYPE_CHECKING:
    from playwright.async_api import CDPSession, Page

POOLS = CLUSTERS // 2 * POOLS_PER_PAIR
VISITS, UPDATES = 5, 10
PAGES = 100
CYCLE, CYCLES = 5.0, 6
_NEWEST = "Number(document.getElementById('link').dataset.updated)"
_CHROMIUM = ["--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking"]


async def run(*, quick: bool = False) -> None:
    """Open the page, update it, and keep many of it open. Without a browser this is skipped."""
    if find_spec("playwright") is None or _browser() is None:
        print("page: skipped, as it needs chromium and the packages of requirements/browser.txt")
        return
    async with worker("benchmarks.page_server") as server:
        about = await server.answer()
        painted, shown, script, style = await _in_browser(server, about["port"], 2 if quick else VISITS)
        renderings = [await server.go() for _ in range(UPDATES)]
        alone = await _share_of_a_core(server, about, 0, 2 if quick else CYCLES)
        crowd = await _share_of_a_core(server, about, PAGES, 2 if quick else CYCLES)
    show(
        f"page: {CLUSTERS} clusters, {POOLS} pools; document of {about['plain']:,.0f} KiB, {about['gzip']:,.0f} packed",
        ("", "median (least-most)"),
        [
            ("first contentful paint, ms", spread(painted, 0)),
            ("every pool shown, ms", spread(shown, 0)),
            ("an update: script, ms", spread(script, 1)),
            ("an update: style and layout, ms", spread(style, 1)),
            ("rendering in the daemon, ms of CPU", spread([one["used"] for one in renderings], 0)),
            ("event loop held up by it, ms at most", spread([one["blocked"] for one in renderings], 1)),
            ("event loop held up by nothing, ms at most", spread([one["idle"] for one in renderings], 1)),
        ],
        (
            (
                f"a server that renders every {CYCLE:g} s takes {alone:.1%} of a core, with {PAGES} pages open "
                f"{crowd:.1%}: the pages cost {crowd - alone:.1%}"
            ),
        ),
    )


def _browser() -> str | None:
    return shutil.which("chromium") or shutil.which("google-chrome")


async def _in_browser(server: Worker, port: int, visits: int) -> tuple[list[float], ...]:
    from playwright.async_api import async_playwright  # noqa: PLC0415 - the other benchmarks run without it

    painted, shown, script, style = [], [], [], []
    # Waiting in the page is evaluating in it, which its policy forbids.
    async with async_playwright() as playwright:
        browser = await playwright.chromium.launch(executable_path=_browser(), args=_CHROMIUM)
        for _ in range(visits):
            page = await browser.new_page(bypass_csp=True)
            await page.goto(f"http://127.0.0.1:{port}/")
            shown.append(await _shown(page))
            painted.append(await page.evaluate("performance.getEntriesByName('first-contentful-paint')[0].startTime"))
            await page.close()
        page = await browser.new_page(bypass_csp=True)
        await page.goto(f"http://127.0.0.1:{port}/")
        await _shown(page)
        session = await page.context.new_cdp_session(page)
        await session.send("Performance.enable")
        for _ in range(UPDATES):
            seen = await page.evaluate(_NEWEST)
            before = await _spent(session)
            await server.go()
            await page.wait_for_function(f"seen => {_NEWEST} > seen", arg=seen)
            await page.evaluate("new Promise(done => requestAnimationFrame(() => setTimeout(done, 50)))")
            after = await _spent(session)
            script.append(after["ScriptDuration"] - before["ScriptDuration"])
            style.append(
                sum(after[name] - before[name] for name in ("LayoutDuration", "RecalcStyleDuration")),
            )
        await browser.close()
    return painted, shown, [1000 * one for one in script], [1000 * one for one in style]


async def _shown(page: "Page") -> float:
    handle = await page.wait_for_function(
        f"document.querySelectorAll('.pools tbody tr').length >= {POOLS} && performance.now()"
    )
    return float(await handle.json_value())


async def _spent(session: "CDPSession") -> dict[str, float]:
    answer: dict[str, Any] = await session.send("Performance.getMetrics")
    return {one["name"]: one["value"] for one in answer["metrics"]}


async def _share_of_a_core(server: Worker, about: dict[str, Any], pages: int, cycles: int) -> float:
    """What the server uses while pages are open, each of which asks for every new document."""
    ready = asyncio.Semaphore(0)
    readers = [asyncio.create_task(_page(about["port"], ready)) for _ in range(pages)]
    for _ in readers:
        await ready.acquire()
    began, used = time.monotonic(), cpu_seconds(about["pid"])
    for _ in range(cycles):
        due = time.monotonic() + CYCLE
        await server.go()
        for _ in readers:
            await asyncio.wait_for(ready.acquire(), 30.0)
        await asyncio.sleep(max(0.0, due - time.monotonic()))
    share = (cpu_seconds(about["pid"]) - used) / (time.monotonic() - began)
    for reader in readers:
        reader.cancel()
    await asyncio.gather(*readers, return_exceptions=True)
    return share


async def _page(port: int, ready: asyncio.Semaphore) -> None:
    """Act as an open page: wait for events, and fetch the compressed document."""
    events, out = await asyncio.open_connection("127.0.0.1", port)
    out.write(b"GET /events HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
    try:
        while line := await events.readline():
            if line.startswith(b"data:"):
                await _fetch(port)
                ready.release()
    finally:
        out.close()


async def _fetch(port: int) -> None:
    # A connection that is kept is closed by the server after five seconds, which is how long a cycle takes.
    answer, ask = await asyncio.open_connection("127.0.0.1", port)
    ask.write(b"GET /api/v1/status HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept-Encoding: gzip\r\nConnection: close\r\n\r\n")
    await answer.read()
    ask.close()
