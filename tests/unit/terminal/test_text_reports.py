"""What people read: the status table, the explanation, history, the incident report."""

import io
import re
import time
from dataclasses import replace

import pytest
from rich.console import Console, RenderableType
from support import samples

from monitor.model.switch import HistoryEntry, Outcome
from monitor.model.text import ago, duration, plain, span_ago
from monitor.reports import incident
from monitor.status.build import document
from monitor.system.terminal import date
from monitor.terminal.explain import answer, page
from monitor.terminal.explain import text as explained
from monitor.terminal.status import history_table, status_table


def printed(thing: RenderableType) -> str:
    console = Console(file=io.StringIO(), width=200, color_system=None)
    console.print(thing)
    assert isinstance(console.file, io.StringIO)
    return console.file.getvalue()


def cells(line: str) -> list[str]:
    """Return the cells of a row, which are separated by two or more spaces."""
    return re.split(r" {2,}", line.strip())


def test_the_table_shows_wanted_beside_actual_and_marks_what_differs() -> None:
    text = printed(status_table(document(samples.switching())))
    east = next(line for line in text.splitlines() if line.startswith("east-1"))
    assert cells(east)[1:6] == ["stalled", "disabled", "unhealthy", "closed", "! open"]
    assert "2/4 steps done" in text
    assert "closing east-1" in text


def test_findings_other_than_the_deciding_one_are_shown() -> None:
    status = samples.conflict()
    decision = replace(status.decisions["linux-x64"], code="BothOpen", sentence="Both are open.")
    text = printed(status_table(document(replace(status, decisions={"linux-x64": decision}))))
    assert " Alert (BothOpen): Both are open." in text
    assert " Also DuplicateScaleSet: Scale set 17 is installed" in text


def test_unknown_values_are_marked_not_zero() -> None:
    status = samples.all_healthy()
    github = replace(status.snapshot.github["acme"], queue=None)
    assessment = replace(status.assessment, gates={}, last_job_at={}, readiness={})
    text = printed(
        status_table(
            document(
                replace(
                    status, snapshot=replace(status.snapshot, github={"acme": github}), assessment=assessment, pools={}
                )
            )
        )
    )
    east = next(line for line in text.splitlines() if line.startswith("east-1"))
    assert cells(east)[4:7] == ["? not set", "? unknown", "? unknown"]
    assert cells(east)[8:] == ["? unknown", "? unknown"]


def test_the_footer_has_pauses_proposals_and_the_legend() -> None:
    assert "Paused: gpu-a100 by kim until" in printed(status_table(document(samples.blocked())))
    text = printed(status_table(document(samples.proposed())))
    assert "arc-monitor approve p-01" in text
    assert "? = no data" in text


def test_terminals_get_only_printable_text() -> None:
    made = document(samples.hostile("[bold red]x[/]\x1b[2Jy"))
    for text in (printed(status_table(made)), page(explained(answer(made, made.pools[0].name)), None).plain):
        assert "\x1b" not in text
        assert "[bold red]x[/]" in text


@pytest.mark.parametrize(
    ("zone", "shown"),
    [
        ("UTC0", "2026-09-21 14:13:20Z"),
        ("CET-1CEST", "2026-09-21 14:13:20Z / 16:13 CEST"),
        ("<+13>-13", "2026-09-21 14:13:20Z / Tue 03:13 +13"),
    ],
)
def test_local_time_is_shown_beside_utc(monkeypatch, zone, shown) -> None:
    monkeypatch.setenv("TZ", zone)
    time.tzset()
    try:
        assert date(samples.NOW) == shown
    finally:
        monkeypatch.undo()
        time.tzset()


def test_history_is_a_table_or_an_empty_notice() -> None:
    assert "Failback complete" in printed(history_table(document(samples.all_healthy()).history))
    assert "No events yet" in printed(history_table([]))


def test_the_incident_report_lists_steps_in_order() -> None:
    entry = HistoryEntry(samples.NOW - 20.0, "linux-x64", "paused", "Hands off.", by="kim")
    other = HistoryEntry(samples.NOW - 20.0, "gpu-a100", "paused", "Not this one.")
    text = incident(samples.running(samples.NOW), (entry, other))
    assert text.index("| Decision |") < text.index("Paused (by kim). Hands off.") < text.index("42 of 42")
    assert "Not this one" not in text
    assert "`PUT /orgs/acme/actions/runner-groups/12/repositories -> 204 (request C0DE:1A2B)`" in text
    assert "| acme/east-1 | 11 | 42 repositories |" in text
    assert "`arc-monitor undo 20260921T142211-7f3a`" in text


OUTCOMES = {"done": "complete", "incomplete": "unverified", "rolled-back": "rolled back", "abandoned": "abandoned"}


@pytest.mark.parametrize("outcome", list(Outcome))
def test_report_shows_outcome_and_unfinished_steps(outcome: Outcome) -> None:
    text = incident(replace(samples.running(samples.NOW), outcome=outcome, finished_at=samples.NOW))
    assert f"| Outcome | {OUTCOMES[outcome]} |" in text
    assert ": not done" in text


def test_untrusted_text_is_escaped_in_markdown() -> None:
    text = incident(replace(samples.running(samples.NOW), reason="<script> | [x](y)\n# head", by="`a`|b"))
    assert "<script>" not in text.replace(r"\<script\>", "")
    assert "\n# head" not in text
    assert r"\`a\`\|b" in text


@pytest.mark.parametrize(
    ("seconds", "words"),
    [(0.2, "0s"), (59, "59s"), (60, "1m"), (150, "2m 30s"), (5400, "1h 30m"), (200_000, "2d 7h")],
)
def test_spans_have_at_most_two_units(seconds: float, words: str) -> None:
    assert duration(seconds) == words


@pytest.mark.parametrize(
    ("seconds", "words"),
    [(-3, "just now"), (0.4, "just now"), (1, "1s ago"), (60, "1m ago"), (90, "90s ago"), (3600, "1h ago")],
)
def test_ages_are_rounded_and_never_zero(seconds: float, words: str) -> None:
    assert span_ago(seconds) == words


def test_instants_within_a_second_are_never_zero() -> None:
    assert (ago(10.0, 10.2), ago(10.2, 10.0)) == ("just now", "in 1s")


def test_instants_are_before_after_or_unknown() -> None:
    assert (ago(10.0, 70.0), ago(70.0, 10.0), ago(None, 10.0)) == ("1m ago", "in 1m", "unknown")
    assert plain("a\x1bb\nc") == "a\N{REPLACEMENT CHARACTER}b c"
