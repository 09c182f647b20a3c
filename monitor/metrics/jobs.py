"""Metrics of single jobs, which tell which job runs in which pod. They name repositories, so they are opt-in."""

from collections.abc import Iterator
from itertools import islice
from typing import Final

from monitor.metrics.exposition import Sample, Samples, gauge
from monitor.model.status import Status
from monitor.status.pools import Capacity

MOST_JOBS: Final = 10_000
"""Series of ``JOB_INFO`` in one scrape."""

# Prometheus sets the label ``job`` itself. ``job_name`` is also what ARC's own metrics use.
JOB_INFO = gauge(
    "runner_job_info",
    f"1 for each runner pod that is running a job, for up to {MOST_JOBS:,} of them. Requires web.job_metrics.",
    "pool",
    "cluster",
    "namespace",
    "pod",
    "repository",
    "workflow",
    "job_name",
)
OMITTED = gauge(
    "runner_jobs_omitted", "Busy runners that are beyond the limit of runner_job_info. Requires web.job_metrics."
)


def samples(status: Status) -> Samples:
    """Return the samples of the busy runners, if they are asked for."""
    if not status.job_metrics:
        return
    jobs = _jobs(status)
    yield from islice(jobs, MOST_JOBS)
    yield OMITTED(value=sum(1 for _ in jobs))


def _jobs(status: Status) -> Iterator[Sample]:
    capacity = Capacity(status)
    for member in status.fleet.members:
        for census in capacity.runners(member):
            where = member.pool, member.cluster, census.namespace
            for runner in census.working:
                yield JOB_INFO(*where, runner.name, runner.repository, runner.workflow, runner.job, value=1)
