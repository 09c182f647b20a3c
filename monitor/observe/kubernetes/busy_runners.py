"""Read which workflow runs have a job on a cluster's runners.

ARC writes repository and run into an EphemeralRunner's status once its runner has started the job. The cluster has no
information on a job that is assigned to the scale set but has no runner yet.
"""

from collections import defaultdict
from collections.abc import Sequence

from monitor.model.errors import Transient
from monitor.model.github import Run
from monitor.model.runs import RunsAtWork
from monitor.observe.kubernetes import api_types, decode, list_reader
from monitor.observe.kubernetes.failures import Failure
from monitor.observe.kubernetes.list_reader import Query, Reader
from monitor.observe.kubernetes.runners import MOST_PAGES, PAGE
from monitor.system.log import clean_name

_Entry = tuple[tuple[str, str], Run] | None


def _entry(source: api_types.EphemeralRunner, _: float) -> _Entry:
    status, metadata = source.status or api_types.EphemeralRunnerStatus(), source.metadata
    if status.done or not status.job_repository_name or not status.workflow_run_id:
        return None
    scale_set = clean_name(metadata.namespace), clean_name(metadata.label(decode.SCALE_SET_LABEL))
    return scale_set, (clean_name(status.job_repository_name), status.workflow_run_id)


_QUERY = Query("runs", list_reader.RUNNERS, decode.decoder(api_types.EphemeralRunner, _entry), {}, PAGE, MOST_PAGES)


class _RunSink:
    """Keeps only the runs of each page; implements ``list_reader.Sink``."""

    def __init__(self) -> None:
        self.found: dict[tuple[str, str], set[Run]] = defaultdict(set)

    def take(self, page: decode.Page[_Entry]) -> None:
        """Process the next page."""
        for scale_set, run in filter(None, page.items):
            self.found[scale_set].add(run)


async def runs_at_work(reader: Reader, namespaces: Sequence[str]) -> RunsAtWork:
    """Return the runs that have a job on a runner, in these namespaces (empty: in all).

    Raises:
        Transient: they can't be read completely.
    """
    found: dict[tuple[str, str], frozenset[Run]] = {}
    for namespace in namespaces or ("",):
        part = await reader.fold(_QUERY, namespace, _RunSink)
        if isinstance(part, Failure):
            raise Transient(part.reason, cause=part.cause)
        found |= {scale_set: frozenset(runs) for scale_set, runs in part.found.items()}
    return found
