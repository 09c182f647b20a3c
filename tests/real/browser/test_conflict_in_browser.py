"""A session conflict on the overview, among the clusters and on the pool's page."""

import pytest
from playwright.sync_api import expect
from support.e2e.conflicts import FORMS, in_conflict
from support.e2e.installations import PLANNED, QUICK_START, TOKEN
from support.e2e.rig import AWAY, HOME
from support.web.browser import SIZES, browser, unfold, visit
from support.web.sample_history import aside
from support.web.site import serving

__all__ = ["browser"]
pytestmark = pytest.mark.real("chromium")

WORDS = {"holds": "Holds the session", "refused": "Crash-looping with 409 Conflict"}


@pytest.fixture
def site(browser):
    with serving() as server:
        yield server
        for context in browser.contexts:
            context.close()


def show(site, status):
    site.show(status)
    site.clock.at = status.at


@pytest.mark.parametrize(
    ("form", "installation"),
    [("one group", QUICK_START), ("copied ID", TOKEN), ("copy beside the standby", PLANNED)],
)
def test_every_view_shows_both_installations(browser, site, tmp_path, form, installation):
    show(site, aside(in_conflict(tmp_path, form, installation)).status)
    page = visit(browser, site)
    expect(page.locator("h1")).to_have_text("1 session conflict")
    expect(page.locator(".components")).to_contain_text("1 of 2 healthy")
    expect(page.get_by_role("link", name="Needs attention (1)")).to_be_visible()
    expect(page.locator(".contender-list li")).to_contain_text([HOME, AWAY])
    expect(page.locator(".contender-list li")).to_contain_text(list(WORDS.values()))

    page.get_by_role("link", name="See the fix").click()
    expect(page.locator('.session [data-state="holds"]')).to_contain_text(HOME)
    expect(page.locator('.session [data-state="refused"]')).to_contain_text(AWAY)
    expect(page.locator(".log-line")).to_contain_text("409 Conflict")
    expect(page.locator(".conflict .banner")).to_contain_text("Uninstalling either one deletes the scale set")
    expect(page.locator(".conflict .command").first).to_be_visible()

    crashing = visit(browser, site, "clusters").locator(f'[id="cluster/{AWAY}"] > summary')
    expect(crashing).to_contain_text("Degraded")
    expect(crashing).to_contain_text(f"Crash-looping with 409 Conflict. The session is held in {HOME}.")
    expect(crashing).not_to_contain_text("0 pools")


@pytest.mark.parametrize("form", ["three copies", "two namespaces", "orphan"])
def test_drawing_fits_a_phone(browser, site, tmp_path, form):
    show(site, aside(in_conflict(tmp_path, form)).status)
    for path in ("", "clusters", "pools/linux"):
        page = visit(browser, site, path, viewport=SIZES["phone"], color_scheme="dark")
        unfold(page)
        assert page.evaluate("document.documentElement.scrollWidth") <= SIZES["phone"]["width"], path
    expect(page.locator(".contender")).to_contain_text([WORDS[state] for _, state in FORMS[form].listeners])


def test_muted_conflict_is_only_on_the_pools_page(browser, site, tmp_path):
    mute = {"notify": {"mute": [{"code": "DuplicateScaleSet", "reason": "migration", "until": "2027-02-01"}]}}
    show(site, aside(in_conflict(tmp_path, changes=mute)).status)
    expect(visit(browser, site).get_by_role("link", name="Needs attention (0)")).to_be_visible()
    expect(visit(browser, site, "pools/linux").locator(".contender")).to_have_count(2)
