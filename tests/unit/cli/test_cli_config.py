"""Every command reports an invalid configuration with its file, line, key and a fix."""

import io
import json
import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import jsonschema_rs
import pytest
import yaml
from support.cli.site import CommandResult, arc_monitor

from monitor.cli.options import Exit
from monitor.config import example

Here = Callable[..., CommandResult]

GOOD = """\
github:
  acme: {url: https://github.com/acme, token_file: token}
clusters:
  eu: {context: eu}
  us: {context: us}
pools:
  linux:
    members:
    - {cluster: eu, runner_group: arc-eu}
    - {cluster: us, runner_group: arc-us}
"""


def _changed(old: str, new: str) -> str:
    assert old in GOOD
    return GOOD.replace(old, new)


FAULTS = {
    "nothing at all": ("", ":1:1: the file is empty; run 'arc-monitor config example'"),
    "no mapping": ("- a\n", ":1:1: expected a mapping"),
    "broken yaml": ("github: [\n", ":2:1: invalid YAML"),
    "an unknown key": (GOOD + "timings: {poll: 5s}\n", "timings: unknown key; did you mean 'timing'?"),
    "a missing key": (_changed(", runner_group: arc-us", ""), "members[1].runner_group: missing key"),
    "a missing section": (_changed("clusters:", "#clusters:").split("#")[0], "clusters: missing key"),
    "an unknown cluster": (_changed("cluster: us", "cluster: use"), "unknown cluster 'use'; did you mean 'us'?"),
    "one set in two clusters": (
        _changed("runner_group: arc-us", "runner_group: arc-eu"),
        "Give each cluster its own runner group",
    ),
    "a repository's url": (_changed("com/acme", "com/acme/web"), "Register the scale sets with the organization"),
    "a wrong duration": (GOOD + "timing: {poll: soon}\n", "timing.poll: expected a duration"),
    "a secret in the file": (_changed("token_file: token", "token_file: ghp_abcdefghij"), "looks like a token"),
}


@pytest.mark.parametrize("command", [("config", "validate"), ("config", "show"), ("run", "--config")], ids=" ".join)
@pytest.mark.parametrize(("text", "expected"), FAULTS.values(), ids=list(FAULTS))
def test_configuration_error_is_one_line_with_its_position(
    here: Here, tmp_path: Path, command: tuple[str, ...], text: str, expected: str
) -> None:
    file = tmp_path / "config.yaml"
    file.write_text(text)
    result = here(*command, str(file))
    assert result.code == Exit.ERROR
    assert result.out == ""
    assert result.line.startswith(f"{file}:")
    assert expected in result.line
    assert "ghp_" not in result.line


def test_two_problems_are_two_lines_that_begin_with_their_position(here: Here, tmp_path: Path) -> None:
    file = tmp_path / "config.yaml"
    file.write_text(_changed("clusters:", "cluster:") + "timing: {poll: soon}\n")
    lines = here("config", "validate", str(file)).err.splitlines()
    assert len(lines) > 1
    assert all(re.match(rf"{re.escape(str(file))}:\d+:\d+: ", line) for line in lines)


@pytest.mark.parametrize("inside", [False, True], ids=["by itself", "in a ConfigMap"])
def test_a_configuration_may_come_through_a_pipe(here: Here, monkeypatch: pytest.MonkeyPatch, inside: bool) -> None:
    def piped(text: str) -> CommandResult:
        made = yaml.safe_dump({"kind": "ConfigMap", "data": {"config.yaml": text}}) if inside else text
        monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(made.encode())))
        return here("config", "validate", "-")

    assert piped(GOOD).out == "-: valid: 2 clusters, 1 pool, 2 members\n"
    assert "pools.linux.members[1].runner_group: missing key" in piped(_changed(", runner_group: arc-us", "")).line
    assert piped("").line.startswith("-:1:1: the file is empty")


@pytest.mark.parametrize(
    ("make", "expected"),
    [
        (lambda _: None, "No such file or directory"),
        (Path.mkdir, "Is a directory"),
        (lambda path: path.write_bytes(b"\xff\xfe\x00"), "not valid UTF-16"),
        (lambda path: path.symlink_to(path), "symbolic link"),
    ],
    ids=["missing", "a folder", "bytes", "a loop"],
)
def test_a_file_that_can_not_be_read_is_one_line(
    here: Here, tmp_path: Path, make: Callable[[Path], object], expected: str
) -> None:
    file = tmp_path / "config.yaml"
    make(file)
    result = here("config", "validate", str(file))
    assert result.code == Exit.ERROR
    assert expected in result.line


def test_valid_but_unlikely_settings_give_advice_only(here: Here, tmp_path: Path) -> None:
    file = tmp_path / "config.yaml"
    file.write_text(GOOD + "timing: {freshness: 20s}\n")
    result = here("config", "validate", str(file))
    assert result.code == 0
    advice, valid = result.out.splitlines()
    assert advice.startswith(f"{file}: advice: timing.freshness: 20s is shorter than poll + request_timeout (25s).")
    assert valid.startswith(f"{file}: valid: ")


def test_missing_configuration_error_names_the_default_paths(
    here: Here, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("ARC_MONITOR_CONFIG", raising=False)
    result = here("status")
    assert result.code == Exit.ERROR
    assert all(word in result.line for word in ("--config", "ARC_MONITOR_CONFIG", "config.yaml"))


def test_the_configuration_is_found_by_variable_and_in_the_folder(
    here: Here, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "config.yaml").write_text(GOOD)
    monkeypatch.delenv("ARC_MONITOR_CONFIG", raising=False)
    assert here("config", "validate").out == "config.yaml: valid: 2 clusters, 1 pool, 2 members\n"
    monkeypatch.setenv("ARC_MONITOR_CONFIG", str(tmp_path / "other.yaml"))
    assert "other.yaml" in here("config", "validate").line


def test_file_is_given_as_an_argument_or_an_option_but_not_both(here: Here, tmp_path: Path) -> None:
    file = tmp_path / "config.yaml"
    file.write_text(GOOD)
    for command in ("validate", "show"):
        assert here("config", command, "-c", str(file)).out == here("config", command, str(file)).out != ""
        assert "specify either" in here("config", command, "-c", str(file), str(file)).line


def test_what_show_prints_is_a_valid_configuration(here: Here, tmp_path: Path) -> None:
    file = tmp_path / "config.yaml"
    file.write_text(GOOD)
    shown = here("config", "show", str(file))
    assert (shown.code, shown.err) == (0, "")
    again = tmp_path / "again.yaml"
    again.write_text(shown.out)
    assert here("config", "validate", str(again)).code == 0


def test_printed_schema_accepts_the_printed_example_and_rejects_an_invalid_one(here: Here) -> None:
    schema = json.loads(here("config", "schema").out)
    jsonschema_rs.meta.validate(schema)
    validator = jsonschema_rs.Draft202012Validator(schema)
    assert here("config", "example").out == example()
    document = yaml.safe_load(here("config", "example").out)
    assert not list(validator.iter_errors(document))
    document["timing"] = {"pol": "15s"}
    del document["pools"]["linux"]["members"][0]["cluster"]
    printed = " ".join(error.message for error in validator.iter_errors(document))
    assert "pol" in printed
    assert "cluster" in printed


@pytest.mark.parametrize(
    "arguments",
    [
        ("nonsense",),
        ("config", "nonsense"),
        ("status", "-o", "xml"),
        ("history", "-n", "0"),
        ("explain",),
        ("pause", "--reason", "x", "--timeout", "-1"),
        ("demo", "--port", "99999"),
        ("demo", "--speed", "0"),
        ("pause", "linux"),
        ("pause", "linux", "--reason", " "),
        ("pause", "--reason", "x", "--for", "banana"),
        ("pause", "--reason", "x", "--for", "0s"),
        ("pause", "--reason", "x", "--for", "9999d"),
        ("switchover",),
        ("switchover", "linux"),
        ("switchover", "--to", "us"),
        ("switchover", "linux", "--back", "s-1"),
        ("switchover", "--from", "eu", "--back", "s-1"),
    ],
    ids=" ".join,
)
def test_a_wrong_command_line_has_its_own_status(here: Here, arguments: tuple[str, ...]) -> None:
    result = here(*arguments)
    assert (result.code, result.out) == (Exit.USAGE, "")
    assert result.line.startswith("arc-monitor: ")


def test_a_wrong_command_line_names_the_help_option(here: Here) -> None:
    assert here("history", "--limit", "x").line.endswith("; see arc-monitor history --help")
    assert here("status", "-o", "xml").line.startswith("arc-monitor: invalid value for '--output' / '-o': 'xml' is not")


def _commands() -> list[tuple[str, ...]]:
    flat = (
        "run",
        "status",
        "explain",
        "history",
        "report",
        "pause",
        "unpause",
        "approve",
        "deny",
        "switchover",
        "demo",
    )
    nested = ("validate", "schema", "example", "show")
    return [(), *[(name,) for name in flat], ("config",), *[("config", name) for name in nested]]


@pytest.mark.parametrize("columns", ["30", "200"])
@pytest.mark.parametrize("command", _commands(), ids=" ".join)
def test_help_is_printed_for_every_command_at_any_width(
    here: Here, monkeypatch: pytest.MonkeyPatch, command: tuple[str, ...], columns: str
) -> None:
    monkeypatch.setenv("COLUMNS", columns)
    result = here(*command, "--help")
    assert (result.code, result.err) == (0, "")
    assert "arc-monitor" in result.out


def test_the_exit_statuses_are_in_the_help(here: Here) -> None:
    printed = " ".join(here("--help").out.split())
    assert all(f"{code.value} {code.name.lower().replace('_', '-')}" in printed for code in Exit)


@pytest.mark.full
def test_closed_pipe_is_not_an_error() -> None:
    reading = subprocess.Popen(
        [sys.executable, "-m", "monitor", "config", "schema"], stdout=subprocess.PIPE, stderr=subprocess.PIPE
    )
    assert reading.stdout is not None
    assert reading.stderr is not None
    reading.stdout.close()
    result = reading.stderr.read()
    reading.stderr.close()
    assert (reading.wait(30), result) == (0, b"")


@pytest.mark.full
@pytest.mark.skipif(not Path("/dev/full").exists(), reason="this system has no /dev/full")
def test_full_disk_on_output_is_one_line() -> None:
    with Path("/dev/full").open("w", encoding="utf-8") as full:
        done = subprocess.run(
            [sys.executable, "-m", "monitor", "config", "example"],
            stdout=full, stderr=subprocess.PIPE, text=True, check=False, timeout=30,
        )  # fmt: skip
    assert done.returncode == Exit.ERROR
    assert done.stderr == "arc-monitor: can't write the output: the disk is full\n"


@pytest.mark.full
def test_as_a_module_it_is_the_same_command(tmp_path: Path) -> None:
    file = tmp_path / "config.yaml"
    file.write_text("github: [\n")
    result = arc_monitor("config", "validate", str(file))
    assert (result.code, result.out) == (Exit.ERROR, "")
    assert "invalid YAML" in result.line
    assert "Usage: arc-monitor" in arc_monitor("--help").out
