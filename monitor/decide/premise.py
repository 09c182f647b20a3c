"""Bind an offered action to the situation that it was offered for.

A link is signed with a premise: the pause that it ends, or the last switch of the pools that it moves. The leader
refuses the link's request once that premise no longer holds. A premise contains no point in time, because the clocks of
replicas may differ.
"""

from collections.abc import Iterable, Mapping, Sequence

from monitor.decide.manual import members_named
from monitor.decide.situation import Situation
from monitor.decide.wording import switch_state
from monitor.model.errors import Refused
from monitor.model.fleet import Fleet
from monitor.model.member_name import member_name
from monitor.model.request import OUTDATED, Verb, digest
from monitor.model.switch import HistoryEntry, Intent, Outcome, Pause, SwitchKind
from monitor.model.text import date, listed
from monitor.model.verdict import Assessment, Decision, Health

_MOVES = frozenset(
    {
        SwitchKind.FAILOVER,
        SwitchKind.SWITCHOVER,
        SwitchKind.FAILBACK,
        SwitchKind.DRAIN,
        SwitchKind.RESUME,
        SwitchKind.UNDO,
    }
)
"""Switches that change which cluster is active. One that opens a standby for a while does not invalidate a link."""

_FOR_OUTAGES = frozenset({Verb.FAILOVER, Verb.SWITCHOVER, Verb.FAILBACK})


def switch_premise(fleet: Fleet, subject: str, switches: Iterable[Intent]) -> str:
    """Return the premise of an action on a pool or cluster; ``switches`` are those of the last day, oldest first."""
    moves = _moves(_pools(fleet, subject), switches)
    return f"{subject} {moves[-1].id if moves else ''}"


def pause_premise(pause: Pause) -> str:
    """Return the premise of ending this pause."""
    return digest(f"{pause.owner}\n{pause.reason}\n{pause.until - pause.since:.3f}")


def check_switches(fleet: Fleet, premise: str, situation: Situation) -> None:
    """Raise Refused if the pools were switched after the action was offered; the error names the actor."""
    subject, _, last_seen = premise.rpartition(" ")
    moves = _moves(_pools(fleet, subject), situation.intents)
    ids = [move.id for move in moves]
    newer = moves[ids.index(last_seen) + 1 :] if last_seen in ids else moves
    if effective := [move for move in newer if move.outcome is not Outcome.ROLLED_BACK]:
        raise Refused(OUTDATED, _already_switched(effective[-1]))


def check_outage(
    fleet: Fleet,
    verb: Verb,
    premise: str,
    situation: Situation,
    assessment: Assessment,
    decisions: Mapping[str, Decision],
) -> None:
    """Raise Refused if the action was offered for an outage that has been resolved since."""
    pools = sorted(_pools(fleet, premise.rpartition(" ")[0]) & situation.pools.keys())
    if verb not in _FOR_OUTAGES or any(decisions[pool].source for pool in pools if pool in decisions):
        return
    active = [member_name(pool, cluster) for pool in pools for cluster in situation.pools[pool].open]
    if active and all(assessment.member(name).health is Health.HEALTHY for name in active):
        raise Refused(OUTDATED, "This link was for an outage that has since been resolved.")


def check_pause(pool: str, premise: str, pauses: Iterable[Pause], history: Sequence[HistoryEntry]) -> None:
    """Raise Refused unless the pool has the pause that the action was offered for; ``history`` is newest first."""
    pause = next((pause for pause in pauses if pause.pool == pool), None)
    if pause is None:
        last = next((entry for entry in history if entry.pool == pool and entry.what in {"paused", "unpaused"}), None)
        if last is not None and last.what == "unpaused":
            raise Refused(OUTDATED, f"{last.by} already ended this pause at {date(last.at)}.")
        raise Refused(OUTDATED, "This pause has already ended.")
    if pause_premise(pause) != premise:
        raise Refused(OUTDATED, f"{pause.owner} paused automation again at {date(pause.since)}. Reason: {pause.reason}")


def _pools(fleet: Fleet, subject: str) -> set[str]:
    try:
        return {member.pool for member in members_named(fleet, subject)}
    except Refused:  # no longer configured; the command itself reports that
        return set()


def _moves(pools: set[str], switches: Iterable[Intent]) -> list[Intent]:
    return [switch for switch in switches if switch.kind in _MOVES and not pools.isdisjoint(switch.pools)]


def _already_switched(switch: Intent) -> str:
    places = (("from", switch.source), ("to", switch.target))
    route = "".join(f" {word} {listed(clusters)}" for word, clusters in places if clusters)
    return (
        f"{switch.by} already started the {switch.kind} of {listed(switch.pools)}{route} at"
        f" {date(switch.created_at)}. {switch_state(switch)}"
    )
