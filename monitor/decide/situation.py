"""The stored state that decisions are based on, and how pools without one get it.

The open gates of a new pool become its desired state. The same applies if all clusters of a pool were renamed.
"""

import hashlib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from monitor.model.fleet import Fleet, Pool, Serve
from monitor.model.switch import Intent, Pause, PoolState, Proposal, SwitchKind
from monitor.model.text import listed
from monitor.model.verdict import Assessment, GateState

DAY = 86_400.0


@dataclass(frozen=True, slots=True)
class Situation:
    """Content of the store for decisions.

    Attributes:
        pools: desired state by pool, without clusters that the pool no longer has.
        lost: by pool, the desired open clusters if the pool has none of them any more.
        intents: the intents of the last day and all running ones.
        stopped: why all changes are blocked (the kill switch); empty if they are allowed.
        store_writable: False if the last write to the store failed; then no intent can be stored.
        routine: those of ``intents`` that open or end an overflow, or shed load.
    """

    pools: Mapping[str, PoolState]
    intents: tuple[Intent, ...] = ()
    pauses: tuple[Pause, ...] = ()
    proposals: tuple[Proposal, ...] = ()
    store_writable: bool = True
    store_reason: str = ""
    stopped: str = ""
    lost: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    routine: tuple[Intent, ...] = field(init=False, default=(), repr=False)
    _by_pool: Mapping[str, tuple[Intent, ...]] = field(init=False, default_factory=dict, repr=False)

    def __post_init__(self) -> None:
        by_pool: dict[str, list[Intent]] = {}
        for intent in self.intents:
            for pool in intent.pools:
                by_pool.setdefault(pool, []).append(intent)
        object.__setattr__(self, "_by_pool", {pool: tuple(intents) for pool, intents in by_pool.items()})
        object.__setattr__(self, "routine", tuple(intent for intent in self.intents if intent.kind.routine))

    def of_pool(self, pool: str) -> tuple[Intent, ...]:
        """Return the pool's intents, oldest first."""
        return self._by_pool.get(pool, ())

    def running(self, pool: str) -> Intent | None:
        """Return the running intent of the pool."""
        return next((intent for intent in self._by_pool.get(pool, ()) if intent.running), None)

    def automatic(self, pool: str, now: float) -> tuple[Intent, ...]:
        """Return the automatic switches of the pool in the last 24 hours, oldest first, including rolled back ones.

        Drills, routine switches and restored gates (the only automatic switchovers) do not count: they move nothing,
        and must not delay a failover.
        """
        return tuple(
            intent
            for intent in self._by_pool.get(pool, ())
            if intent.automatic and intent.kind is not SwitchKind.DRILL and intent.created_at > now - DAY
            if not intent.kind.routine and intent.kind is not SwitchKind.SWITCHOVER
        )

    def pause(self, pool: str, now: float) -> Pause | None:
        """Return the active pause for the pool, its own before the fleet's."""
        live = [pause for pause in self.pauses if pause.until > now and pause.pool in {pool, ""}]
        return max(live, key=lambda pause: (pause.pool != "", pause.until), default=None)

    def proposal(self, proposal_id: str, now: float) -> Proposal | None:
        """Return the proposal with this id, unless it has expired."""
        return next((item for item in self.proposals if item.id == proposal_id and item.expires_at > now), None)


def proposal_id(
    pool: str, source: str, target: str, kind: SwitchKind = SwitchKind.FAILOVER, *, asks: bool = False
) -> str:
    """Return a stable id of a proposal: the same move has the same id, whatever finding leads to it.

    So a denial is valid until it expires. With ``asks`` the finding always needs approval: its denial does not affect a
    later fault that needs none.
    """
    digest = hashlib.sha256(repr((pool, source, target, str(kind), asks)).encode()).hexdigest()
    return f"p-{digest[:8]}"


@dataclass(frozen=True, slots=True)
class Adoption:
    """A state to store.

    Attributes:
        before: epoch of the stored state; None if there is none.
        sentence: for history.
    """

    state: PoolState
    before: int | None
    sentence: str


def adoptions(fleet: Fleet, assessment: Assessment, situation: Situation) -> Iterator[Adoption]:
    """Yield the pools to adopt now; a pool with an unread gate has to wait."""
    for pool in fleet.pools.values():
        known, lost = situation.pools.get(pool.name), situation.lost.get(pool.name)
        if known is not None and lost is None and not _provisional(pool, known):
            continue
        if any(assessment.gates.get(member.name, GateState.UNKNOWN) is GateState.UNKNOWN for member in pool.members):
            continue
        state = observed(pool, assessment.gates)
        if known is None:
            where = f"Active in {listed(state.open)}" if state.open else "No cluster is open"
            yield Adoption(state, None, f"{where}." if pool.can_fail_over else "Started monitoring.")
        elif not lost:
            if state.open and {*state.open} < {*known.open}:
                yield Adoption(replace(known, epoch=1, open=state.open), 0, f"Now active only in {listed(state.open)}.")
        elif opened := tuple(cluster for cluster in state.open if cluster not in known.fenced):
            text = f"Now active in {listed(opened)}, because the pool no longer includes {listed(lost)}."
            yield Adoption(replace(known, epoch=known.epoch + 1, open=opened), known.epoch, text)


def _provisional(pool: Pool, known: PoolState) -> bool:
    """Return whether an active/standby pool was found open in several clusters, and nothing has been decided since.

    Once fewer are open, by a change at GitHub or in the configuration, these become the desired state.
    """
    return pool.policy.serve is Serve.ONE and known.epoch == 0 and len(known.open) > 1 and not known.intent


def observed(pool: Pool, read: Mapping[str, GateState]) -> PoolState:
    """Return the currently open clusters as a state with epoch 0.

    In an active/standby pool, a partly open gate counts as a standby's if another gate is open.

    Args:
        pool: the pool.
        read: the state of its gates, by member name.
    """
    gates = {member.cluster: read.get(member.name) for member in pool.places}
    clusters = sorted(cluster for cluster, gate in gates.items() if gate is GateState.OPEN)
    if not clusters or pool.policy.serve is Serve.ALL:
        clusters = sorted(cluster for cluster, gate in gates.items() if gate in {GateState.OPEN, GateState.PARTIAL})
    return PoolState(pool.name, 0, tuple(clusters))
