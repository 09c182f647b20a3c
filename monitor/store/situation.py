"""Read from the store what decisions are based on, as one value."""

from collections.abc import Mapping
from dataclasses import replace

from monitor.decide.situation import DAY, Situation
from monitor.model.fleet import Fleet, Serve
from monitor.model.ports import Store
from monitor.model.switch import PoolState


async def read_situation(
    store: Store, fleet: Fleet, now: float, *, writable: bool = True, reason: str = "", stopped: str = ""
) -> Situation:
    """Return the stored state of the fleet's pools; ``stopped`` is why changes are blocked.

    Raises:
        Transient: the store can't be read.
    """
    recent = {intent.id: intent for intent in (*await store.intents(since=now - DAY), *await store.running())}
    stored = await store.pools()
    # A gate that another process had opened may have stranded jobs, which are kept with the switch of its fence.
    reimposed = {fence.intent for state in stored.values() for fence in state.fences if fence.reimposed_at > now - DAY}
    for name in reimposed - recent.keys():
        if (intent := await store.intent(name)) is not None:
            recent[name] = intent
    pools = _without_removed_clusters(fleet, stored)
    return Situation(
        pools=pools,
        intents=tuple(sorted(recent.values(), key=lambda intent: (intent.created_at, intent.id))),
        pauses=await store.pauses(),
        proposals=await store.proposals(),
        store_writable=writable,
        store_reason=reason,
        stopped=stopped,
        lost={name: stored[name].open for name, own in pools.items() if not own.active and stored[name].open},
    )


def _without_removed_clusters(fleet: Fleet, states: Mapping[str, PoolState]) -> Mapping[str, PoolState]:
    """Return the states without clusters that the pools no longer have.

    The store keeps those, as they may come back.
    """
    strange = {name: own for name, state in states.items() if (own := _own(fleet, state)) is not state}
    return {**states, **strange} if strange else states


def _own(fleet: Fleet, state: PoolState) -> PoolState:
    pool = fleet.pools.get(state.pool)
    if pool is None:
        return state
    here = {member.cluster for member in pool.places}
    # An active/active pool has no standby, except for a fenced member.
    overflow = tuple(one for one in state.overflow if pool.policy.serve is Serve.ONE or state.any_fence(one))
    if here.issuperset((*state.open, *state.shed, *state.fenced)) and overflow == state.overflow:
        return state
    own = replace(
        state,
        open=tuple(cluster for cluster in state.open if cluster in here),
        fences=tuple(fence for fence in state.fences if fence.cluster in here),
        suspended=tuple(fence for fence in state.suspended if fence.cluster in here),
    )
    return own.with_roles(overflow, here.intersection(state.shed))
