"""Recommend the settings that shorten queue times most. A recommendation isn't a warning and changes no result."""

from collections.abc import Iterator

from monitor.config.recommended import OVERFLOW, RESCUE
from monitor.model.fleet import Fleet, GateStrategy, Mode, Order, Overflow, Pool, RescueMode, Serve
from monitor.model.text import count, listed
from monitor.onboard.check.results import Area, Row

_NAMED = 5
"""Maximum number of pools in a line; the rest are only counted."""


def recommendation_rows(fleet: Fleet) -> Iterator[Row]:
    """Return a row for each setting that pools in mode ``auto`` would benefit from."""
    pools = [pool for pool in fleet.pools.values() if pool.policy.mode is Mode.AUTO]
    lacking = {
        OVERFLOW: [pool.name for pool in pools if _could_overflow_on_load(pool)],
        RESCUE: [pool.name for pool in pools if pool.policy.rescue is not RescueMode.AUTO],
    }
    for setting, names in lacking.items():
        if names:
            affected = listed(names) if len(names) <= _NAMED else count(len(names), "pool")
            yield Area("fleet").recommended(
                setting.key,
                f"Set '{setting.key}: {setting.value}' for {affected}. {setting.gain}",
                setting.cost,
            )


def _could_overflow_on_load(pool: Pool) -> bool:
    """Return whether the pool has a standby that may open alongside the active member. ``never`` is deliberate."""
    policy = pool.policy
    return (
        policy.overflow is Overflow.ON_FAILURE
        and policy.serve is Serve.ONE
        and policy.order is not Order.FENCE_FIRST
        and all(member.gate.strategy is not GateStrategy.RUNS_ON_VARIABLE for member in pool.members)
    )
