"""Expensive cycles and renderings are skipped, but only while nothing is urgent."""

from dataclasses import replace

import pytest
from support import samples

from monitor.daemon.pace import CHEAP, MOST_CYCLES, REST, Pace
from monitor.model.status import PollStats, Status
from monitor.model.switch import HistoryEntry

CYCLE = 5.0


def later(status: Status, cycles: int) -> Status:
    return replace(status, at=status.at + cycles * CYCLE)


def test_cheap_status_is_rendered_in_every_cycle() -> None:
    pace = Pace()
    for turn in range(4):
        status = later(samples.all_healthy(), turn)
        assert pace.should_render(status)
        pace.rendered(status.at, 0.02)


def test_expensive_status_is_rendered_in_every_second_cycle() -> None:
    pace = Pace()
    rendered = []
    for turn in range(7):
        status = later(samples.all_healthy(), turn)
        rendered.append(pace.should_render(status))
        if rendered[-1]:
            pace.rendered(status.at, 100 * CYCLE)
    assert rendered == [turn % MOST_CYCLES == 0 for turn in range(7)]


def test_a_rendering_is_due_again_once_it_has_rested() -> None:
    pace = Pace()
    first = samples.all_healthy()
    assert pace.should_render(first)
    pace.rendered(first.at, 1.0)
    assert not pace.should_render(replace(first, at=first.at + REST - 0.1))


def test_important_changes_are_rendered_at_once() -> None:
    healthy = samples.all_healthy()
    for news in (
        replace(healthy, leader=not healthy.leader),
        replace(samples.conflict(), at=healthy.at),
        samples.switching(),
    ):
        pace = Pace()
        assert pace.should_render(healthy)
        pace.rendered(healthy.at, 1000.0)
        assert pace.should_render(news)


def test_a_store_that_failed_is_tried_again_in_the_next_cycle() -> None:
    healthy = samples.all_healthy()
    pace = Pace()
    assert pace.should_render(healthy)
    pace.rendered(healthy.at, 1000.0)
    observer = replace(healthy.snapshot.observer, store_writable=False)
    assert pace.should_render(replace(healthy, snapshot=replace(healthy.snapshot, observer=observer)))


def after_two_cycles(status, seconds):
    pace = Pace()
    for turn in range(2):
        assert pace.should_render(later(status, turn))
        pace.cycle_ended(status, seconds)
    return pace


def with_timing(**changes):
    status = samples.all_healthy()
    return replace(status, fleet=replace(status.fleet, timing=replace(status.fleet.timing, **changes)))


@pytest.mark.parametrize(
    ("status", "seconds", "may_skip"),
    [
        pytest.param(samples.all_healthy(), 2 * CHEAP, True, id="expensive and quiet"),
        pytest.param(samples.all_healthy(), CHEAP, False, id="cheap"),
        pytest.param(samples.switching(), 2 * CHEAP, False, id="switch running"),
        pytest.param(with_timing(cycle=7.0, poll=15.0), 2 * CHEAP, False, id="a poll could be missed"),
    ],
)
def test_cycle_may_be_skipped_only_if_expensive_and_quiet(status, seconds, may_skip):
    assert after_two_cycles(status, seconds).may_skip(()) is may_skip


def test_cycle_after_a_skipped_one_runs_and_is_rendered():
    pace = after_two_cycles(samples.all_healthy(), 2 * CHEAP)
    pace.rendered(samples.all_healthy().at, 1000.0)
    pace.skipped()
    assert not pace.may_skip(())
    assert pace.should_render(later(samples.all_healthy(), 3))


def metrics_kept(statuses, *, skips):
    pace, kept = after_two_cycles(samples.all_healthy(), 2 * CHEAP), []
    for status in statuses:
        if skips:
            pace.skipped()
        assert pace.should_render(status)
        kept.append(pace.keeps_metrics)
    return kept


def test_metrics_are_kept_every_second_time_while_cycles_are_skipped():
    assert metrics_kept([samples.all_healthy()] * 4, skips=True) == [True, False, True, False]


def test_new_history_entry_is_rendered_at_once_but_needs_no_new_metrics():
    healthy = samples.all_healthy()
    logged = replace(healthy, history=(HistoryEntry(healthy.at, "linux", "adopted", "Started monitoring linux."),))
    pace = Pace()
    assert pace.should_render(healthy)
    pace.rendered(healthy.at, 1000.0)
    assert pace.should_render(logged)
    assert metrics_kept([logged], skips=True) == [True]


def test_metrics_are_new_if_no_cycle_was_skipped_or_a_verdict_changed():
    assert metrics_kept([samples.all_healthy()] * 2, skips=False) == [False, False]
    assert metrics_kept([samples.conflict(), samples.all_healthy()], skips=True) == [False, False]


@pytest.mark.parametrize(("failing_for", "may_skip"), [(0.0, True), (15.0, False), (599.0, False), (600.0, True)])
def test_no_cycle_is_skipped_early_in_an_outage(failing_for, may_skip):
    poll = PollStats("cluster/eu-west", last_at=1000.0, last_success_at=1000.0 - failing_for)
    assert after_two_cycles(samples.all_healthy(), 2 * CHEAP).may_skip([poll]) is may_skip
