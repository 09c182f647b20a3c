"""Random hours in which overlapping faults make it hard to report the truth."""

import pytest
from support.harm.hours import hour
from support.harm.play import compare

pytestmark = [pytest.mark.anyio, pytest.mark.slow]

HOURS = {
    "no job arrives to verify a failover": (122851, 18),
    "a lost job in the report of a switch": (122851, 38),
    "a few jobs start without a controller": (122851, 54),
    "a job ends during a cold start": (122851, 84),
    "an unreachable cluster runs jobs again": (122851, 89),
    "a cluster goes down during an incident": (122851, 90),
    "a gate was opened since the last poll": (122851, 128),
    "a pool is full after its outage": (122851, 129),
    "jobs wait for a closed cluster that is full": (122851, 162),
    "a second incident behind an open page": (122851, 183),
    "jobs run without a listener, and lost ones are still wanted": (122851, 186),
    "a canary is left in a closed cluster": (122851, 197),
    "a pending runner outlasts its job": (122851, 259),
    "a job turns out to be older": (122851, 275),
    "the search misses jobs in a closed cluster": (122906, 20),
}


@pytest.mark.parametrize(("seed", "number"), HOURS.values(), ids=HOURS)
async def test_hour_does_no_harm_and_is_reported_correctly(seed, number, tmp_path):
    found = await compare(hour(seed, number), tmp_path)
    assert (found.harm, found.untrue) == ([], [])
