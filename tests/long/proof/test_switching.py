"""Every state of a switch has an open gate, reaches an end, and has exactly the table's transitions."""

import pytest
from support.proof.switching import Edge, walk

from monitor.decide.phases import TABLE, Event
from monitor.model.switch import Course, Phase

OF_POOLS = {Event.FAULT_SEEN, Event.FAULT_CONFIRMED, Event.PROPOSED, Event.REVERTED, Event.CLEARED}
"""Phases of a pool without a switch; ``tests/unit/act/test_enforce.py`` covers those of fences."""


@pytest.mark.parametrize("course", list(Course))
def test_every_state_has_an_open_gate_and_reaches_an_end(course: Course) -> None:
    found = walk(course, both_open=course is Course.SHUT_ONLY)
    assert len(found.states) >= 10
    assert not found.stuck
    assert bool(found.dark) is (course is Course.FENCE_FIRST)


@pytest.mark.parametrize("course", [Course.OPEN_ONLY, Course.MAKE_BEFORE_BREAK])
def test_unobservable_target_skips_verification(course: Course) -> None:
    """A standby that is put back, or GitHub-hosted runners."""
    found = walk(course, standby=True)
    assert not found.stuck
    assert not found.dark
    assert Phase.VERIFYING not in {state.phase for state in found.states}


def test_the_edges_of_the_model_are_those_of_the_table() -> None:
    walked = {edge for course in Course for edge in walk(course, both_open=course is Course.SHUT_ONLY).edges}
    walked |= {
        edge for course in (Course.OPEN_ONLY, Course.MAKE_BEFORE_BREAK) for edge in walk(course, standby=True).edges
    }
    table: set[Edge] = {
        (row.phase, row.event, course) for row in TABLE for course in ([row.guard] if row.guard else list(Course))
    }
    assert walked <= table
    reached = {(phase, event) for phase, event, _ in walked}
    assert {(row.phase, row.event) for row in TABLE if row.event not in OF_POOLS} <= reached
