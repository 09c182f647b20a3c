"""``history --jobs``, and the usage and capacity of ``report --since``, read the job log in the daemon's store."""

import asyncio
import csv
import io
import json
import time

import pytest
import yaml
from support import samples
from support.web import sample_jobs
from support.web.sample_jobs import row

from monitor.cli.options import Exit
from monitor.model.job_log import GapReason, LogGap
from monitor.model.text import DAY, HOUR
from monitor.records.job_log import parts as job_parts
from monitor.status.build import packed
from monitor.store.sqlite import SqliteStore
from monitor.system.clock import SystemClock

CONFIG = """
github: {acme: {url: 'https://github.com/acme', token_env: TOKEN}}
clusters: {east-1: {region: us-east, context: east}, west-1: {region: us-west, context: west}}
pools:
  linux-x64:
    members: [{cluster: east-1, runner_group: east-1}, {cluster: west-1, runner_group: west-1}]
    runner_hour_price: 0.5
  linux-arm64: {members: [{cluster: east-1, runner_group: east-1}]}
store: {sqlite: state.db}
"""


@pytest.fixture
def stored(tmp_path, monkeypatch):
    """Return a function that stores rows, their samples, and a status in which ``maxRunners`` is 40 everywhere."""

    async def fill(rows, **log):
        store, now = SqliteStore.open(str(tmp_path / "state.db"), SystemClock()), time.time()
        await sample_jobs.store_rows(store, rows, now, **log)
        await sample_jobs.store_samples(store, rows)
        await store.publish(packed(samples.all_healthy(now)), now)
        await store.close()

    (tmp_path / "config.yaml").write_text(CONFIG)
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("ARC_MONITOR_CONFIG", raising=False)
    monkeypatch.setenv("COLUMNS", "80")
    return lambda rows, **log: asyncio.run(fill(rows, **log))


def three_jobs():
    now = time.time()
    return [
        row(now - 3 * DAY, pool="linux-x64", name="old"),
        row(now - 2 * HOUR, pool="linux-arm64", name="drained", repository="acme/api", cause="drained"),
        row(now - HOUR, pool="linux-x64", name="broken", conclusion="failure"),
    ]


def two_pools(days=5):
    now = time.time()
    return [one for pool in ("linux-x64", "linux-arm64") for one in sample_jobs.rows_of(pool, "east-1", now, days=days)]


@pytest.mark.parametrize(
    ("options", "names"),
    [
        ("", ["broken", "drained", "old"]),
        ("linux-x64", ["broken", "old"]),
        ("--repository ACME/api", ["drained"]),
        ("--outcome lost", ["drained"]),
        ("--since 1d --until 90m", ["drained"]),
        ("-n 1", ["broken"]),
    ],
)
def test_jobs_are_filtered(here, stored, options, names):
    stored(three_jobs())
    found = json.loads(here("history", "--jobs", *options.split(), "-o", "json").out)
    assert [job["name"] for job in found["jobs"]] == names


def test_printed_cursor_leads_to_the_older_jobs(here, stored):
    stored(three_jobs())
    first = here("history", "--jobs", "-n", "2")
    second = here("history", "--jobs", *first.err.split()[-2:])
    assert ("old" in first.out, "old" in second.out, "broken" in second.out, second.err) == (False, True, False, "")


@pytest.mark.parametrize("limit", [0, 5, 10, 23])
def test_every_format_has_the_same_jobs_across_parts(here, stored, monkeypatch, limit):
    monkeypatch.setattr(job_parts, "PART_ROWS", 5)
    rows = [row(time.time() - 60 * number, name=f'job-{number}: "\u00e4\u009b') for number in range(1, 24)]
    stored(rows)
    options = ["history", "--jobs", *(["-n", str(limit)] if limit else ["--outcome", "lost"]), "-o"]
    text, runners = here(*options, "json").out, [one.runner for one in rows[:limit]]
    found = json.loads(text)
    assert text == json.dumps(found, indent=2) + "\n"
    assert ([job["runner"] for job in found["jobs"]], bool(found["next"])) == (runners, 0 < limit < 23)
    assert yaml.safe_load(here(*options, "yaml").out) == found
    assert [job["runner"] for job in csv.DictReader(io.StringIO(here(*options, "csv").out))] == runners
    names = [word for word in here(*options, "table").out.split() if word.startswith("job-")]
    assert names == [f"job-{number}:" for number in range(limit, 0, -1)]


def test_table_fits_80_columns_and_names_gaps(here, stored):
    now = int(time.time())
    stored(three_jobs(), gaps=[LogGap(now - 900, now - 300, GapReason.NOT_RUNNING)])
    result = here("history", "--jobs")
    assert max(map(len, result.out.splitlines())) <= 80
    assert "acme/api ci.yml: drained (drained)" in result.out
    assert result.err == "Jobs may be missing for 10m, because arc-monitor wasn't running.\n"


@pytest.mark.parametrize("name", ["=1+1", "+1", "-1", "@SUM(A1)", " =1", "\r=1", "\t=1", "\uff1d1", 'a",=1;=2\n=3'])
def test_job_name_stays_one_cell_of_text_in_csv(here, stored, name):
    stored([row(time.time() - HOUR, name=name)])
    text = here("history", "--jobs", "-o", "csv").out
    (job,) = csv.DictReader(io.StringIO(text))
    assert job["name"].lstrip()[0] in "'a\N{REPLACEMENT CHARACTER}"
    assert (len(text.splitlines()), job["queue_seconds"], job["waited_start"]) == (2, "20", "14")


@pytest.mark.parametrize(
    ("command", "code", "message"),
    [
        ("history --jobs --outcome bad", Exit.USAGE, "expected one of success"),
        ("history --jobs --repository web", Exit.USAGE, "OWNER/REPOSITORY"),
        ("history --jobs --since 1h --until 2h", Exit.USAGE, "earlier than"),
        ("history --outcome lost", Exit.USAGE, "--jobs is not set"),
        ("history -o csv", Exit.USAGE, "requires --jobs"),
        ("history --jobs windows", Exit.ERROR, "unknown pool"),
        ("history --jobs --cursor nonsense", Exit.ERROR, "cursor"),
        ("report --since 7d --capacity windows", Exit.USAGE, "Configured pools"),
    ],
)
def test_bad_input_is_explained(here, stored, command, code, message):
    stored(three_jobs())
    result = here(*command.split())
    assert (result.code, message in " ".join(result.err.split())) == (code, True)


def test_usage_adds_up_to_the_runner_hours_and_fits_80_columns(here, stored):
    stored(two_pools())
    review = json.loads(here("report", "--since", "2d", "--format", "json").out)
    for pool in review["pools"]:
        for lines in (pool["job_usage"]["repositories"], pool["job_usage"]["workflows"]):
            hours = sum(line["figures"]["runner_hours"] for line in lines)
            assert hours == pytest.approx(pool["usage"][0]["runner_hours"], abs=0.1)
    assert review["job_usage"]["total"]["cost"] == pytest.approx(review["regions"][0]["cost"], abs=0.02)
    text = here("report", "--since", "2d").out
    assert max(map(len, text.splitlines())) <= 80
    assert all(words in text for words in ("Idle and starting runners", "web release.yml", "## Usage by pool"))
    assert "linux-x64" not in here("report", "--since", "7d", "linux-arm64").out


def test_capacity_of_one_cluster_sizes_a_second_one_without_a_word_on_failover(here, stored):
    stored(sample_jobs.rows_of("linux-arm64", "east-1", time.time(), days=7, limit=40))
    text = here("report", "--since", "14d", "--capacity", "linux-arm64").out
    assert "A second cluster would need a maxRunners of" in text
    assert not any(word in text.lower() for word in ("fail", "standby", "linux-x64"))
    assert max(map(len, text.splitlines())) <= 80


def test_capacity_uses_the_limits_of_the_status(here, stored):
    stored(sample_jobs.rows_of("linux-x64", "east-1", time.time(), days=7, limit=40))
    served, idle = json.loads(here("report", "--capacity", "--format", "json").out)
    loss = served["losses"][0]
    assert (loss["region"], loss["clusters"], loss["max_runners"], loss["verdict"]) == (
        "us-east", ["west-1"], 40, "enough",
    )  # fmt: skip
    assert (idle["declined"], idle["losses"], idle["values"]) == ("thin-history", [], [])
