"""While jobs are held up, the headline and ``status`` are written from their incident."""

from dataclasses import replace
from io import StringIO

import pytest
from rich.console import Console
from support import samples
from support.web.fleets import DOWN, PENDING, loaded, overflowing, with_incident

from monitor.model.records import IncidentState
from monitor.model.service import Service
from monitor.model.switch import SwitchKind
from monitor.status.build import document
from monitor.status.headline import headline
from monitor.terminal.status import overview, status_table

STEP = "Add nodes: `kubectl get nodes`"


def outage(sample):
    return with_incident(loaded(sample()), ["linux-x64", "linux-arm64"], PENDING, Service.STALLED, 14, STEP)


def shown(renderable):
    console = Console(width=200, file=StringIO())
    console.print(renderable)
    return console.file.getvalue()


@pytest.mark.parametrize(
    ("sample", "level", "more"),
    [
        (samples.all_healthy, "warn", ""),
        (samples.blocked, "bad", ""),
        (samples.switching, "busy", " Failover in progress: linux-x64."),
        (samples.github_down, "bad", " GitHub is having problems."),
    ],
)
def test_headline_leads_with_the_impact_on_all_pools_and_the_cause(sample, level, more):
    found = headline(outage(sample))
    assert found.title.startswith("At least 28 jobs queued in ")
    assert found.sentence.startswith(PENDING.sentence + more)
    assert (found.level, found.attention, found.next_step) == (level, "now", STEP)


def test_headline_counts_the_other_incidents():
    found = headline(with_incident(outage(samples.all_healthy), ["linux-x64"], DOWN, Service.DOWN, 3))
    assert found.sentence == f"{PENDING.sentence} 1 other incident is ongoing."


@pytest.mark.parametrize("screen", [overview, status_table])
def test_status_says_impact_cause_and_next_step_once(screen):
    text = shown(screen(document(outage(samples.all_healthy))))
    title, cause, step, command, *_ = text.splitlines()
    assert cause == f"{PENDING.sentence} Needs attention now."
    assert (step, command) == ("Next: Add nodes:", "$ kubectl get nodes")
    assert text.count(title) == 1


def test_status_lists_a_mitigated_incident():
    status = outage(samples.all_healthy)
    [incident] = status.records.incidents
    incident = replace(
        incident, state=IncidentState.RESOLVED, open_pools=(), cause_remains=True, failed_over_to=("west-1",)
    )
    text = shown(overview(document(replace(status, records=replace(status.records, incidents=(incident,))))))
    for words in ("At least 28 jobs delayed", "7m, mitigated.", "Failed over to west-1.", "$ kubectl get nodes"):
        assert words in text


def test_reason_of_a_reroute_is_not_shown_as_the_present_state():
    reason = "east-1 is unreachable (4 queued, oldest 2m)"
    shed = replace(samples.ended(samples.NOW), kind=SwitchKind.SHED, reason=reason, created_at=samples.NOW - 600)
    found = headline(replace(overflowing(samples.NOW), switches=(shed,)))
    assert found.sentence.startswith(f"Reason when it began, 10m ago: {reason}.")
