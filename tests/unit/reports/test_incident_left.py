"""An incident report's next steps are correct for each kind of switch and each outcome."""

import re
from dataclasses import replace

import pytest
from support import samples
from support.samples.ended_switches import BOTH, OPEN, OUT, PROOF, SHUT, WEST, T, switch

from monitor.model.switch import (
    Course,
    Fence,
    HistoryEntry,
    Intent,
    LeftBehind,
    Outcome,
    PoolState,
    SwitchKind,
)
from monitor.reports import incident


def left(intent: Intent) -> str:
    return incident(intent).partition("## Next steps\n\n")[2].partition("\n\n## ")[0]


CASES = {
    "a failover fences, and leaves jobs behind": (
        switch(SwitchKind.FAILOVER, **BOTH),
        ["After east-1 has recovered"],
        ["arc-monitor switchover --back s-1", "arc-monitor stranded east-1"],
    ),
    "a member that another one stands in for has no target": (
        switch(SwitchKind.FAILOVER, **OUT),
        ["linux-x64@east-1 stays disabled until you resume it"],
        ["arc-monitor resume linux-x64@east-1", "arc-monitor stranded east-1"],
    ),
    "a drain is resumed": (
        switch(SwitchKind.DRAIN, **OUT),
        ["already assigned to east-1 continue there"],
        ["arc-monitor resume linux-x64@east-1", "arc-monitor stranded east-1"],
    ),
    "a drain may end by itself": (
        switch(SwitchKind.DRAIN, **OUT, until=T + 60.0),
        ["reopens at 2026-09-21 14:14:20Z"],
        ["arc-monitor resume linux-x64@east-1", "arc-monitor stranded east-1"],
    ),
    "a standby that is drained has no jobs": (
        replace(switch(SwitchKind.DRAIN, **OUT), states=(PoolState("linux-x64", 7, ("west-1",)),)),
        ["stays disabled until you resume it"],
        ["arc-monitor resume linux-x64@east-1"],
    ),
    "a planned switch leaves a healthy source": (
        switch(SwitchKind.SWITCHOVER, **BOTH),
        ["No action needed."],
        ["arc-monitor switchover --back s-1"],
    ),
    "a drill shuts what it tried": (
        switch(
            SwitchKind.DRILL,
            source=(),
            target=("west-1",),
            steps=(OPEN, PROOF, replace(SHUT, gate=WEST)),
            course=Course.VISIT,
        ),
        ["No action needed."],
        [],
    ),
    "a resumed standby has no job to show": (
        switch(SwitchKind.RESUME, source=(), target=("west-1",), steps=(OPEN,), course=Course.OPEN_ONLY),
        ["No action needed."],
        [],
    ),
    "no job came in time": (
        switch(SwitchKind.FAILBACK, Outcome.INCOMPLETE, **BOTH),
        ["No job was seen starting on linux-x64@west-1 before the timeout"],
        ["arc-monitor explain linux-x64@west-1"],
    ),
    "a rolled back switch leaves no fence": (
        replace(switch(SwitchKind.FAILOVER, Outcome.ROLLED_BACK, **BOTH), note="rolled back: west-1 is down"),
        ["rolled back", "west-1 is down"],
        [],
    ),
    "an abandoned switch needs an operator": (
        replace(switch(SwitchKind.FAILOVER, Outcome.ABANDONED, **BOTH), records=()),
        ["may be inconsistent", "Step not completed: close acme/east-1."],
        ["arc-monitor status"],
    ),
    "a running switch can be rolled back": (
        switch(SwitchKind.FAILOVER, None, **BOTH),
        ["still in progress"],
        ["arc-monitor status", "arc-monitor undo s-1"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_next_steps_match_kind_and_outcome(case: str) -> None:
    intent, sentences, commands = CASES[case]
    text = left(intent)
    assert [sentence for sentence in sentences if sentence not in text] == [], text
    assert re.findall(r"`([^`]+)`", text) == commands
    assert "verified" not in text, "what is done is not left to do"


def test_drain_report_has_no_target() -> None:
    text = incident(switch(SwitchKind.DRAIN, **OUT))
    assert "| From | east-1 |" in text
    assert "nowhere" not in text


def test_timeline_of_several_pools_names_the_pool() -> None:
    intent = replace(switch(SwitchKind.FAILOVER, **BOTH), pools=("linux-x64", "gpu-a100"), created_at=T - 60.0)
    entries = [HistoryEntry(T - 9.0, pool, "continued", "gates are kept") for pool in intent.pools]
    entries.append(HistoryEntry(T - 9.0, "gpu-a100", "decided alert", "a decision is no act"))
    entries.append(HistoryEntry(T - 8.0, "gpu-a100", "paused", "hands off", by="kim"))
    text = incident(intent, entries)
    assert text.count("gates are kept") == 1
    assert "| linux-x64, gpu-a100: Automation resumed. gates are kept |" in text
    assert "a decision is no act" not in text
    assert "| gpu-a100: Paused (by kim). hands off |" in text


def test_completed_follow_ups_are_not_listed() -> None:
    """It was failed back, and its jobs run again."""
    failover = switch(SwitchKind.FAILOVER, **BOTH)
    fenced = PoolState("linux-x64", 8, ("west-1",), (Fence("east-1", "s-1", T, "it was dark"),))
    assert "has recovered, run" in incident(failover, pools={"linux-x64": fenced})
    after = incident(failover, pools={"linux-x64": PoolState("linux-x64", 9, ("east-1",))})
    assert "has recovered, run" not in after
    assert "arc-monitor stranded east-1" in after
    freed = replace(failover, stranded=LeftBehind(T, (replace(samples.left_behind(T).jobs[0], freed_at=T),)))
    assert "arc-monitor stranded" not in incident(freed)
