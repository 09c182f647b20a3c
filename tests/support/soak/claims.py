"""What the daemon did and reported in one cycle, reduced to what the judge needs."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from monitor.demo.scenario.pages import Page
from monitor.model.status import Status
from monitor.model.switch import Intent, StepAction
from monitor.model.verdict import DecisionKind, Health, Reaction, Subject

Member = tuple[str, str]
"""A pool and a cluster."""


@dataclass(frozen=True)
class SeenSwitch:
    """An automatic switch.

    Attributes:
        at: when it was decided.
        source: the clusters that it is meant to relieve; ``closes`` also has the others behind their gates.
    """

    id: str
    kind: str
    code: str
    at: float
    pools: tuple[str, ...]
    source: tuple[str, ...] = ()
    opens: tuple[Member, ...] = ()
    closes: tuple[Member, ...] = ()
    outcome: str = ""
    finished_at: float | None = None

    @property
    def text(self) -> str:
        """Describe the switch in readable form."""
        gates = (("opens", self.opens), ("closes", self.closes))
        does = " and ".join(f"{verb} {', '.join(map('@'.join, members))}" for verb, members in gates if members)
        return f"{self.kind} ({self.code}) {does}"


@dataclass(frozen=True)
class Blame:
    """A confirmed failure, by the finding that explains it."""

    code: str
    subject: Subject
    sentence: str


@dataclass(frozen=True)
class CycleReport:
    """One cycle.

    Attributes:
        busy: a switch is running.
        reported: subjects that are not healthy, or have a finding that asks for a reaction.
        proposed: members that an operator is asked to fail over from.
        decisions: each pool's decision with its blocks, in readable form.
        pages: those that this cycle sends.
    """

    moves: Sequence[SeenSwitch] = ()
    busy: bool = False
    reported: frozenset[Subject] = frozenset()
    blames: Sequence[Blame] = ()
    proposed: frozenset[Member] = frozenset()
    decisions: Mapping[str, str] = field(default_factory=dict)
    pages: Sequence[Page] = ()


def claims_of(status: Status, pages: Sequence[Page]) -> CycleReport:
    """Return what a status shows."""
    verdicts, decisions = status.assessment.verdicts, status.decisions
    failed = (verdict.finding for verdict in verdicts.values() if verdict.health is Health.FAILED)
    return CycleReport(
        moves=[_move(intent) for intent in (*status.switches, *status.running) if intent.automatic],
        busy=bool(status.running),
        reported=frozenset(
            subject
            for subject, verdict in verdicts.items()
            if verdict.health is not Health.HEALTHY
            or any(one.reaction is not Reaction.NONE for one in verdict.findings)
        ),
        blames=[Blame(one.code, one.subject, one.sentence) for one in failed if one and one.health is Health.FAILED],
        proposed=frozenset(
            (pool, cluster)
            for pool, decision in decisions.items()
            if decision.kind is DecisionKind.PROPOSE
            for cluster in decision.source
        ),
        decisions={
            pool: f"{one.kind.word} {one.code} [{', '.join(block.code for block in one.blocks)}]".removesuffix(" []")
            for pool, one in decisions.items()
        },
        pages=pages,
    )


def _move(intent: Intent) -> SeenSwitch:
    def members(action: StepAction) -> tuple[Member, ...]:
        names = (name.rpartition("@") for step in intent.steps if step.action is action for name in step.members)
        return tuple((pool, cluster) for pool, _, cluster in names)

    return SeenSwitch(
        intent.id, str(intent.kind), intent.code, intent.created_at, tuple(intent.pools), tuple(intent.source),
        members(StepAction.OPEN), members(StepAction.SHUT), str(intent.outcome or ""), intent.finished_at,
    )  # fmt: skip
