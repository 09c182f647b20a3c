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
    "queued jobs start while the request budget is spent": (122851, 118),
    "more runs are queued than the request budget covers": (122906, 51),
    "re-runs are stranded again, and their cluster is reopened": (122851, 295),
    "a recovered cluster is idle while jobs wait in the closed standby": (122902, 4),
    "a job awaits its approval while the pool is full": (122906, 14),
    "a broken cluster is tried again and again": (122906, 21),
    "a cluster with pending pods becomes unreachable": (122906, 89),
    "a cluster returns beside an unreachable one": (122906, 93),
    "one of two open clusters stays without a listener": (122911, 1),
    "runners are recreated without a listener": (122911, 11),
    "jobs are stranded beside a slow cluster": (122911, 59),
    "a second outage hits two pools, of which one has an incident": (122911, 63),
    "an alert ends before it is sent, while jobs stay delayed": (122911, 113),
    "a shortage comes back in another pool": (122911, 127),
    "a slow standby keeps the second pool of a gate waiting": (122911, 132),
    "a cluster with a queue goes down, and its runners are still listed": (122911, 151),
    "a cluster goes down just after it has started a job": (122911, 154),
    "the search finds a canary": (122911, 161),
    "searches use many requests early in the hour": (122911, 171),
    "two tickets join an incident that pages": (122911, 219),
    "the search can't decide on some stranded jobs": (122911, 228),
    "a failback replaces an unverified failover": (122911, 242),
    "an unreachable cluster is idle beside one that works": (122911, 245),
    "a new job gets the pending runner of a cancelled one": (122911, 248),
    "a stranded job starts between two searches": (122911, 282),
    "a listener returns after its jobs were cancelled": (122911, 294),
    "a standby breaks just as its overflow ends": (122911, 28),
    "a cluster returns and still wants the runners of lost jobs": (7802, 5),
    "a listener is missing beside an unreachable cluster that works": (7802, 28),
    "three jobs are stranded for a minute": (7802, 32),
    "a listener's session outlives a brief outage": (7802, 36),
    "re-runs are stranded again at the end": (7802, 64),
    "a closed cluster without a controller becomes unreachable": (7802, 79),
    "a page would end before it is delivered": (7802, 89),
    "a cluster becomes unreachable while a switch is blocked": (7802, 102),
    "a second outage without a delayed job joins an open page": (7802, 107),
    "an idle pool fails in both clusters": (7802, 132),
    "a full cluster beside a broken one": (7802, 177),
    "one pool's queue uses up the requests for all": (7802, 187),
    "a full standby starts the jobs of a dead listener": (7802, 204),
    "only one pool of an unreachable cluster gets jobs": (7802, 261),
    "a standby is briefly unready while jobs run": (7802, 264),
    "a canary is the only job of its pool": (7802, 272),
    "one pool has lost a listener while another's queue is unread": (7802, 273),
    "a listener is down, and the cluster that does its work becomes unreachable": (7903, 3),
    "jobs get stuck when the cluster of a mitigated incident is tried again": (7903, 160),
    "a fenced cluster works again, stays unreachable, and is full once it is opened": (7903, 225),
}


@pytest.mark.parametrize(("seed", "number"), HOURS.values(), ids=HOURS)
async def test_hour_does_no_harm_and_is_reported_correctly(seed, number, tmp_path):
    found = await compare(hour(seed, number), tmp_path)
    assert (found.harm, found.untrue) == ([], [])
