"""Random stories of faults, crashes, lost requests and external changes, judged from outside the daemons.

Hypothesis generates and shrinks the stories. By default they are few and fixed, and each kind must reach its coverage
floor. ``ARC_MONITOR_PROOF=long`` generates up to ten times as many, twice as long and at random. It starts no further
round of a kind after its share of ``ARC_MONITOR_PROOF_MINUTES``.
"""

import os
import time
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.stateful import RuleBasedStateMachine, run_state_machine_as_test
from support.proof.holds import ELSEWHERE, HOLDS
from support.proof.judged_system import RequestOutcome
from support.proof.stories import TALLIES
from support.proof.story_rules import (
    Asked,
    AutoFailback,
    BlockedSwitch,
    Failovers,
    FailoverWithFaults,
    OperatorRequests,
    Overflowing,
    Processes,
    RandomFaults,
    TargetClosedMidSwitch,
)

from monitor.model.request import Verb
from monitor.model.switch import Phase, SwitchKind
from monitor.model.verdict import BlockCode

LONG = os.environ.get("ARC_MONITOR_PROOF") == "long"
MINUTES = float(os.environ.get("ARC_MONITOR_PROOF_MINUTES", "15"))
ROUNDS = 10 if LONG else 1


class Everything(Processes, RandomFaults, OperatorRequests, Failovers):
    """All events, in any order."""


@dataclass(frozen=True)
class Kind:
    """A kind of story.

    Attributes:
        begin: makes one.
        stories: how many are run by default, and with how many steps.
        floor: what must have been seen in all of them together, at least.
    """

    begin: Callable[[], RuleBasedStateMachine]
    stories: int
    steps: int
    floor: Mapping[str, int] = field(default_factory=dict)


OFTEN = {"cooldown": "2m", "max_switches_per_day": 50}
BACK = {**OFTEN, "failback": "auto", "failback_after": "3m"}
OVERFLOW = {**OFTEN, "overflow": "on-failure"}
BUSY = {"interval": 10.0, "duration": 30.0}
FENCE = {"order": "fence-first"}
CRASHES = {
    Phase.OPENING: (),
    Phase.SHUTTING: (),
    Phase.VERIFYING: (),
    Phase.ROLLING_BACK: (RequestOutcome.REFUSED,),
    Phase.NEEDS_HUMAN: (RequestOutcome.DELIVERED, RequestOutcome.REFUSED),
}
"""The phases of a switch in which a process may crash, with the request failures that lead there."""

ASKED = {
    Verb.SWITCHOVER: {"by hand: switchover": 1},
    Verb.UNDO: {"by hand: switchover": 1, "by hand: undo": 1},
    Verb.FAILBACK: {"by hand: failover": 1, "by hand: failback": 1},
    Verb.DRAIN: {"by hand: drain": 1, "by hand: resume": 1},
    Verb.DRILL: {"by hand: drill": 1},
    Verb.OVERFLOW: {"by hand: overflow": 1, "by hand: overflow-end": 1},
}
"""An operator's first request, and the resulting switches."""

KINDS = {
    "everything": Kind(partial(Everything, OFTEN), 3, 10),
    "leaving": Kind(partial(Failovers, OFTEN), 4, 7, {"automatic: failover": 3, "left in time": 3}),
    "leaving, fence first": Kind(partial(Failovers, OFTEN | FENCE), 2, 5),
    "leaving, and the target is shut on the way": Kind(
        partial(TargetClosedMidSwitch, OFTEN), 1, 1, {"a target was shut on the way": 1}
    ),
    "returning": Kind(partial(AutoFailback, BACK), 2, 2, {"automatic: failback": 2, "automatic: failover": 2}),
    "asking": Kind(OperatorRequests, 3, 7),
    "asking, fence first": Kind(partial(OperatorRequests, FENCE), 2, 5),
}
KINDS |= {
    f"left, killed in {phase}": Kind(
        partial(FailoverWithFaults, OFTEN, fates, phase), 1, 1, {"automatic: failover": 1, f"killed in {phase}": 1}
    )
    for phase, fates in CRASHES.items()
}
KINDS |= {
    f"left, and a request is {fate}": Kind(
        partial(FailoverWithFaults, OFTEN, (fate, fate), None),
        1,
        1,
        {"automatic: failover": 1, f"a request was {fate}": 1},
    )
    for fate in RequestOutcome
}
KINDS |= {
    "everything, with overflows": Kind(partial(Everything, OVERFLOW), 3, 10),
    "leaving after an overflow": Kind(
        partial(Overflowing, OVERFLOW), 3, 5, {"automatic: overflow": 3, "automatic: failover": 1}
    ),
    "shedding load": Kind(
        partial(Overflowing, OFTEN | {"overflow": "on-load"}, "nodes_full", options=BUSY),
        1,
        1,
        {f"automatic: {kind}": 1 for kind in SwitchKind if kind.routine},
    ),
    "overflowing, killed in opening": Kind(
        partial(Overflowing, OVERFLOW, "region_dark", Phase.OPENING), 1, 1, {"killed in opening": 1}
    ),
}
KINDS |= {f"asked: {verb}": Kind(partial(Asked, verb), 1, 1, floor) for verb, floor in ASKED.items()}
KINDS |= {
    f"held back by {code}": Kind(partial(BlockedSwitch, code), 2, 3, {f"held back by {code}": 2}) for code in HOLDS
}

TELLING = {"leaving, and the target is shut on the way", "asked: undo", f"left, killed in {Phase.SHUTTING}"}
"""The kinds that `make test` runs; `make test-all` runs all of them."""


def profile(kind: Kind) -> settings:
    return settings(
        max_examples=kind.stories,
        stateful_step_count=kind.steps * (2 if LONG else 1),
        derandomize=not LONG,
        deadline=None,
        database=None,
        print_blob=LONG,
        suppress_health_check=list(HealthCheck),
    )


@pytest.mark.sweep
@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")
@pytest.mark.parametrize("name", [pytest.param(one, marks=() if one in TELLING else pytest.mark.full) for one in KINDS])
def test_no_story_breaks_a_rule(name: str) -> None:
    """Killed processes leave unfinished reads of listener logs behind, hence the warning filter."""
    kind = KINDS[name]
    TALLIES.clear()
    share = time.monotonic() + MINUTES * 60 / len(KINDS)
    for number in range(ROUNDS):
        if number and time.monotonic() > share:
            break
        run_state_machine_as_test(kind.begin, settings=profile(kind))  # type: ignore[arg-type]  # it takes any maker
    seen = sum((Counter(one) for one in TALLIES), Counter())
    missing = {what: (seen[what], floor) for what, floor in kind.floor.items() if seen[what] < floor}
    assert not missing, f"seen and wanted: {missing}; all that was seen: {sorted(seen.items())}"


def test_every_block_has_its_story() -> None:
    assert {*HOLDS} | {*ELSEWHERE} == {*BlockCode}
    assert not {*HOLDS} & {*ELSEWHERE}


def test_coverage_floors_include_the_essential_cases() -> None:
    """The default run covers automatic and manual switches, a crash in every phase, and every request failure."""
    floors = sum((Counter(kind.floor) for kind in KINDS.values()), Counter())
    assert floors["automatic: failover"] >= 15
    wanted = [f"killed in {phase}" for phase in CRASHES] + [f"a request was {fate}" for fate in RequestOutcome]
    wanted += ["automatic: failback", "left in time"]
    wanted += [f"{'automatic' if kind.routine else 'by hand'}: {kind}" for kind in SwitchKind]
    assert not [what for what in wanted if not floors[what]]
