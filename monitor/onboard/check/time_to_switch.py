"""Longest time from an outage until a gate is open elsewhere, term by term, derived from the configuration.

It holds if the outage continues, a target is ready, and GitHub responds.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from monitor.model.fleet import Fleet, GateRef, GateStrategy, Mode, Order, Pool, Serve, Thresholds, Timing
from monitor.model.text import duration
from monitor.observe.github.queue.polled import HELD_FOR
from monitor.onboard.check.results import Area, Row

WRITES = 2
"""Minimum number of gates that a switch writes: one opens, one closes."""

_READING = {GateStrategy.RUNNER_GROUP_ACCESS: 2, GateStrategy.SCALE_SET_GROUP: 6, GateStrategy.RUNS_ON_VARIABLE: 1}
"""Sequential requests to read a whole gate: a group and its list, both places of a scale set, or a variable.
A list of more than 100 repositories takes one more for each further 100.
"""

SPACING = 1.0
"""Seconds between two writes to GitHub."""

BEGINNING = 1.0
"""Seconds to plan and store a switch, including readings, if GitHub responds at once."""


@dataclass(frozen=True, slots=True)
class Term:
    """One part of the bound; ``usual`` is its time if nothing else fails at the same time."""

    text: str
    worst: float
    usual: float


def requests(strategy: GateStrategy, order: Order) -> int:
    """Return the number of sequential requests that a switch needs to open one gate and close the other.

    The gates are read for the plan. Then each is read, read again just before its write, written and read back.
    Unless the source is fenced first, the opened gate is read again right before the other one is closed.
    """
    reading = _READING[strategy]
    beside = 0 if order is Order.FENCE_FIRST else reading
    return reading + WRITES * (3 * reading + 1) + beside


def terms(pool: Pool, timing: Timing, thresholds: Thresholds) -> tuple[Term, ...]:
    """Return all terms of the bound in chronological order."""
    policy, strategy = pool.policy, pool.members[0].gate.strategy
    detect = timing.poll + timing.request_timeout
    symptom = max(thresholds.pending_after, thresholds.serving_window)
    confirm = max(policy.confirm_after, policy.confirm_readings * timing.poll)
    leader = timing.lease + timing.quiet_start
    sent = requests(strategy, policy.order)
    steps = sent * timing.request_timeout + WRITES * SPACING
    return (
        Term("Detection (poll + request_timeout)", detect, timing.poll / 2),
        Term("Queue polling delay (saves API requests)", HELD_FOR, 0.0),
        Term("Symptom threshold (pending_after, serving_window)", symptom, symptom),
        Term("Confirmation (confirm_after, confirm_readings x poll)", confirm, confirm),
        Term("Next assessment (cycle)", timing.cycle, timing.cycle / 2),
        Term("Leader change, if any (lease + quiet_start)", leader, 0.0),
        Term(f"Switching gates ({sent} requests x request_timeout)", steps, 2.0 * WRITES),
    )


def overflow_time(pool: Pool, timing: Timing, thresholds: Thresholds) -> float | None:
    """Return the seconds until a standby opens alongside a member that starts no runners; None for never.

    One poll sees the first queued job, and a later poll sees that no runner has started in half of ``pending_after``.
    """
    policy = pool.policy
    if not pool.overflows or policy.serve is Serve.ALL or len(pool.members) < 2:
        return None
    return thresholds.pending_after / 2 + 2 * timing.poll + timing.cycle + BEGINNING + SPACING


def time_rows(pool: Pool, timing: Timing, thresholds: Thresholds) -> Iterator[Row]:
    """Return the bound for one pool; in mode observe there is none."""
    area, mode = Area(f"pool {pool.name}"), pool.policy.mode
    if mode is Mode.OBSERVE:
        yield area.passed("time to a switch", "manual only (observe mode)")
        return
    found = terms(pool, timing, thresholds)
    worst, usual = sum(term.worst for term in found), sum(term.usual for term in found)
    approval = ", plus the wait for approval" if mode is Mode.PROPOSE else ""
    parts = " ".join(f"{term.text}: {duration(term.worst)}." for term in found)
    if opens := overflow_time(pool, timing, thresholds):
        yield area.passed("time to an overflow", f"usually within {duration(opens)} of the first queued job{approval}")
    yield area.passed("time to a switch", f"Usually {duration(usual)}, at worst {duration(worst)}{approval}. {parts}")


@dataclass(frozen=True, slots=True)
class Bound:
    """Time from confirmation until the last target is open, if all eligible pools fail over from a region.

    Attributes:
        region: the one whose loss takes longest.
        targets: gates that one connection has to open for that region, with one write each.
        usual: seconds if GitHub responds at once; ``worst`` if every response takes the whole timeout.
    """

    region: str
    targets: int
    usual: float
    worst: float


def bound(fleet: Fleet) -> Bound | None:
    """Return the bound for the region whose loss takes longest; None if no pool can fail over to another region.

    Writes through one connection are a second apart. At most ``max_at_once`` automatic switches change gates at a time,
    so each later one waits until an earlier one has closed its gates.
    """
    found = [_region_left(fleet, name) for name in sorted({cluster.region for cluster in fleet.clusters.values()})]
    return max((one for one in found if one.targets), key=lambda one: one.usual, default=None)


def _region_left(fleet: Fleet, region: str) -> Bound:
    opened: dict[str, set[GateRef]] = {}
    for pool in fleet.pools.values():
        inside = [member for member in pool.members if fleet.clusters[member.cluster].region == region]
        outside = [member for member in pool.members if member not in inside and member.eligible]
        if pool.policy.mode is Mode.OBSERVE or not inside or not outside:
            continue
        opened.setdefault(outside[0].gate.connection, set()).add(outside[0].gate)
    targets = max(map(len, opened.values()), default=0)
    reading = max((_READING[gate.strategy] for gates in opened.values() for gate in gates), default=0)
    waves = -(-targets // fleet.pace.max_at_once)
    closed = (waves - 1) * fleet.pace.max_at_once
    writes = targets + closed
    # Reads for the plan and for the step overlap. Gates are then read and written one by one. Before a gate is closed,
    # the opened gate is read as well.
    in_a_row = waves * 2 * reading + writes * (reading + 1) + closed * reading
    late = in_a_row * fleet.timing.request_timeout + writes * SPACING
    return Bound(region, targets, waves * BEGINNING + max(0, writes - 1) * SPACING, late)


def fleet_rows(fleet: Fleet) -> Iterator[Row]:
    """Return the bound for the loss of a region with all its pools."""
    found = bound(fleet)
    if found is None or found.targets <= 1:
        return
    yield Area("fleet").passed(
        "time to leave a region",
        f"If {found.region} fails, {found.targets} gates must open. This usually takes {duration(found.usual)} after "
        f"confirmation, at worst {duration(found.worst)} (request_timeout). Pools with the most queued jobs go first, "
        f"{fleet.pace.max_at_once} at a time (max_at_once), at one write per second per connection.",
    )
