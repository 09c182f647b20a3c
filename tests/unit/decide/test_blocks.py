"""Each block alone prevents a switch, and nothing else does."""

from collections.abc import Callable

import pytest
from support.decide.scene import Scene, decided
from support.decide.spoilers import (
    SPOILERS,
    another_region_left,
    asks_first,
    cooling,
    shared_and_healthy,
    spent,
    survivor_in_doubt,
)

from monitor.decide.blocks import BLOCKS, SOFT
from monitor.decide.guard import GUARD
from monitor.model.verdict import BlockCode, DecisionKind


@pytest.mark.parametrize(("spoil", "code"), SPOILERS, ids=lambda item: getattr(item, "__name__", str(item)))
def test_each_missing_condition_blocks_alone(spoil: Callable[[Scene], Scene], code: BlockCode) -> None:
    decision = decided(spoil(Scene().fail()))
    assert decision.kind is not DecisionKind.SWITCH
    assert [block.code for block in decision.blocks] == [code]
    assert decision.blocks[0].sentence


def test_block_names_the_member_that_cannot_take_more_jobs() -> None:
    (block,) = decided(survivor_in_doubt(Scene().fail())).blocks
    assert block.sentence == "us-east can't take more jobs: no listener. eu-west stays open."


def test_every_block_has_a_case() -> None:
    assert {code for _, code in SPOILERS} == set(BlockCode)
    assert len(GUARD + BLOCKS) == len(BlockCode)


@pytest.mark.parametrize(
    "spoil", [cooling, spent, shared_and_healthy, another_region_left, asks_first], ids=lambda item: item.__name__
)
def test_soft_blocks_leave_a_proposal(spoil: Callable[[Scene], Scene]) -> None:
    decision = decided(spoil(Scene().fail()))
    assert decision.kind is DecisionKind.PROPOSE
    assert decision.proposal
    assert {block.code for block in decision.blocks} <= SOFT
