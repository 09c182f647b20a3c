"""Switches with credentials that are limited to selected repositories, and with a PATCH that empties the list."""

from dataclasses import replace

import pytest
from support.act.gate_bench import EU, US, access_of_organization
from support.act.stage import PLANNED, FakeLease
from support.decide.scene import Scene
from support.github.app_key import key_in, pem

from monitor.act.executor import Executor
from monitor.act.gate_writer import ENTRIES_PER_CYCLE, PARTIAL_VIEW, Guard
from monitor.act.gates.runner_group_access import RunnerGroupAccess
from monitor.act.starter import SwitchStarter
from monitor.decide.moves import plan_move
from monitor.model.settings import AppKey, GitHubAccess
from monitor.model.switch import Outcome, PoolState
from monitor.model.urls import GitHubUrl
from monitor.observe.github.api.client import GitHubClient
from monitor.store.sqlite import SqliteStore
from monitor.system.http import HttpClient

pytestmark = pytest.mark.anyio

LIMITED = ["app", "github_pat_limited", "ghu_limited"]


class Organisation:
    """Two groups; ``arc-eu`` serves web, api, the canary and ``more`` repositories."""

    def __init__(self, folder, credential, more=0):
        self.bench = access_of_organization(folder)
        self.github = github = self.bench.world.github
        self.more = {github.add_repository(f"r{number}").name for number in range(more)}
        self.change("arc-eu", repositories=frozenset(github.repository(name).id for name in self.everybody))
        url = GitHubUrl.parse(github.url)
        if credential == "app":
            access = GitHubAccess("acme", url, app=AppKey("Iv23", 1, str(key_in(folder, pem()))))
        else:
            github.tokens[credential] = github.tokens[github.token]
            (folder / "token").write_text(credential)
            access = GitHubAccess("acme", url, token_file=str(folder / "token"))
        client = GitHubClient(access, HttpClient(url.api, timeout=10.0, app=self.bench.proxy), self.bench.clock)
        gate = RunnerGroupAccess({"acme": client}, self.bench.clock, self.bench.fleet.canaries)
        self.gates = {self.bench.refs[EU].strategy: gate}

    @property
    def everybody(self):
        return {"web", "api", "canary"} | self.more

    def change(self, name, **settings):
        self.github.groups.put(replace(self.github.groups.named(name), **settings))

    def listed(self, name):
        return {self.github.repositories[one].name for one in self.github.groups.named(name).repositories}

    @property
    def replaced_lists(self):
        return [write for write in self.bench.proxy.writes if write.endswith("/repositories")]

    async def switch(self, *, undo=False):
        bench, store = self.bench, SqliteStore.in_memory(self.bench.clock)
        await store.save_pool(PoolState("linux", 0, (EU,)), expected_epoch=None)
        executor = Executor(
            bench.fleet, store, self.gates, Guard(bench.fleet, store, FakeLease(3600.0), str), bench.clock
        )
        wanted = plan_move(bench.fleet, dict(await store.pools()), bench.fleet.pools["linux"], EU, US)
        job = replace(Scene().assessment, last_job_at={f"linux@{US}": bench.clock.now() + 1e6})
        intent = await SwitchStarter(bench.fleet, store, self.gates, bench.clock).begin(wanted, PLANNED)
        for _ in range(12):
            if undo and intent.running and len(intent.records) == 2:
                intent = await executor.take_back(intent, "ann")
            writes = len(bench.proxy.writes)
            intent = await executor.advance(intent, job) if intent.running else intent
            assert len(bench.proxy.writes) - writes <= 2 * ENTRIES_PER_CYCLE
        await store.close()
        return intent


@pytest.mark.parametrize("credential", LIMITED)
async def test_hidden_repositories_keep_their_access(tmp_path, credential):
    acme = Organisation(tmp_path, credential)
    acme.change("arc-us", repositories=frozenset(acme.github.repository(one).id for one in ("canary", "stranger")))
    acme.github.select_repositories("canary", "web")
    intent = await acme.switch()
    assert (acme.listed("arc-eu"), acme.listed("arc-us")) == ({"canary", "api"}, {"canary", "stranger", "web"})
    assert intent.outcome is Outcome.DONE
    assert PARTIAL_VIEW in intent.records[0].text


@pytest.mark.parametrize("credential", LIMITED)
async def test_rollback_keeps_hidden_repositories(tmp_path, credential):
    acme = Organisation(tmp_path, credential)
    acme.github.select_repositories("canary", "web")
    assert (await acme.switch(undo=True)).outcome is Outcome.ROLLED_BACK
    assert (acme.listed("arc-eu"), acme.listed("arc-us")) == (acme.everybody, {"canary"})


async def test_many_single_entries_are_changed_over_several_cycles(tmp_path):
    acme = Organisation(tmp_path, "app", more=2 * ENTRIES_PER_CYCLE + 5)
    acme.github.select_repositories(*acme.everybody - {"api"})
    assert (await acme.switch()).outcome is Outcome.DONE
    assert (acme.listed("arc-eu"), acme.listed("arc-us")) == ({"canary", "api"}, acme.everybody - {"api"})
    assert acme.replaced_lists == []


@pytest.mark.parametrize(("credential", "more"), [("app", 0), ("ghp_classic", 0), ("github_pat_all", 60)])
async def test_credentials_that_see_everything_replace_each_list_at_once(tmp_path, credential, more):
    acme = Organisation(tmp_path, credential, more)
    assert (await acme.switch()).outcome is Outcome.DONE
    assert len(acme.bench.proxy.writes) == len(acme.replaced_lists) == 2


async def test_list_that_shows_more_than_the_installation_has_is_complete(tmp_path, monkeypatch):
    acme = Organisation(tmp_path, "app")
    acme.github.select_repositories("canary", "web")
    filtered = acme.github.visible

    async def unfiltered_lists(scope, receive, send, app=acme.bench.proxy._app):
        installation = scope["path"].endswith("/installation/repositories")
        monkeypatch.setattr(acme.github, "visible", filtered if installation else lambda _: True)
        await app(scope, receive, send)

    acme.bench.proxy._app = unfiltered_lists
    assert (await acme.switch()).outcome is Outcome.DONE
    assert (acme.listed("arc-us"), len(acme.replaced_lists)) == (acme.everybody, 2)


@pytest.mark.parametrize("credential", ["ghp_classic", "github_pat_limited"])
@pytest.mark.parametrize("visibility", ["all", "private"])
async def test_group_without_a_list_is_closed_with_its_canary(tmp_path, credential, visibility):
    acme = Organisation(tmp_path, credential)
    acme.change("arc-eu", visibility=visibility)
    assert (await acme.switch()).outcome is Outcome.DONE
    assert (acme.github.groups.named("arc-eu").visibility, acme.listed("arc-eu")) == ("selected", {"canary"})


@pytest.mark.parametrize("visibility", ["all", "private"])
async def test_rollback_puts_the_list_of_the_standby_back(tmp_path, visibility):
    acme = Organisation(tmp_path, "ghp_classic")
    acme.change("arc-eu", visibility=visibility)
    acme.change("arc-us", allows_public_repositories=True)
    before = acme.github.groups.named("arc-us")
    assert (await acme.switch(undo=True)).outcome is Outcome.ROLLED_BACK
    assert acme.github.groups.named("arc-us") == before


@pytest.mark.full
async def test_switch_reads_a_complete_long_list_three_times(tmp_path):
    acme = Organisation(tmp_path, "ghp_classic", more=1000)
    assert (await acme.switch()).outcome is Outcome.DONE
    assert acme.listed("arc-us") == acme.everybody
    assert acme.bench.proxy.requests < 3 * 11 + 30
