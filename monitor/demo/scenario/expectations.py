"""Compare the daemon's status over time, and GitHub's gates, with what a scenario expects."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from monitor.config.units import format_duration, parse_duration
from monitor.demo.scenario.pages import Page
from monitor.demo.scenario.schema import DecidedPart, FoundPart, Scenario, SwitchPart
from monitor.demo.scenario.users import Users, open_clusters
from monitor.model.member_name import cluster_of
from monitor.model.switch import SwitchKind
from monitor.sim.world import World
from monitor.status.schema import DecisionDoc, FindingDoc, StatusDocument, SwitchDoc

ROUTINE = frozenset(kind.value for kind in SwitchKind if kind.routine)
"""Kinds of switches that are harmless, so a scenario need not list them."""


def findings(status: StatusDocument) -> list[FindingDoc]:
    """Return all findings, including those about the daemon itself."""
    verdicts = [status.observer.verdict]
    verdicts += [connection.verdict for connection in status.github]
    verdicts += [cluster.verdict for region in status.regions for cluster in region.clusters]
    verdicts += [pool.verdict for pool in status.pools if pool.verdict]
    verdicts += [member.verdict for pool in status.pools for member in pool.members]
    return [finding for verdict in verdicts for finding in verdict.findings]


def is_actionable(finding: FindingDoc) -> bool:
    """Return whether a finding requires a reaction."""
    return finding.reaction != "none" and finding.severity != "info"


@dataclass(frozen=True, slots=True)
class Milestone:
    """An expected event that was seen, for the commentary."""

    text: str
    finding: FindingDoc | None = None
    decision: DecisionDoc | None = None
    switch: SwitchDoc | None = None


@dataclass(slots=True)
class Judge:
    """Records which expectations of a scenario were met, and what was wrong.

    Attributes:
        scale: seconds of the scenario per second of the daemon's clock.
        slack: seconds of the scenario that are added to each ``within``.
        pages: the pages that the daemon has sent; None if the player can't see them, which skips their checks.
        wrong: descriptions of unexpected or late events.
        decisions: when each kind of decision, with its code, was first made, in seconds of the scenario.
    """

    scenario: Scenario
    scale: float = 1.0
    slack: float = 0.0
    pages: list[Page] | None = None
    wrong: list[str] = field(default_factory=list)
    decisions: dict[tuple[str, str], float] = field(default_factory=dict)
    _began: float = 0.0
    _found: dict[FoundPart, float] = field(default_factory=dict)
    _decided: list[DecidedPart] = field(default_factory=list)
    _switches: dict[str, SwitchDoc] = field(default_factory=dict)
    _landed: int = 0
    _status: StatusDocument | None = None
    _users: Users | None = None
    _seen: set[str] = field(default_factory=set)

    def begin(self, status: StatusDocument, world: World) -> None:
        """Start the timeline; findings that exist already are errors, earlier writes are ignored."""
        self._began, self._status = status.at, status
        self._landed = len(world.github.landed)
        self._users = Users(self.scenario, world, self.slack, self.pages)
        early = {one.code for one in findings(status) if is_actionable(one)} - set(self.scenario.settled)
        if early:
            self.wrong.append(f"unexpected findings before the timeline started: {', '.join(sorted(early))}")
        if any(pool.epoch is None for pool in status.pools):
            self.wrong.append("the simulation had not settled: some pools had no active cluster yet")

    @property
    def found(self) -> Mapping[str, float]:
        """When each expected finding was first seen, by code and subject, in seconds of the scenario."""
        return {" of ".join(filter(None, (one.code, one.subject))): at for one, at in self._found.items()}

    @property
    def switches(self) -> Iterable[tuple[SwitchDoc, float, float | None]]:
        """Each switch with its start and end in seconds of the scenario; the end is None while it runs."""
        for one in self._switches.values():
            ended = None if one.finished_at is None else (one.finished_at - self._began) * self.scale
            yield one, (one.created_at - self._began) * self.scale, ended

    def see(self, status: StatusDocument) -> list[Milestone]:
        """Check one status, and return the expected events that it shows for the first time."""
        self._status = status
        elapsed = (status.at - self._began) * self.scale
        if self._users is not None:
            self._users.look()
        self._see_fences(status)
        return [
            *self._see_findings(status, elapsed),
            *self._see_decisions(status, elapsed),
            *self._see_switches(status, elapsed),
        ]

    def _see_findings(self, status: StatusDocument, elapsed: float) -> Iterable[Milestone]:
        expect, never = self.scenario.expect, self.scenario.never
        awaited = {one.code for one in expect.found}
        for finding in findings(status):
            for one in expect.found:
                if one not in self._found and _finding_matches(one, finding):
                    self._found[one] = elapsed
                    text = f"Detected {finding.code} on {finding.subject}"
                    if elapsed > parse_duration(one.within) + self.slack:
                        self._fail(f"{text} after {format_duration(round(elapsed))} (limit: {one.within})")
                    yield Milestone(text, finding=finding)
            if never.pages and finding.severity == "page" and finding.code not in awaited:
                self._fail(f"unexpected page: {finding.code} on {finding.subject}: {finding.sentence}")
            if {finding.code, f"{finding.code} {finding.subject}"} & set(never.codes):
                self._fail(f"unexpected finding {finding.code} on {finding.subject}: {finding.sentence}")
            if is_actionable(finding) and cluster_of(finding.subject) in never.blamed:
                self._fail(f"{finding.subject} was wrongly blamed for {finding.code}: {finding.sentence}")

    def _see_fences(self, status: StatusDocument) -> None:
        for member in (member for pool in status.pools for member in pool.members):
            if member.fence is not None and member.cluster in self.scenario.never.fenced:
                self._fail(f"{member.cluster} was unexpectedly fenced")

    def _see_decisions(self, status: StatusDocument, elapsed: float) -> Iterable[Milestone]:
        for pool in status.pools:
            decision = pool.decision
            if decision and decision.kind != "none":
                self.decisions.setdefault((decision.kind, decision.code), elapsed)
            for one in self.scenario.expect.decided:
                if decision and one not in self._decided and one.pool == pool.name and _decided(one, decision):
                    self._decided.append(one)
                    yield Milestone(f"Decision for {pool.name}: {_describe(one)}", decision=decision)

    def _see_switches(self, status: StatusDocument, elapsed: float) -> Iterable[Milestone]:
        wanted = self.scenario.expect.switches
        ignored = ROUTINE - {one.kind for one in wanted}
        for switch in sorted((*status.switches, *status.running), key=lambda one: (one.created_at, one.id)):
            if switch.kind in ignored:
                continue
            new = switch.id not in self._switches
            self._switches[switch.id] = switch
            if not new:
                continue
            text = f"Started {switch.kind} from {_names(switch.source)} to {_names(switch.target)}"
            order = len(self._switches) - 1
            if order >= len(wanted):
                if not self.scenario.allow.switches:
                    self._fail(f"unexpected switch: {text}: {switch.reason}")
            elif elapsed > parse_duration(wanted[order].within) + self.slack:
                self._fail(f"{text} after {format_duration(round(elapsed))} (limit: {wanted[order].within})")
            yield Milestone(text, switch=switch)

    def _fail(self, text: str) -> None:
        key = text.split(":", maxsplit=1)[0]
        if key not in self._seen:
            self._seen.add(key)
            self.wrong.append(text)

    def check_writes(self, world: World) -> None:
        """Record an error if GitHub was changed despite ``never.write``."""
        new = world.github.landed[self._landed :]
        if self.scenario.never.write and new:
            self._fail(f"unexpected write to GitHub: {new[0].method} {new[0].path}")

    def unmet(self) -> list[str]:
        """Return the expectations that are not met yet."""
        expect = self.scenario.expect
        missing = [f"{one.code} on {one.subject or 'any subject'}" for one in expect.found if one not in self._found]
        missing += [
            f"a decision for pool {one.pool}: {_describe(one)}" for one in expect.decided if one not in self._decided
        ]
        have = list(self._switches.values())
        for index, one in enumerate(expect.switches):
            if index >= len(have):
                missing.append(one.kind)
            elif not _switch_matches(one, have[index]):
                actual = have[index]
                missing.append(
                    f"{one.kind} from {_names(one.source)} to {_names(one.target)}, {one.outcome or 'any outcome'}; "
                    f"got {actual.kind} from {_names(actual.source)} to {_names(actual.target)}, "
                    f"{actual.outcome or 'running'}"
                )
        return missing

    def verdict(self, world: World, answers: Mapping[str, str]) -> list[str]:
        """Return all differences from the expectations at the end; empty if there are none.

        Args:
            world: for the gates at GitHub.
            answers: codes of the answers to operators' requests, by verb.
        """
        self.check_writes(world)
        expect, ended = self.scenario.expect, list(self.wrong)
        ended += [f"expected but not seen: {one}" for one in self.unmet()]
        for one in expect.answered:
            if answers.get(one.verb) != one.code:
                ended.append(f"{one.verb}: expected {one.code}, got {answers.get(one.verb, 'no response')}")
        ended += self._users.differences() if self._users is not None else ()
        there = open_clusters(world, self.scenario.fleet.layout, self.scenario.fleet.pools)
        if expect.open and there != set(expect.open):
            ended.append(f"GitHub routes jobs to {_names(there)}; expected {_names(expect.open)}")
        if expect.healthy and self._status is not None:
            ended += [f"still unhealthy at the end: {one.code} on {one.subject}" for one in self._left(self._status)]
        return ended

    def _left(self, status: StatusDocument) -> list[FindingDoc]:
        return [one for one in findings(status) if is_actionable(one) and one.code not in self.scenario.settled]


def _finding_matches(wanted: FoundPart, finding: FindingDoc) -> bool:
    return (
        wanted.code == finding.code
        and wanted.subject in {"", finding.subject}
        and wanted.reaction in {"", finding.reaction}
    )


def _decided(wanted: DecidedPart, decision: DecisionDoc) -> bool:
    named = {block.code for block in decision.blocks}
    return wanted.kind in {"", decision.kind} and wanted.code in {"", decision.code} and set(wanted.blocks) <= named


def _switch_matches(wanted: SwitchPart, switch: SwitchDoc) -> bool:
    places = (not wanted.source or wanted.source == switch.source) and (
        not wanted.target or wanted.target == switch.target
    )
    return wanted.kind == switch.kind and places and wanted.outcome in {"", switch.outcome}


def _describe(one: DecidedPart) -> str:
    words = [one.kind, one.code, f"blocked by {', '.join(one.blocks)}" if one.blocks else ""]
    return " ".join(word for word in words if word)


def _names(names: Iterable[str]) -> str:
    return ", ".join(sorted(names)) or "nowhere"
