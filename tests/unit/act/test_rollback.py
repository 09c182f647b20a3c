"""Which gates a rollback has to restore."""

from dataclasses import replace

import pytest
from support.act.stage import AUTOMATIC, WEB
from support.decide.scene import EU, US, fleet, gate

from monitor.act import plan
from monitor.decide.moves import Move
from monitor.decide.wording import UNDONE
from monitor.model.github import Visibility
from monitor.model.switch import Access, Intent, PoolState, StepRecord

NEAR, FAR, LEFT = gate("arc"), gate("arc-us"), gate("arc-eu")


def intent(*records: StepRecord) -> Intent:
    """A switch from the last gate to both others."""
    wanted = Move(("linux",), (EU,), (US,), (NEAR, FAR), (LEFT,))
    states = {"linux": PoolState("linux", 0, (EU,))}
    begun = plan.build("s-1", fleet(), states, wanted, AUTOMATIC, Access(Visibility.SELECTED, (WEB,)), (), 0.0)
    return replace(begun, records=records)


SENT = {
    "nothing was sent": ((), [LEFT]),
    "it was open already": ((StepRecord(f"open {FAR}", 1.0, ""),), [LEFT]),
    "one was opened, whose name begins as the other's": ((StepRecord(f"open {FAR}", 1.0, "", ("PUT",)),), [LEFT, FAR]),
    "one was opened, and reverted externally": (
        (StepRecord(f"open {FAR}{UNDONE}", 1.0, "", ("PUT",)),),
        [LEFT, FAR],
    ),
}


@pytest.mark.parametrize("name", SENT)
def test_a_target_to_which_nothing_was_sent_is_left_alone(name: str) -> None:
    records, expected = SENT[name]
    assert [step.gate for step in plan.rollback(intent(*records))] == expected
