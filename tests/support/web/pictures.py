"""Take the pictures of the manual: the overview and a pool of the sample fleets."""

import sys
import tempfile

from playwright.sync_api import sync_playwright
from support.paths import ROOT
from support.web import fleets
from support.web.browser import ARGUMENTS, CHROMIUM, visit
from support.web.sample_history import aside, fill, with_past
from support.web.site import LastShown, serving
from support.web.tokens import TOKEN

from monitor.store.sqlite import SqliteStore
from monitor.web.auth import AccessRules

FOLDER = ROOT / "docs" / "images"
NOW = 1_790_006_100.0
POOL = "search-arm64"

PICTURES = {
    "status-page": (fleets.busy_day, "", ".pools", 900),
    "status-page-pool": (fleets.healthy_day, f"pools/{POOL}", ".plot", 900),
}
"""By name: the fleet, the path, an element to wait for, and the height."""


class Fixed(LastShown):
    def now(self) -> float:
        return NOW


def main() -> None:
    """Write the pictures to ``docs/images``."""
    clock, access = Fixed(), AccessRules(lambda: (TOKEN.encode(),), actions=True)
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        store = SqliteStore.open(f"{folder}/store.db", clock)
        fill(store, fleets.healthy_day(NOW), [POOL])
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=ARGUMENTS)
        for name, (build, path, loaded, height) in PICTURES.items():
            with serving(access, clock, store=store) as site:
                site.show(with_past(build(NOW), POOL))
                credentials = {"username": "ann", "password": TOKEN}
                page = visit(
                    browser, site, path, viewport={"width": 1280, "height": height}, http_credentials=credentials
                )
                page.locator("#link[data-state=live]").wait_for()
                page.locator(loaded).first.wait_for()
                page.screenshot(path=FOLDER / f"{name}.png")
                page.close()
            sys.stdout.write(f"{FOLDER / name}.png\n")
        browser.close()
        aside(store.close())


if __name__ == "__main__":
    main()
