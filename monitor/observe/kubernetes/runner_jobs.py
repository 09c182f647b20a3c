"""Find out which runners have a job.

ARC writes this into an EphemeralRunner's status once its runner has started the job (``jobId``, ``jobRepositoryName``,
``workflowRunId``). The cluster has no information on a job that is assigned to the scale set but has no runner yet.

The status has no start time, so a job counts as started no earlier than its runner was created, and no earlier than the
last poll in which the runner had none.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from monitor.model.kubernetes import RunnerJobs, ScaleSet
from monitor.model.signal import Gap
from monitor.observe.kubernetes import api_types, decode, list_reader
from monitor.observe.kubernetes.failures import Failure
from monitor.observe.kubernetes.list_reader import Query, Reader
from monitor.observe.kubernetes.runners import MOST_PAGES, PAGE
from monitor.system.log import clean_name

PART = "runner_jobs"

MOST_SETS = 10
"""Most scale sets read in one poll, least recently read first."""


@dataclass(frozen=True, slots=True)
class _Runner:
    name: str
    created_at: float
    busy: bool


def _runner(source: api_types.EphemeralRunner, _: float) -> _Runner:
    status = source.status or api_types.EphemeralRunnerStatus()
    return _Runner(clean_name(source.metadata.name), decode.created(source.metadata), status.has_job)


RUNNERS = decode.decoder(api_types.EphemeralRunner, _runner)


async def busy_runners(reader: Reader, namespace: str, scale_set: str) -> dict[str, float] | Failure:
    """Return when each runner of a scale set that has a job was created, by its name."""
    params = {"labelSelector": f"{decode.SCALE_SET_LABEL}={scale_set}"}
    found = await reader.fold(Query(PART, list_reader.RUNNERS, RUNNERS, params, PAGE, MOST_PAGES), namespace, _Busy)
    return found if isinstance(found, Failure) else found.made_at


class _Busy:
    """Keeps name and creation time of runners that have a job; implements ``list_reader.Sink``."""

    def __init__(self) -> None:
        self.made_at: dict[str, float] = {}

    def take(self, page: decode.Page[_Runner]) -> None:
        self.made_at.update((runner.name, runner.created_at) for runner in page.items if runner.busy)


@dataclass(frozen=True, slots=True)
class _Sample:
    """Last reading of one scale set, and when it started."""

    at: float
    busy: frozenset[str]
    newest: tuple[float, str] | None


Key = tuple[str, str]


class RunnerJobReader:
    """Remembers which runners had a job."""

    def __init__(self) -> None:
        self._samples: dict[Key, _Sample] = {}

    async def poll(
        self, reader: Reader, sets: Sequence[ScaleSet], wanted: frozenset[str], now: float
    ) -> tuple[tuple[RunnerJobs, ...] | None, tuple[Gap, ...]]:
        """Return the runners' jobs of the scale sets with these names; None if none were read. Never raises."""
        names = {name.casefold() for name in wanted}
        asked = {(one.namespace, one.name): one for one in sets if one.scale_set_name.casefold() in names}
        self._samples = {key: sample for key, sample in self._samples.items() if key in asked}
        never = _Sample(0.0, frozenset(), None)
        due = sorted(asked, key=lambda key: (self._samples.get(key, never).at, key))[:MOST_SETS]
        jobs: list[RunnerJobs] = []
        gaps: dict[str, Gap] = {}
        for one in map(asked.__getitem__, due):
            found = await busy_runners(reader, one.namespace, one.name)
            if isinstance(found, Failure):
                gap = found.gap(PART)
                gaps.setdefault(gap.reason, gap)
                continue
            key = one.namespace, one.name
            self._samples[key] = sample = _after(self._samples.get(key), found, now)
            at, runner = sample.newest or (None, "")
            jobs.append(RunnerJobs(one.namespace, one.name, len(sample.busy), at, runner))
        return tuple(jobs) or None, tuple(gaps.values())


def _after(before: _Sample | None, made_at: dict[str, float], now: float) -> _Sample:
    """Return the next reading, with the earliest possible start of the newest job."""
    known = before.busy if before else frozenset()
    earliest = before.at if before else 0.0
    # The cluster's clock may be ahead of ours.
    fresh = [(min(max(made, earliest), now), name) for name, made in made_at.items() if name not in known]
    newest = max([*fresh, *([before.newest] if before and before.newest else [])], default=None)
    return _Sample(now, frozenset(made_at), newest)
