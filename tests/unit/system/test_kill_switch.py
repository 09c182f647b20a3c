"""The file that stops everything."""

from pathlib import Path

from monitor.system.files import KillSwitch


def test_the_kill_switch_is_on_while_the_file_exists(tmp_path: Path) -> None:
    switch = KillSwitch(str(tmp_path / "STOP"))
    assert switch() == ""
    (tmp_path / "STOP").write_bytes(b"ann: power \x1b[31mworks\xff\nmore")
    assert switch() == "ann: power [31mworks\ufffd"
    (tmp_path / "STOP").write_text("")
    assert switch().endswith("STOP exists")


def test_kill_switch_that_cannot_be_checked_counts_as_set(tmp_path: Path) -> None:
    (tmp_path / "STOP").mkdir()
    assert "can't check whether" in KillSwitch(str(tmp_path / "STOP"))()


def test_kill_switch_without_a_path_or_a_file_is_off(tmp_path: Path) -> None:
    assert KillSwitch()() == KillSwitch(str(tmp_path / "nowhere" / "STOP"))() == ""
