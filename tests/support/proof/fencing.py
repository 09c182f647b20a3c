"""An exhaustive model of fencing: two replicas, one lease, and a GitHub that can't refuse a stale writer.

GitHub has no compare-and-set, so nothing there checks an epoch. What keeps a deposed leader's late write from undoing
a newer one is on our side alone: a request is sent only if the lease outlives its timeout. The model walks every order
of events up to a horizon, and says whether a write of an older epoch can land after one of a newer epoch.

Time is in ticks. Every interleaving is a path through ``successors``; breadth first, so a violation comes with a
shortest story.
"""

from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass, replace

HORIZON = 10
LEASE = 3
DELIVERY = 2
"""Ticks after which a request has landed or never will: the request timeout."""

MOST_IN_FLIGHT = 2
MOST_EPOCHS = 3


@dataclass(frozen=True, slots=True)
class Rules:
    """A way to behave.

    Attributes:
        lease_guard: send only if the lease, as last read, outlives the request. Without this, a deposed leader
            continues until it notices.
        quiet: ticks without a write after leadership is won.
        pause_before_send: a process may be stopped for any time between its last check and the socket.
    """

    lease_guard: bool = True
    quiet: int = 0
    pause_before_send: bool = False


@dataclass(frozen=True, slots=True)
class Replica:
    """What one process believes. ``checked`` is the epoch of a write that passed its checks and is not sent yet."""

    epoch: int = 0
    believed_until: int = -1
    quiet_until: int = 0
    checked: int = 0


@dataclass(frozen=True, slots=True)
class World:
    """One state: the time, the lease as the store holds it, both replicas, requests under way, what landed last."""

    now: int = 0
    holder: int | None = None
    epoch: int = 0
    expires: int = 0
    replicas: tuple[Replica, Replica] = (Replica(), Replica())
    in_flight: tuple[tuple[int, int], ...] = ()
    landed: int = 0


@dataclass(frozen=True, slots=True)
class Result:
    """The result of a search: the number of states, and the shortest path to a violation, empty if there is none."""

    states: int
    story: tuple[str, ...]

    @property
    def holds(self) -> bool:
        """Whether no write of an older epoch landed after a newer one."""
        return not self.story


def explore(rules: Rules) -> Result:
    """Walk every state that can be reached under ``rules`` within the horizon."""
    start = World()
    came_from: dict[World, tuple[World, str] | None] = {start: None}
    waiting = deque([start])
    while waiting:
        world = waiting.popleft()
        for what, following, stale in successors(world, rules):
            if stale:
                return Result(len(came_from), (*_story(came_from, world), what))
            if following not in came_from:
                came_from[following] = (world, what)
                waiting.append(following)
    return Result(len(came_from), ())


def successors(world: World, rules: Rules) -> Iterator[tuple[str, World, bool]]:
    """Everything that can happen next: what, the state after it, and whether a stale write has just won."""
    if world.now < HORIZON:
        still = tuple(item for item in world.in_flight if item[1] > world.now + 1)
        yield "tick", replace(world, now=world.now + 1, in_flight=still), False
    for index in range(2):
        yield from _replica_moves(world, index, rules)
    for item in world.in_flight:
        rest = list(world.in_flight)
        rest.remove(item)
        stale = item[0] < world.landed
        after = replace(world, in_flight=tuple(rest), landed=max(world.landed, item[0]))
        yield f"epoch {item[0]} lands", after, stale


def _replica_moves(world: World, index: int, rules: Rules) -> Iterator[tuple[str, World, bool]]:
    me = world.replicas[index]
    if world.expires <= world.now and world.epoch < MOST_EPOCHS:
        until = world.now + LEASE
        won = Replica(world.epoch + 1, until, world.now + rules.quiet)
        after = replace(world, holder=index, epoch=world.epoch + 1, expires=until)
        yield f"{index} acquires", _with(after, index, won), False
    if world.holder == index and me.epoch == world.epoch and world.expires > world.now:
        until = world.now + LEASE
        yield f"{index} renews", _with(replace(world, expires=until), index, replace(me, believed_until=until)), False
    if me.epoch:
        yield f"{index} crashes", _with(world, index, Replica()), False
    if len(world.in_flight) >= MOST_IN_FLIGHT:
        return
    if me.checked:
        yield f"{index} sends epoch {me.checked}", _sent(world, index, me.checked), False
    if me.epoch and not me.checked and _may_write(me, world.now, rules):
        if rules.pause_before_send:
            yield f"{index} checks", _with(world, index, replace(me, checked=me.epoch)), False
        else:
            yield f"{index} writes epoch {me.epoch}", _sent(world, index, me.epoch), False


def _may_write(me: Replica, now: int, rules: Rules) -> bool:
    guarded = not rules.lease_guard or me.believed_until - DELIVERY >= now
    return guarded and now >= me.quiet_until


def _sent(world: World, index: int, epoch: int) -> World:
    flying = tuple(sorted((*world.in_flight, (epoch, world.now + DELIVERY))))
    return replace(_with(world, index, replace(world.replicas[index], checked=0)), in_flight=flying)


def _with(world: World, index: int, replica: Replica) -> World:
    first, second = world.replicas
    return replace(world, replicas=(replica, second) if index == 0 else (first, replica))


def _story(came_from: dict[World, tuple[World, str] | None], world: World) -> tuple[str, ...]:
    steps_taken: list[str] = []
    step = came_from[world]
    while step is not None:
        steps_taken.append(step[1])
        step = came_from[step[0]]
    return tuple(reversed(steps_taken))
