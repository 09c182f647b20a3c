"""``config init`` and ``setup`` continue the history of the daemon before them, and say which store they use."""

import re

import pytest
from support.e2e.installations import QUICK_START
from support.e2e.rig import AWAY, HOME
from support.e2e.user import User

from monitor.config import load

pytestmark = [pytest.mark.anyio, pytest.mark.full]

INIT = "arc-monitor config init --all-contexts"
SETUP = "arc-monitor setup --all-contexts --github-token-file github-token"


@pytest.fixture
async def user(tmp_path, monkeypatch):
    user = User(tmp_path, installation=QUICK_START, monkeypatch=monkeypatch)
    await user.run(300.0)
    yield user
    await user.daemon.stop()


async def jobs(user, options=""):
    result = await user.types(f"arc-monitor history linux --jobs -o csv --limit 1000 {options}")
    assert result.code == 0, result.err
    return set(re.findall(r"linux-\w+-runner-\w+", result.out))


def daemon_step(printed):
    return re.search(r"\[(.)\] +\d+\. Start the daemon", printed)[1]


async def test_history_passes_from_run_to_config_init_to_setup(user):
    store, before = user.settings.store.sqlite, await jobs(user)
    assert before
    assert f"History is stored in {store}, which keeps" in (await user.types(INIT)).out
    assert await jobs(user) >= before
    assert (await user.types("arc-monitor status")).code == 0

    await user.restart(user.home / "config.yaml")
    await user.run(60.0)
    plan = user.home / "arc-monitor-setup"
    for _ in range(2):  # the store exists, but the plan's daemon has not run
        printed = (await user.types(SETUP)).out
        assert f"History is stored in {store}" in printed
        assert daemon_step(printed) == " "
    assert "If that is still running, stop it now" in (plan / "PLAN.md").read_text()

    await user.restart(plan / "config.yaml")
    await user.run(60.0)
    assert await jobs(user, f"--config {plan}/config.yaml") >= before
    assert daemon_step((await user.types(SETUP)).out) == "x"
    (plan / "config.yaml").write_text((plan / "config.yaml").read_text().replace("mode: propose", "mode: auto"))
    assert daemon_step((await user.types(SETUP)).out) == "x"


async def test_setup_keeps_the_history_of_run(user):
    assert "what 'arc-monitor run' has collected" in (await user.types(SETUP)).out
    assert load(user.home / "arc-monitor-setup/config.yaml").store == user.settings.store


async def test_store_passes_to_only_one_of_two_fleets(user):
    for cluster in (HOME, AWAY):
        printed = (await user.types(f"arc-monitor config init --context {cluster} --file {cluster}.yaml")).out
    assert load(user.home / f"{HOME}.yaml").store == user.settings.store
    assert load(user.home / f"{AWAY}.yaml").store.sqlite == str(user.home / "arc-monitor.db")
    assert "History is stored in arc-monitor.db." in printed


@pytest.mark.parametrize("earlier", ["clusters: {other: {context: other}}\nstore: {sqlite: arc-monitor.db}", "{{"])
async def test_store_of_other_clusters_or_of_an_unreadable_file_is_left_alone(user, earlier):
    (user.folder / "config.yaml").write_text(earlier)
    assert "History is stored in arc-monitor.db." in (await user.types(INIT)).out
