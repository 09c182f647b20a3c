"""The demo wraps its commentary in one column, and never breaks a command."""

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
    narrator = Narrator(cast("Stage", None), console)
    narrator.report(MESSAGE)
    narrator.note(COMMAND)
    return [line.rstrip() for line in file.getvalue().splitlines()]


@pytest.mark.parametrize("terminal", [True, False])
def test_long_line_is_wrapped_in_its_column(terminal: bool) -> None:
    first, *more, _ = lines(terminal=terminal)
    column = first.index("linux@eu-west")
    assert more
    assert all(line[:column].isspace() and not line[column].isspace() for line in more)
    assert " ".join([first[column:], *(line.strip() for line in more)]) == MESSAGE


@pytest.mark.parametrize("terminal", [True, False])
def test_a_command_is_never_broken(terminal: bool) -> None:
    assert lines(terminal=terminal)[-1].endswith(COMMAND)
