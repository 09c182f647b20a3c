"""Fixtures for tests of the command line."""

from collections.abc import Callable, Iterator

import pytest
from support.cli.site import CommandResult, ServedWorld, new_world

from monitor.cli import main as root


@pytest.fixture(scope="module")
def served() -> Iterator[ServedWorld]:
    """A served world for the tests of one file."""
    with new_world() as world:
        yield world


@pytest.fixture
def here(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> Callable[..., CommandResult]:
    """Run ``arc-monitor`` through its own entry point, in this process, which is faster than starting one."""
    monkeypatch.setenv("COLUMNS", "110")

    def run(*arguments: str) -> CommandResult:
        monkeypatch.setattr("sys.argv", ["arc-monitor", *arguments])
        capsys.readouterr()
        try:
            root.main()
            code = 0
        except SystemExit as error:
            code = error.code if isinstance(error.code, int) else 1
        out, err = capsys.readouterr()
        assert "Traceback" not in err
        return CommandResult(code, out, err)

    return run
