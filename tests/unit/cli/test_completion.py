"""Shell completion: the values for a command line, and the scripts in the shells themselves."""

import os
import pty
import re
import select
import shutil
import subprocess
import sys
import time

import pytest
import yaml
from support.samples.changes import switching

from monitor.cli.options import Exit
from monitor.status.build import document, packed
from monitor.store.sqlite import SqliteStore
from monitor.system.clock import SystemClock

CONFIG = {
    "github": {"acme": {"url": "https://github.com/acme", "token_file": "token"}},
    "clusters": {"eu-west": {"region": "eu"}, "us-east": {"region": "us"}, "lab": None},
    "pools": {"linux": {"members": [{"cluster": "eu-west"}, {"cluster": "us-east"}]}},
    "store": {"sqlite": "state.db"},
}
PROGRAMS = {
    "arc-monitor": "from monitor.cli.main import main as run",
    "kubectl-arc_monitor": "from monitor.cli.main import main as run",
    "kubectl_complete-arc_monitor": "from monitor.cli.main import complete_for_kubectl as run",
}
TIMEOUT = 120.0


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    """A folder with a configuration, and the installed programs on the path."""
    programs = tmp_path / "bin"
    programs.mkdir()
    for name, line in PROGRAMS.items():
        (programs / name).write_text(f"#!{sys.executable}\n{line}\nrun()\n")
        (programs / name).chmod(0o755)
    (tmp_path / "config.yaml").write_text(yaml.safe_dump(CONFIG, sort_keys=False))
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", f"{programs}{os.pathsep}{os.environ['PATH']}")
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("ARC_MONITOR_CONFIG", raising=False)
    return tmp_path


@pytest.fixture
def values(here):
    """Ask for the values of an unfinished command line, and whether a file name fits."""

    def ask(*words):
        result = here("__complete", *words)
        assert (result.code, result.err) == (Exit.OK, "")
        *lines, last = result.out.splitlines()
        return [line.partition("\t")[0] for line in lines], last == ":0"

    return ask


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (("sta",), ["status"]),
        (("config", "val"), ["validate"]),
        (("pause", ""), ["linux"]),
        (("pause", "linux", ""), []),
        (("pause", "--for", "2h", "--yes", ""), ["linux"]),
        (("drain", ""), ["eu-west", "us-east", "lab", "eu", "us", "linux@eu-west", "linux@us-east"]),
        (("drain", "linux@u"), ["linux@us-east"]),
        (("switchover", "linux", "--to", "us"), ["us-east", "us"]),
        (("explain", "a"), ["acme", "arc-monitor"]),
        (("status", "-o", ""), ["table", "json", "yaml"]),
        (("status", "--output=j"), ["--output=json"]),
        (("history", "--li"), ["--limit"]),
        (("completion", ""), ["bash", "zsh", "fish"]),
        (("no-such-command", ""), []),
    ],
)
def test_values_fit_the_place_in_the_command(values, words, expected):
    assert values(*words) == (expected, False)


def test_last_resort_is_completed_as_a_switch_target(values, folder):
    linux = CONFIG["pools"]["linux"] | {"last_resort": "ubuntu-latest"}
    (folder / "config.yaml").write_text(yaml.safe_dump(CONFIG | {"pools": {"linux": linux}}))
    assert values("switchover", "linux", "--to", "g") == (["github-hosted"], False)


def test_names_are_printable_text(values, folder):
    (folder / "config.yaml").write_text('{clusters: {}, pools: {7: {members: []}, "a\\u001bb": {members: []}}}')
    assert values("pause", "")[0] == ["7"]


def test_a_path_is_completed_by_the_shell(values):
    assert values("status", "--config", "") == ([], True)


def test_names_come_from_the_named_configuration(values, folder):
    (folder / "other.yaml").write_text(yaml.safe_dump(CONFIG | {"pools": {"gpu": {"members": []}}}))
    assert values("pause", "--config", "other.yaml", "")[0] == ["gpu"]


def test_contexts_come_from_the_kubeconfig(values, folder, monkeypatch):
    (folder / "kubeconfig").write_text("contexts: [{name: eu}, {name: us}]")
    monkeypatch.setenv("KUBECONFIG", str(folder / "kubeconfig"))
    assert values("check", "--context", "")[0] == ["eu", "us"]


@pytest.mark.anyio
async def test_ids_of_switches_come_from_the_last_status(values, folder):
    status = switching(time.time())
    store = SqliteStore.open(str(folder / "state.db"), SystemClock())
    await store.publish(packed(status), status.at)
    await store.close()
    made = document(status)
    assert set(values("undo", "")[0]) == {one.id for one in (*made.running, *made.switches)}


@pytest.mark.parametrize("text", ["", "pools: [", "pools: {linux: 3}", None])
def test_a_broken_configuration_prints_nothing(values, folder, text):
    (folder / "config.yaml").unlink()
    if text is not None:
        (folder / "config.yaml").write_text(text)
    assert values("drain", "") == ([], False)
    assert values("undo", "") == ([], False)


class Terminal:
    """An interactive shell."""

    def __init__(self, *command):
        self.pid, self.file = pty.fork()
        if self.pid == 0:
            os.execvpe(command[0], command, {**os.environ, "TERM": "dumb"})  # noqa: S606

    def type(self, text, expected):
        """Type a text and read until the output contains the expected text."""
        os.write(self.file, text.encode())
        result, deadline = "", time.monotonic() + TIMEOUT
        while not re.search(expected, result):
            assert time.monotonic() < deadline, result
            if select.select([self.file], [], [], 1.0)[0]:
                result += os.read(self.file, 4096).decode(errors="replace")

    def close(self):
        os.close(self.file)
        os.waitpid(self.pid, 0)


@pytest.mark.parametrize(
    ("shell", "begin"),
    [
        pytest.param(["bash", "--norc", "-i"], "source <(arc-monitor completion bash)", id="bash"),
        pytest.param(
            ["zsh", "-f", "-i"],
            "autoload -U compinit; compinit -u -D; source <(arc-monitor completion zsh)",
            id="zsh",
            marks=pytest.mark.real("zsh"),
        ),
    ],
)
def test_the_tab_key_completes(shell, begin):
    terminal = Terminal(*shell)
    try:
        terminal.type(f"{begin}; echo re''ady\n", "ready")
        terminal.type("arc-monitor drain --reason 'disk full' linux@e\t", "linux@eu-west ")
        terminal.type("--output=j\t", "--output=json")
    finally:
        terminal.close()


@pytest.mark.parametrize("typed", ["x", "'x", '"x', "x\\$\\(touch\\ "])
def test_bash_inserts_a_name_as_one_literal_word(folder, monkeypatch, typed):
    name = "x$(touch y) `touch y` 'a' \"b\" !! \\ ;z"
    (folder / "kubeconfig").write_text(yaml.safe_dump({"contexts": [{"name": name}]}))
    monkeypatch.setenv("KUBECONFIG", str(folder / "kubeconfig"))
    terminal = Terminal("bash", "--norc", "-i")
    try:
        # The function receives the completed line; completion itself still runs the program.
        script = "source <(arc-monitor completion bash | sed 's/arc-monitor$/show/'); show() { printf %s \"$3\" >got; }"
        terminal.type(f"{script}; echo re''ady\n", "ready")
        terminal.type(f"show check --context {typed}\t", ";z")
        terminal.type("\necho do''ne\n", "done")
    finally:
        terminal.close()
    assert not (folder / "y").exists()
    assert (folder / "got").read_text() == name


@pytest.mark.real("fish")
def test_fish_completes():
    script = "arc-monitor completion fish | source; complete -C \"arc-monitor drain --reason 'disk full' linux@e\""
    done = subprocess.run(["fish", "--no-config", "-c", script], capture_output=True, text=True, check=True)
    assert done.stdout == "linux@eu-west\tmember\n"


@pytest.mark.real("kubectl")
def test_command_works_as_a_kubectl_plugin():
    kubectl = shutil.which("kubectl")
    found = subprocess.run(
        [kubectl, "__complete", "arc-monitor", "pause", ""], capture_output=True, text=True, check=True
    )
    assert found.stdout == "linux\tpool\n:4\n"
    wrong = subprocess.run([kubectl, "arc-monitor", "statsu"], capture_output=True, text=True, check=False)
    assert "see kubectl arc-monitor --help" in wrong.stderr
