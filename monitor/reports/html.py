"""The incident report as one HTML file without scripts or external files, suitable for mail and printing.

Its plots are SVG: job starts by region, the state of each member, the oldest waiting job. Colours come from the
page's style sheet by class, so that light and dark mode both work. Every plot has a text description for screen
readers.
"""

from collections.abc import Callable, Sequence
from html import escape
from typing import TypeVar

from monitor.model.member_name import pool_of
from monitor.model.switch import Intent
from monitor.model.text import clock, duration
from monitor.records.wording import gate_name, health_name, kind_name
from monitor.reports.timeline import RecordedTimeline, Sample

T = TypeVar("T")

_WIDTH, _LEFT, _ROW, _GAP = 900, 190, 18, 6
_TALL = 140
_PAD = 10
_HEAD = 16
_MOST_POINTS = 600
_TICKS = 6
_STEPS = (1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 21600, 43200, 86400)
"""Readable distances between two ticks, in seconds."""


def job_starts(course: RecordedTimeline, marks: Sequence[tuple[float, str]]) -> str:
    """Draw a row for each region with a line for each observed job start; arguments as for ``plots``.

    In a failover one row ends where another begins, which is how users experience it.
    """
    if len(course.samples) < 2 or not course.starts:
        return ""
    begin, end = course.samples[0].at, course.samples[-1].at
    regions = list(dict.fromkeys(course.regions.values()))
    parts, summary = [], []
    for row, region in enumerate(regions):
        y = row * (_ROW + _GAP)
        seen = [at for at, member in course.starts if course.regions[member] == region and begin <= at <= end]
        parts.append(_label(region, y))
        parts.append(f'<rect class="lane" x="{_LEFT}" y="{y}" width="{_WIDTH - _LEFT}" height="{_ROW}"/>')
        strokes = dict.fromkeys(f"M{_x(at, begin, end):.0f} {y}v{_ROW}" for at in seen)
        parts.append(f'<path class="start" d="{"".join(strokes)}"/>')
        summary.append(f"{region}: {_between(seen)}")
    height = len(regions) * (_ROW + _GAP)
    return _svg("Job starts by region", height, begin, end, marks, parts, "; ".join(summary))


def _between(seen: Sequence[float]) -> str:
    return f"first {clock(seen[0])}, last {clock(seen[-1])}" if seen else "none"


def _label(name: str, y: float) -> str:
    return f'<text class="name" x="{_LEFT - 8}" y="{y + _ROW - 5}" text-anchor="end">{escape(name)}</text>'


def plots(course: RecordedTimeline, marks: Sequence[tuple[float, str]]) -> str:
    """Return all plots of a timeline; empty if nothing was recorded.

    Args:
        course: the recorded timeline.
        marks: times that get a line across every plot, each with a label.
    """
    if len(course.samples) < 2:
        return ""
    gates = _strips("Gates", course, marks, lambda sample, name: sample.gates[name].value, gate_name)
    health = _strips("Health", course, marks, lambda sample, name: sample.health[name].word, health_name)
    pools = list(dict.fromkeys(pool_of(name) for name in course.members))
    return "\n".join([gates, health, *(_line(pool, course, marks) for pool in pools)])


def _strips(
    title: str,
    course: RecordedTimeline,
    marks: Sequence[tuple[float, str]],
    word: Callable[[Sample, str], str],
    label: Callable[[str], str],
) -> str:
    """Return a strip for each member. ``word`` gives its state, which is a CSS class; ``label`` is for display."""
    begin, end = course.samples[0].at, course.samples[-1].at
    height = len(course.members) * (_ROW + _GAP)
    parts, summary = [], []
    for row, name in enumerate(course.members):
        y = row * (_ROW + _GAP)
        parts.append(_label(name, y))
        runs = _runs([(sample.at, word(sample, name)) for sample in course.samples])
        for start, stop, state in runs:
            x, right = _x(start, begin, end), _x(stop, begin, end)
            tooltip = escape(f"{name}: {label(state)} from {clock(start)} to {clock(stop)}")
            parts.append(
                f'<rect class="state {escape(state)}" x="{x:.1f}" y="{y}" width="{max(right - x, 1):.1f}"'
                f' height="{_ROW}"><title>{tooltip}</title></rect>'
            )
        summary.append(f"{name}: " + ", ".join(f"{label(state)} from {clock(start)}" for start, _, state in runs))
    states = dict.fromkeys(word(sample, name) for sample in course.samples for name in course.members)
    return _svg(
        title, height, begin, end, marks, parts, "; ".join(summary), [(state, label(state)) for state in states]
    )


def _line(pool: str, course: RecordedTimeline, marks: Sequence[tuple[float, str]]) -> str:
    begin, end = course.samples[0].at, course.samples[-1].at
    points = [(sample.at, sample.waiting.get(pool)) for sample in course.samples]
    most = max((age for _, age in points if age is not None), default=0.0)
    top = max(most, 60.0)
    parts = [_rule(part * top, top) for part in (0.0, 0.5, 1.0)]
    for piece in _pieces(_thinned(points)):
        path = " ".join(f"{_x(at, begin, end):.1f},{_y(age, top):.1f}" for at, age in piece)
        parts.append(f'<polyline class="line" points="{path}"/>')
    summary = f"at most {duration(most)}" if any(age is not None for _, age in points) else "no data"
    return _svg(
        f"Age of the oldest queued {pool} job, including stranded jobs", _TALL, begin, end, marks, parts, summary
    )


def _rule(age: float, top: float) -> str:
    y = _y(age, top)
    return (
        f'<line class="grid" x1="{_LEFT}" x2="{_WIDTH}" y1="{y:.1f}" y2="{y:.1f}"/>'
        f'<text class="name" x="{_LEFT - 8}" y="{y + 4:.1f}" text-anchor="end">{duration(age)}</text>'
    )


def _svg(
    title: str,
    height: float,
    begin: float,
    end: float,
    marks: Sequence[tuple[float, str]],
    parts: Sequence[str],
    summary: str,
    states: Sequence[tuple[str, str]] = (),
) -> str:
    axis = [
        f'<text class="name" x="{_x(at, begin, end):.1f}" y="{height + 16}" text-anchor="middle">{clock(at)}</text>'
        for at in _ticks(begin, end)
    ]
    shown = [(_x(at, begin, end), at, what) for at, what in marks if begin <= at <= end]
    across = [
        f'<line class="mark" x1="{x:.1f}" x2="{x:.1f}" y1="{-_HEAD + 4}" y2="{height}">'
        f"<title>{escape(f'{what} {clock(at)}')}</title></line>"
        # The first label is left of its line and the others right of theirs, so that they don't overlap.
        f'<text class="name" x="{x + (5 if number else -5):.1f}" y="-4" text-anchor="{"start" if number else "end"}">'
        f"{escape(what)}</text>"
        for number, (x, at, what) in enumerate(shown)
    ]
    legend = "".join(
        f' <svg class="key" viewBox="0 0 10 10" aria-hidden="true"><rect class="state {escape(state)}" width="10"'
        f' height="10"/></svg> {escape(name)}'
        for state, name in states
    )
    label = escape(f"{title}: {summary}")
    return "\n".join(
        [
            f"<figure><figcaption>{escape(title)}<small>{legend}</small></figcaption>",
            f'<svg viewBox="0 {-_HEAD} {_WIDTH} {height + 22 + _HEAD}" role="img" aria-label="{label}">',
            *parts,
            *across,
            *axis,
            "</svg></figure>",
        ]
    )


def _ticks(begin: float, end: float) -> list[float]:
    """Return at most ``_TICKS`` round times whose labels stay within the plot."""
    step = next((step for step in _STEPS if (end - begin) / step <= _TICKS), _STEPS[-1])
    first = -(-begin // step) * step
    instants = [first + step * number for number in range(int((end - first) // step) + 1)]
    margin = (end - begin) * 0.04
    return [at for at in instants if begin + margin <= at <= end - margin]


def _x(at: float, begin: float, end: float) -> float:
    return _LEFT + (at - begin) / max(end - begin, 1e-9) * (_WIDTH - _LEFT)


def _y(age: float, top: float) -> float:
    return _PAD + (1 - age / top) * (_TALL - 2 * _PAD)


def _runs(points: Sequence[tuple[float, T]]) -> list[tuple[float, float, T]]:
    """Return periods of the same state: from, to, state."""
    runs: list[tuple[float, float, T]] = []
    for at, state in points:
        if runs and runs[-1][2] == state:
            runs[-1] = (runs[-1][0], at, state)
        else:
            if runs:
                runs[-1] = (runs[-1][0], at, runs[-1][2])
            runs.append((at, at, state))
    return runs


def _pieces(points: Sequence[tuple[float, float | None]]) -> list[list[tuple[float, float]]]:
    """Split the line where the age is not known: unknown is never drawn as zero."""
    pieces: list[list[tuple[float, float]]] = [[]]
    for at, age in points:
        if age is None:
            pieces.append([])
        else:
            pieces[-1].append((at, age))
    return [piece for piece in pieces if piece]


def _thinned(points: Sequence[tuple[float, float | None]]) -> Sequence[tuple[float, float | None]]:
    """Return at most ``_MOST_POINTS`` points: the highest of each group, so that no peak is lost, or an unknown one."""
    step = -(-len(points) // _MOST_POINTS)
    if step <= 1:
        return points
    groups = [points[start : start + step] for start in range(0, len(points), step)]
    return [
        next((point for point in group if point[1] is None), None) or max(group, key=lambda point: point[1] or 0.0)
        for group in groups
    ]


_STYLE = """
:root { color-scheme: light dark; --ink: #1c2128; --paper: #fff; --soft: #656d76; --rule: #d0d7de;
  --good: #1a7f37; --warn: #bf8700; --bad: #cf222e; --dim: #8c959f; --unseen: #d3c8f5; --blue: #0969da; }
@media (prefers-color-scheme: dark) { :root { --ink: #e6edf3; --paper: #0d1117; --soft: #9198a1; --rule: #3d444d;
  --good: #3fb950; --warn: #d29922; --bad: #f85149; --dim: #6e7681; --unseen: #4b3d7a; --blue: #4493f8; } }
body { font: 15px/1.55 system-ui, sans-serif; color: var(--ink); background: var(--paper); max-width: 60rem;
  margin: 2rem auto; padding: 0 1rem; }
h1 { font-size: 1.5rem; } h2 { font-size: 1.15rem; margin-top: 2.2rem; }
table { border-collapse: collapse; display: block; overflow-x: auto; }
th, td { text-align: left; padding: .3rem .8rem .3rem 0; border-bottom: 1px solid var(--rule); vertical-align: top; }
pre { white-space: pre-wrap; }
code { font: .9em ui-monospace, monospace; overflow-wrap: anywhere; }
figure { margin: 1.2rem 0; } figcaption { font-weight: 600; margin-bottom: .4rem; }
svg { width: 100%; height: auto; } small { font-weight: 400; color: var(--soft); padding-left: .6rem; }
svg.key { width: .7em; height: .7em; margin-left: .6rem; }
svg .name { font: 11px system-ui, sans-serif; fill: var(--soft); }
.state { fill: var(--dim); } .state.unknown, .state.blind { fill: var(--unseen); }
.state.open, .state.healthy { fill: var(--good); }
.state.partial, .state.degraded { fill: var(--warn); } .state.failed { fill: var(--bad); }
.grid { stroke: var(--rule); } .line { fill: none; stroke: var(--blue); stroke-width: 2; }
.lane { fill: none; stroke: var(--rule); } .start { stroke: var(--good); stroke-width: 2; }
details { border-top: 1px solid var(--rule); } summary { cursor: pointer; padding: .45rem 0; }
summary h2 { display: inline; font-size: 1.05rem; }
.mark { stroke: var(--ink); stroke-width: 1; stroke-dasharray: 3 3; }
@media print { details::details-content { content-visibility: visible; display: block; } }
@media print { body { margin: 0; max-width: none; } h2 { break-after: avoid; } figure { break-inside: avoid; } }
"""


def page(intent: Intent, markdown: str, course: RecordedTimeline) -> str:
    """Return the whole file: summary, what is left to do, and job starts; the other sections are folded.

    Args:
        intent: the switch.
        markdown: its report, from ``incident``; raw HTML in it stays text.
        course: timeline for the plots; without samples there are none.
    """
    body = rendered(markdown)
    marks = [(intent.created_at, "started"), *_ended(intent)]
    first, *rest = body.split("<h2>")
    if rest:
        first += f"<h2>{rest.pop(0)}"
    sections = [_folded(*section.split("</h2>", 1)) for section in rest]
    if drawn := plots(course, marks):
        sections.insert(0, _folded("Gates, health and queues over time", drawn))
    return alone(
        f"{kind_name(intent.kind).capitalize()} {intent.id}", f"{first}{job_starts(course, marks)}\n{''.join(sections)}"
    )


def alone(title: str, content: str) -> str:
    """Return a whole file that needs no other one."""
    return (
        f'<!doctype html>\n<html lang="en">\n<head>\n<meta charset="utf-8">\n'
        "<meta http-equiv=\"content-security-policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
        '<meta name="viewport" content="width=device-width, initial-scale=1">\n'
        f"<title>{escape(title)}</title>\n<style>{_STYLE}</style>\n</head>\n<body>\n<main>\n"
        f"{content}</main>\n</body>\n</html>\n"
    )


def rendered(markdown: str) -> str:
    """Return Markdown as HTML; raw HTML in it stays text."""
    from markdown_it import MarkdownIt  # noqa: PLC0415 - takes 2 MiB, and most daemons never show a report

    return str(MarkdownIt("commonmark", {"html": False}).enable("table").render(markdown))


def _folded(title: str, content: str) -> str:
    return f"<details>\n<summary><h2>{title}</h2></summary>\n{content}</details>\n"


def _ended(intent: Intent) -> list[tuple[float, str]]:
    return [] if intent.finished_at is None else [(intent.finished_at, "ended")]
