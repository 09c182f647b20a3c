"""Tables on a terminal fit it; in a pipe or a file every row is whole."""

import pytest

from monitor.cli.options import print_table
from monitor.status.schema import HistoryDoc
from monitor.terminal.status import history_table

SENTENCE = (
    "linux@eu-west is failed: ClusterAccessDenied: the API server lets us in and says no to everything that we ask"
)


@pytest.mark.parametrize(("columns", "whole"), [(None, True), ("80", False)])
def test_piped_output_wraps_only_with_columns_set(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, columns: str | None, whole: bool
) -> None:
    monkeypatch.delenv("COLUMNS", raising=False)
    if columns is not None:
        monkeypatch.setenv("COLUMNS", columns)
    print_table(history_table([HistoryDoc(0.0, "linux", "verdict", SENTENCE, "s-1795808265-fa29", "arc-monitor")]))
    out = capsys.readouterr().out
    assert (SENTENCE in out) is whole
    assert max(map(len, out.splitlines())) < 200
    assert not [line for line in out.splitlines() if line.endswith(" ")]
