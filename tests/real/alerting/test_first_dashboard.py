"""What the dashboards show in each installation: on a quiet day, in an outage, and after the daemon has died."""

import asyncio
from dataclasses import dataclass

import pytest
from support.alerting.backfill import Backfill
from support.alerting.queries import panels
from support.e2e.installations import PLANNED, QUICK_START, TOKEN
from support.e2e.rig import HOME, REGIONS, Rig

from monitor.metrics import samples
from monitor.metrics.records import CUT_OFF, LOST
from monitor.model.status import Status

pytestmark = [
    pytest.mark.real("prometheus"),
    pytest.mark.real("promtool"),
    pytest.mark.xdist_group("dashboards"),
    pytest.mark.full,
]
PANELS = dict(panels())
FIRST_SCREEN = 24
"""Rows of Grafana's grid that a screen of 1080 pixels shows."""
NOT_BACKFILLED = {"daemon: CPU", "daemon: Memory"}


@dataclass
class Story:
    """The series of a daemon, and its status at two times."""

    series: Backfill
    quiet: Status
    outage: Status

    def has_data(self, name, at):
        return any(self.series.answer(target, at) for target in PANELS[name]["targets"])

    def tile(self, title, at):
        """Return the text and the colour of a tile of the overview."""
        panel = PANELS[f"fleet-overview: {title}"]
        (series,) = self.series.answer(panel["targets"][0], at)
        value, defaults = series["value"][1], panel["fieldConfig"]["defaults"]
        if state := defaults["mappings"][0]["options"].get(value):
            return state["text"], state["color"]
        reached = [step for step in defaults["thresholds"]["steps"] if float(value) >= (step["value"] or 0)]
        return float(value), reached[-1]["color"]


async def play(rig):
    series, scraped = Backfill(), []

    def scrape(status):
        series.scrape(status)
        if series.newest == status.at:
            scraped.append(status)

    await rig.run(300, watch=scrape)
    quiet = scraped[-1]
    rig.world.faults.start("runners_evicted", cluster=HOME, after=20.0)
    await rig.run(120, watch=scrape)
    rig.world.faults.clear_all()
    rig.world.faults.start("runners_pending", cluster="all")
    await rig.run(480, watch=scrape)
    return Story(series, quiet, scraped[-1])


@pytest.fixture(scope="module", params=[QUICK_START, TOKEN, PLANNED])
def story(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp("story")
    regions = REGIONS if request.param == PLANNED else {"eu": (HOME,)}
    played = asyncio.run(play(Rig(folder, installation=request.param, regions=regions, interval=30.0)))
    with played.series.served(folder / "prometheus"):
        yield played


def test_first_screen_is_full(story):
    first = [name for name, panel in PANELS.items() if "fleet" in name and panel["gridPos"]["y"] < FIRST_SCREEN]
    assert len(first) >= 10
    for status in (story.quiet, story.outage):
        assert [name for name in first if not story.has_data(name, status.at)] == []


def test_tiles_are_calm_on_a_quiet_day(story):
    for title in ("Longest current wait", "Lost jobs (last hour)", "Open incidents"):
        assert story.tile(title, story.quiet.at)[1] == "green", title
    assert story.tile("Current state", story.quiet.at)[0] == story.quiet.records.of("linux").service
    assert story.tile("Runners", story.quiet.at)[0] == story.quiet.records.of("linux").running > 0


def test_tiles_show_an_outage_as_the_status_page_does(story):
    at, jobs = story.outage.at, story.outage.records.of("linux")
    assert story.tile("Current state", at) == ("stalled", "red")
    assert story.tile("Queued jobs", at)[0] == jobs.queued > 10
    assert story.tile("Longest current wait", at) == (pytest.approx(jobs.oldest(at)), "red")
    assert story.tile("Open incidents", at) == (1, "red")
    lost = sum(value for metric, _, value in samples(story.outage) if metric in {LOST, CUT_OFF})
    assert story.tile("Lost jobs (last hour)", at) == (lost, "orange")


def test_tiles_have_no_value_once_the_daemon_is_gone(story):
    tiles = {name: panel for name, panel in PANELS.items() if panel["type"] in {"stat", "table"}}
    left = {name for name in tiles if story.has_data(name, story.outage.at + 60)}
    assert [name for name in left if "in the selected time range" not in tiles[name]["description"]] == []


def test_every_empty_panel_says_why(story):
    silent = {name for name, panel in PANELS.items() if panel["fieldConfig"]["defaults"]["noValue"] == "No data"}
    assert {name for name in silent if not story.has_data(name, story.quiet.at)} == NOT_BACKFILLED
