"""The incident report as a page: what the plots show, and that untrusted text is escaped."""

import re
from dataclasses import replace
from html.parser import HTMLParser

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support import samples

from monitor.model.verdict import GateState, Health
from monitor.reports import RecordedTimeline, incident, page
from monitor.reports.html import job_starts, plots
from monitor.reports.timeline import Sample

T = samples.NOW


def sample(
    second: float,
    *,
    name: str = "linux@eu-west",
    health: Health = Health.HEALTHY,
    gate: GateState = GateState.OPEN,
    waiting: float | None = 0.0,
) -> Sample:
    return Sample(T + second, {name: health}, {name: gate}, {name.partition("@")[0]: waiting})


def drawn(*seen: Sample, name: str = "linux@eu-west") -> str:
    return plots(RecordedTimeline(seen, (name,)), [(T + 10.0, "began")])


class Tags(HTMLParser):
    """Collects what a browser would parse as markup."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.tags: set[str] = set()
        self.attributes: set[str] = set()
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.tags.add(tag)
        self.attributes |= {name for name, _ in attrs}


def test_a_change_of_state_is_two_strips_that_touch() -> None:
    text = drawn(sample(0), sample(10), sample(20, gate=GateState.SHUT), sample(30, gate=GateState.SHUT))
    strips = re.findall(r'<rect class="state (\w+)" x="([\d.]+)" y="0" width="([\d.]+)"', text)
    opened, shut = (strip for strip in strips if strip[0] in {"open", "shut"})
    assert float(opened[1]) + float(opened[2]) == pytest.approx(float(shut[1]), abs=0.2)
    assert "linux@eu-west: open from" in text


def test_missing_data_breaks_the_line_instead_of_showing_zero() -> None:
    text = drawn(sample(0, waiting=60.0), sample(10, waiting=None), sample(20, waiting=120.0))
    lines = re.findall(r'<polyline class="line" points="([^"]+)"', text)
    assert len(lines) == 2
    assert [len(line.split()) for line in lines] == [1, 1]


def test_a_peak_survives_however_long_the_recording() -> None:
    """A day of samples is thinned; the one bad minute is what a reader looks for."""
    seen = [sample(5.0 * n, waiting=3600.0 if n == 7777 else 1.0) for n in range(17_280)]
    text = drawn(*seen)
    (line,) = re.findall(r'<polyline class="line" points="([^"]+)"', text)
    heights = [float(point.split(",")[1]) for point in line.split()]
    assert len(heights) <= 600
    assert min(heights) == pytest.approx(10.0)


@pytest.mark.parametrize("seen", [(), (sample(0),)])
def test_without_a_recording_there_are_no_plots(seen: tuple[Sample, ...]) -> None:
    assert drawn(*seen) == ""


def test_job_starts_are_plotted_by_region() -> None:
    regions = {"linux@eu-west": "eu", "linux@us-east": "us"}
    starts = (*((T + n, "linux@eu-west") for n in (0, 5, 10)), (T + 70, "linux@us-east"), (T + 95, "linux@us-east"))
    course = RecordedTimeline((sample(0), sample(100)), tuple(regions), None, regions, starts)
    text = job_starts(course, [(T + 60.0, "began")])
    assert "eu: first 14:13:20Z, last 14:13:30Z; us: first 14:14:30Z, last 14:14:55Z" in text
    eu, us = (path.count("M") for path in re.findall(r'<path class="start" d="([^"]*)"', text))
    assert (eu, us) == (3, 2)


def test_only_summary_and_next_steps_are_expanded() -> None:
    intent = samples.ended(T)
    course = RecordedTimeline((sample(0), sample(10)), ("linux@eu-west",))
    first, *folded = page(intent, incident(intent, (), course), course).split("<details>")
    assert re.findall("<h2>(.*?)</h2>", first) == ["Next steps"]
    titles = [re.findall("<h2>(.*?)</h2>", part) for part in folded]
    assert titles == [
        ["Gates, health and queues over time"],
        ["Reason"],
        ["Timeline (UTC)"],
        ["Steps and API calls"],
        ["Gates before the switch"],
        ["Stranded jobs"],
        ["Details"],
    ]


HOSTILE = ["<script>alert(1)</script>", '"><img src=x onerror=alert(1)>', "[x](javascript:alert(1))", "<!--", "]]>"]


@pytest.mark.parametrize("text", HOSTILE)
def test_hostile_names_stay_text(text: str) -> None:
    intent = replace(samples.running(T), reason=text, by=text, pools=(text,), note=text)
    name = f"{text}@eu-west"
    course = RecordedTimeline((sample(0, name=name), sample(10, name=name)), (name,))
    found = Tags(page(intent, incident(intent, (), course), course))
    assert not found.tags & {"script", "img", "iframe", "a"}
    assert not {name for name in found.attributes if name.startswith("on")}


@pytest.mark.full
@given(st.text(max_size=80))
def test_any_text_leaves_a_page_of_known_tags(text: str) -> None:
    intent = replace(samples.running(T), reason=text)
    course = RecordedTimeline((sample(0), sample(10)), ("linux@eu-west",))
    known = {"html", "head", "meta", "title", "style", "body", "main", "h1", "h2", "p", "table", "thead", "tbody", "tr"}
    known |= {"th", "td", "code", "ul", "ol", "li", "strong", "figure", "figcaption", "small", "svg", "rect", "text"}
    known |= {"line", "polyline", "path", "details", "summary"}
    assert Tags(page(intent, incident(intent, (), course), course)).tags <= known


def test_the_page_fetches_nothing() -> None:
    intent = samples.ended(T)
    text = page(intent, incident(intent), RecordedTimeline())
    assert "default-src 'none'" in text
    assert not re.search(r"\b(src|href)=", text)
