"""Count the outside judge's violations instead of stopping, and sample GitHub directly between cycles."""

from collections import Counter
from dataclasses import dataclass, field

from support.proof.beginnings import BLINDING, FAILURES, RuleViolation
from support.proof.gate_views import GroupView
from support.proof.judge import Judge, Sent

from monitor.model.ports import Store
from monitor.model.switch import Phase, PoolState
from monitor.onboard.check.time_to_switch import terms

WRONG = {"S10": "blind", "S11": "source served", "S12": "target could not", "S13": "the same everywhere", "S15": "back"}
"""The judge's rules whose violation means that a switch was wrong."""


@dataclass
class Figures:
    """Totals over all stories. ``broken`` counts violations by rule; each one ended its story."""

    stories: int = 0
    seconds: float = 0.0
    events: Counter[str] = field(default_factory=Counter)
    gates: Counter[str] = field(default_factory=Counter)
    outcomes: Counter[str] = field(default_factory=Counter)
    broken: Counter[str] = field(default_factory=Counter)
    violations: list[str] = field(default_factory=list)
    landed: int = 0
    samples: int = 0
    shut_late: int = 0
    edits: int = 0
    edits_lost: int = 0
    edits_lost_late: int = 0
    missed: int = 0
    unconverged: int = 0
    overruled: int = 0
    converged: list[float] = field(default_factory=list)
    for_people: int = 0

    @property
    def wrong(self) -> int:
        """Switches that should not have begun."""
        return sum(self.broken[rule] for rule in WRONG)

    @property
    def other(self) -> int:
        """Count the violations of the rules that have no line of their own in the report."""
        return sum(count for rule, count in self.broken.items() if rule not in WRONG and rule != "S4")

    @property
    def failed(self) -> bool:
        """Return whether there was any violation."""
        return bool(sum(self.broken.values()) + self.edits_lost + self.missed + self.unconverged + self.overruled)


class Observer:
    """Samples one story's GitHub once per cycle, without querying the daemon.

    Args:
        judge: of the story.
        figures: of all stories.
        pool: the pool whose gates are sampled.
    """

    def __init__(self, judge: Judge, figures: Figures, pool: str) -> None:
        self._judge, self._figures, self._pool = judge, figures, pool
        policy, timing = judge.fleet.pools[pool].policy, judge.fleet.timing
        worst = sum(term.worst for term in terms(judge.fleet.pools[pool], timing, judge.fleet.thresholds))
        self.bound = worst + policy.clear_after + timing.blind_hold
        """Seconds within which a single fault must lead to a switch, including the verification of the standby."""
        self._alone_since: float | None = None
        self._theirs: set[int] = set()
        self._late = False
        self._sends, self._lands = judge.sends, judge.lands
        judge.sends = self._sent  # type: ignore[method-assign]
        judge.lands = self._landed  # type: ignore[method-assign]

    async def _sent(self, name: str, clusters: tuple[str, ...], body: object, store: Store) -> Sent:
        try:
            return await self._sends(name, clusters, body, store)
        except RuleViolation as broken:
            self.broke(broken)
            raise

    def _landed(self, sent: Sent, before: set[str]) -> None:
        self._figures.landed += 1
        if self._judge.now - sent.at > self._judge.fleet.timing.request_timeout:
            self._late = True
            self._figures.shut_late += bool(before and not self._judge.open_clusters())
        try:
            self._lands(sent, before)
        except RuleViolation as broken:
            self.broke(broken)
            raise

    def broke(self, broken: RuleViolation) -> None:
        """Count a violation once, however often it is re-raised."""
        if str(broken) not in self._figures.violations:
            self._figures.broken[broken.rule] += 1
            self._figures.violations.append(str(broken))

    def edited(self, repository: int) -> None:
        """Record that a user added a repository, which must keep its access."""
        self._figures.edits += 1
        self._theirs.add(repository)

    def reverted(self, taken: frozenset[int]) -> None:
        """Record that another user removed these repositories, so their loss is not the daemon's."""
        self._theirs -= taken

    def edits_stand(self) -> None:
        """Check that some group admits each repository that a user added. Call it with no fence or running switch.

        A request that GitHub applied after its sender timed out may write a list that was read before an
        edit. Such a loss is counted separately.
        """
        lost = self._theirs - self._let_in()
        if lost and self._late:
            self._figures.edits_lost_late += len(lost)
        elif lost:
            self._figures.edits_lost += len(lost)
            self._figures.violations.append(
                f"at {self._judge.now:.0f} the repositories {sorted(lost)} are let in nowhere"
            )
        self._theirs -= lost

    def _let_in(self) -> set[int]:
        gate_view = self._judge.gate_view
        return (
            {one for name in gate_view.groups for one in gate_view.group(name).repositories}
            if isinstance(gate_view, GroupView)
            else set()
        )

    def disturb(self) -> None:
        """A user interferes: the time in which a switch is due restarts."""
        self._alone_since = None

    def sample(self, state: PoolState | None, since_switch: float, *, leads: bool, held: bool) -> None:
        """Check that a due switch has happened. ``held`` means that an operator is blocking the automation."""
        self._figures.samples += 1
        judge, now = self._judge, self._judge.now
        lasting = [one for one in judge.troubles if one.until is None]
        open_now = judge.open_clusters()
        unhealthy = {one.cluster for one in lasting if one.kind in FAILURES}
        elsewhere = any(one.cluster not in open_now or one.kind in BLINDING - FAILURES for one in lasting)
        idle = state is not None and state.phase is not Phase.NEEDS_HUMAN and not state.fenced
        cooled = since_switch > judge.fleet.pools[self._pool].policy.cooldown
        due = leads and not held and idle and cooled and len(open_now) == 1 and open_now <= unhealthy and not elsewhere
        if not due:
            self._alone_since = None
            return
        self._alone_since = now if self._alone_since is None else self._alone_since
        if now - self._alone_since > self.bound:
            self._figures.missed += 1
            self._figures.violations.append(
                f"missed: {sorted(open_now)} is affected by {[one.kind for one in lasting]}"
            )
            self._alone_since = None
