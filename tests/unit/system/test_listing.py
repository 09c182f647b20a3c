"""Rows with a sentence each, at the widths that terminals have."""

import io

import pytest
from rich.console import Console
from rich.text import Text

from monitor.system.terminal import Listing

WHEN, SWITCH = "2026-09-21 14:02:11Z", "s-1797536053-0316"
DETAILS = "linux@eu-west takes jobs but starts no runners: 12 jobs assigned, 12 runners wanted, 0 running, 12 pending"


def lines(width: int, *cells: str) -> list[str]:
    listing = Listing("When", "What", "By", "Switch", "In words")
    listing.add(*map(Text, cells))
    console = Console(file=io.StringIO(), width=width, color_system=None)
    console.print(listing)
    assert isinstance(console.file, io.StringIO)
    return [line.rstrip() for line in console.file.getvalue().splitlines()]


@pytest.mark.parametrize("width", [80, 100, 200])
def test_listing_fits_the_terminal_and_breaks_no_name(width: int) -> None:
    sent = lines(width, WHEN, "member linux@eu-west failed", "", SWITCH, DETAILS)
    assert max(map(len, sent)) <= width
    [row] = [line for line in sent if WHEN in line]
    assert "member linux@eu-west failed" in row
    assert SWITCH in row
    assert set(DETAILS.split()) <= {word for line in sent for word in line.split()}


def test_sentence_goes_below_the_cells_on_a_narrow_terminal() -> None:
    head, _, row, *beneath = lines(80, WHEN, "failover done", "", SWITCH, DETAILS)
    assert head.split() == ["When", "What", "By", "Switch"]
    assert row == f"{WHEN}  failover done  {SWITCH}"
    assert " ".join(line.strip() for line in beneath) == DETAILS
    assert all(line.startswith("    ") for line in beneath)


def test_with_room_every_sentence_fits_in_its_row() -> None:
    assert any(WHEN in line and DETAILS in line for line in lines(250, WHEN, "failover done", "kim", SWITCH, DETAILS))
