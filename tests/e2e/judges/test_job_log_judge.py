"""The judge of the job log accepts a true log, and finds each way of falsifying it."""

import asyncio
import math
from dataclasses import replace as changed

import pytest
from msgspec.structs import replace
from support.e2e.rig import START, Rig
from support.job_log.judge import RealJobs, faults, truth_of

from monitor.model.job_log import Coverage, GapReason, JobFilter, LogGap
from monitor.records.job_log.reader import JobLog


@pytest.fixture(scope="module")
def played(tmp_path_factory):
    async def play():
        rig = Rig(tmp_path_factory.mktemp("log"), regions={"eu": ("eu",)}, changes={"defaults": {"mode": "observe"}})
        real, log = RealJobs(rig.world), JobLog(rig.store)
        await rig.run(330)
        return await log.rows(JobFilter(0, math.inf)), await log.coverage(0, math.inf), truth_of(rig, real)

    return asyncio.run(play())


def test_true_log_passes(played):
    assert len(played[0]) > 5
    assert faults(*played) == []


@pytest.mark.parametrize(
    ("changes", "fault"),
    [
        ({"runner": "linux-runner-idle"}, "had no job"),
        ({"pool": "gpu"}, "pool is"),
        ({"cluster": "us"}, "cluster is"),
        ({"repository": "acme/other"}, "repository is"),
        ({"workflow": "other.yml"}, "workflow is"),
        ({"run_id": 1}, "run is"),
        ({"attempt": 2}, "attempt is"),
        ({"job_id": 1}, "job is"),
        ({"name": "other"}, "name is"),
        ({"conclusion": "failure"}, "conclusion is"),
        ({"cause": "evicted"}, "not lost"),
        ({"queued_at": int(START) - 30}, "it queued"),
        ({"started_at": int(START) - 30}, "it started"),
        ({"ended_at": int(START) + 600}, "it ended"),
    ],
)
def test_false_row_is_found(played, changes, fault):
    (first, *others), coverage, truth = played
    assert fault in faults([replace(first, **changes), *others], coverage, truth)[0]


def test_doubled_row_is_found(played):
    rows, coverage, truth = played
    assert faults([*rows, rows[0]], coverage, truth) == [f"{rows[0].runner} has 2 rows"]


@pytest.mark.parametrize(("cluster", "offset", "excused"), [("eu", 0, True), ("us", 0, False), ("", 100, False)])
def test_missing_row_is_excused_only_by_a_gap_at_its_time_and_place(played, cluster, offset, excused):
    (first, *others), coverage, truth = played
    gap = LogGap(first.at + offset - 5, first.at + offset + 5, GapReason.UNREADABLE, cluster)
    assert (faults(others, changed(coverage, gaps=(gap,)), truth) == []) is excused


def test_empty_store_is_found(played):
    assert faults([], Coverage(), played[2]) == ["nothing was stored"]
