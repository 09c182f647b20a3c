"""Follow the queued and running jobs of each incident's pools closely. Samples are too coarse for a short outage."""

from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from monitor.model.curve import Counts, Curve
from monitor.model.records import JobIncident, PoolJobs, add_known

STEP: Final = 10
"""Seconds between two readings, and of a new curve's steps."""

MOST_STEPS: Final = 120
"""Steps of one curve. A longer one gets steps of twice the length."""

MOST_CURVES: Final = 200
"""Incidents whose curves are kept."""

LOOK_BACK: Final = 600
"""Seconds for which readings are kept, because an incident opens some time after its first job was queued."""

LEAD_IN: Final = 120
"""Seconds that a curve shows before its incident."""

_BRIDGED: Final = 60
"""Longest time between two readings that is no gap. Cycles may be slower than ``STEP``."""

_UNKNOWN: Final[Counts] = (None, None)
_NO_JOBS: Final[Counts] = (0, 0)


class _Reading(NamedTuple):
    """The counts of the pools that have any jobs or are unknown. They stand for the time after ``since``."""

    since: float
    at: float
    pools: Mapping[str, Counts]


class Curves:
    """Keeps the recent readings of all pools, and extends the curves of incidents with them."""

    def __init__(self) -> None:
        self._readings = deque[_Reading](maxlen=LOOK_BACK // STEP)

    def read(self, at: float, jobs: Mapping[str, PoolJobs]) -> None:
        """Take a reading, if this is the first cycle of a step."""
        last = self._readings[-1].at if self._readings else None
        if last is not None and at // STEP == last // STEP:
            return
        counts = {name: found for name, pool in jobs.items() if (found := (pool.queued, pool.running)) != _NO_JOBS}
        self._readings.append(_Reading(last if last is not None and 0 < at - last <= _BRIDGED else at, at, counts))

    def extended(self, curves: Mapping[str, Curve], incidents: Sequence[JobIncident]) -> dict[str, Curve]:
        """Return the curves of the newest incidents by their id, with the readings added to the unresolved ones."""
        found = {}
        for incident in incidents[-MOST_CURVES:]:
            curve = curves.get(incident.id)
            if not incident.resolved:
                curve = curve or Curve(int(incident.started_at - LEAD_IN) // STEP * STEP, STEP)
                curve = _with_readings(curve, self._readings, incident.pools)
            if curve is not None:
                found[incident.id] = curve
        return found


def _with_readings(curve: Curve, readings: Iterable[_Reading], pools: Sequence[str]) -> Curve:
    """Return a curve with these readings. Only peaks are kept, so adding a reading again changes nothing."""
    step, counts = curve.step, list(curve.counts)
    for reading in readings:
        if reading.at < curve.since:
            continue
        while reading.at - curve.since >= MOST_STEPS * step:
            pairs = zip(counts[::2], [*counts[1::2], _UNKNOWN], strict=False)
            step, counts = 2 * step, [_peaks(*pair) for pair in pairs]
        last = int(reading.at - curve.since) // step
        first = max(0, min(last, int(reading.since - curve.since) // step + 1))
        counts += [_UNKNOWN] * (last + 1 - len(counts))
        summed = total(reading.pools.get(name, _NO_JOBS) for name in pools)
        counts[first : last + 1] = [_peaks(known, summed) for known in counts[first : last + 1]]
    return Curve(curve.since, step, tuple(counts))


def total(parts: Iterable[Counts]) -> Counts:
    """Return the sums of the known counts."""
    queued, running = _UNKNOWN
    for more_queued, more_running in parts:
        queued, running = add_known(queued, more_queued), add_known(running, more_running)
    return queued, running


def _peaks(first: Counts, second: Counts) -> Counts:
    queued, running = (
        max((count for count in pair if count is not None), default=None) for pair in zip(first, second, strict=True)
    )
    return queued, running
