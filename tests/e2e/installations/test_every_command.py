"""Every command that users are shown runs in each installation. It answers or prints one clear line."""

import re
import shlex
import socket

import pytest
from support.commands.printed import in_help, in_manual, in_messages
from support.e2e.installation import address_of
from support.e2e.installations import INSTALLATIONS, PLANNED
from support.e2e.rig import AWAY, HOME, SETTLED
from support.e2e.user import User

from monitor.cli.options import Exit

pytestmark = [pytest.mark.anyio, pytest.mark.full]

ANSWERED = (
    "status",
    "status --long",
    "status -o json",
    "history",
    "history linux",
    "history --since 12h -o json",
    "history --jobs",
    "history --jobs --since 7d -o csv",
    "report",
    "report --capacity",
    "report {incident}",
    "explain linux",
    f"explain {HOME}",
    "explain --if cluster=eu-west:dark",
    "replay",
    "check --all-contexts",
    "check --send-test",
    "config show",
    "pause --for 1m --reason test --yes",
    "unpause --yes",
)
"""Commands that must not fail in any installation."""

_PLACEHOLDER = re.compile(r"[A-Z_@]{2,}|s-ID|\.\.\.")


class Values:
    """What a user would write for the placeholders and examples in a command."""

    def __init__(self, user, status, closed_port):
        self.incident = status.records.incidents[0].id
        switch = next((switch.id for switch in user.switches()), self.incident)
        job = address_of(user.world.github, next(iter(user.world.jobs.live())))
        self._words = {
            "CLUSTER": HOME,
            "POOL@CLUSTER": f"linux@{HOME}",
            "MEMBER": f"linux@{HOME}",
            "CONNECTION": "acme",
        }
        self._words |= {"JOB": job, "ADDRESS": job, "CODE": "RunnersPending", "FILE": user.settings.source}
        self._words |= dict.fromkeys(("ID", "s-ID", "SWITCH", "INTENT", "PROPOSAL"), switch)
        self._options = {"--to": AWAY, "--context": HOME, "--since": "1h", "--back": switch, "--for": "1h"}
        self._options |= {
            "--if": "cluster=eu-west:dark",
            "--config": user.settings.source,
            "--kubeconfig": "kubeconfig",
        }
        self._job, self._url, self._store = job, f"http://127.0.0.1:{closed_port}", user.settings.store.sqlite

    def filled(self, line):
        words = shlex.split(line)
        return shlex.join(map(self._word, words, ["", *words]))

    def _word(self, word, before):
        # No address or path of an example is used as it is.
        if before == "--url":
            return self._url
        if word.startswith("https://github.com/"):
            return self._job
        if word.startswith("/"):
            return self._store
        if before == "--context" and word.startswith(("us", "OTHER")):
            return AWAY
        if not _PLACEHOLDER.fullmatch(word):
            return {"eu": HOME, "us": AWAY}.get(word, word)
        return self._options.get(before) or self._words.get(word, "linux")


@pytest.fixture
def closed_port():
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield held.getsockname()[1]


async def after_an_outage(tmp_path, monkeypatch, installation):
    user = User(tmp_path, installation=installation, monkeypatch=monkeypatch)
    await user.run(SETTLED)
    user.world.faults.start("runners_pending", cluster=HOME)
    await user.run(420.0)
    user.world.faults.clear("runners_pending", cluster=HOME)
    return user, await user.run(SETTLED)


def unclear(line, result):
    """Return what is wrong with how a command ended."""
    last = result.err.strip().rpartition("\n")[2]
    if not (result.out + result.err).strip() and "--file" not in line:
        return "printed nothing"
    if re.search("no such (option|command)", last, re.IGNORECASE):
        return last
    if result.code in {Exit.ERROR, Exit.USAGE, Exit.REFUSED} and not re.search(r"arc-monitor: |\.yaml\b", last):
        return f"exit {result.code} without an error line: {last}"
    return ""


@pytest.mark.parametrize("installation", INSTALLATIONS)
async def test_every_command_answers_or_fails_with_one_line(tmp_path, monkeypatch, installation, closed_port):
    user, status = await after_an_outage(tmp_path, monkeypatch, installation)
    values, wrong = Values(user, status, closed_port), {}
    for line in ANSWERED:
        result = await user.types(f"arc-monitor {line.format(incident=values.incident)}")
        if result.code not in {Exit.OK, Exit.UNHEALTHY} or not result.out.strip():
            wrong[line] = f"exit {result.code}: {result.err}"

    lines = dict.fromkeys(map(values.filled, (*in_help(), *in_manual(), *in_messages())))
    assert len(lines) > 100
    # The demo has its own world and daemon, so no installation matters to it; tests/e2e/scenarios plays it.
    lines = [line for line in lines if not line.startswith("arc-monitor demo") or "--list" in line]
    # Later commands would use the file that `config init` writes.
    for line in sorted(lines, key=lambda line: " config init" in line):
        result = await user.types(line)
        if problem := unclear(line, result):
            wrong[line] = problem
    await user.daemon.stop()
    assert wrong == {}
    if installation != PLANNED:
        assert user.world.github.landed == []
