"""The course of an outage, from stored switches and history, and from the flight recording. Pure."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from monitor.model.board import Frame
from monitor.model.fleet import Fleet, Member
from monitor.model.member_name import cluster_of, member_name
from monitor.model.records import PoolJobs
from monitor.model.switch import HistoryEntry, IncidentEvent, Intent, Outcome, StepAction, SwitchKind, onset_of
from monitor.model.text import listed, name_list
from monitor.model.verdict import Evidence, Finding, GateState, Health
from monitor.records.queue.record import record_jobs
from monitor.records.views.incident_series import RERUN_BEGUN
from monitor.records.wording import outcome_name, verdict_event
from monitor.replay import ReplayedCycle, replay_frames
from monitor.status.pools import pool_flow_doc

_PROPOSED = "decided propose"


class Stage(StrEnum):
    """Stage of an outage."""

    ONSET = "Onset"
    DETECTION = "Detection"
    UPDATE = "Update"
    DECISION = "Decision"
    SWITCH = "Switch"
    RERUN = "Re-run"
    RECOVERY = "Recovery"
    REPAIR = "Repair"
    RETURN = "Failback"
    END = "End"


@dataclass(frozen=True, slots=True)
class Milestone:
    """One line of the timeline; ``text`` is foreign text."""

    at: float
    stage: Stage
    text: str


def concerns(entry: HistoryEntry, pools: Collection[str]) -> bool:
    """Return whether an entry is about one of these pools."""
    return not entry.pool or bool({*entry.pools} & {*pools})


def oldest_first(history: Iterable[HistoryEntry]) -> list[HistoryEntry]:
    """Return entries, which stores return newest first, in the order in which they were written."""
    written = list(history)
    written.reverse()  # entries of the same moment keep their order
    return sorted(written, key=lambda one: one.at)


def is_verdict(entry: HistoryEntry) -> bool:
    """Return whether an entry says that a verdict has changed."""
    return verdict_event(entry.what) is not None


def incident_around(switch: Intent, history: Iterable[HistoryEntry]) -> str:
    """Return the id of the incident in which a switch began; empty if there was none."""
    over: dict[str, float | None] = {}
    for entry in oldest_first(history):
        if entry.incident and concerns(entry, switch.pools):
            over[entry.incident] = entry.at if entry.what == IncidentEvent.OVER else None
    found = [
        name
        for name, at in over.items()
        if (onset_of(name) or switch.created_at + 1.0) <= switch.created_at and (at is None or at > switch.created_at)
    ]
    return max(found, default="")


def of_incident(incident: str, history: Iterable[HistoryEntry]) -> Iterator[Milestone]:
    """Yield onset, detection, causes, and the end of an incident."""
    entries = oldest_first(history)
    own = [entry for entry in entries if entry.incident == incident]
    onset = onset_of(incident)
    if onset is None or not own:
        return
    yield Milestone(onset, Stage.ONSET, "First symptom (estimated)")
    pools = {name for entry in own[:1] for name in entry.pools}
    signs = (
        entry.at
        for entry in entries
        if onset <= entry.at < own[0].at and (not pools or concerns(entry, pools)) and _is_sign(entry)
    )
    first = next(signs, None)
    if first is not None:
        yield Milestone(first, Stage.DETECTION, "Problem detected")
    for entry in own:
        stage = Stage.END if entry.what == IncidentEvent.OVER else Stage.UPDATE
        known = first is not None or entry is not own[0]
        yield Milestone(entry.at, stage if known else Stage.DETECTION, entry.sentence)


def _is_sign(entry: HistoryEntry) -> bool:
    """Return whether an entry shows that something is wrong."""
    verdict = verdict_event(entry.what)
    return entry.what == "decided hold" or (verdict is not None and verdict.health != "healthy")


def of_switch(switch: Intent, later: Iterable[Intent], history: Sequence[HistoryEntry]) -> Iterator[Milestone]:
    """Yield the decision for a switch, its steps, the repair of its source, and the return.

    Args:
        switch: running or ended.
        later: switches that began after it, oldest first.
        history: any entries.
    """
    who = "arc-monitor decided" if switch.automatic else f"{switch.by} asked"
    yield Milestone(switch.created_at, Stage.DECISION, f"{who} to {move(switch)}")
    yield from _steps(switch)
    if switch.kind is not SwitchKind.FAILOVER:
        return
    back = next((one for one in later if _returns(one, switch)), None)
    end = back.created_at if back else float("inf")
    repaired = (
        entry
        for entry in oldest_first(history)
        if switch.created_at < entry.at <= end
        and concerns(entry, switch.pools)
        and (found := verdict_event(entry.what))
        and cluster_of(found.name) in switch.source
        and found.health == "healthy"
    )
    if first := next(repaired, None):
        yield Milestone(first.at, Stage.REPAIR, f"{listed(switch.source)} recovered")
    if back and back.finished_at is not None:
        yield Milestone(back.finished_at, Stage.RETURN, f"{listed(back.pools)} moved back to {listed(back.target)}")


def proposals(history: Iterable[HistoryEntry], pools: Collection[str]) -> Iterator[Milestone]:
    """Yield the switches that were proposed for these pools; pools that were proposed at once share a line."""
    at_once: dict[float, list[HistoryEntry]] = {}
    for entry in history:
        if entry.what == _PROPOSED and concerns(entry, pools):
            at_once.setdefault(entry.at, []).append(entry)
    for at, (first, *others) in at_once.items():
        also = f" Also proposed for {name_list([entry.pool for entry in others])}." if others else ""
        yield Milestone(at, Stage.DECISION, f"{first.sentence}{also}")


def reruns(history: Iterable[HistoryEntry], pools: Collection[str]) -> list[HistoryEntry]:
    """Return the entries of the re-runs that the daemon began for these pools, by itself or on request."""
    return [entry for entry in oldest_first(history) if entry.what == RERUN_BEGUN and concerns(entry, pools)]


def ordered(found: Iterable[Milestone]) -> list[Milestone]:
    """Return the milestones by time, each text once. An incident ends after the repair of the same cycle."""
    return sorted(dict.fromkeys(found), key=lambda one: (one.at, one.stage is Stage.END))


def move(switch: Intent) -> str:
    """Return what a switch does, such as ``move linux from eu-west to us-east``."""
    pools, source, target = map(listed, (switch.pools, switch.source, switch.target))
    if switch.kind is SwitchKind.DRILL:
        return f"test standby {target} for {pools}"
    if source and target:
        return f"move {pools} from {source} to {target}"
    return f"start sending {pools} jobs to {target}" if target else f"stop sending {pools} jobs to {source}"


def _returns(later: Intent, switch: Intent) -> bool:
    """Return whether a later switch has brought a pool back to where the first one took it from."""
    shared = {*later.pools} & {*switch.pools} and {*later.target} & {*switch.source}
    done = later.created_at > switch.created_at and later.outcome is Outcome.DONE
    return bool(shared) and done and not later.kind.routine  # after an overflow, the other cluster is still active


def _steps(switch: Intent) -> Iterator[Milestone]:
    steps = {step.name: step for step in switch.steps}
    for record in switch.records:
        step = steps.get(record.step)
        if step is None:
            continue  # a step that was taken back
        where = listed(sorted({cluster_of(name) for name in step.members}))
        texts = {StepAction.OPEN: f"Opened {where} to new jobs", StepAction.SHUT: f"Closed {where} to new jobs"}
        proof = f"A job started in {where}" if record.proven else f"Timed out waiting for a job to start in {where}"
        yield Milestone(record.at, Stage.SWITCH, texts.get(step.action, proof))
    if switch.outcome not in {None, Outcome.DONE} and switch.finished_at is not None:
        yield Milestone(switch.finished_at, Stage.SWITCH, f"Switch {outcome_name(switch.outcome)}: {switch.note}")


BEFORE = 900.0
AFTER = 1800.0
"""Seconds before a switch began and after it ended that the report covers."""


@dataclass(frozen=True, slots=True)
class Sample:
    """One cycle.

    Attributes:
        health: confirmed health of each member, by name.
        gates: of each member, by name.
        waiting: age in seconds of each pool's oldest waiting job; None if not known, 0.0 if none waits.
    """

    at: float
    health: Mapping[str, Health]
    gates: Mapping[str, GateState]
    waiting: Mapping[str, float | None]


@dataclass(frozen=True, slots=True)
class RecordedTimeline:
    """The samples around a switch, and why it began.

    Attributes:
        members: names of the members of the switched pools, pool by pool.
        regions: of each member.
        starts: time and member of observed job starts, oldest first. A poll finds only the newest start.
        jobs: time, pool and how its jobs ran, when the switch began and at the end of the time covered.
        finding: the reason for the switch, as it was when the switch began; None if it was not recorded.
    """

    samples: tuple[Sample, ...] = ()
    members: tuple[str, ...] = ()
    finding: Finding | None = None
    regions: Mapping[str, str] = field(default_factory=dict)
    starts: tuple[tuple[float, str], ...] = ()
    jobs: tuple[tuple[float, str, str], ...] = ()

    @property
    def evidence(self) -> tuple[Evidence, ...]:
        """Evidence of the finding."""
        return self.finding.evidence if self.finding else ()


def span_of(intent: Intent) -> tuple[float, float]:
    """Return begin and end of the time that the report covers."""
    end = intent.finished_at if intent.finished_at is not None else float("inf")
    return intent.created_at - BEFORE, end + AFTER


def course(frames: Iterable[Frame], fleet: Fleet, intent: Intent) -> RecordedTimeline:
    """Replay the recorded frames (from ``span_of``), and return the timeline for the report."""
    members = tuple(
        member for name in intent.pools if (pool := fleet.pools.get(name)) is not None for member in pool.members
    )
    samples: list[Sample] = []
    finding: Finding | None = None
    starts: set[tuple[float, str]] = set()
    before = newest = tuple[tuple[float, str, str], ...]()
    jobs: Mapping[str, PoolJobs] = {}
    for each in replay_frames(frames, fleet):
        jobs = record_jobs(jobs, fleet, each.assessment, each.frame.pools)
        samples.append(_sample(each, members, jobs))
        started = each.assessment.last_job_at
        starts |= {(at, member.name) for member in members if (at := started.get(member.name)) is not None}
        newest = tuple(_jobs(each, fleet, intent, jobs))
        if each.frame.at <= intent.created_at:
            finding, before = _finding(each, intent) or finding, newest
    return RecordedTimeline(
        tuple(samples),
        tuple(member.name for member in members),
        finding,
        {member.name: fleet.clusters[member.cluster].region for member in members},
        tuple(sorted(starts)),
        (*before, *newest),
    )


def _jobs(
    cycle: ReplayedCycle, fleet: Fleet, intent: Intent, jobs: Mapping[str, PoolJobs]
) -> Iterator[tuple[float, str, str]]:
    for name in intent.pools:
        flow = pool_flow_doc(cycle.assessment, fleet.pools[name], jobs[name]) if name in fleet.pools else None
        if flow is not None and flow.sentence:
            yield cycle.frame.at, name, flow.sentence


def _sample(cycle: ReplayedCycle, members: tuple[Member, ...], jobs: Mapping[str, PoolJobs]) -> Sample:
    assessment, snapshot = cycle.assessment, cycle.frame.snapshot
    records = {member.pool: jobs[member.pool] for member in members}
    waiting = {name: None if one.queued is None else one.oldest(assessment.at) or 0.0 for name, one in records.items()}
    return Sample(
        at=snapshot.at,
        health={member.name: assessment.member(member.name).health for member in members},
        gates={member.name: assessment.gates.get(member.name, GateState.UNKNOWN) for member in members},
        waiting=waiting,
    )


def _finding(cycle: ReplayedCycle, intent: Intent) -> Finding | None:
    """Return the finding that caused the switch, from a pool's source."""
    for pool in intent.pools:
        for cluster in intent.source:
            name = member_name(pool, cluster)
            try:
                verdict = cycle.assessment.member(name)
            except KeyError:
                continue
            for finding in verdict.findings:
                if finding.code == intent.code:
                    return finding
    return None
