"""Read-only commands run without Unix-only modules, as on Windows; the others report what they need."""

import asyncio
import json
import subprocess
import sys
import time

import pytest
from support.cli.site import AWAY, HOME, LONG_TIMEOUTS, new_site
from support.samples.changes import switching

from monitor.cli.options import Exit
from monitor.status.build import packed
from monitor.store.sqlite import SqliteStore
from monitor.system.clock import SystemClock

WITHOUT_UNIX = """
import contextlib, io, json, os, signal, sys
for name in ("fcntl", "grp", "pwd", "readline", "resource", "syslog", "termios"):
    sys.modules[name] = None
for name in ("fchmod", "getgid", "getuid", "killpg", "pwrite", "O_CLOEXEC", "O_NOFOLLOW"):
    delattr(os, name)
del signal.SIGHUP
from monitor.cli.main import main
for arguments in json.load(sys.stdin):
    sys.argv = ["arc-monitor", *arguments]
    with contextlib.redirect_stdout(io.StringIO()) as out, contextlib.redirect_stderr(io.StringIO()) as err:
        try:
            main()
        except SystemExit as error:
            code = error.code
    print(json.dumps([code, out.getvalue(), err.getvalue()]))
"""
"""Run several commands in one process; print exit status and output of each."""


def run(*commands):
    done = subprocess.run(
        [sys.executable, "-c", WITHOUT_UNIX], input=json.dumps(commands), capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


async def publish(path):
    store = SqliteStore.open(path, SystemClock())
    await store.publish(packed(switching(time.time())), time.time())
    await store.close()


@pytest.mark.full
def test_commands_that_only_read_run(tmp_path, served):
    with new_site(tmp_path, served, timing=LONG_TIMEOUTS) as site:
        asyncio.run(publish(str(site.store)))
        config = ("--config", str(site.config))
        answers = run(
            ["--version"],
            ["status", *config],
            ["explain", "arc-monitor", *config],
            ["explain", "RunnersPending"],
            ["history", *config],
            ["config", "validate", *config],
            ["check", "-o", "json", *config],
        )
    assert [code for code, _, _ in answers[:-1]] == [Exit.OK] * 6
    assert all(out for _, out, _ in answers)
    passed = {row["area"] for row in json.loads(answers[-1][1])["checks"] if row["result"] == "pass"}
    assert passed >= {f"cluster {HOME}", f"cluster {AWAY}", "github acme"}


@pytest.mark.full
def test_daemon_reports_in_one_line_what_it_needs(tmp_path):
    config = tmp_path / "config.yaml"
    config.write_text("{}")
    wanted = "requires Linux or macOS. On Windows, use WSL; read-only commands work without it"
    assert run(["run", "--config", str(config)], ["demo"]) == [
        [Exit.ERROR, "", f"arc-monitor: run {wanted}\n"],
        [Exit.ERROR, "", f"arc-monitor: demo {wanted}\n"],
    ]
