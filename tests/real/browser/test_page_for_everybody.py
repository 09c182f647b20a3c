"""Every view of the small and the large fleet: content, axe-core, width, and a picture in ``build/screenshots``."""

import time
from collections.abc import Iterator
from dataclasses import dataclass

import pytest
from playwright.sync_api import Browser, Page, expect
from support.web import axe, fleets
from support.web.browser import SCREENSHOTS, SIZES, browser, unfold, visit
from support.web.sample_history import aside, fill, with_past
from support.web.site import LastShown, WebServer, serving

from monitor.model.status import Status
from monitor.store.sqlite import SqliteStore

__all__ = ["browser"]
pytestmark = pytest.mark.real("chromium")

FLEETS = {"small": (fleets.small, "linux-x64", "gpu-a100"), "large": (fleets.large, "search-arm64", "ml-gpu")}


@dataclass
class Shown:
    """A fleet on its site. ``pool`` has an incident and counts failed jobs; ``other`` does not count them."""

    name: str
    site: WebServer
    status: Status
    pool: str
    other: str

    def open(self, browser: Browser, path: str = "", **options: object) -> Page:
        self.site.complaints.clear()
        return visit(browser, self.site, path, **options)


@pytest.fixture(scope="module", params=FLEETS)
def fleet(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shown]:
    build, pool, other = FLEETS[request.param]
    status, clock = with_past(build(time.time()), pool), LastShown()
    store = SqliteStore.open(str(tmp_path_factory.mktemp("page") / "store.db"), clock)
    fill(store, status, [pool, other])
    with serving(clock=clock, store=store) as site:
        site.show(status)
        clock.at = status.at
        yield Shown(request.param, site, status, pool, other)
    aside(store.close())


def violations(page: Page) -> list[str]:
    """Return what axe-core rates as serious, each with its element."""
    if not page.evaluate("'axe' in window"):
        page.evaluate(axe.script().read_text())
    rules = "{resultTypes: ['violations'], rules: {'target-size': {enabled: true}}}"  # of WCAG 2.2, off by default
    found = page.evaluate(f"axe.run(document, {rules})")
    return [
        f"{item['id']}: {node['html'][:160]} {node['failureSummary']}"
        for item in found["violations"]
        if item["impact"] in {"serious", "critical"}
        for node in item["nodes"]
    ]


VIEWS = {
    "overview": ("", "open incident", ".pools .sparkline"),
    "pool": ("pools/{pool}", "{pool}", ".plot"),
    "incidents": ("incidents", "Incidents", ".figures"),
    "incident": ("incidents/{incident}", "queued in", ".chips"),
    "checklist": ("checklist", "Checklist", ".chips"),
    "clusters": ("clusters", "Clusters", ".entry"),
    "activity": ("activity", "Activity", ".events"),
}
"""Path, heading, and an element that is there once everything has loaded."""


@pytest.mark.sweep
@pytest.mark.real("axe-core")
@pytest.mark.parametrize("view", VIEWS)
def test_view_fits_and_is_accessible(browser: Browser, fleet: Shown, view: str) -> None:
    incident = next(one.id for one in fleet.status.records.incidents if fleet.pool in one.open_pools)
    path, heading, loaded = (text.format(pool=fleet.pool, incident=incident) for text in VIEWS[view])
    page = fleet.open(browser, path)
    requested: list[str] = page.evaluate("performance.getEntriesByType('resource').map(entry => entry.name)")
    expect(page.get_by_role("heading", level=1)).to_contain_text(heading)
    expect(page.locator(loaded).first).to_be_visible()
    unfold(page, 2)
    SCREENSHOTS.mkdir(parents=True, exist_ok=True)
    schemes = ("light", "dark") if fleet.name == "small" else ("dark", "light")
    for (size, viewport), scheme in zip(SIZES.items(), schemes, strict=True):
        page.set_viewport_size(viewport)
        page.emulate_media(color_scheme=scheme)
        page.screenshot(path=SCREENSHOTS / f"{fleet.name}-{view}-{size}-{scheme}.png")
        assert page.evaluate("document.documentElement.scrollWidth") <= viewport["width"]
        assert violations(page) == []
    assert [url for url in requested if not url.startswith(fleet.site.url)] == []
    assert fleet.site.complaints == []
    page.close()


@pytest.mark.real("axe-core")
@pytest.mark.parametrize("fleet", ["small"], indirect=True)
def test_axe_reports_a_planted_violation(browser: Browser, fleet: Shown) -> None:
    page = fleet.open(browser, "checklist")
    page.evaluate("document.querySelector('footer').append(Object.assign(new Image(), {src: '/static/mark.svg'}))")
    assert any(found.startswith("image-alt") for found in violations(page))
    page.close()


@pytest.mark.parametrize("fleet", ["large"], indirect=True)
def test_first_screen_shows_all_five_problems_worst_first(browser: Browser, fleet: Shown) -> None:
    page = fleet.open(browser, viewport=SIZES["desktop"])
    causes = [cause.sentence for cause in (fleets.PENDING, fleets.DOWN, fleets.LISTENER)]
    causes.append(f"{fleets.FAILING.title}.")  # its sentence would count only one of the incident's pools
    expect(page.locator(".incident-row .row-text > p:nth-child(2)")).to_have_text(causes)
    for text in (*causes, fleets.DENIED):
        expect(page.get_by_text(text)).to_be_in_viewport(ratio=1)
    expect(page.locator(".pools tbody tr")).to_have_count(60)
    expect(page.locator(".pools tbody tr:nth-child(-n + 16)").get_by_role("link", name="Incident")).to_have_count(16)
    page.get_by_role("link", name="Clusters", exact=True).click()
    expect(page.locator('[id="cluster/ci-use1-b"] > summary')).to_contain_text("Unhealthy")
    page.close()


def test_charts_have_three_ranges_with_overflows_and_failovers(browser: Browser, fleet: Shown) -> None:
    page = fleet.open(browser, f"pools/{fleet.pool}")
    queue_time = page.get_by_role("img", name="Queue time")
    for label, name, failovers in (("Day", "day", 1), ("Week", "week", 2), ("30 days", "month", 3)):
        page.get_by_role("link", name=label, exact=True).click()
        expect(page).to_have_url(f"{fleet.site.url}pools/{fleet.pool}?range={name}")
        expect(queue_time.locator(".mark-label")).to_have_text(["Failover"] * failovers)
        expect(queue_time.locator(".band-incident")).to_have_count(failovers + 1)
        expect(queue_time.locator(".band-overflow").first).to_be_attached()
        expect(page.locator(".plot")).to_have_count(3)
    page.goto(f"{fleet.site.url}pools/{fleet.other}")
    expect(page.get_by_text("Job failures aren't being tracked")).to_be_visible()
    expect(page.locator(".plot")).to_have_count(2)
    page.close()


@pytest.mark.parametrize("fleet", ["small"], indirect=True)
def test_chart_values_can_be_read_by_keyboard_and_pointer(browser: Browser, fleet: Shown) -> None:
    page = fleet.open(browser, f"pools/{fleet.pool}")
    points = page.request.get(f"{fleet.site.url}api/v1/series?pool={fleet.pool}").json()["points"]
    jobs = page.get_by_role("img", name="Peaks: Running")
    jobs.hover()
    expect(page.locator(".cursor")).to_have_count(3)
    for key, point in (("End", points[-1]), ("ArrowLeft", points[-2]), ("Home", points[0])):
        jobs.press(key)
        moment = time.strftime("%H:%M UTC", time.gmtime(point["at"]))
        expect(page.locator("#news")).to_contain_text(f"{moment}: Running {point['running']}, Queued {point['queued']}")
    page.close()


@pytest.mark.parametrize("fleet", ["small"], indirect=True)
def test_past_incidents_show_their_impact_and_open_their_page(browser: Browser, fleet: Shown) -> None:
    page = fleet.open(browser, "incidents")
    resolved = page.get_by_role("region", name="Resolved").get_by_role("listitem")
    expect(resolved).to_have_count(3)
    expect(resolved.first).to_contain_text("Longest queue time 27m · 378 job-minutes")
    page.get_by_role("link", name="Day", exact=True).click()
    expect(resolved).to_have_count(1)
    resolved.get_by_role("link").click()
    expect(page.get_by_role("heading", level=1)).to_contain_text("40 linux-x64 jobs delayed")
    page.get_by_role("link", name="linux-x64").click()
    expect(page).to_have_url(f"{fleet.site.url}pools/linux-x64")
    page.go_back()
    expect(page.get_by_role("heading", level=1)).to_contain_text("40 linux-x64 jobs delayed")
    page.close()
