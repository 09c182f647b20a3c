"""Take the pictures of the manual: the overview and a pool of the sample fleets, and the usage of the demo."""

import sys
import tempfile
from decimal import Decimal
from pathlib import Path

from playwright.sync_api import sync_playwright
from support import samples
from support.e2e.conflicts import in_conflict
from support.paths import ROOT
from support.samples.fleet import CONNECTION, pool_of
from support.web import fleets
from support.web.browser import ARGUMENTS, CHROMIUM, visit
from support.web.sample_history import aside, fill, with_past
from support.web.site import LastShown, serving
from support.web.tokens import TOKEN

from monitor.demo.past_weeks import Installation, store_past_weeks
from monitor.model.fleet import Cluster, Fleet, Policy
from monitor.store.sqlite import SqliteStore
from monitor.web.auth import AccessRules

FOLDER = ROOT / "docs" / "images"
NOW = 1_790_006_100.0
POOL = "search-arm64"


def large(build):
    def prepare(store):
        fill(store, fleets.healthy_day(NOW), [POOL])
        return with_past(build(NOW), POOL)

    return prepare


def demo_weeks(store):
    aside(store_past_weeks(store, Installation("https://github.com/acme", "east-1", "us-east", 20), NOW))
    pools = {name: pool_of(name, ["east-1"], Policy(runner_hour_price=Decimal("0.25"))) for name in ("linux", "gpu")}
    return samples.all_healthy(NOW, Fleet({"east-1": Cluster("east-1", "us-east")}, pools, (CONNECTION,)))


def conflict(_store):
    with tempfile.TemporaryDirectory() as folder:
        return aside(in_conflict(Path(folder))).status


PICTURES = {
    "status-page": (large(fleets.busy_day), "", ".pools", 900),
    "status-page-pool": (large(fleets.healthy_day), f"pools/{POOL}", ".plot", 900),
    "status-page-usage": (demo_weeks, "usage", ".plot", 860),
    "status-page-conflict": (conflict, "pools/linux", ".session", 900),
}
"""By name: what fills the store and returns the status, the path, an element to wait for, and the height."""


class Fixed(LastShown):
    def now(self) -> float:
        return NOW


def main() -> None:
    """Write the pictures to ``docs/images``."""
    clock, access = Fixed(), AccessRules(lambda: (TOKEN.encode(),), actions=True)
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=ARGUMENTS)
        for name, (prepare, path, loaded, height) in PICTURES.items():
            store = SqliteStore.open(f"{folder}/{name}.db", clock)
            with serving(access, clock, store=store) as site:
                site.show(prepare(store))
                credentials = {"username": "ann", "password": TOKEN}
                page = visit(
                    browser, site, path, viewport={"width": 1280, "height": height}, http_credentials=credentials
                )
                page.locator("#link[data-state=live]").wait_for()
                page.locator(loaded).first.wait_for()
                # The sample pool has no job log, so only the panel with that element is worth showing.
                shown = page.locator(f"section:has({loaded})").last if path.startswith("pools/") else page
                shown.screenshot(path=FOLDER / f"{name}.png")
                page.close()
            aside(store.close())
            sys.stdout.write(f"{FOLDER / name}.png\n")
        browser.close()


if __name__ == "__main__":
    main()
