"""The curve of an incident has the peaks of its pools' jobs, from before it opened until it is resolved."""

from dataclasses import replace

from monitor.model.curve import Curve
from monitor.model.job_place import JobState
from monitor.model.records import IncidentState, JobIncident, PoolJobs, UnfinishedJob
from monitor.records.samples.curves import LEAD_IN, MOST_CURVES, MOST_STEPS, STEP, Curves

START = 1_800_000_000
INCIDENT = JobIncident("i-1", IncidentState.ONGOING, START, START, START, ("linux", "gpu"), ("linux",), ("eu",))
UNKNOWN = (None, None)


def jobs(queued, running):
    waiting = (UnfinishedJob("linux@eu", JobState.QUEUED, START),) * (queued or 0)
    return PoolJobs("serving", waiting, queue_known=queued is not None, running=running)


def curve_of(readings, incident=INCIDENT):
    """Return the curve that is extended after every reading. Those are by seconds since the curve's start."""
    curves, found = Curves(), {}
    for seconds, pools in readings.items():
        curves.read(START - LEAD_IN + seconds, pools)
        found = curves.extended(found, [incident])
    return found[incident.id]


def test_curve_adds_up_only_the_pools_of_its_incident():
    pools = {"linux": jobs(3, 1), "gpu": jobs(None, 2), "other": jobs(9, 9)}
    assert curve_of({-10: pools, 0: pools}) == Curve(START - LEAD_IN, STEP, ((3, 3),))


def test_slow_cycles_leave_no_gap_but_a_stopped_daemon_does():
    idle, busy = {"linux": jobs(0, 0)}, {"linux": jobs(1, 2)}
    assert curve_of({0: idle, 30: busy, 100: idle}).counts == ((0, 0), *[(1, 2)] * 3, *[UNKNOWN] * 6, (0, 0))


def test_unknown_counts_are_not_zero():
    assert curve_of({0: {"linux": jobs(None, None), "gpu": jobs(None, None)}}).counts == (UNKNOWN,)


def test_long_incident_gets_longer_steps_and_keeps_its_peak():
    curve = curve_of({at: {"linux": jobs(7 if at == 600 else 1, 0)} for at in range(0, 3600, 60)})
    assert (curve.step, max(curve.counts), min(curve.counts)) == (4 * STEP, (7, 0), (1, 0))
    assert len(curve.counts) <= MOST_STEPS


def test_curve_of_a_resolved_incident_stays_as_it_is_until_newer_ones_replace_it():
    curves, kept = Curves(), {"i-1": Curve(START, STEP, ((1, 1),))}
    curves.read(START + 60, {"linux": jobs(5, 5)})
    resolved = replace(INCIDENT, state=IncidentState.RESOLVED)
    assert curves.extended(kept, [resolved]) == kept
    assert curves.extended(kept, [resolved, *[replace(resolved, id="i-2")] * MOST_CURVES]) == {}
