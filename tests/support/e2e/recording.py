"""Replay what a rig has recorded."""

from dataclasses import replace

from monitor.model.fleet import Fleet, Mode


def under(fleet: Fleet, mode: Mode) -> Fleet:
    """The fleet with every pool in another mode."""
    pools = {name: replace(pool, policy=replace(pool.policy, mode=mode)) for name, pool in fleet.pools.items()}
    return replace(fleet, pools=pools)
