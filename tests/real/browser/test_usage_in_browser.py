"""The usage view, the overview's week, and a pool's jobs and capacity, with 2 pools and with 60."""

import re
import time
from dataclasses import replace

import pytest
from msgspec import structs
from playwright.sync_api import expect
from support import samples
from support.samples.fleet import CONNECTION, pool_of
from support.web import axe, fleets
from support.web.browser import HOSTILE, SCREENSHOTS, SIZES, browser, unfold, visit
from support.web.sample_history import aside
from support.web.sample_jobs import rows_of, store_rows, store_samples
from support.web.site import LastShown, serving
from support.wording.failover import about_failover

from monitor.model.fleet import Cluster, Fleet, Policy
from monitor.model.text import HOUR
from monitor.store.sqlite import SqliteStore

__all__ = ["browser"]
pytestmark = pytest.mark.real("chromium")

MANY_REPOSITORIES = tuple(f"acme/{team}-{part}" for team in fleets.TEAMS for part in ("service", "deployment-tools"))


def two_pools(now):
    priced = Policy(runner_hour_price=0.2, currency="$")
    pools = [pool_of("linux", ["east-1", "west-1"], priced), pool_of("gpu", ["east-1"], priced)]
    clusters = {"east-1": Cluster("east-1", "us-east"), "west-1": Cluster("west-1", "us-west")}
    return fleets.loaded(samples.all_healthy(now, Fleet(clusters, {pool.name: pool for pool in pools}, (CONNECTION,))))


def with_small_standby(status, pool):
    cluster = pool.members[1].cluster
    seen = status.snapshot.clusters[cluster]
    small = replace(seen, scale_sets=tuple(replace(one, max_runners=4) for one in seen.scale_sets))
    return replace(status, snapshot=replace(status.snapshot, clusters={**status.snapshot.clusters, cluster: small}))


@pytest.fixture(scope="module", params=[two_pools, fleets.healthy_day])
def site(request, tmp_path_factory):
    """A fleet whose first pool is busy and has a standby of 4. Its newest job is lost, and has a hostile name."""
    status, clock = request.param(time.time()), LastShown()
    first, *others = status.fleet.pools.values()
    rows = rows_of(first.name, first.members[0].cluster, status.at, days=15, limit=40, largest_run=30)
    rows[-1] = structs.replace(rows[-1], name=HOSTILE, workflow=HOSTILE, cause="evicted")
    for pool in others:
        traffic = {"runs_a_day": 1, "repositories": MANY_REPOSITORIES} if len(others) > 1 else {}
        rows += rows_of(pool.name, pool.members[0].cluster, status.at, days=15, limit=40, **traffic)
    store = SqliteStore.open(str(tmp_path_factory.mktemp("usage") / "store.db"), clock)
    aside(store_rows(store, rows, status.at))
    aside(store_samples(store, rows, step=6 * HOUR))
    with serving(clock=clock, store=store) as served:
        served.show(with_small_standby(status, first))
        clock.at, served.pools = status.at, list(status.fleet.pools)
        yield served
        assert served.complaints == []
    aside(store.close())


@pytest.mark.sweep
@pytest.mark.real("axe-core")
@pytest.mark.parametrize(
    ("view", "path", "texts"),
    [
        ("week", "", ["Last 7 days", "Runner hours"]),
        ("usage", "usage", ["Idle and starting runners", "Image and start: Use a smaller runner image"]),
        ("capacity", "pools/{pool}", ["Raise maxRunners to", HOSTILE, "at maxRunners"]),
        ("fleet-capacity", "capacity", ["Raise maxRunners to", "Kept cold"]),
    ],
)
def test_view_has_its_answer_fits_and_is_accessible(browser, site, view, path, texts):
    page = visit(browser, site, path.format(pool=site.pools[0]))
    for text in texts:
        expect(page.locator(".view")).to_contain_text(text)
    page.evaluate(axe.script().read_text())
    SCREENSHOTS.mkdir(parents=True, exist_ok=True)
    for size, viewport in SIZES.items():
        page.set_viewport_size(viewport)
        page.screenshot(path=SCREENSHOTS / f"{view}-{len(site.pools)}-pools-{size}.png", full_page=True)
        assert page.evaluate("document.documentElement.scrollWidth") <= viewport["width"]
    violations = page.evaluate("axe.run(document, {resultTypes: ['violations']})")["violations"]
    assert [one["id"] for one in violations if one["impact"] in {"serious", "critical"}] == []
    assert page.evaluate("window.pwned") is None
    page.close()


def test_repository_links_to_its_workflows_and_longest_waits_and_fits_a_phone(browser, site):
    page = visit(browser, site, f"usage?pool={site.pools[0]}", viewport={"width": 390, "height": 800})
    page.get_by_role("link", name="acme/api", exact=True).click()
    expect(page.get_by_role("rowheader", name="release.yml", exact=True)).to_be_visible()
    waits = page.get_by_role("region", name="Longest queue times").get_by_role("listitem")
    expect(waits).to_contain_text(["acme/api: "] * 5)
    assert page.locator(".usage-table table").evaluate("table => table.getBoundingClientRect().right") <= 390
    page.close()


def test_pool_and_grouping_are_in_the_address(browser, site):
    page = visit(browser, site, "usage")
    page.get_by_label("Pool", exact=True).select_option(site.pools[0])
    page.get_by_role("link", name="Workflow").click()
    expect(page.get_by_role("rowheader", name=HOSTILE)).to_be_visible()
    assert page.url.endswith(f"/usage?pool={site.pools[0]}&by=workflows")
    page.close()


def test_capacity_is_one_click_from_the_overview_and_fits_a_phone(browser, site):
    page = visit(browser, site, "")
    page.get_by_role("navigation", name="Views").get_by_role("link", name="Capacity").click()
    page.locator("summary", has_text=f"{site.pools[0]}: Raise").first.click()
    expect(page.get_by_role("group", name="Warm runners")).to_contain_text("a week")
    SCREENSHOTS.mkdir(parents=True, exist_ok=True)
    for width in (1280, 390):
        page.set_viewport_size({"width": width, "height": 1500})
        page.screenshot(path=SCREENSHOTS / f"capacity-unfolded-{len(site.pools)}-pools-{width}.png")
        cut = "all => all.filter(one => one.scrollWidth > one.clientWidth).map(one => one.ariaLabel)"
        assert page.locator(".scroll, .tabs").evaluate_all(cut) == []
    page.close()


def test_capacity_leads_with_a_table_of_limits_and_demand(browser, site):
    page = visit(browser, site, "capacity")
    table = page.locator(".view table").first
    expect(table.get_by_role("columnheader")).to_have_text(["Pool", "Limit", "Peak", "Needed", "If a region is lost"])
    answer = page.request.get(f"{site.url}api/v1/capacity?pool={site.pools[0]}").json()
    cells = table.get_by_role("row").filter(has=page.get_by_role("link", name=site.pools[0], exact=True)).locator("td")
    lost = f"Without {answer['regions'][0]}: Too small (room for 4, {answer['losses'][0]['needed']} needed)"
    expect(cells).to_contain_text([*(str(answer[name]) for name in ("max_runners", "peak", "needed")), lost])
    page.close()


@pytest.mark.parametrize("site", [two_pools], indirect=True)
def test_costs_keep_the_currency_of_the_price(browser, site):
    page = visit(browser, site, "usage")
    expect(page.locator(".view")).to_contain_text(re.compile(r"Estimated cost\s*\$\d"))
    expect(page.locator(".usage-table tbody tr").first).to_contain_text("$")
    page.get_by_role("navigation", name="Views").get_by_role("link", name="Capacity").click()
    page.locator("summary", has_text=f"{site.pools[0]}: Raise").first.click()
    expect(page.get_by_role("group", name="Warm runners")).to_contain_text("+$")
    page.close()


def test_only_a_pool_with_a_standby_gets_advice_on_one(browser, site):
    """Of two pools, it has one cluster. Of 60, it has a standby and few jobs."""
    page = visit(browser, site, f"pools/{site.pools[1]}")
    card = page.get_by_role("region", name="Capacity")
    card.locator("summary").click()
    expect(card).to_contain_text("minRunners" if len(site.pools) == 2 else "The size is provisional")
    words = card.inner_text().lower()
    assert any(word in words for word in ("fail", "standby", "second cluster")) == (len(site.pools) > 2)
    words = page.locator("main").inner_text().lower()
    assert any(word in words for word in ("failover", "standby", "overflow")) == (len(site.pools) > 2)
    page.close()


@pytest.mark.slow
def test_no_view_of_one_cluster_speaks_of_failover(browser):
    fleet = Fleet(
        {"east-1": Cluster("east-1", "us-east")}, {"gpu": pool_of("gpu", ["east-1"], Policy())}, (CONNECTION,)
    )
    with serving() as served:
        served.show(replace(fleets.loaded(samples.all_healthy(time.time(), fleet)), history=()))
        for path in ("", "pools/gpu", "clusters", "activity"):
            page = visit(browser, served, path)
            unfold(page)
            assert about_failover(page.locator("main").inner_text()) == [], path
            page.close()
