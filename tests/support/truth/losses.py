"""Every job that lost its runner is shown, with the cause."""

from collections.abc import Iterator

from support.truth import faults
from support.truth.case import LAG, LATE, Case, lasting
from support.truth.happened import ActualEvents, Attempt
from support.truth.said import Reported, Statement

_CAUSES = {
    "runners_evicted": {"evicted"},
    "runners_out_of_memory": {"out-of-memory"},
    "runner_containers_killed": {"out-of-memory"},
    "nodes_consolidated": {"drained"},
    "runner_pods_deleted": {"drained"},
    "nodes_reclaimed": {"node-gone"},
    "worker_lost": {"node-gone"},
    "node_lost": {"node-gone"},
    "region_dark": {"node-gone"},
}
"""For each fault that takes runners, the cause that the job log must give."""


def unshown_losses(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the lost jobs that ``history jobs`` lists without a cause, or with the cause of no injected fault."""
    end = said.statements[-1].at
    for job in _seen_losses(happened):
        cause = said.loss_causes.get(job.runner)
        injected = (fault for fault in happened.faults_in(job.harmed_at - LATE, job.harmed_at, _CAUSES))
        if cause is None and job.ended_at < end - LAG:
            yield Case("lost job not shown", job.harmed_at, f"{job.runner} in {job.cluster}")
        elif cause is not None and not any(cause in _CAUSES[fault.name] for fault in injected):
            yield Case("wrong cause of a loss", job.harmed_at, f"{cause} for {job.runner}")


def healthy_despite_losses(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the headlines that call everything healthy within minutes of a lost job."""
    losses = [job.harmed_at for job in _seen_losses(happened)]

    def cases(one: Statement) -> Iterator[Case]:
        if one.all_healthy and (lost := sum(one.at - LATE <= at <= one.at for at in losses)):
            yield Case("healthy despite losses", one.at, f"{lost} jobs were lost")

    return lasting((one.at, cases(one)) for one in said.samples())


def _seen_losses(happened: ActualEvents) -> Iterator[Attempt]:
    """Yield the lost jobs of which a cluster that could be read has shown the end."""
    for job in (job for job in happened.attempts if job.lost):
        hiding = happened.faults_in(job.harmed_at - LAG, job.harmed_at + LAG, faults.HIDES_CLUSTER)
        if not any(job.cluster in fault.clusters for fault in hiding):
            yield job
