"""History of pools, and what an earlier process knew of them."""

import gzip
import zlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TypeVar

import msgspec

from monitor.assess import Memory
from monitor.model.board import Snapshot
from monitor.model.fleet import Fleet
from monitor.model.flow import NO_LEDGER, FlowState, Ledger, StartTimes
from monitor.model.member_name import member_name, pool_of
from monitor.model.status import Availability, Status, Stretch, SwitchEnd, SwitchTotals
from monitor.model.switch import HistoryEntry, Intent, Outcome, PoolState
from monitor.model.verdict import Assessment, Block, DecisionKind, Finding, Health, Subject, SubjectKind, Verdict
from monitor.records.alert_names import finding_title, title_of
from monitor.records.log_quotes import without_log_quotes
from monitor.records.wording import health_name


def with_ended(before: SwitchTotals, intents: Iterable[Intent], started_at: float) -> SwitchTotals:
    """Return the totals with the ended ones of these intents added.

    Args:
        before: totals so far.
        intents: running or ended, new or counted already.
        started_at: when this process started; switches that ended earlier are not counted again.
    """
    known = {end.id for end in (*before.counted, *before.newest.values())}
    fresh = sorted(
        (
            SwitchEnd(one.id, one.kind, one.outcome, one.pools, one.finished_at, one.finished_at - one.created_at)
            for one in intents
            if one.outcome is not None and one.finished_at is not None and one.id not in known
        ),
        key=lambda end: end.at,
    )
    if not fresh:
        return before
    newest = dict(before.newest)
    for end in fresh:
        newest |= {pool: end for pool in end.pools if pool not in newest or _replaces(end, newest[pool])}
    return SwitchTotals((*before.counted, *(end for end in fresh if end.at >= started_at)), newest)


def _replaces(end: SwitchEnd, last: SwitchEnd) -> bool:
    """Return whether a switch counts as its pool's newest. A routine one does not end the alert about another kind."""
    alerting = last.outcome is not Outcome.DONE and not last.kind.routine and end.at - last.at < 3600.0
    return last.at <= end.at and not (end.kind.routine and alerting)


def first_sentences(
    findings: Iterable[Finding], before: Mapping[tuple[str, Subject], str], snapshot: Snapshot, memory: Memory
) -> dict[tuple[str, Subject], str]:
    """Return the sentence that each finding had at first, without quoted log text; later ones have other numbers."""
    current = {(finding.code, finding.subject): finding.sentence for finding in findings}
    kept = {key: before[key] for key in current if key in before}
    if new := [key for key in current if key not in before]:
        kept.update(zip(new, without_log_quotes([current[key] for key in new], snapshot, memory), strict=True))
    return kept


@dataclass(frozen=True, slots=True)
class Seen:
    """State of one cycle, to be compared with the next one.

    Attributes:
        barred: by pool the block that keeps a wanted switch from starting until an operator acts.
    """

    health: Mapping[Subject, Health] = field(default_factory=dict)
    findings: Mapping[Subject, str] = field(default_factory=dict)
    decisions: Mapping[str, tuple[DecisionKind, str]] = field(default_factory=dict)
    barred: Mapping[str, Block] = field(default_factory=dict)


def seen(status: Status, before: Seen) -> Seen:
    """Return the state of this cycle, without subjects of which nothing was ever known."""
    verdicts = status.assessment.verdicts
    health = {
        subject: verdict.health
        for subject, verdict in verdicts.items()
        if subject in before.health or verdict.health is not Health.BLIND or verdict.findings
    }
    decided = {name: (decision.kind, decision.code) for name, decision in status.decisions.items()}
    barred = {name: block for name, one in status.decisions.items() if (block := one.barred) is not None}
    return Seen(health, _findings(verdicts), decided, barred)


def changes(status: Status, before: Seen, now: Seen) -> tuple[HistoryEntry, ...]:
    """Return an entry for each verdict and each decision that has changed. Each cause is spelled out once."""
    entries, described = [], set[str]()
    for subject, held in now.health.items():
        was = before.health.get(subject)
        if held is not (Health.HEALTHY if was is None else was):
            entries.append(_verdict_entry(status, subject, was, described))
    for name, decided in now.decisions.items():
        if before.decisions.get(name, (DecisionKind.NONE, "Steady")) != decided:
            decision = status.decisions[name]
            repeats = any(finding.sentence == decision.sentence for finding in _confirmed(status, name))
            sentence = f"{title_of(decision.code)}." if repeats else decision.sentence
            code = "" if decision.kind is DecisionKind.NONE else decision.code
            entries.append(HistoryEntry(status.at, name, f"decided {decision.kind.word}", sentence, code=code))
    return tuple(entries)


def _confirmed(status: Status, pool: str) -> list[Finding]:
    """Return the findings of a pool's unhealthy members, which the history has already."""
    verdicts = (status.assessment.member(member.name) for member in status.fleet.pools[pool].members)
    return [verdict.finding for verdict in verdicts if verdict.finding and verdict.health is not Health.HEALTHY]


def _findings(verdicts: Mapping[Subject, Verdict]) -> dict[Subject, str]:
    """Return the code behind each verdict, if the subject itself is at fault and not something that it depends on."""
    return {
        subject: verdict.finding.code
        for subject, verdict in verdicts.items()
        if verdict.finding and verdict.finding.subject == subject
    }


def _verdict_entry(status: Status, subject: Subject, was: Health | None, described: set[str]) -> HistoryEntry:
    """Return the entry for a verdict, and add its finding to those that this cycle has ``described``."""
    verdict = status.assessment.verdicts[subject]
    pool, what, finding = pool_of(subject.name), f"{subject} {verdict.health.word}", verdict.finding
    if finding is None or verdict.health is Health.HEALTHY:
        before = "unknown" if was is None else health_name(was.word)
        return HistoryEntry(status.at, pool, what, f"Previously {before}.")
    text = f"{finding_title(finding)}." if finding.sentence in described else finding.sentence
    outranked = f" Also detected: {', '.join(verdict.outranked)}." if verdict.outranked else ""
    described.add(finding.sentence)
    return HistoryEntry(status.at, pool, what, text + outranked, code=finding.code)


LastDay = Mapping[str, tuple[Stretch, ...]]
"""By pool, oldest first; the newest stretch lasts until now."""

DAY = 86400.0
MOST = 100
"""Stretches that are kept for one pool."""

_BY_FLOW = {
    FlowState.SERVES: Availability.SERVES,
    FlowState.PARTLY: Availability.IMPAIRED,
    FlowState.STOPPED: Availability.DOWN,
}
_BY_HEALTH = {
    Health.HEALTHY: Availability.SERVES,
    Health.DEGRADED: Availability.IMPAIRED,
    Health.FAILED: Availability.DOWN,
    Health.BLIND: Availability.UNKNOWN,
}


def with_present(before: LastDay, fleet: Fleet, pools: Mapping[str, PoolState], assessment: Assessment) -> LastDay:
    """Return the last day until now; a pool whose state is unchanged keeps its stretches."""
    day = {}
    for name in fleet.pools:
        known = _recent(before.get(name, ()), assessment.at - DAY)
        state = pools.get(name)
        clusters = state.open if state else ()
        service = _service(name, clusters, assessment) if state else Availability.UNKNOWN
        if not known or known[-1].state is not service or known[-1].clusters != clusters:
            known = (*known[1 - MOST :], Stretch(assessment.at, service, clusters))
        day[name] = known
    return day


def _recent(stretches: tuple[Stretch, ...], since: float) -> tuple[Stretch, ...]:
    """Return the stretches without those that ended before ``since``."""
    first = 0
    while first + 1 < len(stretches) and stretches[first + 1].since <= since:
        first += 1
    return stretches[first:] if first else stretches


def _service(pool: str, clusters: Sequence[str], assessment: Assessment) -> Availability:
    """Return the combined state of the clusters that should serve the pool."""
    members = (Subject(SubjectKind.MEMBER, member_name(pool, cluster)) for cluster in clusters)
    found = {_of_member(member, assessment) for member in members if member in assessment.verdicts}
    names = (member_name(pool, cluster) for cluster in clusters)
    found |= {_BY_HEALTH[assessment.hosted[name].health] for name in names if name in assessment.hosted}
    if found == {Availability.SERVES}:
        return Availability.SERVES
    if found & {Availability.SERVES, Availability.IMPAIRED}:
        return Availability.IMPAIRED
    return Availability.UNKNOWN if Availability.UNKNOWN in found else Availability.DOWN


def _of_member(member: Subject, assessment: Assessment) -> Availability:
    """Return the state of the member's jobs; its health if there are no jobs or their state is not known."""
    flow = assessment.flows.get(member.name)
    return _BY_FLOW.get(flow.state if flow else FlowState.UNKNOWN) or _BY_HEALTH[assessment.verdicts[member].health]


T = TypeVar("T")

GAP = 120.0
"""Seconds without a running process after which the state of the pools in between counts as unknown."""

LARGE = 4 * 1024 * 1024
"""Larger compressed documents, in bytes, are not read at the start: that of 10,000 members has 3.9 MB, takes 62 MiB
when it is unpacked, and so no more than the daemon needs later."""


@dataclass(frozen=True, slots=True)
class EarlierStatus:
    """What is kept when a process takes over.

    Attributes:
        last_day: how each pool was served.
        starts: how long runners took to start, by member.
        ledgers: the jobs of each member.
    """

    last_day: LastDay = field(default_factory=dict)
    starts: Mapping[str, StartTimes] = field(default_factory=dict)
    ledgers: Mapping[str, Ledger] = field(default_factory=dict)


class _Starts(msgspec.Struct):
    slowest: list[int]
    quarter: int
    quickest: int = 0


class _Member(msgspec.Struct):
    name: str
    starts: _Starts | None = None
    flow: Ledger | None = None


class _Pool(msgspec.Struct):
    name: str
    last_day: list[Stretch] = []
    members: list[_Member] = []


class _Document(msgspec.Struct):
    """The part of a status document that is read back."""

    at: float
    pools: list[_Pool]


_decoder = msgspec.json.Decoder(_Document)


class _Observer(msgspec.Struct):
    config_parts: dict[str, str] = {}


class _OfLeader(msgspec.Struct):
    observer: _Observer


_leader_decoder = msgspec.json.Decoder(_OfLeader)


def config_parts(document: bytes) -> Mapping[str, str]:
    """Return the digests of the configuration that a compressed status document was made with; empty if unknown."""
    found = _unpacked(document, _leader_decoder)
    return found.observer.config_parts if found else {}


def with_gap(last_day: Mapping[str, Sequence[Stretch]], stored_at: float, now: float) -> LastDay:
    """Return the pools' last day as it was stored, followed by an unknown stretch if that was long ago."""
    gap = (Stretch(stored_at, Availability.UNKNOWN),) if now - stored_at > GAP else ()
    return {pool: (*stretches, *gap) for pool, stretches in last_day.items() if stretches}


def not_in_the_future(ledgers: Mapping[str, Ledger], stored_at: float, now: float) -> Mapping[str, Ledger]:
    """Return stored ledgers. If they are from a machine whose clock was ahead, they count as stored just now.

    Otherwise a job would seem to have started a moment ago until this clock has caught up, and would hide any stall.
    """
    ahead = int(stored_at - now)
    return {name: ledger.moved_back(ahead) for name, ledger in ledgers.items()} if ahead > 0 else ledgers


def read_back(document: bytes, now: float) -> EarlierStatus:
    """Return the learned data in a compressed status document of any process; nothing if it is unreadable."""
    found = _unpacked(document, _decoder)
    if found is None:
        return EarlierStatus()
    members = (member for pool in found.pools for member in pool.members)
    ledgers = {member.name: member.flow for member in members if member.flow is not None and member.flow != NO_LEDGER}
    return EarlierStatus(
        last_day=with_gap({pool.name: pool.last_day for pool in found.pools}, found.at, now),
        starts={
            member.name: StartTimes(member.starts.quarter, tuple(member.starts.slowest), member.starts.quickest)
            for pool in found.pools
            for member in pool.members
            if member.starts is not None
        },
        ledgers=not_in_the_future(ledgers, found.at, now),
    )


def _unpacked(document: bytes, decoder: msgspec.json.Decoder[T]) -> T | None:
    """Return the decoded part of a compressed document; None if it is too large or can't be read."""
    if len(document) > LARGE:
        return None
    try:
        return decoder.decode(gzip.decompress(document))
    except (msgspec.DecodeError, UnicodeDecodeError, OSError, EOFError, zlib.error):
        return None
