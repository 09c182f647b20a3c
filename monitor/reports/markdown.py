"""Markdown whose paragraphs and tables also line up in a terminal of 80 columns."""

import textwrap
from collections.abc import Sequence
from datetime import UTC, datetime

from monitor.model.money import with_currency

WIDTH = 80


def table(columns: Sequence[str], rows: Sequence[Sequence[str]], *, figures: bool = False) -> str:
    """Return a table. With ``figures``, all columns but the first are aligned on the right."""
    widths = [max(map(len, column)) for column in zip(columns, *rows, strict=True)]
    right = [figures and place > 0 for place in range(len(columns))]
    rule = ["-" * (width - 1) + (":" if is_right else "-") for width, is_right in zip(widths, right, strict=True)]

    def line(row: Sequence[str]) -> str:
        cells = zip(row, widths, right, strict=True)
        return " | ".join(cell.rjust(width) if is_right else cell.ljust(width) for cell, width, is_right in cells)

    return "\n".join(line(row).rstrip() for row in (columns, rule, *rows))


def wrapped(text: str, lead: str = "") -> str:
    """Return a paragraph, or with a ``lead`` an item of a list."""
    return textwrap.fill(
        text,
        WIDTH,
        initial_indent=lead,
        subsequent_indent=" " * len(lead),
        break_long_words=False,
        break_on_hyphens=False,
    )


def money(cost: float | None, currency: str) -> str:
    """Return a cost with two decimals, and with its currency if the price has one."""
    return "-" if cost is None else with_currency(f"{cost:,.2f}", currency)


def minute(at: float) -> str:
    """Return a time in UTC as ``2026-09-21 14:02``."""
    return datetime.fromtimestamp(at, UTC).strftime("%Y-%m-%d %H:%M")
