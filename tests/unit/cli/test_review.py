"""``report --since`` and ``history --since`` read the daemon's store."""

import asyncio
import json
import time

import pytest

from monitor.cli.options import Exit
from monitor.model.records import Sample, Usage
from monitor.model.switch import HistoryEntry
from monitor.model.text import DAY, HOUR
from monitor.records.archive import Archive
from monitor.store.sqlite import SqliteStore
from monitor.system.clock import SystemClock

CONFIG = """
github: {acme: {url: 'https://github.example/acme', token_env: TOKEN}}
clusters: {eu-west: {region: eu}}
pools:
  linux: {members: [{cluster: eu-west, runner_group: arc-eu}], runner_hour_price: 0.5, objective_within: 1m}
store: {sqlite: state.db}
"""


@pytest.fixture(autouse=True)
def with_a_store(tmp_path, monkeypatch):
    async def fill():
        store = SqliteStore.open(str(tmp_path / "state.db"), SystemClock())
        for age in (10 * DAY, 2 * DAY, HOUR):
            at = time.time() - age
            await Archive(store).add(at, at + 1, {"linux": Sample(300, (5,), 5, usage=(Usage("eu", 7200, 0),))})
            what = "member linux@eu-west failed"
            await store.record(
                HistoryEntry(at, "linux", what, f"was healthy {age}s ago, " * 8, "s-1795808265-fa29", "kim")
            )
        await store.close()

    asyncio.run(fill())
    (tmp_path / "config.yaml").write_text(CONFIG)
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("ARC_MONITOR_CONFIG", raising=False)


def test_report_since_reviews_only_that_period(here):
    review = json.loads(here("report", "--since", "7d", "--format", "json").out)
    assert review["pools"][0]["objective"] == {
        "within": 60,
        "percent": 95,
        "jobs": 10,
        "achieved": 100,
        "met": True,
        "estimated": False,
        "coverage": 100,
    }
    assert review["regions"] == [{"region": "eu", "runner_hours": 4, "idle_hours": 0, "cost": 2, "idle_cost": 0}]
    assert "1 of 1 pool with jobs met the objective." in here("report", "--since", "7d").out
    assert "<table>" in here("report", "--since", "7d", "--format", "html").out


@pytest.mark.parametrize(
    ("options", "entries"), [("--since 7d", 2), ("--since 2h", 1), ("--since 30d -n 1", 1), ("", 3)]
)
def test_history_since_leaves_out_older_entries(here, options, entries):
    assert len(json.loads(here("history", *options.split(), "-o", "json").out)) == entries


def test_history_keeps_its_columns_in_80(here, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    head, _, *rows = here("history").out.splitlines()
    assert max(map(len, rows)) <= 80
    assert {row.index("linux@eu-west") for row in rows if "linux@eu-west" in row} == {head.index("Event")}


@pytest.mark.parametrize(
    "command",
    [
        "report --price nan",
        "report --price -1",
        "report s-1 --price 1",
        "report s-1 --since 7d",
        "report --since soon",
        "history --since 0s",
    ],
)
def test_invalid_period_or_price_is_a_usage_error(here, command):
    assert here(*command.split()).code == Exit.USAGE


@pytest.mark.parametrize(("options", "cost"), [("", 2), ("linux", 2), ("--price 3", 12), ("--price 0", None)])
def test_report_covers_the_last_week_at_the_given_price(here, options, cost):
    (region,) = json.loads(here("report", *options.split(), "-o", "json").out)["regions"]
    assert (region["runner_hours"], region["cost"]) == (4, cost)


@pytest.mark.parametrize(("price", "cost"), [("$0.5", "$2.00"), ("0.5 EUR", "2.00 EUR"), ("0.5", " 2.00 ")])
def test_report_shows_the_currency_of_the_price_and_json_keeps_numbers(here, tmp_path, price, cost):
    (tmp_path / "config.yaml").write_text(CONFIG.replace("price: 0.5", f"price: {price}"))
    assert cost in here("report").out
    assert cost in here("report", "linux").out
    review = json.loads(here("report", "-o", "json").out)
    assert (review["regions"][0]["cost"], review["currency"]) == (2, price.replace("0.5", "").strip())


def test_history_takes_format_too(here):
    assert len(json.loads(here("history", "--format", "json").out)) == 3


def test_partly_covered_pool_gets_no_verdict(here, tmp_path):
    async def add():
        store = SqliteStore.open(str(tmp_path / "state.db"), SystemClock())
        await Archive(store).add(time.time() - 60, time.time(), {"linux": Sample(300, partial=300, absent=300)})
        await store.close()

    asyncio.run(add())
    text = " ".join(here("report").out.split())
    assert "there is no verdict for linux" in text
    assert "| ~100% | 50%" in text
