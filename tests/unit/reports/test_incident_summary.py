"""The first paragraph of an incident report: what happened, how long jobs waited, how it ended."""

from dataclasses import replace
from typing import Any

import pytest
from support import samples
from support.samples.ended_switches import BOTH, OPEN, OUT, PROOF, SHUT, T, switch

from monitor.model.switch import Course, Intent, Outcome, SwitchKind
from monitor.reports import RecordedTimeline
from monitor.reports.report import summary

LEFT = switch(SwitchKind.FAILOVER, **BOTH, created_at=T - 30.0)
FOUND = replace(samples.runners_pending(T), since=T - 78.0)
STARTS = ((T - 80.0, "linux-x64@east-1"), (T - 60.0, "linux-x64@east-1"), (T - 20.0, "linux-x64@west-1"))
RECORDED = RecordedTimeline(finding=FOUND, starts=STARTS)
BY_KIM: dict[str, Any] = {"automatic": False, "by": "kim", "created_at": T - 30.0}
BEGAN = "at 2026-09-21 14:12:50Z"


@pytest.mark.parametrize(
    ("intent", "course", "expected"),
    [
        (
            replace(LEFT, stranded=samples.left_behind(T)),
            RECORDED,
            (
                "linux-x64 jobs stopped starting in east-1 at 14:12:02Z. "
                f"arc-monitor started moving linux-x64 from east-1 to west-1 {BEGAN}. It completed in 30s. "
                "**Longest queue time: over 14m.** The first job started in west-1 at 14:13:00Z. "
                "1 job is still stranded."
            ),
        ),
        (LEFT, None, f"arc-monitor started moving linux-x64 from east-1 to west-1 {BEGAN}. It completed in 30s."),
        (
            switch(SwitchKind.FAILOVER, Outcome.INCOMPLETE, **BOTH, created_at=T - 30.0),
            replace(RECORDED, starts=STARTS[:2]),
            (
                "linux-x64 jobs stopped starting in east-1 at 14:12:02Z. "
                f"arc-monitor started moving linux-x64 from east-1 to west-1 {BEGAN}. "
                "It ended after 30s, but no job was seen starting on the target."
            ),
        ),
        (
            switch(SwitchKind.DRAIN, **OUT, **BY_KIM),
            RECORDED,
            f"kim started closing east-1 for linux-x64 {BEGAN}. It completed in 30s.",
        ),
        (
            switch(
                SwitchKind.DRILL,
                None,
                source=(),
                target=("west-1",),
                steps=(OPEN, PROOF, SHUT),
                course=Course.VISIT,
                **BY_KIM,
            ),
            None,
            f"kim started a drill of standby west-1 for linux-x64 {BEGAN}. The switch is still in progress.",
        ),
    ],
    ids=["failover", "without a recording", "no job came", "drain", "a drill that runs"],
)
def test_summary_shows_the_switch_and_the_longest_queue_time(
    intent: Intent, course: RecordedTimeline | None, expected: str
) -> None:
    assert summary(intent, course) == expected
