"""The table of phases is complete and nothing gets stuck in it."""

import pytest

from monitor.decide.phases import TABLE, Event, course_of, markdown, move
from monitor.model.fleet import Order
from monitor.model.switch import Course, Phase


@pytest.mark.parametrize("course", list(Course))
def test_every_phase_leads_back_to_stable(course: Course) -> None:
    rows = [row for row in TABLE if row.guard in {None, course}]
    reach = {Phase.STABLE}
    while more := {row.next for row in rows if row.phase in reach} - reach:
        reach |= more
    back = {Phase.STABLE}
    while more := {row.phase for row in rows if row.next in back} - back:
        back |= more
    assert reach <= back


def test_every_phase_is_reached() -> None:
    assert {row.next for row in TABLE} == set(Phase)


def test_no_two_rows_contradict_each_other() -> None:
    keys = [(row.phase, row.event, guard) for row in TABLE for guard in ([row.guard] if row.guard else list(Course))]
    assert len(keys) == len(set(keys))


def test_every_event_and_course_is_used_and_explained() -> None:
    assert {row.event for row in TABLE} == set(Event)
    assert {row.guard for row in TABLE} == {None, *Course}
    assert all(row.why for row in TABLE)


def test_unknown_transition_raises() -> None:
    with pytest.raises(ValueError, match="no move from stable on shut"):
        move(Phase.STABLE, Event.SHUT, course_of(Order.MAKE_BEFORE_BREAK))


def test_the_page_has_every_row() -> None:
    lines = [[cell.strip() for cell in line.split("|")] for line in markdown().splitlines()[2:]]
    documented = {
        (phase, cells[2], course, cells[4])
        for cells in lines
        for phase in cells[1].split(", ")
        for course in cells[3].split(", ")
    }
    assert documented == {(row.phase, row.event, row.guard or "any", row.next) for row in TABLE}
