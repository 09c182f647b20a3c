"""Lay out text for a terminal of any width: wrapped lines with an indent, and tables with a sentence in each row."""

import re
import textwrap
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from rich import box
from rich.console import Console, ConsoleOptions, RenderResult
from rich.padding import Padding
from rich.table import Table
from rich.text import Text

from monitor.model import text as utc
from monitor.model.text import plain

NARROWEST = 40
"""Columns below which nothing is wrapped."""
_PROMPT = re.compile(r" +(?=\$ )")
"""Spaces before a dollar sign. Wrapping there would make quoted text look like one of our commands."""
DEEPEST = 24
"""Largest indent of continuation lines; after a longer lead they begin near the left again."""


@dataclass(frozen=True, slots=True)
class Line:
    """One line before wrapping.

    Attributes:
        lead: text in front, such as a mark and a time; continuation lines are aligned with ``text`` unless it is long.
        style: of the whole line; ``lead_style`` of the lead alone, if different.
        whole: never wrapped, because it is meant to be copied.
    """

    text: str = ""
    indent: int = 0
    lead: str = ""
    style: str = ""
    lead_style: str = ""
    whole: bool = False


def page(lines: Iterable[Line], width: int | None) -> Text:
    """Return the lines wrapped at ``width`` columns; None leaves them unwrapped, as for a file."""
    found = Text()
    for line in lines:
        lead = plain(" " * line.indent + line.lead)
        found.append(lead, line.lead_style or line.style)
        found.append(_broken(plain(line.text), len(lead), line, width) + "\n", line.style)
    found.rstrip()
    return found


def _broken(text: str, lead: int, line: Line, width: int | None) -> str:
    """Return the wrapped text, for a lead of this many columns."""
    if width is None or line.whole or width < NARROWEST:
        return text
    later = " " * (lead if lead <= DEEPEST else line.indent + 2)
    glued = _PROMPT.sub("\N{NO-BREAK SPACE}", text)
    filled = textwrap.fill(
        glued,
        width,
        initial_indent=" " * lead,
        subsequent_indent=later,
        break_long_words=False,
        break_on_hyphens=False,
    )
    return filled[lead:].replace("\N{NO-BREAK SPACE}", " ")


ROOM = 40
"""Columns that a sentence needs beside the other cells; with fewer it is printed beneath them."""

GAP = "  "
"""Between two columns."""


def clock(at: float) -> str:
    """Return a time as ``14:02:11Z / 16:02 CEST``, without the second part if the local time is UTC."""
    return utc.clock(at) + _local(at)


def date(at: float) -> str:
    """Return a time as ``2026-09-21 14:02:11Z / 16:02 CEST``, without the second part if the local time is UTC."""
    return utc.date(at) + _local(at)


def _local(at: float) -> str:
    here = datetime.fromtimestamp(at).astimezone()
    if not here.utcoffset():
        return ""
    day = "" if here.date() == datetime.fromtimestamp(at, UTC).date() else "%a "
    zone = "%Z" if len(here.tzname() or "") <= 5 else "%z"  # Windows has names of several words
    return here.strftime(f" / {day}%H:%M {zone}")


def rule(options: ConsoleOptions, width: int) -> Text:
    """Return the line below the column names."""
    return Text(("-" if options.ascii_only else "─") * width)


class Listing:
    """A table whose last column is a sentence. Names, codes and ids are never wrapped to make room for it."""

    def __init__(self, *columns: str) -> None:
        self._columns = [Text(name, style="dim") for name in columns]
        self._rows: list[Sequence[Text]] = []

    def add(self, *cells: Text) -> None:
        """Add a row, its sentence last."""
        self._rows.append(cells)

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Print each sentence beside the other cells if there is room, else beneath them."""
        short = zip(*(row[:-1] for row in [self._columns, *self._rows]), strict=True)
        room = options.max_width - sum(max(cell.cell_len for cell in column) + len(GAP) for column in short)
        if room >= ROOM:
            yield self._table()
            return
        yield Text(GAP).join(self._columns[:-1])
        yield rule(options, options.max_width)
        for *cells, sentence in self._rows:
            yield Text(GAP).join(cell for cell in cells if cell)
            yield Padding(sentence, (0, 0, 0, 4), expand=False)

    def _table(self) -> Table:
        table = Table(box=box.SIMPLE_HEAD, show_edge=False, padding=(0, 1, 0, 0), pad_edge=False)
        for name in self._columns[:-1]:
            table.add_column(name, no_wrap=True)
        table.add_column(self._columns[-1], overflow="fold")
        for row in self._rows:
            table.add_row(*row)
        return table
