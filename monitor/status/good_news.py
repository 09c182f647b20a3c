"""The headline while no rule reports a problem. "All healthy" needs evidence, and says what it covers."""

from collections.abc import Iterator

from monitor.model.pipeline import Pipeline
from monitor.model.records import UnfinishedJob
from monitor.model.signal import Answer, UnknownCause
from monitor.model.status import Status
from monitor.model.text import name_list

_RUNNER_WATCH = "runner_ends"


def unready_nodes(status: Status) -> str:
    """Return a sentence about the runners on nodes that are not ready; empty if there are none."""
    nodes = (node for pipeline in status.assessment.pipelines.values() for node in pipeline.unready_nodes)
    return Pipeline(unready_nodes=tuple(nodes)).node_sentence


def late_jobs(status: Status) -> list[UnfinishedJob]:
    """Return the jobs that have been queued for longer than a runner of their scale set may take to start."""
    learned, general = status.assessment.thresholds, status.fleet.thresholds
    jobs = (job for record in status.records.jobs.values() for job in record.waiting)
    return [job for job in jobs if status.at - job.since >= learned.get(job.member, general).pending_after]


def unread_sources(status: Status) -> Iterator[tuple[str, str]]:
    """Yield each source of which a part could not be read, and why. Reads that were skipped on purpose don't count."""
    snapshot = status.snapshot
    sources = [(name, seen.gaps) for name, seen in snapshot.clusters.items()]
    sources += [(f"GitHub ({name})", seen.gaps) for name, seen in snapshot.github.items()]
    for name, gaps in sources:
        # A refused watch is marked as stale, so that the roles of older releases raise no alert.
        failed = (gap for gap in gaps if gap.cause is not UnknownCause.STALE or gap.part == _RUNNER_WATCH)
        if (gap := next(failed, None)) is not None:
            yield name, gap.reason
    if snapshot.status is not None and snapshot.status.signal.answer in {Answer.UNKNOWN, Answer.UNREACHABLE}:
        yield "GitHub's status page", snapshot.status.signal.detail


def github_coverage(status: Status) -> str:
    """Return a sentence on what GitHub contributes to a good result."""
    if not status.fleet.connections:
        return "Only the clusters are monitored, because there is no GitHub token."
    flows = status.assessment.flows
    unseen = {one.pool for one in status.fleet.members if one.name in flows and flows[one.name].queued is None}
    if not unseen:
        return "GitHub is reachable."
    pools = "" if len(unseen) == len(status.fleet.pools) else f" for {name_list(sorted(unseen))}"
    return f"GitHub is reachable, but its queue is not monitored{pools}."
