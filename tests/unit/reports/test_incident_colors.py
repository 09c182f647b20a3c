"""Colors of the strips in the HTML report of a switch."""

import re

import pytest

from monitor.model.verdict import GateState, Health
from monitor.reports import html
from monitor.reports.timeline import RecordedTimeline, Sample


@pytest.mark.parametrize(
    ("health", "gate"),
    [*((health, GateState.OPEN) for health in Health), (Health.FAILED, GateState.PARTIAL)],
)
def test_every_state_but_closed_has_a_style(health, gate):
    samples = tuple(Sample(at, {"linux@eu": health}, {"linux@eu": gate}, {}) for at in (0.0, 60.0))
    page = html.alone("", html.plots(RecordedTimeline(samples, ("linux@eu",)), []))
    assert [state for state in re.findall(r'<rect class="state ([^"]+)"', page) if f".state.{state}" not in page] == []
