"""Find the pools and periods in which an operator has forbidden a remedy, so that waiting is not the daemon's doing."""

import math
from collections.abc import Iterable, Sequence

from support.harm.judge import Exemption

from monitor.config.units import parse_duration
from monitor.demo.scenario.schema import Event
from monitor.model.fleet import Fleet, Member, Order, Overflow

_MOVES = frozenset({"failover", "switchover", "failback", "resume", "undo"})
_ENDED_BY = {"pause": {"unpause"}, "drain": {"resume", "undo"}, "failover": _MOVES, "switchover": _MOVES}
"""The commands that restrict the daemon, each with those that end or replace it."""


def exemptions(fleet: Fleet, events: Sequence[Event], began: float) -> list[Exemption]:
    """Return the exemptions of the settings, and of the commands in a timeline that began at this time."""
    forbidding = [
        member
        for pool in fleet.pools.values()
        for member in pool.members
        if pool.policy.overflow is Overflow.NEVER or pool.policy.order is Order.FENCE_FIRST
    ]
    found = [Exemption(_behind_their_gates(fleet, forbidding))] if forbidding else []
    commands = [event for event in events if event.does == "ask"]
    for command in (command for command in commands if command.what in _ENDED_BY):
        pools = _behind_their_gates(fleet, _named(fleet, command))
        found.append(Exemption(pools, began + command.at, began + _end(fleet, command, commands)))
    return found


def _end(fleet: Fleet, command: Event, commands: Sequence[Event]) -> float:
    """Return when a command expires, or a later one ends it for all of its pools."""
    lasts = parse_duration(str(command.arguments["for"])) if "for" in command.arguments else math.inf
    pools = {member.pool for member in _named(fleet, command)}
    ends = (
        later.at
        for later in commands
        if later.at > command.at and later.what in _ENDED_BY[command.what]
        if pools <= _behind_their_gates(fleet, _named(fleet, later))
    )
    return min(command.at + lasts, *ends, math.inf)


def _named(fleet: Fleet, command: Event) -> list[Member]:
    """Return the members of the pool, member, cluster or region that a command names; all if it names none."""
    target = command.arguments.get("target", "")
    return [
        member
        for member in fleet.members
        if target in {"", member.pool, member.name, member.cluster, fleet.clusters[member.cluster].region}
    ]


def _behind_their_gates(fleet: Fleet, members: Iterable[Member]) -> set[str]:
    """Return the pools of these members, and those that can only move with them."""
    return {other.pool for member in members for other in fleet.sharing(member.gate)}
