"""The queue times of jobs that GitHub doesn't report: each job counts once, and a hidden wait is not taken for none."""

from dataclasses import replace

import pytest

from monitor.model.flow import UNKNOWN_FLOW, Demand
from monitor.model.job_log import JobRow
from monitor.model.service import Service
from monitor.records.samples.overdue_jobs import OverdueJobs
from monitor.records.samples.started_jobs import StartedJobs

SERVING, DOWN = (replace(UNKNOWN_FLOW, service=service) for service in (Service.SERVING, Service.DOWN))
FULL = replace(UNKNOWN_FLOW, service=Service.FULL, demand=Demand(0, 0, full=True))
ROWS = [JobRow(620, "linux", "eu", name, runner_at=600, container_at=615, started_at=620) for name in "ab"]


@pytest.mark.parametrize(
    ("flows", "listed", "waits"),
    [
        pytest.param([SERVING], {}, [20, 20], id="keeps up"),
        pytest.param([FULL], {}, [620, 620], id="full"),
        pytest.param([FULL], {"x": (500, 550)}, [120, 120], id="a reported job was ahead"),
        pytest.param([FULL], {"x": (590, 618)}, [620, 620], id="a reported job started with them"),
        pytest.param([FULL, SERVING], {}, [20, 20], id="a peer has room"),
        pytest.param([DOWN], {}, [620, 320], id="outage"),
        pytest.param([SERVING], {"a": (598, 620)}, [20], id="one is reported"),
    ],
)
def test_estimate_after_ten_minutes_in_a_state(flows, listed, waits):
    jobs, members = StartedJobs(), dict(zip(("eu", "us"), flows, strict=False))
    for now in range(0, 601, 15):
        jobs.queue.update(members, members, now, 15)
    jobs.add_shown("eu", ROWS, 665)
    jobs.add_listed(listed)
    assert jobs.take_estimates(660, 0) == []
    assert [job.wait for job in jobs.take_estimates(665, 0)] == waits


def test_start_counts_once_whichever_source_repeats_it():
    jobs = StartedJobs()
    jobs.add_delivered("eu", 1, 620)
    jobs.add_shown("eu", ROWS, 665)
    assert len(jobs.take_estimates(665, 0)) == 1
    assert jobs.add_listed({"b": (598, 620)}) == []
    for now in (700, 5000, 9000):
        jobs.add_shown("eu", ROWS, now)
        assert jobs.take_estimates(now, 0) == []


@pytest.mark.parametrize(
    ("cycles", "abandoned"),
    [
        pytest.param([([0], 0), ([], 0)], 1, id="cancelled"),
        pytest.param([([0], 0), ([], 0), ([], 1)], 0, id="start is reported later"),
        pytest.param([([0], 1), ([0], 0), ([], 0)], 0, id="list lags"),
        pytest.param([([0], 0), ([], 0), ([5], 0), ([], 1)], 0, id="unreadable for a moment"),
        pytest.param([([0], 0), ([], 0), ([400], 0), ([], 1)], 1, id="replaced by a newer job"),
    ],
)
def test_overdue_job_is_abandoned_only_without_a_late_start(cycles, abandoned):
    jobs = OverdueJobs()
    for number, (queued, late_starts) in enumerate(cycles):
        jobs.update(queued, late_starts, 600 + 60 * number)
    assert (jobs.take_abandoned(2000, queue_known=False), len(jobs.waits(2000))) == ([], abandoned)
    assert (len(jobs.take_abandoned(2000, queue_known=True)), jobs.waits(2000)) == (abandoned, [])
