"""The cache of finished runs is bounded, notices changes, and never fails a report."""

from contextlib import closing
from datetime import UTC, datetime

import pytest
from msgspec.structs import replace

from monitor.observe.github.api.runs_api import RunEntry
from monitor.observe.github.api.schemas import WorkflowJobShape
from monitor.observe.github.runs import cache as run_cache
from monitor.observe.github.runs.cache import KEPT_FOR, RunCache

RUN = RunEntry(1, datetime(2026, 1, 1, tzinfo=UTC), "completed")
JOB = WorkflowJobShape(7, "completed", created_at=RUN.created_at)


@pytest.fixture(autouse=True)
def file(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    return tmp_path / "arc-monitor" / "runs.db"


@pytest.mark.parametrize(
    ("job", "server", "run", "age", "found"),
    [
        (replace(JOB, name="not kept"), "github.com", RUN, 60, [JOB]),
        (replace(JOB, status="in_progress"), "github.com", RUN, 60, None),
        (JOB, "github.example", RUN, 60, None),
        (JOB, "github.com", replace(RUN, run_attempt=2), 60, None),
        (JOB, "github.com", RUN, KEPT_FOR + 1, None),
    ],
)
def test_only_the_same_finished_run_is_found(job, server, run, age, found):
    with closing(RunCache("github.com", 0)) as cache:
        cache.keep("acme/web", RUN, [job])
    with closing(RunCache(server, age)) as cache:
        assert cache.jobs("acme/web", run) == found


def test_full_cache_drops_what_was_read_first(file, monkeypatch):
    monkeypatch.setattr(run_cache, "MOST_BYTES", 65536)
    with closing(RunCache("github.com", 0)) as cache:
        for number in range(1, 501):
            cache.keep("acme/web", replace(RUN, id=number), [JOB])
        assert [cache.jobs("acme/web", replace(RUN, id=number)) for number in (1, 500)] == [None, [JOB]]
    assert file.stat().st_size <= 65536


def test_damaged_file_is_replaced(file):
    file.parent.mkdir()
    file.write_text("damaged" * 100)
    for found in (None, [JOB]):
        with closing(RunCache("github.com", 0)) as cache:
            cache.keep("acme/web", RUN, [JOB])
            assert (cache.jobs("acme/web", RUN), bool(cache.problem)) == (found, found is None)


def test_folder_that_cannot_be_created_is_only_a_stated_problem(file):
    file.parent.touch()
    cache = RunCache("github.com", 0)
    assert (cache.jobs("acme/web", RUN), "File exists" in cache.problem) == (None, True)
