"""How an incident report shows jobs that the switch left stranded."""

from dataclasses import replace

import pytest
from support import samples
from support.samples.ended_switches import BOTH, OUT, PROOF, switch

from monitor.model.switch import Course, Intent, LeftBehind, Outcome, SwitchKind
from monitor.reports import incident, page
from monitor.reports.timeline import RecordedTimeline as Walk

T = samples.NOW
FAILOVER = switch(SwitchKind.FAILOVER, **BOTH)


def section(intent: Intent) -> str:
    return incident(intent).partition("## Stranded jobs\n\n")[2].partition("\n\n## ")[0]


def test_stranded_jobs_are_listed_with_one_command() -> None:
    intent = replace(FAILOVER, stranded=replace(samples.left_behind(T), more=45, unlisted=39))
    assert "- 40 jobs are stranded in east-1. For re-run commands, see `arc-monitor stranded east-1`" in incident(
        intent
    )
    text = section(intent)
    assert (
        "| acme/web | 900 | [build \\| test](<https://github.com/acme/web/actions/runs/900/job/9001>) | linux-x64@"
        in text
    )
    assert "| acme/web | 901 | [lint](<" in text
    assert text.count("| yes |") == text.count("| no (as of ") == 1
    assert "- `arc-monitor stranded linux-x64@east-1`" in text
    assert "The list may be incomplete:\n\n- jobs that wait in any other repository" in text


def test_html_page_lists_stranded_jobs_too() -> None:
    intent = replace(FAILOVER, stranded=samples.left_behind(T))
    written = page(intent, incident(intent), Walk())
    assert '<td><a href="https://github.com/acme/web/actions/runs/900/job/9001">build | test</a></td>' in written


def test_no_stranded_jobs_differs_from_not_searched() -> None:
    none = section(replace(FAILOVER, stranded=LeftBehind(T, unknown=("what waits elsewhere",))))
    assert none.startswith("None found as of ")
    assert "what waits elsewhere" in none
    unknown = section(FAILOVER)
    assert unknown.startswith("No data")
    assert "`arc-monitor stranded linux-x64@east-1`" in unknown


def test_unlisted_jobs_are_counted() -> None:
    behind = replace(samples.left_behind(T), more=12)
    assert "12 more not shown." in section(replace(FAILOVER, stranded=behind))


@pytest.mark.parametrize(
    "intent",
    [
        replace(switch(SwitchKind.FAILOVER, None, **BOTH), records=()),
        switch(SwitchKind.FAILOVER, Outcome.ROLLED_BACK, **BOTH),
        switch(SwitchKind.DRILL, **OUT | {"course": Course.VISIT}),
        switch(SwitchKind.RESUME, source=(), target=("west-1",), steps=(PROOF,), course=Course.OPEN_ONLY),
    ],
)
def test_switch_that_cannot_strand_jobs_has_no_such_section(intent: Intent) -> None:
    assert "## Stranded jobs" not in incident(intent)
