"""The demo's commentary keeps to its column on a terminal; what is to be copied, or goes into a file, stays whole."""

import io
from typing import cast

import pytest
from rich.console import Console

from monitor.demo.environment import Stage
from monitor.demo.narrator import Narrator

MESSAGE = "linux@eu-west is installed a second time in us-east with the same name and the same runner group"
COMMAND = "kubectl --context eu-west -n arc-runners get pods --field-selector=status.phase=Pending -o wide"


def lines(*, terminal: bool) -> list[str]:
    file = io.StringIO()
    console = Console(file=file, width=80, force_terminal=terminal, color_system=None, highlight=False)
    narrator = Narrator(cast("Stage", None), console, 20.0)
    narrator.report(MESSAGE)
    narrator.note(f"hint: {COMMAND}")
    return [line.rstrip() for line in file.getvalue().splitlines()]


def test_on_a_terminal_a_long_line_goes_on_in_its_column() -> None:
    first, *more, hint = lines(terminal=True)
    column = first.index("linux@eu-west")
    assert more
    assert all(line[:column].isspace() and not line[column].isspace() for line in [*more, hint])
    assert " ".join([first[column:], *(line.strip() for line in more)]) == MESSAGE


@pytest.mark.parametrize("terminal", [True, False])
def test_a_command_is_never_broken(terminal: bool) -> None:
    assert lines(terminal=terminal)[-1].endswith(COMMAND)


def test_in_a_file_every_line_is_whole() -> None:
    assert [line.endswith(end) for line, end in zip(lines(terminal=False), (MESSAGE, COMMAND), strict=True)] == [
        True
    ] * 2
