"""``arc-monitor trial`` on a simulated GitHub that behaves as assumed, and on one for each contradiction."""

import asyncio
import json
import re
import signal
from dataclasses import replace

import pytest
from e2e.parts import DirectClient
from observe.github.app_key import pem

from monitor.cli.options import Exit
from monitor.components import Seams
from monitor.sim.build import build_world
from monitor.sim.server import github_app
from monitor.sim.timeline import SimClock

CONFIG = """
github: {acme: {url: "%s", app: {id: "1", installation: 1, private_key_file: app.pem}}}
clusters: {eu: {context: eu}, us: {context: us}}
automation: {kill_switch_file: STOP}
pools:
  linux:
    rescue: auto
    canary_repositories: [canary]
    canary_workflow: canary/canary.yaml@main
    members: [{cluster: eu, runner_group: arc-eu}, {cluster: us, runner_group: arc-us}]
"""


class GitHub:
    """A simulated GitHub with a configuration for it in the working directory.

    Attributes:
        refuses: a request whose method, path and body match this pattern gets a 422.
        before: is called before each request, with the same text.
    """

    def __init__(self, folder, monkeypatch, url="https://github.com/acme"):
        clock = SimClock()
        self.world = build_world(clock.now, pools=("linux",), interval=60.0, url=url)
        self.github, self.refuses, self.before = self.world.github, "^$", lambda _: None
        self.github.app_permissions = {
            "organization_self_hosted_runners": "write",
            "actions": "write",
            "metadata": "read",
        }
        clock.moved.append(self.world.step)
        clock.advance(10.0)
        self.world.step()
        self._app = github_app(self.world)
        self.at_start = self.state()
        (folder / "config.yaml").write_text(CONFIG % url)
        (folder / "app.pem").write_bytes(pem())
        monkeypatch.chdir(folder)
        monkeypatch.delenv("ARC_MONITOR_CONFIG", raising=False)
        seams = Seams(kube=None, http=lambda url, timeout, _: DirectClient(url, timeout=timeout, app=self))
        monkeypatch.setattr("monitor.components.REAL", seams)
        monkeypatch.setattr("monitor.observe.clock.SystemClock", lambda: clock)

    async def __call__(self, scope, receive, send):
        message = await receive()
        request = f"{scope['method']} {scope['path']} {message.get('body', b'').decode()}"
        self.before(request)
        await asyncio.sleep(0)  # as over a network, the event loop runs and can handle a signal
        if re.search(self.refuses, request):
            await send({"type": "http.response.start", "status": 422, "headers": []})
            await send({"type": "http.response.body", "body": b'{"message": "Validation Failed"}'})
            return

        async def again():
            return message

        await self._app(scope, again, send)

    def state(self):
        """Return what a trial must leave as it was."""
        queued = [job for job in self.world.jobs.live() if job.repository.name == "canary"]
        return self.github.groups.all(), set(self.github.scale_sets), queued


@pytest.fixture
def github(tmp_path, monkeypatch):
    return GitHub(tmp_path, monkeypatch)


def results(result):
    return {each["name"]: each["result"] for each in json.loads(result.out)["assumptions"]}


@pytest.mark.parametrize("url", ["https://github.com/acme", "https://github.example/acme"])
def test_every_assumption_is_confirmed_and_nothing_is_left(here, tmp_path, monkeypatch, url):
    github = GitHub(tmp_path, monkeypatch, url)
    own = [f"/runner-groups/{group.id}" for group in github.github.groups.all()]
    result = here("trial", "--yes")
    assert (result.code, result.out.count("- **confirmed**")) == (Exit.OK, 6), result.out
    assert "acme" not in result.out
    assert github.state() == github.at_start
    assert not [write for write in github.github.landed if any(path in write.path for path in own)]
    assert {job.conclusion for job in github.world.jobs.all() if job.repository.name != "canary"} <= {"", "success"}


def assign_once(github):
    """Let GitHub look for a scale set only when a job is queued."""
    dispatch = github.github.dispatch

    def once():
        dispatch()
        github.github._queue.clear()

    github.github.dispatch = once


def forget_flags(github):
    change = github.github.change_group
    github.github.change_group = lambda group, *more: change(replace(group, allows_public_repositories=False), *more)


CONTRADICTIONS = {
    "narrow App": ("whole-lists", lambda it: it.github.select_repositories("canary"), "on all repositories"),
    "no empty list": ("empty-list", lambda it: setattr(it, "refuses", r"PUT .*\[\]"), "has a canary repository"),
    "PATCH loses a flag": ("patch", forget_flags, "Use selected repositories for linux"),
    "late routing": ("jobs-follow", lambda it: setattr(it.github.groups, "routing_lag", 100.0), "Use propose mode"),
    "very late routing": ("jobs-follow", lambda it: setattr(it.github.groups, "routing_lag", 900.0), "propose mode"),
    "queued jobs stay": ("queued-jobs-move", assign_once, "Only new linux jobs"),
    "no re-run": ("rerun", lambda it: setattr(it, "refuses", "/rerun"), "Set rescue: manual"),
}


@pytest.mark.parametrize(("name", "behave", "advice"), CONTRADICTIONS.values(), ids=CONTRADICTIONS)
def test_contradiction_is_found_and_explained(here, github, name, behave, advice):
    behave(github)
    result = here("trial", "--yes", "-o", "json")
    [found] = [each for each in json.loads(result.out)["assumptions"] if each["result"] == "contradicted"]
    assert (result.code, found["name"]) == (Exit.CHECK_FAILED, name)
    assert advice in found["consequence"]
    assert github.state() == github.at_start


def test_job_that_cannot_be_placed_contradicts_nothing(here, github):
    github.refuses = "/dispatches"
    result = here("trial", "--yes", "-o", "json")
    untested = {name for name, outcome in results(result).items() if outcome != "confirmed"}
    assert (result.code, untested) == (Exit.CHECK_UNKNOWN, {"jobs-follow", "queued-jobs-move", "rerun"})
    assert github.state() == github.at_start


@pytest.mark.parametrize("at", ["POST .*/runner-groups ", "POST .*/sessions", "POST .*/dispatches", "PATCH "])
def test_ctrl_c_cleans_up(here, github, at):
    github.before = lambda request: re.match(at, request) and signal.raise_signal(signal.SIGINT)
    result = here("trial", "--yes")
    assert (result.code, "The trial was interrupted." in result.out) == (Exit.CHECK_UNKNOWN, True)
    assert github.state() == github.at_start


def test_what_cannot_be_removed_is_named(here, github):
    github.refuses = r"DELETE .*/runner-groups/\d+ "
    result = here("trial", "--yes")
    assert result.code == Exit.ERROR
    assert "Not removed: The runner group arc-monitor-trial-" in result.out


@pytest.mark.parametrize(
    ("arguments", "file", "code"),
    [(("--dry-run",), "", Exit.OK), ((), "", Exit.REFUSED), (("--yes",), "STOP", Exit.REFUSED)],
    ids=["dry run", "no confirmation", "kill switch"],
)
def test_nothing_is_written_without_consent(here, github, tmp_path, monkeypatch, arguments, file, code):
    monkeypatch.setattr("sys.stdin", None)
    if file:
        (tmp_path / file).touch()
    assert (here("trial", *arguments).code, github.github.landed) == (code, [])
